"""The life of one lease within a window of time: its countdowns, lost deadlines, and keys.

Left out: geometry; see `lane`.
"""

from bisect import bisect_right
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import NamedTuple

from k8sedu.etcd.views.leadership import KINDS
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment

AFTER_THE_END = ("lease_lost", "renewal_ends", "request_failed", "line", "free_key")
"""The kinds of moments that still belong to a lease that is gone."""


class Slope(NamedTuple):
    """A period in which a TTL falls toward one deadline."""

    start_us: int
    end_us: int
    expiry_us: int

    def left_us(self, time_us: int) -> int:
        """Return the remaining TTL at a time.

        >>> Slope(0, 9, expiry_us=5).left_us(2), Slope(0, 9, expiry_us=5).left_us(7)
        (3, 0)
        """
        return max(self.expiry_us - time_us, 0)


class KeyPeriod(NamedTuple):
    """A period in which a key is attached, or in `Life.free`, exists without a lease.

    `how` is "detached" or "deleted" if it ends that way, and otherwise empty.
    """

    start_us: int
    end_us: int
    how: str = ""


@dataclass
class Life:
    """Everything that happens to one lease ID in a window."""

    lease: int
    since_us: int
    ttl_s: int = 0
    moments: list[Moment] = field(default_factory=list)
    """The moments that are about this lease or about all leases."""
    slopes: list[Slope] = field(default_factory=list)
    ghosts: list[Slope] = field(default_factory=list)
    """The countdowns of former leaders, continued as if they still led."""
    keys: dict[str, list[KeyPeriod]] = field(default_factory=dict)
    """The periods of each key, in the order in which the keys were attached."""
    free: dict[str, list[KeyPeriod]] = field(default_factory=dict)
    """The periods in which one of these keys exists without a lease."""

    @property
    def peak_us(self) -> int:
        """The highest remaining TTL."""
        starts = (slope.left_us(slope.start_us) for slope in self.slopes)
        return max([self.ttl_s * SECOND_US, *starts])

    @property
    def ends(self) -> list[Moment]:
        """The moments at which the lease expired or was revoked."""
        return [
            moment
            for moment in self.moments
            if moment.kind == "lease_revoke" and moment.lease == self.lease
        ]

    @property
    def is_reset(self) -> bool:
        """Whether a new leader resets the TTL."""
        return any(moment.kind == "lessor_promoted" for moment in self.moments)

    def is_hit_by(self, m: Moment) -> bool:
        """Return whether a fault or its repair concerns the client of this lease."""
        before = m.before.get(self.lease)
        after = m.leases.get(self.lease)
        if m.kind not in KINDS or before is None or after is None:
            return False
        has_link_changed = (before.renewal == "cut") != (after.renewal == "cut")
        return has_link_changed or (m.kind.startswith("client_") and m.actor == after.client)


def collect_lives(moments: Sequence[Moment]) -> dict[int, Life]:
    """Return the lives of all leases, in the order of their grants. The first moment is the state
    at the start of the window, and the last one that at its end.

    Each new slope or key period lasts to the end of the window, until a later moment cuts it short.
    """
    first = moments[0]
    end_us = moments[-1].time_us
    by_lease: dict[int, Life] = {}
    for lease_state in first.leases.values():
        life = by_lease[lease_state.lease] = Life(lease_state.lease, first.time_us)
        life.keys = {key: [KeyPeriod(first.time_us, end_us)] for key in lease_state.keys}
        _update_slopes(life, first, None, end_us)
    for moment in moments[1:]:
        is_gone = moment.lease in by_lease and moment.lease not in moment.leases
        if is_gone and moment.kind in AFTER_THE_END:
            by_lease[moment.lease].moments.append(moment)
        for lease in _list_affected_leases(moment):
            life = by_lease.setdefault(lease, Life(lease, moment.time_us))
            life.moments.append(moment)
            _update_slopes(life, moment, moment.before.get(lease), end_us)
        for lease, key, action in moment.changes:
            periods = by_lease[lease].keys.setdefault(key, [])
            if action == "attached":
                periods.append(KeyPeriod(moment.time_us, end_us))
            else:
                periods[-1] = periods[-1]._replace(end_us=moment.time_us, how=action)
    for before, moment in pairwise(moments):
        _follow_free_keys(by_lease, before, moment, end_us)
    return by_lease


