"""Look things up in the frame of a store: the path to a key, its revisions, and the records.

The path is searched in the tree that the frame shows. It can differ from the path that a request
took earlier, because a put may split the nodes on its way.

A frame writes a revision as text: "10.1" has a sub-revision, and "8t" is a tombstone. A key's
"lives" are its generations. A page's "keys" are revisions, and each of its "records" has the fields
of `Record`, beginning with the revision as text.

Left out: changing a store. `k8sedu.etcd.frames` describes the frame.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Mapping
from functools import lru_cache
from itertools import accumulate, chain
from typing import NamedTuple

from k8sedu.etcd.frames import BackendFrame, IndexNodeFrame, PageFrame, StoreFrame
from k8sedu.etcd.revision import Revision

EMPTY_STORE = Revision(1)
"""The revision of a store without changes. It has no record."""


class Record(NamedTuple):
    """What the backend keeps under one revision."""

    revision: Revision
    key: str
    value: str
    is_tombstone: bool
    lease: int


class Slot(NamedTuple):
    """A record, or a hole: the revisions from `first` to `last` that compaction has removed.
    `page` is empty for a hole between two pages.
    """

    first: Revision
    last: Revision
    page: str
    record: Record | None = None


@lru_cache(maxsize=4096)
def revision_of(text: str) -> Revision:
    """Parse a revision as a frame writes it.

    >>> revision_of("8t"), revision_of("10.1")
    (Revision(main=8, sub=0), Revision(main=10, sub=1))
    """
    main, _, sub = text.removesuffix("t").partition(".")
    return Revision(int(main), int(sub or 0))


def key_path(frame: StoreFrame, key: str) -> list[tuple[str, int]]:
    """Return the nodes from the root to a key, each with the key's position in it. For a missing
    key, the path ends at the leaf where the key would be.
    """
    nodes = frame["index"]["nodes"]
    name = frame["index"]["root"]
    path = []
    while True:
        keys = nodes[name]["keys"]
        children = nodes[name]["children"]
        position = bisect_left(keys, key)
        path.append((name, position))
        if position < len(keys) and keys[position] == key:
            return path
        if not children:
            break
        name = children[position]
    # The binary search can miss a key: bytes that are not UTF-8 are shown as escapes, which sort
    # differently.
    return _scan_for_key(nodes, frame["index"]["root"], key) if key in frame["keys"] else path


def _scan_for_key(
    nodes: Mapping[str, IndexNodeFrame], name: str, key: str
) -> list[tuple[str, int]]:
    """Return the path to a key by searching the whole subtree; empty if the key is not there."""
    if key in nodes[name]["keys"]:
        return [(name, nodes[name]["keys"].index(key))]
    for position, child in enumerate(nodes[name]["children"]):
        if subpath := _scan_for_key(nodes, child, key):
            return [(name, position), *subpath]
    return []


def record_at(frame: StoreFrame, revision: Revision) -> Record:
    """Return the record of a revision that the backend contains."""
    pages = frame["pages"]["pages"]
    page = pages[frame["pages"]["root"]]
    while page["children"]:
        # A branch page's keys are the first revisions of its children.
        position = bisect_right(page["keys"], revision, key=revision_of)
        page = pages[page["children"][max(position - 1, 0)]]
    position = bisect_left(page["keys"], revision, key=revision_of)
    return Record(revision, *page["records"][position][1:])


def newest_record(frame: StoreFrame) -> Record | None:
    """Return the last record of the backend, if it has one."""
    pages = frame["pages"]["pages"]
    page = pages[frame["pages"]["root"]]
    while page["children"]:
        page = pages[page["children"][-1]]
    return record_at(frame, revision_of(page["keys"][-1])) if page["keys"] else None


class KeyHistory:
    """The revisions of one key in the index, numbered from 0 through all its generations.

    >>> from k8sedu.trace import Frozen
    >>> history = KeyHistory(Frozen(keys=Frozen(a=Frozen(lives=(("2", "3t"), ("5",))))), "a")
    >>> history.newest(4), history.is_tombstone(1), history.generation(2)
    (Revision(main=3, sub=0), True, 2)
    """

    def __init__(self, frame: StoreFrame, key: str) -> None:
        """Read the key's generations. A key that is not in the index has none."""
        lives = frame["keys"][key]["lives"] if key in frame["keys"] else ()
        self.texts: list[str] = list(chain.from_iterable(lives))
        self._ends = list(accumulate(map(len, lives)))
        """For each generation, the number just past its last revision."""

    def __len__(self) -> int:
        return len(self.texts)

    def __getitem__(self, number: int) -> Revision:
        return revision_of(self.texts[number])

    def between(self, first: Revision, last: Revision) -> range:
        """Return the numbers of the revisions from `first` to `last`, inclusive."""
        start = bisect_left(self.texts, first, key=revision_of)
        return range(start, bisect_right(self.texts, last, key=revision_of))

    def count_up_to(self, main: int) -> int:
        """Return how many revisions are not later than a main revision."""
        return bisect_left(self.texts, Revision(main + 1), key=revision_of)

    def newest(self, main: int) -> Revision | None:
        """Return the newest revision up to a main revision. It may be a tombstone."""
        count = self.count_up_to(main)
        return self[count - 1] if count else None

    def is_tombstone(self, number: int) -> bool:
        """Return whether a revision deleted the key."""
        return self.texts[number].endswith("t")

    def generation(self, number: int) -> int:
        """Return the generation of a revision. The oldest one in the index is generation 1."""
        return bisect_right(self._ends, number) + 1


