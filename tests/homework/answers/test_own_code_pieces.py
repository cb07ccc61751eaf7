"""Tests for the code that the grader takes from a notebook, without a sandbox."""

import pytest

from k8sedu.homework.answers.own_code import own_code, repair_own_code
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.reports.release import make_student_notebook
from tests.homework.conftest import from_text

TEXT = """# Sizes
```python base locked
base = 2
```
```python q1
size = None
### BEGIN SOLUTION
size = base + 1
### END SOLUTION
```
```python q1-tests 1 point
limit = 9
check("size", lambda: size, 3)
```
"""


@pytest.fixture(scope="module")
def assignment():
    return from_text(TEXT)


def submit(assignment, sources, above=()):
    """Return a notebook with new cells at the top. A source of None deletes its cell."""
    data = make_student_notebook(assignment, student="ada", seed=7)
    cells = [{"cell_type": kind, "source": text, "metadata": {}} for kind, text in above]
    for cell in data["cells"]:
        name = cell["metadata"].get("nbgrader", {}).get("grade_id")
        cell["source"] = sources.get(name, cell["source"])
        if cell["source"] is not None:
            cells.append(cell)
    return nb.parse(nb.to_text(data | {"cells": cells}).encode())


def assignments_to(name, pieces):
    lines = [line.strip() for piece in pieces for line in piece.source.splitlines()]
    return [line for line in lines if line.startswith(f"{name} = ")]


@pytest.mark.parametrize("sources", [{}, {"base": None}])
@pytest.mark.parametrize("extract", [own_code, repair_own_code])
def test_a_locked_cell_runs_once(assignment, sources, extract):
    """It is restored if the student has deleted it."""
    assert assignments_to("base", extract(assignment, submit(assignment, sources))) == ["base = 2"]


def test_the_repair_keeps_an_answer_above_the_untouched_cell(assignment):
    """In Jupyter, the template overwrites it. Feedback shows it with its question."""
    submitted = submit(assignment, {}, [("code", "size = 3")])
    repaired = repair_own_code(assignment, submitted)
    assert assignments_to("size", own_code(assignment, submitted)) == ["size = 3", "size = None"]
    assert assignments_to("size", repaired) == ["size = 3"]
    assert [piece.name for piece in repaired if piece.own] == ["q1"]


@pytest.mark.parametrize(("answer", "used"), [("", "size = 3"), ("size = 4", "size = 4")])
def test_code_in_a_text_cell_only_replaces_a_missing_answer(assignment, answer, used):
    """Only the repair runs it."""
    submitted = submit(assignment, {"q1": answer}, [("markdown", "```python\nsize = 3\n```")])
    assert "size = 3" not in assignments_to("size", own_code(assignment, submitted))
    assert assignments_to("size", repair_own_code(assignment, submitted)) == [used]


def test_the_repair_protects_a_students_name_from_the_checks(assignment):
    """The calls of `check` never run with the student's code."""
    submitted = submit(assignment, {"q1": "limit = 3\nsize = limit"})
    pieces = own_code(assignment, submitted)
    assert assignments_to("limit", pieces) == ["limit = 3", "limit = 9"]
    assert assignments_to("limit", repair_own_code(assignment, submitted)) == ["limit = 3"]
    assert not any("check(" in piece.source for piece in pieces)
