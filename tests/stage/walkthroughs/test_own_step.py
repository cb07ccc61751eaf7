"""The step of a sentence can be seen on the time axis."""

from __future__ import annotations

import pytest

from k8sedu import Words
from k8sedu.stage import Label, Line, Rect, Scene
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.parts import NO_PARTS
from k8sedu.stage.walkthroughs.names import Picture
from k8sedu.stage.walkthroughs.own_step import label_step, uncover_step
from k8sedu.stage.walkthroughs.places import Place
from k8sedu.stage.walkthroughs.script import make_cue
from k8sedu.stage.walkthroughs.shots import Shot

AXIS = TimeAxis(0, 500, left=0, right=500, top=0, bottom=200)
"""One px is one µs."""
SHOT = Shot(Place(0, 200, {"key": "a"}, make_cue("put a 1", 200)), Words("So.", "So."), frozenset())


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
