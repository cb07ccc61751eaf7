"""Tests for a lesson that continues in a new kernel."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest
from IPython.core.interactiveshell import InteractiveShell

from k8sedu.course.steps import resume

CELLS = {"one": "number = 20", "two": "number += 1", "three": "print(number * 2)"}


@pytest.fixture
def shell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> InteractiveShell:
    """Create a new kernel for a notebook with three cells."""
    cells = [
        {"cell_type": "code", "id": name, "source": [source]} for name, source in CELLS.items()
    ]
    path = tmp_path / "lesson.ipynb"
    path.write_text(json.dumps({"cells": cells}))
    monkeypatch.setenv("JPY_SESSION_NAME", str(path))
    shell = InteractiveShell()
    resume.install(shell)
    return shell


def test_the_cells_above_run_first(
    shell: InteractiveShell, capsys: pytest.CaptureFixture[str]
) -> None:
    """A cell in the middle can use the names of the cells above, and reports which cells ran."""
    shell.run_cell(CELLS["three"], cell_id="three")
    assert capsys.readouterr().out.splitlines() == [
        "This lesson was opened again, so the 2 cells above ran first.",
        "42",
    ]


def test_another_missing_name_is_an_error(
    shell: InteractiveShell, capsys: pytest.CaptureFixture[str]
) -> None:
    """If no cell above defines the name, Python raises the usual error."""
    shell.run_cell("print(numbr)", cell_id="three")
    assert "NameError" in "".join(capsys.readouterr())


def test_a_notebook_without_a_file_has_no_cells_above() -> None:
    """Some front ends do not tell the kernel the notebook's name; there, the usual error is
    raised.
    """
    assert resume.cells_above(None, SimpleNamespace(cell_id="x"), "number") == []
