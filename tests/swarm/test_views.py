"""Tests for Swarm's views: scenes are valid, captions have two languages, and the pictures match
the run.
"""

from pathlib import Path

import pytest
from support.legibility import unreadable

from k8sedu import swarm
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.shapes import Rect, Token
from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.views import mesh_film, mesh_of
from k8sedu.swarm.views.charts import manager_timeline, slot_timeline, task_table, version_timeline
from k8sedu.swarm.views.film import film
from k8sedu.swarm.views.update import update_film
from k8sedu.trace import Trace
from k8sedu.workload.views.film import ScheduleError

WEB = swarm.Service(
    "web", swarm.Spec("web:1", cpu_millicores=500, ports=(swarm.Port(8080, 80),)), replicas=4
)


@pytest.fixture(scope="module")
def classic() -> Trace:
    """Return a run in which a host and the manager fail."""
    faults = [
        "at 4000 crash m2",
        "at 7000 crash manager",
        "at 9000 restart manager",
        "at 10000 restart m2",
    ]
    return swarm.simulate(seed=5, duration_ms=13_000, faults=faults)


@pytest.fixture(scope="module")
def services() -> Trace:
    """Return a run with a paused update and its rollback, a drained node, and a failed manager."""
    orders = [
        swarm.update("web", image="web:2", fails_after_ms=700, at_ms=3_000),
        swarm.drain("n4", at_ms=7_000),
    ]
    orders.append(swarm.rollback("web", at_ms=12_000))
    faults = ["at 25000 crash manager-1", "at 27000 crash manager-2", "at 30000 crash n1"]
    return swarm.simulate_services([WEB], orders=orders, faults=faults, duration_ms=32_000)


def check(document: Document) -> None:
    """Check that each scene is valid, and that each caption has both languages."""
    for frame in document.frames:
        frame.scene.check()
        said = frame.scene.caption
        assert isinstance(said, Words)
        english, chinese = said
        assert english.startswith("**")
        assert any("\u4e00" <= letter <= "\u9fff" for letter in chinese), chinese


def on_a_slide(document: Document) -> list[str]:
    """Return the captions that a slide shows, after checking its letters."""
    assert document.lecture is not None
    check(document.lecture)
    assert not unreadable(document.lecture)
    return [frame.scene.caption[0].replace("**", "") for frame in document.lecture.frames]


def test_every_scene_of_classic_swarm_is_whole_and_shows_what_the_manager_knows(
    classic: Trace,
) -> None:
    """Each known host has an eye icon, and none has it while there is no manager."""
    drawn = film(classic)
    check(drawn)
    for frame, step in zip(drawn.frames, classic, strict=True):
        eyes = {shape.id.split("/")[1] for shape in frame.scene.shapes if shape.id.endswith("/eye")}
        assert eyes == set(step.frame.more.known)  # type: ignore[union-attr]  # the run has pictures


def test_every_scene_of_swarm_mode_is_whole_and_crowns_the_leader(services: Trace) -> None:
    """There is at most one crown, and a cross for every stopped manager."""
    drawn = film(services)
    check(drawn)
    for frame, step in zip(drawn.frames, services, strict=True):
        crowns = [
            shape.id.split("/")[1]
            for shape in frame.scene.shapes
            if shape.id.startswith("manager/") and shape.id.endswith("crown")
        ]
        assert crowns == [name for name in [step.frame.more.leader] if name]  # type: ignore[union-attr]  # the run has pictures
    crosses = [
        shape.id
        for shape in drawn.frames[-1].scene.shapes
        if shape.id.startswith("manager/") and shape.id.endswith("cross")
    ]
    assert crosses == ["manager/manager-1/cross", "manager/manager-2/cross"]


def test_an_update_shows_its_slots_and_how_many_serve(services: Trace) -> None:
    """The bar shows the running tasks as a share of the desired ones; the film begins shortly
    before the update.
    """
    drawn = update_film(services)
    check(drawn)
    assert drawn.frames[0].time_us < 3_100_000
    for frame in drawn.frames:
        bar, rim = frame.scene.find("panel/bar/1"), frame.scene.find("panel/bar")
        assert isinstance(bar, Rect)
        assert isinstance(rim, Rect)
        assert number_at(bar.w, 0) <= number_at(rim.w, 0) + 1e-6
    assert [band.text[0] for band in drawn.bands][:3] == ["updating", "paused", "rolling back"]
    said = on_a_slide(drawn)
    assert said[0] == "web runs 4 tasks. A new version is next."
    stops = said.index("The update pauses: a new task has failed.")
    assert stops < said.index("Back to the old version.") < len(said) - 1


