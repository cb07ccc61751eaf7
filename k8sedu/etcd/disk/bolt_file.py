"""Write a database file in etcd's format, so that `etcdctl snapshot save` works with the model.

The whole file is written at once, which is much simpler than in bbolt: pages are filled from left
to right, branches are built above them, and both meta pages point to the same root. A real etcd can
restore the file, and `k8sedu etcd inspect` can read it.

Source: bbolt 1.3, page.go, node.go (write), tx.go (Commit); etcd 3.5, server/storage/schema (the
buckets).
Left out: updating an existing file.
"""

from __future__ import annotations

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
MOST_ELEMENTS = 0xFFFF
Pair = tuple[bytes, bytes]


class BoltFile:
    """A database file under construction.

    >>> from k8sedu.etcd.disk.bolt import Bolt
    >>> data = write_database({b"key": [(b"a", b"1"), (b"b", b"2" * 9000)], b"meta": []})
    >>> found = Bolt(data)
    >>> (
    ...     [(each.key, len(each.value)) for each in found.items("key")],
    ...     list(found.items("meta")),
    ...     len(data) % PAGE_BYTES,
    ... )
    ([(b'a', 1), (b'b', 9000)], [], 0)
    """

    def __init__(self) -> None:
        self.pages: list[bytes] = [b"", b"", _page(2, FREELIST, 0, b"")]
        """The meta pages come first, and are written last."""

    def tree(self, pairs: Iterable[Pair], *, is_bucket: bool = False) -> int:
        """Write a tree, and return its root page."""
        level = []
        for chunk in _chunks(pairs):
            number = self._add(LEAF, _leaf(chunk, is_bucket=is_bucket), len(chunk))
            level.append((chunk[0][0] if chunk else b"", number))
        while len(level) > 1:
            groups = [level[start : start + 64] for start in range(0, len(level), 64)]
            level = [
                (group[0][0], self._add(BRANCH, _branch(group), len(group))) for group in groups
            ]
        return level[0][1]

    def _add(self, kind: int, body: bytes, count: int) -> int:
        number = len(self.pages)
        data = _page(number, kind, count, body)
        self.pages += [
            data[start : start + PAGE_BYTES] for start in range(0, len(data), PAGE_BYTES)
        ]
        return number

    def finish(self, root: int) -> bytes:
        """Return the whole file."""
        for number in (0, 1):
            form = META_FORM.pack(
                MAGIC, VERSION, PAGE_BYTES, 0, root, 0, 2, len(self.pages), number, 0
            )
            form = form[:-8] + fnv1a(form[:-8]).to_bytes(8, "little")
            self.pages[number] = _page(number, META, 0, form)
        return b"".join(self.pages)


def write_database(buckets: dict[bytes, Iterable[Pair]]) -> bytes:
    """Return a database with these buckets, each with its keys in order."""
    file = BoltFile()
    roots = [(name, BUCKET.pack(file.tree(pairs), 0)) for name, pairs in sorted(buckets.items())]
    return file.finish(file.tree(roots, is_bucket=True))


def _chunks(pairs: Iterable[Pair]) -> list[list[Pair]]:
    """Divide pairs into chunks that fill a page; a long value gets pages of its own."""
    chunks: list[list[Pair]] = [[]]
    size = HEADER.size
    for key, value in pairs:
        needed = LEAF_ELEMENT.size + len(key) + len(value)
        if chunks[-1] and (size + needed > PAGE_BYTES or len(chunks[-1]) == MOST_ELEMENTS):
            chunks.append([])
            size = HEADER.size
        chunks[-1].append((key, value))
        size += needed
    return chunks


def _leaf(pairs: Sequence[Pair], *, is_bucket: bool) -> bytes:
    elements = bytearray()
    data = bytearray()
    for place, (key, value) in enumerate(pairs):
        position = (len(pairs) - place) * LEAF_ELEMENT.size + len(
            data
        )  # counted from the element itself
        elements += LEAF_ELEMENT.pack(int(is_bucket), position, len(key), len(value))
        data += key + value
    return bytes(elements + data)


def _branch(children: Sequence[tuple[bytes, int]]) -> bytes:
    elements = bytearray()
    data = bytearray()
    for place, (key, number) in enumerate(children):
        elements += BRANCH_ELEMENT.pack(
            (len(children) - place) * BRANCH_ELEMENT.size + len(data), len(key), number
        )
        data += key
    return bytes(elements + data)


def _page(number: int, kind: int, count: int, body: bytes) -> bytes:
    """Return a page, or several if the body is long, padded with zeros."""
    further = (HEADER.size + len(body) - 1) // PAGE_BYTES
    return (HEADER.pack(number, kind, count, further) + body).ljust(
        (further + 1) * PAGE_BYTES, b"\0"
    )
