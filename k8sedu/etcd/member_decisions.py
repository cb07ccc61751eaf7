"""What a member records about its disk and its limits: what it had, what it did, and which setting
decided.

A real member only logs a part of this. Here, a frame carries the latest record of each kind, so
that pictures and explanations need not work it out again. No record is part of a run's digest.
"""

from typing import Annotated, NotRequired, TypedDict


class CrashRecord(TypedDict):
    """How far each layer of a member reached when it crashed."""

    revision: Annotated[int, "that of the store in memory"]
    applied_index: int
    database_index: int
    saved_index: Annotated[int, "the last entry that the database had before the disk lost any"]
    log_index: Annotated[int, "the last entry of the Raft log in memory"]
    synced_index: Annotated[int, "the last of these entries that the disk had confirmed"]
    wal_index: Annotated[int, "the last entry that is really on the disk"]


class StartRecord(TypedDict):
    """What a member has read from its disk at a restart."""

    revision: int
    database_index: int
    snapshot_index: int
    wal_index: int


class ReplayRecord(TypedDict):
    """The entries that a member has applied from its own WAL since its restart."""

    first: int
    last: int
    revision: Annotated[int, "the revision after them"]


class SnapshotRecord(TypedDict):
    """Why a member has taken a snapshot, and how many of its entries the Raft log keeps."""

    reason: Annotated[str, "snapshot_count, or script"]
    member: str
    index: int
    snapshot_count: int
    catch_up_entries: int


class InstallRecord(TypedDict):
    """Why a leader has sent a snapshot instead of entries."""

    leader: str
    index: int
    dropped_index: Annotated[int, "the last entry that the leader's Raft log no longer had"]


class WriteRecord(TypedDict):
    """A write to the WAL that takes time."""

    start_us: int
    end_us: int
    fault: Annotated[int | None, "the step of the `slow_disk` that decides; null for `disk_ms`"]
    is_leader: bool


class QuotaRecord(TypedDict):
    """A write that a member has refused, because its database is too large."""

    request: Annotated[str, "the ID under which it proposes the alarm instead"]
    size_bytes: int
    quota_bytes: int


class TimeoutRecord(TypedDict):
    """A request that the member itself has given up."""

    client: str
    serial: int
    time_us: int
    timeout_us: int
    election_us: Annotated[int, "the shortest election timeout, of which the limit includes two"]


class MemberDecisions(TypedDict):
    """A member's latest record of each kind."""

    crash: NotRequired[CrashRecord]
    start: NotRequired[StartRecord]
    replay: NotRequired[ReplayRecord]
    snapshot: NotRequired[SnapshotRecord]
    install: NotRequired[InstallRecord]
    write: NotRequired[WriteRecord]
    quota: NotRequired[QuotaRecord]
    timeout: NotRequired[TimeoutRecord]
