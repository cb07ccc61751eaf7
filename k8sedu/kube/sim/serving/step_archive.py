"""The older part of a long session, in temporary files.

A frame takes a few kilobytes, so a session of a day would fill the memory. The newest steps on the
disk are complete. Of the steps before them, only the commands and faults remain, and the last step
of each minute, so that a computer can still play the film of a whole day.

The files have no names and disappear with the process.
"""

from __future__ import annotations

import pickle
import tempfile
import weakref
import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Generic, TypeVar

from k8sedu.kube.sim.connection import UNKNOWN_CAUSE
from k8sedu.trace import Frozen, Step

COMPLETE_STEPS = 20_000
"""The minimum number of complete steps on the disk."""
ACTIONS = ("start", "command", "fault")
"""The kinds of steps that are never dropped."""
MINUTE_US = 60_000_000

ValueT = TypeVar("ValueT")


class DiskList(Generic[ValueT]):
    """A list on the disk that can only grow or be cleared.

    >>> numbers = DiskList()
    >>> numbers.extend([1, 2])
    >>> numbers.extend([3])
    >>> list(numbers), len(numbers)
    ([1, 2, 3], 3)
    """

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile(prefix="k8sedu-")  # noqa: SIM115 (open as long as the list exists)
        weakref.finalize(self, self._file.close)
        self._sizes: list[int] = []
        self._length = 0

    def __len__(self) -> int:
        return self._length

    def extend(self, values: Sequence[ValueT]) -> None:
        """Add values. The parts that they share are stored once."""
        packed = zlib.compress(pickle.dumps(list(values), pickle.HIGHEST_PROTOCOL), 1)
        self._file.seek(0, 2)
        self._file.write(packed)
        self._sizes.append(len(packed))
        self._length += len(values)

    def clear(self) -> None:
        """Remove all values from the list."""
        self._file.seek(0)
        self._file.truncate()
        self._sizes = []
        self._length = 0

    def __iter__(self) -> Iterator[ValueT]:
        for pack in self.packs():
            yield from pack

    def packs(self) -> Iterator[list[ValueT]]:
        """Yield the values in the same groups in which they were added."""
        offset = 0
        for size in tuple(self._sizes):
            self._file.seek(offset)
            yield pickle.loads(zlib.decompress(self._file.read(size)))
            offset += size


class StepArchive:
    """Steps on the disk, in the order in which they were added.

    >>> from k8sedu.trace import Frozen
    >>> archive = StepArchive()
    >>> archive.add([Step(0, 0, "start", "", Frozen(because=-1), Frozen(nodes=()))])
    >>> [(step.kind, step.frame) for step in archive]
    [('start', Frozen(nodes=()))]
    """

    def __init__(self) -> None:
        self._thinned = DiskList[Step]()
        self._complete = DiskList[Step]()
        self._newest = DiskList[Step]()

    def add(self, steps: Sequence[Step]) -> None:
        """Add steps. If there are enough newer ones, thin out the oldest complete ones."""
        self._newest.extend(steps)
        if len(self._newest) >= COMPLETE_STEPS:
            for pack in self._complete.packs():
                self._thinned.extend(thin_out_steps(pack))
            self._complete.clear()
            self._complete, self._newest = self._newest, self._complete

    def __iter__(self) -> Iterator[Step]:
        """Yield all steps."""
        for part in (self._thinned, self._complete, self._newest):
            yield from part


def thin_out_steps(steps: Iterable[Step]) -> list[Step]:
    """Return the commands and faults, and the last step of each minute. A step whose cause is
    dropped refers to the cause of that cause.

    >>> from k8sedu.trace import Frozen
    >>> kinds = ("command", "create", "status", "status")
    >>> steps = [Step(i, i, kind, "", Frozen(because=i - 1), None) for i, kind in enumerate(kinds)]
    >>> [(step.index, step.kind, step.detail.because) for step in thin_out_steps(steps)]
    [(0, 'command', -1), (3, 'status', 0)]
    """
    steps = list(steps)
    last_of_minute = {step.time_us // MINUTE_US: step.index for step in steps}
    causes: dict[int, int] = {}
    """Index of a dropped step → its nearest cause that remains."""
    remaining = []
    for step in steps:
        because = step.detail.get("because", UNKNOWN_CAUSE)
        because = causes.get(because, because)
        if step.kind in ACTIONS or last_of_minute[step.time_us // MINUTE_US] == step.index:
            remaining.append(step._replace(detail=step.detail.evolve(because=because)))
        else:
            causes[step.index] = because
    return remaining


def renumber_steps(steps: tuple[Step, ...]) -> tuple[Step, ...]:
    """Return steps with indexes from 0. If the cause of a step is not among these steps, it becomes
    unknown.
    """
    if not steps or steps[-1].index == len(steps) - 1:
        return steps
    new_indexes = {step.index: index for index, step in enumerate(steps)}
    return tuple(
        step._replace(index=index, detail=_renumber_references(step.detail, new_indexes))
        for index, step in enumerate(steps)
    )


def _renumber_references(detail: Frozen, new_indexes: Mapping[int, int]) -> Frozen:
    """Return the detail of a step with the new indexes of the steps that it names.

    >>> _renumber_references(Frozen(because=7, newer=(("Pod/web", 8), ("Pod/db", 2))), {8: 0})
    Frozen(because=-1, newer=(('Pod/web', 0), ('Pod/db', -1)))
    """
    detail = detail.evolve(because=new_indexes.get(detail.because, UNKNOWN_CAUSE))
    if "newer" not in detail:
        return detail
    newer = tuple((name, new_indexes.get(step, UNKNOWN_CAUSE)) for name, step in detail.newer)
    return detail.evolve(newer=newer)
