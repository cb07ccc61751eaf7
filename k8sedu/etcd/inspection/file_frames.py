"""The two trees of a real member, with the pages of its database file, in the form of
`frames.store_frame`.

So the films of the model's trees also work for a real etcd, with its own page numbers. Only the
lower tree is on disk; the upper tree is built from the lower one, as etcd does at every start.
Entries that are only in the log are not in the frame.

Unlike in a textbook B+tree, bbolt's leaves are not linked: a search for the next record goes
through the branch above. `next` contains the page to the right anyway. Real pages have no holes:
after a deletion, bbolt writes the page to a new place, and the old one stays as a stale copy until
it is reused (`Bolt.page_map`).

Source: bbolt 1.3, node.go, cursor.go.
"""

from itertools import pairwise

from k8sedu.etcd.disk.bolt import Bolt, Element
from k8sedu.etcd.frames import record_row, store_frame
from k8sedu.etcd.inspection.reconstruction import Member, record_of
from k8sedu.trace import Frozen

BUCKET = "key"


def database_frame(member: Member) -> Frozen:
    """Return both trees of the backend: the index as built at startup, and the pages as in the
    file.

    Raises:
        BoltError, MemberError: the file is damaged.
    """
    return Frozen(
        {**store_frame(member.read_flushed_state().store), "pages": pages_frame(member.bolt)}
    )


def pages_frame(bolt: Bolt) -> Frozen:
    """Return the pages of the bucket with the records: `{root, first, pages}` as in `store_frame`.
    IDs are the page numbers in the file.

    A small bucket that is inline in another page becomes one leaf with the number of that page.

    Raises:
        BoltError, MemberError: the file is damaged.
    """
    root = bolt.root_of(BUCKET)
    if root is None:
        bucket = bolt.buckets().get(BUCKET)
        number = str(bucket.page) if bucket is not None else "none"
        return Frozen(
            root=number,
            first=number,
            pages=Frozen({number: _build_leaf_frame(bolt, list(bolt.items(BUCKET)), None)}),
        )
    tree = list(bolt.tree(root))
    leaves = [str(head.number) for head, _, _ in tree if head.kind == "leaf"]
    next_leaf: dict[str, str | None] = {**dict(pairwise(leaves)), leaves[-1]: None}
    pages = {
        str(head.number): _build_leaf_frame(bolt, elements, next_leaf[str(head.number)])
        for head, elements, _ in tree
        if head.kind == "leaf"
    }
    # Go from the bottom up, because a branch's keys are the first keys of its children.
    for head, _, children in reversed(tree):
        if head.kind == "branch":
            child_ids = tuple(map(str, children))
            keys = tuple(pages[page_id]["keys"][0] for page_id in child_ids)
            pages[str(head.number)] = Frozen(
                kind="branch", keys=keys, records=(), holes=(), children=child_ids, next=None
            )
    page_order = [str(head.number) for head, _, _ in tree]
    return Frozen(
        root=str(root),
        first=leaves[0],
        pages=Frozen({page_id: pages[page_id] for page_id in page_order}),
    )


def _build_leaf_frame(bolt: Bolt, elements: list[Element], next_leaf: str | None) -> Frozen:
    rows = tuple(record_row(*record_of(bolt, element)) for element in elements)
    return Frozen(
        kind="leaf",
        keys=tuple(revision for revision, *_ in rows),
        records=rows,
        holes=(),
        children=(),
        next=next_leaf,
    )
