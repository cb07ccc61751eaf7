import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.keyindex import KeyIndex, KeyIndexError


def index_of(*changes: str) -> KeyIndex:
    """Return an index with a history from strings such as "15.1" and "16t"."""
    index = KeyIndex(b"foo")
    for text in changes:
        main, _, sub = text.removesuffix("t").partition(".")
        revision = Revision(int(main), int(sub or 0))
        if text.endswith("t"):
            index.tombstone(revision)
        else:
            index.put(revision)
    index.check()
    return index


def foo() -> KeyIndex:
    """Return the key in etcd's own tests, which is created three times."""
    return index_of("2", "4", "6t", "8", "10", "12t", "14", "15.1", "16t")


AFTER_4 = {
    17: None,
    16: None,
    15: ("15.1", 14, 2),
    14: ("14.0", 14, 1),
    13: None,
    12: None,
    11: ("10.0", 8, 2),
    10: ("10.0", 8, 2),
    9: ("8.0", 8, 1),
    8: ("8.0", 8, 1),
    7: None,
    6: None,
    5: ("4.0", 2, 2),
    4: ("4.0", 2, 2),
    3: None,
    2: None,
    1: None,
    0: None,
}
SURVIVORS = {
    1: "",
    2: "2.0",
    3: "2.0",
    4: "4.0",
    5: "4.0",
    6: "6.0",
    7: "",
    8: "8.0",
    9: "8.0",
    10: "10.0",
    11: "10.0",
    12: "12.0",
    13: "",
    14: "14.0",
    15: "15.1",
    16: "16.0",
    17: "",
}


@pytest.mark.parametrize("main", AFTER_4)
def test_find_after_a_compaction(main: int) -> None:
    """After a compaction at 4, every read gives the result in etcd's own table."""
    index = foo()
    index.compact(4, set())
    found = index.find(main)
    assert (found and (str(found.modified), found.created.main, found.version)) == AFTER_4[main]


@pytest.mark.parametrize("main", SURVIVORS)
def test_what_survives_a_compaction(main: int) -> None:
    """Up to the compacted revision, exactly the revisions in etcd's own table remain, and `keep`
    predicts them.
    """
    index, available, kept = foo(), set[Revision](), set[Revision]()
    foo().keep(main, kept)
    index.compact(main, available)
    index.check()
    assert " ".join(map(str, sorted(available))) == SURVIVORS[main]
    assert index.is_empty == (main == 17)
    assert available - kept == ({Revision(main)} if main in (6, 12, 16) else set())


@pytest.mark.parametrize(
    ("main", "left"), [(2, "{2, 3t} {4, 5t} {}"), (4, "{4, 5t} {}"), (5, "{5t} {}"), (6, "{}")]
)
def test_the_example_of_the_source(main: int, left: str) -> None:
    """The example in the comment of etcd's source has the same result."""
    index = index_of("1", "2", "3t", "4", "5t")
    index.compact(main, set())
    assert str(index) == left


def test_older_releases_drop_the_tombstone() -> None:
    """Before 3.5.16, a tombstone exactly at the compacted revision was removed together with its
    key.
    """
    index, available = index_of("1", "2", "3t"), set[Revision]()
    index.compact(3, available, keeps_tombstone=False)
    assert (index.is_empty, available) == (True, set())


@pytest.mark.parametrize("compacted", range(18))
def test_where_the_value_lies(compacted: int) -> None:
    """`at` gives the same revision as `find` before and after every compaction, even for a key with
    many changes.
    """
    for index in (foo(), index_of(*map(str, range(2, 17)))):
        index.compact(compacted, set())
        for main in range(20):
            found = index.find(main)
            assert index.at(main) == (found.modified if found else None)


@given(st.lists(st.booleans(), max_size=12), st.integers(0, 14))
def test_lives_and_compaction(changes: list[bool], compacted: int) -> None:
    """For any history of a key, reads at and after the compacted revision give the same result as
    before.
    """
    alive, names = False, list[str]()
    for main, puts in enumerate(changes, start=1):
        if puts or alive:
            names.append(f"{main}" if puts else f"{main}t")
            alive = puts
    index = index_of(*names)
    before = {main: index.find(main) for main in range(compacted, 16)}
    kept = set[Revision]()
    index.keep(compacted, kept)
    index.compact(compacted, available := set[Revision]())
    index.check()
    assert {main: index.find(main) for main in range(compacted, 16)} == before
    assert kept <= available
    assert index.is_empty == (index.modified.main <= compacted and not available)


