"""The write-ahead log in a folder: segments, `fsync`, and repair after a crash.

After `save` returns, the data survives a power failure. Two techniques are needed for that. A new
segment is written to a temporary file and then renamed, so that it exists with its beginning or not
at all. After a rename, the folder itself is flushed too, because file names are also data.

`wal` defines the format; this module only handles files. The format is etcd's own, so the model can
read the directory of a real member, and vice versa. As in etcd, only the owner can read the files,
because they contain every value, including Secrets.

Source: etcd 3.5, server/storage/wal/wal.go (Create, Open, Save, cut), repair.go, filepipeline.go.
Left out: preallocated files; the lock against other processes, which is in `memberdir`.
"""

import os
import re
from collections.abc import Sequence
from itertools import pairwise, takewhile
from pathlib import Path
from typing import BinaryIO, NamedTuple

from k8sedu.etcd.disk.schema import LogEntry, LogState, MarkedSnapshot
from k8sedu.etcd.disk.wal import SEGMENT_BYTES, Contents, Encoder, Torn, WalError, must_sync, read
from k8sedu.host.operating_system import (
    make_private_folder,
    open_private,
    replace_file,
    restrict_to_owner,
    try_remove,
)
from k8sedu.host.operating_system import sync_folder as sync_folder  # noqa: PLC0414 (a public name here)

_SEGMENT_NAME = re.compile(r"([0-9a-f]{16})-([0-9a-f]{16})\.wal")
"""`SEQUENCE-FIRST_INDEX.wal`, with both numbers in hexadecimal."""


class Segment(NamedTuple):
    """One file of the log: its number, and the index of its first entry."""

    sequence: int
    first_index: int
    path: Path


def segments(folder: Path) -> list[Segment]:
    """Return the segments of a log, oldest first.

    Raises:
        WalError: the folder has no segments, or one is missing in the middle.
    """
    matches = ((path, _SEGMENT_NAME.fullmatch(path.name)) for path in sorted(folder.glob("*.wal")))
    files = [
        Segment(int(match[1], 16), int(match[2], 16), path) for path, match in matches if match
    ]
    if not files:
        raise WalError(
            f"{folder}: found no log segments (files such as"
            " 0000000000000000-0000000000000000.wal)."
        )
    for number, segment in enumerate(files, start=files[0].sequence):
        if segment.sequence != number:
            raise WalError(
                f"{folder}: found segment {segment.path.name}, expected a name that starts with"
                f" {number:016x}."
            )
    return files


def read_folder(folder: Path, *, after_index: int = 0) -> Contents:
    """Read the log of a folder without changing anything.

    Segments with only entries up to `after_index` are not read.

    Raises:
        WalError: the log is damaged or incomplete.
        OSError: the folder cannot be read.
    """
    all_segments = segments(folder)
    if all_segments[0].first_index > after_index + 1:
        raise WalError(
            f"{folder}: the log begins at entry {all_segments[0].first_index}, expected {after_index + 1}"
            " or earlier."
        )
    # Start with the segment that has the entry `after_index`, or else with the oldest one.
    first = max(
        position
        for position, segment in enumerate(all_segments)
        if position == 0 or segment.first_index <= after_index
    )
    files = [(segment.path.name, segment.path.read_bytes()) for segment in all_segments[first:]]
    return read(
        files, after_index=after_index, last_index=max(all_segments[first].first_index - 1, 0)
    )


