"""bbolt: the file format of the second tree, read page by page from a real etcd's database.

The file consists of pages of equal size. Two of them are meta pages, which bbolt writes
alternately. Each contains a checksum and the root of the tree after one transaction; the newer
valid one applies. Pages in use are never overwritten: a change writes new pages and then a new meta
page, so a crash leaves the old tree intact. Branch pages point to leaf pages. A leaf contains keys
with values, or with buckets, each of which is a separate tree; a small bucket is stored inline in
the leaf that names it.

So a file contains more than the current tree: free pages, and stale copies of older trees.
`page_map` returns the use of each page.

Source: bbolt 1.3, page.go, bucket.go, db.go (meta, mmap), freelist.go.
Left out: writing.
"""

import struct
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import plural

BRANCH = 0x01
LEAF = 0x02
META = 0x04
FREELIST = 0x10
KINDS = {BRANCH: "branch", LEAF: "leaf", META: "meta", FREELIST: "freelist"}
MAGIC = 0xED0CDAED
VERSION = 2
HEADER = struct.Struct("<QHHI")
"""Page header: its number, flags, number of elements, and number of overflow pages."""
META_FORM = struct.Struct("<IIIIQQQQQQ")
"""magic, version, page size, flags, root page, root sequence, freelist page, high water,
transaction, checksum.
"""
LEAF_ELEMENT = struct.Struct("<IIII")
"""flags (1 for a bucket), offset of the key and value from the start of this element, and their
sizes.
"""
BRANCH_ELEMENT = struct.Struct("<IIQ")
BUCKET = struct.Struct("<QQ")
"""Root page (0 if the bucket is inline) and sequence."""
NO_FREELIST = 2**64 - 1
"""The freelist is not stored; the reader determines the pages in use."""
PAGE_BYTES_MIN = 512


class BoltError(K8sEduError, ValueError):
    """The file is not a database, or is damaged; the message names the page and the offset."""


class Meta(NamedTuple):
    """A meta page."""

    page: int
    page_bytes: int
    root: int
    freelist: int
    high_water: int
    """Number of the first page that was never used."""
    transaction: int


class PageHead(NamedTuple):
    """The header of a page."""

    number: int
    kind: str
    count: int  # type: ignore[assignment]  # hides a tuple method that is not used
    overflow: int


class Element(NamedTuple):
    """A key in a leaf with its value; the value of a bucket is its root page and its inline
    data.
    """

    key: bytes
    value: bytes
    is_bucket: bool
    page: int


class PageUse(NamedTuple):
    """The use of a page: `meta`, `freelist`, `branch`, `leaf`, `overflow` of the page before, or
    `free` (perhaps with a stale copy).
    """

    number: int
    use: str
    owner: str
    """The bucket to which the page belongs; empty for the root, meta pages and free pages."""
    elements: int
    stale: str
    """The previous use of a free page."""


def fnv1a(data: bytes) -> int:
    """Compute the checksum of meta pages, FNV-1a with 64 bits.

    >>> hex(fnv1a(b""))
    '0xcbf29ce484222325'
    """
    value = 0xCBF29CE484222325
    for byte in data:
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return value


