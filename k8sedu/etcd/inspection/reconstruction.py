"""Reconstruct a real member from its directory.

The directory has three parts, which together form the member. The backend contains the data up to
the consistent index. The log contains all entries, including later ones, because the backend is
written in batches, up to a tenth of a second late. The snapshots show which entries the log may
have dropped. So this module does the same as etcd at startup: it reads the backend, and applies the
committed entries that the backend lacks.

There are two other cases. A file from `etcdctl snapshot save` contains only the backend (`backup`),
so the member has the state of that moment, and no log. And a member of the model has no backend:
its snapshots contain the state itself.

Source: etcd 3.5, server/etcdserver/bootstrap.go, server/storage/mvcc/kvstore.go (restore),
server/storage/schema.
Left out: the v2 store, users and alarms.
"""

import json
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.disk.bolt import Bolt, BoltError, Element, NoDatabase
from k8sedu.etcd.disk.release_file import UNRECORDED_RELEASE
from k8sedu.etcd.disk.schema import (
    KEY_VALUE,
    LEASE,
    LogEntry,
    LogState,
    RaftSnapshot,
    decode_request,
    proposer_of,
)
from k8sedu.etcd.disk.wal import Contents
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.inspection.auth_and_alarms import OPEN, Guards, guards_of
from k8sedu.etcd.inspection.identity import Identity, Peer, identify
from k8sedu.etcd.revision import Revision, RevisionError, is_tombstone
from k8sedu.etcd.store.bptree import RevisionOrderError
from k8sedu.etcd.wire.json_form import to_json
from k8sedu.etcd.wire.protobuf import ProtobufError, decode, decode_key_value


class MemberError(K8sEduError, ValueError):
    """The parts of a directory do not fit together."""


class Point(NamedTuple):
    """The state of the store after an entry of the log."""

    index: int  # type: ignore[assignment]  # hides a tuple method that is not used
    term: int
    revision: int


class Member(NamedTuple):
    """A member in its state after startup."""

    name: str
    server: Server
    """Store, leases and consistent index, after all committed entries were applied."""
    bolt: Bolt
    log: Contents
    snapshots: Mapping[str, RaftSnapshot]
    """The snapshots by file name."""
    flushed_index: int
    """The consistent index in the backend."""
    identity: Identity = Identity()
    fault: str = ""
    """Description of the damage in a file that is still readable."""

    @property
    def raft_term(self) -> int:
        """The newest term of the member: the term of its last entry, or a later term in which the
        member only voted or was a candidate.
        """
        return self.log.hard_state.term

    @property
    def last_term(self) -> int:
        """The term of the last entry of the log."""
        return self.log.entries[-1].Term if self.log.entries else self.server.term

    def terms(self) -> dict[int, tuple[int, int]]:
        """Each term of the log with its first and last index."""
        spans: dict[int, tuple[int, int]] = {}
        for entry in self.log.entries:
            first_index, _ = spans.get(entry.Term, (entry.Index, entry.Index))
            spans[entry.Term] = first_index, entry.Index
        return spans

    def points(self) -> tuple[Point, ...]:
        """Return term and revision after each committed entry, by applying the log from its
        beginning.

        Empty if the log no longer starts at the first entry, because the revisions are then
        unknown.
        """
        entries = [entry for entry in self.log.entries if entry.Index <= self.log.hard_state.commit]
        if not entries or entries[0].Index != 1:
            return ()
        server = Server(release=str(self.server.store.release))
        guards = guards_of(self.bolt)
        return tuple(
            _apply_entry(server, entry, guards if entry.Index > self.flushed_index else OPEN)
            for entry in entries
        )

    def read_flushed_state(self) -> Server:
        """Return the member in the state of its backend, without later entries from the log."""
        if isinstance(self.bolt, NoDatabase):
            return read_state(self.snapshots, self.log, release=str(self.server.store.release))
        return read_backend(self.bolt, release=str(self.server.store.release))

    def to_json(self) -> dict[str, Any]:
        """Return the member's data, with the field names of etcd's API."""
        store = self.server.store
        terms = {str(term): list(span) for term, span in self.terms().items()}
        return {
            **self._identity_to_json(),
            **self._progress_to_json(),
            **_keys_to_json(self.server),
            **_leases_to_json(self.server),
            "terms": terms,
            "snapshots": list(self.snapshots),
            "hash_kv": store.hash_kv().hash,
        }

    def _identity_to_json(self) -> dict[str, Any]:
        identity = self.identity
        members = {f"{peer.member_id:x}": peer.name for peer in identity.peers}
        return {
            "name": self.name,
            "member_id": f"{identity.member_id:x}",
            "cluster_id": f"{identity.cluster_id:x}",
            "members": members,
        }

    def _progress_to_json(self) -> dict[str, Any]:
        server = self.server
        compacted_revision = max(server.store.compact_revision, 0)
        last_index = self.log.entries[-1].Index if self.log.entries else server.consistent_index
        return {
            "revision": server.store.revision,
            "compacted_revision": compacted_revision,
            "raft_term": self.raft_term,
            "last_term": self.last_term,
            "raft_index": last_index,
            "committed_index": self.log.hard_state.commit,
            "consistent_index": server.consistent_index,
            "flushed_index": self.flushed_index,
        }


