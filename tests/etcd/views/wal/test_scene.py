"""Tests for the picture of a log: bytes have their positions, text fits, and a torn end differs in
more than colour.
"""

from itertools import pairwise

import pytest

from k8sedu import etcd
from k8sedu.etcd.inspection.wal_analysis import dissect_log
from k8sedu.etcd.sim.wal_recovery import write_log
from k8sedu.etcd.views.wal.hex_dump import PER_ROW, printable
from k8sedu.etcd.views.wal.scene import ROWS, hatch, wal_bytes
from k8sedu.language import Words
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Label, Path, Rect
from k8sedu.stage.scenes.text_metrics import text_width

Segments = list[tuple[str, bytes]]
LONG = "/registry/deployments/default/" + "frontend-" * 20
TORN = [
    "append 1 1",
    f"append 1 2 put {LONG} {LONG}",
    "state 1 1 1",
    "append 1 3 put /a b",
    "cut",
    "append 2 3 put /c d",
    "append 2 4 put /e f",
    "tear 21",
]


def told(lines: list[str]) -> Segments:
    """Return the log at the end of a story."""
    frame = write_log(lines)[-1].frame
    assert frame is not None
    return [(name, bytes.fromhex(digits)) for name, digits in frame["segments"]]


def real(name: str) -> Segments:
    """Return the log of a member of a real etcd."""
    return [
        (path.name, path.read_bytes())
        for path in sorted((etcd.specimens.path(name) / "member" / "wal").glob("*.wal"))
    ]


def check(scene: Scene) -> None:
    """Check that nothing leaves the picture, that text in a row does not overlap, and that none is
    too small.
    """
    scene.check()
    rows: dict[float, list[tuple[float, float, str]]] = {}
    for shape in walk(scene.shapes):
        if isinstance(shape, Rect):
            assert 0 <= shape.x <= shape.x + shape.w <= scene.width + 0.01, shape.id
            assert 0 <= shape.y <= shape.y + shape.h <= scene.height, shape.id
        if isinstance(shape, Label):
            assert shape.size >= 12, shape.id
            width = max(
                text_width(text_at(shape.text, 0, code), shape.size) for code in ("en", "zh")
            )
            left = shape.x - (
                width if shape.anchor == "end" else width / 2 if shape.anchor == "middle" else 0
            )
            assert left >= 0, shape.id
            assert left + width <= scene.width or shape.id.startswith("hex/"), shape.id
            if not shape.id.startswith(("hex/", "byte/")):
                rows.setdefault(shape.y, []).append((left, left + width, shape.id))
    for row in rows.values():
        row.sort()
        for one, other in pairwise(row):
            assert one[1] <= other[0] + 1, (one, other)


@pytest.mark.parametrize(
    "lines",
    [[], TORN[:3], TORN[:-1], TORN, [*TORN, "repair"], ["append 1 1", "state 1 1 1", *["cut"] * 6]],
)
def test_every_record_can_be_chosen(lines: list[str]) -> None:
    """Whichever record is selected, everything is inside the picture."""
    log = told(lines)
    for number in range(len(dissect_log(log))):
        check(wal_bytes(log, number))


@pytest.mark.parametrize("name", ["datadir", "cluster/m1", "cluster/m2", "cluster/m3"])
def test_a_real_log_is_drawn_like_the_models(name: str) -> None:
    """The log of a real etcd is drawn like that of the model."""
    log = real(name)
    for number in range(0, len(dissect_log(log)), 11):
        check(wal_bytes(log, number))


@pytest.mark.parametrize("number", [0, 1, 4, -1])
def test_the_bytes_are_those_of_the_chosen_record(number: int) -> None:
    """Each byte of the frame is at its position, as far as there is space."""
    log = told(TORN)
    scene, piece = wal_bytes(log, number), dissect_log(log)[number]
    shown = [
        shape for shape in scene.shapes if isinstance(shape, Label) and shape.id.startswith("byte/")
    ]
    assert bytes.fromhex("".join(str(label.text) for label in shown)) == piece.raw[: len(shown)]
    assert len(shown) == min(len(piece.raw), 5 * PER_ROW)


def test_a_torn_tail_shows_what_never_came() -> None:
    """Each missing byte that the header announces is an empty dashed box; the row is dashed,
    hatched and labelled.
    """
    scene = wal_bytes(told(TORN))
    piece = dissect_log(told(TORN))[-1]
    missing = [shape for shape in scene.shapes if shape.id.startswith("missing/")]
    assert len(missing) == piece.promised_bytes - len(piece.raw) > 0
    assert all(shape.dashed and shape.fill is None for shape in missing)
    row = scene.find(f"record/{piece.number}")
    assert row.dashed
    assert isinstance(scene.find("torn/row"), Path)
    said = scene.find(f"record/{piece.number}/says")
    assert isinstance(said, Label)
    assert isinstance(said.text, Words)
    assert "21 of" in said.text.en
    assert "21/" in said.text.zh


def test_an_overwritten_entry_is_struck_out() -> None:
    """An overwritten entry has a line through it, and its panel names the later record."""
    log = told(TORN)
    pieces = dissect_log(log)
    struck = [shape.id for shape in wal_bytes(log).shapes if shape.id.endswith("/struck")]
    assert (
        struck
        == [f"record/{piece.number}/struck" for piece in pieces if piece.status == "overwritten"]
        != []
    )


def test_rows_around_the_chosen_record_are_shown_and_the_rest_counted() -> None:
    """For a long log, nine rows are drawn, and those above and below are counted."""
    scene = wal_bytes(real("datadir"), 40)
    shown = [shape for shape in scene.shapes if isinstance(shape, Rect) and shape.details]
    more = scene.find("head/more")
    assert len(shown) == ROWS
    assert isinstance(more, Label)
    assert isinstance(more.text, Words)
    total = len(dissect_log(real("datadir")))
    assert (
        sum(int(word) for word in more.text.en.replace(",", "").split() if word.isdigit())
        == total - ROWS
    )


def test_segments_are_bars_and_old_ones_are_counted() -> None:
    """At most four segments are drawn, including that of the selected record."""
    scene = wal_bytes(told(["append 1 1", "state 1 1 1", *["cut"] * 6]), 0)
    assert scene.find("chosen")
    assert len([shape for shape in scene.shapes if shape.id.endswith(".wal")]) == 4


def test_the_picture_exists_in_both_languages_and_repeats_itself() -> None:
    """The same log always gives the same SVG, and the Chinese one is in Chinese."""
    scene = wal_bytes(told(TORN), caption=Words("a", "甲"))
    assert still(scene, language="zh") == still(
        wal_bytes(told(TORN), caption=Words("a", "甲")), language="zh"
    )
    assert "残缺" in still(scene, language="zh")
    assert "残缺" not in still(scene, language="en")


def test_small_parts() -> None:
    """Letters are shown as letters and all other bytes as dots; hatching stays inside its box."""
    assert printable(b"\x08ok\xff") == "·ok·"
    assert hatch(3, 5, 9) == "M0.0 5.0L3.0 2.0"
