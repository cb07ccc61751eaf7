"""Tests for the film of a single member: it draws every step of the member, has the numbers of the
frames, and keeps the disk after a crash.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from k8sedu import etcd
from k8sedu.etcd.views import member_film, member_scene
from k8sedu.etcd.views.member.film import MemberFilmError
from k8sedu.etcd.views.member.routes import A_WRITE, APPLIED, ROUTE_FINDERS, STAGES, route_of
from k8sedu.etcd.views.member.scene import BOXES, HOPS
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.trace import Trace


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run with all kinds of clients, a crash of the leader, and enough snapshots for the
    disconnected member to receive one.
    """
    clients = etcd.Clients(writers=2, watchers=2, keepers=1)
    faults = ["at 5000 crash n1", "at 11000 restart n1"]
    return etcd.simulate(
        seed=7, duration_ms=13_000, snapshot_count=4, clients=clients, faults=faults
    )


@pytest.fixture(scope="module")
def film(run: Trace) -> Document:
    """Return the film of n1."""
    return member_film(run, "n1")


def test_a_saved_run_gives_the_same_picture(tmp_path: Path) -> None:
    """The entries of a loaded log are plain tuples, and are drawn all the same."""
    short = etcd.simulate(seed=7, duration_ms=2_500, clients=1, faults=["at 0 timeout n1"])
    short.save(tmp_path / "run.jsonl")
    loaded = Trace.load(tmp_path / "run.jsonl")
    assert loaded[-1].frame.nodes.n1.log
    assert member_scene(loaded[-1].frame, "n1") == member_scene(short[-1].frame, "n1")


def texts(scene: Scene, part: str) -> list[str]:
    """Return the English text inside a part."""
    found = [
        shape.text
        for shape in walk(scene.shapes)
        if isinstance(shape, Label) and shape.id.startswith(f"part/{part}/")
    ]
    return [text.en if isinstance(text, Words) else str(text) for text in found]


def box_of(shape: Label, language: str) -> tuple[float, float]:
    """Return the left and right edges of a label."""
    text = shape.text.in_(language) if isinstance(shape.text, Words) else str(shape.text)
    width, x = text_width(text, shape.size), float(shape.x)  # type: ignore[arg-type]  # labels stand still here
    return {
        "start": (x, x + width),
        "middle": (x - width / 2, x + width / 2),
        "end": (x - width, x),
    }[shape.anchor]


def test_every_picture_is_sound(film: Document) -> None:
    """Text fits into its part in both languages and is not too small, IDs are unique, and the
    caption fits.
    """
    for frame in film.frames:
        frame.scene.check()
        said = frame.scene.caption
        assert isinstance(said, Words)
        assert max(text_width(said.en, 15), text_width(said.zh, 15)) < 2 * 860, said
        for shape in walk((*frame.scene.shapes, *frame.scene.card)):
            assert not isinstance(shape, Label) or shape.size >= 12, shape.id
            _check_inside(shape)


def _check_inside(shape: Shape) -> None:
    prefix, *rest = shape.id.split("/")
    if prefix == "part" and isinstance(shape, Label):
        box = BOXES[rest[0]]
        for language in ("en", "zh"):
            left, right = box_of(shape, language)
            assert box.x <= left, shape
            assert right <= box.x + box.w, shape


def test_the_parts_show_the_frame(run: Trace) -> None:
    """Each number in the picture equals that in the member's frame."""
    step = [step for step in run if step.kind == "put" and step.actor == "n1"][-1]
    assert step.frame is not None
    scene, node = member_scene(step.frame, "n1"), step.frame["nodes"]["n1"]
    assert texts(scene, "store")[1:] == [
        f"revision {node['revision']}",
        f"applied entry {node['consistent_index']}",
    ]
    assert texts(scene, "db")[1:] == [f"up to entry {node['database_index']}"]
    assert texts(scene, "wal")[1:] == [
        f"{node['wal']['records']} records",
        f"{node['wal']['entries']} entries",
    ]
    assert texts(scene, "raft")[1:] == [f"{node['role']} · term {node['term']}"]
    entries = [
        int(shape.id.split("/")[1])
        for shape in scene.shapes
        if isinstance(shape, Rect) and shape.id.startswith("entry/")
    ]
    assert entries == [entry.index for entry in node["log"][-6:]]


