"""What students receive from a notebook for nbgrader or Otter, and what its author is told."""

from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.reports.release import make_student_notebook
from tests.homework.proxies.assignments import cell, notebook


@pytest.fixture(autouse=True)
def in_a_course_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in a folder with two pictures and two tables."""
    monkeypatch.chdir(tmp_path)
    names = ("img/task.png", "img/key.png", "data/rain.csv", "data/key.csv")
    companion_files.write(dict.fromkeys(names, b"1"), tmp_path)


def run(command: str, *cells: dict[str, Any]) -> str:
    """Return what a command prints for a notebook with these cells."""
    Path("own.ipynb").write_bytes(notebook(*cells).content)
    return CliRunner().invoke(main, ["homework", *command.split(), "own.ipynb"]).output


def test_the_pictures_of_a_mark_scheme_are_not_released() -> None:
    """The task's own pictures stay, both attachments and files."""
    text = (
        "![](attachment:a%20b.png) ![](img/task.png)\n=== BEGIN MARK SCHEME ===\n"
        "![](attachment:a.png) ![](img/key.png)\n=== END MARK SCHEME ==="
    )
    pictures = {"attachments": {name: {"image/png": ""} for name in ("a b.png", "a.png")}}
    run("release", cell(text, "draw", "markdown", task=True, points=1) | pictures)
    data = make_student_notebook(load(Path("own.ipynb")), student="ada", seed=1)
    assert list(data["cells"][0]["attachments"]) == ["a b.png"]
    assert [path.name for path in Path("release").rglob("*.png")] == ["task.png"]


def test_an_otter_import_keeps_files_and_messages() -> None:
    """It names the settings and files that it drops."""
    config = "files: [data/rain.csv, gone.txt]\nautograder_files: [data/key.csv]\nplugins: [x]"
    output = run(
        "import",
        cell(f"# ASSIGNMENT CONFIG\n{config}", kind="raw"),
        cell("# BEGIN QUESTION\nname: q1", kind="raw"),
        cell("size = 2 # SOLUTION"),
        cell("# BEGIN TESTS", kind="raw"),
        cell(
            '""" # BEGIN TEST CONFIG\nfailure_message: Count again\nsuccess_message: Well done\n'
            '""" # END TEST CONFIG\ndef test(size):\n    assert size == 2, "not 2"'
        ),
    )
    assert "not imported: plugins (assignment)\n" in output
    assert "gone.txt is left out" in output
    own = load(Path("own-imported.ipynb")).notebook
    assert list(companion_files.files_of(own)) == ["data/rain.csv"]
    assert "data/key.csv" in companion_files.all_files_of(own)
    assert own.cells[-1].source.endswith("print('Well done')")
    with pytest.raises(AssertionError, match="Count again not 2"):
        exec(own.cells[-1].source, {"size": 3})


@pytest.mark.parametrize(
    ("command", "solution", "test", "says"),
    [
        ("release --check", "%%capture out\nprint(1)", "assert out.stdout == '1\\n'", "no faults"),
        ("release --check", "globals()['x'] = 1", "assert x == 1", "no faults"),
        ("release --check", "x = 1", "assert len([1])", "the empty notebook earns 1"),
        ("release", "x = 1", "assert y == 1", "the reference solution does not pass"),
        ("release", "x = y = (1, 2)", "assert x is y", "Jupyter may give another verdict"),
    ],
)
def test_a_release_judges_by_running(command: str, solution: str, test: str, says: str) -> None:
    """How a solution binds its names does not matter."""
    cells = cell(solution, "q1", solution=True), cell(test, "q1-tests", grade=True, points=1)
    assert says in run(command, *cells)
