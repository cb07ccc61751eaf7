"""Tests for constant answers: a function only gets points for results that depend on its
arguments.
"""

import pytest

from k8sedu.homework.assignment.constant_answers import (
    IGNORES_ARGUMENTS,
    MEMORIZED_ANSWERS,
    ObservedAnswer,
    as_text,
    find_constant_functions,
)

VISIBLE, HIDDEN = {3: 2, 5: 3}, {7: 4, 10: 6, 4: 3}
"""Number of servers → majority."""


def why(answers: dict[int, object]) -> object:
    """Return the results that do not count: servers → the function's result."""
    wanted = VISIBLE | HIDDEN
    given = [
        ObservedAnswer(
            "majority", str(size), as_text(met), met == wanted[size], size in HIDDEN, size != 4
        )
        for size, met in answers.items()
    ]
    return find_constant_functions(given).get("majority")


@pytest.mark.parametrize(
    ("unseen", "expected"),
    [
        ({7: 4, 10: 6, 4: 3}, None),
        ({7: 4, 10: 5, 4: 2}, None),  # half is enough: the result is wrong, but not constant
        ({7: None, 10: None, 4: None}, MEMORIZED_ANSWERS),
        ({7: 4, 10: 4, 4: 4}, MEMORIZED_ANSWERS),
        ({7: 7, 10: 10, 4: 4}, MEMORIZED_ANSWERS),
    ],
)
def test_what_was_learnt_by_heart_earns_nothing(
    unseen: dict[int, object], expected: object
) -> None:
    """A table of the visible results gets no points, whatever it returns otherwise; an ordinary
    mistake only loses its own points.
    """
    assert why({**VISIBLE, **unseen}) is expected


def test_who_does_not_ask_again_gives_the_visible_points() -> None:
    """Without a hidden check, a weak answer cannot be distinguished from a table, so the points
    stay the same, as for assignments of earlier releases.
    """
    assert (
        find_constant_functions(
            [ObservedAnswer("majority", str(size), "2", size == 3, size > 5) for size in (3, 7, 9)]
        )["majority"]
        is IGNORES_ARGUMENTS
    )
    answers = {3: (True, "2"), 7: (False, "1"), 9: (False, "0")}
    assert not find_constant_functions(
        ObservedAnswer("majority", str(size), text, is_right, size > 5)
        for size, (is_right, text) in answers.items()
    )


def test_the_same_in_every_place_is_one_answer() -> None:
    """A list with the same value in every position counts as one constant answer, however long it
    is.
    """
    lists = [
        ObservedAnswer("legal", str(size), as_text([True] * size), size == 1) for size in (1, 2, 3)
    ]
    assert find_constant_functions(lists)["legal"] is IGNORES_ARGUMENTS
