"""A heap with removal by name, used for the scheduler's queues.

Removing an item from the middle of a heap is expensive. So a removed item is only marked, and is
dropped when it reaches the top. When most items are marked, the list is rebuilt.

Source: kubernetes, pkg/scheduler/backend/heap/heap.go, which stores the position of each item
instead.
"""

import heapq
from collections.abc import Callable, Iterator
from typing import Any


class Heap[ItemT]:
    """Items by name, the smallest at the top. Push, pop and remove cost O(log items) on average.

    >>> heap = Heap(lambda word: len(word))
    >>> for word in ("three", "a", "of"):
    ...     heap.push(word, word)
    >>> heap.remove("of"), heap.pop(), heap.peek(), len(heap)
    ('of', 'a', 'three', 1)

    Args:
        order: the sort key. Among equal items, the one pushed first comes first.
    """

    def __init__(self, order: Callable[[ItemT], Any]) -> None:
        self._order = order
        self._heap: list[tuple[Any, int, str]] = []
        """(sort key, sequence number, name), including stale entries of removed items."""
        self._items: dict[str, ItemT] = {}
        self._sequence: dict[str, int] = {}
        """Name → the sequence number of its current entry."""
        self._push_count = 0
        self._names: dict[str, None] | None = None
        """The names in order, or None if an item was pushed since they were sorted."""

    def __len__(self) -> int:
        """Return the number of items."""
        return len(self._items)

    def __contains__(self, name: str) -> bool:
        """Return whether there is an item with this name."""
        return name in self._items

    def __iter__(self) -> Iterator[ItemT]:
        """Return the items from the smallest to the largest; see `names`."""
        return (self._items[name] for name in self.names())

    def names(self) -> list[str]:
        """Return the names in the order of their items. After a push, the list is sorted again,
        which is O(items) if little has changed: it stays sorted, and a sorted list is a heap.
        """
        if self._names is None:
            if len(self._heap) > len(self._items):
                self._heap = [entry for entry in self._heap if self._is_current(entry)]
            self._heap.sort()
            self._names = {name: None for _, _, name in self._heap}
        return list(self._names)

    def push(self, name: str, item: ItemT) -> None:
        """Add an item, or replace the one with this name."""
        self._push_count += 1
        self._names = None
        self._items[name] = item
        self._sequence[name] = self._push_count
        heapq.heappush(self._heap, (self._order(item), self._push_count, name))
        # Waiting until half of the entries are stale spreads the cost over as many pushes.
        if len(self._heap) > 2 * len(self._items) + 8:
            self._heap = [entry for entry in self._heap if self._is_current(entry)]
            heapq.heapify(self._heap)

    def get(self, name: str) -> ItemT | None:
        """Return the item with this name."""
        return self._items.get(name)

    def peek(self) -> ItemT | None:
        """Return the smallest item."""
        while self._heap and not self._is_current(self._heap[0]):
            heapq.heappop(self._heap)
        if not self._heap:
            return None
        _, _, name = self._heap[0]
        return self._items[name]

    def pop(self) -> ItemT | None:
        """Remove and return the smallest item."""
        item = self.peek()
        if item is not None:
            _, _, name = heapq.heappop(self._heap)
            self.remove(name)
        return item

    def remove(self, name: str) -> ItemT | None:
        """Remove and return the item with this name."""
        self._sequence.pop(name, None)
        if self._names:
            self._names.pop(name, None)
        return self._items.pop(name, None)

    def check(self) -> None:
        """Assert that every item is in the list once, with its current sort key; O(items)."""
        current = [entry for entry in self._heap if self._is_current(entry)]
        assert len(current) == len(self._items)
        assert all(order == self._order(self._items[name]) for order, _, name in current), (
            "an item has a different sort key than when it was pushed"
        )

    def _is_current(self, entry: tuple[Any, int, str]) -> bool:
        _, sequence, name = entry
        return self._sequence.get(name) == sequence
