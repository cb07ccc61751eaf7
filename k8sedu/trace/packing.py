"""Keep values compressed in memory, for the distant past of a lab that keeps running.

Consecutive frames repeat most of their contents, so a pack of them takes a few percent of their
memory. Packs never leave the process that has made them.
"""

import pickle
import zlib
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import chain
from typing import Any

from k8sedu.host.gc_pauses import pause_gc

PACK_LENGTH = 128
"""The number of values that are compressed together."""
OPEN_PACKS = 4
"""The number of packs that stay unpacked after they were read."""


class PackedList[ValueT](Sequence[ValueT]):
    """An immutable list whose beginning is compressed. Reading a value from there gives a copy.

    >>> numbers = PackedList.of(range(300), plain=10)
    >>> len(numbers), numbers[5], numbers[-1], len(numbers.tail)
    (300, 5, 299, 44)
    >>> list(numbers.splice(2, ["new"]))
    [0, 1, 'new']
    """

    __slots__ = ("_packed_count", "_packs", "tail")

    def __init__(self, packs: tuple[bytes, ...], packed_count: int, tail: list[ValueT]) -> None:
        """Join packs, of which only the last can be short, and values that are not compressed."""
        self._packs = packs
        self._packed_count = packed_count
        self.tail = tail

    @classmethod
    def of(cls, values: Iterable[ValueT], *, plain: int = 0) -> PackedList[ValueT]:
        """Compress values, except for at least the last `plain` of them."""
        start = values if isinstance(values, PackedList) else cls((), 0, list(values))
        tail = start.tail
        count = max(len(tail) - plain, 0) // PACK_LENGTH * PACK_LENGTH if plain else len(tail)
        packs = (_pack(tail[first : first + PACK_LENGTH]) for first in range(0, count, PACK_LENGTH))
        return cls((*start._packs, *packs), start._packed_count + count, tail[count:])

    def splice(self, kept: int, values: Iterable[ValueT]) -> PackedList[ValueT]:
        """Return the first `kept` values, followed by new ones. Whole packs are shared."""
        pack_count = min(kept, self._packed_count) // PACK_LENGTH
        packed_count = pack_count * PACK_LENGTH
        tail = [*self[packed_count:kept], *values]
        return PackedList(self._packs[:pack_count], packed_count, tail)

    def __len__(self) -> int:
        return self._packed_count + len(self.tail)

    def __getitem__(self, index: Any) -> Any:
        """Return a value, or a list of values for a slice."""
        position = range(len(self))[index]  # resolves slices and negative indexes
        if isinstance(position, range):
            return [self[number] for number in position]
        if position >= self._packed_count:
            return self.tail[position - self._packed_count]
        pack_number, offset = divmod(position, PACK_LENGTH)
        return _unpack(self._packs[pack_number])[offset]

    def __iter__(self) -> Iterator[ValueT]:
        return chain(chain.from_iterable(map(_unpack, self._packs)), self.tail)

    def __eq__(self, other: object) -> bool:
        """Compare as a list does."""
        if not isinstance(other, list | PackedList):
            return NotImplemented
        return len(self) == len(other) and list(self) == list(other)

    __hash__ = None  # type: ignore[assignment] # like a list


def _pack(values: list[Any]) -> bytes:
    with pause_gc():
        return zlib.compress(pickle.dumps(values, pickle.HIGHEST_PROTOCOL))


@lru_cache(maxsize=OPEN_PACKS)
def _unpack(pack: bytes) -> list[Any]:
    with pause_gc():
        values: list[Any] = pickle.loads(zlib.decompress(pack))
    return values
