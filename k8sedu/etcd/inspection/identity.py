"""The owner of a directory: the IDs of the member and the cluster are at the beginning of the log.

The IDs are hashes of addresses and the cluster's token, computed when the cluster is created. They
show whether a member was started with another member's directory, and whether two logs belong to
the same cluster and can be compared.

Source: etcd 3.5, api/etcdserverpb/etcdserver.proto (Metadata),
server/etcdserver/api/membership/store.go.
"""

import json
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.etcd.disk.bolt import Bolt
from k8sedu.etcd.disk.schema import RaftSnapshot
from k8sedu.etcd.wire.protobuf import Field, Message, decode


class Peer(NamedTuple):
    """A member as listed in the cluster."""

    member_id: int
    name: str = ""
    peer_urls: tuple[str, ...] = ()
    client_urls: tuple[str, ...] = ()
    is_learner: bool = False


class Identity(NamedTuple):
    """The member that owns a directory, its cluster and its peers."""

    member_id: int = 0
    cluster_id: int = 0
    peers: tuple[Peer, ...] = ()
    """All members of the cluster in the backend, including this one, by ID."""
    voters: tuple[int, ...] = ()
    """The voters in the newest snapshot."""

    @property
    def name(self) -> str:
        """The name of this member; empty if it is unknown."""
        return next((peer.name for peer in self.peers if peer.member_id == self.member_id), "")


class LogOwner(NamedTuple):
    """The metadata record of a log."""

    NodeID: int = 0
    ClusterID: int = 0


LOG_OWNER = Message(
    LogOwner, {1: Field("NodeID", "uint", always=True), 2: Field("ClusterID", "uint", always=True)}
)


def identify(bolt: Bolt, metadata: bytes, snapshots: Mapping[str, RaftSnapshot]) -> Identity:
    """Combine the membership data of log, backend and snapshots.

    Raises:
        ProtobufError: the log's metadata is damaged.
    """
    owner: LogOwner = decode(LOG_OWNER, metadata)
    newest = max(
        (snapshot.metadata for snapshot in snapshots.values()),
        key=lambda candidate: candidate.index,
        default=None,
    )
    conf_state = newest.conf_state if newest is not None else None
    return Identity(
        owner.NodeID,
        owner.ClusterID,
        tuple(sorted(_read_peers(bolt))),
        conf_state.voters if conf_state is not None else (),
    )


def _read_peers(bolt: Bolt) -> Iterator[Peer]:
    """Return the members in the backend; invalid JSON is skipped, because up to etcd 3.5 the
    authoritative list is elsewhere.
    """
    for element in bolt.items("members"):
        try:
            member = json.loads(element.value)
            peer_urls = tuple(member.get("peerURLs") or ())
            client_urls = tuple(member.get("clientURLs") or ())
            yield Peer(
                member_id=int(element.key, 16),
                name=str(member.get("name", "")),
                peer_urls=peer_urls,
                client_urls=client_urls,
                is_learner=bool(member.get("isLearner")),
            )
        except ValueError, AttributeError, TypeError:
            continue
