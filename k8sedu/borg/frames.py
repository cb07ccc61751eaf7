"""The fields in the frames of Borg's runs; `sim.frames` builds these frames."""

from collections.abc import Callable, Mapping
from typing import Annotated, Any, NotRequired, Protocol, TypedDict, cast

from k8sedu.trace import Step
from k8sedu.workload.frames import ScheduleFrame


class ReplicaFrame(Protocol):
    """A replica of the Borgmaster. `log`, `commit` and `snapshot` are indexes."""

    role: Annotated[str, "leader, follower, candidate or down"]
    term: int
    log: int
    commit: int
    snapshot: int
    is_rebuilding: Annotated[bool, "it was elected and reads its state"]


class ShardFrame(TypedDict):
    """A link shard. The numbers describe the last round, and are missing if it has not polled."""

    parts: Annotated[tuple[str, ...], "its machines"]
    machines: NotRequired[int]
    answered: NotRequired[int]
    lines: NotRequired[Annotated[int, "of all reports"]]
    passed_on: NotRequired[int]
    passed_lines: NotRequired[int]


class LoadFrame(Protocol):
    """A running task, as its Borglet sees it."""

    usage: Mapping[str, int]
    needs: Annotated[Mapping[str, int], "what it would use at full speed"]
    speed_percent: Annotated[int, "below 100 while it is throttled"]
    since_us: Annotated[int, "when it started, or its speed last changed"]
    work_us: Annotated[int | None, "the time that it still needed then, at full speed"]
    due_us: Annotated[int | None, "when it finishes at this speed"]


class BorgletFrame(Protocol):
    """The Borglet of a machine."""

    tasks: Annotated[tuple[str, ...], "those that really run"]
    answers: bool
    works: Annotated[bool, "False if the machine is switched off"]
    missed: Annotated[int, "the number of unanswered polls"]
    loads: Annotated[Mapping[str, LoadFrame], "by task"]
    killed: Annotated[tuple[str, ...], "the killed tasks that the master still has on record"]
    killed_needs: Annotated[Mapping[str, Mapping[str, int]], "by task, in the step of its kill"]


class SchedulerFrame(Protocol):
    """The scheduler, with its cached copy of the cell."""

    behind: Annotated[int, "the number of changes that its copy lacks"]
    scorer: Annotated[str, "its name; that of a user's function ends with ()"]
    works: bool
    has_copy: Annotated[bool, "False after a restart or a failover, until it has fetched one"]


class PenaltiesFrame(Protocol):
    """What the scheduler has subtracted from the score of a feasible machine."""

    spread: Annotated[float, "for the job's tasks in the same failure domains"]
    eviction: Annotated[float, "for the victims"]
    victims: tuple[str, ...]
    is_cached: Annotated[bool, "whether the scheduler had a score for it, even an outdated one"]
    mix_bonus: Annotated[float, "what it has added instead, for mixing prod and non-prod tasks"]


class EstimateFrame(Protocol):
    """What the master knows about the needs of a running task."""

    reservation: Mapping[str, int]
    usage: Mapping[str, int]


class BorgParts(Protocol):
    """What Borg adds to the frame of a schedule."""

    replicas: Mapping[str, ReplicaFrame]
    ready: Annotated[str, "the replica that is the working master, or empty"]
    sides: Annotated[tuple[tuple[str, ...], ...], "the groups of replicas with intact links"]
    shards: Mapping[str, ShardFrame]
    borglets: Mapping[str, BorgletFrame]
    scheduler: SchedulerFrame
    crashed: Annotated[tuple[tuple[str, str], ...], "(task, machine) that are not tried again"]
    penalties: Annotated[Mapping[str, PenaltiesFrame], "by machine, while a task is placed"]
    estimates: Annotated[Mapping[str, EstimateFrame], "by task, with reclamation"]


class CellFrame(ScheduleFrame, Protocol):
    """The frame of a step."""

    more: BorgParts


frame_of = cast(Callable[[Step], CellFrame], Step.expect_frame)
"""Return the frame of a step as a `CellFrame`."""


def penalties_of(frame: CellFrame) -> Mapping[str, PenaltiesFrame]:
    """Return the penalties in a frame. Runs that were saved up to 0.6.0 have none."""
    return getattr(frame.more, "penalties", {})


def estimates_of(frame: CellFrame) -> Mapping[str, EstimateFrame]:
    """Return the estimates in a frame. Runs that were saved up to 0.6.0 have none."""
    return getattr(frame.more, "estimates", {})


def loads_of(borglet: BorgletFrame) -> Mapping[str, LoadFrame]:
    """Return the loads on a machine. Runs that were saved up to 0.7.0 have none."""
    return getattr(borglet, "loads", {})


def list_killed_tasks(borglet: BorgletFrame) -> tuple[str, ...]:
    """Return the killed tasks of a machine. Runs that were saved up to 0.7.0 have none."""
    return getattr(borglet, "killed", ())


def killed_needs_of(borglet: BorgletFrame) -> Mapping[str, Mapping[str, int]]:
    """Return what killed tasks needed. Runs that were saved up to 0.8.0 do not say."""
    return getattr(borglet, "killed_needs", {})


def read_needs(load: LoadFrame, resource: str) -> int:
    """Return what a task needs. In a run saved up to 0.8.0, its speed gives an estimate."""
    if hasattr(load, "needs"):
        return load.needs.get(resource, 0)
    percent = load.speed_percent if resource == "cpu" else 100
    return max(load.usage.get(resource, 0), percent < 100) * 100 // max(percent, 1)


def has_copy(scheduler: SchedulerFrame) -> bool:
    """Return whether the scheduler has a copy. Runs that were saved up to 0.8.0 do not say."""
    return getattr(scheduler, "has_copy", scheduler.works)


def sides_of(frame: CellFrame) -> tuple[tuple[str, ...], ...]:
    """Return the sides of the network in a frame. Runs that were saved up to 0.7.0 have none."""
    return getattr(frame.more, "sides", ())


def is_own_scorer(name: str) -> bool:
    """Return whether the name of a scorer, such as "emptiest()", stands for a user's function."""
    return name.endswith("()")


def list_own_scorers(parameters: Mapping[str, Any]) -> list[str]:
    """Return the names of the user's functions among the scorers of a run."""
    names = [parameters.get("scorer", ""), *(name for _, name in parameters.get("scorers", ()))]
    return list(filter(is_own_scorer, dict.fromkeys(names)))