def choose_leases(candidates: Mapping[int, Life], most: int, subject: int) -> list[int]:
    """Return the leases that get a lane, in the order of their grants. `subject` is among them."""

    def rank_lease(lease: int) -> tuple[bool, ...]:
        """The subject sorts first, then leases that end, that have a fault, and that have keys."""
        life = candidates[lease]
        is_hit = any(moment.kind in KINDS and moment.lease == lease for moment in life.moments)
        return lease != subject, not life.ends, not is_hit, not life.keys

    top_ranked = set(sorted(candidates, key=rank_lease)[:most])
    return [lease for lease in candidates if lease in top_ranked]


def _follow_free_keys(lives: Mapping[int, Life], before: Moment, now: Moment, end_us: int) -> None:
    """Begin and end the periods without a lease, each in the life of the key's last lease."""
    for key in sorted(now.free_keys - before.free_keys):
        if life := lives.get(now.former_keys[key]):
            life.free.setdefault(key, []).append(KeyPeriod(now.time_us, end_us))
    for key in sorted(before.free_keys - now.free_keys):
        life = lives.get(before.former_keys[key])
        if life and key in life.free:
            # A key that has joined a lease again is no longer among the former keys.
            ending = "deleted" if key in now.former_keys else ""
            life.free[key][-1] = life.free[key][-1]._replace(end_us=now.time_us, how=ending)


def _list_affected_leases(moment: Moment) -> list[int]:
    """Return the leases whose lanes may show a moment."""
    if moment.kind in KINDS:
        return list(moment.leases)
    before = moment.before
    after = moment.leases
    # A lease that has not changed keeps the same state object.
    changed = [
        lease for lease in after if after[lease] is not before.get(lease) or lease == moment.lease
    ]
    return [*changed, *sorted(before.keys() - after.keys())]


def _update_slopes(life: Life, moment: Moment, before: LeaseState | None, end_us: int) -> None:
    """End the slopes that a moment ends, and begin new ones."""
    now_us = moment.time_us
    after = moment.leases.get(life.lease)
    life.ttl_s = max(life.ttl_s, after.ttl_s if after else 0)
    expiry_us = after.expiry_us if after else None
    is_open = bool(life.slopes) and before is not None and life.slopes[-1].end_us == end_us
    if not is_open or life.slopes[-1].expiry_us != expiry_us:
        if is_open:
            life.slopes[-1] = life.slopes[-1]._replace(end_us=now_us)
        if expiry_us is not None:
            life.slopes.append(Slope(now_us, end_us, expiry_us))
    # The same for the former leader's countdown.
    old_us = after.old_expiry_us if after else None
    previous_old_us = before.old_expiry_us if before else None
    if old_us == previous_old_us:
        return
    if previous_old_us is not None and moment.kind != "old_deadline":
        # The old deadline was dropped before it passed, so its line ends at the new leader's reset.
        old_slope = life.ghosts[-1]
        resets = (slope.start_us for slope in life.slopes if slope.start_us >= old_slope.start_us)
        life.ghosts[-1] = old_slope._replace(end_us=next(resets, now_us))
    if old_us is not None:
        life.ghosts.append(Slope(now_us, min(old_us, end_us), old_us))


def merge_periods(periods: Sequence[KeyPeriod]) -> list[KeyPeriod]:
    """Return the periods in which at least one of several keys is attached."""
    merged: list[KeyPeriod] = []
    for period in sorted(periods):
        if not merged or period.start_us > merged[-1].end_us:
            merged.append(period)
        elif period.end_us > merged[-1].end_us:
            merged[-1] = period._replace(start_us=merged[-1].start_us)
    return merged


def count_attached_keys(life: Life, now_us: int, skip_count: int) -> int:
    """Return how many keys have been attached up to a time, apart from the first `skip_count`."""
    periods_by_key = list(life.keys.values())
    return max(
        bisect_right(periods_by_key, now_us, key=lambda periods: periods[0].start_us) - skip_count,
        0,
    )
