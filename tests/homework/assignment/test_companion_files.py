"""Tests for data files and modules beside a notebook, from the release to the marks."""

import json
import zipfile
from pathlib import Path
from typing import Any

import pytest
from support.needs import has_sandbox

from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, load, rehearse
from k8sedu.homework.marking.grade import task_of
from k8sedu.homework.marking.marking import Settings, mark, mark_task
from k8sedu.homework.reports import sending, visible
from k8sedu.homework.reports.collect import collect
from k8sedu.homework.reports.release import release
from k8sedu.homework.submissions.roster import submissions
from k8sedu.homework.submissions.students import Student
from tests.homework.conftest import code_cell

SECRET = b"a secret for the tests"
SETTINGS = Settings(SECRET, unsandboxed=not has_sandbox())
CHECKS = """from k8sedu.homework import check, earned
expected = helpers.numbers("données/rain.csv")
check("the wettest day", lambda: wettest, max(expected))
### BEGIN HIDDEN TESTS
with open("key.csv") as file:
    check("other numbers", lambda: driest([5, 2, 3]), int(file.read()))
### END HIDDEN TESTS
earned("q1", 4)"""
SOLUTION = """### BEGIN SOLUTION
wettest = max(helpers.numbers("données/rain.csv"))
driest = min
### END SOLUTION"""


@pytest.fixture
def rain(tmp_path: Path) -> Path:
    """Return an instructor's notebook with a table and a module beside it, and with other files."""
    (tmp_path / "données").mkdir()
    (tmp_path / "données" / "rain.csv").write_text("3,7,4")
    (tmp_path / "helpers.py").write_text(
        "def numbers(name):\n    with open(name) as file:\n"
        "        return [int(text) for text in file.read().split(',')]\n"
    )
    for name in ("class.csv", "course.secret", "rain_misconceptions.py"):
        (tmp_path / name).write_text("")
    (tmp_path / "key.csv").write_text("2")
    cells = [
        code_cell("import helpers", "names", locked=True),
        code_cell(SOLUTION, "q1", solution=True),
        code_cell(CHECKS, "q1-tests", grade=True, locked=True, points=4),
    ]
    path = tmp_path / "rain.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells})
    )
    return path


def answered(assignment: Assignment, released: Path, answer: str) -> Path:
    """Write an answer into a released notebook."""
    data = json.loads(released.read_text(encoding="utf-8"))
    data["cells"][1]["source"] = answer
    released.write_text(json.dumps(data), encoding="utf-8")
    return released


def test_files_are_given_out_and_found_again(rain: Path, tmp_path: Path) -> None:
    """Students get the files that the visible text names, and no others. Hidden checks can read
    theirs. Answers can read the files under the path that they have at home.
    """
    assignment = load(rain)
    assert rehearse(assignment) == []
    assert [*companion_files.files_of(assignment.notebook)] == ["données/rain.csv", "helpers.py"]
    (released,) = release(assignment, ["ada"], tmp_path / "release", secret=SECRET)
    names = {path.name for path in released.parent.rglob("*") if path.is_file()}
    assert names == {"rain.ipynb", "rain.csv", "helpers.py"}
    assert "3,7,4" not in released.read_text()
    answer = "wettest = max(helpers.numbers(r'C:\\Users\\ada\\Rain.csv'))\ndriest = min"
    answered(assignment, released, answer)
    (submission,) = submissions(tmp_path / "release", assignment="rain")
    task = task_of(assignment, submission, SETTINGS)
    assert task.content == released.read_bytes()  # without another copy of the files
    result = mark_task(task)
    assert (result.raw, result.notes, result.flags) == (4, (), ())


def test_a_student_can_check_with_the_files(rain: Path, tmp_path: Path) -> None:
    """The files are also there for `check`."""
    (released,) = release(load(rain), ["ada"], tmp_path / "release", secret=SECRET)
    answered(load(rain), released, "wettest = max(helpers.numbers('données/rain.csv'))")
    checks = visible.check_file(released).questions[0].checks
    assert [check.fault for check in checks] == [""]


def test_a_changed_file_is_a_changed_assignment(rain: Path) -> None:
    """Submissions are graded again after a correction, and files that are too large are refused at
    once.
    """
    before = load(rain).edition
    table = rain.parent / "données" / "rain.csv"
    table.write_text("8")
    assert load(rain).edition != before
    with table.open("r+b") as file:
        file.truncate(companion_files.BYTES_MAX + 1)
    with pytest.raises(
        companion_files.FilesError, match=r"uses données, helpers.py, key.csv: 3 files with 10 MB"
    ):
        load(rain)


