"""What leaves with a hidden name, also in other frames than the one in which it was read."""

import pytest
from support.tiny_film import draw_server

from k8sedu.stage import Circle, Fact, Label, Rect, Scene, StateRow
from k8sedu.stage.scenes.motion import Countdown, Ramp
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.walkthroughs.hiding import hide_names
from k8sedu.stage.walkthroughs.names import Picture

PARTS = Parts({"servers": "node"}, things={r"node/(n\d)/name": "(node|lane)/{}|axis"})
BOX = Rect("cell/box", 50, 50, 100, 80, stroke="ink")
APPEARING = Ramp(5, 9, 0, 1)


def look_up(text, *shapes):
    return Picture(Scene(shapes=shapes), PARTS, 0).look_up(text)


def list_remaining(name, *shapes, time_us=0):
    return [shape.id for shape in hide_names(Scene(shapes=shapes), [name], PARTS, time_us).shapes]


def test_a_shape_can_be_hidden_by_its_tooltip():
    """It has no text of its own."""
    dot = Circle("dot", 9, 9, 4, fill="bad", label="a crash")
    assert list_remaining(look_up("crash", dot), dot) == []


def test_a_server_takes_all_its_shapes_along_except_the_axis():
    """They need not be on its box."""
    shapes = (
        *draw_server("n1", 99, 99),
        Rect("lane/n1", 300, 9, 9, 9),
        Rect("axis/line", 0, 0, 9, 9),
    )
    assert list_remaining(look_up("n1", *shapes), *shapes) == ["axis/line"]


@pytest.mark.parametrize(("label", "remaining"), [("tea", ["longer"]), ("green tea", [])])
def test_a_label_that_appears_while_the_frame_plays_is_hidden_too(label, remaining):
    """A name that was a whole label hides only whole labels."""
    name = look_up("tea", Label("first", 9, 9, label))
    later_labels = (
        Label("same", 9, 9, "tea", opacity=APPEARING),
        Label("longer", 9, 99, "black tea", opacity=APPEARING),
    )
    assert list_remaining(name, *later_labels) == remaining


def test_a_hidden_countdown_stays_hidden_while_it_counts():
    """Any other label is shown again when its text changes."""
    timer = Label("timer", 9, 9, Countdown(40_000))
    assert list_remaining(look_up("40 ms left", timer), timer, time_us=9_000) == []
    name = look_up("follower", Label("role", 9, 9, "follower"))
    assert list_remaining(name, Label("role", 9, 9, "leader")) == ["role"]


@pytest.mark.parametrize(
    ("label_ids", "remaining"),
    [
        (["value"], []),
        (["value", "other"], ["cell/box", "other"]),
        (["cell/name", "other"], []),
        (["cell/title", "other"], ["cell/box", "other"]),
    ],
)
def test_a_box_leaves_with_its_last_text_or_its_name(label_ids, remaining):
    """A heading leaves alone."""
    labels = [
        Label(own, 99, y, text) for own, y, text in zip(label_ids, (70, 99), "ab", strict=False)
    ]
    assert list_remaining(look_up("a", *labels), BOX, *labels) == remaining


def test_the_description_loses_each_piece_of_a_hidden_label():
    """It also loses the name itself. A server's label may mention others, whose rows stay."""
    labels = Label("role", 9, 9, "old leader, term 2"), Label("node/n1/name", 9, 99, "n1, up")
    facts = Fact("leader"), Fact("term 2"), Fact("up")
    scene = Scene(shapes=labels, description=(StateRow("n2", facts),))
    names = [look_up(text, *labels) for text in ("leader", "n1")]
    assert hide_names(scene, names, PARTS, 0).description == (StateRow("n2", (Fact("up"),)),)
