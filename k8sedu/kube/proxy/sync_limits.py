"""How soon kube-proxy may sync again.

Source: kubernetes 1.34, pkg/proxy/runner/bounded_frequency_runner.go; for earlier releases,
pkg/util/async/bounded_frequency_runner.go.
Left out: the periodic sync without a change.
"""

from k8sedu.kube.proxy.settings import is_release_at_least

BURST = 2
"""How many syncs may follow each other without waiting, up to Kubernetes 1.33."""


class SyncLimit:
    """The minimum sync period of one node. It is a token bucket, in which a sync costs one period.

    >>> for release in ("1.33", "1.34"):
    ...     limit = SyncLimit(1_000, release)
    ...     limit.reserve_us(now_us=0), limit.reserve_us(now_us=300)
    (0, 0)
    (0, 700)
    """

    def __init__(self, period_us: int, release: str) -> None:
        self._period_us = period_us
        self._burst = count_free_syncs(release)
        self._allowance_us = self._burst * period_us
        self._since_us = 0

    def reserve_us(self, *, now_us: int) -> int:
        """Reserve the next sync, and return the time until it may start."""
        full_us = self._burst * self._period_us
        allowance_us = min(full_us, self._allowance_us + now_us - self._since_us)
        wait_us = max(0, self._period_us - allowance_us)
        self._allowance_us = max(0, allowance_us - self._period_us)
        self._since_us = now_us + wait_us
        return wait_us

    def finish_sync(self, *, now_us: int) -> None:
        """Note the end of a sync that has taken time."""
        # The runner without a burst measures the period from the end of a sync, not from its start.
        if self._burst == 1:
            self._since_us = now_us


def count_free_syncs(release: str) -> int:
    """Return how many syncs need not wait after a quiet period."""
    return 1 if is_release_at_least(release, "1.34") else BURST
