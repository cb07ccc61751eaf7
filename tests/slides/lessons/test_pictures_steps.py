"""Which steps of a lesson's animation its slide shows."""

import pytest
from support.tiny_film import make_film

from k8sedu.slides.lessons import pictures
from k8sedu.stage import Player
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.embedding import read_page_part


@pytest.fixture
def list_times_ms(monkeypatch):
    """Return a function from a player to the times of the steps on its slide."""
    outputs = []
    monkeypatch.setattr(pictures, "display", lambda output, **_: outputs.append(output))

    def show(player):
        pictures.show_player(player)
        film = decode(read_page_part(outputs.pop()["text/html"]))
        return [frame.time_us // 1000 for frame in (film.lecture or film).frames]

    return show


@pytest.mark.parametrize(
    ("start", "times_ms"), [(None, [0, 2, 4, 6]), (2, [0, 2, 4, 6]), (3, [0, 2, 4]), (4, [0, 2, 4])]
)
def test_slides_end_where_the_lesson_opens_the_animation(list_times_ms, start, times_ms):
    """That step shows the answer, unless it is near the beginning."""
    film = make_film(*range(8), start=start, lecture=make_film(0, 2, 4, 6))
    assert list_times_ms(Player(film)) == times_ms


@pytest.mark.parametrize(("steps", "times_ms"), [({2, 3, 4}, [2, 4]), ({3}, [2]), ({0, 7}, [0, 6])])
def test_chosen_steps_get_their_slides(list_times_ms, steps, times_ms):
    """A single step without one gets the earlier slide, which gives no answer away."""
    film = make_film(*range(8), lecture=make_film(0, 2, 4, 6))
    assert list_times_ms(Player(film).edit(steps=steps)) == times_ms