def _keys_to_json(server: Server) -> dict[str, Any]:
    kvs = [to_json(kv) for kv in server.store.range(b"\0", b"\0").kvs]
    histories = {
        key.decode("latin-1"): list(filter(None, history.generation_texts()))
        for key, history in server.store.index.items()
    }
    return {"kvs": kvs, "history": histories}


def _leases_to_json(server: Server) -> dict[str, Any]:
    leases = server.lessor.leases
    keys = {str(lease.lease_id): [key.decode("latin-1") for key in lease.keys] for lease in leases}
    return {
        "leases": [lease.lease_id for lease in leases],
        "lease_keys": keys,
        "lease_ttls": {str(lease.lease_id): lease.ttl_s for lease in leases},
    }


def assemble(
    name: str,
    bolt: Bolt,
    log: Contents,
    snapshots: Mapping[str, RaftSnapshot],
    *,
    release: str = "",
) -> Member:
    """Reconstruct a member, and apply the entries that are missing from its backend.

    `release` is the release of the etcd that wrote the directory; by default, the cluster's version
    is used, which has no patch number.

    Raises:
        MemberError, BoltError: the parts are damaged or do not fit together.
    """
    try:
        server = read_backend(bolt, release=release)
        flushed_index = server.consistent_index
        _replay_log(server, name, log, guards_of(bolt))
        return Member(
            name,
            server,
            bolt,
            log,
            snapshots,
            flushed_index=flushed_index,
            identity=identify(bolt, log.metadata, snapshots),
        )
    except BoltError, MemberError:
        raise
    except K8sEduError as error:
        raise MemberError(f"{bolt.name}: {error}") from error


def assemble_saved(name: str, bolt: Bolt, *, fault: str = "", release: str = "") -> Member:
    """Reconstruct a member from a saved snapshot, without its log.

    Raises:
        MemberError, BoltError: the database is damaged.
    """
    server = read_backend(bolt, release=release)
    log = Contents(
        metadata=b"",
        entries=(),
        hard_state=LogState(server.term, 0, server.consistent_index),
        snapshots=(),
        records=(),
        torn=None,
        crc=0,
    )
    return Member(
        name,
        server,
        bolt,
        log,
        snapshots={},
        flushed_index=server.consistent_index,
        identity=identify(bolt, b"", {}),
        fault=fault,
    )


def assemble_served(
    name: str, log: Contents, snapshots: Mapping[str, RaftSnapshot], *, release: str = ""
) -> Member:
    """Reconstruct a member of the model from its log and its newest snapshot.

    Raises:
        MemberError: the log and the snapshots do not fit together.
    """
    server = read_state(snapshots, log, release=release)
    flushed_index = server.consistent_index
    _replay_log(server, name, log)
    identity = identify(NoDatabase(), log.metadata, snapshots)
    peers = tuple(Peer(number, f"n{number}") for number in identity.voters or (identity.member_id,))
    return Member(
        name,
        server,
        bolt=NoDatabase(name=name),
        log=log,
        snapshots=snapshots,
        flushed_index=flushed_index,
        identity=identity._replace(peers=peers),
    )


def read_state(
    snapshots: Mapping[str, RaftSnapshot], log: Contents, *, release: str = ""
) -> Server:
    """Read the state from the newest snapshot that the model's log confirms; without one, return an
    empty store.

    Raises:
        MemberError: the snapshot does not contain the state of a model's member.
    """
    server = Server(release=release or UNRECORDED_RELEASE)
    confirmed_indexes = {
        marker.index for marker in log.snapshots if marker.index <= log.hard_state.commit
    }
    candidates = [
        (snapshot.metadata.index, name)
        for name, snapshot in snapshots.items()
        if snapshot.metadata.index in confirmed_indexes
    ]
    if candidates:
        _, newest = max(candidates)
        try:
            server.restore(json.loads(snapshots[newest].data), now_ms=0)
        except ValueError, LookupError, TypeError, AttributeError:
            raise MemberError(f"{newest}: not a snapshot written by “k8sedu etcd serve”.") from None
    return server


