"""The size of the database file around the requests that are expected to shrink it."""

from math import ceil
from typing import NamedTuple

from k8sedu.etcd.frames import StoreFrame
from k8sedu.etcd.store.file_size import HEADER_BYTES, PAGE_BYTES, RECORD_BYTES
from k8sedu.language import Words, say

SIZE_VERBS = ("delete", "compact", "defrag")


class FileSize(NamedTuple):
    """The size of the file before and after a request, and how much of it is free then."""

    before_kib: int = 0
    after_kib: int = 0
    free_kib: int = 0

    def measure(self, verb: str, *, before: StoreFrame, after: StoreFrame) -> FileSize:
        """Return the size around the next request. Only `defrag` gives free pages back."""
        before_kib = max(self.after_kib, _used_kib(before))
        used_kib = _used_kib(after)
        after_kib = used_kib if verb == "defrag" else max(before_kib, used_kib)
        return FileSize(before_kib, after_kib, after_kib - used_kib)

    @property
    def label(self) -> Words:
        """The note below the backend."""
        size = say("file stays {a} KiB", "文件仍是 {a} KiB", a=self.after_kib)
        if self.before_kib != self.after_kib:
            size = say(
                "file {b} → {a} KiB", "文件 {b} → {a} KiB", b=self.before_kib, a=self.after_kib
            )
        if not self.free_kib:
            return size
        return say("{s}, {f} KiB free", "{s}，空闲 {f} KiB", s=size, f=self.free_kib)

    def describe_defrag(self) -> tuple[Words, Words]:
        """Return the title and the caption of a defragmentation."""
        title = Words("Defragmentation finds no free page", "碎片整理没有找到空闲页")
        if self.after_kib < self.before_kib:
            title = Words(
                f"Defragmentation shrinks the file from {self.before_kib} to {self.after_kib} KiB",
                f"碎片整理把文件从 {self.before_kib} KiB 缩小到 {self.after_kib} KiB",
            )
        return title, Words(
            "A delete adds records, compaction frees pages, and only defrag gives them back.",
            "删除会增加记录，压缩会腾出页，只有碎片整理才把空间还回去。",
        )


def _used_kib(frame: StoreFrame) -> int:
    """Count the pages of a frame as `file_size.used_bytes` counts those of a store."""
    pages = 0
    for page in frame["pages"]["pages"].values():
        payloads = (f"{key}{value}".encode() for _, key, value, *_ in page["records"])
        sizes = (RECORD_BYTES + len(payload) for payload in payloads)
        pages += ceil((HEADER_BYTES + sum(sizes)) / PAGE_BYTES)
    return pages * PAGE_BYTES // 1024
