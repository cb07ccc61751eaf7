"""A frame of a Borg run as a board: the pending queue by band, the machines, and the master.

The rows show the master's records. If a borglet really does something else, the row says so.

`frame.more` has the parts that only Borg has. In it, `ready` names the replica that is the working
master, if any. A borglet `works` if its machine is on, and `answers` if it is also reachable.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby

from k8sedu.borg.cluster_state.bands import BANDS, band_of
from k8sedu.borg.faults import (
    MACHINE_CUT,
    MACHINE_DOWN,
    MACHINE_UP,
    PENDING,
    REPLICA_DOWN,
    REPLICA_UP,
)
from k8sedu.borg.frames import BorgletFrame, BorgParts, CellFrame, ReplicaFrame, estimates_of
from k8sedu.borg.views.attributes import ABSENT, choose_attributes, read_constraints
from k8sedu.borg.views.job_colors import choose_job_colors
from k8sedu.borg.views.outages import Outage, find_outage
from k8sedu.borg.views.words import user_words
from k8sedu.language import Words, join_with_commas, plural
from k8sedu.trace import Frozen
from k8sedu.workload.frames import MachineFrame
from k8sedu.workload.placements import group_jobs
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.amounts import describe_needs
from k8sedu.workload.views.decision.board import (
    Amounts,
    Board,
    Key,
    KeyEntry,
    Pattern,
    Replica,
    Row,
    Section,
    State,
    Task,
    Terms,
    Verdict,
)
from k8sedu.workload.views.decision.queue import has_room_beside
from k8sedu.workload.views.palette import Meaning

PLACING = Terms(
    headings=(
        Words("Pending queue", "等待队列"),
        Words("Feasibility checking", "可行性检查"),
        Words("Scoring", "打分"),
        Words("Placement", "放置"),
    ),
    stages=(
        Words("queue", "队列"),
        Words("feasibility", "可行性"),
        Words("scoring", "打分"),
        Words("placement", "放置"),
    ),
    machine=Words("machine", "机器"),
    tasks=Words("tasks", "个任务"),
)
PREEMPTING = PLACING._replace(
    headings=(*PLACING.headings[:-1], Words("Preemption", "抢占")),
    stages=(*PLACING.stages[:-1], Words("preemption", "抢占")),
)
"""The labels of a decision with victims: only the last stage has another name."""
BAND_STYLES = {
    "monitoring": (Words("monitoring", "监控"), Words("monitor", "监控"), "green"),
    "production": (Words("production", "生产"), Words("prod", "生产"), "blue"),
    "batch": (Words("batch", "批处理"), Words("batch", "批处理"), "purple"),
    "best effort": (Words("best effort", "尽力而为"), Words("best effort", "尽力而为"), "grey"),
}
"""Band → its name, its name on a task, and its color."""
PATTERNS: dict[str, Pattern] = {
    "monitoring": "line",
    "production": "",
    "batch": "stripes",
    "best effort": "dots",
}
ROLES = {
    "leader": Words("elected", "已当选"),
    "follower": Words("follower", "跟随者"),
    "candidate": Words("candidate", "候选人"),
    "down": Words("down", "已停止"),
}
CRASHED = Words("crashed", "已崩溃")
BY_PRIORITY = Words("Higher priorities go first.", "优先级高的先调度。")
TURNS = Words(
    "The scan goes from high priorities to low ones. Users take turns.",
    "扫描从高优先级到低优先级，同级的用户轮流。",
)
ARRIVAL = Words(
    "The scan goes from high priorities to low ones, then by arrival.",
    "扫描从高优先级到低优先级，同级按到达顺序。",
)


class CellBoards:
    """Turns the frames of one run into boards. In a lab (`is_live`), the shapes have menus.
    There, and in a film that `has_usage`, colors stand for jobs instead of bands.
    """

    def __init__(
        self,
        parameters: Frozen,
        *,
        colour: Meaning = "priority",
        is_live: bool = False,
        has_usage: bool = False,
    ) -> None:
        self.parameters = parameters
        ports = ["ports"] if parameters.ports else []
        self.resources = (*runs.resources_of(parameters), *ports)
        self._user_colors = runs.user_colors(parameters.jobs) if colour == "user" else {}
        self._is_live = is_live
        self._tasks: dict[str, Task] = {}
        self._queued_tasks: dict[tuple[str, State], Task] = {}
        self._idle_queue: dict[tuple[str, ...], tuple[tuple[Section, ...], Words]] = {}
        """The last queue with its sections and its note, since most steps leave it as it is."""
        self._owners = group_jobs(parameters)
        """Job → its owner: the job itself, unless it is a replica from a manifest."""
        priorities = {owner: parameters.jobs[job].priority for job, owner in self._owners.items()}
        self._job_colors = choose_job_colors(priorities) if is_live or has_usage else {}
        self._attributes = choose_attributes(parameters)
        self._key = self._build_key()
        self._rows: dict[tuple[MachineFrame, BorgletFrame, str], Row] = {}

    def job(self, task: str) -> Frozen:
        """Return the job of a task."""
        job: Frozen = self.parameters.jobs[task.rpartition("/")[0]]
        return job

    def task(self, name: str, state: State = "") -> Task:
        """Return a task as it is drawn on a machine."""
        if name not in self._tasks:
            self._tasks[name] = self._build_task(name)
        return self._tasks[name]._replace(state=state) if state else self._tasks[name]

    def _build_task(self, name: str) -> Task:
        job = self.job(name)
        job_name = name.rpartition("/")[0]
        extras = self.parameters.extras.get(job_name, {})
        request = runs.vector({**job.request, "ports": extras.get("ports", 0)}, self.resources)
        band = band_of(job.priority).name
        _, tag, _ = BAND_STYLES[band]
        priority = Words(f"priority {job.priority}", f"优先级 {job.priority}")
        description = join_with_commas(
            (name, user_words(job.user), priority, describe_needs(self.resources, request))
        )
        return Task(
            name,
            request,
            self._choose_color(job_name),
            tag,
            about=description,
            pattern=PATTERNS[band],
            owner=self._owners[job_name],
        )

    def _choose_color(self, job_name: str) -> str:
        job = self.parameters.jobs[job_name]
        color = self._job_colors.get(self._owners[job_name], _get_band_color(job))
        return self._user_colors.get(job.user, color)

    def needs(self, task: str) -> Words:
        """Return the requirements of a task in words."""
        job = task.rpartition("/")[0]
        constraints = map(str, read_constraints(self.parameters, job))
        return describe_needs(self.resources, self.task(task).request, constraints)

    def reservation(self, frame: CellFrame, task: str) -> Amounts:
        """Return what a running task has reserved: its limit until there is an estimate."""
        estimate = estimates_of(frame).get(task)
        if estimate is None:
            return self.task(task).request
        return runs.vector(estimate.reservation, self.resources)

    def board(self, frame: CellFrame, time_us: int, first: Iterable[str] = ()) -> Board:
        """Return the cell between two decisions. The machines in `first` get a row before those
        that have failed, and empty machines come last.
        """
        silent = [name for name, borglet in frame.more.borglets.items() if not borglet.answers]
        busy = [name for name, machine in frame.machines.items() if machine.tasks]
        important = tuple(dict.fromkeys([*first, *silent, *busy]))
        names, hidden = runs.rows_for(list(frame.machines), important)
        hidden = hidden._replace(
            down=sum(name not in names for name in silent),
            tasks=sum(len(frame.machines[name].tasks) for name in busy if name not in names),
        )
        status, is_failing = describe_status(frame)
        rows = tuple(self.row(frame, name) for name in names)
        replicas = tuple(self._build_replicas(frame.more))
        if frame.queue not in self._idle_queue:
            self._idle_queue = {
                frame.queue: (self.queue(frame.queue), self._explain_order(frame.queue))
            }
        queue, queue_note = self._idle_queue[frame.queue]
        return Board(
            PLACING,
            self.resources,
            rows,
            hidden,
            first=important,
            queue=queue,
            queue_note=queue_note,
            clock_us=time_us,
            status=status,
            is_failing=is_failing,
            replicas=replicas,
            attributes=self._attributes,
            key=self._key,
        )

    def row(self, frame: CellFrame, name: str) -> Row:
        """Return a machine. Its tasks go down in priority, so the first victims are at the end."""
        machine = frame.machines[name]
        borglet = frame.more.borglets[name]
        row = self._rows.get((machine, borglet, name))
        if row is None:
            row = self._build_row(machine, borglet, name)
            self._rows[machine, borglet, name] = row
        return row

    def _explain_order(self, queue: Sequence[str]) -> Words:
        """Return the note on the queue's order. It mentions turns only if several users wait."""
        if self.parameters.order != "round robin":
            return ARRIVAL
        users = {self.job(task).user for task in queue}
        return TURNS if len(users) > 1 else BY_PRIORITY

    def _build_key(self) -> Key:
        """Return the key to the bands of the run. In a lab, a job of any band may still come."""
        present = {band_of(job.priority) for job in self.parameters.jobs.values()}
        has_band_colors = not self._user_colors and all(
            self._choose_color(name) == _get_band_color(job)
            for name, job in self.parameters.jobs.items()
        )
        entries = []
        for band in BANDS:
            if self._is_live or band in present:
                _, tag, color = BAND_STYLES[band.name]
                fill = f"tint:{color}" if has_band_colors else "tint:grey"
                entries.append(KeyEntry(tag, fill, PATTERNS[band.name]))
        return (tuple(entries),) if entries else ()

    def _build_row(self, machine: MachineFrame, borglet: BorgletFrame, name: str) -> Row:
        tasks = sorted(machine.tasks, key=lambda task: -self.job(task).priority)
        capacity = {**machine.capacity, "ports": self.parameters.ports}
        menu = MACHINE_CUT if borglet.works else MACHINE_DOWN
        if borglet.answers:
            menu = MACHINE_UP
        task_state: State = "" if borglet.works else "lost"
        drawn_tasks = tuple(self.task(task, task_state) for task in tasks)
        details = tuple((key, str(value)) for key, value in machine.attributes.items())
        attributes = tuple(str(machine.attributes.get(key, ABSENT)) for key, _ in self._attributes)
        return Row(
            name,
            runs.vector(capacity, self.resources),
            drawn_tasks,
            verdict=_describe_machine_problem(machine, borglet),
            is_down=not (borglet.answers and machine.up),
            details=details,
            menu=menu if self._is_live else None,
            attributes=attributes,
        )

    def queue(
        self, names: Sequence[str], *, acting: Iterable[str] = (), victims: Iterable[str] = ()
    ) -> tuple[Section, ...]:
        """Return the pending tasks by band, in the order of the scan."""
        states: dict[str, State] = dict.fromkeys(victims, "victim")
        states.update(dict.fromkeys(acting, "acting"))
        by_priority = sorted(names, key=lambda name: -self.job(name).priority)
        sections = []
        for band, members in groupby(by_priority, lambda name: band_of(self.job(name).priority)):
            group = list(members)
            tasks = tuple(self._build_queued_task(name, states.get(name, "")) for name in group)
            lowest = str(self.job(group[-1]).priority)
            highest = str(self.job(group[0]).priority)
            priorities = lowest if lowest == highest else f"{lowest}–{highest}"
            title, _, color = BAND_STYLES[band.name]
            priority_label = _label_priorities(priorities, title)
            sections.append(Section(title, color, tasks, priority_label, has_users=True))
        return tuple(sections)

    def _build_replicas(self, parts: BorgParts) -> Iterator[Replica]:
        for name, replica in parts.replicas.items():
            role = Words("the master", "主控") if name == parts.ready else ROLES[replica.role]
            description = Words(f"replica {name}, {role.en}", f"副本 {name}，{role.zh}")
            symbol = Replica(name, "follower", description, replica_details(replica))
            if name == parts.ready:
                symbol = symbol._replace(state="master")
            elif replica.role != "follower":
                # A leader that is not yet the working master is still drawn as a candidate.
                symbol = symbol._replace(state="down" if replica.role == "down" else "candidate")
            menu = REPLICA_DOWN if replica.role == "down" else REPLICA_UP
            yield symbol._replace(menu=menu if self._is_live else None)

    def _build_queued_task(self, name: str, state: State) -> Task:
        """Return a task as it is drawn in the queue, with its user in place of its band."""
        if (name, state) not in self._queued_tasks:
            user = user_words(self.job(name).user)
            menu = PENDING if self._is_live else None
            self._queued_tasks[name, state] = self.task(name)._replace(
                state=state, tag=user, menu=menu
            )
        return self._queued_tasks[name, state]


