"""A waiting picture shows the ways of its messages."""

import pytest
from support.tiny_film import make_frame

from k8sedu.stage import Token
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.walkthroughs.trails import draw_current_trails, draw_last_trails


def send(name, start_us):
    return Token(name, Ramp(start_us, 5000, 10, 30), Ramp(start_us, 5000, 20, 40), fill="ink")


@pytest.mark.parametrize(("count", "time_us", "trails"), [(10, 4999, 10), (11, 0, 0), (1, 5000, 0)])
def test_up_to_ten_messages_in_flight_get_an_arrow(count, time_us, trails):
    """It leads from the sender to the receiver."""
    scene = make_frame(0, shapes=(send(f"m{number}", 0) for number in range(count))).scene
    ways = [(line.x1, line.y1, line.x2, line.y2) for line in draw_current_trails(scene, time_us)]
    assert ways == [(10, 20, 30, 40)] * trails


@pytest.mark.parametrize(("step", "ids"), [(0, ["old/trail"]), (40, ["new/trail"]), (41, [])])
def test_the_last_messages_are_those_that_were_sent_last(step, ids):
    """They are looked for in 40 frames."""
    old = send("old", 0)
    frames = [make_frame(0, shapes=[old]), make_frame(1, shapes=[old, send("new", 1000)])]
    frames += [make_frame(9)] * 40
    assert [line.id for line in draw_last_trails(frames, step)] == ids


def test_no_later_message_is_taken_for_the_last_one():
    """The search ends at the first frame."""
    assert draw_last_trails([make_frame(0), make_frame(1, shapes=[send("new", 1000)])], 0) == []


def test_an_arrow_has_the_color_of_its_message_and_is_fainter():
    """It is also thinner than the outline of the message."""
    token = send("vote", 0)
    (line,) = draw_current_trails(make_frame(0, shapes=[token]).scene, 0)
    assert line.stroke == token.fill
    assert line.opacity < token.opacity
    assert line.width < token.width
