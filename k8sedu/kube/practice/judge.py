"""Judge an attempt by the resulting state of the cluster, never by the commands.

The judge repeats the whole session in a second cluster and continues it into the future: it waits
until the cluster has settled, lets the announced event happen, and then compares. So the student's
own cluster does not change, and the event never happens while the student is still thinking.
"""

from collections.abc import Iterable, Mapping
from random import Random
from typing import NamedTuple

from k8sedu.kube.apiserver.capacity import Capacity
from k8sedu.kube.practice.attempt import NO_FOLDER, SECOND_US, Attempt, Folder, State
from k8sedu.kube.practice.task import Check, Script, Session, Task, TaskError, TaskFactory
from k8sedu.kube.rest.metrics_api import registration
from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.language import Words
from k8sedu.limits import LAB_REPLICAS
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError, split_time

ROLLED_OUT = "NewReplicaSetAvailable"
"""The reason of a Deployment's condition `Progressing` once its rollout has finished."""
POLL_S = 30
"""How often the judge looks at a rollout that it is waiting for."""


class Verdict(NamedTuple):
    """The result of each check and of each broken rule, and the attempt that was judged."""

    problems: tuple[tuple[Check, Words | None], ...]
    attempt: Attempt

    @property
    def holds(self) -> bool:
        """Whether the task is solved."""
        return all(problem is None for _, problem in self.problems)

    def __str__(self) -> str:
        """Return one line for each check: its name if it passes, otherwise the problem. The notes
        follow.
        """
        lines = [
            f"✓ {check.name.in_()}" if problem is None else f"✗ {problem.in_()}"
            for check, problem in self.problems
        ]
        return "\n".join([*lines, *(note.in_() for note in self.notes)])

    @property
    def notes(self) -> tuple[Words, ...]:
        """What the student must know to understand the problems. If a change never reached the
        running Pods, a problem describes the old Pods and not the student's manifest.
        """
        if self.holds:
            return ()
        return tuple(
            Words(
                f"Note: the rollout of your change to {name} did not finish, so old Pods were"
                " checked, too.",
                f"注意：你对 {name} 的改动没有完成上线，所以检查的对象里还有旧 Pod。",
            )
            for name in self.attempt.stuck_rollouts()
        )

    @property
    def failed(self) -> tuple[str, ...]:
        """The English names of the failed checks."""
        return tuple(check.name.en for check, problem in self.problems if problem is not None)


def draw(make: TaskFactory, seed: int) -> Task:
    """Return the task for a seed."""
    return make(Random(seed))


def prepare_task_cluster(
    task: Task, *, seed: int, clock_ms: int | None = None, certificate: str = ""
) -> LiveCluster:
    """Return the cluster of a task at the moment when the student takes over. If there are external
    clients, `clock_ms` is how far their clock is ahead of simulated time, and `certificate` is the
    certificate with which they verify the API server.
    """
    live = LiveCluster(
        settings_of(task),
        seed=seed,
        files=task.all_files,
        clock_ms=clock_ms,
        certificate=certificate,
        frames=True,
        capacity=Capacity(LAB_REPLICAS.most),
    )
    if clock_ms is not None:
        live.people.api.answer(registration(), now_ms=0)
    live.go_on(lines_of(task.prepare), until_us=task.begin_s * SECOND_US)
    return live


def settings_of(task: Task) -> Settings:
    """Return the settings of a task's cluster."""
    return Settings(
        nodes=task.nodes, proxy_sync_ms=task.proxy_sync_ms, etcd_members=0, system_objects=True
    )


