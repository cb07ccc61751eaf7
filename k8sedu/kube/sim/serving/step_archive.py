"""The older part of a long session, in temporary files.

A frame takes a few kilobytes, so a session of a day would fill the memory. The newest steps on the
disk are complete. Of the steps before them, only the commands and faults remain, and the last step
of each minute, so that a computer can still play the film of a whole day.

The files have no names and disappear with the process.
"""

import pickle
import tempfile
import weakref
import zlib
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence

from k8sedu.kube.sim.connection import UNKNOWN_CAUSE
from k8sedu.trace import Frozen, Step
from k8sedu.trace.script import UNKNOWN, WAITING, LineRecord, Outcome, Script

COMPLETE_STEPS = 20_000
"""The minimum number of complete steps on the disk."""
ACTIONS = ("start", "command", "fault")
"""The kinds of steps that are never dropped."""
MINUTE_US = 60_000_000
BULKY_LINES = ("command", "request")
MOVED = LineRecord(0, "", "", Frozen(), (), 0, ((0, Outcome(UNKNOWN)),))
"""Takes the place of a record that is on the disk."""


class DiskList[ValueT]:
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


class RecordArchive:
    """Moves the records of older lines to the disk, because a line can hold a whole manifest.

    Args:
        records: the list of a `ScriptRunner`. Its records keep their places, because a running line
            finds its record by number.
    """

    def __init__(self, records: list[LineRecord]) -> None:
        self._records = records
        self._moved = DiskList[tuple[int, LineRecord]]()
        self._checked_count = 0

    def move_older(self, *, keep: int) -> None:
        """Move the records of finished commands and requests, except for the newest lines."""
        numbers = range(self._checked_count, len(self._records) - keep)
        finished = [
            (number, record)
            for number in numbers
            if (record := self._records[number]).kind in BULKY_LINES and record.outcome != WAITING
        ]
        self._moved.extend(finished)
        for number, _ in finished:
            self._records[number] = MOVED
        self._checked_count += len(numbers)

    def list_recent(self, first: Step) -> list[LineRecord]:
        """Return the records in memory that concern the run from this step on."""
        records = (record for record in self._records if record is not MOVED)
        return [
            record
            for record in records
            if max((record.position, *record.steps, *record.end_steps, *record.idle_steps))
            >= first.index
        ]

    def list_all(self) -> list[LineRecord]:
        """Return all records."""
        moved = dict(iter(self._moved))
        return [moved.get(number, record) for number, record in enumerate(self._records)]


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


def renumber_script(records: Iterable[LineRecord], steps: tuple[Step, ...]) -> Script:
    """Return the record of a script for the result of `renumber_steps(steps)`."""
    old_indexes = [step.index for step in steps]
    new_indexes = {old: new for new, old in enumerate(old_indexes)}

    def renumber(indexes: tuple[int, ...]) -> tuple[int, ...]:
        return tuple(new_indexes[index] for index in indexes if index in new_indexes)

    return Script(
        record._replace(
            position=bisect_left(old_indexes, record.position),
            steps=renumber(record.steps),
            end_steps=renumber(record.end_steps),
            idle_steps=renumber(record.idle_steps),
        )
        for record in records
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
