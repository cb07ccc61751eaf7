"""The screen tells a student's work from the other notebooks of the course."""

from __future__ import annotations

import pytest

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.marking.refusals import Screen
from tests.homework.conftest import HOMEWORK, from_text, hand_in, reference
from tests.homework.record.course import make_notebook


@pytest.mark.parametrize("name", ["01_raft_election.ipynb", "lectures/etcd.ipynb"])
def test_a_lesson_or_a_lecture_is_refused(name):
    """Both define a name that the assignment `core` asks for."""
    screen = Screen(load(HOMEWORK / "core.ipynb"), Editions())
    assert screen.refuses(HOMEWORK.parent / name)


def test_one_answer_of_any_kind_makes_a_handout_work():
    """The code that comes with the handout is not the student's."""
    core = load(HOMEWORK / "core.ipynb")
    screen = Screen(core, Editions())
    assert "has no answers" in screen.find_refusal(hand_in(core, {}).content, "core.ipynb")
    for name, answer in reference(core).items():
        assert screen.find_refusal(hand_in(core, {name: answer}).content, "core.ipynb") == ""


def test_an_empty_cell_is_not_a_cell_of_hidden_checks():
    """Such a cell is released empty."""
    checks = "### BEGIN HIDDEN TESTS\nassert x == 1\n### END HIDDEN TESTS"
    own = from_text(f"# One\n```python q1\nx = 1\n```\n```python q1-tests 1 point\n{checks}\n```")
    refusal = Screen(own, Editions()).find_refusal(make_notebook(""), "Untitled.ipynb")
    assert "contains nothing from the assignment" in refusal


def test_a_handout_stays_unanswered_when_the_assignment_is_corrected():
    """The setup and the template that were released are not the student's code."""
    text = (
        "# One\n```python setup\ngiven = {}\nsize = N\n```\n"
        "```python q1\nlimit = N\n### BEGIN SOLUTION\nx = 1\n### END SOLUTION\n```\n"
        "```python q1-tests 1 point\nassert x < N\n```"
    )
    handout = hand_in(from_text(text.replace("= N", "= 3").replace("< N", "< 3")), {})
    corrected = from_text(text.replace("= N", "= 5").replace("< N", "< 5"))
    assert "has no answers" in Screen(corrected, Editions()).find_refusal(handout.content, "own")
