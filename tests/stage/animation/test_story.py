"""Tests for the rule that chooses steps."""

from collections import Counter

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.language import as_bilingual
from k8sedu.stage.animation.story import Point, choose_steps

ROLES = {"w": "line", "x": "line", "l": "leader", "c": "outcome", "v": "detail"}


def points_of(letters: str) -> list[Point]:
    """Return a point for each write, crash, leader, commit and vote."""
    return [
        Point(place, ROLES[letter], as_bilingual(letter)) for place, letter in enumerate(letters)
    ]


@given(st.text("wxlcv", min_size=12, max_size=80))
def test_shown_and_skipped_steps_add_up(letters: str) -> None:
    """Only details disappear, and they never make a story longer than ten steps."""
    chosen = choose_steps(points_of(letters))
    counted = "".join(point.caption.en * (1 + point.skipped) for point in chosen)
    assert Counter(counted.replace("v", "")) == Counter(letters.replace("v", ""))
    assert len(chosen) <= 10 or "v" not in counted
    assert chosen == sorted(chosen)


def test_a_count_does_not_reach_across_a_single_event() -> None:
    """The writes before a crash and those after it are counted separately."""
    chosen = choose_steps(points_of("wc" * 9 + "xl" + "wc" * 5))
    assert "".join(f"{each.caption.en}{each.skipped or ''}" for each in chosen) == "wcw7c7xlwcw3c3"


def test_a_result_stands_for_its_line_only_if_steps_are_scarce() -> None:
    """A line whose result comes after another event keeps its step."""
    points = [
        each._replace(subject=subject)
        for each, subject in zip(points_of("wcwxc"), "aab-b", strict=True)
    ]
    assert choose_steps(points) == points
    assert choose_steps(points, aim=3) == points[1:]
