"""What a cell has promised and what it uses at one moment, as plain values.

Amounts are those of one resource, the one that decides. All values can be hashed, so a machine that
has not changed is drawn only once.
"""

from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.shapes import Detail
from k8sedu.workload.views.decision.board import State, Verdict


class Share(NamedTuple):
    """A task's share of its machine."""

    task: str
    job: str
    band: Words
    role: str
    limit: int
    """0 for a task that still runs, although the master no longer has it on this machine."""
    usage: int
    margin: int
    """The part of its reservation that it does not use, as far as the machine has room for it."""
    needs: int
    """More than `usage` while it is throttled."""
    state: State = ""
    about: str | Words = ""


class Shortage(NamedTuple):
    """Tasks of one machine that are throttled, or were killed, for the same cause."""

    tasks: tuple[tuple[str, str], ...]
    """Each with its job."""
    resource: str
    needed: int
    """By the whole machine, or by each task if `is_over_limit`. 0 if the run does not say."""
    allowed: int
    """The machine's capacity, or each task's limit."""
    is_over_limit: bool
    spares_prod: bool = False
    """Whether there are prod tasks, and only others are throttled."""
    killed_us: int | None = None
    """The time of the last kill, to which the amounts belong."""
    is_repeated: bool = False
    """Whether some of the tasks were killed before that."""
    is_tied: bool = False
    """Whether the last kill has spared a task of the same priority."""


class MachineUsage(NamedTuple):
    """A machine with its tasks, from the highest priority down."""

    name: str
    capacity: int
    shares: tuple[Share, ...]
    shortages: tuple[Shortage, ...] = ()
    verdict: Verdict | None = None
    is_down: bool = False
    details: tuple[Detail, ...] = ()
    menu: str | None = None
    is_idle: bool = False
    """Whether no task runs on it. A machine that is only cut off keeps its tasks."""

    @property
    def total_limit(self) -> int:
        """The sum of the limits."""
        return sum(share.limit for share in self.shares)

    @property
    def free(self) -> int:
        """What is neither in use nor reserved."""
        return self.capacity - sum(share.usage + share.margin for share in self.shares)


class Layer(NamedTuple):
    """A job's usage of one machine, at each time of a `Timeline`."""

    job: str
    role: str
    amounts: tuple[int, ...]


class Period(NamedTuple):
    """A time in which a job has another usage, such as a sale. `amount` is that of its line."""

    job: str
    amount: str
    start_us: int
    end_us: int


class Timeline(NamedTuple):
    """The past of one machine. The axis may reach beyond the present."""

    machine: str
    capacity: int
    start_us: int
    now_us: int
    end_us: int
    times_us: tuple[int, ...]
    layers: tuple[Layer, ...]
    kills_us: tuple[int, ...]
    """Those for the resource that is drawn."""
    overflows_us: frozenset[int]
    """The times of kills at which the tasks needed more than the capacity."""
    periods: tuple[Period, ...]


class CellUsage(NamedTuple):
    """The picture, except what it takes from the moment's `Board`: the queue and the masters."""

    resource: str
    machines: tuple[MachineUsage, ...]
    """Those that may get a row, the most important first."""
    order: tuple[str, ...]
    """The names of all machines."""
    down: frozenset[str]
    other_shortages: tuple[Shortage, ...]
    """Those of the machines that are not among `machines`."""
    timeline: Timeline
    roles: tuple[tuple[str, str], ...]
    """The color of each job."""
    labels: Labels
    """For machines, jobs and tasks."""
    killed_pending: tuple[str, ...]
    """The pending tasks that have not run since they were killed, the latest first."""
    finished_count: int
    preemption_count: int
    kill_count: int
    has_reclamation: bool
    shows_masters: bool
