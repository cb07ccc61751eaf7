import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.etcd.revision import Revision, RevisionError, is_tombstone

numbers = st.one_of(st.integers(0, 300), st.integers(0, 2**63 - 1))
revisions = st.builds(Revision, numbers, numbers)


@given(revisions, revisions)
def test_the_bytes_sort_like_the_pairs(one: Revision, other: Revision) -> None:
    """On disk, where only bytes are compared, revisions are sorted by time."""
    assert (one.to_bytes() < other.to_bytes()) == (one < other)
    assert (one.to_bytes() == other.to_bytes()) == (one == other)


@given(revisions, st.booleans())
def test_the_bytes_tell_everything(revision: Revision, dies: bool) -> None:
    """A revision is restored from its key in the database, including whether it is a tombstone."""
    key = revision.to_bytes(tombstone=dies)
    assert len(key) == (18 if dies else 17)
    assert Revision.from_bytes(key) == revision
    assert is_tombstone(key) == dies


@given(revisions, revisions)
def test_a_tombstone_stands_at_its_revision(one: Revision, other: Revision) -> None:
    """The mark of a tombstone does not change the order of revisions."""
    if one < other:
        assert one.to_bytes() < one.to_bytes(tombstone=True) < other.to_bytes()


@pytest.mark.parametrize(
    "key",
    [
        b"",
        b"\0" * 16,
        b"\0" * 17,
        b"\0" * 18,
        b"\0" * 8 + b"-" + b"\0" * 8,
        b"\0" * 8 + b"_" + b"\0" * 8 + b"T",
        b"\0" * 8 + b"_" + b"\0" * 7,
        b"\0" * 8 + b"_" + b"\0" * 8 + b"tt",
        b"\0" * 7 + b"_" + b"\0" * 9,
    ],
)
def test_other_bytes_are_refused(key: bytes) -> None:
    """Bytes with a different length, without the underscore in the middle, or with an unknown mark
    are rejected.
    """
    with pytest.raises(
        RevisionError, match=f"the key '{key.hex()}' is not a revision, expected 8 bytes"
    ):
        Revision.from_bytes(key)


@given(st.binary(min_size=15, max_size=19))
def test_what_is_read_would_be_written(key: bytes) -> None:
    """Accepted bytes are exactly those that writing the revision gives."""
    try:
        revision = Revision.from_bytes(key)
    except RevisionError:
        return
    assert revision.to_bytes(tombstone=is_tombstone(key)) == key


def test_changes_of_one_transaction_keep_their_order() -> None:
    """The first number is that of the transaction, the second that of the change inside it, so the
    tenth change comes before the next transaction.
    """
    assert Revision(4) == Revision(4, 0) < Revision(4, 1) < Revision(4, 10) < Revision(5, 0)
    assert [str(revision) for revision in (Revision(4), Revision(4, 10))] == ["4.0", "4.10"]
