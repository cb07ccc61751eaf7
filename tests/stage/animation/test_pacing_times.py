"""How long a film stays at each step, and how long it takes to the next."""

import pytest
from support.tiny_film import draw_server, make_film, make_frame

from k8sedu import Words
from k8sedu.stage import Token
from k8sedu.stage.animation.document import Jump, Mark
from k8sedu.stage.animation.pacing import (
    estimate_stops,
    find_telling_sentence,
    length,
    poster,
    reading_ms,
    stops,
)
from k8sedu.stage.scenes.motion import Ramp


def test_a_caption_takes_18_ms_a_letter_within_two_to_three_seconds():
    """It begins with 1.2 s, and a Chinese character counts as three letters."""
    captions = ["", "x" * 50, Words("x", "票" * 20), "x" * 500]
    assert list(map(reading_ms, captions)) == [2000, 2100, 2280, 3000]


def test_moves_follow_the_slowdown_within_limits():
    """At 50 times slower, the way to a stop takes 0.7 to 1.4 s, and another 0.15 to 0.5 s."""
    film = make_film(
        0,
        make_frame(1, "ask"),
        make_frame(21, "vote"),
        make_frame(22, "vote"),
        make_frame(50, "vote"),
        make_frame(900, "lead"),
        end_us=902_000,
    )
    assert stops(film) == ((2000, 700), (2000, 1000), (2000, 150), (0, 500), (0, 1400), (2000, 100))
    assert length(film) == (4, 11_850)


def test_routine_stops_only_at_marks_buttons_and_key_frames():
    """A long film's estimate draws no frames, and so knows only the marks and the buttons."""
    film = make_film(
        *range(10),
        make_frame(10, is_key=True),
        11,
        marks=(Mark(3000, "bolt", "crash"),),
        jumps=(Jump("vote", (6,)), Jump("any", (1, 2, 4, 5))),
    )
    assert [step for step, stop in enumerate(stops(film)) if stop.read_ms] == [0, 3, 6, 10]
    assert [stop.move_ms for stop in stops(film)[7:9]] == [150, 50]
    estimate = list(estimate_stops(film))
    assert estimate[1:4] == [(0, 50), (0, 700), (3000, 50)]
    assert [step for step, stop in enumerate(estimate) if stop.read_ms] == [3, 6, 11]


def test_a_short_film_of_steps_stops_at_each_new_caption():
    """Simulated time does not matter."""
    assert stops(make_film(0, 0, 900, pace="step")) == ((2000, 450), (0, 450), (2000, 0))


@pytest.mark.parametrize(
    ("shapes", "first_ms"), [((), 250), ((Token("vote", Ramp(0, 10_000, 0, 9), 0),), 300)]
)
def test_a_walkthrough_shares_the_way_by_time_but_lets_messages_fly(shapes, first_ms):
    """Half of a flight takes at least 0.3 s. A sentence takes 1.2 s, and 45 ms a letter."""
    film = make_film(
        make_frame(0, shapes=shapes), 5, make_frame(20, is_key=True), is_walkthrough=True
    )
    assert stops(film) == ((1470, first_ms), (0, 750), (1515, 0))


def test_a_preview_is_full_but_gives_no_answer_away():
    """A plain film shows its first picture that is half full, and a lab its last."""
    server = draw_server("n1", 50, 50)
    frames = [make_frame(0, shapes=server[:count], is_key=True) for count in (0, 1, 2, 2, 1)]
    frames.append(make_frame(0, shapes=server, is_key=True, is_answer=True))
    assert find_telling_sentence(make_film(*frames)) == 3
    assert [poster(make_film(*frames, plays=plays)) for plays in (False, True)] == [1, 5]
