"""The space that the records of a backend need in the database file.

The tree counts records, so that its splits are easy to see, but a page in the file has a size in
bytes. A leaf whose records do not fit continues in overflow pages, as in bbolt.

Source: bbolt, page.go and node.go (size); etcd 3.5, server/storage/mvcc/revision.go.
Left out: etcd's other buckets, and the copies of pages that each commit makes. A real file is
therefore somewhat larger.
"""

from math import ceil

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.store.bptree import BPlusTree, Page

PAGE_BYTES = 4_096
"""Size of a page in the tree, as in bbolt."""
HEADER_BYTES = 16
RECORD_BYTES = 48
"""Size of a record without its key and value: its entry in the page, its revision and its numbers.
"""


def used_bytes(backend: BPlusTree[KeyValue]) -> int:
    """Return the size of all pages that are in use; O(records).

    >>> from k8sedu.etcd.revision import Revision
    >>> backend = BPlusTree()
    >>> backend.append(Revision(2), KeyValue(b"big", value=bytes(10_000)))
    >>> used_bytes(backend)
    12288
    """
    return _count_pages(backend.root) * PAGE_BYTES


def _count_pages(page: Page[KeyValue]) -> int:
    """Count the pages of a subtree, including overflow pages."""
    if not page.is_leaf:
        return 1 + sum(map(_count_pages, page.items))
    size_bytes = HEADER_BYTES + sum(RECORD_BYTES + len(kv.key) + len(kv.value) for kv in page.items)
    return ceil(size_bytes / PAGE_BYTES)
