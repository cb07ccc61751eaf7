"""The Borgmaster's state: a state machine, replicated five times, that survives the failure of a
master.

Each decision of the elected master becomes one line in the replicated log and takes effect when a
majority of the five replicas has stored it. All replicas apply the same lines in the same order to
their own `CellState`, so the next master already has the full state. What the master only *guesses*
(unanswered polls, the assignment of link shards, the scheduler's copy) is not in the log: a new
master starts without it.

Assignments come from a scheduler that works on a copy, which may be out of date. So `apply` checks
each assignment again and rejects it if the task is already placed, the machine is down, the
resources are taken, or a victim is gone. There are no locks: the scheduler sees the reason in its
next copy and tries again. (Omega later made this its principle.)

Source: Verma et al., EuroSys 2015, sections 3.1, 3.4 (stale assignments), 4 (task::machine pairs
that crashed are not repeated).
Left out: packages, the web interface, and the name service; `kubernetes` shows the last one.
"""

import json
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.borg.cluster_state.bands import is_prod
from k8sedu.borg.cluster_state.task_states import next_state
from k8sedu.errors import K8sEduError
from k8sedu.trace import Frozen
from k8sedu.workload.cluster import Cluster
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.reasons import describe_shortage
from k8sedu.workload.resources import Resources

MASTER = "master"
MASTERS = "masters"
SCHEDULER = "scheduler"
REPLICAS = ("b1", "b2", "b3", "b4", "b5")
"""The five replicas of a Borgmaster."""
SUBMITTED_FIELDS = tuple(field for field in Job._fields if field != "usage")

# Why the master refuses an assignment.
RUNS_ALREADY = "{task} runs on {machine} already"
NOT_PENDING = "{task} does not wait any more"
MACHINE_DOWN = "{machine} is down"
CRASHED_BEFORE = "{task} has crashed on {machine} before"
VICTIM_GONE = "{task} does not run on {machine} any more"
NO_ROOM = "no room for {task} on {machine}: {lack}"


class ChangeError(K8sEduError, ValueError):
    """Raised for a log line that is not a valid change."""


class Outcome(NamedTuple):
    """The result of a change: why it was rejected ("" if it was applied), and the tasks that it
    moved or removed.
    """

    refused: str = ""
    tasks: tuple[str, ...] = ()


def encode_change(do: str, **what: Any) -> str:
    """Return a change as one line of the log.

    >>> encode_change("place", task="web/0", machine="m1")
    '{"do":"place","machine":"m1","task":"web/0"}'
    """
    return json.dumps({"do": do, **what}, sort_keys=True, separators=(",", ":"))


