"""Tests for a second notebook that a student hands in, and runs with `%run`."""

import json
from pathlib import Path

import pytest
from support.needs import has_sandbox

from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.marking.marking import mark
from tests.homework.conftest import code_cell

CHECKS = 'check("three", lambda: square(3), 9)\nearned("q1", 4)'


def write(path: Path, answer: str) -> Path:
    """Write a notebook with one question."""
    cells = [
        code_cell("from k8sedu.homework import check, earned", "names", locked=True),
        code_cell(answer, "q1", solution=True),
        code_cell(CHECKS, "q1-tests", grade=True, locked=True, points=4),
    ]
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells})
    )
    return path


@pytest.mark.parametrize("line", ["%run ./tools.ipynb", "%run -i tools.ipynb"])
def test_a_notebook_may_run_another(tmp_path: Path, line: str) -> None:
    """The answer earns its points. A notebook that is only mentioned is not part of the work."""
    solution = "### BEGIN SOLUTION\nsquare = lambda n: n * n\n### END SOLUTION"
    assignment = load(write(tmp_path / "squares.ipynb", solution))
    folder = tmp_path / "ada"
    folder.mkdir()
    cells = [{"cell_type": "code", "metadata": {}, "source": ["def sq(n):\n", "    return n * n"]}]
    for name in ("tools.ipynb", "draft.ipynb"):
        (folder / name).write_text(json.dumps({"nbformat": 4, "metadata": {}, "cells": cells}))
    path = write(folder / "squares.ipynb", f"{line}\nsquare = sq  # see draft.ipynb")
    submitted = nb.parse(
        companion_files.read(path, others=companion_files.find_added_files(folder, ()))
    )
    assert list(companion_files.files_of(submitted)) == ["tools.ipynb"]
    assert (
        mark(assignment, submitted, student="ada", seed=0, unsandboxed=not has_sandbox()).raw == 4
    )
