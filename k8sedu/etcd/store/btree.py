"""A B-tree: a sorted map whose nodes have many keys, so that a search among a million keys takes
four steps.

This is the blue tree in the animations, key → history. Every node has up to `order` children; a
node that overflows splits and moves its middle key up, and a node that gets too small borrows from
a neighbor or merges with it. So all leaves are at the same depth. Unlike in the B+tree, inner nodes
contain keys too.

Why not a hash table? Because range requests such as "all keys from /pods/ to /pods0" need keys in
order.

Source: Bayer and McCreight, 1972; google/btree, which etcd uses with degree 32 (here `order` 64).
"""

from bisect import bisect_left
from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import plural


class OrderError(K8sEduError, ValueError):
    """The order is too small to split nodes."""


class TreeEvent(NamedTuple):
    """A change to a tree's shape (`split`, `merge`, `borrow`, `grow_root`, `shrink_root`), with the
    nodes.
    """

    kind: str
    nodes: tuple[int, ...]


class Node[Key, Value]:
    """One node; a leaf has no children. Its ID never changes and is never reused."""

    __slots__ = ("children", "id", "keys", "values")

    def __init__(self, number: int) -> None:
        self.id = number
        self.keys: list[Any] = []
        self.values: list[Value] = []
        self.children: list[Node[Key, Value]] = []
        """`children[i]` has the keys between `keys[i - 1]` and `keys[i]`."""


type _Ancestors[Key, Value] = list[tuple[Node[Key, Value], int]]
"""The nodes above a node, from the root down, each with the position of its child on the path."""