class Bolt:
    """A database file, opened read-only.

    Args:
        data: the whole file.
        name: the name of the file in error messages.

    Raises:
        BoltError: neither meta page is valid.
    """

    def __init__(self, data: bytes, *, name: str = "db") -> None:
        self.data = data
        self.name = name
        self.metas = tuple(self._read_metas())
        if not self.metas:
            raise BoltError(
                f"{name}: not a bbolt database: no valid meta page in {plural(len(data), 'byte')}."
            )
        self.meta = max(self.metas, key=lambda meta: meta.transaction)
        self.page_bytes = self.meta.page_bytes

    def _read_metas(self) -> Iterator[Meta]:
        """Return the valid meta pages. The position of the second one depends on the page size,
        which only a meta page contains.
        """
        # Try the usual size first, then each power of two from 512 bytes to 64 KiB.
        for page_bytes in dict.fromkeys((4096, *(1 << shift for shift in range(9, 17)))):
            for number in (0, 1):
                meta = self._meta_at(number, number * page_bytes)
                if meta is not None and (number == 0 or meta.page_bytes == page_bytes):
                    yield meta
            if self._meta_at(1, page_bytes) is not None:
                return

    def _meta_at(self, number: int, offset: int) -> Meta | None:
        packed = self.data[offset + HEADER.size : offset + HEADER.size + META_FORM.size]
        if len(packed) < META_FORM.size:
            return None
        magic, version, page_bytes, _, root, _, freelist, high_water, transaction, checksum = (
            META_FORM.unpack(packed)
        )
        is_power_of_two = not page_bytes & (page_bytes - 1)
        has_valid_size = page_bytes >= PAGE_BYTES_MIN and is_power_of_two
        if (magic, version) != (MAGIC, VERSION) or not has_valid_size:
            return None
        # The checksum, in the last eight bytes, covers all fields before it.
        if fnv1a(packed[:-8]) != checksum:
            return None
        return Meta(
            page=number,
            page_bytes=page_bytes,
            root=root,
            freelist=freelist,
            high_water=high_water,
            transaction=transaction,
        )

    # -- pages -------------------------------------------------------------------------------------

    def head(self, number: int) -> PageHead:
        """Return the header of a page.

        Raises:
            BoltError: the page does not exist, or has a different number.
        """
        offset = number * self.page_bytes
        if not 0 <= number < self.meta.high_water or offset + self.page_bytes > len(self.data):
            raise BoltError(
                f"{self.name}: page {number} is out of range: the file has {self._count_pages()} pages."
            )
        stored_number, flags, count, overflow = HEADER.unpack_from(self.data, offset)
        if stored_number != number or flags not in KINDS or overflow > self.meta.high_water:
            raise BoltError(
                f"{self.name}, page {number}, offset {offset}: the page is corrupt: its header"
                f" says page {stored_number}, flags {flags:#x}."
            )
        return PageHead(number, KINDS[flags], count, overflow)

    def _count_pages(self) -> int:
        return min(self.meta.high_water, len(self.data) // self.page_bytes)

    def _bytes_of(self, head: PageHead) -> bytes:
        return self.data[
            head.number * self.page_bytes : (head.number + head.overflow + 1) * self.page_bytes
        ]

    def tree(self, root: int) -> Iterator[tuple[PageHead, list[Element], list[int]]]:
        """Yield the pages of a tree from left to right, each with its elements (a leaf) or its
        children (a branch).

        Raises:
            BoltError: a page is damaged, or the tree contains a cycle.
        """
        stack = [root]
        visited = set()
        while stack:
            number = stack.pop()
            if number in visited:
                raise BoltError(
                    f"{self.name}, page {number}: the page appears twice in the same tree."
                )
            visited.add(number)
            head = self.head(number)
            data = self._bytes_of(head)
            if head.kind == "leaf":
                yield head, list(self._read_elements(data, head.count, number)), []
            elif head.kind == "branch":
                children = self._read_children(data, head)
                yield head, [], children
                stack.extend(reversed(children))
            else:
                raise BoltError(
                    f"{self.name}, page {number}: got a {head.kind} page in a tree, expected a"
                    " branch or a leaf."
                )

    def _read_children(self, data: bytes, head: PageHead) -> list[int]:
        end = HEADER.size + head.count * BRANCH_ELEMENT.size
        if not head.count or end > len(data):
            raise BoltError(
                f"{self.name}, page {head.number}: found {head.count} children, which do not fit"
                " into the page."
            )
        return [child for _, _, child in BRANCH_ELEMENT.iter_unpack(data[HEADER.size : end])]

    def _read_elements(self, data: bytes, count: int, number: int) -> Iterator[Element]:
        """Return the elements of a leaf, which can be inline."""
        unused_bytes = len(data)
        for index in range(count):
            offset = HEADER.size + index * LEAF_ELEMENT.size
            if offset + LEAF_ELEMENT.size > len(data):
                raise BoltError(
                    f"{self.name}, page {number}, offset {offset}: found {count} elements, which do"
                    " not fit into the page."
                )
            flags, position, key_bytes, value_bytes = LEAF_ELEMENT.unpack_from(data, offset)
            start = offset + position
            end = start + key_bytes + value_bytes
            unused_bytes -= LEAF_ELEMENT.size + key_bytes + value_bytes
            if end > len(data) or unused_bytes < 0:
                raise BoltError(
                    f"{self.name}, page {number}, offset {offset}: an element does not fit into"
                    f" the page (it ends at byte {end} of {len(data)})."
                )
            yield Element(
                data[start : start + key_bytes],
                data[start + key_bytes : end],
                bool(flags & 1),
                number,
            )

    # -- buckets -----------------------------------------------------------------------------------

    def buckets(self) -> dict[str, Element]:
        """Return the buckets of the file by name; etcd has key, meta, lease, members and a few
        more.
        """
        return {
            element.key.decode("utf-8", "backslashreplace"): element
            for element in self._walk_elements(self.meta.root)
            if element.is_bucket
        }

    def items(self, bucket: str) -> Iterator[Element]:
        """Return all keys of a bucket with their values, in order; nothing if the bucket does not
        exist.

        Raises:
            BoltError: a page of the bucket is damaged.
        """
        element = self.buckets().get(bucket)
        if element is None:
            return
        root = self._root_of(element)
        if root:
            yield from self._walk_elements(root)
            return
        inline = element.value[BUCKET.size :]
        if len(inline) < HEADER.size:
            raise BoltError(
                f"{self.name}, page {element.page}: the inline bucket is too short"
                f" ({plural(len(inline), 'byte')})."
            )
        _, _, element_count, _ = HEADER.unpack_from(inline)
        yield from self._read_elements(inline, element_count, element.page)

    def _root_of(self, bucket: Element) -> int:
        if len(bucket.value) < BUCKET.size:
            raise BoltError(
                f"{self.name}, page {bucket.page}: the bucket is too short"
                f" ({plural(len(bucket.value), 'byte')})."
            )
        root: int = BUCKET.unpack_from(bucket.value)[0]
        return root

    def root_of(self, bucket: str) -> int | None:
        """Return the root page of a bucket; None if it is inline or does not exist."""
        element = self.buckets().get(bucket)
        if element is None:
            return None
        return self._root_of(element) or None

    def _walk_elements(self, root: int) -> Iterator[Element]:
        for _, elements, _ in self.tree(root):
            yield from elements

    # -- the whole file ----------------------------------------------------------------------------

    def page_map(self) -> tuple[PageUse, ...]:
        """Return the use of every page in the file.

        Raises:
            BoltError: a page in use is damaged.
        """
        uses = {
            number: PageUse(number, use="meta", owner="", elements=0, stale="") for number in (0, 1)
        }
        if self.meta.freelist != NO_FREELIST:
            self._record_page_use(uses, self.head(self.meta.freelist), "")
        for head, _, _ in self.tree(self.meta.root):
            self._record_page_use(uses, head, "")
        for name in self.buckets():
            root = self.root_of(name)
            if root:
                for head, _, _ in self.tree(root):
                    self._record_page_use(uses, head, name)
        return tuple(
            uses.get(number) or self._describe_free_page(number)
            for number in range(self._count_pages())
        )

    def _record_page_use(self, uses: dict[int, PageUse], head: PageHead, owner: str) -> None:
        uses[head.number] = PageUse(
            head.number, use=head.kind, owner=owner, elements=head.count, stale=""
        )
        for overflow_page in range(head.number + 1, head.number + head.overflow + 1):
            uses[overflow_page] = PageUse(
                number=overflow_page, use="overflow", owner=owner, elements=0, stale=""
            )

    def _describe_free_page(self, number: int) -> PageUse:
        stored_number, flags, count, _ = HEADER.unpack_from(self.data, number * self.page_bytes)
        stale = KINDS.get(flags, "") if stored_number == number else ""
        return PageUse(number, use="free", owner="", elements=count if stale else 0, stale=stale)


class NoDatabase(Bolt):
    """An empty database for the model's members, which keep their state in snapshots."""

    def __init__(self, *, name: str = "db") -> None:
        self.data = b""
        self.name = name
        self.metas = ()
        self.page_bytes = 4096

    def buckets(self) -> dict[str, Element]:
        """Return an empty result."""
        return {}

    def page_map(self) -> tuple[PageUse, ...]:
        """Return an empty result."""
        return ()
