from random import Random

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.bptree import BPlusTree, PageSizeError, RevisionOrderError


class BPlusTreeMachine(RuleBasedStateMachine):
    """Random operations on a tree with tiny pages, compared with a dictionary."""

    @initialize(records=st.integers(1, 9), keys=st.integers(2, 4))
    def begin(self, records: int, keys: int) -> None:
        """Start with a random page size."""
        self.tree: BPlusTree[int] = BPlusTree(page_records=records, branch_keys=keys, traced=True)
        self.plain: dict[Revision, int] = {}
        self.newest = Revision(1)

    @rule(same_main=st.booleans())
    def append(self, *, same_main: bool) -> None:
        """Append a change to the current or a new transaction."""
        self.newest = (
            Revision(self.newest.main, self.newest.sub + 1)
            if same_main
            else Revision(self.newest.main + 1)
        )
        self.tree.append(self.newest, self.newest.main)
        self.plain[self.newest] = self.newest.main

    @rule(main=st.integers(0, 40), sub=st.integers(0, 2))
    def delete(self, main: int, sub: int) -> None:
        """Delete a record, which may be missing."""
        revision = Revision(main, sub)
        assert self.tree.delete(revision) == (self.plain.pop(revision, None) is not None)

    @rule(main=st.integers(0, 40), sub=st.integers(0, 3))
    def get(self, main: int, sub: int) -> None:
        """A record is found only at its exact revision."""
        assert self.tree.get(Revision(main, sub)) == self.plain.get(Revision(main, sub))

    @rule(first=st.integers(0, 40), last=st.integers(0, 40))
    def items(self, first: int, last: int) -> None:
        """A range includes both ends and follows the links."""
        low, high = Revision(first), Revision(last)
        assert list(self.tree.items(low)) == [
            (key, self.plain[key]) for key in sorted(self.plain) if low <= key
        ]
        assert list(self.tree.items(low, high)) == [
            (key, self.plain[key]) for key in sorted(self.plain) if low <= key <= high
        ]

    @invariant()
    def is_sound(self) -> None:
        """Order, links, free pages and contents are correct."""
        if hasattr(self, "tree"):
            self.tree.check()
            assert dict(self.tree.items()) == self.plain
            assert all(self.tree.get(revision) == record for revision, record in self.plain.items())


TestBPlusTreeMachine = BPlusTreeMachine.TestCase


def tree_of(mains: int, *, page_records: int = 4) -> BPlusTree[int]:
    """Return a tree with revisions from 2 on."""
    tree: BPlusTree[int] = BPlusTree(page_records=page_records, branch_keys=4, traced=True)
    for main in range(2, mains + 2):
        tree.append(Revision(main), main)
    return tree


def test_a_full_page_stays_full() -> None:
    """Because revisions only increase, a full page is not split, and a new one begins."""
    leaves = [page for page in tree_of(9).pages() if page.kind == "leaf"]
    assert [len(page.keys) for page in leaves] == [4, 4, 1]
    assert [page.next for page in leaves] == [leaves[1].id, leaves[2].id, None]


def test_holes_stay_until_a_page_is_empty() -> None:
    """A deleted record leaves a gap; an empty page is free, and its number is used for the next
    page.
    """
    tree = tree_of(8)
    tree.delete(Revision(3)), tree.delete(Revision(4))
    first, *_ = [page for page in tree.pages() if page.kind == "leaf"]
    assert first.holes == (Revision(3), Revision(4))
    tree.delete(Revision(2)), tree.delete(Revision(5))
    assert tree.free
    freed = tree.free[0]
    for main in range(10, 15):
        tree.append(Revision(main), main)
    assert freed in [page.id for page in tree.pages()]


def test_a_nearly_empty_page_is_merged() -> None:
    """A page that is less than a quarter full is merged into its left neighbour, if it fits."""
    tree = tree_of(24, page_records=8)
    for main in (*range(2, 8), *range(10, 17)):
        tree.delete(Revision(main))
    tree.check()
    assert any(event.kind == "merge" for event in tree.events or [])


def test_what_cannot_be_is_refused() -> None:
    """Pages without space, and revisions that are not the highest, are rejected."""
    with pytest.raises(PageSizeError, match="expected at least 1 record and 2 keys"):
        BPlusTree(page_records=0)
    with pytest.raises(RevisionOrderError, match=r"got revision 3\.0 after 3\.0"):
        tree_of(2).append(Revision(3), 3)


def _events(tree: BPlusTree[int]) -> list[tuple[str, tuple[int, ...]]]:
    """Return the events since the last call."""
    events = list(tree.events)
    tree.events.clear()
    return events


def test_a_tree_grows_on_the_right_and_shrinks_to_one_leaf() -> None:
    """A full branch gets a neighbor, a root with one child gives way, and each step is recorded."""
    tree: BPlusTree[int] = BPlusTree(page_records=1, branch_keys=2, traced=True)
    for main in (2, 3, 4):
        tree.append(Revision(main), main)
    assert _events(tree) == [
        ("split", (1, 2)),
        ("grow_root", (3,)),
        ("split", (2, 4)),
        ("split", (3, 5)),
        ("grow_root", (6,)),
    ]
    assert [page.children for page in tree.pages()] == [(3, 5), (1, 2), (4,), (), (), ()]
    assert [page.id for page in tree.pages_to(Revision(1))] == [6, 3, 1]
    assert tree.delete(Revision(4))
    assert _events(tree) == [("free", (4,)), ("free", (5,)), ("shrink_root", (6,)), ("free", (6,))]
    assert BPlusTree().events is None


def test_holes_take_up_room_until_the_page_is_empty() -> None:
    """Holes are listed in order, and new records do not fill them."""
    tree = tree_of(4)
    for main in (4, 2):
        tree.delete(Revision(main))
    tree.append(Revision(6), 6)
    assert [page.holes for page in tree.pages()] == [(), (Revision(2), Revision(4)), ()]
    for main in (6, 3, 5):
        tree.delete(Revision(main))
    assert [(page.keys, page.holes) for page in tree.pages()] == [((), ())]


@pytest.mark.parametrize(
    ("left", "middle", "sizes"),
    [
        (18, 5, [18, 5, 1]),
        (10, 5, [10, 5, 1]),
        (16, 4, [20, 1]),
        (20, 1, [20, 1, 1]),
        (1, 20, [1, 20, 1]),
    ],
)
def test_a_page_is_merged_below_a_quarter_if_it_fits(
    left: int, middle: int, sizes: list[int]
) -> None:
    """The first page has no left neighbor, and stays."""
    tree = tree_of(41, page_records=20)
    for main in (*range(2 + left, 22), *range(22 + middle, 42)):
        tree.delete(Revision(main))
    tree.check()
    assert [len(page.keys) for page in tree.pages() if page.kind == "leaf"] == sizes


@pytest.mark.parametrize(("records", "keys"), [(1, 2), (2, 3), (5, 2)])
def test_a_deep_tree_is_emptied_in_any_order(records: int, keys: int) -> None:
    """Each record is found until it is deleted, and the links between the leaves stay whole."""
    tree: BPlusTree[Revision] = BPlusTree(page_records=records, branch_keys=keys)
    revisions = [Revision(2 + number // 2, number % 2) for number in range(30)]
    for revision in revisions:
        tree.append(revision, revision)
    for revision in Random(records).sample(revisions, len(revisions)):
        assert tree.get(revision) == revision
        assert [tree.delete(revision), tree.delete(revision)] == [True, False]
        assert tree.get(revision) is None
        tree.check()
        assert tree.root.is_leaf or len(tree.root.items) > 1
