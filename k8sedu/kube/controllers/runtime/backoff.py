"""Back-off: the wait doubles after each failure, up to five minutes.

A container that crashes restarts at once, then after 10 s, 20 s, 40 s … 300 s. Each wait starts
when the last run ends. The wait is reset ten minutes after it was last *raised*, which is when the
container was last started. So a container must run for ten minutes to reset its back-off, whatever
its exit code is.

Source: kubernetes, staging/src/k8s.io/client-go/util/flowcontrol/backoff.go.
"""

from typing import NamedTuple

FIRST_MS = 10_000
MAX_BACKOFF_MS = 300_000


class Wait(NamedTuple):
    """The wait after a failure, and the time when it was set."""

    wait_ms: int
    raised_ms: int


class Backoff:
    """The back-off waits for any number of keys.

    >>> backoff = Backoff()
    >>> for crash in range(4):
    ...     backoff.raise_("app", failed_ms=crash, now_ms=crash)
    >>> backoff.wait_ms("app"), backoff.until_ms("app", failed_ms=5_000, now_ms=5_000)
    (80000, 85000)
    >>> backoff.until_ms("app", failed_ms=5_000, now_ms=90_000) is None
    True

    Args:
        first_ms: the wait after the first failure.
        most_ms: the longest wait; a key's wait is reset after twice that time without a failure.
    """

    def __init__(self, *, first_ms: int = FIRST_MS, most_ms: int = MAX_BACKOFF_MS) -> None:
        self.first_ms = first_ms
        self.most_ms = most_ms
        self.forget_ms = 2 * most_ms
        self._waits: dict[str, Wait] = {}

    def wait_ms(self, key: str) -> int:
        """Return the current wait."""
        return self._waits[key].wait_ms if key in self._waits else 0

    def is_waiting(self, key: str, *, now_ms: int) -> bool:
        """Return whether the key is still in back-off since its delay was last increased."""
        wait = self._find_unexpired_wait(key, now_ms)
        return wait is not None and now_ms - wait.raised_ms < wait.wait_ms

    def until_ms(self, key: str, *, failed_ms: int, now_ms: int) -> int | None:
        """Return the time when the wait after a failure ends, or None if there is no wait."""
        wait = self._find_unexpired_wait(key, now_ms)
        if (
            wait is None
            or failed_ms - wait.raised_ms > self.forget_ms
            or now_ms - failed_ms >= wait.wait_ms
        ):
            return None
        return failed_ms + wait.wait_ms

    def raise_(self, key: str, *, failed_ms: int, now_ms: int) -> None:
        """Double the next wait, because a new attempt starts now."""
        wait = self._find_unexpired_wait(key, now_ms)
        if wait is None or failed_ms - wait.raised_ms > self.forget_ms:
            wait_ms = self.first_ms
        else:
            wait_ms = min(2 * wait.wait_ms, self.most_ms)
        self._waits[key] = Wait(wait_ms, now_ms)

    def _find_unexpired_wait(self, key: str, now_ms: int) -> Wait | None:
        wait = self._waits.get(key)
        if wait is not None and now_ms - wait.raised_ms > self.forget_ms:
            del self._waits[key]
            return None
        return wait
