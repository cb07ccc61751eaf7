"""Leases: keys that are deleted unless a client keeps renewing their lease.

A `Lessor` has no clock and no thread: callers pass `now_ms`. The lessor only reports expired
leases; the deletion goes through the Raft log, so that all members delete the same keys at the same
revision.

Note that only the leader's lessor counts down. On all other members, leases never expire
(`expiry_ms` is None), because members' clocks differ and no member may end a lease alone. A new
leader restarts every countdown, so a lease can last longer than granted, but never shorter. With
`checkpoints`, which are off by default in etcd, the leader logs the remaining TTL of long leases
every five minutes, and a new leader continues from there. Since all countdowns restart at the same
moment, a new leader also spreads the expiry of many leases over time.

Source: etcd 3.5, server/lease/lessor.go (Grant, Renew, Promote, findExpiredLeases,
findDueScheduledCheckpoints).
"""

from heapq import heappop, heappush
from math import ceil, trunc
from typing import NamedTuple, Protocol

from k8sedu.etcd.errors import LeaseExistsError, LeaseNotFoundError, LeaseTTLTooLargeError

TTL_S_MAX = 9_000_000_000
EXPIRED_MAX = 500
"""Maximum number of leases that are revoked per pass, twice per second."""
RETRY_MS = 3_000
"""Time after which an unsuccessful revocation is proposed again, unless the server sets another."""
CHECKPOINT_S = 300
"""Time between two checkpoints of a lease."""
SPREAD_FROM = 1_000
"""Minimum number of leases for which a new leader spreads the expiry."""
SPREAD_PER_S = 750
"""Less than the 1,000 revocations allowed per second, so that other leases can expire, too."""


class LeaseKeeper(Protocol):
    """The interface to leases that a store needs; `Lessor` implements it."""

    def __contains__(self, lease_id: object) -> bool: ...

    def attach(self, lease_id: int, key: bytes) -> None:
        """Attach a key to a lease."""

    def detach(self, lease_id: int, key: bytes) -> None:
        """Detach a key from a lease."""

    def lease_of(self, key: bytes) -> int:
        """Return the lease of a key; 0 for none."""
        ...


class Lease(NamedTuple):
    """One lease as a value."""

    lease_id: int
    ttl_s: int
    expiry_ms: int | None
    """The time at which the lease expires; None except on the leader."""
    remaining_s: int = 0
    """The remaining TTL in the last checkpoint; 0 for none."""
    keys: tuple[bytes, ...] = ()


class _Timer(NamedTuple):
    """An entry in a heap: the time at which a lease needs attention."""

    due_ms: int
    lease_id: int


class _Countdown:
    """The lessor's state of a lease. Keys are in a dict, because its order is the same in every
    run.
    """

    __slots__ = ("expiry_ms", "keys", "remaining_s", "ttl_s")

    def __init__(self, ttl_s: int, remaining_s: int = 0) -> None:
        self.ttl_s = ttl_s
        self.remaining_s = remaining_s
        self.expiry_ms: int | None = None
        self.keys: dict[bytes, None] = {}

    @property
    def remaining_ttl_s(self) -> int:
        """The start value of a new countdown."""
        return self.remaining_s or self.ttl_s