def replica_details(replica: ReplicaFrame) -> tuple[tuple[Words, str | Words], ...]:
    """Return the details of a replica for the panel."""
    return (
        (Words("role", "角色"), ROLES[replica.role]),
        (Words("term", "任期（term）"), str(replica.term)),
        (Words("log", "日志"), str(replica.log)),
        (Words("committed", "已提交"), str(replica.commit)),
        (Words("snapshot", "快照"), str(replica.snapshot)),
    )


def _get_band_color(job: Frozen) -> str:
    _, _, color = BAND_STYLES[band_of(job.priority).name]
    return color


@lru_cache(maxsize=64)
def _label_priorities(numbers: str, band: Words) -> str | Words:
    """Return the text beside a band in the queue, where a bare number would read as a count."""
    wordings = (Words(f"{noun} {numbers}", f"优先级 {numbers}") for noun in ("priority", "prio."))
    return next((text for text in wordings if has_room_beside(band, text)), numbers)


def describe_status(frame: CellFrame) -> tuple[Words, bool]:
    """Return the state of the master and the scheduler, and whether it stops all scheduling."""
    master = frame.more.ready
    elected = [name for name, replica in frame.more.replicas.items() if replica.is_rebuilding]
    match find_outage(frame):
        case Outage.NO_MASTER if elected:
            return Words(f"{elected[0]} reads the state", f"{elected[0]} 正在读取状态"), True
        case Outage.NO_MASTER:
            return Words("no master", "没有主控"), True
        case Outage.NO_QUORUM:
            return Words(f"{master} has no quorum", f"{master} 未达法定人数"), True
        case Outage.NO_SCHEDULER:
            return Words("scheduler is down", "调度器已停止"), True
    return Words(f"Borgmaster: {master}", f"主控：{master}"), False


def _describe_machine_problem(machine: MachineFrame, borglet: BorgletFrame) -> Verdict | None:
    """Return what is wrong with a machine, which the master may not know yet."""
    count = len(borglet.tasks)
    still_running = Words(f"still runs {plural(count, 'task')}", f"仍在运行 {count} 个任务")
    if borglet.answers:
        recovered = Words("back, but still recorded as down", "已恢复，但仍记录为宕机")
        return None if machine.up else Verdict("alert", (recovered,))
    if borglet.works:
        silent = Words("no response", "没有响应")
        return Verdict("alert", (silent, still_running) if count else (silent,))
    if machine.tasks:
        stale = Words("its tasks are still on record", "它的任务仍在记录中")
        return Verdict("alert", (CRASHED, stale))
    return Verdict("alert", (CRASHED,))
