"""The work queue, which holds the names of changed objects until the controller processes them.

When `default/web` has changed, the controller adds that name to the queue. Later it takes the name
out and reads the current state. The queue contains only names, not the changes themselves, which
may be outdated by then. It follows three rules:

- a name is queued once, however often it is added;
- a name that is being processed is not handed out a second time: if it is added in the meantime, it
  is queued again afterwards, so that no change is missed;
- a name whose processing failed is retried after increasing delays (5 ms, 10, 20, … up to 1,000 s),
  which are reset after a success.

In addition, all retries together are limited to ten per second after a burst of a hundred.

Source: kubernetes, staging/src/k8s.io/client-go/util/workqueue (queue.go, delaying_queue.go,
default_rate_limiters.go).
Left out: threads and shutdown. The caller passes `now_ms`, and no call blocks.
"""

import heapq
from collections import deque
from collections.abc import Callable, Hashable
from typing import NamedTuple

BASE_MS = 5
LONGEST_MS = 1_000_000
REFILL_PER_S = 10
BURST = 100


class Backoff:
    """The delay before an item is retried, which doubles with each consecutive failure.

    >>> backoff = Backoff(base_ms=5, longest_ms=1_000_000)
    >>> [backoff.record_failure("a") for _ in range(4)], backoff.record_failure("b")
    ([5, 10, 20, 40], 5)
    >>> backoff.forget("a")
    >>> backoff.record_failure("a")
    5
    """

    def __init__(self, *, base_ms: int = BASE_MS, longest_ms: int = LONGEST_MS) -> None:
        self.base_ms = base_ms
        self.longest_ms = longest_ms
        self._failures: dict[Hashable, int] = {}

    def record_failure(self, item: Hashable) -> int:
        """Count a failure, and return the delay until the next attempt."""
        failures = self._failures.get(item, 0)
        self._failures[item] = failures + 1
        return min(self.base_ms << min(failures, 40), self.longest_ms)

    def forget(self, item: Hashable) -> None:
        """Reset the failures of an item after a success."""
        self._failures.pop(item, None)

    def failures(self, item: Hashable) -> int:
        """Return the number of consecutive failures of an item."""
        return self._failures.get(item, 0)