class BTree[Key, Value]:
    """A sorted map; search, insertion and deletion cost O(log n).

    >>> tree = BTree(order=3)
    >>> for key in "abcdefg":
    ...     tree.insert(key, key.upper())
    >>> tree.get("c"), len(tree), list(tree.items("b", "d")), len(tree.path("g"))
    ('C', 7, [('b', 'B'), ('c', 'C')], 3)
    """

    def __init__(self, *, order: int = 64, traced: bool = False) -> None:
        if order < 3:
            raise OrderError(
                f"order is {order}, expected at least 3: a node with fewer children cannot be"
                " split."
            )
        self.order = order
        self.max_keys = order - 1
        self.min_keys = (order + 1) // 2 - 1
        """The root may have fewer. A split leaves at least this many keys in each half."""
        self.events: list[TreeEvent] | None = [] if traced else None
        """Changes to the tree's shape since the list was last cleared; None if the tree is not
        traced.
        """
        self._last_node_id = 0
        self.size = 0
        self.root: Node[Key, Value] = self._create_node()

    def __len__(self) -> int:
        return self.size

    # -- reading -----------------------------------------------------------------------------------

    def get(self, key: Any, default: Any = None) -> Any:
        """Return the value of a key."""
        node = self.root
        while True:
            keys = node.keys
            position = bisect_left(keys, key)
            # Unlike in the B+tree, a search can end in an inner node.
            if position < len(keys) and keys[position] == key:
                return node.values[position]
            if not node.children:
                return default
            node = node.children[position]

    def path(self, key: Any) -> tuple[int, ...]:
        """Return the nodes on the search path to a key, from the root down."""
        node = self.root
        node_ids = []
        while True:
            node_ids.append(node.id)
            position = bisect_left(node.keys, key)
            is_match = position < len(node.keys) and node.keys[position] == key
            if is_match or not node.children:
                return tuple(node_ids)
            node = node.children[position]

    def items(self, start: Any = None, end: Any = None) -> Iterator[tuple[Any, Value]]:
        """Yield keys and values in order, from `start` up to but not including `end`; None for no
        bound.
        """
        for key, value in _walk_in_order(self.root, start):
            if end is not None and key >= end:
                return
            yield key, value

    def nodes(self) -> Iterator[Node[Key, Value]]:
        """Yield all nodes, each before its children, from left to right."""
        stack = [self.root]
        while stack:
            node = stack.pop()
            yield node
            stack.extend(reversed(node.children))

    # -- inserting ---------------------------------------------------------------------------------

    def insert(self, key: Any, value: Value) -> None:
        """Add a key, or replace its value."""
        node, position, exists = self._locate_key(key)
        if exists:
            node.values[position] = value
        else:
            self._insert_into_leaf(node, position, key, value)

    def setdefault(self, key: Any, make: Callable[[Any], Value]) -> Value:
        """Return the value of a key; a new key gets `make(key)`. This needs one search, while `get`
        and `insert` need two.
        """
        node, position, exists = self._locate_key(key)
        if exists:
            return node.values[position]
        value = make(key)
        self._insert_into_leaf(node, position, key, value)
        return value

    def _locate_key(self, key: Any) -> tuple[Node[Key, Value], int, bool]:
        """Return the node and position of a key, and True; for a missing key, return its position
        in a leaf, and False.
        """
        node = self.root
        while True:
            keys = node.keys
            position = bisect_left(keys, key)
            if position < len(keys) and keys[position] == key:
                return node, position, True
            if not node.children:
                return node, position, False
            node = node.children[position]

    def _insert_into_leaf(
        self, leaf: Node[Key, Value], position: int, key: Any, value: Value
    ) -> None:
        leaf.keys.insert(position, key)
        leaf.values.insert(position, value)
        self.size += 1
        if len(leaf.keys) > self.max_keys:
            # Nodes have no link to their parent. Splits are rare, so only a split pays for a second
            # search that collects the ancestors.
            self._split_node(leaf, self._find_ancestors(leaf, key))

    def _find_ancestors(self, node: Node[Key, Value], key: Any) -> _Ancestors[Key, Value]:
        """Return the ancestors of the node that contains a key."""
        ancestor = self.root
        ancestors = []
        while ancestor is not node:
            position = bisect_left(ancestor.keys, key)
            ancestors.append((ancestor, position))
            ancestor = ancestor.children[position]
        return ancestors

    def _split_node(self, node: Node[Key, Value], ancestors: _Ancestors[Key, Value]) -> None:
        """Split a node that is too full, and its ancestors if necessary."""
        while len(node.keys) > self.max_keys:
            middle = len(node.keys) // 2
            right = self._create_node()
            key = node.keys[middle]
            value = node.values[middle]
            right.keys = node.keys[middle + 1 :]
            right.values = node.values[middle + 1 :]
            right.children = node.children[middle + 1 :]
            # Neither half keeps the middle key: it moves up and separates them in the parent.
            del node.keys[middle:], node.values[middle:], node.children[middle + 1 :]
            self._record_event("split", node, right)
            if ancestors:
                parent, position = ancestors.pop()
            else:
                # The tree grows only at the root, so all leaves move down one level together.
                parent = self._create_node()
                position = 0
                parent.children.append(node)
                self.root = parent
                self._record_event("grow_root", parent)
            parent.keys.insert(position, key)
            parent.values.insert(position, value)
            parent.children.insert(position + 1, right)
            node = parent

    # -- deleting ----------------------------------------------------------------------------------

    def delete(self, key: Any) -> bool:
        """Remove a key; return False if the tree does not contain the key."""
        node, position, exists = self._locate_key(key)
        if not exists:
            return False
        ancestors = self._find_ancestors(node, key)
        if node.children:
            # A key in an inner node separates two children, so it cannot simply disappear. Its
            # predecessor separates them equally well, and is always in a leaf.
            node, position = self._replace_with_predecessor(node, position, ancestors)
        del node.keys[position], node.values[position]
        self.size -= 1
        self._rebalance_node(node, ancestors)
        return True

    def _replace_with_predecessor(
        self, node: Node[Key, Value], position: int, ancestors: _Ancestors[Key, Value]
    ) -> tuple[Node[Key, Value], int]:
        """Replace a key in an inner node with its predecessor; return the position of the
        predecessor in its leaf, from which the caller removes it.
        """
        ancestors.append((node, position))
        leaf = node.children[position]
        while leaf.children:
            ancestors.append((leaf, len(leaf.keys)))
            leaf = leaf.children[-1]
        node.keys[position] = leaf.keys[-1]
        node.values[position] = leaf.values[-1]
        return leaf, len(leaf.keys) - 1

    def _rebalance_node(self, node: Node[Key, Value], ancestors: _Ancestors[Key, Value]) -> None:
        """Refill a node that is too small, and its ancestors if necessary."""
        while ancestors and len(node.keys) < self.min_keys:
            parent, position = ancestors.pop()
            left = parent.children[position - 1] if position else None
            right = parent.children[position + 1] if position + 1 < len(parent.children) else None
            # Borrowing comes first because it ends the repair. A merge takes a key from the parent,
            # which may then be too small itself.
            if left is not None and len(left.keys) > self.min_keys:
                self._borrow_key(parent, position - 1, giver=left, taker=node)
            elif right is not None and len(right.keys) > self.min_keys:
                self._borrow_key(parent, position, giver=right, taker=node)
            else:
                # No neighbor can spare a key, so two nodes and their separator fit into one.
                self._merge_children(parent, position - 1 if left is not None else position)
            node = parent
        if not self.root.keys and self.root.children:
            # A merge took the root's last key. This is the only way that the tree loses a level.
            self._record_event("shrink_root", self.root)
            self.root = self.root.children[0]

    def _borrow_key(
        self,
        parent: Node[Key, Value],
        position: int,
        *,
        giver: Node[Key, Value],
        taker: Node[Key, Value],
    ) -> None:
        """Move one key through the parent: the neighbor's key goes up, and the parent's key comes
        down.
        """
        from_left = giver is parent.children[position]
        source = -1 if from_left else 0
        target = 0 if from_left else len(taker.keys)
        taker.keys.insert(target, parent.keys[position])
        taker.values.insert(target, parent.values[position])
        parent.keys[position] = giver.keys.pop(source)
        parent.values[position] = giver.values.pop(source)
        if giver.children:
            # The subtree between the old separator and the new one is now on the taker's side.
            subtree = giver.children.pop(source)
            taker.children.insert(0 if from_left else len(taker.children), subtree)
        self._record_event("borrow", giver, taker)

    def _merge_children(self, parent: Node[Key, Value], position: int) -> None:
        """Merge two neighbors and the parent's key between them, and remove the right one."""
        left = parent.children[position]
        right = parent.children.pop(position + 1)
        left.keys += [parent.keys.pop(position), *right.keys]
        left.values += [parent.values.pop(position), *right.values]
        left.children += right.children
        self._record_event("merge", left, right)

    # -- structure ---------------------------------------------------------------------------------

    def _create_node(self) -> Node[Key, Value]:
        self._last_node_id += 1
        return Node(self._last_node_id)

    def _record_event(self, kind: str, *nodes: Node[Key, Value]) -> None:
        if self.events is not None:
            self.events.append(TreeEvent(kind, tuple(node.id for node in nodes)))

    def check(self) -> None:
        """Assert order, sizes and equal depth of all leaves; O(n)."""
        keys = [key for key, _ in self.items()]
        assert all(low < high for low, high in pairwise(keys)), "keys are out of order"
        assert len(keys) == self.size
        depths = {self._check_node(node, depth) for node, depth in _walk_with_depth(self.root)} - {
            None
        }
        assert len(depths) <= 1, f"leaves at the depths {sorted(filter(None, depths))}"

    def _check_node(self, node: Node[Key, Value], depth: int) -> int | None:
        """Assert the sizes of a node; return its depth if it is a leaf."""
        min_keys = 0 if node is self.root else self.min_keys
        assert min_keys <= len(node.keys) <= self.max_keys, (
            f"node {node.id} has {plural(len(node.keys), 'key')}"
        )
        assert len(node.values) == len(node.keys)
        assert not node.children or len(node.children) == len(node.keys) + 1
        return None if node.children else depth


def _walk_in_order[Value](node: Node[Any, Value], start: Any) -> Iterator[tuple[Any, Value]]:
    """Yield the keys and values of a subtree in order, from `start` onward."""
    position = bisect_left(node.keys, start) if start is not None else 0
    if not node.children:
        yield from zip(node.keys[position:], node.values[position:], strict=True)
        return
    yield from _walk_in_order(node.children[position], start)
    for number in range(position, len(node.keys)):
        yield node.keys[number], node.values[number]
        # Only the first child can have keys before `start`.
        yield from _walk_in_order(node.children[number + 1], None)


def _walk_with_depth(root: Node[Any, Any]) -> Iterator[tuple[Node[Any, Any], int]]:
    stack = [(root, 1)]
    while stack:
        node, depth = stack.pop()
        yield node, depth
        stack += [(child, depth + 1) for child in node.children]
