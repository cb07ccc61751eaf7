"""The step of a sentence can be seen on the time axis."""

from dataclasses import replace

import pytest

from k8sedu import Words
from k8sedu.stage import Circle, Label, Line, Rect, Scene
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.motion import Ramp, number_at
from k8sedu.stage.scenes.parts import NO_PARTS
from k8sedu.stage.walkthroughs.directions import Note, Target
from k8sedu.stage.walkthroughs.names import Picture
from k8sedu.stage.walkthroughs.own_step import label_step, uncover_step
from k8sedu.stage.walkthroughs.places import Place
from k8sedu.stage.walkthroughs.script import Cue, make_cue
from k8sedu.stage.walkthroughs.shots import Shot

AXIS = TimeAxis(0, 500, left=0, right=500, top=0, bottom=200)
"""One px is one µs."""
SHOT = Shot(Place(0, 200, {"key": "a"}, make_cue("put a 1", 200)), Words("So.", "So."), frozenset())
SIGN = Circle("sign", 200, 100, 4, fill="bad", label="a crash", opacity=Ramp(200, 500, 0.5, 1))


def make_picture(*shapes):
    return Picture(Scene(shapes=shapes, axis=AXIS), NO_PARTS, 200)


@pytest.mark.parametrize(
    ("changes", "opening"), [({}, 12), ({"next_us": 206}, 5), ({"place": Place(0, 200)}, 0)]
)
def test_the_curtain_opens_a_little_at_a_step(changes, opening):
    """It stops short of the next sentence's step."""
    picture = make_picture(Rect("axis/ahead", 200, 0, 300, 200))
    (curtain,) = uncover_step(picture, SHOT._replace(**changes)).shapes
    assert (curtain.x, curtain.w) == pytest.approx((200 + opening, 300 - opening))


@pytest.mark.parametrize(
    ("x", "anchor", "pieces"),
    [
        (199, "end", [(0, 91), (109, 200)]),
        (201, "start", [(0, 91), (109, 200)]),
        (197, "end", [(0, 200)]),
    ],
)
def test_the_playhead_keeps_two_px_from_a_text(x, anchor, pieces):
    """It is interrupted there."""
    picture = make_picture(
        Label("text", x, 100, "x", size=14, anchor=anchor), Line("axis/playhead", 200, 0, 200, 200)
    )
    assert [(line.y1, line.y2) for line in uncover_step(picture, SHOT).shapes[1:]] == pieces


@pytest.mark.parametrize(
    ("x", "text", "since_us", "is_needed"),
    [
        (180, "a", 200, False),
        (220, "put", 200, False),
        (200, "b", 200, True),
        (160, "a", 200, True),
        (240, "a", 200, True),
        (200, "a", 190, True),
    ],
)
def test_a_step_gets_a_label_unless_the_view_has_one_nearby(x, text, since_us, is_needed):
    """The label of an earlier write to the same key does not count."""
    picture = make_picture(Label("write", x, 100, text, opacity=Ramp(since_us, 500, 0.5, 1)))
    labels = [note.text.en for note in label_step(picture, SHOT)]
    assert labels == (["put a 1"] if is_needed else [])


@pytest.mark.parametrize(
    ("anchor", "end_us", "room", "shift"),
    [
        ("start", 500, 99, 12),
        ("start", 500, 1, 1),
        ("start", 500, -5, 0),
        ("start", 400, 99, 0),
        ("middle", 500, 99, 0),
    ],
)
def test_a_label_that_runs_ahead_of_the_curtain_keeps_its_distance(anchor, end_us, room, shift):
    """It goes no further than the edge of the paper. Other shapes stay."""
    label = Label("value", Ramp(200, end_us, 204, 504), 50, "x", anchor=anchor)
    bar = Rect("bar", 200, 90, 99, 9, fill="bad")
    text = make_picture(label).labels[0].box
    scene = Scene(shapes=(label, bar), axis=AXIS, width=text.x + text.w + room)
    moved_label, moved_bar = uncover_step(Picture(scene, NO_PARTS, 200), SHOT).shapes
    assert number_at(moved_label.x, 200) == pytest.approx(204 + shift)
    assert moved_bar == bar


@pytest.mark.parametrize(("next_us", "opening"), [(1500, 0), (1515, 0.5)])
def test_the_curtain_stays_one_px_before_a_very_near_step(next_us, opening):
    """It never closes. Here, one px is ten µs."""
    axis = AXIS._replace(end_us=5000)
    scene = Scene(shapes=(Rect("axis/ahead", 150, 0, 350, 200),), axis=axis)
    shot = SHOT._replace(place=SHOT.place._replace(time_us=1500), next_us=next_us)
    (curtain,) = uncover_step(Picture(scene, NO_PARTS, 1500), shot).shapes
    assert curtain.x == pytest.approx(150 + opening)


def test_a_playhead_is_cut_only_where_it_crosses_a_text():
    """A whole one keeps its motion, and a text at its top leaves no stump."""
    playhead = Line("axis/playhead", Ramp(200, 500, 200, 500), 0, Ramp(200, 500, 200, 500), 200)
    assert uncover_step(make_picture(playhead), SHOT).shapes == (playhead,)
    _, piece = uncover_step(
        make_picture(Label("text", 200, 9, "x", size=14), playhead), SHOT
    ).shapes
    assert (piece.id, piece.y1, piece.y2) == ("axis/playhead", 18, 200)


@pytest.mark.parametrize(("time_us", "count"), [(200, 0), (100, 1)])
def test_a_note_of_the_author_on_a_step_replaces_its_label(time_us, count):
    """A note on another time does not."""
    note = Note("key", Words("x", "x"), (Target(time_us=time_us),))
    assert len(list(label_step(make_picture(), SHOT._replace(notes=(note,))))) == count


@pytest.mark.parametrize(
    ("shapes", "texts"),
    [
        ([SIGN], ["a crash"]),
        ([SIGN, Label("far", 200, 20, "x")], ["a crash"]),
        ([SIGN, Label("near", 200, 80, "x")], []),
        ([replace(SIGN, x=228)], []),
        ([replace(SIGN, x=172)], []),
        ([replace(SIGN, opacity=1)], []),
        ([replace(SIGN, label=None)], []),
        ([Rect("bar", 200, 99, 9, 9, label="a term", opacity=SIGN.opacity)], []),
    ],
)
def test_a_step_without_a_line_is_labeled_with_the_tooltip_of_its_sign(shapes, texts):
    """That is a dot or an icon which has just appeared, less than 24 px from the step."""
    shot = SHOT._replace(place=SHOT.place._replace(cue=Cue(200)))
    assert [note.text.en for note in label_step(make_picture(*shapes), shot)] == texts


def test_the_label_of_a_step_points_at_its_own_sign():
    """An earlier step has the same tooltip."""
    picture = make_picture(replace(SIGN, id="old", x=50, opacity=1), SIGN)
    shot = SHOT._replace(place=SHOT.place._replace(cue=Cue(200)))
    (note,) = label_step(picture, shot)
    assert [mark.shape for mark in picture.find_again(note.targets[0].name)] == [SIGN]
