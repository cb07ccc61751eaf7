"""Find places for the blocks that represent tasks in the columns of a machine: a task that leaves
makes a gap, and the other blocks do not move.

If all blocks slid down whenever a task ended, the film would be hard to follow. So a block keeps
its place until its task leaves. A new one goes into the lowest gap that is high enough; if only all
gaps together are high enough, the column is compacted.

Left out: the same height in all columns of a machine. A task may need much memory and little CPU,
so its blocks may be at different heights.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.trace import Frozen


class Span(NamedTuple):
    """A block's place in a column, in amounts of the resource: its lower edge and its height."""

    start: int
    size: int

    @property
    def end(self) -> int:
        """The upper edge."""
        return self.start + self.size


type Columns = Mapping[str, Mapping[str, Span]]
"""Resource → task → place."""


class BlockTracker:
    """Tracks the places of all tasks' blocks, frame by frame.

    >>> def frame(*tasks):
    ...     machine = Frozen(capacity=Frozen(cpu=4), used=Frozen(), tasks=tasks)
    ...     return Frozen(
    ...         machines=Frozen(m1=machine),
    ...         tasks=Frozen({task: Frozen(request=Frozen(cpu=1)) for task in tasks}),
    ...     )
    >>> places = BlockTracker()
    >>> _ = places.follow(frame("a/0", "b/0"))
    >>> places.follow(frame("b/0"))["m1"]["cpu"]
    {'b/0': Span(start=1, size=1)}
    >>> places.follow(frame("b/0", "c/0"))["m1"]["cpu"]["c/0"]
    Span(start=0, size=1)
    """

    def __init__(self) -> None:
        self._last_tasks: dict[str, tuple[str, ...]] = {}
        self._columns: dict[str, dict[str, dict[str, Span]]] = {}

    def follow(self, frame: Frozen) -> Mapping[str, Columns]:
        """Return the places of all blocks in the next frame; unchanged machines cost nothing."""
        for name, machine in frame.machines.items():
            if self._last_tasks.get(name) is not machine.tasks:
                self._last_tasks[name] = machine.tasks
                self._columns[name] = {
                    key: self._update_column(name, key, frame) for key in machine.capacity
                }
        return dict(self._columns)

    def _update_column(self, name: str, resource: str, frame: Frozen) -> dict[str, Span]:
        machine = frame.machines[name]
        height = max(machine.capacity[resource], machine.used.get(resource, 0))
        previous = self._columns.get(name, {}).get(resource, {})
        spans = {
            task: span
            for task, span in previous.items()
            if task in machine.tasks and span.end <= height
        }
        for task in machine.tasks:
            if task not in spans:
                size = frame.tasks[task].request.get(resource, 0)
                if _find_gap(spans, size, height) is None:
                    spans = _compact_column(spans)
                spans[task] = Span(_find_gap(spans, size, height) or 0, size)
        return spans


def _find_gap(column: Mapping[str, Span], size: int, height: int) -> int | None:
    """Return the lowest place in the column where a block of this size fits."""
    start = 0
    for span in sorted(column.values()):
        if span.start - start >= size:
            return start
        start = max(start, span.end)
    return start if start + size <= height else None


def _compact_column(column: Mapping[str, Span]) -> dict[str, Span]:
    """Move the blocks of a column together, so that no gaps remain, and keep their order."""
    packed = dict[str, Span]()
    start = 0
    for task, span in sorted(column.items(), key=lambda entry: entry[1].start):
        packed[task] = Span(start, span.size)
        start += span.size
    return packed
