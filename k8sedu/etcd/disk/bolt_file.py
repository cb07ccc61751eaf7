"""Write a database file in etcd's format, so that `etcdctl snapshot save` works with the model.

The whole file is written at once, which is much simpler than in bbolt: pages are filled from left
to right, branches are built above them, and both meta pages point to the same root. A real etcd can
restore the file, and `k8sedu etcd inspect` can read it.

Source: bbolt 1.3, page.go, node.go (write), tx.go (Commit); etcd 3.5, server/storage/schema (the
buckets).
Left out: updating an existing file.
"""

from collections.abc import Iterable, Sequence

from k8sedu.etcd.disk.bolt import (
    BRANCH,
    BRANCH_ELEMENT,
    BUCKET,
    FREELIST,
    HEADER,
    LEAF,
    LEAF_ELEMENT,
    MAGIC,
    META,
    META_FORM,
    VERSION,
    fnv1a,
)

PAGE_BYTES = 4096
MAX_ELEMENTS = 0xFFFF
_CHILDREN_PER_BRANCH = 64
_FREELIST_PAGE = 2
type Pair = tuple[bytes, bytes]


class BoltFile:
    """A database file under construction.

    >>> from k8sedu.etcd.disk.bolt import Bolt
    >>> data = write_database({b"key": [(b"a", b"1"), (b"b", b"2" * 9000)], b"meta": []})
    >>> bolt = Bolt(data)
    >>> (
    ...     [(element.key, len(element.value)) for element in bolt.items("key")],
    ...     list(bolt.items("meta")),
    ...     len(data) % PAGE_BYTES,
    ... )
    ([(b'a', 1), (b'b', 9000)], [], 0)
    """

    def __init__(self) -> None:
        self.pages: list[bytes] = [b"", b"", _encode_page(_FREELIST_PAGE, FREELIST, 0, b"")]
        """The meta pages come first, and are written last."""

    def tree(self, pairs: Iterable[Pair], *, is_bucket: bool = False) -> int:
        """Write a tree, and return its root page."""
        level = []  # the first key and the number of each page on one level of the tree
        for chunk in _split_into_pages(pairs):
            number = self._add_page(LEAF, _encode_leaf(chunk, is_bucket=is_bucket), len(chunk))
            first_key = chunk[0][0] if chunk else b""
            level.append((first_key, number))
        while len(level) > 1:
            level = [
                self._add_branch(level[start : start + _CHILDREN_PER_BRANCH])
                for start in range(0, len(level), _CHILDREN_PER_BRANCH)
            ]
        _, root = level[0]
        return root

    def _add_branch(self, children: Sequence[tuple[bytes, int]]) -> tuple[bytes, int]:
        """Write a branch page, and return its first key and its number."""
        first_key, _ = children[0]
        return first_key, self._add_page(BRANCH, _encode_branch(children), len(children))

    def _add_page(self, kind: int, body: bytes, count: int) -> int:
        number = len(self.pages)
        data = _encode_page(number, kind, count, body)
        self.pages += [
            data[start : start + PAGE_BYTES] for start in range(0, len(data), PAGE_BYTES)
        ]
        return number

    def finish(self, root: int) -> bytes:
        """Return the whole file."""
        for number in (0, 1):
            meta = META_FORM.pack(
                MAGIC, VERSION, PAGE_BYTES, 0, root, 0, _FREELIST_PAGE, len(self.pages), number, 0
            )
            # The checksum, in the last eight bytes, covers all fields before it.
            meta = meta[:-8] + fnv1a(meta[:-8]).to_bytes(8, "little")
            self.pages[number] = _encode_page(number, META, 0, meta)
        return b"".join(self.pages)


def write_database(buckets: dict[bytes, Iterable[Pair]]) -> bytes:
    """Return a database with these buckets, each with its keys in order."""
    file = BoltFile()
    roots = [(name, BUCKET.pack(file.tree(pairs), 0)) for name, pairs in sorted(buckets.items())]
    return file.finish(file.tree(roots, is_bucket=True))


def _split_into_pages(pairs: Iterable[Pair]) -> list[list[Pair]]:
    """Divide pairs into chunks that fill a page; a long value gets pages of its own."""
    chunks: list[list[Pair]] = [[]]
    size = HEADER.size
    for key, value in pairs:
        needed_bytes = LEAF_ELEMENT.size + len(key) + len(value)
        if chunks[-1] and (size + needed_bytes > PAGE_BYTES or len(chunks[-1]) == MAX_ELEMENTS):
            chunks.append([])
            size = HEADER.size
        chunks[-1].append((key, value))
        size += needed_bytes
    return chunks


def _encode_leaf(pairs: Sequence[Pair], *, is_bucket: bool) -> bytes:
    elements = bytearray()
    data = bytearray()
    for index, (key, value) in enumerate(pairs):
        # The position of the key is counted from the element itself.
        position = (len(pairs) - index) * LEAF_ELEMENT.size + len(data)
        elements += LEAF_ELEMENT.pack(int(is_bucket), position, len(key), len(value))
        data += key + value
    return bytes(elements + data)


def _encode_branch(children: Sequence[tuple[bytes, int]]) -> bytes:
    elements = bytearray()
    data = bytearray()
    for index, (key, number) in enumerate(children):
        position = (len(children) - index) * BRANCH_ELEMENT.size + len(data)
        elements += BRANCH_ELEMENT.pack(position, len(key), number)
        data += key
    return bytes(elements + data)


def _encode_page(number: int, kind: int, count: int, body: bytes) -> bytes:
    """Return a page, or several if the body is long, padded with zeros."""
    overflow_pages = (HEADER.size + len(body) - 1) // PAGE_BYTES
    header = HEADER.pack(number, kind, count, overflow_pages)
    return (header + body).ljust((overflow_pages + 1) * PAGE_BYTES, b"\0")
