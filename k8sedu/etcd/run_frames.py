"""The fields in the frames of etcd's runs: a cluster, requests to one store, and a write-ahead log.

`k8sedu.etcd.sim` builds these frames. Their types are here because a view imports no simulation.
"""

from collections.abc import Callable, Mapping
from typing import Annotated, NotRequired, TypedDict, cast

from k8sedu.etcd.frames import StoreFrame
from k8sedu.etcd.member_decisions import MemberDecisions
from k8sedu.etcd.txn_trace import Account
from k8sedu.raft.frames import ClientFrame, MessageFrame, NodeFrame, Row
from k8sedu.trace import Step

BATCH_US = 100_000
"""Interval at which the database is written."""

type KeyRow = tuple[str, str, int, int, int, int]
"""Key, value, create_revision, mod_revision, version, lease."""
type WatcherRow = tuple[str, int, str, str, int, str]
"""Client, watch, key, range_end, next_revision, group."""


class LeaseFrame(TypedDict):
    """A lease, as one member knows it."""

    ttl_s: int
    expiry_us: Annotated[int | None, "in true time; null except on the leader"]
    checkpoint_s: int
    keys: tuple[str, ...]


class WalCounts(TypedDict):
    """What a member has written to its write-ahead log. Runs up to 0.7.0 have only the counts."""

    records: int
    entries: int
    snapshots: int
    since_snapshot: Annotated[int, "the records that a restart would read"]
    log: NotRequired[Annotated[tuple[Row, ...], "the entries on disk after the snapshot"]]
    snapshot_index: NotRequired[Annotated[int, "the last entry of the snapshot on disk"]]


class MemberFrame(NodeFrame):
    """A member. With more than `RECORDS_MAX` records, `hash` is null and `store` is empty.

    Runs up to 0.8.0 lack the last two fields.
    """

    revision: Annotated[int, "main revision of its store"]
    compact_revision: Annotated[int, "the compacted revision; -1 if there is none"]
    consistent_index: Annotated[int, "index of the last entry that it applied"]
    applied_term: Annotated[int, "term of that entry"]
    database_index: Annotated[
        int, "the last entry that is in the database, and so survives a crash"
    ]
    hash: Annotated[int | None, "HashKV of the store: members at one revision must agree"]
    is_primary: Annotated[bool, "whether its lessor counts down"]
    leases: Annotated[Mapping[str, LeaseFrame], "by ID as text"]
    kvs: Annotated[tuple[KeyRow, ...], "the current keys"]
    store: Annotated[StoreFrame, "both trees"]
    wal: Annotated[WalCounts, "its write-ahead log"]
    watchers: Annotated[tuple[WatcherRow, ...], "the watches that it serves"]
    has_alarm: Annotated[NotRequired[bool], "whether the alarm NOSPACE is active"]
    decisions: Annotated[NotRequired[MemberDecisions], "its latest record of each kind"]


class WatchFrame(TypedDict):
    """A watch, as its client knows it."""

    key: str
    range_end: str
    member: str
    start_revision: int
    next_revision: int
    last_event_us: int | None


class EtcdClientFrame(ClientFrame):
    """A client of etcd."""

    watches: Annotated[Mapping[str, WatchFrame], "by the number of the watch"]
    leases: Annotated[tuple[tuple[int, int], ...], "(lease, ttl_s) of those that it keeps alive"]


class ClusterFrame(TypedDict):
    """A cluster, in the format of Raft's `GroupFrame`."""

    nodes: Mapping[str, MemberFrame]
    messages: Mapping[str, MessageFrame]
    passed: tuple[MessageFrame, ...]
    blocked: tuple[tuple[str, str], ...]
    clients: Mapping[str, EtcdClientFrame]


class WalkFrame(TypedDict):
    """The path of a request so far: the IDs of nodes and pages, and revisions as strings."""

    command: str
    key: str
    nodes: tuple[str, ...]
    revisions: tuple[str, ...]
    pages: tuple[str, ...]


class ReplayFrame(StoreFrame):
    """A store during a request. Views also accept a store without these fields."""

    walk: NotRequired[WalkFrame]
    txn: NotRequired[Annotated[Account | None, "the transaction so far; None for other requests"]]


class WalFrame(TypedDict):
    """A write-ahead log on disk."""

    segments: Annotated[tuple[tuple[str, str], ...], "name, and bytes as hexadecimal digits"]
    selected: Annotated[int, "the number of the record that the step changes"]


def get_decisions(node: MemberFrame) -> MemberDecisions:
    """Return a member's records. A run from an earlier release has none."""
    return node.get("decisions", {})


cluster_frame_of = cast(Callable[[Step], ClusterFrame], Step.expect_frame)
replay_frame_of = cast(Callable[[Step], ReplayFrame], Step.expect_frame)
wal_frame_of = cast(Callable[[Step], WalFrame], Step.expect_frame)
