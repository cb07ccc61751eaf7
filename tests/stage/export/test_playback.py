"""A playback rests on each page for its reading time, and moves smoothly in between."""

from dataclasses import replace
from itertools import pairwise

from support.pixel_film import relay
from support.sample_film import specimen

from k8sedu.stage import Circle, Document, Frame, Rect, Scene, Shape
from k8sedu.stage.animation import pacing
from k8sedu.stage.export import Options, Pages
from k8sedu.stage.export.playback import END_MS, Playback
from k8sedu.stage.scenes.axis import TimeAxis


def steps_of(*scenes: tuple[Shape, ...]) -> Document:
    """Return an animation in single steps."""
    frames = (
        Frame(n, "", "", Scene(shapes=shapes, caption=f"step {n}"))
        for n, shapes in enumerate(scenes)
    )
    return Document(title="", frames=tuple(frames), pace="step")


def values(document: Document, name: str, field: str) -> list[float]:
    """Return a field of a mark in every shot that has the mark."""
    shots = Playback(Pages(document)).shots(20)
    return [getattr(mark, field) for shot in shots for mark in shot.marks if mark.id == name]


def test_the_pictures_that_rest_are_the_pages() -> None:
    """Each stays for over a second, and the whole lasts as long as in the player."""
    pages = Pages(specimen(steps=12))
    shots = list(Playback(pages).shots(20))
    assert [shot.marks for shot in shots if shot.ticks > 20] == [page.marks for page in pages]
    pages = Pages(relay())
    ticks = sum(shot.ticks for shot in Playback(pages).shots(20))
    assert ticks * 50 == pacing.length(relay()).ms + END_MS


def test_a_range_starts_and_ends_at_its_steps() -> None:
    """Nothing of the other steps glides in."""
    pages = Pages(relay(5), Options(steps=(1, 3)))
    first, *_, last = Playback(pages).shots(20)
    assert (first.marks, last.marks) == (pages.marks(1), pages.marks(3))


def test_a_message_flies_and_a_changed_shape_glides() -> None:
    """Neither moves back, and neither jumps."""
    for name, longest in (("flier", 7), ("ball", 50)):
        places = values(relay(), name, "x")
        assert all(0 <= after - before < longest for before, after in pairwise(places))
        assert places[-1] - places[0] >= 200


def test_shapes_fade_in_and_out() -> None:
    """A shape that has left is gone at the end."""
    document = steps_of((Circle("old", 9, 9, 5),), (Circle("new", 9, 9, 5),))
    old, new = (values(document, name, "opacity") for name in ("old", "new"))
    assert old == sorted(old, reverse=True)
    assert new == sorted(new)
    assert (len(set(old)) > 5, old[-1] < 0.01, new[0], new[-1]) == (True, True, 0, 1)


def test_a_shape_of_another_kind_can_take_over_an_id() -> None:
    """It fades in at its own place."""
    document = steps_of((Circle("it", 9, 9, 5),), (Rect("it", 99, 9, 5, 5),))
    assert set(values(document, "it", "x")) == {25, 115}


def test_nothing_glides_into_another_window_of_time() -> None:
    """The same place means another time there."""
    document = steps_of((Circle("it", 9, 9, 5),), (Circle("it", 99, 9, 5),))
    document = document.with_scenes(lambda n, it: replace(it, axis=TimeAxis(n, n + 1, 0, 1, 0, 1)))
    assert values(document, "it", "x") == [25, 115]