def judge(
    task: Task,
    lines: Iterable[Fault],
    *,
    seed: int,
    now_us: int = 0,
    clock_ms: int | None = None,
    files: Mapping[str, str] | None = None,
    certificate: str = "",
    folder: Folder = NO_FOLDER,
) -> Verdict:
    """Repeat a session up to `now_us`, let it continue, and return the result of each check.

    Args:
        task: the task.
        lines: what the student did, with times since the cluster started.
        seed: the seed of the task and of its cluster.
        now_us: the time since the cluster started; by default, the time of the last line.
        clock_ms: how far the clock of external clients is ahead of the simulated time.
        files: the manifests that the student has written or changed. Only `lines` use them.
        certificate: the certificate of the cluster's authority.
        folder: the student's folder, if the task needs real programs.
    """
    live = prepare_task_cluster(task, seed=seed, clock_ms=clock_ms, certificate=certificate)
    begin = State(live)
    student_lines = tuple(lines)
    now_us = max([now_us, live.now_us, *(line.at_us for line in student_lines)])
    live.files.update(files or {})
    live.go_on(student_lines, until_us=now_us)
    return conclude(task, live, begin, folder)


def conclude(task: Task, live: LiveCluster, begin: State, folder: Folder = NO_FOLDER) -> Verdict:
    """Let a cluster continue after the student's last command, and return the result of each check.
    `begin` is the cluster as the student found it.
    """
    _wait_until_settled(task, live)
    live.files.update(task.all_files)
    end = State(live)
    printed = []
    for line in lines_of(task.afterwards, since_us=live.now_us):
        live.go_on(until_us=line.at_us)
        if line.kind == "command":
            query_result = live.ask(line.arguments.text)  # None unless the command only reads
            printed.append(live.type(line.arguments.text) if query_result is None else query_result)
        else:
            live.go_on([line], until_us=line.at_us + 1)
    live.go_on(until_us=round(end.now_s * SECOND_US) + task.watch_s * SECOND_US)
    attempt = Attempt(
        begin, end, after=State(live), printed=tuple(printed), trace=live.trace(), folder=folder
    )
    check_results = [(check, check.problem(attempt) or None) for check in task.checks]
    broken_rules = [(rule, problem) for rule in task.rules if (problem := rule.problem(attempt))]
    return Verdict((*check_results, *broken_rules), attempt)


def _wait_until_settled(task: Task, live: LiveCluster) -> None:
    """Let the cluster continue for `settle_s`, and for up to `patience_s` more during a rollout."""
    live.go_on(until_us=live.now_us + task.settle_s * SECOND_US)
    for _ in range(0, task.patience_s, POLL_S):
        frame = live.cluster.recording.frame()
        if all(
            deployment.paused or deployment.condition == ROLLED_OUT
            for deployment in frame.deployments.values()
        ):
            return
        live.go_on(until_us=live.now_us + POLL_S * SECOND_US)


def session_of(
    task: Task, session: Session, *, seed: int, clock_ms: int | None = None
) -> tuple[Fault, ...]:
    """Return the lines of a good or a wrong session, with times since the cluster started. A served
    cluster has other generated names, so its session needs its `clock_ms`, as in
    `prepare_task_cluster`.

    Raises:
        TaskError: the session is a script, which only `rehearsal.work_of` can run.
    """
    if isinstance(session, Script):
        raise TaskError("got a script for real programs, expected kubectl commands with times")
    if not isinstance(session, str):
        session = session(State(prepare_task_cluster(task, seed=seed, clock_ms=clock_ms)))
    return lines_of(session, since_us=task.begin_s * SECOND_US)


def commands_of(text: str, *, since_us: int = 0) -> tuple[Fault, ...]:
    """Parse lines that must all be kubectl commands. Other lines of a scenario can repair a machine
    or change a program, which students are not allowed to do.

    Raises:
        FaultError: the time of a line is not valid.
        TaskError: a line is not a kubectl command.
    """
    for line in filter(None, map(str.strip, text.splitlines())):
        _, command = split_time(line)
        try:
            is_command = Fault.parse(line, SYSTEM).kind == "command"
        except FaultError:
            is_command = False
        if not is_command:
            raise TaskError(f"got {command!r}, expected a kubectl command")
    return lines_of(text, since_us=since_us)


def lines_of(text: str, *, since_us: int = 0) -> tuple[Fault, ...]:
    """Parse lines that are written in the grammar of scenarios."""
    lines = (Fault.parse(line.strip(), SYSTEM) for line in text.splitlines() if line.strip())
    return tuple(line._replace(at_us=line.at_us + since_us) for line in lines)
