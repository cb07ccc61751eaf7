"""The results of releases that had no record keep their points."""

import json
import shutil
from pathlib import Path

import pytest

from k8sedu.homework.record import migration
from k8sedu.homework.record.store import Store
from tests.homework.record.course import call, exported, grade, points, set_points

COMPAT = Path(__file__).parents[2] / "compat"
COURSES = sorted(
    path.parent.relative_to(COMPAT).as_posix()
    for path in COMPAT.glob("*/*/*.results")
    if not (path / "_record.sqlite").exists()
)
RESULTS = Path("grades.results")


def copy_course(name="0.6.0/homework-core"):
    """Copy a course without its submissions, and return its points."""
    shutil.copytree(COMPAT / name, ".", dirs_exist_ok=True, ignore=lambda *_: ["submissions"])
    return points()


def read_files():
    return {path.name: path.read_bytes() for path in RESULTS.iterdir()}


def change_result(student, **fields):
    path = RESULTS / f"{student}.json"
    data = json.loads(path.read_text(encoding="utf-8"))
    data["result"].update(fields)
    path.write_text(json.dumps(data))
    Path("grades.csv").unlink(missing_ok=True)
    return migration.read_student_file(path)[0].points


@pytest.mark.parametrize("name", COURSES)
def test_an_older_folder_keeps_its_results_and_its_files(name):
    """Reading changes nothing. After the first change, older releases refuse the folder."""
    before = copy_course(name)
    files = read_files()
    assert {result.student: result.points for result in Store(RESULTS).latest()} == before
    assert read_files() == files
    assert "all grades are settled" in call("manual settle grades.csv --keep")
    assert points() == before
    store = Store(RESULTS)
    for result in store.latest():
        old = migration.read_student_file(store.folder / f"{result.student}.json")[0]
        assert (result.questions, result.late, result.extra) == (old.questions, old.late, old.extra)
    assert set(files.values()) <= set(read_files().values())
    assert json.loads(read_files()["_class.json"])["format"] == 3


@pytest.mark.parametrize("step", range(3))
def test_an_interrupted_migration_is_completed(step, monkeypatch):
    """It may stop before the backup, before the folder is locked, or after the commit."""
    before = copy_course()
    write_private = migration.write_private
    remaining = iter(range(step))

    def write_until_interrupted(*arguments):
        if next(remaining, None) is None:
            raise OSError(28, "No space left on device", str(arguments[0]))
        write_private(*arguments)

    with monkeypatch.context() as patch:
        patch.setattr(migration, "write_private", write_until_interrupted)
        call("manual settle grades.csv --keep", code=1)
    assert exported() == before
    set_points("s1 bonus 2")
    assert exported() == before | {"s1": before["s1"] + 2}


def test_a_migration_that_died_before_its_commit_starts_again():
    """`_class.json` is already replaced then, and the database is empty."""
    before = copy_course()
    migration.write_class_file(RESULTS, is_complete=False)
    (RESULTS / "_record.sqlite").touch()
    set_points("everyone bonus auto")
    assert exported() == pytest.approx({student: before[student] - 1 for student in before})


@pytest.mark.parametrize("name", ["s2.json", "_class.json"])
@pytest.mark.parametrize("content", ["", '{"format": 2, "res', "[]", '{"other": 1}'])
def test_a_damaged_older_file_is_reported(name, content):
    """Nothing is changed, so that restoring the file is enough."""
    copy_course()
    (RESULTS / name).write_text(content)
    files = read_files()
    assert f"{name} is damaged" in grade(code=1)
    assert read_files() == files


@pytest.mark.parametrize(
    "fields",
    [
        {"bonus": None},
        {"bonus": {"points": -5, "why": "copied"}},
        {"late": {"seconds": 9000, "factor": 0.5}},
        {"edition": "an older one"},
    ],
)
def test_points_stay_even_where_todays_rules_would_differ(fields):
    """The class has a bonus, and this student has an extension."""
    copy_course()
    expected = change_result("s1", **fields)
    set_points("s2 bonus 1")
    assert exported()["s1"] == expected


def test_an_extension_needs_no_notebook():
    """A migrated verdict that an upgrade cannot run again counts once a grader accepts it."""
    before = copy_course()
    raw = Store(RESULTS).read("s2").raw
    assert "s1, s2: the points are still those of k8sedu" in grade("--extension s2 none --upgrade")
    call("manual settle grades.csv --as-is")
    assert exported() == {"s1": before["s1"], "s2": raw + 1} != before
