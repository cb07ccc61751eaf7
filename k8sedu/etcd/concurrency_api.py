"""Requests to etcd's Lock and Election services.

Source: etcd 3.5, server/etcdserver/api/v3lock/v3lockpb/v3lock.proto,
server/etcdserver/api/v3election/v3electionpb/v3election.proto.
"""

from typing import NamedTuple

from k8sedu.etcd.api import Header, KeyValue


class LockRequest(NamedTuple):
    """Wait for a lock, which is held until it is unlocked or its lease ends."""

    name: bytes = b""
    lease: int = 0
    """The owner's lease; with 0, the server grants one for 60 seconds."""


class LockResponse(NamedTuple):
    """The key that exists as long as the client holds the lock."""

    header: Header = Header()
    key: bytes = b""


class UnlockRequest(NamedTuple):
    """Release a lock."""

    key: bytes = b""


class LeaderKey(NamedTuple):
    """The proof that a candidate has won an election."""

    name: bytes = b""
    key: bytes = b""
    rev: int = 0
    """The revision that created the key; a transaction can compare it to fence an old leader."""
    lease: int = 0


class CampaignRequest(NamedTuple):
    """Wait to become the leader of an election, and announce a value."""

    name: bytes = b""
    lease: int = 0
    value: bytes = b""


class CampaignResponse(NamedTuple):
    """The response when the candidate has become the leader."""

    header: Header = Header()
    leader: LeaderKey | None = None


class ProclaimRequest(NamedTuple):
    """Announce a new value without a new election."""

    leader: LeaderKey | None = None
    value: bytes = b""


class ResignRequest(NamedTuple):
    """Give up leadership, so that the next candidate wins."""

    leader: LeaderKey | None = None


class LeaderRequest(NamedTuple):
    """Request the value of an election's leader."""

    name: bytes = b""


class LeaderResponse(NamedTuple):
    """The key and the value of the leader."""

    header: Header = Header()
    kv: KeyValue | None = None


class EmptyResponse(NamedTuple):
    """The response to unlock, proclaim and resign."""

    header: Header = Header()
