"""Descriptions of log records: one line for the row, and rows for the details panel."""

from k8sedu.etcd.inspection.wal_analysis import Piece
from k8sedu.etcd.views.wal.hex_dump import PART_LABELS
from k8sedu.language import Words, as_bilingual, plural
from k8sedu.stage.scenes.shapes import Detail
from k8sedu.stage.scenes.text_metrics import fit

KINDS = {
    "crc": Words("crc", "校验和"),
    "metadata": Words("metadata", "元数据"),
    "entry": Words("entry", "条目"),
    "state": Words("state", "状态"),
    "snapshot": Words("snapshot", "快照"),
    "": Words("torn", "残缺"),
}
"""Kind of record → its name."""


def kind_words(piece: Piece) -> Words:
    """Return the name of a record's kind; an incomplete record is always "torn"."""
    return KINDS["" if piece.status == "torn" else piece.kind]


def describe_record_content(piece: Piece) -> Words:
    """Describe the contents of a record in one line."""
    if piece.status == "torn":
        kind = KINDS[piece.kind] if piece.kind else Words("record", "记录")
        written = len(piece.raw)
        total = piece.promised_bytes
        return Words(
            f"{kind.en}, half-written: {written} of {total} bytes",
            f"{kind.zh}只写了一半：{written}/{total} 字节",
        )
    if piece.kind == "crc":
        if not piece.crc:
            return Words("a new log: initial checksum", "新日志：校验和从零开始")
        return Words(f"continues from {piece.crc:08x}", f"从 {piece.crc:08x} 继续")
    field = piece.field
    if piece.kind == "entry":
        return as_bilingual(f"term {field('Term')} · index {field('Index')} · {field('Data')}")
    if piece.kind == "state":
        return as_bilingual(
            f"term {field('term')} · vote {field('vote')} · commit {field('commit')}"
        )
    if piece.kind == "metadata" and field("NodeID"):
        return Words(
            f"member {field('NodeID')}, cluster {field('ClusterID')}",
            f"成员 {field('NodeID')}，集群 {field('ClusterID')}",
        )
    if piece.kind == "snapshot":
        if field("index") == "0":
            return Words("none yet: entry 0", "还没有快照：条目 0")
        return Words(
            f"up to entry {field('index')} of term {field('term')}",
            f"到条目 {field('index')}（任期 {field('term')}）为止",
        )
    return as_bilingual(field("data"))


def part_rows(piece: Piece) -> tuple[Detail, ...]:
    """Return the rows for the details panel: the parts with their sizes, then the decoded data."""
    kind = kind_words(piece)
    rows: list[Detail] = [
        (Words("record", "记录"), Words(f"{piece.number}, {kind.en}", f"{piece.number}，{kind.zh}"))
    ]
    for part in piece.parts:
        raw = piece.raw[part.start : part.end]
        text: str | Words = (
            raw.hex(" ") if len(raw) <= 8 else Words(plural(len(raw), "byte"), f"{len(raw)} 字节")
        )
        rows.append((PART_LABELS[part.name], text))
    rows += [(name, fit(text, 180, 13)) for name, text in piece.fields]
    if piece.overwritten_by >= 0:
        successor = Words(f"record {piece.overwritten_by}", f"由记录 {piece.overwritten_by}")
        rows.append((Words("overwritten by", "被覆盖"), successor))
    if piece.status == "torn":
        missing = piece.promised_bytes - len(piece.raw)
        rows.append((Words("missing", "缺失"), Words(plural(missing, "byte"), f"{missing} 字节")))
    return tuple(rows)
