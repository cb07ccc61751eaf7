"""A player shows, edits and sends the steps that it is asked for."""

import pytest
from support.tiny_film import make_film, make_frame

from k8sedu.stage import DocumentError, Player
from k8sedu.stage.animation.document import Band, Jump, Mark
from k8sedu.stage.animation.excerpts import find_slide, replace_captions

FILM = make_film(
    10,
    20,
    30,
    40,
    pace="step",
    bands=(Band(0, 20_000, "one", "grey"), Band(20_000, 40_000, "two", "grey")),
    marks=tuple(Mark(time_us, "bolt", "crash") for time_us in (10_000, 20_000, 30_000, 40_000)),
    jumps=(Jump("early", (0,)), Jump("late", (2, 3))),
)


def list_captions(film):
    return [frame.scene.caption for frame in film.frames]


@pytest.mark.parametrize(
    ("step", "time_ms"),
    [(None, 20), (0, 10), (-1, 40), (-4, 10), ("29ms", 20), ("30ms", 30), ("40ms", 40)],
)
def test_a_still_is_chosen_by_number_or_time(step, time_ms):
    """By default, it is the step on screen."""
    assert f"tick {time_ms}" in Player(FILM, step=1).still(step)


@pytest.mark.parametrize("step", [4, -5, "41ms"])
def test_a_still_beyond_the_film_is_refused(step):
    """It does not silently become the nearest one."""
    with pytest.raises(DocumentError, match="not in the animation"):
        Player(FILM).still(step)


def test_an_edit_uses_the_step_numbers_of_the_original():
    """A range includes its last step, and the scrubber follows."""
    player = Player(FILM).edit(steps=(1, 2), title="Mine", captions={2: "**Look.**"})
    assert player.captions() == {0: "tick 20", 1: "Look."}
    assert player.title_at(0) == "Mine"
    assert player.film.bands == (Band(20_000, 30_000, "two", "grey"),)
    assert player.film.marks == FILM.marks[1:3]
    assert player.film.jumps == (Jump("late", (1,)),)


def test_the_short_film_keeps_language_theme_and_privacy():
    """An edit of a private run stays private, too."""
    player = Player(make_film(10, 20, lecture=make_film(20), language="zh", theme="dark"))
    player.is_private = True
    short = player.short()
    assert short.film == make_film(20, language="zh", theme="dark")
    assert short.is_private
    assert player.edit(title="Mine").is_private


@pytest.mark.parametrize(("is_walkthrough", "rewritten"), [(False, [2, 3]), (True, [1, 2])])
def test_a_new_caption_also_replaces_its_repetitions(is_walkthrough, rewritten):
    """They follow their step, but in a walkthrough they lead up to it."""
    film = make_film(0, 5, 5, 5, make_frame(5, is_key=True), is_walkthrough=is_walkthrough)
    captions = list_captions(replace_captions(film, {2: "Look."}))
    assert [step for step, caption in enumerate(captions) if caption == "Look."] == rewritten


def test_a_time_between_two_slides_finds_the_later_one():
    """That one shows the result."""
    assert [find_slide(FILM, 1000 * time_ms) for time_ms in (0, 20, 21, 99)] == [0, 1, 2, 3]


def test_each_film_that_is_sent_has_a_new_edition():
    """A page has the film on screen, without any trace of the earlier ones."""
    player = Player(make_film(0))
    first = player.document["edition"]
    player.show(FILM)
    assert player.document["edition"] == first + 1
    assert player.encoded() == Player(FILM).encoded()
