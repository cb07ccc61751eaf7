"""The state of a store as a frozen value, node by node and page by page, which traces store and
views draw.

A frame contains only strings and numbers, so you can save it, compare it, and also create it from a
real member's directory. IDs of nodes and pages are strings, and so are revisions such as "4.1".
Unchanged branches are the same objects as in the previous frame.
"""

from bisect import bisect_left, insort
from collections.abc import Mapping
from typing import Annotated, Any, TypedDict

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.bptree import PageView
from k8sedu.etcd.store.btree import Node
from k8sedu.etcd.store.keyindex import KeyIndex
from k8sedu.etcd.store.mvcc import Store
from k8sedu.trace import Frozen

EMPTY = Frozen()
type Generations = tuple[tuple[str, ...], ...]
"""The revisions of a key, one row per generation; "t" marks a tombstone: (("2", "3t"), ("5",))."""
type RecordRow = tuple[str, str, str, bool, int]
"""Revision, key, value, whether the record is a tombstone, lease."""


class IndexNodeFrame(TypedDict):
    """A node of the index."""

    keys: tuple[str, ...]
    lives: Annotated[tuple[Generations, ...], "for each key"]
    children: tuple[str, ...]


class IndexFrame(TypedDict):
    """The B-tree in memory, with its nodes by ID."""

    root: str
    nodes: Mapping[str, IndexNodeFrame]


class PageFrame(TypedDict):
    """A page of the backend."""

    kind: str
    keys: tuple[str, ...]
    records: tuple[RecordRow, ...]
    holes: tuple[str, ...]
    children: tuple[str, ...]
    next: str | None


class BackendFrame(TypedDict):
    """The B+ tree on disk, with its pages by ID."""

    root: str
    first: Annotated[str, "the first leaf"]
    pages: Mapping[str, PageFrame]


class KeyFrame(TypedDict):
    """A key that exists or has a history."""

    lives: Generations
    value: str | None
    create_revision: int
    mod_revision: int
    version: int
    lease: int


class StoreFrame(TypedDict):
    """A store: its two trees and its keys."""

    revision: int
    compact_revision: int
    index: IndexFrame
    pages: BackendFrame
    keys: Mapping[str, KeyFrame]


def readable(raw: bytes) -> str:
    r"""Decode bytes for display: UTF-8, with escapes for invalid bytes.

    >>> readable("键".encode()), readable(b"a\xff")
    ('键', 'a\\xff')
    """
    return raw.decode("utf-8", "backslashreplace")


def store_frame(store: Store, before: Frozen = EMPTY) -> Frozen:
    """Build the frame of a store; unchanged parts are shared with the frame `before`.
    O(records).
    """
    index = _build_index_frame(store, before.get("index", EMPTY))
    pages = _build_pages_frame(store, before.get("pages", EMPTY))
    keys = {readable(key): _build_key_frame(store, history) for key, history in store.index.items()}
    frame = Frozen(
        revision=store.revision,
        compact_revision=store.compact_revision,
        index=index,
        pages=pages,
        keys=Frozen(keys),
    )
    return reuse_equal_parts(frame, before)  # type: ignore[no-any-return]  # shared returns the same type


def written_frame(store: Store, before: Frozen) -> Frozen:
    """Build the frame of a store that has made one revision since the frame `before`.

    The result equals that of `store_frame`, but only the nodes and pages on the paths of the new
    records are read. A traced index must still have the events of this revision.
    """
    keys = list(dict.fromkeys(kv.key for _, kv in store.news))
    key_frames = _update_key_frames(store, keys, before["keys"])
    return before.evolve(
        revision=store.revision,
        index=_update_index_frame(store, keys, key_frames, before["index"]),
        pages=_update_pages_frame(store, before["pages"]),
        keys=key_frames,
    )


def _update_index_frame(
    store: Store, keys: list[bytes], key_frames: Frozen, before: Frozen
) -> Frozen:
    nodes = before["nodes"]
    holders = [_find_node_with_key(store.index.root, key) for key in keys]
    if store.index.events == []:  # the index is traced, and its shape has not changed
        changed = {str(node.id): _build_node_frame(node, key_frames) for node in holders}
        return before.evolve(nodes=Frozen(nodes | changed))
    touched = {node.id for node in holders}
    if store.index.events is None:
        # Without events, a split shows in the keys of the nodes that took part in it.
        touched.update(node.id for node in store.index.nodes() if _is_reshaped(node, nodes))
    else:
        touched.update(node_id for event in store.index.events for node_id in event.nodes)
        touched.update(node_id for key in keys for node_id in store.index.path(key))
    all_nodes = {
        str(node.id): _build_node_frame(node, key_frames)
        if node.id in touched
        else nodes[str(node.id)]
        for node in store.index.nodes()
    }
    return Frozen(root=str(store.index.root.id), nodes=Frozen(all_nodes))


