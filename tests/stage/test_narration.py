"""Diagrams, scenes, animations and charts all take sentences."""

import pytest
from matplotlib.figure import Figure
from support.picture_laws import said

from k8sedu import K8sEduError, Say, raft, stage
from k8sedu.stage.scenes.footprints import list_footprints


def test_a_diagram_is_built_up_box_by_box():
    """One line of an arrow's label also reads "leader"."""
    sentences = ["A.", Say("B.", show="leader", focus="candidate, leader")]
    first, second = stage.walkthrough(raft.views.role_diagram(), sentences).film.frames
    assert not [shape.id for shape in first.scene.shapes if "leader" in shape.id]
    (namesake,) = (own for own, text in said(first).items() if text == "leader")
    bright = {shape.id for shape in second.scene.shapes if shape.opacity == 1}
    assert {"role/leader", "edge/candidate/leader"} <= bright
    assert bright.isdisjoint({namesake, "edge/leader/follower"})


def test_a_scene_and_a_player_get_a_layout_for_slides():
    """A scene has room for a card by default."""
    talk = stage.walkthrough(stage.Scene(shapes=(stage.Label("a", 90, 90, "web"),)), ["A."])
    talk.is_private = True
    again = stage.walkthrough(talk, [Say("B.", note={"web": "mine"})])
    assert "mine" in said(again.film.lecture.frames[0]).values()
    assert again.is_private


def test_a_chart_of_a_run_grows_with_its_sentences():
    """Without a moment, it is complete."""
    run = raft.simulate("at 0 timeout n1; at 100ms x=1", size=3, duration=150)
    talk = run.walkthrough([Say("A.", at=50), Say("B.", at="x=1")], "commits")
    frames = [frame for frame in talk.film.frames if frame.is_key]
    assert ["x=1" in said(frame).values() for frame in frames] == [False, True]
    assert "x=1" in stage.list_names(run.walkthrough(["A."], "commits"))["all"]


def test_the_name_of_a_series_means_its_line():
    """The chart itself stays as it was."""
    ax = Figure(dpi=50).add_subplot()
    (line,) = ax.plot([0, 1], label="up")
    ax.plot([1, 1], label="flat")
    ax.legend()
    first, second = stage.walkthrough(
        ax, ["A.", Say("B.", show="up", note={"up": "so"})]
    ).film.frames
    assert {shape.label for shape in first.scene.shapes} == {None, "flat"}
    marks = list_footprints(second.scene.shapes, 0)
    (curve,) = (mark.box for mark in marks if mark.shape.label == "up")
    (stem,) = (mark for mark in marks if mark.shape.id.endswith("/stem"))
    assert stem.segments[-1][1] == pytest.approx((curve.middle, curve.level), abs=1)
    assert (line.get_gid(), ax.figure.dpi) == (None, 50)


def test_other_values_are_refused_with_advice():
    """None of them ends in an AttributeError."""
    with pytest.raises(K8sEduError, match="expected a diagram"):
        stage.walkthrough("picture.png", ["A."])
    with pytest.raises(K8sEduError, match=r"stage\.walkthrough"):
        stage.walk_through(raft.views.role_diagram(), ["A."])
    with pytest.raises(K8sEduError, match="contains an image"):
        stage.walkthrough(Figure().add_subplot().imshow([[0]]).axes, ["A."])
