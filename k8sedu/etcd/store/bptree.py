"""A B+tree of pages, with the records of the store in the order of their revisions.

This is the gray tree in the animations, revision → record. Only leaf pages contain records; branch
pages contain the first revision of each child page. New revisions are always the largest, so they
go to the last page; when it is full, a new one is added. Compaction removes records from the middle
and leaves holes. An empty page is removed and its number can be reused; a nearly empty one is
merged with its neighbor.

Source: bbolt (etcd's backend): page.go, node.go (rebalance below a quarter), FillPercent 0.9 for
the bucket of revisions.
Left out: copy on write and byte sizes. bbolt's leaves are not linked either: it finds the next page
through the parents. The links come from the textbook; with them, reading "everything from revision
7 onward" is a walk to the right.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.btree import TreeEvent
from k8sedu.language import plural

BEGINNING = Revision(0)
"""Smaller than every real revision."""


class PageSizeError(K8sEduError, ValueError):
    """The page size is too small."""


class RevisionOrderError(K8sEduError, ValueError):
    """The revision of a record already exists, or is not the largest."""


class PageView(NamedTuple):
    """One page, for display."""

    id: int
    kind: str
    """`branch` or `leaf`."""
    keys: tuple[Revision, ...]
    """The revisions of a leaf, or the first revision of each child of a branch."""
    children: tuple[int, ...]
    next: int | None
    """The page to the right of a leaf."""
    holes: tuple[Revision, ...]
    """Removed revisions whose places are still empty."""


class Page[Record]:
    """One page; `items` are records in a leaf, child pages in a branch."""

    __slots__ = ("holes", "id", "is_leaf", "items", "keys", "next")

    def __init__(self, number: int, *, is_leaf: bool) -> None:
        self.id = number
        self.is_leaf = is_leaf
        self.keys: list[Revision] = []
        self.items: list[Any] = []
        self.next: Page[Record] | None = None
        self.holes: list[Revision] = []

    def view(self) -> PageView:
        """Return the page as a value."""
        child_ids = () if self.is_leaf else tuple(child.id for child in self.items)
        return PageView(
            id=self.id,
            kind="leaf" if self.is_leaf else "branch",
            keys=tuple(self.keys),
            children=child_ids,
            next=self.next.id if self.next else None,
            holes=tuple(self.holes),
        )


class _PathStep[Record](NamedTuple):
    """A page on the path from the root to a leaf, and its position in its parent."""

    page: Page[Record]
    position: int


class BPlusTree[Record]:
    """A sorted map from revisions to records; appending costs O(1) on average, finding and deleting
    O(log n).

    >>> tree = BPlusTree(page_records=2, branch_keys=2)
    >>> for main in range(2, 7):
    ...     tree.append(Revision(main), f"r{main}")
    >>> (
    ...     tree.get(Revision(3)),
    ...     len(tree),
    ...     [record for _, record in tree.items(Revision(4), Revision(5))],
    ... )
    ('r3', 5, ['r4', 'r5'])
    """

    def __init__(
        self, *, page_records: int = 64, branch_keys: int = 64, traced: bool = False
    ) -> None:
        if page_records < 1 or branch_keys < 2:
            raise PageSizeError(
                f"pages hold {page_records} records and {branch_keys} keys, expected at least 1"
                " record and 2 keys."
            )
        self.page_records = page_records
        self.branch_keys = branch_keys
        self.events: list[TreeEvent] | None = [] if traced else None
        """Changes to the tree's pages since the list was last cleared; None if the tree is not
        traced.
        """
        self.free: list[int] = []
        """Numbers of empty pages, which will be reused."""
        self._page_count = 0
        self.size = 0
        self.root: Page[Record] = self._allocate_page(is_leaf=True)
        self._last_leaf = self.root  # the page for the next record

    def __len__(self) -> int:
        return self.size

    # -- reading -----------------------------------------------------------------------------------

    def get(self, revision: Revision) -> Record | None:
        """Return the record at exactly this revision."""
        page = self.root
        while not page.is_leaf:
            # A branch key is a lower bound for its child, so follow the last one that is not larger
            # than the revision.
            page = page.items[bisect_right(page.keys, revision) - 1]
        keys = page.keys
        if not keys:
            return None
        # If every transaction wrote one record, the revisions of a page are consecutive, and a
        # subtraction replaces the binary search.
        position = revision.main - keys[0].main
        if not 0 <= position < len(keys) or keys[position] != revision:
            position = bisect_left(keys, revision)
            if position == len(keys) or keys[position] != revision:
                return None
        record: Record = page.items[position]
        return record

    def path(self, revision: Revision) -> tuple[int, ...]:
        """Return the pages on the search path to a revision, from the root down."""
        return tuple(step.page.id for step in self._find_path(revision))

    def items(
        self, first: Revision = BEGINNING, last: Revision | None = None
    ) -> Iterator[tuple[Revision, Record]]:
        """Yield the records from one revision to another, inclusive, along the links between the
        leaves.
        """
        leaf = self._find_leaf(first)
        position = bisect_left(leaf.keys, first)
        page: Page[Record] | None = leaf
        while page is not None:
            end = len(page.keys) if last is None else bisect_right(page.keys, last)
            yield from zip(page.keys[position:end], page.items[position:end], strict=True)
            if end < len(page.keys):
                return
            page = page.next
            position = 0

    def pages(self) -> Iterator[PageView]:
        """Return all pages level by level from the root down, each level from left to right."""
        level = [self.root]
        while level:
            yield from (page.view() for page in level)
            level = [child for page in level if not page.is_leaf for child in page.items]

    def pages_to(self, revision: Revision) -> Iterator[PageView]:
        """Yield the pages on the search path to a revision, from the root down."""
        return (step.page.view() for step in self._find_path(revision))

    def _find_leaf(self, revision: Revision) -> Page[Record]:
        """Return the leaf that contains the revision, or would contain it. For a new revision, this
        is the last leaf, so no search is needed.
        """
        if self._last_leaf.keys and self._last_leaf.keys[0] <= revision:
            return self._last_leaf
        return self._find_path(revision)[-1].page

    def _find_path(self, revision: Revision) -> list[_PathStep[Record]]:
        """Return the pages from the root to the leaf, each with its position in its parent."""
        page = self.root
        path = [_PathStep(page, position=0)]
        while not page.is_leaf:
            # A revision before the first record leads to the first leaf, where a scan begins.
            position = max(bisect_right(page.keys, revision) - 1, 0)
            page = page.items[position]
            path.append(_PathStep(page, position))
        return path

    # -- inserting ---------------------------------------------------------------------------------

    def append(self, revision: Revision, record: Record) -> None:
        """Add the newest record.

        Raises:
            RevisionOrderError: the revision is not the largest.
        """
        page = self._last_leaf
        keys = page.keys
        if keys and keys[-1] >= revision:
            raise RevisionOrderError(
                f"got revision {revision} after {keys[-1]}, but revisions must increase."
            )
        # A hole keeps its slot: the new record is the largest, so it cannot fill a gap.
        if len(keys) + len(page.holes) < self.page_records:
            keys.append(revision)
            page.items.append(record)
        else:
            # A textbook split leaves two half-full pages. Revisions only grow, so the left half
            # would never fill again; the full page stays as it is instead.
            self._append_leaf(revision, record)
        self.size += 1

    def _append_leaf(self, revision: Revision, record: Record) -> None:
        """Add a new last page with the record, and new branch pages where the existing ones are
        full.
        """
        path = self._find_path(revision)
        new = self._allocate_page(is_leaf=True)
        new.keys = [revision]
        new.items = [record]
        self._last_leaf.next = new
        self._last_leaf = new
        self._record_event("split", path[-1].page, new)
        self._link_to_parent(new, [step.page for step in path[:-1]])

    def _link_to_parent(self, new: Page[Record], branches: list[Page[Record]]) -> None:
        """Add a new last page to its parent; if that is full, add a new parent beside it, up to a
        new root.
        """
        while branches:
            parent = branches.pop()
            if len(parent.keys) < self.branch_keys:
                parent.keys.append(new.keys[0])
                parent.items.append(new)
                return
            child = new
            new = self._allocate_page(is_leaf=False)
            new.keys = [child.keys[0]]
            new.items = [child]
            self._record_event("split", parent, new)
        old_root = self.root
        self.root = self._allocate_page(is_leaf=False)
        self.root.keys = [old_root.keys[0], new.keys[0]]
        self.root.items = [old_root, new]
        self._record_event("grow_root", self.root)

    # -- deleting ----------------------------------------------------------------------------------

    def delete(self, revision: Revision) -> bool:
        """Remove a record and leave a hole; return False if it does not exist."""
        path = self._find_path(revision)
        page = path[-1].page
        position = bisect_left(page.keys, revision)
        if position == len(page.keys) or page.keys[position] != revision:
            return False
        del page.keys[position], page.items[position]
        self.size -= 1
        page.holes.append(revision)
        page.holes.sort()
        if page is self._last_leaf and page.keys:
            return True  # this page is still being filled
        if not page.keys:
            self._remove_leaf(path)
        elif len(page.keys) * 4 < self.page_records:
            # bbolt, too, tolerates a page until it is only a quarter full. A B-tree node must stay
            # half full, which takes more merges.
            self._merge_into_left(path)
        return True

    def _remove_leaf(self, path: list[_PathStep[Record]]) -> None:
        """Remove an empty page, and branches without other children; their numbers can be
        reused.
        """
        page = path[-1].page
        if page is self.root:
            # Even an empty tree needs one leaf for the next record.
            page.holes.clear()
            return
        left = self._previous_leaf(path)
        if left is not None:
            left.next = page.next
        if page is self._last_leaf:
            assert left is not None, (
                "an empty last page has a neighbor, otherwise it would be the root"
            )
            self._last_leaf = left
        for child, parent in pairwise(reversed(path)):
            del parent.page.keys[child.position], parent.page.items[child.position]
            self._free_page(child.page)
            if parent.page.items:
                break
        self._shrink_root()

    def _merge_into_left(self, path: list[_PathStep[Record]]) -> None:
        """Move the records of a nearly empty page to its left neighbor under the same parent, if
        they fit.
        """
        # A root that is a leaf is also the last page, which is never merged. So a parent exists.
        parent = path[-2].page
        page = path[-1].page
        position = path[-1].position
        if position == 0:
            return
        left = parent.items[position - 1]
        if len(left.keys) + len(page.keys) > self.page_records:
            return
        left.keys += page.keys
        left.items += page.items
        left.holes.clear()
        left.next = page.next
        del parent.keys[position], parent.items[position]
        self._record_event("merge", left, page)
        self._free_page(page)

    def _previous_leaf(self, path: list[_PathStep[Record]]) -> Page[Record] | None:
        """Return the leaf to the left of the one at the end of the path."""
        # The neighbor may have a different parent. It is the last leaf of the nearest subtree
        # that branches off to the left of the path.
        for child, parent in pairwise(reversed(path)):
            if child.position > 0:
                page: Page[Record] = parent.page.items[child.position - 1]
                while not page.is_leaf:
                    page = page.items[-1]
                return page
        return None

    def _shrink_root(self) -> None:
        """Replace a root that has only one child with that child."""
        while not self.root.is_leaf and len(self.root.items) == 1:
            old_root = self.root
            self.root = self.root.items[0]
            self._record_event("shrink_root", old_root)
            self._free_page(old_root)

    # -- structure ---------------------------------------------------------------------------------

    def _allocate_page(self, *, is_leaf: bool) -> Page[Record]:
        # The file grows only when no page is free, so new records fill the space that compaction
        # has freed.
        if self.free:
            return Page(self.free.pop(0), is_leaf=is_leaf)
        self._page_count += 1
        return Page(self._page_count, is_leaf=is_leaf)

    def _free_page(self, page: Page[Record]) -> None:
        self.free = sorted([*self.free, page.id])
        self._record_event("free", page)

    def _record_event(self, kind: str, *pages: Page[Record]) -> None:
        if self.events is not None:
            self.events.append(TreeEvent(kind, tuple(page.id for page in pages)))

    def check(self) -> None:
        """Assert order, links, sizes and equal depth of all leaves; O(n)."""
        leaves = self._check_under(self.root, None, None)
        assert leaves[-1] is self._last_leaf
        assert all(left.next is right for left, right in pairwise(leaves)), (
            "the leaves are not linked from left to right"
        )
        assert leaves[-1].next is None
        revisions = [revision for leaf in leaves for revision in leaf.keys]
        assert all(low < high for low, high in pairwise(revisions)), "revisions are out of order"
        assert len(revisions) == self.size
        used = [page.id for page in self.pages()]
        assert sorted(used + self.free) == list(range(1, self._page_count + 1)), (
            "a page is lost, or used twice"
        )

    def _check_under(
        self, page: Page[Record], low: Revision | None, high: Revision | None
    ) -> list[Page[Record]]:
        assert len(page.keys) == len(page.items)
        assert page.keys == sorted(page.keys)
        if page.is_leaf:
            assert len(page.keys) + len(page.holes) <= self.page_records, (
                f"page {page.id} is too full"
            )
            assert all(
                (low is None or key >= low) and (high is None or key < high) for key in page.keys
            ), f"page {page.id} is misplaced"
            return [page]
        assert 1 <= len(page.keys) <= self.branch_keys, (
            f"page {page.id} has {plural(len(page.keys), 'child', 'children')}"
        )
        assert len({child.is_leaf for child in page.items}) == 1
        ends = [*page.keys[1:], high]
        return [
            leaf
            for key, end, child in zip(page.keys, ends, page.items, strict=True)
            for leaf in self._check_under(child, key, end)
        ]
