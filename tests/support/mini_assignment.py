"""An assignment with two questions, and the commands that grade it."""

import csv
import json
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main
from support.needs import has_sandbox

SECRET = b"a secret for the tests"
SETUP = """
from random import Random
from k8sedu.homework import check, earned
random = Random(SEED)
given = {"size": random.randrange(20, 9000)}
"""
HALF = "def half(size):\n    ### BEGIN SOLUTION\n    return size // 2\n    ### END SOLUTION"
CHECKS = """
check("ten", lambda: half(10), 5)
### BEGIN HIDDEN TESTS
check("seven", lambda: half(7), 4)
### END HIDDEN TESTS
earned("q1", 4)
"""
OWN = 'check("yours", lambda: answer, given["size"] + 1)\nearned("q2", 2)'


def cell(
    text: str, name: str = "", points: float = 0, *, is_answer: bool = False
) -> dict[str, object]:
    """Return a cell of code with nbgrader's metadata, or a heading."""
    if not name:
        return {"cell_type": "markdown", "metadata": {}, "source": text}
    graded = {"grade": bool(points), "solution": is_answer, "locked": not is_answer}
    metadata = {"nbgrader": {"schema_version": 3, "grade_id": name, "points": points, **graded}}
    if name in ("setup", "seed"):
        metadata |= {"k8sedu": {"homework": name}}
    return {
        "cell_type": "code",
        "metadata": metadata,
        "source": text.strip(),
        "outputs": [],
        "execution_count": None,
    }


def write(*changes: tuple[str, str]) -> None:
    """Write the instructor's notebook with these changes."""
    cells = [
        cell('STUDENT, SEED = "reference", 0', "seed"),
        cell(SETUP, "setup"),
        cell("## 1. Half"),
        cell(HALF, "q1", is_answer=True),
        cell(CHECKS, "q1-tests", 4),
        cell("## 2. One more"),
        cell(
            "### BEGIN SOLUTION\nanswer = given['size'] + 1\n### END SOLUTION", "q2", is_answer=True
        ),
        cell(OWN, "q2-tests", 2),
    ]
    text = json.dumps({"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 4})
    for old, new in changes:
        quoted = json.dumps(old)[1:-1]
        assert quoted in text
        text = text.replace(quoted, json.dumps(new)[1:-1])
    Path("mini.ipynb").write_text(text)


def grade(*words: str) -> str:
    """Return the output of `k8sedu homework grade in …`."""
    sandbox = [] if has_sandbox() else ["--unsandboxed"]
    call = ["homework", "grade", "in", "-o", "mini.csv", "--workers", "1", *sandbox, *words]
    result = CliRunner().invoke(main, call)
    assert result.exit_code == 0, result.output or result.exception
    return result.output


def marks(column: str = "points") -> list[str]:
    """Return a column of the table, in the order of the class."""
    with Path("mini.csv").open(encoding="utf-8-sig") as file:
        return [row[column] for row in csv.DictReader(file)]
