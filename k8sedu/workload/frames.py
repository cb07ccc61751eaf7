"""The fields that the frames of all cluster managers share; `sim.Scribe` builds these frames.

A manager adds its own values in a field `more`, which its own declaration describes.
"""

from collections.abc import Mapping
from typing import Annotated, Any, Protocol


class MachineFrame(Protocol):
    """A machine. Resources have their short names."""

    capacity: Mapping[str, int]
    used: Mapping[str, int]
    tasks: Annotated[tuple[str, ...], "in the order of placement"]
    up: bool
    attributes: Mapping[str, Any]


class TaskFrame(Protocol):
    """A task."""

    job: str
    user: str
    priority: int
    request: Mapping[str, int]
    state: Annotated[str, "pending, running or finished"]
    machine: Annotated[str, "empty while the task is pending"]


class VerdictsFrame(Protocol):
    """What the manager considered for one task."""

    task: str
    chosen: Annotated[str, "a machine, or empty"]
    machines: Annotated[Mapping[str, tuple[str, float | None]], "reason against it, and score"]


class ScheduleFrame(Protocol):
    """The machines and tasks of a cluster, by name."""

    machines: Mapping[str, MachineFrame]
    tasks: Mapping[str, TaskFrame]
    queue: Annotated[tuple[str, ...], "the pending tasks, in the manager's order"]
    verdicts: Annotated[VerdictsFrame | None, "for the last task"]
