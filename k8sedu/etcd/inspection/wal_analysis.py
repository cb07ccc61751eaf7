r"""Analyze a log: every record with its bytes, its contents and whether it is still valid,
including an incomplete one at the end.

`wal.read` returns the state from which a member starts. This module shows where that state comes
from, byte by byte: which bytes are length, type, checksum, data and padding, which checksum a
record continues, and which later entry replaced it. A torn tail is a piece like the others, with
its existing bytes and the size from its header.

>>> from k8sedu.etcd.disk.schema import LogEntry
>>> from k8sedu.etcd.disk.wal import Encoder
>>> writer = Encoder()
>>> log = writer.start(b"n1") + writer.save([LogEntry(Term=1, Index=1)], None)
>>> [(piece.kind, piece.status) for piece in dissect_log([("0.wal", log[:-5])])][-2:]
[('snapshot', 'counts'), ('entry', 'torn')]
>>> [(part.name, part.start, part.end) for part in parts_of(log[:16])]
[('length', 0, 8), ('type', 8, 10), ('crc', 10, 12), ('padding', 12, 16)]

Source: etcd 3.5, server/storage/wal/{encoder,decoder}.go, walpb/record.proto.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, Literal, NamedTuple

from k8sedu.etcd.disk.schema import ENTRY, HARD_STATE, MARKED_SNAPSHOT, LogEntry
from k8sedu.etcd.disk.wal import HEADER_BYTES, KINDS, Contents, Record, Torn, read
from k8sedu.etcd.frames import readable
from k8sedu.etcd.inspection.identity import LOG_OWNER
from k8sedu.etcd.inspection.reconstruction import describe
from k8sedu.etcd.wire.protobuf import Message, ProtobufError, decode

type Status = Literal["counts", "overwritten", "torn"]
"""A record "counts" if it is complete, and no later entry has replaced it."""
type PartName = Literal["length", "type", "crc", "data", "padding"]

PART_NAMES: tuple[PartName, ...] = ("length", "type", "crc", "data", "padding")
_TYPE_TAG = 0x08
_TAGS: dict[int, PartName] = {_TYPE_TAG: "type", 0x10: "crc", 0x1A: "data"}
"""Protobuf tag → the field of a record that it begins."""


class Part(NamedTuple):
    """A part of a frame; `start` and `end` are relative to the beginning of the frame."""

    name: PartName
    start: int
    end: int


class Piece(NamedTuple):
    """One record of the log, as stored on disk."""

    number: int
    """Position of the record in the log, starting at 0."""
    segment: str
    offset: int
    """Offset of the record in its segment."""
    kind: str
    """crc, metadata, entry, state or snapshot; empty if a torn record lacks its type.
    """
    status: Status
    raw: bytes
    """The existing bytes of the frame."""
    promised_bytes: int
    """Size of the frame according to its header; larger than `raw` if the record is torn."""
    crc_before: int
    crc: int
    data: bytes
    fields: tuple[tuple[str, str], ...]
    """The decoded data, as rows of name and text."""
    overwritten_by: int
    """Number of the later entry that replaced this one; -1 for none."""

    @property
    def parts(self) -> tuple[Part, ...]:
        """The parts of the frame."""
        return parts_of(self.raw)

    @property
    def padding_bytes(self) -> int:
        """Number of zeros that pad the frame to a multiple of eight."""
        return _read_padding(self.raw)

    def field(self, name: str) -> str:
        """Return one field of the data; empty if it does not exist."""
        return next((text for field_name, text in self.fields if field_name == name), "")


def dissect_log(segments: Sequence[tuple[str, bytes]], *, last_index: int = 0) -> tuple[Piece, ...]:
    """Return every record of a log, oldest first; in a torn log, the last one is incomplete.
    O(bytes).

    Args:
        segments: the name and bytes of each segment, oldest first.
        last_index: the last entry before the first of these segments, which follows from its name.

    Raises:
        WalError: the log is damaged, and not just by an interrupted write.
    """
    contents = read(segments, after_index=last_index, last_index=last_index)
    replacements = _find_overwritten(contents)
    segment_data = dict(segments)
    pieces: list[Piece] = []
    crc = 0
    for number, record in enumerate(contents.records):
        raw = segment_data[record.segment][record.offset : record.offset + record.size_bytes]
        overwritten_by = replacements.get(number, -1)
        status: Status = "counts" if overwritten_by < 0 else "overwritten"
        piece = Piece(
            number,
            record.segment,
            record.offset,
            record.kind,
            status=status,
            raw=raw,
            promised_bytes=len(raw),
            crc_before=crc,
            crc=record.crc,
            data=record.data,
            fields=fields_of(record.kind, record.data),
            overwritten_by=overwritten_by,
        )
        pieces.append(piece)
        crc = record.crc
    if contents.torn is not None:
        pieces.append(
            _build_torn_piece(len(pieces), contents.torn, segment_data[contents.torn.segment], crc)
        )
    return tuple(pieces)


def parts_of(raw: bytes) -> tuple[Part, ...]:
    """Return the parts of a frame, up to its last existing byte."""
    if not raw:
        return ()
    parts = [Part("length", 0, min(HEADER_BYTES, len(raw)))]
    # The header's last byte describes the padding, and is not part of the size.
    size = int.from_bytes(raw[: HEADER_BYTES - 1], "little")
    end = min(HEADER_BYTES + size, len(raw))
    offset = HEADER_BYTES
    while offset < end:
        name = _TAGS.get(raw[offset])
        if name is None:
            break
        stop = end if name == "data" else _skip_varint(raw, offset + 1, end)
        parts.append(Part(name, offset, stop))
        offset = stop
    if len(raw) > HEADER_BYTES + size:
        parts.append(Part("padding", HEADER_BYTES + size, len(raw)))
    return tuple(parts)


def _read_padding(frame: bytes) -> int:
    """Return the number of padding bytes according to a frame's header; 0 if it is incomplete."""
    if len(frame) < HEADER_BYTES:
        return 0
    # The highest bit says whether the frame is padded, and the lowest three bits by how much.
    top_byte = frame[HEADER_BYTES - 1]
    return top_byte & 7 if top_byte & 0x80 else 0