def test_a_request_goes_through_the_mesh_and_back(services: Trace) -> None:
    """The film shows the client, the node's port, the network, a task, and the response to the
    client; the mesh does not change.
    """
    mesh = mesh_of(services.at_ms(2_900).frame)  # type: ignore[arg-type]  # the run has pictures
    drawn = mesh_film(mesh, [("n4", 8080), ("n4", 8080)])
    check(drawn)
    assert mesh.turns == {}
    assert [frame.kind for frame in drawn.frames].count("answer") == 2
    assert [text.partition(" ")[0] for text in on_a_slide(drawn)] == [
        "A",
        "n4",
        "The",
        "Now",
        "n4",
        "The",
    ]
    packets = [frame.scene.find("packet") for frame in drawn.frames]
    assert all(isinstance(packet, Token) for packet in packets)
    assert (packets[0].x, packets[0].y) == (packets[-1].x, packets[-1].y)  # type: ignore[attr-defined]  # they are tokens


def test_a_request_to_nothing_is_refused_in_the_picture(services: Trace) -> None:
    """A closed port and a failed node are shown in the picture; an unknown node raises an error."""
    mesh = mesh_of(services[-1].frame)  # type: ignore[arg-type]  # the run has pictures
    drawn = mesh_film(mesh, [("n2", 9999), ("n1", 8080)])
    check(drawn)
    said = [frame.scene.caption[0] for frame in drawn.frames]
    assert "no service has published port 9999" in said[1]
    assert "n1 is down" in said[3]
    assert len(on_a_slide(drawn)) == 4
    with pytest.raises(SwarmError, match="unknown node 'n9'"):
        mesh_film(mesh, [("n9", 8080)])


def test_the_charts_say_what_happened(classic: Trace, services: Trace) -> None:
    """The charts have a line for each phase of the update, a cross for each failed task, and a grey
    interval without a leader.
    """
    ax = version_timeline(services, "web", language="zh")
    assert len([line for line in ax.lines if not line.get_gid()]) == len(
        services.where("update_status")
    )
    crosses = [line for line in slot_timeline(services, "web").lines if line.get_marker() == "x"]
    assert len(crosses) == len(
        [step for step in services.where("task_state") if step.detail.state == "failed"]
    )
    assert (
        len(manager_timeline(services).patches) == 3
    )  # before the election; at the end, when first one and then two have failed
    assert len(manager_timeline(classic).patches) == 1


def test_the_table_is_that_of_docker(services: Trace) -> None:
    """There is one row per task, and the newest of each slot comes first."""
    table = task_table(services, "web", at_ms=10_000)
    assert list(table.columns) == [
        "name",
        "id",
        "version",
        "node",
        "desired_state",
        "current_state",
        "message",
    ]
    first = table[table["name"] == "web.1"]
    assert first["id"].map(lambda text: int(text[1:])).is_monotonic_decreasing
    assert set(first["version"]) == {1, 2}


def test_films_save_and_other_runs_are_refused(
    classic: Trace, services: Trace, tmp_path: Path
) -> None:
    """The film is saved as one file; traces of other systems, or of classic Swarm instead of swarm
    mode, have their own error.
    """
    assert services.play().save(tmp_path / "swarm.html").stat().st_size > 10_000
    with pytest.raises(ScheduleError, match=r"expected a trace from swarm\.simulate"):
        film(Trace("borg", 0, classic.parameters, tuple(classic)))
    for refused in (
        update_film,
        lambda trace: mesh_of(trace[-1].frame),
        lambda trace: task_table(trace, "web"),
    ):
        with pytest.raises(ScheduleError, match="simulate_services"):
            refused(classic)
    with pytest.raises(ScheduleError, match="no service 'db', expected one of web"):
        update_film(services, service="db")
