"""What the picture of a member shows at one moment: its memory, its disk, and the others' WALs.

The model's disk forgets the entries that a snapshot covers, but a real WAL keeps them until etcd
deletes a whole segment. So a `Disk` remembers them from earlier frames.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from functools import lru_cache
from operator import itemgetter
from typing import Any, Literal, NamedTuple, cast

from k8sedu.etcd.api import DeleteRangeRequest, PutRequest, to_bytes
from k8sedu.etcd.commands import words_of
from k8sedu.etcd.etcdserver.entry import kind_of, read_entry
from k8sedu.etcd.frames import readable
from k8sedu.etcd.run_frames import ClusterFrame, KeyRow, MemberFrame
from k8sedu.raft.frames import GroupFrame, Row
from k8sedu.raft.views.moment import configuration

TERM = itemgetter(0)
INDEX = itemgetter(1)
"""These read the term and the index of a `Row`."""


class Disk(NamedTuple):
    """A member's WAL and its snapshot."""

    rows: tuple[Row, ...] = ()
    """The entries after the snapshot, which a restart reads."""
    snapshot_index: int = 0
    covered: tuple[Row, ...] = ()
    """The entries up to the snapshot. Those that came as a leader's snapshot are missing."""

    @property
    def last_index(self) -> int:
        """The last entry in the WAL or in the snapshot."""
        return self.snapshot_index + len(self.rows)

    def find(self, index: int) -> Row | None:
        """Return the entry with this index, if the WAL has one."""
        return find_row(self.rows if index > self.snapshot_index else self.covered, index)

    def count_up_to(self, index: int) -> int:
        """Return how many entries the WAL has up to an index."""
        return count_rows(self.covered, index) + count_rows(self.rows, index)

    def followed_by(self, rows: tuple[Row, ...], snapshot_index: int) -> Disk:
        """Return the disk with the contents of a later frame."""
        if snapshot_index == self.snapshot_index:
            return self if rows is self.rows else self._replace(rows=rows)
        known = (*self.covered, *self.rows)
        return Disk(rows, snapshot_index, known[: count_rows(known, snapshot_index)])


class State(NamedTuple):
    """The keys that result from the entries up to an index, in the store or in the database."""

    last_index: int = 0
    kvs: tuple[KeyRow, ...] | None = ()
    """None if the frame does not have them."""


class Peer(NamedTuple):
    """Another member."""

    name: str
    disk: Disk


class Request(NamedTuple):
    """The latest request or response between a client and the member."""

    client: str
    command: str
    outcome: Literal["waits", "ok", "rejected", "unanswered"] = "waits"
    entry: int = 0
    """The index of its entry, once that is known."""
    request_id: str = ""
    value: str | None = None
    """What a read of one key has returned."""


class Moment(NamedTuple):
    """One member from the inside. While it is down, its log and its store are empty."""

    member: str
    statuses: tuple[tuple[str, str], ...] = ()
    """Each member with its status; that of a running leader is "leader"."""
    log: tuple[Row, ...] = ()
    store: State = State()
    disk: Disk = Disk()
    database: State = State()
    peers: tuple[Peer, ...] = ()
    arriving: tuple[tuple[str, int], ...] = ()
    """The peers to whose WALs entries are on their way, each with the number of entries."""
    commit_index: int = 0
    """That of the cluster. The member itself may not know it yet."""
    recovered: Row | None = None
    """The last entry that the member read from its WAL when it restarted."""
    request: Request | None = None
    voters: tuple[str, ...] = ()
    learners: tuple[str, ...] = ()
    """The cluster's current configuration. Any other server is a spare, or has been removed."""

    @property
    def status(self) -> str:
        """The member's own status."""
        return dict(self.statuses)[self.member]

    @property
    def is_down(self) -> bool:
        """Whether the member has crashed."""
        return self.status == "stopped"

    @property
    def newest_index(self) -> int:
        """The highest index in the picture."""
        arriving = dict(self.arriving)
        ends = [peer.disk.last_index + arriving.get(peer.name, 0) for peer in self.peers]
        ends += map(INDEX, self.log[-1:])
        return max(self.disk.last_index, self.commit_index, self.database.last_index, *ends)

    @property
    def unsynced(self) -> range:
        """The entries of the Raft log that are being written to the WAL."""
        rows = [row for row in self.log[-1:] if INDEX(row) > self.disk.snapshot_index]
        last = INDEX(rows[0]) if rows else 0
        first = last + 1
        while first - 1 > self.disk.snapshot_index:
            row = find_row(self.log, first - 1)
            if row is None or row == self.disk.find(first - 1):
                break
            first -= 1
        return range(first, last + 1)


