"""The timer after which a Pod's worker syncs again, even if nothing has changed.

Every wait is extended at random by up to half, so that the Pods of a node are not all synced in the
same second.

Source: kubernetes, pkg/kubelet/util/queue/work_queue.go and pkg/kubelet/pod_workers.go
(completeWork).
"""

from random import Random

JITTER = 0.5


class Alarm:
    """A timer that goes off once.

    >>> alarm = Alarm(Random(1))
    >>> alarm.set(10_000, now_ms=0)
    >>> alarm.next_ms, alarm.rings(10_000), alarm.rings(15_000), alarm.rings(16_000)
    (10671, False, True, False)

    Args:
        random: the random generator that extends each wait.
    """

    def __init__(self, random: Random) -> None:
        self.random = random
        self.next_ms: int | None = None

    def set(self, wait_ms: int, *, now_ms: int) -> None:
        """Set the timer. This replaces an earlier setting."""
        self.next_ms = now_ms + int(wait_ms * (1 + JITTER * self.random.random()))

    def rings(self, now_ms: int) -> bool:
        """Return whether the timer goes off now, and if so, reset it."""
        if self.next_ms is None or self.next_ms >= now_ms:
            return False
        self.next_ms = None
        return True