class CellState:
    """The state that the replicas agree on: jobs, task placements, failed machines, and
    task::machine pairs that crashed.

    >>> state = CellState([Machine("m1", Resources.of(cpu="4"))])
    >>> state.submit(Job("web", "ann", Resources.of(cpu="3"), tasks=2))
    >>> state.apply(encode_change("place", task="web/0", machine="m1")).refused
    ''
    >>> state.apply(encode_change("place", task="web/1", machine="m1")).refused
    'no room for web/1 on m1: too little cpu'
    >>> copy = CellState([])
    >>> copy.load(state.dump())
    >>> copy.dump() == state.dump(), list(copy.pending)
    (True, ['web/1'])

    Args:
        machines: all machines of the cell; all are up at first.
        overcommit: whether non-prod tasks may use resources that others have requested but do not
            use (reclamation). Then only the limits of production tasks are checked, because usage
            is the master's estimate, and estimates are not in the log.
        avoids_crashed_pairs: whether a task never returns to a machine on which it crashed.
    """

    def __init__(
        self,
        machines: Iterable[Machine],
        *,
        overcommit: bool = False,
        avoids_crashed_pairs: bool = True,
    ) -> None:
        self.avoids_crashed_pairs = avoids_crashed_pairs
        self.books = Cluster(machines, overcommit=overcommit)
        """The machines, and the record of which task runs on which."""
        self.jobs: dict[str, Job] = {}
        self.pending: dict[str, None] = {}
        """The pending tasks, starting with the one that has been pending the longest."""
        self.crashed: dict[tuple[str, str], None] = {}
        """Pairs of a task and a machine on which the task crashed. The scheduler does not try these
        pairs again.
        """
        self.changes = 0
        """Number of applied log lines."""

    def job_of(self, task: str) -> Job:
        """Return the job of a task."""
        return self.jobs[task.rpartition("/")[0]]

    def submit(self, job: Job) -> None:
        """Submit a job without the log, for tests and lessons."""
        self.apply(encode_change("submit", job=job_as_json(job)))

    def apply(self, line: str) -> Outcome:
        """Apply one line of the log. The same lines give the same state on every replica. O(1),
        except for a lost machine.

        Raises:
            ChangeError: the line is not one of `CHANGES`.
        """
        fields = json.loads(line)
        handler = CHANGES.get(fields.get("do"))
        if handler is None:
            raise ChangeError(
                f"unknown change {fields.get('do')!r}, expected one of {', '.join(CHANGES)}"
            )
        self.changes += 1
        return handler(self, fields)

    # -- the changes -------------------------------------------------------------------------------

    def _apply_submit(self, fields: Mapping[str, Any]) -> Outcome:
        job = job_from_json(fields["job"])
        if job.name in self.jobs:
            return Outcome(f"the job {job.name} is there already")
        self.jobs[job.name] = job
        self.pending.update(dict.fromkeys(job.task_names))
        return Outcome(tasks=job.task_names)

    def _apply_place(self, fields: Mapping[str, Any]) -> Outcome:
        task = fields["task"]
        machine = fields["machine"]
        victims = tuple(fields.get("victims", ()))
        refusal = self.why_stale(task, machine, victims)
        if refusal:
            return Outcome(refusal)
        for victim in victims:
            self._stop_task(victim, "evict")
        self.books.place(task, self.job_of(task), machine)
        del self.pending[task]
        return Outcome(tasks=(task, *victims))

    def why_stale(self, task: str, machine: str, victims: Iterable[str] = ()) -> str:
        """Return why an assignment is no longer possible, or "" if the assignment is still
        valid.
        """
        victims = tuple(victims)
        if task not in self.pending:
            current_machine = self.books.where(task)
            template = RUNS_ALREADY if current_machine else NOT_PENDING
            return template.format(task=task, machine=current_machine)
        if machine not in self.books.machines or not self.books.is_up(machine):
            return MACHINE_DOWN.format(machine=machine)
        if (task, machine) in self.crashed:
            return CRASHED_BEFORE.format(task=task, machine=machine)
        missing_victim = next(
            (victim for victim in victims if self.books.where(victim) != machine), None
        )
        if missing_victim is not None:
            return VICTIM_GONE.format(task=missing_victim, machine=machine)
        return self._why_no_room(task, machine, victims)

    def _why_no_room(self, task: str, machine: str, victims: tuple[str, ...]) -> str:
        job = self.job_of(task)
        free = self.books.machines[machine].capacity
        if self.books.overcommit and not is_prod(job.priority):
            return ""
        for placement in self.books.on(machine):
            if placement.task in victims:
                continue
            if is_prod(placement.job.priority) or not self.books.overcommit:
                free = free.minus(placement.job.request)
        lacking = job.request.lacking(free)
        if not lacking:
            return ""
        return NO_ROOM.format(task=task, machine=machine, lack=describe_shortage(lacking))

    def _stop_task(self, task: str, event: str) -> None:
        """Take a running task off its machine. Its life cycle decides whether it runs again."""
        if task in self.books:
            self.books.remove(task)
        if next_state("running", event) == "pending":
            self.pending[task] = None

    def _apply_finish(self, fields: Mapping[str, Any]) -> Outcome:
        finished_tasks = tuple(
            task for task in dict.fromkeys(fields["tasks"]) if task in self.books
        )
        for task in finished_tasks:
            self._stop_task(task, "finish")
        return Outcome(tasks=finished_tasks)

    def _apply_fail(self, fields: Mapping[str, Any]) -> Outcome:
        task = fields["task"]
        machine = fields["machine"]
        # A task that was killed for lack of memory has no reason to avoid the machine.
        if self.avoids_crashed_pairs and not fields.get("is_killed"):
            self.crashed[task, machine] = None
        if self.books.where(task) == machine:
            self._stop_task(task, "fail")
            return Outcome(tasks=(task,))
        return Outcome()

    def _apply_cancel(self, fields: Mapping[str, Any]) -> Outcome:
        names = (task for job in fields["jobs"] for task in self.jobs[job].task_names)
        live_tasks = tuple(task for task in names if task in self.books or task in self.pending)
        for task in live_tasks:
            self.pending.pop(task, None)
            self._stop_task(task, "kill")
        return Outcome(tasks=live_tasks)

    def _apply_lost(self, fields: Mapping[str, Any]) -> Outcome:
        """Handle tasks that a machine has lost because it was switched off and on between two
        polls.
        """
        lost_tasks = tuple(
            task for task in fields["tasks"] if self.books.where(task) == fields["machine"]
        )
        for task in lost_tasks:
            self._stop_task(task, "lost")
        return Outcome(tasks=lost_tasks)

    def _apply_machine_down(self, fields: Mapping[str, Any]) -> Outcome:
        lost_tasks = tuple(placement.task for placement in self.books.lose(fields["machine"]))
        for task in lost_tasks:
            self._stop_task(task, "lost")
        return Outcome(tasks=lost_tasks)

    def _apply_machine_up(self, fields: Mapping[str, Any]) -> Outcome:
        self.books.return_(fields["machine"])
        return Outcome()

    # -- the whole state ---------------------------------------------------------------------------

    @property
    def objects(self) -> int:
        """Number of machines and tasks, which a new master must read before it can work."""
        return len(self.books.machines) + len(self.pending) + sum(1 for _ in self.books.placed())

    def dump(self) -> str:
        """Return the full state as a string, for the snapshot in a checkpoint."""
        machines = [
            [name, list(machine.capacity), dict(machine.attributes)]
            for name, machine in self.books.machines.items()
        ]
        placements = [[placement.task, placement.machine] for placement in self.books.placed()]
        down = [name for name in self.books.machines if not self.books.is_up(name)]
        jobs = [job_as_json(job) for job in self.jobs.values()]
        crashed_pairs = [list(pair) for pair in self.crashed]
        snapshot = {
            "machines": machines,
            "overcommit": self.books.overcommit,
            "jobs": jobs,
            "pending": list(self.pending),
            "placed": placements,
            "down": down,
            "crashed": crashed_pairs,
            "changes": self.changes,
            "avoids": self.avoids_crashed_pairs,
        }
        return json.dumps(snapshot, separators=(",", ":"))

    def load(self, text: str) -> None:
        """Replace the state with the one in a dump. An empty string stands for the initial state,
        which a new object already has, so nothing changes.
        """
        if not text:
            return
        snapshot = json.loads(text)
        machines = [
            Machine(name, Resources(*capacity), Frozen(attributes))
            for name, capacity, attributes in snapshot["machines"]
        ]
        self.books = Cluster(machines, overcommit=snapshot["overcommit"])
        self.jobs = {job.name: job for job in map(job_from_json, snapshot["jobs"])}
        for task, machine in snapshot["placed"]:
            self.books.place(task, self.job_of(task), machine)
        for machine in snapshot["down"]:
            self.books.lose(machine)
        self.pending = dict.fromkeys(snapshot["pending"])
        self.crashed = dict.fromkeys((task, machine) for task, machine in snapshot["crashed"])
        self.changes = snapshot["changes"]
        self.avoids_crashed_pairs = snapshot["avoids"]

    def check(self) -> None:
        """Assert that the placements are consistent, and that pending tasks are not placed
        anywhere. O(tasks).
        """
        self.books.check()
        for task in self.pending:
            assert task not in self.books, task
            assert task.rpartition("/")[0] in self.jobs, task


