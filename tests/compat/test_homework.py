"""Tests for a class that began with an earlier release, and is opened or upgraded with this one."""

import csv
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

import k8sedu
from compat.stored import Answers, name_of, stored
from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.released_by import is_this_release
from k8sedu.homework.assignment.seeds import read_secret
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.owners import is_genuine, read_owner
from k8sedu.own_releases import COMMITS

GRADE = "grade submissions --students class.csv -o grades.csv --due 2026-12-05 --workers 1"
RESULTS = [
    folder
    for folder in stored("homework*/*.results")
    if not is_this_release(folder.parents[1].name)
]
"""The results of every class that an earlier release has graded."""


@pytest.fixture(params=stored("homework"), ids=name_of)
def term(request: pytest.FixtureRequest, room: Path) -> Path:
    """Return a copy of an instructor's folder, in which the commands are called."""
    shutil.copytree(request.param, room, dirs_exist_ok=True)
    return Path(request.param)


@pytest.fixture(params=RESULTS, ids=name_of)
def table(request: pytest.FixtureRequest, room: Path) -> Path:
    """Return the table of grades in a copy of a class."""
    shutil.copytree(request.param.parent, room, dirs_exist_ok=True)
    return Path(request.param.name).with_suffix(".csv")


def call(line: str, code: int = 0) -> str:
    """Return the output of `k8sedu homework …`."""
    result = CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False)
    assert int(result.exit_code) == code, f"`{line}` ended with {result.exit_code}: {result.output}"
    return result.output


def points(table: str = "grades.csv") -> list[list[str]]:
    """Return student, points, maximum, status and unmarked answers of each row in the table."""
    with Path(table).open(encoding="utf-8-sig", newline="") as file:
        return [
            [row[name] for name in ("student", "points", "max", "status", "open")]
            for row in csv.DictReader(file)
        ]


def read_files() -> dict[Path, bytes]:
    """Return the content of each file in the current folder."""
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


def test_a_class_is_read_without_running_its_code(table: Path, monkeypatch) -> None:
    """Its assignment may need a model or a judge that this release no longer has."""
    monkeypatch.setattr(Assignment, "namespace", lambda *_, **__: pytest.fail("old code ran"))
    store = Store(table.with_suffix(".results"))
    results = store.latest()
    assert f"{results[0].points:g} of" in call(f"explain {table} {results[0].student}")
    if store.list_copies():  # one record was written by a program, without an assignment
        for command in ("feedback", "report", "similarity"):
            call(f"{command} {table}")
        assert len(list(Path("feedback").glob("*.html"))) == len(results)
    call(f"manual set {table} {results[0].student} bonus 1 --why typo")
    call(f"manual settle {table} --as-is")
    call(f"manual settle {table} --keep")
    call(f"export gradescope {table} -o exported --open-as-zero --scale")
    assert list(Path("exported").glob("*/results.json"))
    with closing(sqlite3.connect(store.folder / "_record.sqlite")) as database:
        assert database.execute("PRAGMA user_version").fetchone() == (2,), "0.9.0 is locked out"


def test_grade_changes_nothing_and_offers_two_ways(table: Path) -> None:
    """The named release can open the record as it is stored."""
    store = Store(table.with_suffix(".results"))
    store.restore_copies()
    files = read_files()
    output = call(f"grade -o {table} --regrade", code=1)
    release = output.partition("this class uses k8sedu ")[2].partition(",")[0]
    assert "--upgrade" in output
    assert f"@{COMMITS[release]}" in output
    assert release >= {0: "0.1.0", 1: "0.7.0", 2: "0.8.0"}[store.read_format()]
    assert read_files() == files


def test_the_secret_gives_the_same_seeds(term: Path) -> None:
    """Each student's parameters are still recognized as theirs."""
    owners = [read_owner(path) for path in Path("release").rglob("*.ipynb")]
    assert len(owners) > 1
    secret = read_secret(Path("course.secret"))
    assert all(is_genuine(owner, "raft", secret) for owner in owners)


def test_a_student_is_told_the_release(term: Path) -> None:
    """The notebook itself imports a module that has moved since."""
    output = call("check submissions/ada/raft.ipynb", code=1)
    assert output.startswith(f"Your class uses k8sedu {term.parent.name}, but")


def test_questions_that_no_longer_run_are_not_upgraded(term: Path) -> None:
    """They need modules and judges that are gone, so only their own release can grade them."""
    files = read_files()
    output = call(f"{GRADE} --upgrade", code=1)
    assert "cannot be upgraded, because its questions no longer run" in output
    assert f"@{COMMITS[term.parent.name]}" in output
    assert read_files() == files


@pytest.mark.needs("sandbox")
def test_a_half_graded_class_is_finished(room: Path) -> None:
    """0.9.0 has graded three downloads of this class, with decisions; the fourth is new."""
    shutil.copytree(stored("homework-refused")[0], room, dirs_exist_ok=True)
    before = points("g.csv")
    call("grade fourth -o g.csv", code=1)
    assert "give other points to 0 of" in call("grade fourth -o g.csv --upgrade --workers 1")
    assert points("g-0.9.0.csv") == before
    assert [float(row[1]) for row in points("g.csv")] == [2.8, 4, 8, 8, 8, 0, 8]
    results = Store(Path("g.results")).latest()
    assert {result.release for result in results} == {k8sedu.__version__}
    assert Store(Path("g-0.9.0.results")).read_format() == 2


@pytest.mark.needs("sandbox")
def test_an_upgrade_lists_what_a_corrected_model_changes(room: Path) -> None:
    """This class has answers that hold only on the models of 0.7.0."""
    shutil.copytree(stored("homework-upgraded")[0], room, dirs_exist_ok=True)
    store = Store(Path("g.results"))
    before = {result.student: result.questions for result in store.latest()}
    output = call("grade -o g.csv --upgrade --workers 1")
    changes = [
        (result, f"for {new.id} from {old.auto:g} to {new.auto:g}")
        for result in store.latest()
        for old, new in zip(before[result.student], result.questions, strict=True)
        if old.auto != new.auto
    ]
    assert changes
    for result, change in changes:
        assert change in output
        assert change in " ".join(result.unsettled)


@pytest.mark.needs("sandbox")
@pytest.mark.parametrize("notebook", stored("homework-groups/quorums.ipynb"), ids=name_of)
def test_a_collected_folder_keeps_its_groups(notebook: Path, room: Path) -> None:
    """It also keeps each notebook's sender, so a superseded one counts again in another group."""
    shutil.copytree(notebook.parent, room, dirs_exist_ok=True)
    call("grade submissions --students class.csv --assignment quorums.ipynb --workers 1 --upgrade")
    assert [float(row[1]) for row in points()] == [8, 8, 0]
    Path("groups.csv").write_text("student,group\ns1,blue\ns3,blue\n", encoding="utf-8")
    call("grade --groups groups.csv --workers 1")
    assert [float(row[1]) for row in points()] == [4, 8, 4]


def test_points_by_hand_exports_and_feedback(term: Path, answers: Answers) -> None:
    """A table with manual points is read, and grades are exported to every gradebook and returned
    to the students.
    """
    call("manual in grades.csv manual.csv")
    answers.compare(term, points())
    for form in ("canvas", "moodle", "nbgrader", "gradescope"):
        call(f"export {form} grades.csv --students class.csv -o out.{form}")
        assert Path(f"out.{form}").exists()
    call("feedback grades.csv")
    assert len(list(Path("feedback").rglob("*.html"))) == len(points())
