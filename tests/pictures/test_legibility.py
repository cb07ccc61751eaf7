"""Check that every film can be read from the last row of a lecture hall."""

from itertools import groupby

import pytest
from support.films import FILMS, film
from support.legibility import Eye, faults, letters, unreadable

from k8sedu.language import Words
from k8sedu.stage import Group, Label, Rect, Scene, Shape
from k8sedu.stage.animation.lecture import SMALLEST, WIDTH

EYE = Eye(0, "light", "en")
LONGEST = 66
"""Letters of a caption on one line of a slide."""


@pytest.mark.parametrize("name", FILMS)
def test_a_film_can_be_read_from_the_last_row(name: str) -> None:
    """Letters are large enough and have enough contrast, and no text leaves its box or the picture
    or overlaps other text.
    """
    assert not unreadable(film(name))


@pytest.mark.parametrize("name", FILMS)
def test_a_slide_can_be_read_from_six_metres(name: str) -> None:
    """On a slide, every film has short captions, and letters of at least 20 px of 720."""
    lecture = film(name).lecture
    assert lecture is not None, (
        f"{name} has no picture for a slide; see k8sedu.stage.animation.lecture"
    )
    assert not unreadable(lecture)
    sizes = {
        line.size * WIDTH / frame.scene.width
        for frame in lecture.frames
        for line in letters(frame.scene.shapes, Eye(frame.time_us, "light", "en"))
    }
    assert min(sizes) >= SMALLEST
    captions = [frame.scene.caption for frame in lecture.frames]
    stops = [caption for caption, _ in groupby(captions)]
    for words in stops:
        # A count, or the reason for the ending, may take a second line.
        lines = 2 if words == stops[-1] or "skipped)" in words[0] else 1
        assert len(str(words[0]).replace("**", "")) <= lines * LONGEST, words


@pytest.mark.parametrize(
    ("shape", "fault"),
    [
        (Label("small", 100, 100, "small", size=9), "letters of 9 in a picture 384 high"),
        (Label("pale", 100, 100, "pale", fill="grey"), "a contrast of 2.8"),
        (Label("faded", 100, 100, "faded", opacity=0.5), "a contrast of"),
        (
            Group("ghost", 0, 0, (Label("inside", 100, 100, "inside"),), opacity=0.4),
            "a contrast of",
        ),
        (
            Group(
                "box",
                50,
                90,
                (Rect("box/rect", 0, 0, 30, 20, fill="card"), Label("wide", 15, 10, "too wide")),
            ),
            "in a box of 30",
        ),
        (Label("cut", 580, 100, "cut off at the edge"), "runs out of the picture"),
        (
            Group("pair", 0, 0, (Label("one", 100, 100, "one"), Label("two", 105, 104, "two"))),
            "lies on two",
        ),
    ],
    ids=lambda value: value.id if isinstance(value, Shape) else "",
)
def test_what_cannot_be_read_is_found(shape: Shape, fault: str) -> None:
    """The check finds each kind of problem, even inside groups."""
    found = list(faults(Scene(shapes=(shape,)), EYE))
    assert any(fault in each for each in found), found


def test_what_can_be_read_is_no_fault() -> None:
    """Text on its own box, in a suitable colour, is accepted, whatever the colour of the shape
    below.
    """
    shapes = (
        Rect("ground", 0, 0, 300, 200, fill="tint:grey", opacity=0.3),
        Rect("box", 10, 10, 120, 30, fill="blue"),
        Label("name", 70, 25, Words("a name", "名字"), fill="on:blue"),
    )
    assert not list(faults(Scene(shapes=shapes), EYE))
