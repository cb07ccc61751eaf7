r"""The format of the write-ahead log, which a member must write to disk before it sends any
message.

The file is a sequence of records, each in a frame: eight bytes with its length (and the number of
zero bytes that pad it to a multiple of eight), then type, checksum and data. The checksum is
cumulative: each one covers the data of all previous records, including earlier segments. So a
removed, replaced or foreign record is always detected.

There are two kinds of damage. A crash during a write leaves a torn tail: the last record of the
last segment is truncated, or some of its sectors are still zero. This record was never
acknowledged, so it is dropped. Anything else means a failing disk, and the log is rejected, because
a missing member does less harm than one with wrong data. etcd's checksum does not cover the type
and length of a record; the reader detects errors in these two fields by checking the structure of
the log.

>>> writer = Encoder()
>>> data = writer.start(b"member 1") + writer.save(
...     (LogEntry(Term=1, Index=1, Data=b"x"),), LogState(term=1, vote=1, commit=0)
... )
>>> contents = read([("0-0.wal", data[:-3])])
>>> contents.entries, contents.hard_state, contents.torn
((LogEntry(Type='EntryNormal', Term=1, Index=1, Data=b'x'),), LogState(term=0, vote=0, commit=0),
Torn(segment='0-0.wal', offset=104))

Source: etcd 3.5, server/storage/wal/{doc,encoder,decoder,wal}.go.
Left out: preallocation of segments; files are in `waldir`.
"""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.disk.schema import (
    ENTRY,
    HARD_STATE,
    MARKED_SNAPSHOT,
    LogEntry,
    LogState,
    MarkedSnapshot,
)
from k8sedu.etcd.wire.crc32c import crc32c
from k8sedu.etcd.wire.protobuf import Field, Message, ProtobufError, decode, encode
from k8sedu.language import plural

METADATA = 1
ENTRY_TYPE = 2
STATE = 3
CRC = 4
SNAPSHOT_TYPE = 5
KINDS = {
    METADATA: "metadata",
    ENTRY_TYPE: "entry",
    STATE: "state",
    CRC: "crc",
    SNAPSHOT_TYPE: "snapshot",
}
"""Record types and their names."""

HEADER_BYTES = 8
SECTOR_BYTES = 512
"""Size of a sector, which a disk writes completely or not at all."""
SEGMENT_BYTES = 64_000_000

# The low seven bytes of a frame's header hold the length. If the frame is padded, the top byte
# holds a flag and the number of padding bytes.
_LENGTH_BITS = 56
_PADDED_FLAG = 0x80
_PADDING_MASK = 0x07
_RECORD_TAGS = (0x08, 0x10, 0x1A)
"""The protobuf tags of a record's type, checksum and data."""


class WalError(K8sEduError, ValueError):
    """The log is damaged; the message names the segment and the offset."""


class Torn(NamedTuple):
    """The position of an interrupted write: everything before this offset in the segment is
    intact.
    """

    segment: str
    offset: int


class Record(NamedTuple):
    """One record and its position."""

    segment: str
    offset: int
    kind: str
    crc: int
    """The checksum of the data of all records up to this one."""
    data: bytes
    size_bytes: int
    """Size of the whole frame, including header and padding."""
    padding_bytes: int


class Contents(NamedTuple):
    """The contents of a log."""

    metadata: bytes
    entries: tuple[LogEntry, ...]
    """Raft's log after the requested snapshot, without entries that a later leader overwrote.
    """
    hard_state: LogState
    snapshots: tuple[MarkedSnapshot, ...]
    records: tuple[Record, ...]
    torn: Torn | None
    crc: int


class _RecordMessage(NamedTuple):
    """A record as a message."""

    type: int = 0
    crc: int = 0
    data: bytes = b""


RECORD = Message(
    _RecordMessage,
    {
        1: Field("type", "int", always=True),
        2: Field("crc", "int", always=True),
        3: Field("data", "bytes"),
    },
)


# -- writing ---------------------------------------------------------------------------------------


def must_sync(before: LogState, after: LogState, *, entries: int) -> bool:
    """Return whether the write must be flushed before messages are sent. A new commit index alone
    needs no flush, since a restarted member learns the index again.
    """
    return bool(entries) or (before.term, before.vote) != (after.term, after.vote)


