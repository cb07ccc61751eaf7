"""The leader's check for expired leases, which it revokes through the log.

Source: etcd 3.5, server/etcdserver/server.go (revokeExpiredLeases), server/lease/lessor.go.
"""

from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from k8sedu.etcd.api import LeaseRevokeRequest
from k8sedu.etcd.sim.member import Member, RequestSender

LEASE_CHECK_MS = 500
"""Interval at which the leader checks for expired leases."""


class Environment(Protocol):
    """The environment of a leader: the time, the recorder, and the way into the log."""

    now_us: int

    def after(self, delay_us: int, action: Callable[[Any], object], value: Any = None) -> None:
        """Call an action later."""

    def record_member(self, member: Member, kind: str, /, **detail: Any) -> None:
        """Record a step of the member."""

    def submit(
        self,
        member: Member,
        request: Any,
        asker: RequestSender,
        *,
        cause: str,
        detail: dict[str, Any],
    ) -> None:
        """Append a request to the log."""


def arm_alarm(world: Environment, member: Member) -> None:
    """Schedule the leader's next check for expired leases, at most twice per second."""
    if not member.is_free or not member.etcd.lessor.is_primary:
        return
    due_ms = member.etcd.lessor.next_due_ms()
    if due_ms is None:
        return
    # Checks happen at multiples of the interval, on the member's own clock.
    due_check = -(-due_ms // LEASE_CHECK_MS)  # rounded up
    next_check = member.clock_ms(world.now_us) // LEASE_CHECK_MS + 1
    check_ms = max(due_check, next_check) * LEASE_CHECK_MS
    wake_us = max(member.true_us_of_clock(check_ms), world.now_us)
    if member.lease_alarm_us is None or wake_us < member.lease_alarm_us:
        member.lease_alarm_us = wake_us
        world.after(wake_us - world.now_us, partial(_handle_alarm, world), (member, member.epoch))


def _handle_alarm(world: Environment, alarm: tuple[Any, int]) -> None:
    member, epoch = alarm
    if member.epoch != epoch or member.lease_alarm_us != world.now_us:
        # The member has crashed since, or another alarm has replaced this one.
        return
    member.lease_alarm_us = None
    if not member.is_free or not member.etcd.lessor.is_primary:
        # A leader that is up but not free is writing to disk; see `take_missed_expiries`.
        member.missed_expiry = member.status == "up" and member.etcd.lessor.is_primary
        return  # the alarm is set again after a pause or a promotion
    member.node.now_ticks = member.ticks_at(world.now_us)
    for request in member.etcd.due(now_ms=member.clock_ms(world.now_us)):
        if isinstance(request, LeaseRevokeRequest):
            world.record_member(member, "lease_expired", lease=request.ID)
        # A slow disk may have started a write in the meantime.
        if member.is_free and member.node.role == "leader":
            propose_update(world, member, request)
    arm_alarm(world, member)


def propose_update(world: Environment, member: Member, request: Any) -> None:
    """Propose to revoke a lease, or to store its remaining time."""
    detail = {**member.standing(), "lease": request.ID}
    is_revocation = isinstance(request, LeaseRevokeRequest)
    cause = "propose_lease_end" if is_revocation else "propose_checkpoint"
    world.submit(member, request, RequestSender(), cause=cause, detail=detail)


def take_missed_expiries(world: Environment, member: Member) -> tuple[Any, ...]:
    """Return the requests to revoke the leases that expired during a disk write. Only an older
    release of etcd sends them, because it does not check whether the member still leads.
    """
    is_late = member.missed_expiry and member.status == "up"
    member.missed_expiry = False
    if not is_late or member.etcd.store.release.checks_leadership:
        return ()
    due = member.etcd.due(now_ms=member.clock_ms(world.now_us))
    return tuple(request for request in due if isinstance(request, LeaseRevokeRequest))
