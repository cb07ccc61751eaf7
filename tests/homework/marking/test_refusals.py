"""The screen tells a student's work from the other notebooks of the course."""

import json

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


def change_answers(cells, change):
    """Change the text of every answer cell."""
    for cell in cells:
        if cell["metadata"].get("nbgrader", {}).get("solution"):
            cell["source"] = change("".join(cell["source"]))


def change_code(cells, line):
    """Put a line at the top of every answer cell with code."""
    change_answers(
        [cell for cell in cells if cell["cell_type"] == "code"], lambda text: line + text
    )


def add_cell(cells, kind, source, place=0):
    """Add a cell, by default at the top."""
    cells.insert(place, {"cell_type": kind, "metadata": {}, "source": source})


IDLE_CHANGES = {
    "spaces": lambda cells: change_answers(cells, lambda text: text.replace("\n", " \r\n") + "\n"),
    "emptied": lambda cells: change_answers(cells, lambda _: ""),
    "comment": lambda cells: change_code(cells, "# Ada Lee\n"),
    "magic": lambda cells: change_code(cells, "%pip install k8sedu\n"),
    "name": lambda cells: add_cell(cells, "markdown", "Ada Lee, group 4"),
    "installation": lambda cells: add_cell(cells, "code", "!pip install k8sedu\nimport os"),
}


def refuse_changed_handout(name, change):
    """Return the refusal of a shipped assignment's handout after a change."""
    assignment = load(HOMEWORK / f"{name}.ipynb")
    data = json.loads(hand_in(assignment, {}).content)
    change(data["cells"])
    return Screen(assignment, Editions()).find_refusal(json.dumps(data).encode(), "ada.ipynb")


@pytest.mark.parametrize("name", ["core", "etcd"])
@pytest.mark.parametrize("change", IDLE_CHANGES.values(), ids=IDLE_CHANGES)
def test_a_handout_with_an_idle_change_has_no_answers(name, change):
    """None of these changes answers a question."""
    assert "has no answers" in refuse_changed_handout(name, change)


@pytest.mark.parametrize(
    "source", ["def winning_side(size, sides): return 0", "print(winning_side(3, [2, 1]))"]
)
@pytest.mark.parametrize("place", [0, -1])
def test_an_added_cell_about_a_question_is_work(source, place):
    """The grader finds an answer wherever it stands."""
    assert not refuse_changed_handout("core", lambda cells: add_cell(cells, "code", source, place))


@pytest.mark.parametrize("line", ["# I think that the larger side wins.\n", "answer = 1\n"])
def test_a_sentence_or_a_statement_in_an_answer_cell_is_work(line):
    """A poor attempt is an attempt."""
    assert not refuse_changed_handout("core", lambda cells: change_code(cells, line))