class TokenBucket:
    """A rate limit that allows a burst, and then a fixed number of items per second.

    >>> bucket = TokenBucket(per_s=10, burst=2)
    >>> [bucket.reserve(now_ms=0) for _ in range(4)], bucket.reserve(now_ms=1_000)
    ([0, 0, 100, 200], 0)
    """

    def __init__(self, *, per_s: int = REFILL_PER_S, burst: int = BURST) -> None:
        self.per_s = per_s
        self.burst = burst
        self._tokens_milli = burst * 1000
        self._last_ms = 0

    def reserve(self, *, now_ms: int) -> int:
        """Reserve the next token, and return the time until it is available."""
        gained = (now_ms - self._last_ms) * self.per_s
        self._tokens_milli = min(self._tokens_milli + gained, self.burst * 1000) - 1000
        self._last_ms = now_ms
        # A negative balance is a debt. The bucket gains `per_s` thousandths of a token in each
        # millisecond, and floor division of a negative number rounds the wait up.
        return max(0, -(self._tokens_milli // self.per_s))


class Waiting[Item: Hashable](NamedTuple):
    """A snapshot of a queue, for pictures and frames."""

    ready: tuple[Item, ...]
    working: tuple[Item, ...]
    later: tuple[tuple[int, Item], ...]
    """The due time and the name of each delayed item."""


class WorkQueue[Item: Hashable]:
    """A queue of items to process, usually the names of objects.

    >>> queue = WorkQueue()
    >>> queue.add("default/web")
    >>> queue.add("default/db")
    >>> queue.add("default/web")
    >>> queue.get(now_ms=0), len(queue)
    ('default/web', 1)
    >>> queue.add("default/web")
    >>> queue.get(now_ms=0), queue.get(now_ms=0)
    ('default/db', None)
    >>> queue.done("default/web")
    >>> queue.get(now_ms=0)
    'default/web'

    Adding and taking an item costs O(1), or O(log n) if it is delayed.
    """

    def __init__(
        self, *, backoff: Backoff | None = None, bucket: TokenBucket | None = None
    ) -> None:
        self.backoff = backoff or Backoff()
        self.bucket = bucket or TokenBucket()
        self._ready: deque[Item] = deque()
        self._dirty: dict[Item, None] = {}
        """Items that have been added since they were last taken."""
        self._working: dict[Item, None] = {}
        self._delayed: list[tuple[int, int, Item]] = []
        """A heap of delayed items: the due time, a sequence number for ties, and the item."""
        self._due: dict[Item, int] = {}
        """Delayed item → its due time. Heap entries with another time are stale."""
        self._sequence_number = 0
        self.noticed: Callable[[Item], None] | None = None
        """A function that is called with every added item, including delayed ones. With it, a
        program can find out why an item was processed.
        """

    def __len__(self) -> int:
        return len(self._ready)

    def add(self, item: Item) -> None:
        """Add an item that has changed."""
        if self.noticed is not None:
            self.noticed(item)
        self._mark_dirty(item)

    def _mark_dirty(self, item: Item) -> None:
        if item in self._dirty:
            return
        self._dirty[item] = None
        if item not in self._working:
            self._ready.append(item)

    def add_after(self, item: Item, delay_ms: int, *, now_ms: int) -> None:
        """Add an item after a delay. If the item is already delayed, the earlier time counts."""
        if delay_ms <= 0:
            self.add(item)
            return
        if self.noticed is not None:
            self.noticed(item)
        due = now_ms + delay_ms
        if item not in self._due or due < self._due[item]:
            self._due[item] = due
            self._sequence_number += 1
            heapq.heappush(self._delayed, (due, self._sequence_number, item))

    def add_rate_limited(self, item: Item, *, now_ms: int) -> int:
        """Add an item after a failure. It is delayed until its back-off has passed and the bucket
        has a token. Return the delay.
        """
        delay_ms = max(self.backoff.record_failure(item), self.bucket.reserve(now_ms=now_ms))
        self.add_after(item, delay_ms, now_ms=now_ms)
        return delay_ms

    def forget(self, item: Item) -> None:
        """Reset the failures of an item after a success."""
        self.backoff.forget(item)

    def get(self, *, now_ms: int) -> Item | None:
        """Return the next item to process, or None. Call `done` afterwards."""
        self._release_due_items(now_ms)
        if not self._ready:
            return None
        item = self._ready.popleft()
        self._working[item] = None
        del self._dirty[item]
        return item

    def done(self, item: Item) -> None:
        """Mark an item as processed. If the item was added again in the meantime, it is queued
        again.
        """
        self._working.pop(item, None)
        if item in self._dirty:
            self._ready.append(item)

    @property
    def next_ms(self) -> int | None:
        """Return the time when the first delayed item is due."""
        self._drop_stale()
        return self._delayed[0][0] if self._delayed else None

    @property
    def ready(self) -> tuple[Item, ...]:
        """Return the items that can be taken now, in order."""
        return tuple(self._ready)

    def waiting(self) -> Waiting[Item]:
        """Return the content of the queue."""
        delayed = sorted(
            (due, sequence, item)
            for due, sequence, item in self._delayed
            if self._due.get(item) == due
        )
        return Waiting(
            self.ready, tuple(self._working), tuple((due, item) for due, _, item in delayed)
        )

    def check(self) -> None:
        """Assert that no item is queued twice, and that the queue contains exactly the changed
        items that are not being processed; O(items).
        """
        assert len(set(self._ready)) == len(self._ready), "an item is queued twice"
        assert set(self._ready) == self._dirty.keys() - self._working.keys()
        assert self._due.keys() == {
            item for due, _, item in self._delayed if self._due.get(item) == due
        }

    def _release_due_items(self, now_ms: int) -> None:
        self._drop_stale()
        while self._delayed and self._delayed[0][0] <= now_ms:
            _, _, item = heapq.heappop(self._delayed)
            del self._due[item]
            self._mark_dirty(item)
            self._drop_stale()

    def _drop_stale(self) -> None:
        """Remove entries that were replaced by an earlier time."""
        while self._delayed:
            due_ms, _, item = self._delayed[0]
            if self._due.get(item) == due_ms:
                return
            heapq.heappop(self._delayed)