def test_since() -> None:
    """The result contains each transaction since a revision once, with its last change."""
    assert list(map(str, foo().since(15))) == ["15.1", "16.0"]
    assert list(map(str, index_of("2", "3.0", "3.2", "4").since(3))) == ["3.2", "4.0"]


def test_changes_that_cannot_be() -> None:
    """A revision that is not higher, and the deletion of a missing key, are rejected."""
    with pytest.raises(KeyIndexError, match="it was last modified at"):
        index_of("4").put(Revision(4))
    with pytest.raises(KeyIndexError, match="the key does not exist"):
        index_of("2", "3t").tombstone(Revision(4))


def test_a_restart_knows_the_oldest_that_is_left() -> None:
    """After a restart, the first record on disk has the creation revision and the version, and
    later ones increase the version.
    """
    index = KeyIndex(b"foo")
    index.restore(Revision(2), Revision(8), 5)
    index.put(Revision(9))
    assert index.find(8) == (Revision(8), Revision(2), 5)
    assert index.find(9) == (Revision(9), Revision(2), 6)
    buried = KeyIndex(b"foo")
    buried.restore_tombstone(Revision(8))
    buried.check()
    assert buried.find(9) is None


def _twice_created() -> KeyIndex:
    """Return a key that is put at 2 and 3, deleted at 4, and put again at 5.1."""
    history = KeyIndex(b"a")
    history.put(Revision(2))
    history.put(Revision(3))
    history.tombstone(Revision(4))
    assert history.generations[-1] == (Revision(0), 0, []) == KeyIndex(b"b").generations[0]
    history.put(Revision(5, 1))
    return history


@pytest.mark.parametrize(
    ("main", "keeps_tombstone", "left", "kept", "hashed"),
    [
        (2, False, "{2, 3, 4t} {5.1}", [2], [2]),
        (3, False, "{3, 4t} {5.1}", [3], [3]),
        (4, False, "{5.1}", [], []),
        (4, True, "{4t} {5.1}", [4], []),
    ],
)
def test_a_compaction_keeps_the_value_at_its_revision(
    main: int, keeps_tombstone: bool, left: str, kept: list[int], hashed: list[int]
) -> None:
    """A tombstone at that revision stays in newer releases, but no release hashes it."""
    history = _twice_created()
    for_hash: set[Revision] = set()
    available: set[Revision] = set()
    history.keep(main, for_hash)
    history.compact(main, available, keeps_tombstone=keeps_tombstone)
    assert (str(history), [revision.main for revision in available]) == (left, kept)
    assert [revision.main for revision in for_hash] == hashed


def test_a_restart_may_begin_with_a_tombstone() -> None:
    """The tombstone is a generation of its own, which an older release compacts away later."""
    history = KeyIndex(b"a")
    history.restore_tombstone(Revision(4))
    assert history.generations[0] == (Revision(4), 1, [Revision(4)])
    history.check()
    history.compact(3, set(), keeps_tombstone=False)
    assert history.is_empty


@pytest.mark.parametrize(("main", "left"), [(3, "{3, 4}"), (4, "{4}")])
def test_a_compaction_shortens_the_current_generation(main: int, left: str) -> None:
    """The version still counts all puts."""
    history = KeyIndex(b"a")
    for put in (2, 3, 4):
        history.put(Revision(put))
    history.compact(main, set())
    history.check()
    assert (str(history), history.version) == (left, 3)


@pytest.mark.parametrize("again", [Revision(3, 1), Revision(4)])
def test_an_older_release_keeps_the_put_after_a_tombstone(again: Revision) -> None:
    """The key's new generation survives, even if it began in the transaction of the deletion."""
    history = KeyIndex(b"a")
    history.put(Revision(2))
    history.tombstone(Revision(3))
    history.put(again)
    available: set[Revision] = set()
    history.compact(again.main, available, keeps_tombstone=False)
    assert available == {again}
