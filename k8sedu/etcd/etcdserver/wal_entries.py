r"""Convert Raft's entries, states and snapshots to etcd's file format, and back.

The model's Raft uses names for members and requests as values; etcd's files use IDs and protobuf.
The conversion is lossless, so you can read the log of a served group like a real one.

>>> from k8sedu.etcd.api import PutRequest
>>> entry = Entry(2, 7, "normal", Proposal("9", PutRequest(b"a", b"1")))
>>> to_log(entry)
LogEntry(Type='EntryNormal', Term=2, Index=7, Data=b'"\x06\n\x01a\x12\x011\xa2\x06\x02\x08\t')
>>> from_log(to_log(entry)) == entry
True

Source: etcd 3.5, raft/raftpb/raft.proto; server/etcdserver/api/snap/snappb/snap.proto.
Left out: membership changes, which a served group does not have.
"""

from k8sedu.etcd.disk.schema import (
    ConfState,
    LogEntry,
    LogState,
    MarkedSnapshot,
    RaftSnapshot,
    SnapshotMetadata,
    decode_request,
    encode_request,
    request_id_of,
)
from k8sedu.etcd.etcdserver.entry import Proposal
from k8sedu.etcd.etcdserver.replica import member_number, request_of
from k8sedu.raft.algorithm.messages import Entry, Snapshot
from k8sedu.raft.algorithm.ready import HardState


def to_log(entry: Entry) -> LogEntry:
    """Convert an entry to the file format."""
    if not entry.data:
        return LogEntry(Term=entry.term, Index=entry.index)
    request_id, request = request_of(entry)
    return LogEntry(
        Term=entry.term, Index=entry.index, Data=encode_request(request, request_id=int(request_id))
    )


def from_log(entry: LogEntry) -> Entry:
    """Convert an entry from the file format.

    Raises:
        ProtobufError: the data of the entry is not a request.
    """
    request = decode_request(entry.Data) if entry.Data else None
    if request is None:
        return Entry(entry.Term, entry.Index, "no_op")
    proposal = Proposal(str(request_id_of(entry.Data)), request)
    return Entry(entry.Term, entry.Index, "normal", proposal)


def state_to_log(state: HardState) -> LogState:
    """Convert term, vote and commit index to the file format."""
    return LogState(state.term, member_number(state.voted_for), state.commit_index)


def state_from_log(state: LogState) -> HardState:
    """Convert term, vote and commit index from the file format."""
    return HardState(state.term, f"n{state.vote}" if state.vote else None, state.commit)


def snapshot_to_log(snapshot: Snapshot) -> RaftSnapshot:
    """Convert a snapshot to the file format, including the state, which a real etcd has in its
    database.
    """
    voters = ConfState(tuple(member_number(name) for name in snapshot.voters))
    return RaftSnapshot(
        snapshot.data.encode(), SnapshotMetadata(voters, snapshot.index, snapshot.term)
    )


def snapshot_from_log(snapshot: RaftSnapshot) -> Snapshot:
    """Convert a snapshot from the file format."""
    metadata = snapshot.metadata
    voters = metadata.conf_state.voters if metadata.conf_state is not None else ()
    return Snapshot(
        metadata.index,
        metadata.term,
        tuple(f"n{number}" for number in voters),
        data=snapshot.data.decode(),
    )


def mark_of(snapshot: Snapshot) -> MarkedSnapshot:
    """Return the log record that confirms that a snapshot is on disk."""
    return MarkedSnapshot(
        snapshot.index,
        snapshot.term,
        ConfState(tuple(member_number(name) for name in snapshot.voters)),
    )