class Encoder:
    """An encoder for records, which updates the cumulative checksum."""

    def __init__(self, crc: int = 0) -> None:
        self.crc = crc
        self.metadata = b""
        self.state = LogState()

    def start(self, metadata: bytes) -> bytes:
        """Return the beginning of a new log: an initial checksum, the metadata, and an empty
        snapshot.
        """
        self.metadata = metadata
        return (
            self._crc_record() + self.record(METADATA, metadata) + self.snapshot(MarkedSnapshot())
        )

    def save(self, entries: Sequence[LogEntry], state: LogState | None) -> bytes:
        """Encode the output of a Raft node: first the entries, then the state, if it changed."""
        frames = b"".join(self.record(ENTRY_TYPE, encode(ENTRY, entry)) for entry in entries)
        if state is not None:
            self.state = state
            frames += self.record(STATE, encode(HARD_STATE, state))
        return frames

    def snapshot(self, marked: MarkedSnapshot) -> bytes:
        """Encode the record that confirms that a snapshot is on disk."""
        return self.record(SNAPSHOT_TYPE, encode(MARKED_SNAPSHOT, marked))

    def cut(self) -> bytes:
        """Return the beginning of a new segment: it repeats checksum, metadata and state, so that
        older segments can be deleted.
        """
        return (
            self._crc_record()
            + self.record(METADATA, self.metadata)
            + self.record(STATE, encode(HARD_STATE, self.state))
        )

    def record(self, kind: int, data: bytes) -> bytes:
        """Encode one record in its frame."""
        self.crc = crc32c(data, self.crc)
        return frame(encode(RECORD, _RecordMessage(kind, self.crc, data)))

    def _crc_record(self) -> bytes:
        return frame(encode(RECORD, _RecordMessage(CRC, self.crc)))


def frame(payload: bytes) -> bytes:
    """Add the length before a payload, and zeros after it up to a multiple of eight.

    >>> frame(b"abcde").hex(" ")
    '05 00 00 00 00 00 00 83 61 62 63 64 65 00 00 00'
    """
    padding = -len(payload) % HEADER_BYTES
    length = len(payload)
    if padding:
        length |= (_PADDED_FLAG | padding) << _LENGTH_BITS
    return length.to_bytes(8, "little") + payload + b"\0" * padding


# -- reading ---------------------------------------------------------------------------------------


def read(
    segments: Sequence[tuple[str, bytes]], *, after_index: int = 0, last_index: int = 0
) -> Contents:
    """Read a log from its segments, oldest first; entries up to `after_index` are left out, since a
    snapshot contains them.

    `last_index` is the last entry before these segments, which follows from the name of the first
    one.

    Raises:
        WalError: the log is damaged, and not just by an interrupted write.
    """
    reader = _Reader(after_index, last_index)
    torn = None
    for number, (name, data) in enumerate(segments):
        torn = reader.read_segment(name, data, is_last=number == len(segments) - 1)
    return Contents(
        metadata=reader.metadata or b"",
        entries=tuple(reader.entries),
        hard_state=reader.state,
        snapshots=tuple(reader.snapshots),
        records=tuple(reader.records),
        torn=torn,
        crc=reader.crc,
    )


