"""Tests for suggestions of similar words."""

import pytest

from k8sedu.text.spelling import nearest

WORDS = ("user", "tasks", "priority", "at", "for", "cpu", "memory", "disk", "gpu")


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("mem", "memory"),
        ("Memory", "memory"),
        ("memroy", "memory"),
        ("task", "tasks"),
        ("prio", "priority"),
        ("cpus", "cpu"),
        ("cup", "cpu"),
        ("zone", ""),
        ("cpu_generation", ""),
    ],
)
def test_a_slip_is_recognised(typed: str, meant: str) -> None:
    """Missing, additional, swapped and capital letters are recognised; a different word gets no
    suggestion.
    """
    assert nearest(typed, WORDS) == meant


def test_a_word_of_the_trade_is_known_by_whoever_gives_it() -> None:
    """Synonyms are passed by the caller: `ram` does not look similar to `memory`, but has the same
    meaning.
    """
    assert (nearest("RAM", WORDS), nearest("RAM", WORDS, {"ram": "memory"})) == ("", "memory")
