from dataclasses import replace

import pytest

from k8sedu.stage import Document, Frame, Player, Scene
from k8sedu.stage.animation.document import Band, DocumentError, Jump, Mark
from k8sedu.stage.animation.excerpts import cut_film, retitle_film
from k8sedu.trace import Frozen, Step

FRAMES = tuple(
    Frame(time_ms * 1000, kind, "", Scene(shapes=(), title=kind))
    for time_ms, kind in zip((0, 10, 10, 20, 30), "abcde", strict=True)
)
FILM = Document(
    title="letters",
    frames=FRAMES,
    phone=FRAMES,
    lecture=Document(title="short", frames=FRAMES[::3]),
    bands=(Band(0, 10_000, "early", "blue"), Band(10_000, 30_000, "late", "blue")),
    marks=(Mark(0, "crown", "a"), Mark(20_000, "crown", "d")),
    jumps=(Jump("next", (0, 3)),),
)


@pytest.mark.parametrize(("start", "end", "kinds"), [(10, 20, "bcd"), (15, 25, "cd"), (3, 4, "a")])
def test_a_cut_has_the_pictures_of_its_period(start: int, end: int, kinds: str) -> None:
    """It opens with what is on screen at its start, also on a phone."""
    cut = cut_film(FILM, start_ms=start, end_ms=end)
    assert "".join(frame.kind for frame in cut.frames) == kinds
    assert (cut.frames[0].time_us, cut.last_us) == (start * 1000, end * 1000)
    assert cut.phone == cut.frames


def test_the_scrubber_is_cut_too() -> None:
    """Buttons lead to the same pictures as before."""
    cut = cut_film(FILM, start_ms=15, end_ms=25)
    assert cut.bands == (Band(15_000, 25_000, "late", "blue"),)
    assert cut.marks == FILM.marks[1:]
    assert [cut.frames[step].kind for step in cut.jumps[0].steps] == ["d"]


def test_a_title_replaces_every_headline() -> None:
    """This includes the short version and the form for a phone."""
    film = retitle_film(FILM, "Mine")
    assert film.phone
    assert film.lecture
    frames = (*film.frames, *film.phone, *film.lecture.frames)
    assert {frame.scene.title for frame in frames} == {"Mine"}


def test_a_still_takes_any_moment() -> None:
    """A step of the run finds its own picture among those with the same time."""
    player = Player(replace(FILM, pace="step"))
    assert player.still(-1) == player.still("30ms") == player.still(4)
    assert player.still(Step(99, 10_000, "b", "", Frozen(), None)) == player.still(1)
    for outside in (-6, "1s"):
        with pytest.raises(DocumentError, match=f"{outside} is not in the animation"):
            player.still(outside)