class _Reader:
    """A reader that collects the contents of a log, record by record."""

    def __init__(self, after_index: int, last_index: int) -> None:
        self.after_index = after_index
        self.metadata: bytes | None = None
        self.entries: list[LogEntry] = []
        self.state = LogState()
        self.snapshots: list[MarkedSnapshot] = []
        self.records: list[Record] = []
        self.crc = 0
        self.last_index = last_index
        self.highest_term = 0
        self.term_before = 0
        """Term of the entry `after_index`, if the log still has it."""

    def read_segment(self, name: str, data: bytes, *, is_last: bool) -> Torn | None:
        """Read one segment; if it is torn, return the position."""
        if not data and not is_last:
            raise WalError(f"{name}, offset 0: the segment is empty, but it is not the last one.")
        offset = 0
        while offset < len(data):
            frame = _frame_at(name, data, offset, is_last=is_last)
            if frame is None:
                return None
            if isinstance(frame, Torn):
                return frame
            payload, end, padding = frame
            try:
                message = decode(RECORD, payload)
                # Encoding again reveals damage that decoding tolerates. A CRC record has no data to
                # check; `_add_record` compares its checksum.
                is_intact = encode(RECORD, message) == payload and (
                    message.type == CRC or crc32c(message.data, self.crc) == message.crc
                )
            except ProtobufError:
                is_intact = False
            if not is_intact:
                if is_last and _has_empty_sector(data, offset + HEADER_BYTES, end):
                    return Torn(name, offset)
                raise WalError(
                    f"{name}, offset {offset}: the record is corrupt: its checksum does not match."
                )
            record = Record(
                segment=name,
                offset=offset,
                kind=KINDS.get(message.type, ""),
                crc=message.crc,
                data=message.data,
                size_bytes=end - offset,
                padding_bytes=padding,
            )
            try:
                self._add_record(message, record)
            except ProtobufError as error:
                raise WalError(
                    f"{name}, offset {offset}: the data of a record of kind {record.kind!r} is not"
                    f" valid: {error}"
                ) from None
            offset = end
        return None

    def _add_record(self, message: Any, record: Record) -> None:
        location = f"{record.segment}, offset {record.offset}"
        if message.type not in KINDS:
            raise WalError(f"{location}: found a record of type {message.type}, expected 1 to 5.")
        lacks_metadata = self.metadata is None and message.type not in (CRC, METADATA)
        lacks_initial_crc = not self.records and message.type != CRC
        if lacks_metadata or lacks_initial_crc:
            raise WalError(
                f"{location}: found a record of kind {record.kind!r}, but a log must start with crc"
                " and metadata."
            )
        if message.type == CRC:
            # The first record may continue any checksum, because older segments may be deleted.
            if message.data or (self.records and message.crc != self.crc):
                raise WalError(
                    f"{location}: found a segment that continues checksum {message.crc:08x}, expected"
                    f" {self.crc:08x} and no data."
                )
            self.crc = message.crc
        else:
            self.crc = message.crc
            readers = {
                METADATA: self._read_metadata,
                ENTRY_TYPE: self._read_entry,
                STATE: self._read_state,
                SNAPSHOT_TYPE: self._read_snapshot,
            }
            readers[message.type](message.data, location)
        self.records.append(record)

    def _read_metadata(self, data: bytes, location: str) -> None:
        if self.metadata is not None and data != self.metadata:
            raise WalError(
                f"{location}: the metadata belongs to a different member than in earlier segments."
            )
        self.metadata = data

    def _read_entry(self, data: bytes, location: str) -> None:
        """Add an entry; it replaces an earlier one with the same index and all entries after that,
        which a new leader has overwritten.
        """
        entry = _decode_strictly(ENTRY, data, location)
        # An entry may neither overwrite a committed one nor leave a gap.
        if (
            entry.Index <= self.state.commit
            or entry.Index < 1
            or (self.last_index and entry.Index > self.last_index + 1)
        ):
            expected = f"an index from {self.state.commit + 1} to {self.last_index + 1}"
            raise WalError(f"{location}: found entry {entry.Index}, expected {expected}.")
        # A new leader can send entries of older terms, so terms can decrease in the file, but not
        # in the log. Before that, the file must contain a state with a term that is at least as
        # high as all earlier ones.
        min_term = max(
            self._term_at(entry.Index - 1),
            self.highest_term if self.state.term < self.highest_term else 0,
        )
        if entry.Term < min_term:
            raise WalError(
                f"{location}: found an entry of term {entry.Term} after term {min_term}, expected at"
                f" least {min_term}."
            )
        self.last_index = entry.Index
        self.highest_term = max(self.highest_term, entry.Term)
        if entry.Index == self.after_index:
            self.term_before = entry.Term
        if entry.Index > self.after_index:
            first_index = self.entries[0].Index if self.entries else entry.Index
            del self.entries[max(entry.Index - first_index, 0) :]
            self.entries.append(entry)

    def _read_state(self, data: bytes, location: str) -> None:
        state = _decode_strictly(HARD_STATE, data, location)
        if state.term < max(self.state.term, self.highest_term) or state.commit < self.state.commit:
            raise WalError(
                f"{location}: found term {state.term} and commit {state.commit}, but neither may"
                " decrease."
            )
        self.state = state

    def _read_snapshot(self, data: bytes, location: str) -> None:
        """Handle a snapshot: a snapshot of the log's own entries changes nothing; a snapshot from a
        leader replaces the whole log.
        """
        snapshot: MarkedSnapshot = _decode_strictly(MARKED_SNAPSHOT, data, location)
        self.snapshots.append(snapshot)
        if self.state.term < self.highest_term:
            raise WalError(
                f"{location}: found a snapshot in term {self.state.term}, expected"
                f" {self.highest_term}, the term of the newest entries."
            )
        # Only a leader's snapshot can be ahead of the log or disagree with it. Terms before
        # `after_index` are unknown, and index 0 is the empty snapshot with which a log begins.
        matches_log = self._term_at(snapshot.index) == snapshot.term
        conflicts = snapshot.index >= self.after_index and snapshot.index != 0 and not matches_log
        if snapshot.index > self.last_index or conflicts:
            self.entries.clear()
            self.last_index = snapshot.index
            self.term_before = snapshot.term if snapshot.index == self.after_index else 0

    def _term_at(self, index: int) -> int:
        """Return the term of an entry; 0 if the log does not have it."""
        position = index - self.entries[0].Index if self.entries else -1
        if index == self.after_index:
            return self.term_before
        return self.entries[position].Term if 0 <= position < len(self.entries) else 0


