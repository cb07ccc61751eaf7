"""Tests for the views of a Docker host: objects keep their positions, and the numbers equal those
in the trace.
"""

from pathlib import Path

import pytest
from support.legibility import unreadable

from k8sedu import Say, docker
from k8sedu.docker.views.charts import address_timeline, growth_chart, port_table
from k8sedu.docker.views.charts import growth as docker_growth
from k8sedu.docker.views.film import PortsError, film
from k8sedu.docker.views.layout import CONTAINERS, PAGE, ROWS
from k8sedu.docker.views.moments import assign_stable_slots
from k8sedu.stage import walk_through
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Label, Rect
from k8sedu.trace import Trace

CROWD_FAULTS = [
    "at 9000 crash tomcat-1",
    'at 9300 request "outside curl 192.168.0.10:9080"',
    "at 9500 crash host",
]


@pytest.fixture(scope="module")
def peers() -> Trace:
    """Return a run with the example of the lecture notes."""
    return docker.simulate()


@pytest.fixture(scope="module")
def crowd() -> Trace:
    """Return a run with more containers and ports than fit into the picture."""
    return docker.simulate(containers=16, insist=True, seed=3, every_ms=500, faults=CROWD_FAULTS)


def test_every_scene_is_whole_and_inside_its_paper(crowd: Trace) -> None:
    """IDs are unique, and no box leaves the picture."""
    for frame in film(crowd).frames:
        frame.scene.check()
        for shape in walk(frame.scene.shapes):
            if isinstance(shape, Rect):
                assert 0 <= float(shape.x) <= PAGE.width - float(shape.w)  # type: ignore[arg-type]  # nothing here is a ramp
                assert 0 <= float(shape.y) <= PAGE.height - float(shape.h)  # type: ignore[arg-type]  # nothing here is a ramp
            if isinstance(shape, Label):
                assert shape.size >= 12


def test_the_table_that_is_drawn_is_the_table_that_is(peers: Trace) -> None:
    """There is a row for each published port, and a line from it to its container."""
    for frame, step in zip(film(peers).frames, peers, strict=True):
        rows = {f"row/{row.host_port}/tcp/0.0.0.0" for row in step.frame.rows}  # type: ignore[union-attr]  # it has pictures
        assert {
            shape.id
            for shape in frame.scene.shapes
            if shape.id.startswith("row/") and shape.id.count("/") == 3
        } == rows
        assert {
            shape.id.removesuffix("/lead")
            for shape in frame.scene.shapes
            if shape.id.endswith("/lead")
        } == rows


def test_what_has_a_place_keeps_it(crowd: Trace) -> None:
    """Rows of the table do not move between steps."""
    before: dict[str, tuple[object, object]] = {}
    moved = 0
    for frame in film(crowd).frames:
        now = {
            shape.id: (shape.x, shape.y)
            for shape in frame.scene.shapes
            if isinstance(shape, Rect) and shape.id.startswith("row/")
        }
        moved += sum(before[name] != place for name, place in now.items() if name in before)
        before = now
    assert moved == 0


def test_places_are_kept_and_free_ones_are_filled() -> None:
    """A removed object leaves a gap, and a new one takes the first gap."""
    places = assign_stable_slots(assign_stable_slots({}, "abcd"), "acd")
    assert places == {"a": 0, "c": 2, "d": 3}
    assert assign_stable_slots(places, "acde")["e"] == 1


def test_what_is_hidden_is_counted(crowd: Trace) -> None:
    """Of 16 containers and their ports, 12 and 10 are drawn, and the others are counted."""
    scene = film(crowd).frames[-3].scene
    shown = [
        shape
        for shape in scene.shapes
        if isinstance(shape, Rect) and shape.id.startswith("container/")
    ]
    assert len(shown) == CONTAINERS
    assert scene.find("shelf/more").text.en == "and 4 more containers"  # type: ignore[attr-defined]  # it is a label
    rows = port_table(crowd, step=len(crowd) - 3)
    assert scene.find("table/more").text.en == f"and {len(rows) - ROWS} more rows"  # type: ignore[attr-defined]  # it is a label