class Leaf(NamedTuple):
    """The slots of a leaf page, and what they were read from."""

    page: PageFrame
    previous: Revision
    """The last revision before this page, which decides whether it begins with a hole."""
    slots: list[Slot]
    revisions: list[Revision]


class Records:
    """All records and holes of the backend in the order of their revisions.

    Attributes:
        slots: the records and holes.
        revisions: the revisions of the records.
        parents: page → the branch page above it.
    """

    def __init__(self, frame: StoreFrame, before: Records | None = None) -> None:
        """Read the pages. Leaves that have not changed since `before` are not read again."""
        self.pages: BackendFrame = frame["pages"]
        self.slots: list[Slot] = []
        self.revisions: list[Revision] = []
        self.parents: dict[str, str] = {}
        self._leaves: dict[str, Leaf] = {}
        cached_leaves = before._leaves if before else {}
        previous = EMPTY_STORE
        for name in self._walk_to_leaves():
            page = self.pages["pages"][name]
            leaf = cached_leaves.get(name)
            if leaf is None or leaf.page is not page or leaf.previous != previous:
                leaf = _read_leaf(name, page, previous)
            self._leaves[name] = leaf
            self.slots += leaf.slots
            self.revisions += leaf.revisions
            previous = self.slots[-1].last if self.slots else previous
        # Even the newest revisions can be gone, if they were tombstones.
        self.slots += _find_hole(previous, frame["revision"] + 1, "")

    def _walk_to_leaves(self) -> list[str]:
        """Return the leaf pages from left to right, and fill `parents` on the way down."""
        pages = self.pages["pages"]
        level = [self.pages["root"]]
        while pages[level[0]]["children"]:
            parents = {child: name for name in level for child in pages[name]["children"]}
            self.parents |= parents
            level = list(parents)
        return level

    def place(self, revision: Revision) -> int:
        """Return the number of the last slot that does not begin after a revision, or else 0."""
        return max(bisect_right(self.slots, revision, key=lambda slot: slot.first) - 1, 0)

    def count(self, first: Revision, last: Revision) -> int:
        """Return the number of records from `first` to `last`, inclusive."""
        return bisect_right(self.revisions, last) - bisect_left(self.revisions, first)

    def path(self, page: str) -> list[str]:
        """Return the pages from the root down to a page."""
        return [*self.path(self.parents[page]), page] if page in self.parents else [page]

    def name(self, revision: Revision) -> str:
        """Return "10", or "10.0" if the same transaction has written another record."""
        before_next_main = Revision(revision.main + 1, -1)
        is_shared = revision.sub or self.count(revision, before_next_main) > 1
        return str(revision) if is_shared else str(revision.main)


def _read_leaf(name: str, page: PageFrame, previous: Revision) -> Leaf:
    slots = list(_list_slots(name, page, previous))
    return Leaf(page, previous, slots, [slot.first for slot in slots if slot.record])


def _list_slots(name: str, page: PageFrame, previous: Revision) -> Iterator[Slot]:
    rows = {revision_of(row[0]): row for row in page["records"]}
    for position, revision in enumerate(sorted([*rows, *map(revision_of, page["holes"])])):
        hole_page = name if position else ""  # a hole before the first slot is between two pages
        yield from _find_hole(previous, revision.main, hole_page)
        # A compaction can remove the first changes of a transaction together with their page.
        first_sub = previous.sub + 1 if previous.main == revision.main else 0
        if first_sub < revision.sub:
            last = Revision(revision.main, revision.sub - 1)
            yield Slot(Revision(revision.main, first_sub), last, hole_page)
        record = Record(revision, *rows[revision][1:]) if revision in rows else None
        yield Slot(revision, revision, name, record)
        previous = revision


def _find_hole(previous: Revision, following: int, page: str) -> list[Slot]:
    """Return the hole between two revisions, if they are not consecutive. Every revision once had
    a record, so this also finds the holes of a real file, which does not list them.
    """
    if following - previous.main < 2:
        return []
    return [Slot(Revision(previous.main + 1), Revision(following - 1), page)]