def read_backend(bolt: Bolt, *, release: str = "") -> Server:
    """Read store, leases and consistent index from the backend.

    Raises:
        BoltError, MemberError: the backend is damaged.
    """
    metas = {element.key: element.value for element in bolt.items("meta")}
    server = Server(release=release or _read_cluster_version(bolt))
    _load_leases_and_records(server, bolt)
    server.consistent_index = int.from_bytes(metas.get(b"consistent_index", b""), "big")
    server.term = int.from_bytes(metas.get(b"term", b""), "big")
    _resume_compaction(server, metas)
    return server


def consistent_index(bolt: Bolt) -> int:
    """Return the index of the last entry that is in the backend."""
    for element in bolt.items("meta"):
        if element.key == b"consistent_index":
            return int.from_bytes(element.value, "big")
    return 0


def _read_cluster_version(bolt: Bolt) -> str:
    """Return the cluster's version, which determines what a compaction keeps."""
    for element in bolt.items("cluster"):
        if element.key == b"clusterVersion":
            return element.value.decode("ascii", "replace")
    return UNRECORDED_RELEASE


def _load_leases_and_records(server: Server, bolt: Bolt) -> None:
    """Load the leases first, and then the records attached to them, in the order of revisions."""
    rows = []
    for element in bolt.items("lease"):
        lease = _decode_on_page(LEASE, element.value, bolt, element.page)
        rows.append([lease.ID, lease.TTL, lease.RemainingTTL])
    server.lessor.restore(rows, now_ms=0)
    for element in bolt.items("key"):
        revision, kv = record_of(bolt, element)
        try:
            server.store.put_back(revision, kv)
        except RevisionOrderError as error:
            raise MemberError(f"{bolt.name}, page {element.page}: {error}") from None
        server.store.revision = max(server.store.revision, revision.main)


def record_of(bolt: Bolt, element: Element) -> tuple[Revision, KeyValue]:
    """Convert an element of the bucket `key` to revision and record; a tombstone has version 0.

    Raises:
        MemberError: the element is damaged; the message names the page.
    """
    try:
        revision = Revision.from_bytes(element.key)
    except RevisionError as error:
        raise MemberError(f"{bolt.name}, page {element.page}: {error}") from None
    kv = decode_key_value(element.value)
    if kv is None:
        kv = _decode_on_page(KEY_VALUE, element.value, bolt, element.page)
    if is_tombstone(element.key):
        return revision, KeyValue(kv.key, mod_revision=revision.main)
    return revision, kv


def _decode_on_page(message: Any, data: bytes, bolt: Bolt, page: int) -> Any:
    try:
        return decode(message, data)
    except ProtobufError as error:
        raise MemberError(f"{bolt.name}, page {page}: {error}") from None


def _resume_compaction(server: Server, metas: Mapping[bytes, bytes]) -> None:
    """Finish an interrupted compaction, as etcd does at startup."""
    store = server.store
    finished = metas.get(b"finishedCompactRev")
    scheduled = metas.get(b"scheduledCompactRev")
    if finished:
        store.compact_revision = Revision.from_bytes(finished).main
        store.revision = max(store.revision, store.compact_revision)
    if scheduled and (main := Revision.from_bytes(scheduled).main) > store.compact_revision:
        store.revision = max(store.revision, main)
        store.compact(main)


def _replay_log(server: Server, name: str, log: Contents, guards: Guards = OPEN) -> None:
    for entry in log.entries:
        if server.consistent_index < entry.Index <= log.hard_state.commit:
            if entry.Index != server.consistent_index + 1:
                raise MemberError(
                    f"{name}: the log continues with entry {entry.Index}, expected entry"
                    f" {server.consistent_index + 1}."
                )
            _apply_entry(server, entry, guards)


def _apply_entry(server: Server, entry: LogEntry, guards: Guards) -> Point:
    """Apply one entry as the member did; the time does not matter. Unauthorized requests change
    nothing.
    """
    request = None
    if entry.Type == "EntryNormal" and entry.Data:
        try:
            request = decode_request(entry.Data)
            if request is not None and not guards.lets(request, proposer_of(entry.Data)):
                request = None
        except ProtobufError as error:
            raise MemberError(f"entry {entry.Index}: {error}") from None
    server.apply(entry.Index, entry.Term, request, now_ms=0)
    return Point(entry.Index, entry.Term, server.store.revision)


def describe(entry: LogEntry) -> str:
    """Describe an entry in a few words.

    >>> describe(LogEntry("EntryNormal", 2, 7))
    'no-op'
    """
    if entry.Type != "EntryNormal":
        return "membership"
    if not entry.Data:
        return "no-op"
    request = decode_request(entry.Data)
    return "v2" if request is None else " ".join(_describe_request(request))


def _describe_request(request: Any) -> Iterator[str]:
    yield type(request).__name__.removesuffix("Request")
    for name, value in to_json(request).items():
        yield f"{name}={value if isinstance(value, (str, int)) else json.dumps(value)}"
