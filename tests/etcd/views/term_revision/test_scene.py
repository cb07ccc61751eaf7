"""The still of terms and revisions: the staircase is exact, and skipped terms are named."""

import json
import re
from pathlib import Path

import pytest
from support.picture_laws import broken, said

from k8sedu import etcd
from k8sedu.etcd.views.term_revision.scene import term_revision_scene
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.shapes import Path as Outline


@pytest.mark.conformance("etcd/cluster/expected.json")
def test_the_staircase_of_a_real_cluster(conformance_path: Path) -> None:
    """Each corner of the staircase is a response, at its time and at the height of its revision."""
    rows = json.loads(conformance_path.read_text(encoding="utf-8"))["responses"]
    scene = term_revision_scene(rows)
    stairs, axis = scene.find("stairs"), scene.axis
    assert isinstance(stairs, Outline)
    assert axis is not None
    base = float(re.findall(r",([\d.]+)", stairs.d)[0])
    corners = [(float(x), float(y)) for x, y in re.findall(r"H([\d.]+)V([\d.]+)", stairs.d)]
    rise = (base - corners[-1][1]) / (rows[-1]["revision"] - rows[0]["revision"])
    for x, y in corners[:-1]:
        revision = rows[0]["revision"] + round((base - y) / rise)
        first = next(row for row in rows if row["revision"] == revision)
        assert x == pytest.approx(axis.x(first["at_ms"] * 1000), abs=0.1)
    assert len(corners) > len({row["raft_term"] for row in rows})


def test_a_term_without_a_response_is_named() -> None:
    """Responses say nothing about leaders or logs, so the picture claims nothing about them."""
    frame = Frame(0, "", "", term_revision_scene(etcd.specimens.responses()))
    texts = set(said(frame).values())
    assert {"term 3", "term 4: no response", "term 5", "132"} <= texts
    assert not [text for text in texts if "lead" in text or "log" in text]
    assert broken(Document(title="", frames=[frame])) == []


def test_a_still_shows_the_whole_run_at_any_time() -> None:
    """A still is drawn without a time, so it has no curtain; it takes the given caption."""
    run = etcd.simulate(
        duration_ms=5_000, clients=1, faults=["at 0 timeout n1", "at 2000 crash n1"]
    )
    frame = Frame(0, "", "", term_revision_scene(run, caption="x"))
    assert {"term 1", "crashes", "no leader", "term 2"} <= set(said(frame).values())
    assert "axis/ahead" not in [shape.id for shape in frame.scene.shapes]
    assert frame.scene.caption == "x"


def test_no_responses() -> None:
    """An empty list gives an empty picture."""
    assert said(Frame(0, "", "", term_revision_scene([])))["now/revision"] == "1"
