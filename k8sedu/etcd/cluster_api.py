"""Requests about the cluster itself: its members and its leader.

Each member has a numeric ID, which is in the header of all its responses, and a human-readable
name.

Source: etcd 3.5, api/etcdserverpb/rpc.proto (Cluster.MemberList, Maintenance.MoveLeader).
Left out: adding and removing members of a running cluster, which `k8sedu.raft` supports.
"""

from typing import NamedTuple

from k8sedu.etcd.api import Header


class MemberListRequest(NamedTuple):
    """Request the members of the cluster."""

    linearizable: bool = False


class MemberInfo(NamedTuple):
    """One member, with the field names of etcd's API."""

    ID: int = 0
    name: str = ""
    peerURLs: tuple[str, ...] = ()  # noqa: N815 (etcd calls it so)
    clientURLs: tuple[str, ...] = ()  # noqa: N815 (etcd calls it so)


class MemberListResponse(NamedTuple):
    """All members; its header has no revision, since the list is not part of the store."""

    header: Header = Header()
    members: tuple[MemberInfo, ...] = ()


class MoveLeaderRequest(NamedTuple):
    """Ask the leader to transfer leadership to another member."""

    targetID: int = 0  # noqa: N815 (etcd calls it so)


class MoveLeaderResponse(NamedTuple):
    """The response after a transfer of leadership."""

    header: Header = Header()
