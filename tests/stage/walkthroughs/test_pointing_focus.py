"""What a focus keeps bright, and what a sentence adds to the view and the description."""

from dataclasses import replace

import pytest
from support.tiny_film import draw_server, make_film

from k8sedu import Say, Words
from k8sedu.stage import Frame, Icon, Label, Line, Rect, Scene, StateRow, walk_through
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.walkthroughs.directions import Note, Target
from k8sedu.stage.walkthroughs.names import Name
from k8sedu.stage.walkthroughs.notes import Neighbors, Placements
from k8sedu.stage.walkthroughs.places import Place
from k8sedu.stage.walkthroughs.pointing import point_at
from k8sedu.stage.walkthroughs.shots import Shot

PARTS = Parts(
    {"servers": "node", "values": "value"}, things={r"node/(n\d)/name": "(node|timer)/{}"}
)
SHAPES = (
    *draw_server("n1", 100, 100),
    *draw_server("n2", 300, 100),
    Rect("timer/n1", 100, 300, 9, 9),
    Line("link", 134, 100, 266, 100),
    Rect("cell", 400, 190, 40, 20, stroke="ink"),
    Label("value", 402, 200, "tea", anchor="start"),
    Icon("sign", 388, 200, "bolt"),
)
SCENE = Scene(shapes=SHAPES, description=(StateRow("All is well"),), card_width=0)
N1 = "node/n1/box node/n1/name timer/n1"
N2 = "node/n2/box node/n2/name"
TEA = "cell value sign"
SHOT = Shot(Place(0, 0), Words("So.", "So."), frozenset())


def point(scene, shot):
    return point_at(scene, shot, PARTS, Neighbors(Placements(), []))[0]


def note_on(target):
    return SHOT._replace(notes=(Note("key", Words("here", "here"), (target,)),))


@pytest.mark.parametrize(
    ("focus", "ids", "row"),
    [
        ("n1", N1, "n1"),
        ("n1, n2", f"{N1} {N2} link", "n1, n2"),
        ("tea", TEA, "tea"),
        ("tea, n2", f"{TEA} {N2}", "tea, n2"),
        ("hot", TEA, "tea"),
    ],
)
def test_a_focus_keeps_all_that_belongs_to_its_names_bright(focus, ids, row):
    """A line needs both of its ends. The words of a note stand for its target."""
    film = make_film(Frame(0, "", "", SCENE), parts=PARTS)
    (frame,) = walk_through(film, [Say("So.", focus=focus, note={"tea": "too hot"})]).frames
    assert {shape.id for shape in SHAPES if shape in frame.scene.shapes} == set(ids.split())
    assert frame.scene.description[1].text.en == f"Highlighted: {row}"


def test_a_form_without_the_focus_is_not_dimmed():
    """Its description gets no empty row, either."""
    assert point(SCENE, SHOT._replace(focus=("gone",), highlighted=(Name("gone"),))) == SCENE


def test_a_focus_does_not_begin_a_description():
    """A screen reader would then lose the labels."""
    shot = SHOT._replace(focus=("n1",), highlighted=(Name("n1"),))
    assert point(replace(SCENE, description=()), shot).description == ()


@pytest.mark.parametrize(
    ("scene", "rows"),
    [
        (SCENE, ["All is well"]),
        (replace(SCENE, description=()), ["Labels: n1, n2, tea"]),
        (Scene(shapes=()), []),
    ],
)
def test_a_note_follows_the_description_or_else_the_labels(scene, rows):
    """A screen reader gets the labels only while there is no description."""
    description = point(scene, note_on(Target(Name("n1")))).description
    assert [row.text.en for row in description] == [*rows, "Note on n1: here"]


def test_a_note_changes_the_viewport_only_if_it_needs_room():
    """A picture without a viewport gets one only then."""
    shot = note_on(Target(Name("n1")))
    for viewport in (None, Box(0, 0, SCENE.width, SCENE.height)):
        assert point(replace(SCENE, viewport=viewport), shot).viewport == viewport
    small_scene = Scene(shapes=draw_server("n1", 30, 20), width=60, height=40)
    assert point(small_scene, shot).viewport.h > 40


def test_a_focus_keeps_the_curtain_open():
    """The step of the sentence can still be seen."""
    shapes = (*SHAPES, Rect("axis/ahead", 500, 0, 100, 99))
    scene = Scene(shapes=shapes, axis=TimeAxis(0, 100, 500, 600, 0, 99))
    shot = SHOT._replace(
        place=Place(0, 0, {"actor": "n1"}), focus=("n1",), highlighted=(Name("n1"),)
    )
    assert point(scene, shot).find("axis/ahead").x > 500
