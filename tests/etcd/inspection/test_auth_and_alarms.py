import gzip
from pathlib import Path
from typing import Any

import pytest

from k8sedu.etcd.api import Compare, DeleteRangeRequest, PutRequest, TxnRequest
from k8sedu.etcd.disk.bolt import Bolt
from k8sedu.etcd.disk.schema import REQUEST, InternalRequest, LogEntry, LogState, RequestHeader
from k8sedu.etcd.disk.wal import Contents
from k8sedu.etcd.inspection.auth_and_alarms import Alarm, Guards, Permission, Role, User, guards_of
from k8sedu.etcd.inspection.reconstruction import assemble
from k8sedu.etcd.wire.protobuf import encode

DATABASE = Bolt(gzip.decompress((Path(__file__).parent / "guarded.db.gz").read_bytes())[:-32])
"""A database of etcd 3.4.23 with authentication, the users root and ann, and the alarm NOSPACE."""
WRITER = Role("w", (Permission("READWRITE", b"a/", b"a0"), Permission("READ", b"b/", b"b0")))
GUARDS = Guards(
    is_authenticated=True,
    revision=9,
    users=(User("ann", ("w",)), User("root", ("root",))),
    roles=(WRITER,),
)


@pytest.mark.parametrize(
    ("request_", "user", "is_done"),
    [
        (PutRequest("a/2", "1"), "ann", True),
        (PutRequest("b/1", "1"), "ann", False),
        (PutRequest("a/2", "1"), "", False),
        (
            TxnRequest(success=(PutRequest("a/3", "1"),), failure=(PutRequest("b/3", "1"),)),
            "ann",
            False,
        ),
        (
            TxnRequest((Compare("b/1", "VERSION", "EQUAL", 1),), (PutRequest("a/4", "1"),)),
            "ann",
            True,
        ),
        (DeleteRangeRequest("a/", "b"), "ann", False),
        (DeleteRangeRequest("a/1"), "ann", True),
        (PutRequest("root", "1"), "root", True),
    ],
)
def test_permissions(request_: Any, user: str, is_done: bool) -> None:
    """The same requests succeed and fail for these users as in a real etcd 3.4.23."""
    assert GUARDS.lets(request_, RequestHeader(1, user, 9)) == is_done


def test_an_old_login() -> None:
    """If users or roles have changed since the login, requests are rejected; without
    authentication, they are not.
    """
    assert not GUARDS.lets(PutRequest("a", "1"), RequestHeader(1, "root", 8))
    assert GUARDS._replace(is_authenticated=False).lets(PutRequest("a", "1"), RequestHeader())


def test_alarms() -> None:
    """With NOSPACE, writes that need space are rejected, and deletions succeed; with CORRUPT, every
    request is rejected.
    """
    full, corrupt = (Guards(alarms=(Alarm(1, name),)) for name in ("NOSPACE", "CORRUPT"))
    put, delete = PutRequest("a", "1"), DeleteRangeRequest("a")
    assert [
        full.lets(each, RequestHeader()) for each in (put, TxnRequest(failure=(put,)), delete)
    ] == [False, False, True]
    assert not corrupt.lets(delete, RequestHeader())


@pytest.mark.parametrize(("user", "revision"), [("ann", 6), ("", 6), ("root", 7)])
def test_a_refused_request_in_the_log(user: str, revision: int) -> None:
    """The log contains rejected proposals, too; after a restart, they still have no effect."""
    index = (
        int.from_bytes(
            next(each.value for each in DATABASE.items("meta") if each.key == b"consistent_index"),
            "big",
        )
        + 1
    )
    header = RequestHeader(1, user, guards_of(DATABASE).revision)
    entry = LogEntry(
        "EntryNormal",
        2,
        index,
        encode(REQUEST, InternalRequest(header, delete_range=DeleteRangeRequest("x"))),
    )
    log = Contents(b"", (entry,), LogState(2, 0, index), (), (), None, 0)
    member = assemble("m", DATABASE, log, {})
    assert (member.server.store.revision, member.server.consistent_index) == (revision, index)
