"""Write the records of `k8sedu.etcd.member_decisions`, each at the moment that it describes.

The member never reads them, so they cannot change a run.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.etcd.sim.member import Member, RequestSender
from k8sedu.etcd.sim.waiting import election_us, timeout_us
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.trace import Frozen


def record_crash(member: Member) -> None:
    """Record a crash, after the disk has lost whatever it loses."""
    wal_index = member.wal.ends()["last_index"]
    _record(
        member,
        "crash",
        revision=member.etcd.store.revision,
        applied_index=member.etcd.consistent_index,
        database_index=min(member.database_index, wal_index),
        saved_index=member.database_index,
        log_index=member.node.last_index,
        synced_index=member.synced_index,
        wal_index=wal_index,
    )


def record_start(member: Member) -> None:
    """Record a restart, which begins a new replay."""
    member.decisions = member.decisions.without("replay")
    _record(
        member,
        "start",
        revision=member.etcd.store.revision,
        database_index=member.database_index,
        snapshot_index=member.wal.snapshot.index,
        wal_index=member.wal.ends()["last_index"],
    )


def record_replay(member: Member, index: int) -> None:
    """Record that a member has applied an entry which it read from its WAL at its restart."""
    first = member.decisions["replay"]["first"] if "replay" in member.decisions else index
    _record(member, "replay", first=first, last=index, revision=member.etcd.store.revision)


def record_snapshot(member: Member, reason: str, *, snapshot_count: int) -> None:
    """Record why a member has just taken a snapshot."""
    _record(
        member,
        "snapshot",
        reason=reason,
        member=member.name,
        index=member.wal.snapshot.index,
        snapshot_count=snapshot_count,
        catch_up_entries=member.catch_up_entries,
    )


def record_sent_snapshots(leader: Member, ready: Ready, members: Mapping[str, Member]) -> None:
    """Note why a leader sends snapshots. Its log may have changed by the time one arrives."""
    for message in ready.messages:
        if message.kind != "install_snapshot":
            continue
        members[message.receiver].offered_snapshots[message.index] = Frozen(
            leader=leader.name,
            index=message.index,
            dropped_index=leader.node.log.snapshot_index,
        )


def record_install(member: Member, index: int) -> None:
    """Record that a member has loaded a leader's snapshot."""
    member.decisions = member.decisions.evolve(install=member.offered_snapshots[index])


def record_write(member: Member, *, now_us: int) -> None:
    """Record the write to the WAL that has just begun."""
    _record(
        member,
        "write",
        start_us=now_us,
        end_us=member.busy_until_us,
        fault=next(reversed(member.slow_disks), None),
        is_leader=member.node.role == "leader",
    )


def record_quota(member: Member) -> None:
    """Record that a write is refused. The member's next request is the alarm."""
    quota = member.etcd.quota
    _record(
        member,
        "quota",
        request=member.name_request(member.requests + 1),
        size_bytes=quota.size_bytes,
        quota_bytes=quota.limit_bytes,
    )


def record_timeout(member: Member, asker: RequestSender, *, now_us: int) -> None:
    """Record that a member gives up a client's request."""
    # A periodic KeepAlive has no number of its own.
    if not asker.is_renewal:
        _record(
            member,
            "timeout",
            client=asker.client,
            serial=int(asker.serial),
            time_us=now_us,
            timeout_us=timeout_us(member),
            election_us=election_us(member),
        )


def _record(target: Member, kind: str, /, **facts: Any) -> None:
    target.decisions = target.decisions.evolve(**{kind: Frozen(facts)})