def _skip_varint(raw: bytes, offset: int, end: int) -> int:
    """Return the offset after a number, which ends with the first byte whose highest bit is not
    set.
    """
    while offset < end and raw[offset] & 0x80:
        offset += 1
    return min(offset + 1, end)


def fields_of(kind: str, data: bytes) -> tuple[tuple[str, str], ...]:
    """Decode a record's data to rows of name and text.

    >>> from k8sedu.etcd.wire.protobuf import encode
    >>> from k8sedu.etcd.disk.schema import LogState
    >>> fields_of("state", encode(HARD_STATE, LogState(term=2, vote=1, commit=7)))
    (('term', '2'), ('vote', '1'), ('commit', '7'))
    """
    try:
        return tuple(_READERS[kind](data)) if kind in _READERS else ()
    except ProtobufError:
        return (("data", readable(data)),) if data else ()


def _make_field_reader(
    message: Message, *names: str
) -> Callable[[bytes], Iterator[tuple[str, str]]]:
    """Return a function that decodes a message, and yields these fields as name and text."""

    def read_fields(data: bytes) -> Iterator[tuple[str, str]]:
        value = decode(message, data)
        yield from ((name, number_text(getattr(value, name))) for name in names)

    return read_fields


def _read_entry_fields(data: bytes) -> Iterator[tuple[str, str]]:
    entry: LogEntry = decode(ENTRY, data)
    yield from (("Term", str(entry.Term)), ("Index", str(entry.Index)), ("Type", entry.Type))
    try:
        yield "Data", describe(entry)
    except ProtobufError:
        yield "Data", readable(entry.Data)


_READERS: dict[str, Callable[[bytes], Iterator[tuple[str, str]]]] = {
    "metadata": _make_field_reader(LOG_OWNER, "NodeID", "ClusterID"),
    "entry": _read_entry_fields,
    "state": _make_field_reader(HARD_STATE, "term", "vote", "commit"),
    "snapshot": _make_field_reader(MARKED_SNAPSHOT, "index", "term"),
}


def number_text(value: Any) -> str:
    """Format a number; the long IDs of real clusters are hexadecimal, as in `etcdctl`.

    >>> number_text(7), number_text(0x8E9E05C52164694D)
    ('7', '8e9e05c52164694d')
    """
    return f"{value:x}" if isinstance(value, int) and value >= 1 << 32 else str(value)


def _find_overwritten(contents: Contents) -> dict[int, int]:
    """Return the overwritten entries: number of the earlier record → number of the later one.
    O(records).
    """
    overwritten: dict[int, int] = {}
    live_entries: list[tuple[int, int]] = []  # log index and record number of each entry so far
    for number, record in enumerate(contents.records):
        if record.kind != "entry":
            continue
        index = _index_of(record)
        # A new entry replaces the one with its index, and all later ones.
        while live_entries and live_entries[-1][0] >= index:
            _, earlier_number = live_entries.pop()
            overwritten[earlier_number] = number
        live_entries.append((index, number))
    return overwritten


def _index_of(record: Record) -> int:
    index: int = decode(ENTRY, record.data).Index
    return index


def _build_torn_piece(number: int, torn: Torn, data: bytes, crc: int) -> Piece:
    """Return the incomplete record at the end, with its existing bytes."""
    tail = data[torn.offset :]
    header = tail[:HEADER_BYTES]
    size = int.from_bytes(header[: HEADER_BYTES - 1], "little")
    if len(header) == HEADER_BYTES and size:
        declared_bytes = HEADER_BYTES + size + _read_padding(header)
    else:
        # The header itself is incomplete or unwritten, so the size is unknown.
        declared_bytes = max(HEADER_BYTES, len(tail))
    raw = tail[:declared_bytes]
    payload = raw[HEADER_BYTES:]
    has_type = len(payload) > 1 and payload[0] == _TYPE_TAG
    kind = KINDS.get(payload[1], "") if has_type else ""
    return Piece(
        number,
        torn.segment,
        torn.offset,
        kind,
        status="torn",
        raw=raw,
        promised_bytes=declared_bytes,
        crc_before=crc,
        crc=crc,
        data=b"",
        fields=(),
        overwritten_by=-1,
    )
