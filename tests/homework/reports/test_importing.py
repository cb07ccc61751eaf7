"""Notebooks of nbgrader and Otter-Grader are graded as they are, or after an import."""

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble, load
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.reports.importing import convert_to_assignment
from k8sedu.homework.reports.release import make_student_notebook
from tests.homework.proxies.assignments import UNSANDBOXED, cell, notebook, points

SOLUTION = "def double(n):\n    ### BEGIN SOLUTION\n    return 2 * n\n    ### END SOLUTION"


def raw(text: str) -> dict[str, Any]:
    """Return a raw cell."""
    return cell(text, kind="raw")


def shown(source: str, text: str) -> dict[str, Any]:
    """Return a code cell with a saved result."""
    result = {"output_type": "execute_result", "data": {"text/plain": [text]}}
    return cell(source) | {"outputs": [result], "execution_count": 1}


OTTER = notebook(
    raw("# ASSIGNMENT CONFIG\nname: own"),
    cell("import otter\nimport math"),
    raw("# BEGIN QUESTION\nname: q1\npoints: 4"),
    cell("Write `double`.", kind="markdown"),
    raw("# BEGIN SOLUTION"),
    cell("def double(n):\n    twice = n + n + 0 * n # SOLUTION\n    return twice"),
    raw("# END SOLUTION"),
    raw("# BEGIN TESTS"),
    shown("double(2)", "4"),
    shown("# HIDDEN\nmath.isclose(double(0.125), 0.25)", "True"),
    cell(
        '""" # BEGIN TEST CONFIG\npoints: 2\nhidden: true\n""" # END TEST CONFIG\n'
        "def test_text(double):\n    assert double('ab') == 'abab'\ntest_text(double) # IGNORE"
    ),
    raw("# END TESTS"),
    raw("# END QUESTION"),
    raw("# BEGIN QUESTION\nname: q2\nmanual: true\npoints: 3"),
    raw("# BEGIN SOLUTION"),
    cell("**SOLUTION:** Strings can be added.", kind="markdown"),
    raw("# END SOLUTION"),
    raw("# END QUESTION"),
)


def earned(own: Assignment, *cells: dict[str, Any]) -> list[float]:
    """Return the points of each test for a notebook with these cells."""
    return points(mark(own, notebook(*cells), student="ada", seed=1, unsandboxed=UNSANDBOXED))


def test_an_otter_notebook_is_imported_once(tmp_path: Path) -> None:
    """The release hides what Otter hides, and each test keeps its points."""
    path = tmp_path / "own.ipynb"
    path.write_bytes(OTTER.content)
    with pytest.raises(AssignmentError, match="k8sedu homework import own"):
        load(path)
    assert (
        "2 questions, 7 points"
        in CliRunner().invoke(main, ["homework", "import", str(path)]).output
    )
    own = load(tmp_path / "own-imported.ipynb")
    text = json.dumps(make_student_notebook(own, student="ada", seed=1))
    assert "assert double(2) == 4" in text
    assert not [secret for secret in ("n + n", "0.125", "abab", "Strings") if secret in text]
    answer = cell("def double(n): return 2 * float(n)")
    assert earned(own, cell("import otter"), answer, cell("grader.check('q1')")) == [1, 1, 0]


def test_autotest_lines_get_the_values_of_the_solution() -> None:
    """A hashed one becomes a hidden test."""
    test = cell(
        "### AUTOTEST double(2); double(1 / 3)\n### HASHED AUTOTEST double('ab')",
        "t",
        grade=True,
        points=2,
    )
    data = convert_to_assignment(notebook(cell(SOLUTION, "double", solution=True), test))
    own = assemble(nb.parse(nb.to_text(data).encode()))
    assert "abab" not in json.dumps(make_student_notebook(own, student="ada", seed=1))
    assert earned(own, cell("def double(n): return n + n")) == [2]
    assert earned(own, cell("def double(n): return 2 * float(n)")) == [0]


def test_last_years_submissions_are_graded() -> None:
    """Old metadata, generated names and a task need no import, and neither does the student's copy
    of nbgrader's own release.
    """
    visible = "from nose.tools import assert_equal\nassert_equal(double(1), 2)"
    hidden = f"{visible}\n### BEGIN HIDDEN TESTS\nassert_equal(double(5), 10)\n### END HIDDEN TESTS"
    task = cell("Explain it.", "cell-c3", "markdown", task=True, locked=True, points=2)
    own = assemble(
        notebook(
            cell(SOLUTION, "cell-a1", solution=True, schema_version=1),
            cell(hidden, "cell-b2", grade=True, points="1.5", schema_version=1),
            task,
        )
    )
    assert [(one.id, one.points) for one in own.questions] == [
        ("cell-a1", 1.5),
        ("cell-c3-answer", 2),
    ]
    for answer, expected in (("n + n", 1.5), ("n + 1", 0)):
        submitted = notebook(
            cell(f"def double(n): return {answer}", "cell-a1", solution=True, checksum="0"),
            cell(visible, "cell-b2", grade=True, points=1.5, checksum="0"),
            task,
            cell("It adds a number to itself.", kind="markdown"),
        )
        result = mark(own, submitted, student="ada", seed=1, unsandboxed=UNSANDBOXED)
        assert points(result) == [expected]
        assert result.questions[1].manual[0].answer == "It adds a number to itself."