def test_a_module_that_was_handed_in_is_there(etcd_class: Any, tmp_path: Path) -> None:
    """`collect` keeps the module next to the notebook, under the student's own name for it."""
    answer = "from rules import answer  # ok, compacted or future"
    notebook = etcd_class.hand_in({**etcd_class.reference, "q4a": answer})
    module = etcd_class.reference["q4a"].encode()
    download = tmp_path / "download.zip"
    with zipfile.ZipFile(download, "w") as archive:
        archive.writestr("lovelaceada_1_11_etcd-1.ipynb", notebook.content)
        archive.writestr("lovelaceada_1_12_rules-1.py", module)
        archive.writestr("lovelaceada_1_13_photo.jpg", b"")
    collect(download, tmp_path / "submissions")
    folder = tmp_path / "submissions" / "ada" / "etcd"
    assert {path.name for path in folder.iterdir()} == {"etcd.ipynb", "rules.py", "rules-1.py"}
    content = companion_files.read(folder / "etcd.ipynb")
    result = mark(
        etcd_class.assignment,
        nb.parse(content),
        student="ada",
        seed=7,
        unsandboxed=not has_sandbox(),
    )
    q4a = next(question for question in result.questions if question.id == "q4a")
    assert q4a.auto == q4a.max
    assert dict(result.code)["rules.py"] == module.decode()  # for `similarity`


def test_moodle_gives_each_student_an_archive(rain: Path, tmp_path: Path) -> None:
    """A notebook with files is handed out as one archive."""
    assignment = load(rain)
    released = release(assignment, ["ada"], tmp_path / "release", secret=SECRET)
    student = Student("ada", "Ada", others={"Moodle": "12"})
    files = companion_files.files_of(assignment.notebook)
    assert sending.hand_out(tmp_path / "release.zip", released, [student], files) == 1
    with zipfile.ZipFile(tmp_path / "release.zip") as archive:
        (name,) = archive.namelist()
        archive.extract(name, tmp_path)
    assert name == "Ada_12_assignsubmission_file/rain.zip"
    with zipfile.ZipFile(tmp_path / name) as archive:
        assert archive.namelist() == ["rain.ipynb", "données/rain.csv", "helpers.py"]


@pytest.mark.parametrize(
    "line", ['sys.path.append("src")', "sys.path.insert(0, 'src')", 'os.chdir("src")']
)
def test_a_folder_with_modules_belongs_to_the_notebook(tmp_path: Path, line: str) -> None:
    """The notebook names the folder, and imports a module from it."""
    (tmp_path / "src").mkdir()
    (tmp_path / "src" / "tools.py").write_text("limit = 3")
    path = tmp_path / "own.ipynb"
    cells = [code_cell(f"{line}\nfrom tools import limit", "q1")]
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells})
    )
    read = nb.parse(companion_files.read(path), name=path.name)
    assert companion_files.files_of(read) == {"src/tools.py": b"limit = 3"}


def test_what_was_handed_in_needs_no_name(tmp_path: Path) -> None:
    """Code may build the name of a file. Documents and files that are too large are left out."""
    for name in ("part1.csv", "rules.py", "report.pdf"):
        (tmp_path / name).write_text("1")
    path = tmp_path / "own.ipynb"
    cells = [code_cell('%run rules\nopen(f"part{1}.csv")', "q1")]
    path.write_text(json.dumps({"nbformat": 4, "metadata": {}, "cells": cells}))

    def files() -> set[str]:
        content = companion_files.read(path, others=companion_files.list_candidate_files(tmp_path))
        return set(companion_files.files_of(nb.parse(content)))

    assert files() == {"part1.csv", "rules.py"}
    with (tmp_path / "large.csv").open("wb") as file:
        file.truncate(companion_files.BYTES_MAX + 1)
    assert files() == set()


def test_a_package_arrives_whole(tmp_path: Path) -> None:
    """This includes the files that it names. What tools leave behind stays out, and a hidden file
    belongs only to a student's notebook that names it.
    """
    kept = ["tools/__init__.py", "tools/_inner.py", "_rain.csv"]
    left = ["tools/.ipynb_checkpoints/a.ipynb", "tools/__pycache__/a.txt", ".env", ".netrc"]
    for name in (*kept, *left):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("open('_rain.csv')")
    path = tmp_path / "own.ipynb"
    cells = [code_cell("import tools\nopen('.env')", "q1")]
    path.write_text(json.dumps({"nbformat": 4, "metadata": {}, "cells": cells}))
    instructors = companion_files.read(path, is_instructors=True)
    students = companion_files.read(path, others=companion_files.list_candidate_files(tmp_path))
    assert set(companion_files.files_of(nb.parse(instructors))) == set(kept)
    assert set(companion_files.files_of(nb.parse(students))) == {*kept, ".env"}
    added = {"tools/_inner.py", ".env", ".netrc", "own.ipynb"}
    assert set(companion_files.find_added_files(tmp_path, kept[::2])) == added
