"""Stored results refer to the names of the questions, so the same cells keep the same names."""

import pytest

from k8sedu.homework.assignment.assignment import assemble
from tests.homework.proxies.assignments import cell, notebook

GROUPED = ["double"]
UNGROUPED = ["double", "test_double"]


@pytest.mark.parametrize(
    ("test", "questions"),
    [
        ("assert double(3) == 6", UNGROUPED),
        ("assert 6 == double(3), 'twice'\nassert double([1])[1] is not None", GROUPED),
        ("for n in range(3):\n    assert 2 * n == double(n)", UNGROUPED),
        ("assert double(3) > 5", GROUPED),
        ("assert double(len) == 6", GROUPED),
    ],
)
def test_only_tests_beyond_direct_calls_join_their_answer(test: str, questions: list[str]) -> None:
    """A direct call compares a function's value for plain data with an expected one."""
    answer = cell("def double(n): return 2 * n", "double", solution=True)
    own = assemble(notebook(answer, cell(test, "test_double", grade=True, points=1, locked=True)))
    assert [question.id for question in own.questions] == questions
