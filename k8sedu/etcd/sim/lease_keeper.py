"""How a client keeps its leases alive, and when it gives them up.

The client renews a lease three times per TTL, and repeats an unconfirmed KeepAlive after half a
second. After a whole TTL without a confirmation, it must assume that the lease has expired, and
stops. So a long outage deletes the keys, although the new leader gives the lease a full TTL.

With `Clients(renews_forever=True)`, a client keeps its pace until etcd says that the lease is gone.

Source: etcd 3.5, client/v3/lease.go (sendKeepAliveLoop, recvKeepAlive, deadlineLoop).
Left out: that etcd's client stays with a silent member until the connection or the stream breaks.
"""

from dataclasses import dataclass
from typing import Any, Protocol

from k8sedu.etcd.parameters import FIRST_ANSWER_S, KEEP_ALIVE_RETRY_MS
from k8sedu.etcd.sim.client_behavior import Behavior
from k8sedu.etcd.sim.member import RENEWAL
from k8sedu.etcd.sim.stream import StreamOwner

DEADLINE_CHECK_MS = 1_000
"""Interval at which the client checks the deadline of a lease."""
SECOND_US = 1_000_000


class LeaseOwner(StreamOwner, Protocol):
    """The parts of a client that its lease keeper uses."""

    behavior: Behavior
    members: tuple[str, ...]


@dataclass
class KeptLease:
    """The client's state of one lease."""

    lease: int
    ttl_s: int
    deadline_us: int
    sent: int = 0
    """The number of its last KeepAlive."""
    is_confirmed: bool = True
    """Whether the answer to the last KeepAlive has renewed the lease."""


class LeaseKeeper:
    """The leases that one client keeps alive."""

    def __init__(self, client: LeaseOwner) -> None:
        self.client = client
        self.leases: dict[int, KeptLease] = {}
        self.unanswered: set[int] = set()
        self.renewals = 0
        """The number of KeepAlives so far."""
        self.renews_forever = client.options.renews_forever

    @property
    def ttls(self) -> dict[int, int]:
        """Lease → its TTL in seconds."""
        return {lease: state.ttl_s for lease, state in self.leases.items()}

    def keep(self, lease: int, ttl_s: int) -> None:
        """Keep a lease alive from now on; the leader's answer contains the actual TTL."""
        client = self.client
        state = KeptLease(lease, ttl_s, client.world.now_us + FIRST_ANSWER_S * SECOND_US)
        self.leases[lease] = state
        self.unanswered.discard(lease)
        client.touch()
        if not self.renews_forever:
            self._check_deadline(state)
        self._send_keep_alive(state, state.sent)

    def leave(self, lease: int) -> None:
        """Stop renewing a lease."""
        self.leases.pop(lease, None)

    def receive(self, lease: int, answer: dict[str, Any]) -> None:
        """Handle the answer to a KeepAlive."""
        state = self.leases.get(lease)
        self.unanswered.discard(lease)
        if not answer["ok"]:
            self._switch_member()
        elif state is not None and answer["ttl_s"]:
            self._confirm_renewal(state, answer["ttl_s"])
        elif state is not None:
            self._drop_lease(state)

    def _send_keep_alive(self, state: KeptLease, sent: int) -> None:
        """Send a KeepAlive, unless another one has followed KeepAlive number `sent`."""
        if self.leases.get(state.lease) is not state or state.sent != sent:
            return
        if state.lease in self.unanswered:
            self._switch_member()
        self.unanswered.add(state.lease)
        self.renewals += 1
        state.sent = self.renewals
        state.is_confirmed = False
        client = self.client
        client.post(f"{RENEWAL}{state.lease}", f"keep_alive {state.lease}")
        client.world.record("keep_alive_sent", client.name, lease=state.lease, to=client.target)
        client.after(state.ttl_s * 1000 / 3, self._send_keep_alive, state, state.sent)
        if not self.renews_forever:
            client.after(KEEP_ALIVE_RETRY_MS, self._repeat_unconfirmed, state, state.sent)

    def _repeat_unconfirmed(self, state: KeptLease, sent: int) -> None:
        if not state.is_confirmed:
            self._send_keep_alive(state, sent)

    def _switch_member(self) -> None:
        client = self.client
        for _ in client.members:
            client.target = client.member_after(client.target)
            # A crashed member refuses the connection, so it costs etcd's client no attempt.
            if self.renews_forever or client.world.members[client.target].status != "stopped":
                break
        client.touch()

    def _confirm_renewal(self, state: KeptLease, ttl_s: int) -> None:
        state.is_confirmed = True
        state.deadline_us = self.client.world.now_us + ttl_s * SECOND_US
        if state.ttl_s != ttl_s:
            state.ttl_s = ttl_s
            self.client.touch()

    def _check_deadline(self, state: KeptLease) -> None:
        if self.leases.get(state.lease) is not state:
            return
        if self.client.world.now_us >= state.deadline_us:
            self._drop_lease(state, gave_up=True)
        else:
            self.client.after(DEADLINE_CHECK_MS, self._check_deadline, state)

    def _drop_lease(self, state: KeptLease, **detail: bool) -> None:
        del self.leases[state.lease]
        self.client.touch()
        self.client.world.record("lease_lost", self.client.name, lease=state.lease, **detail)
        self.client.behavior.lost(state.lease)
