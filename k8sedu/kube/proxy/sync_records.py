"""What kube-proxy records about one sync: when a change asked for it, what held it up, and what it
wrote.

A real kube-proxy only has metrics for a part of this. Here, pictures and explanations read the
record, so that they need not guess why a node's rules are stale.
"""

from typing import Literal, NamedTuple

from k8sedu.trace import Frozen

type WaitReason = Literal["running_sync", "min_sync_period"]


class Wait(NamedTuple):
    """Why a sync does not start. A wait lasts until the next one begins, or the sync starts."""

    reason: WaitReason
    since_us: int
    period_ms: int
    """The minimum sync period at that time."""


class SyncRecord(NamedTuple):
    """One sync, from the first change that asks for it until it starts.

    >>> SyncRecord(asked_us=5).add_wait(Wait("min_sync_period", 5, 1_000)).to_frame().waits
    (Frozen(reason='min_sync_period', since_us=5, period_ms=1000),)
    """

    asked_us: int
    """When the node was notified of that change."""
    waits: tuple[Wait, ...] = ()
    started_us: int | None = None

    def add_wait(self, wait: Wait) -> SyncRecord:
        """Return the record with one more wait."""
        return self._replace(waits=(*self.waits, wait))

    def to_frame(self) -> Frozen:
        """Return the record as a `k8sedu.kube.proxy.frames.SyncFrame`."""
        waits = tuple(Frozen(wait._asdict()) for wait in self.waits)
        return Frozen(asked_us=self.asked_us, waits=waits, started_us=self.started_us)


def record_routes(inside: tuple[str, ...], outside: tuple[str, ...], before: Frozen) -> Frozen:
    """Return what a sync has written, as a `k8sedu.kube.proxy.frames.RoutesFrame`."""
    old_inside = before.get("inside", ())
    old_outside = before.get("outside", ())
    old_endpoints = dict.fromkeys((*old_inside, *old_outside))
    endpoints = dict.fromkeys((*inside, *outside))
    return Frozen(
        inside=inside,
        outside=outside,
        added=tuple(endpoint for endpoint in endpoints if endpoint not in old_endpoints),
        removed=tuple(endpoint for endpoint in old_endpoints if endpoint not in endpoints),
        has_changed=(inside, outside) != (old_inside, old_outside),
    )