def _is_reshaped(node: Node[bytes, KeyIndex], before: Frozen) -> bool:
    old = before.get(str(node.id))
    return old is None or old["keys"] != tuple(map(readable, node.keys))


def _find_node_with_key(node: Node[bytes, KeyIndex], key: bytes) -> Node[bytes, KeyIndex]:
    while key not in node.keys:
        node = node.children[bisect_left(node.keys, key)]
    return node


def _update_pages_frame(store: Store, before: Frozen) -> Frozen:
    # The page that was the last one has a new neighbor if it was full.
    revisions = [Revision(store.revision, -1), *(revision for revision, _ in store.news)]
    views = {view.id: view for revision in revisions for view in store.backend.pages_to(revision)}
    pages = dict(before["pages"])
    for page_id, view in views.items():
        pages[str(page_id)] = reuse_equal_parts(
            _build_page_frame(store, view), pages.get(str(page_id))
        )
    root = str(store.backend.root.id)
    if len(pages) > len(before["pages"]):
        names = [root]
        for name in names:  # level by level: the list grows while it is read
            names += pages[name]["children"]
        pages = {name: pages[name] for name in names}
    return before.evolve(root=root, pages=Frozen(pages))


def _update_key_frames(store: Store, keys: list[bytes], before: Frozen) -> Frozen:
    changed = {readable(key): _build_key_frame(store, store.index.get(key)) for key in keys}
    new = [name for name in changed if name not in before]
    frames = before | changed
    if not new:
        return Frozen(frames)
    names = list(before)
    for name in new:
        insort(names, name)
    return Frozen(zip(names, map(frames.get, names), strict=True))


def reuse_equal_parts(new: Any, old: Any) -> Any:
    """Return the new value, but with the old objects wherever parts are equal; O(size of the new
    value).

    >>> old = Frozen(a=Frozen(x=1), b=2)
    >>> reuse_equal_parts(Frozen(a=Frozen(x=1), b=3), old)["a"] is old["a"]
    True
    """
    if new == old and type(new) is type(old):
        return old
    if isinstance(new, Frozen) and isinstance(old, Frozen):
        return Frozen(
            {name: reuse_equal_parts(value, old.get(name)) for name, value in new.items()}
        )
    return new


def _build_index_frame(store: Store, before: Frozen) -> Frozen:
    nodes = Frozen({str(node.id): _build_node_frame(node) for node in store.index.nodes()})
    return reuse_equal_parts(Frozen(root=str(store.index.root.id), nodes=nodes), before)  # type: ignore[no-any-return]  # shared returns the same type


def _build_node_frame(node: Node[bytes, KeyIndex], key_frames: Frozen = EMPTY) -> Frozen:
    """Build the frame of a node. Generations that `key_frames` has are not formatted again."""
    names = tuple(map(readable, node.keys))
    generations = tuple(
        key_frames[name]["lives"] if name in key_frames else tuple(history.generation_texts())
        for name, history in zip(names, node.values, strict=True)
    )
    children = tuple(str(child.id) for child in node.children)
    return Frozen(keys=names, lives=generations, children=children)


def _build_pages_frame(store: Store, before: Frozen) -> Frozen:
    views = list(store.backend.pages())
    first = next(str(view.id) for view in views if view.kind == "leaf")
    pages = Frozen({str(view.id): _build_page_frame(store, view) for view in views})
    return reuse_equal_parts(Frozen(root=str(views[0].id), first=first, pages=pages), before)  # type: ignore[no-any-return]  # shared returns the same type


def _build_page_frame(store: Store, view: PageView) -> Frozen:
    records: tuple[RecordRow, ...] = ()
    if view.kind == "leaf":
        records = tuple(record_row(revision, store.backend.get(revision)) for revision in view.keys)
    next_page = None if view.next is None else str(view.next)
    return Frozen(
        kind=view.kind,
        keys=tuple(map(str, view.keys)),
        records=records,
        holes=tuple(map(str, view.holes)),
        children=tuple(map(str, view.children)),
        next=next_page,
    )


def record_row(revision: Revision, kv: KeyValue | None) -> RecordRow:
    """Convert a record to a row: revision, key, value, whether it is a tombstone, lease."""
    assert kv is not None, f"a page lists {revision} but does not contain it"
    return str(revision), readable(kv.key), readable(kv.value), not kv.version, kv.lease


def _build_key_frame(store: Store, history: KeyIndex) -> Frozen:
    kv = store.get(history.key)
    value = readable(kv.value) if kv else None
    if kv is None:  # a deleted key has only the revision of its tombstone
        kv = KeyValue(history.key, mod_revision=history.modified.main)
    return Frozen(
        lives=tuple(history.generation_texts()),
        value=value,
        create_revision=kv.create_revision,
        mod_revision=kv.mod_revision,
        version=kv.version,
        lease=kv.lease,
    )