class Lessor:
    """The leases of one store.

    >>> lessor = Lessor()
    >>> lessor.grant(7, 5, now_ms=0)
    Lease(lease_id=7, ttl_s=5, expiry_ms=5000, remaining_s=0, keys=())
    >>> (
    ...     lessor.renew(7, now_ms=3_000).expiry_ms,
    ...     lessor.expired(now_ms=7_999),
    ...     lessor.expired(now_ms=8_000),
    ... )
    (8000, [], [7])
    """

    def __init__(
        self,
        *,
        min_ttl_s: int = 2,
        is_primary: bool = True,
        checkpoints: bool = False,
        retry_ms: int = RETRY_MS,
    ) -> None:
        self.min_ttl_s = min_ttl_s
        self.is_primary = is_primary
        self.checkpoints = checkpoints
        self.retry_ms = retry_ms
        self._countdowns: dict[int, _Countdown] = {}
        self._lease_of: dict[bytes, int] = {}
        self._expiry_timers: list[_Timer] = []
        """A heap. Renewals and revocations leave outdated timers in it, which are skipped later."""
        self._retry_at_ms: dict[int, int] = {}
        """Expired lease → the time at which to propose its revocation again."""
        self._checkpoint_timers: list[_Timer] = []

    def __contains__(self, lease_id: object) -> bool:
        return lease_id in self._countdowns

    # -- grant, renew, revoke ----------------------------------------------------------------------

    def grant(self, lease_id: int, ttl_s: int, *, now_ms: int) -> Lease:
        """Grant a lease; a TTL below the minimum is raised to the minimum.

        Raises:
            LeaseTTLTooLargeError, LeaseExistsError, LeaseNotFoundError: the TTL or the ID is not
                valid; 0 is not an ID.
        """
        if not lease_id:
            raise LeaseNotFoundError
        if ttl_s > TTL_S_MAX:
            raise LeaseTTLTooLargeError
        if lease_id in self._countdowns:
            raise LeaseExistsError
        # Clients cannot renew during an election. etcd's minimum TTL is longer than that: 1.5
        # election timeouts, rounded up to whole seconds.
        self._countdowns[lease_id] = _Countdown(max(ttl_s, self.min_ttl_s))
        if self.is_primary:
            self._start_countdown(lease_id, now_ms)
        return self.get(lease_id)

    def renew(self, lease_id: int, *, now_ms: int) -> Lease:
        """Restart the countdown of a lease with its full TTL.

        Raises:
            LeaseNotFoundError: the lease was never granted, was revoked, or has expired.
        """
        countdown = self._find_countdown(lease_id)
        # An expired lease still exists until its revocation is committed. That entry may already be
        # in the log, so a renewal could not keep its promise.
        if self.has_expired(lease_id, now_ms=now_ms):
            raise LeaseNotFoundError
        # Otherwise the countdown would restart from the last checkpoint, not from the full TTL.
        countdown.remaining_s = 0
        if self.is_primary:
            self._start_countdown(lease_id, now_ms)
        return self.get(lease_id)

    def revoke(self, lease_id: int) -> tuple[bytes, ...]:
        """Revoke a lease, and return its keys in order; the caller must delete them as one
        revision.

        Raises:
            LeaseNotFoundError: the lease does not exist.
        """
        # Every member must give each tombstone the same sub-revision, or their hashes differ.
        keys = tuple(sorted(self._find_countdown(lease_id).keys))
        del self._countdowns[lease_id]
        self._retry_at_ms.pop(lease_id, None)
        for key in keys:
            del self._lease_of[key]
        return keys

    def _find_countdown(self, lease_id: int) -> _Countdown:
        countdown = self._countdowns.get(lease_id)
        if countdown is None:
            raise LeaseNotFoundError
        return countdown

    def _start_countdown(self, lease_id: int, now_ms: int, *, extend_ms: int = 0) -> None:
        """Start the countdown, and schedule a checkpoint."""
        countdown = self._countdowns[lease_id]
        countdown.expiry_ms = now_ms + extend_ms + countdown.remaining_ttl_s * 1000
        self._retry_at_ms.pop(lease_id, None)
        heappush(self._expiry_timers, _Timer(countdown.expiry_ms, lease_id))
        if self.checkpoints and countdown.remaining_ttl_s > CHECKPOINT_S:
            heappush(self._checkpoint_timers, _Timer(now_ms + CHECKPOINT_S * 1000, lease_id))

    # -- keys --------------------------------------------------------------------------------------

    def attach(self, lease_id: int, key: bytes) -> None:
        """Attach a key to a lease; a key that is attached to another lease moves.

        Raises:
            LeaseNotFoundError: the lease does not exist.
        """
        countdown = self._find_countdown(lease_id)
        old_lease = self._lease_of.get(key)
        if old_lease is not None:
            self.detach(old_lease, key)
        countdown.keys[key] = None
        self._lease_of[key] = lease_id

    def detach(self, lease_id: int, key: bytes) -> None:
        """Detach a key, if it is attached to this lease."""
        if self._lease_of.get(key) == lease_id:
            del self._lease_of[key]
            self._countdowns[lease_id].keys.pop(key, None)

    def lease_of(self, key: bytes) -> int:
        """Return the lease of a key; 0 for none."""
        return self._lease_of.get(key, 0)

    # -- time --------------------------------------------------------------------------------------

    def has_expired(self, lease_id: int, *, now_ms: int) -> bool:
        """Return whether a lease has run out, but is not revoked yet."""
        countdown = self._countdowns.get(lease_id)
        if countdown is None or countdown.expiry_ms is None:
            return False
        return countdown.expiry_ms <= now_ms

    def expired(self, *, now_ms: int, limit: int = EXPIRED_MAX) -> list[int]:
        """Return the leases that the leader must revoke now, in order of expiry; a lease that is
        not revoked is returned again after `retry_ms`.
        """
        expired_ids: list[int] = []
        while (
            self._expiry_timers
            and self._expiry_timers[0].due_ms <= now_ms
            and len(expired_ids) < limit
        ):
            timer = heappop(self._expiry_timers)
            if self._is_up_to_date(timer):
                # Raft may drop the proposal, so the lease keeps a timer until it is revoked.
                self._retry_at_ms[timer.lease_id] = now_ms + self.retry_ms
                heappush(self._expiry_timers, _Timer(now_ms + self.retry_ms, timer.lease_id))
                expired_ids.append(timer.lease_id)
        return expired_ids

    def next_due_ms(self) -> int | None:
        """Return the time for the next call of `expired` or `due_checkpoints`; None for never."""
        while self._expiry_timers and not self._is_up_to_date(self._expiry_timers[0]):
            heappop(self._expiry_timers)
        times = [
            queue[0].due_ms for queue in (self._expiry_timers, self._checkpoint_timers) if queue
        ]
        return min(times, default=None)

    def _is_up_to_date(self, timer: _Timer) -> bool:
        countdown = self._countdowns.get(timer.lease_id)
        if countdown is None:
            return False
        return timer.due_ms == self._retry_at_ms.get(timer.lease_id, countdown.expiry_ms)

    def remaining_s(self, lease_id: int, *, now_ms: int) -> int:
        """Return the remaining TTL in whole seconds; on members other than the leader, return the
        start value of a countdown.

        Raises:
            LeaseNotFoundError: the lease does not exist.
        """
        countdown = self._find_countdown(lease_id)
        if countdown.expiry_ms is None:
            return countdown.remaining_ttl_s
        remaining_ms = countdown.expiry_ms - now_ms
        # Go rounds toward zero, so a lease that has just run out has 0 s, and not -1 for "gone".
        return trunc(remaining_ms / 1000)

    # -- changes of leadership ---------------------------------------------------------------------

    def promote(self, *, now_ms: int, extend_ms: int = 0) -> None:
        """Start counting down as the new leader: every countdown restarts, extended by the time of
        an election.

        If many leases would expire within the same second, later ones are extended, so that at most
        750 expire per second.
        """
        self.is_primary = True
        # Renewals do not go through the log, so the new leader must assume that each lease was
        # renewed a moment ago. Only a checkpoint tells it otherwise.
        for lease_id in self._countdowns:
            self._start_countdown(lease_id, now_ms, extend_ms=extend_ms)
        if len(self._countdowns) >= SPREAD_FROM:
            self._spread_expiries(now_ms, extend_ms)

    def _spread_expiries(self, now_ms: int, extend_ms: int) -> None:
        """Delay the leases that exceed `SPREAD_PER_S` in a burst of expiries."""
        by_expiry = sorted(
            ((countdown.expiry_ms or 0) - now_ms, lease_id)
            for lease_id, countdown in self._countdowns.items()
        )
        base_ms, _ = by_expiry[0]
        window_end_ms = base_ms + 1_000
        count = 0
        for remaining_ms, lease_id in by_expiry:
            if remaining_ms > window_end_ms:
                # This lease expires after the burst, so it begins a new one.
                base_ms = remaining_ms
                window_end_ms = remaining_ms + 1_000
                count = 1
                continue
            count += 1
            if count > SPREAD_PER_S:
                # The n-th lease of a burst is due n / SPREAD_PER_S seconds after the first. A lease
                # that already expires later than the first needs only the difference.
                delay_ms = 1_000 * count // SPREAD_PER_S - (remaining_ms - base_ms)
                window_end_ms = base_ms + delay_ms
                self._start_countdown(lease_id, now_ms, extend_ms=delay_ms + extend_ms)

    def demote(self) -> None:
        """Stop counting down, because this member is no longer leader."""
        self.is_primary = False
        for countdown in self._countdowns.values():
            countdown.expiry_ms = None
        self._expiry_timers.clear()
        self._retry_at_ms.clear()
        self._checkpoint_timers.clear()

    def due_checkpoints(self, *, now_ms: int) -> list[tuple[int, int]]:
        """Return the leases that need a checkpoint now, each with its remaining TTL in seconds."""
        checkpoints = {}
        while self._checkpoint_timers and self._checkpoint_timers[0].due_ms <= now_ms:
            lease_id = heappop(self._checkpoint_timers).lease_id
            countdown = self._countdowns.get(lease_id)
            if countdown is None or countdown.expiry_ms is None or countdown.expiry_ms <= now_ms:
                continue
            # Round up, because a lease may last longer than granted but never shorter.
            remaining_ttl_s = ceil((countdown.expiry_ms - now_ms) / 1000)
            # A new leader assumes the full TTL anyway, so that is not worth a log entry.
            if remaining_ttl_s < countdown.ttl_s:
                checkpoints[lease_id] = remaining_ttl_s
        return sorted(checkpoints.items())

    def checkpoint(self, lease_id: int, remaining_s: int, *, now_ms: int) -> None:
        """Store the remaining TTL of a lease, with which the next leader starts its countdown.

        Raises:
            LeaseNotFoundError: the lease does not exist.
        """
        self._find_countdown(lease_id).remaining_s = remaining_s
        if self.checkpoints and self.is_primary and remaining_s > CHECKPOINT_S:
            heappush(self._checkpoint_timers, _Timer(now_ms + CHECKPOINT_S * 1000, lease_id))

    # -- leases as values --------------------------------------------------------------------------

    def get(self, lease_id: int) -> Lease:
        """Return a lease as a value.

        Raises:
            LeaseNotFoundError: the lease does not exist.
        """
        countdown = self._find_countdown(lease_id)
        return Lease(
            lease_id,
            ttl_s=countdown.ttl_s,
            expiry_ms=countdown.expiry_ms,
            remaining_s=countdown.remaining_s,
            keys=tuple(sorted(countdown.keys)),
        )

    @property
    def leases(self) -> tuple[Lease, ...]:
        """All leases, in the order of their IDs."""
        return tuple(self.get(lease_id) for lease_id in sorted(self._countdowns))

    def dump(self) -> list[list[int]]:
        """Return all leases as plain data, without expiry times, which are useless after a restart.
        The attached keys are in the store.
        """
        return [[lease.lease_id, lease.ttl_s, lease.remaining_s] for lease in self.leases]

    def restore(self, dump: list[list[int]], *, now_ms: int) -> None:
        """Load the leases from a dump; their keys are attached later."""
        self.__init__(  # type: ignore[misc]  # resets everything on purpose
            min_ttl_s=self.min_ttl_s,
            is_primary=self.is_primary,
            checkpoints=self.checkpoints,
            retry_ms=self.retry_ms,
        )
        self._countdowns = {
            lease_id: _Countdown(max(ttl_s, self.min_ttl_s), remaining_s)
            for lease_id, ttl_s, remaining_s in dump
        }
        if self.is_primary:
            self.promote(now_ms=now_ms)

    def check(self) -> None:
        """Assert that leases and keys refer to each other, and that every expiry is scheduled;
        O(n log n).
        """
        pairs = {
            key: lease_id
            for lease_id, countdown in self._countdowns.items()
            for key in countdown.keys
        }
        assert pairs == self._lease_of
        for lease_id, countdown in self._countdowns.items():
            assert countdown.ttl_s >= self.min_ttl_s
            assert (countdown.expiry_ms is not None) == self.is_primary
            assert (
                countdown.expiry_ms is None
                or (self._retry_at_ms.get(lease_id, countdown.expiry_ms), lease_id)
                in self._expiry_timers
            )