def test_a_write_goes_through_all_stages(run: Trace, film: Document) -> None:
    """A client's put at the leader is shown as an entry and a record, then as committed, applied
    and answered.
    """
    asked = next(
        step
        for step in run
        if step.kind == "receive_client_request" and step.detail.get("index") and step.actor == "n1"
    )
    index, serial = asked.detail["index"], asked.detail["request"]
    stages = []
    for step in run.steps[asked.index :]:
        way = route_of(step, "n1")
        is_ours = index in (
            step.detail.get("index"),
            step.detail.get("last"),
        ) or serial == step.detail.get("request")
        if way is not None and (
            is_ours or (step.kind == "commit" and step.detail["index"] >= index)
        ):
            stages += [number for number in way.hops.values() if number]
        if step.kind == "client_reply" and step.detail.get("index") == index:
            break
    assert stages[:6] == [1, 2, 3, 4, 5, 6]
    assert sorted(filter(None, A_WRITE.values())) == list(range(1, len(STAGES) + 1))


def test_a_crash_leaves_the_disk(film: Document) -> None:
    """After a crash, the parts in memory are empty outlines, and those on disk do not change; a
    start reads both of them.
    """
    (crash,) = (frame.scene for frame in film.frames if frame.kind == "crash")
    for part, box in BOXES.items():
        shape = crash.find(f"part/{part}")
        assert shape.dashed is not box.is_disk
        assert (len(texts(crash, part)) > 1) is box.is_disk
    (start,) = (frame.scene for frame in film.frames if frame.kind == "restart")
    assert start.find("hop/db>store")
    assert start.find("hop/wal>raft")
    assert [mark.icon for mark in film.marks if mark.icon in ("cross", "restart")] == [
        "cross",
        "restart",
    ]


def test_only_this_member(run: Trace, film: Document) -> None:
    """Each event belongs to this member or is one of its responses, and no request or entry is
    missing.
    """
    assert {frame.actor for frame in film.frames if frame.kind in ROUTE_FINDERS} == {"n1"}
    applied = [step for step in run if step.actor == "n1" and step.kind in APPLIED]
    assert len(applied) == sum(frame.kind in APPLIED for frame in film.frames)
    assert any(frame.kind == "snapshot" for frame in film.frames)
    assert any(frame.kind == "snapshot_installed" for frame in film.frames)


def test_all_ways_are_drawn(run: Trace) -> None:
    """Each section of each path has a position in the picture, between existing parts."""
    ways = [
        way
        for name in ("n1", "n2", "n3")
        for step in run
        if (way := route_of(step, name)) is not None
    ]
    met = {hop for way in ways for hop in way.hops}
    assert met <= HOPS.keys()
    assert {"api>lessor", "lessor>raft", "store>hub", "store>snap", "raft>lessor"} - met <= {
        "lessor>raft"
    }
    assert {part for hop in HOPS for part in hop.split(">")} == {*BOXES, "client", "peers"}


def test_what_cannot_be_shown_is_refused(run: Trace) -> None:
    """An unknown member, a run without frames, and an interval without events are rejected with one
    sentence.
    """
    with pytest.raises(MemberFilmError, match="unknown member 'n9', expected one of n1, n2, n3"):
        member_film(run, "n9")
    with pytest.raises(MemberFilmError, match="nothing happens inside n1"):
        member_film(run, start_ms=99_000)
    with pytest.raises(MemberFilmError, match="with frames"):
        member_film(etcd.run_commands("put a 1"))


def test_played_by_name(run: Trace) -> None:
    """`play` accepts the name of the member and an interval."""
    player = etcd.views.play(run, "member", member="n2", start_ms=4_000, end_ms=6_000)
    assert "n2" in str(player.film.title)
    assert {frame.actor for frame in player.film.frames} >= {"n2"}


def test_a_single_write_reaches_the_wal_the_store_and_then_the_database() -> None:
    """The database catches up without a further write, as a crash proves."""
    run = etcd.simulate("at 0 timeout n1; use n1; at 1s put a 1", duration="1.3s", disk_ms=3)
    scenes = {frame.kind: frame.scene for frame in member_film(run).frames}
    arrows = [shape.id for shape in scenes["client_request"].shapes if shape.id.startswith("hop/")]
    assert arrows == ["hop/client>api"]
    assert "2 entries" in texts(scenes["disk_written"], "wal")
    assert scenes["commit"].find("entry/told").text.en == "committed 2, applied 1"
    assert "up to entry 1" in texts(scenes["client_reply"], "db")
    assert "up to entry 2" in texts(scenes["end"], "db")
    for crash_ms, index in ((1050, 1), (1150, 2)):
        crashed = member_film(run.fork(f"at {crash_ms} crash n1"))
        assert f"up to entry {index}" in texts(crashed.frames[-1].scene, "db")