CHANGES: dict[str, Callable[[CellState, Mapping[str, Any]], Outcome]] = {
    "submit": CellState._apply_submit,
    "place": CellState._apply_place,
    "finish": CellState._apply_finish,
    "fail": CellState._apply_fail,
    "cancel": CellState._apply_cancel,
    "lost": CellState._apply_lost,
    "down": CellState._apply_machine_down,
    "up": CellState._apply_machine_up,
}
"""Name of a change → the method that applies it."""


def job_as_json(job: Job) -> list[Any]:
    """Return a job as plain values, in the order of its fields. The usage is left out, because
    the master has to measure it.
    """
    return [_field_as_json(getattr(job, field)) for field in SUBMITTED_FIELDS]


def _field_as_json(value: object) -> object:
    if isinstance(value, Resources):
        return list(value)
    if isinstance(value, Frozen):
        return dict(value)
    return value


def job_from_json(values: list[Any]) -> Job:
    """Return the job from the output of `job_as_json`.

    >>> job = Job("web", "ann", Resources.of(cpu="1"), tasks=2, constraints=Frozen(ssd="yes"))
    >>> job_from_json(job_as_json(job)) == job
    True
    """
    fields = dict(zip(SUBMITTED_FIELDS, values, strict=True))
    fields["request"] = Resources(*fields["request"])
    fields["constraints"] = Frozen(fields["constraints"])
    return Job(**fields)
