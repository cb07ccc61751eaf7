"""The queue that determines which Pod's worker continues next.

Source: kubernetes 1.35, pkg/kubelet/util/queue/work_queue.go.
"""

from heapq import heappop, heappush


class WorkQueue:
    """A queue of Pods, sorted by the time when their workers continue. It holds each Pod once.

    >>> queue = WorkQueue()
    >>> queue.add("web")
    >>> queue.put("web", 10_000)
    >>> queue.put("web", 2_000)
    >>> queue.next_ms, queue.take(1_999), queue.take(2_000), queue.take(10_000)
    (2000, None, 'web', None)
    """

    def __init__(self) -> None:
        self._entries: list[tuple[int, int, str]] = []
        """A heap of `(due_ms, rank, uid)`."""
        self._due: dict[str, int] = {}
        """UID → the time when the Pod is due. Entries with a different time are outdated."""
        self._ranks: dict[str, int] = {}
        """UID → its rank among Pods that are due at the same time."""
        self._added = 0

    def add(self, uid: str) -> None:
        """Add a Pod. It comes after all others that are due at the same time."""
        self._ranks[uid] = self._added
        self._added += 1

    def drop(self, uid: str) -> None:
        """Remove a Pod that no longer has a worker."""
        del self._ranks[uid]

    def put(self, uid: str, due_ms: int) -> None:
        """Set the time when a Pod's worker continues."""
        self._due[uid] = due_ms
        heappush(self._entries, (due_ms, self._ranks[uid], uid))

    def remove(self, uid: str) -> bool:
        """Remove the time at which a Pod is due. Return whether the Pod had such a time."""
        return self._due.pop(uid, None) is not None

    @property
    def next_ms(self) -> int | None:
        """The earliest time at which a worker continues, or None if no worker has anything to
        do.
        """
        while self._entries:
            due_ms, _, uid = self._entries[0]
            if self._due.get(uid) == due_ms:
                return due_ms
            heappop(self._entries)
        return None

    def take(self, now_ms: int) -> str | None:
        """Return the next Pod that is due, or None."""
        while self._entries and self._entries[0][0] <= now_ms:
            due_ms, _, uid = heappop(self._entries)
            if self._due.get(uid) == due_ms:
                return uid
        return None
