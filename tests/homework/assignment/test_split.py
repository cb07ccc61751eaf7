"""Tests for listing the checks of a test cell without a student's code."""

import pytest

from k8sedu.homework.assignment.checking import Answer, check, earned
from k8sedu.homework.assignment.notebook import Cell
from k8sedu.homework.assignment.split import Checks, SplitError, checks, split_cells, tree_of

NAMES = {"check": check, "earned": earned, "given": {"size": 5}}


def list_checks(source: str) -> Checks:
    """Return the checks of a test cell."""
    (test,) = split_cells([Cell("code", source, "q1-tests", grade=True)], frozenset(NAMES))
    return checks(test, NAMES)


def claims(source: str) -> list[tuple[str, str]]:
    """Return (call, what is wrong with 3) for each check of a test cell."""
    asked = list_checks(source)
    return [(repr(claim.call), claim.judge.fault(3)) for claim in asked.claims]


@pytest.mark.parametrize(
    ("source", "calls"),
    [
        ("check('a', f(given['size']), 3)\nearned('q1', 1)", ["f(5)"]),
        ("check('a', lambda: x, 3)\nearned('q1', 1)", ["x"]),
        ("check('a', await f(2), 3)\nearned('q1', 1)", ["f(2)"]),
        ("check('a', lambda: f(1), 3)\nearned('q1', 1)", ["f(1)"]),
        ("check('a', f(1, [2]), 3)\nearned('q1', 1)", ["f(1, [2])"]),
        (
            "for n in range(3):\n    check(f'{n}', lambda: f(n), 3)\nearned('q1', 1)",
            ["f(0)", "f(1)", "f(2)"],
        ),
        ("check('a', lambda: f(1)['x'][0], 3)\nearned('q1', 1)", ["f(1)['x'][0]"]),
        (
            "def ask(n, m=2):\n    check('a', lambda: f(n, m), 3)\nask(1)\nearned('q1', 1)",
            ["f(1, 2)"],
        ),
        (
            "from math import comb\ncheck('a', lambda: f(comb(3, 1)), comb(3, 1))\nearned('q1', 1)",
            ["f(3)"],
        ),
        ("check('a', lambda n=4: f(n), 3)\nearned('q1', 1)", ["f(4)"]),
    ],
)
def test_ordinary_tests_are_split(source: str, calls: list[str]) -> None:
    """The call is recorded for the sandbox, and everything around it is computed here."""
    assert [call for call, _ in claims(source)] == calls
    assert all(not fault for _, fault in claims(source))


def test_hidden_checks_are_known_by_their_lines() -> None:
    """Lines between the markers are hidden, even in loops."""
    hidden = (
        "### BEGIN HIDDEN TESTS\nfor n in (1, 2):\n    check('b', lambda: f(n), 3)\n### END HIDDEN"
        " TESTS\n"
    )
    source = f"check('a', lambda: f(1), 3)\n{hidden}earned('q', 1)"
    assert list_checks(source).hidden == (False, True, True)


@pytest.mark.parametrize(
    "source",
    [
        "check('a', lambda: f(3), 1 / 0)",
        "check('a', lambda: f(3), object())",
    ],
)
def test_a_test_that_fails_by_itself_is_the_instructors_fault(source: str) -> None:
    """If the trusted part of a test fails, the message names the cell, and no student silently
    loses points.
    """
    with pytest.raises(SplitError, match="q1-tests"):
        list_checks(source)


def test_an_answer_refuses_to_be_computed_with() -> None:
    """A recorded call has no value yet: comparing, counting or hashing it raises an error and never
    passes a test.
    """
    answer = Answer("f")(3)
    tries = (
        lambda: answer == 3,
        lambda: bool(answer),
        lambda: len(answer),
        lambda: list(answer),
        lambda: answer(3),
        lambda: answer < 3,
    )
    for wrong in tries:
        with pytest.raises((SplitError, ValueError, TypeError)):
            wrong()
    with pytest.raises(TypeError):
        hash(answer)


def test_the_names_of_strange_code_are_none() -> None:
    """Code that is invalid or too deeply nested has no syntax tree, and parsing it causes no
    warnings.
    """
    assert tree_of("def f(") is None
    assert tree_of("(" * 500 + ")" * 500) is None
    assert tree_of("x = '\\d'") is not None