def test_every_step_is_said_in_both_languages(crowd: Trace, peers: Trace) -> None:
    """Every caption is a sentence, and the Chinese one is in Chinese."""
    for frame in (*film(crowd).frames, *film(peers).frames):
        english, chinese = frame.scene.caption  # type: ignore[misc]  # a pair of words
        assert english.startswith("**")
        assert any("\u4e00" <= letter <= "\u9fff" for letter in chinese)


def test_the_film_saves_and_refuses_other_runs(peers: Trace, tmp_path: Path) -> None:
    """The film is saved as one file; a run of a different system and one without frames have their
    own errors.
    """
    assert peers.play().save(tmp_path / "ports.html").stat().st_size > 10_000
    for other in (Trace("raft", 0, peers.parameters, tuple(peers)), docker.simulate(frames=False)):
        with pytest.raises(PortsError, match=r"expected a trace from docker\.simulate with frames"):
            film(other)


def test_the_chart_of_growth_has_the_numbers_of_its_table(crowd: Trace) -> None:
    """There are three lines, each with its name and last value at its end."""
    ax = growth_chart(crowd, language="en")
    rows = docker_growth(crowd)
    assert [list(line.get_ydata()) for line in ax.lines] == [
        list(rows[name]) for name in ("rules", "conflicts", "rows")
    ]
    assert ax.texts[2].get_text() == f"{rows['rows'].iloc[-1]} port table rows"
    assert [str(kind) for kind in rows.dtypes] == ["int64"] * 4


def test_an_address_belongs_to_one_container_at_a_time() -> None:
    """The times of containers with the same address never overlap, and the chart has a bar for
    each.
    """
    plan = [
        "docker run --name a nginx",
        "docker run --name b redis",
        "docker stop a",
        "docker run --name c redis",
        "docker start a",
    ]
    trace = docker.simulate(plan)
    spans = sorted(docker.views.tenures(trace), key=lambda span: (span[1], span[2]))
    assert [span[:2] for span in spans] == [
        ("a", "172.17.0.2"),
        ("c", "172.17.0.2"),
        ("b", "172.17.0.3"),
        ("a", "172.17.0.4"),
    ]
    assert spans[0][3] <= spans[1][2]
    assert len(address_timeline(trace).patches) == len(spans)


def test_the_table_of_a_run_has_a_row_per_step(peers: Trace) -> None:
    """Each row has the time, the kind, the actor, and the output of the terminal."""
    rows = docker.views.table(peers)
    assert len(rows) == len(peers)
    assert str(rows.time_us.dtype) == "int64"
    assert (
        rows.text[rows.kind == "conflict"].item()
        == "Bind for 0.0.0.0:7051 failed: port is already allocated"
    )


def test_a_slide_has_the_drawing_of_the_page(peers: Trace, crowd: Trace) -> None:
    """It shows the used row, the rewritten address and the refused container, in large letters."""
    lecture = film(peers).lecture
    assert lecture is not None
    slides = {frame.kind: frame.scene for frame in reversed(lecture.frames)}
    assert slides["rewritten"].find("row/7051/tcp/0.0.0.0").stroke == "orange"
    assert slides["rewritten"].find("packet/2/destination").text == "172.17.0.2:7051"  # type: ignore[attr-defined]  # a label
    assert slides["conflict"].find("row/7051/tcp/0.0.0.0").stroke == "vermillion"
    assert slides["conflict"].find("refused/name").text == "peer1"  # type: ignore[attr-defined]  # a label
    many = film(crowd).lecture
    assert many is not None
    assert {"crash", "host_down", "conflict"} <= {frame.kind for frame in many.frames}
    assert not unreadable(many)


def test_the_slides_of_earlier_releases_keep_their_steps(peers: Trace) -> None:
    """The lecture of 0.8.0 named these steps of the short version."""
    steps = ["run peer0", "rewritten", "conflict", "run peer1"]
    sentences = [Say("Look.", at=step) for step in steps]
    frames = walk_through(peers.play().short().film, sentences).frames
    assert [f.kind for f in frames if f.is_key] == ["run", "rewritten", "conflict", "run"]
