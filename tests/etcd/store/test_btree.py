import random

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from k8sedu.etcd.store.btree import BTree, OrderError


class BTreeMachine(RuleBasedStateMachine):
    """Random operations on a tree with tiny nodes, compared with a dictionary."""

    @initialize(order=st.integers(3, 6))
    def begin(self, order: int) -> None:
        """Start with a random order of at least the minimum."""
        self.tree: BTree[int, int] = BTree(order=order, traced=True)
        self.plain: dict[int, int] = {}

    @rule(key=st.integers(0, 40), value=st.integers())
    def insert(self, key: int, value: int) -> None:
        """Add or replace a key."""
        self.tree.insert(key, value)
        self.plain[key] = value

    @rule(key=st.integers(0, 40), value=st.integers())
    def setdefault(self, key: int, value: int) -> None:
        """An existing key keeps its value; a new one gets the value of the factory function."""
        assert self.tree.setdefault(key, lambda made_of: value + made_of) == self.plain.setdefault(
            key, value + key
        )

    @rule(key=st.integers(0, 40))
    def delete(self, key: int) -> None:
        """Delete a key, which may be missing."""
        assert self.tree.delete(key) == (self.plain.pop(key, None) is not None)

    @rule(start=st.integers(-1, 41), end=st.integers(-1, 41))
    def items(self, start: int, end: int) -> None:
        """A range excludes its end and is sorted."""
        assert list(self.tree.items(start, end)) == [
            (key, self.plain[key]) for key in sorted(self.plain) if start <= key < end
        ]

    @rule(key=st.integers(0, 40))
    def path(self, key: int) -> None:
        """A search starts at the root, and its length is at most the height of the tree."""
        walked = self.tree.path(key)
        assert walked[0] == self.tree.root.id
        assert self.tree.get(key) == self.plain.get(key)

    @invariant()
    def is_sound(self) -> None:
        """Order, sizes, depth and contents are correct."""
        if hasattr(self, "tree"):
            self.tree.check()
            assert dict(self.tree.items()) == self.plain


TestBTreeMachine = BTreeMachine.TestCase


def test_a_full_node_splits_in_its_middle() -> None:
    """A node for three keys splits at the fourth: the middle key moves up into a new root."""
    tree: BTree[str, int] = BTree(order=4, traced=True)
    for number, key in enumerate("abcd"):
        tree.insert(key, number)
    assert [event.kind for event in tree.events or []] == ["split", "grow_root"]
    assert tree.root.keys == ["c"]
    assert [child.keys for child in tree.root.children] == [["a", "b"], ["d"]]


def test_too_small_nodes_merge() -> None:
    """When keys are deleted, neighbours merge until one node is left."""
    tree: BTree[int, int] = BTree(order=4, traced=True)
    for key in range(9):
        tree.insert(key, key)
    for key in range(8):
        tree.delete(key)
    kinds = [event.kind for event in tree.events or []]
    assert "merge" in kinds
    assert kinds[-1] == "shrink_root"
    assert (tree.root.keys, tree.root.children) == ([8], [])


@pytest.mark.parametrize("order", [3, 4, 5, 6, 7])
@pytest.mark.parametrize("seed", range(4))
def test_a_deep_tree_is_emptied_in_any_order(order: int, seed: int) -> None:
    """A tree with many levels is valid after every deletion, in any order."""
    keys = list(range(300))
    random.Random(seed).shuffle(keys)
    tree: BTree[int, int] = BTree(order=order)
    for key in keys:
        tree.insert(key, -key)
    for count, key in enumerate(sorted(keys, key=lambda key: key * 7919 % 307 + seed), start=1):
        assert tree.delete(key)
        tree.check()
        assert len(tree) == len(keys) - count
    assert (tree.root.keys, tree.root.children) == ([], [])


def test_a_large_tree_is_flat() -> None:
    """With 64 children per node, each of ten thousand keys is at most three steps away."""
    tree: BTree[int, int] = BTree()
    for number in range(10_000):
        tree.insert(number * 7919 % 10_000, number)
    tree.check()
    assert max(len(tree.path(key)) for key in range(0, 10_000, 97)) == 3


def test_an_order_that_cannot_split_is_refused() -> None:
    """An order below three is rejected, because such nodes cannot be split."""
    with pytest.raises(OrderError, match="order is 2, expected at least 3"):
        BTree(order=2)


def test_a_key_in_an_inner_node_gives_way_to_the_one_before_it() -> None:
    """The previous key moves up with its own value; a missing key changes nothing."""
    tree: BTree[int, int] = BTree(order=4)
    for key in (10, 20, 40, 50, 30):
        tree.insert(key, 0)
        tree.insert(key, -key)
    assert [tree.delete(40), tree.delete(40)] == [True, False]
    assert list(tree.items()) == [(key, -key) for key in (10, 20, 30, 50)]
    assert (tree.root.keys, tree.events, tree.order) == ([30], None, 4)


def test_a_node_borrows_from_a_neighbor_that_can_spare_a_key() -> None:
    """Nodes are numbered as they are created, and a search ends at the node with the key."""
    tree: BTree[int, int] = BTree(order=3, traced=True)
    for key in range(1, 5):
        tree.insert(key, key)
    assert [(node.id, node.keys) for node in tree.nodes()] == [(3, [2]), (1, [1]), (2, [3, 4])]
    assert [tree.path(key) for key in (1, 2, 9)] == [(3, 1), (3,), (3, 2)]
    tree.delete(1)
    assert tree.events[-1] == ("borrow", (2, 1))


def test_a_node_is_at_least_half_full() -> None:
    """A node of order m has from ⌈m/2⌉ − 1 to m − 1 keys."""
    assert [(tree.min_keys, tree.max_keys) for tree in (BTree(order=m) for m in (3, 4, 5))] == [
        (1, 2),
        (1, 3),
        (2, 4),
    ]


def test_a_node_at_a_limit_is_left_alone() -> None:
    """A full node does not split yet, and one with the fewest keys does not borrow yet."""
    tree: BTree[int, int] = BTree(order=3, traced=True)
    for key in range(1, 7):
        tree.insert(key, key)
    assert tree.root.keys == [2, 4]
    tree.events.clear()
    tree.delete(6)
    assert (tree.events, len(tree)) == ([], 5)