class Commits:
    """The committed entries of a run. An index alone is not enough to recognize one, because a
    deposed leader can have another entry there.
    """

    def __init__(self) -> None:
        """Begin without entries."""
        self._entries: set[tuple[int, int]] = set()

    def copy(self) -> Commits:
        """Return the same entries, to which others can be added independently."""
        commits = Commits()
        commits._entries = {*self._entries}
        return commits

    def add(self, node: MemberFrame, *, after: int) -> None:
        """Note the entries beyond an index that a member knows to be committed."""
        log = node["log"]
        for row in log[count_rows(log, after) : count_rows(log, node["commit_index"])]:
            self._entries.add((TERM(row), INDEX(row)))

    def holds(self, row: Row, moment: Moment) -> bool:
        """Return whether an entry is committed at a moment."""
        return INDEX(row) <= moment.commit_index and (TERM(row), INDEX(row)) in self._entries

    def find_unsaved(self, moment: Moment) -> range:
        """Return the committed entries that are in the member's WAL, but not in its database."""
        first = moment.database.last_index + 1
        end = min(moment.commit_index, moment.disk.last_index) + 1
        while end > first:
            row = moment.disk.find(end - 1)
            if row is not None and self.holds(row, moment):
                break
            end -= 1
        return range(first, end)


def find_row(rows: Sequence[Row], index: int) -> Row | None:
    """Return the entry with an index, if a sorted log has it."""
    position = bisect_left(rows, index, key=INDEX)
    return rows[position] if position < len(rows) and INDEX(rows[position]) == index else None


def count_rows(rows: Sequence[Row], index: int) -> int:
    """Return how many entries of a sorted log have at most this index."""
    return bisect_left(rows, index + 1, key=INDEX)


def find_new_rows(before: Sequence[Row], after: Sequence[Row]) -> Sequence[Row]:
    """Return the entries at the end of a log that it did not have before."""
    start = len(after)
    while start and find_row(before, INDEX(after[start - 1])) != after[start - 1]:
        start -= 1
    return after[start:]


@lru_cache(maxsize=4096)
def spell_entry(kind: str, data: str) -> str:
    """Return the command in an entry; an empty entry has none.

    >>> spell_entry("normal", '{"id":"n1.1.3","put":{"key":"a","value":"1"}}')
    'put a 1'
    """
    if kind != "normal" or not data:
        return data
    request = read_entry(data).request
    if isinstance(request, PutRequest):
        key = readable(to_bytes(request.key))
        return words_of("put", key, readable(to_bytes(request.value)))
    if isinstance(request, DeleteRangeRequest):
        command = words_of("delete", readable(to_bytes(request.key)))
        return f"{command} …" if request.range_end else command
    number = getattr(request, "ID", "") or getattr(request, "revision", "")
    return f"{kind_of(request).removeprefix('lease_')} {number}".strip()


def read_request_id(row: Row) -> str:
    """Return the ID of the request in an entry, if it has one."""
    _, _, kind, data = row
    return read_entry(data).request_id if kind == "normal" else ""


def read_statuses(frame: ClusterFrame) -> tuple[tuple[str, str], ...]:
    """Return the `Moment.statuses` of a frame."""
    statuses = []
    for name, node in frame["nodes"].items():
        is_leader = node["status"] == "up" and node["role"] == "leader"
        statuses.append((name, "leader" if is_leader else node["status"]))
    return tuple(statuses)


def read_membership(frame: ClusterFrame) -> dict[str, Any]:
    """Return the `Moment.voters` and `Moment.learners` of a frame."""
    group = configuration(cast("GroupFrame", frame))
    voters = tuple(dict.fromkeys((*group["voters"], *group["outgoing"])))
    return {"voters": voters, "learners": group["learners"]}


def find_arrivals(frame: ClusterFrame, peers: Sequence[Peer]) -> Iterator[tuple[str, int]]:
    """Yield the peers with entries in flight or in a disk write, and the number of entries."""
    nodes = frame["nodes"]
    messages = [
        message
        for message in frame["messages"].values()
        if message["entries"] and message["kind"] == "append_entries" and not message["lost"]
    ]
    for name, disk in peers:
        if nodes[name]["status"] == "stopped":
            continue
        last_index = _read_last_index(nodes[name])
        for message in messages:
            if message["receiver"] == name:
                sender_index = _read_last_index(nodes[message["sender"]])
                last_index = max(last_index, min(last_index + message["entries"], sender_index))
        if last_index > disk.last_index:
            yield name, last_index - disk.last_index


def _read_last_index(node: MemberFrame) -> int:
    return node["snapshot_index"] + len(node["log"])


def read_frame(frame: ClusterFrame, member: str) -> tuple[Moment, Commits]:
    """Return what one frame says about a member, without the frames before it."""
    nodes = frame["nodes"]
    node = nodes[member]
    commits = Commits()
    disks = {}
    for name, other in nodes.items():
        commits.add(other, after=0)
        wal = other["wal"]
        disks[name] = Disk(
            wal.get("log", other["log"]), wal.get("snapshot_index", other["snapshot_index"])
        )
    peers = tuple(Peer(name, disk) for name, disk in disks.items() if name != member)
    store = State(node["consistent_index"], node["kvs"])
    # An unsafe disk loses the same entries from the database as from the WAL.
    database_index = min(node["database_index"], disks[member].last_index)
    if node["status"] != "stopped":
        database_index = node["database_index"]
    is_saved = database_index == store.last_index
    moment = Moment(
        member,
        read_statuses(frame),
        disk=disks[member],
        database=store if is_saved else State(database_index, None),
        peers=peers,
        arriving=tuple(find_arrivals(frame, peers)),
        commit_index=max(other["commit_index"] for other in nodes.values()),
        **read_membership(frame),
    )
    return (moment if moment.is_down else moment._replace(log=node["log"], store=store)), commits
