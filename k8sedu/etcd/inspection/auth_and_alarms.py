"""Authentication and alarms, read from their buckets in the database.

Users, roles and alarms are in the database, but not among the keys of the store, so range requests
never return them. If a database looks empty, it may require a password; if it rejects puts, it may
have raised the NOSPACE alarm.

Source: etcd 3.5, api/authpb/auth.proto, server/auth/store.go (isOpPermitted),
server/etcdserver/apply_auth.go (checkTxnAuth), apply.go (applierV3Capped), corrupt.go
(applierV3Corrupt), api/v3alarm/alarms.go.
Left out: ranges that need several permissions together, and the keys of a revoked lease.
"""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from k8sedu.etcd.api import (
    Alarm,
    DeleteRangeRequest,
    LeaseGrantRequest,
    PutRequest,
    RangeRequest,
    TxnRequest,
)
from k8sedu.etcd.disk.bolt import Bolt
from k8sedu.etcd.disk.schema import RequestHeader
from k8sedu.etcd.store.ranges import bounds
from k8sedu.etcd.wire.protobuf import Field, Message, ProtobufError, decode


class User(NamedTuple):
    """A user with a password."""

    name: str = ""
    roles: tuple[str, ...] = ()


class Permission(NamedTuple):
    """The access of a role to the keys of a range."""

    permType: str = "READ"  # noqa: N815 (etcd's name)
    key: bytes = b""
    range_end: bytes = b""

    def lets(self, act: str, first: bytes, end: bytes | None) -> bool:
        """Return whether this permission allows an access, READ or WRITE, to the whole range from
        `first` to `end`.
        """
        permitted_start, permitted_end = bounds(self.key, self.range_end)
        is_within = permitted_end is None or (end is not None and end <= permitted_end)
        return self.permType in {act, "READWRITE"} and permitted_start <= first and is_within


class Role(NamedTuple):
    """Permissions that users share."""

    name: str = ""
    keyPermission: tuple[Permission, ...] = ()  # noqa: N815 (etcd's name)


class Guards(NamedTuple):
    """The authentication settings and alarms in the database."""

    is_authenticated: bool = False
    """Whether every request needs a user."""
    revision: int = 0
    """Number of changes to users and roles; after each change, all users must log in again.
    """
    users: tuple[User, ...] = ()
    roles: tuple[Role, ...] = ()
    alarms: tuple[Alarm, ...] = ()

    def lets(self, request: Any, proposer: RequestHeader) -> bool:
        """Return whether a request from the log takes effect. Rejected requests are in the log too,
        because etcd checks permissions and alarms only when it applies an entry.
        """
        active_alarms = {alarm.alarm for alarm in self.alarms}
        if "CORRUPT" in active_alarms or ("NOSPACE" in active_alarms and _takes_space(request)):
            return False
        accesses = list(_list_accesses(request))
        if not self.is_authenticated or not accesses:
            return True
        user = next((user for user in self.users if user.name == proposer.username), None)
        if user is None or proposer.auth_revision < self.revision:
            return False
        permissions = [
            permission
            for role in self.roles
            if role.name in user.roles
            for permission in role.keyPermission
        ]
        return ROOT in user.roles or all(
            any(permission.lets(*access) for permission in permissions) for access in accesses
        )


OPEN = Guards()
"""No authentication and no alarms."""
ROOT = "root"
"""The role with all permissions."""
USER = Message(User, {1: Field("name", "text"), 3: Field("roles", "text", repeated=True)})
PERMISSION = Message(
    Permission,
    {
        1: Field("permType", ("READ", "WRITE", "READWRITE")),
        2: Field("key", "bytes"),
        3: Field("range_end", "bytes"),
    },
)
ROLE = Message(
    Role, {1: Field("name", "text"), 2: Field("keyPermission", PERMISSION, repeated=True)}
)
ALARM = Message(
    Alarm, {1: Field("memberID", "uint"), 2: Field("alarm", ("NONE", "NOSPACE", "CORRUPT"))}
)


def guards_of(bolt: Bolt) -> Guards:
    """Read authentication and alarms from a database; damaged users and alarms are skipped, since
    no keys depend on them.
    """
    state = {element.key: element.value for element in bolt.items("auth")}
    users = _decode_intact(USER, (element.value for element in bolt.items("authUsers")))
    roles = _decode_intact(ROLE, (element.value for element in bolt.items("authRoles")))
    alarms = _decode_intact(ALARM, (element.key for element in bolt.items("alarm")))
    return Guards(
        is_authenticated=state.get(b"authEnabled") == b"\x01",
        revision=int.from_bytes(state.get(b"authRevision", b""), "big"),
        users=users,
        roles=roles,
        alarms=alarms,
    )


def _takes_space(request: Any) -> bool:
    """Return whether a request can make the database larger, in either branch of a transaction."""
    if isinstance(request, TxnRequest):
        return any(map(_takes_space, (*request.success, *request.failure)))
    return isinstance(request, PutRequest | LeaseGrantRequest)


def _list_accesses(request: Any) -> Iterator[tuple[str, bytes, bytes | None]]:
    """Return the permissions that a request needs, as rows of access, first key and end of the
    range; for a transaction, those of both branches.
    """
    if isinstance(request, TxnRequest):
        for operation in (*request.success, *request.failure):
            yield from _list_accesses(operation)
        for compare in request.compare:
            yield "READ", *bounds(compare.key, compare.range_end)
    elif isinstance(request, PutRequest):
        yield "WRITE", *bounds(request.key, b"")
    elif isinstance(request, DeleteRangeRequest | RangeRequest):
        yield (
            "READ" if isinstance(request, RangeRequest) else "WRITE",
            *bounds(request.key, request.range_end),
        )


def _decode_intact(message: Message, records: Iterable[bytes]) -> tuple[Any, ...]:
    """Decode records, and skip the damaged ones."""
    values = []
    for record in records:
        try:
            values.append(decode(message, record))
        except ProtobufError:
            continue
    return tuple(values)
