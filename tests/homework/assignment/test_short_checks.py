"""A student's check cell has one line, which the notebook and the grader take for the original."""

from pathlib import Path

import pytest

from k8sedu.homework.answers.unanswered import is_unanswered
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.short_checks import shorten_check
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.reports.release import make_student_notebook, release, shorten_tests
from k8sedu.homework.reports.visible import check_file
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import from_text

TEXT = """
## Double it
```python q2
def double(number):
    ### BEGIN SOLUTION
    return 2 * number
    ### END SOLUTION
```
```python q2-tests 4 points
check("three", lambda: double(3), 6)
### BEGIN HIDDEN TESTS
check("four", lambda: double(4), 8)
### END HIDDEN TESTS
```
"""


@pytest.mark.parametrize(
    "source",
    [
        'check("a", f, 1)\ncheck("b", g, 2)\nearned("q1", 2)',
        'check("a", f, 1)  # see f()\nearned("q1", 2)',
        'check("a", f, 1); print(2)\nearned("q1", 2)',
        'check("a", f, 1)\nearned("q1", 2)  # see f()',
        'check("a", f, 1)\nearned("q1", points=2)',
    ],
)
def test_more_than_one_check_stays_as_it_is(source: str) -> None:
    """So do comments, which would swallow the points."""
    assert {shorten_check(source, with_earns=flag) for flag in (True, False)} == {source}


def test_a_teachers_check_has_one_line(tmp_path: Path) -> None:
    """The grader sees no change in it, and the student's own check gives the same points."""
    assignment = from_text(TEXT)
    (path,) = release(assignment, ["ada"], tmp_path, secret=b"secret")
    notebook = nb.read(path)
    assert notebook.cells[-1].source == 'check("three", lambda: double(3), 6, earns=("q2", 4))'
    assert is_unanswered(assignment, notebook)
    *others, answer, test = notebook.data["cells"]
    cells = [*others, {**answer, "source": "def double(number): return number + number"}, test]
    path.write_text(nb.to_text({**notebook.data, "cells": cells}), encoding="utf-8")
    result = mark(assignment, nb.read(path), student="ada", seed=1, unsandboxed=not has_sandbox())
    assert (result.points, result.notes, result.flags) == (4, (), ())
    assert check_file(path).points == 4


@pytest.mark.parametrize("language", ["en", "zh"])
def test_each_check_cell_of_core_has_one_line(language: str) -> None:
    """None of them needs to be folded."""
    core = load(find("core", language=language))
    data = make_student_notebook(core, student="ada", seed=1)
    shorten_tests(core, data)
    tests = [cell for cell in data["cells"] if cell["id"].endswith("-tests")]
    assert [(len(cell["source"]), "jupyter" in cell["metadata"]) for cell in tests] == [
        (1, False)
    ] * 9