class WalFolder:
    """The log of one member, open for writing.

    Use `create` for a new member and `open` after a restart.
    """

    def __init__(
        self,
        folder: Path,
        encoder: Encoder,
        file: BinaryIO,
        *,
        sequence: int,
        last_index: int,
        segment_bytes: int,
    ) -> None:
        self.folder = folder
        self.encoder = encoder
        self.segment_bytes = segment_bytes
        self._file = file
        self._sequence = sequence
        self._last_index = last_index

    @classmethod
    def create(
        cls, folder: Path, *, metadata: bytes = b"", segment_bytes: int = SEGMENT_BYTES
    ) -> WalFolder:
        """Create a new log.

        Raises:
            WalError: a log already exists.
        """
        make_private_folder(folder)
        if any(folder.glob("*.wal")):
            raise WalError(f"{folder}: the folder already contains a log.")
        restrict_to_owner(folder)
        encoder = Encoder()
        file = _create_segment(folder, sequence=0, first_index=0, data=encoder.start(metadata))
        return cls(folder, encoder, file, sequence=0, last_index=0, segment_bytes=segment_bytes)

    @classmethod
    def open(
        cls, folder: Path, *, after_index: int = 0, segment_bytes: int = SEGMENT_BYTES
    ) -> tuple[WalFolder, Contents]:
        """Continue a log after a restart; a torn tail is removed first.

        Raises:
            WalError: the log is damaged or incomplete.
        """
        contents = read_folder(folder, after_index=after_index)
        restrict_to_owner(folder)
        last_segment = segments(folder)[-1]
        intact_bytes = sum(
            record.size_bytes
            for record in contents.records
            if record.segment == last_segment.path.name
        )
        # Zeros after the last record, as in a file that etcd has preallocated, must go, too.
        if contents.torn is not None or last_segment.path.stat().st_size != intact_bytes:
            _truncate_torn_tail(
                last_segment.path, contents.torn or Torn(last_segment.path.name, intact_bytes)
            )
        encoder = Encoder(contents.crc)
        encoder.metadata = contents.metadata
        encoder.state = contents.hard_state
        last_index = contents.entries[-1].Index if contents.entries else after_index
        file = last_segment.path.open("ab")
        wal = cls(
            folder,
            encoder,
            file,
            sequence=last_segment.sequence,
            last_index=last_index,
            segment_bytes=segment_bytes,
        )
        return wal, contents

    def save(self, entries: Sequence[LogEntry] = (), state: LogState | None = None) -> None:
        """Write the output of a Raft node; after this method returns, the data survives a crash.

        Raises:
            OSError: the write failed, so nothing may be acknowledged.
        """
        previous_state = self.encoder.state
        self._file.write(self.encoder.save(entries, state))
        if entries:
            self._last_index = entries[-1].Index
        self._flush_file(sync=must_sync(previous_state, self.encoder.state, entries=len(entries)))
        if self._file.tell() > self.segment_bytes:
            self.cut()

    def mark(self, marked: MarkedSnapshot) -> None:
        """Record that a snapshot is on disk; a snapshot from a leader can be ahead of the log."""
        self._last_index = max(self._last_index, marked.index)
        self._file.write(self.encoder.snapshot(marked))
        self._flush_file(sync=True)

    def sync(self) -> None:
        """Flush data that was written without a flush, such as a commit index."""
        self._flush_file(sync=True)

    def cut(self) -> None:
        """Start a new segment."""
        self._flush_file(sync=True)
        self._file.close()
        self._sequence += 1
        self._file = _create_segment(
            self.folder,
            sequence=self._sequence,
            first_index=self._last_index + 1,
            data=self.encoder.cut(),
        )

    def drop_before(self, index: int, *, keep: int = 0) -> tuple[str, ...]:
        """Delete segments with only entries before an index, oldest first, while there are more
        than `keep`.

        Returns:
            The names of the deleted segments.
        """
        all_segments = segments(self.folder)
        obsolete = [
            segment
            for segment, successor in pairwise(all_segments)
            if successor.first_index <= index
        ]
        surplus = max(len(all_segments) - keep, 0)
        removable = obsolete[:surplus]
        # If one segment must stay, the later ones stay too, or the log would have a gap.
        return tuple(
            path.name for path in takewhile(try_remove, (segment.path for segment in removable))
        )

    def close(self) -> None:
        """Flush and close the file."""
        self._flush_file(sync=True)
        self._file.close()

    def _flush_file(self, *, sync: bool) -> None:
        self._file.flush()
        if sync:
            os.fsync(self._file.fileno())


def _create_segment(folder: Path, *, sequence: int, first_index: int, data: bytes) -> BinaryIO:
    """Write the beginning of a segment to a temporary file, flush it, and rename it."""
    path = folder / f"{sequence:016x}-{first_index:016x}.wal"
    temporary_path = path.with_suffix(".wal.tmp")
    with open_private(temporary_path) as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
    replace_file(temporary_path, path)
    sync_folder(folder)
    return path.open("ab")


def _truncate_torn_tail(path: Path, torn: Torn) -> None:
    with path.open("r+b") as file:
        file.truncate(torn.offset)
        file.flush()
        os.fsync(file.fileno())