def _decode_strictly(message: Message, data: bytes, location: str) -> Any:
    """Decode the data, and check that encoding it gives the same bytes, so that a record of one
    type is not mistaken for another.
    """
    value = decode(message, data)
    if encode(message, value) != data:
        raise WalError(f"{location}: the record's data does not match its type.")
    return value


def _frame_at(
    name: str, data: bytes, offset: int, *, is_last: bool
) -> tuple[bytes, int, int] | Torn | None:
    """Return the payload at an offset, the end of its frame, and its padding; None at the end of
    the log.
    """
    header = data[offset : offset + HEADER_BYTES]
    is_unwritten = not any(header) and not any(data[offset : _sector_end(offset)])
    if is_unwritten and (is_last or not any(data[offset:])):
        # Data after an unwritten sector comes from a write that reached the disk only in part.
        return Torn(name, offset) if any(data[offset:]) else None
    length = int.from_bytes(header, "little")
    size = length & ((1 << _LENGTH_BITS) - 1)
    top_byte = length >> _LENGTH_BITS
    padding = top_byte & _PADDING_MASK if top_byte & _PADDED_FLAG else 0
    end = offset + HEADER_BYTES + size + padding
    is_aligned = (end - offset) % 8 == 0
    expected_top_byte = _PADDED_FLAG | padding if padding else 0
    has_valid_header = len(header) == HEADER_BYTES and is_aligned and top_byte == expected_top_byte
    if has_valid_header and size:
        if end <= len(data) and not any(data[end - padding : end]):
            return data[offset + HEADER_BYTES : end - padding], end, padding
        # A damaged length can look like a truncated record, so the record must confirm its size.
        if is_last and _is_record_prefix(data[offset + HEADER_BYTES :], size):
            return Torn(name, offset)
    elif is_last and len(header) < HEADER_BYTES:
        return Torn(name, offset)
    remaining_bytes = len(data) - offset
    raise WalError(
        f"{name}, offset {offset}: found a frame of {size} bytes, but the remaining"
        f" {plural(remaining_bytes, 'byte does', 'bytes do')} not hold a complete record."
    )


def _is_record_prefix(tail: bytes, size: int) -> bool:
    """Return whether these bytes can be the beginning of a record of this size; the record also
    contains the length of its data.
    """
    numbers: list[int] = []
    offset = 0
    for tag in _RECORD_TAGS:
        if offset == len(tail):
            return True
        if tail[offset] != tag:
            return False
        number = 0
        varint_bytes = 0
        offset += 1
        # Read a varint: seven bits per byte, until a byte whose top bit is clear.
        while True:
            if offset == len(tail):
                return True
            number |= (tail[offset] & 0x7F) << 7 * varint_bytes
            offset += 1
            varint_bytes += 1
            if tail[offset - 1] < 0x80:
                break
            if varint_bytes > 9:  # a 64-bit number ends with its tenth byte at the latest
                return False
        numbers.append(number)
    _, _, data_bytes = numbers
    # The two sizes must agree, and no more than the padding may follow the record.
    return offset + data_bytes == size and len(tail) < size + 8


def _sector_end(offset: int) -> int:
    return (offset // SECTOR_BYTES + 1) * SECTOR_BYTES


def _has_empty_sector(data: bytes, start: int, end: int) -> bool:
    """Return whether a sector in this range contains only zeros, which means that the disk never
    wrote it.
    """
    return any(not any(chunk) for chunk in _split_into_sectors(data, start, end))


def _split_into_sectors(data: bytes, start: int, end: int) -> Iterator[bytes]:
    while start < end:
        stop = min(_sector_end(start), end)
        yield data[start:stop]
        start = stop
