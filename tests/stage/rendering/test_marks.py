"""Marks have the places, colors and words of their shapes at one instant."""

import pytest

from k8sedu.language import Words
from k8sedu.stage import Circle, Countdown, Group, Icon, Label, Line, Ramp, Rect, Token
from k8sedu.stage.rendering.marks import Pen, flatten_to_marks, outline_of

PEN = Pen(50, "dark", "zh")


def test_groups_pass_on_their_place_and_their_opacity() -> None:
    """Places add up and opacities multiply, and a group's layer counts for all its shapes."""
    inner = Group("inner", 1, 2, (Circle("dot", 10, 20, 3, opacity=0.5, layer=9),))
    outer = Group("outer", Ramp(0, 100, 0, 200), 300, (inner,), opacity=0.5)
    dot, box = flatten_to_marks((Rect("box", 0, 0, 5, 5, layer=1), outer), PEN, (1_000, 0))
    assert (dot.id, dot.x, dot.y, dot.opacity) == ("dot", 1_111, 322, 0.25)
    assert box.id == "box"


def test_what_is_invisible_or_unwanted_has_no_mark() -> None:
    """A hidden group hides its shapes."""
    hidden = Group("later", 0, 0, (Circle("dot", 0, 0, 3),), opacity=Ramp(60, 61, 0, 1))
    assert list(flatten_to_marks((hidden, Circle("ring", 0, 0, 3)), PEN, without={"ring"})) == []


def test_words_and_colors_are_those_of_the_pen() -> None:
    """A countdown has its value at the pen's time."""
    labels = Label("role", 0, 0, Words("leader", "领导者")), Label("left", 0, 0, Countdown(2_050))
    role, left = flatten_to_marks(labels, PEN)
    assert (role.text, role.style.fill, left.text) == ("领导者", "#E8EAED", "还剩 2 ms")


@pytest.mark.parametrize(("time_us", "tail"), [(5, None), (15, -15), (90, -28)])
def test_a_tail_is_no_longer_than_the_flight(time_us: int, tail: float | None) -> None:
    """The tail starts at the edge of the dot, and points back."""
    token = Token("message", Ramp(0, 100, 0, 100), 7, text="V", fill="blue")
    marks = {mark.id: mark for mark in flatten_to_marks((token,), PEN._replace(time_us=time_us))}
    assert (marks["message"].x, marks["message/text"].text) == (time_us, "V")
    assert ("message/tail" in marks) == bool(tail)
    assert not tail or marks["message/tail"].numbers == (-10, 0, tail, 0)


def test_outlines_are_relative_to_the_mark() -> None:
    """An icon is centered, an arrow has its head, and a shape without extent has no outline."""
    shapes = Icon("i", 9, 9, "minus", size=32), Line("l", 0, 0, 9, 0, arrow=True)
    icon, arrow, dot, box = map(
        outline_of, flatten_to_marks((*shapes, Circle("c", 1, 1, 0), Rect("r", 1, 1, 0, 4)), PEN)
    )
    assert icon == ("M3 8H13", 2, -8)
    assert arrow.d.count("L") == 3
    assert dot.d == box.d == ""
