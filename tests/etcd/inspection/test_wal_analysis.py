"""Tests for the parts of a log: together they give every byte, and their meaning equals that when a
member starts.
"""

import pytest

from k8sedu.etcd import specimens
from k8sedu.etcd.disk.schema import LogEntry, LogState, MarkedSnapshot
from k8sedu.etcd.disk.wal import Encoder, WalError, read
from k8sedu.etcd.inspection.wal_analysis import dissect_log, fields_of, parts_of

Segments = list[tuple[str, bytes]]


def overwriting() -> Segments:
    """Return two segments in which entries 2 and 3 of term 1 are replaced by entry 2 of term 2."""
    encoder = Encoder()
    entries = [LogEntry(Term=1, Index=index, Data=b"x" * index) for index in (1, 2, 3)]
    first = encoder.start(b"n1") + encoder.save(entries, LogState(1, 1, 1))
    second = encoder.cut() + encoder.save(
        [LogEntry(Term=2, Index=2, Data=b"other")], LogState(2, 2, 1)
    )
    return [("0.wal", first), ("1.wal", second + encoder.snapshot(MarkedSnapshot(1, 1)))]


def real(name: str) -> Segments:
    """Return the log of a member of a real etcd."""
    return [
        (path.name, path.read_bytes())
        for path in sorted((specimens.path(name) / "member" / "wal").glob("*.wal"))
    ]


@pytest.mark.parametrize(
    "log", [overwriting(), real("datadir"), real("cluster/m1"), real("cluster/m3")]
)
def test_the_pieces_are_the_whole_log(log: Segments) -> None:
    """Together, the parts contain every byte of the log, except for the unused zeros at the end."""
    pieces = dissect_log(log)
    for name, data in log:
        own = b"".join(piece.raw for piece in pieces if piece.segment == name)
        assert data.startswith(own)
        assert not any(data[len(own) :])
    assert [piece.number for piece in pieces] == list(range(len(pieces)))


@pytest.mark.parametrize("log", [overwriting(), real("datadir")])
def test_the_parts_cover_every_byte(log: Segments) -> None:
    """Each byte of a frame belongs to exactly one part, and the data is at the position in the
    record.
    """
    for piece in dissect_log(log):
        ends = [0, *(part.end for part in piece.parts)]
        assert [part.start for part in piece.parts] == ends[:-1]
        assert ends[-1] == len(piece.raw)
        data = next(
            (piece.raw[part.start : part.end] for part in piece.parts if part.name == "data"), b""
        )
        assert data.endswith(piece.data)
        padding = sum(part.end - part.start for part in piece.parts if part.name == "padding")
        assert padding == piece.padding_bytes


@pytest.mark.parametrize("log", [overwriting(), real("datadir"), real("cluster/m2")])
def test_what_counts_is_what_a_start_reads(log: Segments) -> None:
    """The entries that are not overwritten equal those from reading the log."""
    counted = [
        (int(p.field("Term")), int(p.field("Index")))
        for p in dissect_log(log)
        if p.kind == "entry" and p.status == "counts"
    ]
    assert counted == [(entry.Term, entry.Index) for entry in read(log).entries]


def test_an_overwritten_entry_names_the_one_that_replaced_it() -> None:
    """A later entry replaces the earlier one with its index, and all after it."""
    pieces = dissect_log(overwriting())
    by = {
        piece.field("Index") + "/" + piece.field("Term"): piece.overwritten_by
        for piece in pieces
        if piece.kind == "entry"
    }
    last = next(
        piece.number for piece in pieces if piece.field("Term") == "2" and piece.kind == "entry"
    )
    assert by == {"1/1": -1, "2/1": last, "3/1": last, "2/2": -1}


def test_each_checksum_continues_the_one_before() -> None:
    """Each checksum depends on the previous one, even across segments."""
    pieces = dissect_log(overwriting())
    assert [piece.crc_before for piece in pieces] == [0, *(piece.crc for piece in pieces[:-1])]


@pytest.mark.parametrize("cut", range(1, 48))
def test_a_torn_tail_keeps_its_bytes_and_its_promise(cut: int) -> None:
    """If the last record is cut anywhere, it has the remaining bytes, and its full length if the
    header is complete.
    """
    encoder = Encoder()
    start = encoder.start(b"n1")
    entry = encoder.save([LogEntry(Term=1, Index=1, Data=b"0123456789012345")], None)
    assert len(entry) == 48
    torn = dissect_log([("0.wal", start + entry[:cut])])[-1]
    assert (torn.status, torn.raw, torn.offset) == ("torn", entry[:cut], len(start))
    assert torn.promised_bytes == (len(entry) if cut >= 8 else 8)
    assert torn.kind == ("entry" if cut >= 10 else "")


def test_a_lying_disk_is_refused() -> None:
    """Damage that a crash cannot cause raises an error."""
    name, data = overwriting()[0]
    with pytest.raises(WalError):
        dissect_log([(name, data[:90] + bytes([data[90] ^ 1]) + data[91:])])


def test_a_real_entry_is_told_as_a_request() -> None:
    """The data of a real entry is shown as the request that it contains."""
    texts = [piece.field("Data") for piece in dissect_log(real("datadir"))]
    assert any(text.startswith("Put key=") for text in texts)


def test_what_nobody_can_read_stays_as_it_is() -> None:
    """Data that does not come from etcd, such as that of a lesson, is shown as text."""
    assert fields_of("metadata", b"member n1") == (("data", "member n1"),)
    assert parts_of(b"") == ()
