"""A class is graded by one release, until `grade --upgrade` moves all of it to a newer one."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

import k8sedu
from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.released_by import list_unversioned_editions
from k8sedu.homework.marking import grade as grading
from k8sedu.homework.marking.class_release import OtherReleaseError
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import Settings
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.owners import Owner

THIS = k8sedu.__version__
NEXT = "7.1.0"
# The second question stands for a model that the next release corrects.
TEXT = """# Quorums
```python setup
import k8sedu
k8sedu.set_defaults("0.9.0")

given = {"size": 3 + SEED % 1000 * 2}
majority = 4 if k8sedu.__version__ == "7.1.0" else 3
```
## 1. A quorum
```python q1
quorum = given["size"] // 2 + 1
```
```python q1-tests 4 points
check("your quorum", lambda: quorum, given["size"] // 2 + 1)
```
## 2. The model
```python q2
servers = 3
```
```python q2-tests 2 points
check("the model's majority", lambda: servers, majority)
```
"""
GRADE = "grade --workers 1" + ("" if has_sandbox() else " --unsandboxed")


def call(line, code=0):
    """Run a homework command, and return its output."""
    result = CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False)
    assert result.exit_code == code, result.output
    return result.output


def submit(student, folder, servers):
    """Hand in a notebook with the right answer to the first question."""
    data = json.loads(Path("release", student, "own.ipynb").read_bytes())
    answers = {"q1": 'quorum = given["size"] // 2 + 1', "q2": f"servers = {servers}"}
    for cell in data["cells"]:
        cell["source"] = answers.get(cell["id"], cell["source"])
    Path(folder, student).mkdir(parents=True)
    Path(folder, student, "own.ipynb").write_text(json.dumps(data), encoding="utf-8")


def read_grades(table="grades"):
    """Return each student's points, and whether they are settled."""
    results = Store(Path(f"{table}.results")).latest()
    return {result.student: (result.points, not result.unsettled) for result in results}


def read_files():
    """Return the content of each file in the current folder."""
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


@pytest.fixture(autouse=True)
def _released(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("own.md").write_text(TEXT, encoding="utf-8")
    call("new own.md")
    call("release own.ipynb --student ada --student bo --student cy")
    submit("ada", "first", servers=3)
    submit("bo", "first", servers=9)
    submit("cy", "second", servers=4)


@pytest.fixture
def _next_release(monkeypatch):
    """Grade the first download and make a decision; then install the next release."""
    call(f"{GRADE} first")
    call("manual set grades.csv bo q1 1 --why copied")
    monkeypatch.setattr(k8sedu, "__version__", NEXT)


def test_release_keeps_the_instructors_notebook():
    """It is outside the students' folder, and grades the class if the original is lost."""
    (kept,) = Path("course.released", THIS).glob("*/own.ipynb")
    assert kept.read_bytes() == Path("own.ipynb").read_bytes()
    assert [path.name for path in Path("release").rglob("*.*")] == ["own.ipynb"] * 3
    assert "set_defaults" not in Path("release/ada/own.ipynb").read_text(encoding="utf-8")
    Path("own.ipynb").unlink()
    call(f"{GRADE} first")
    assert read_grades() == {"ada": (6, True), "bo": (4, True)}
    assert Store(Path("grades.results")).facts.release.version == THIS


def test_the_solutions_are_never_kept_with_the_students_notebooks():
    """The folder of a release is uploaded as a whole."""
    assert "which students get" in call("release own.ipynb -o out --secret out/a.secret", code=1)
    assert not Path("out").exists()


@pytest.mark.usefixtures("_next_release")
def test_another_release_runs_nothing():
    """This holds for the command, for Python, and for a late student's notebook."""
    files = read_files()
    for line in (f"{GRADE} second", f"{GRADE} --regrade", f"{GRADE} second -o new.csv"):
        output = call(line, code=1)
        assert f"this class uses k8sedu {THIS}, but this is {NEXT}" in output
        assert "--upgrade" in output
    assert f"from k8sedu {THIS}" in call("release own.ipynb --student di", code=1)
    with pytest.raises(OtherReleaseError):
        grading.grade(load(Path("own.ipynb")), [], Store(Path("grades.results")), Settings())
    assert read_files() == files


@pytest.mark.usefixtures("_next_release")
def test_an_upgrade_lists_each_changed_point():
    """It reaches the students of earlier downloads, and ignores an edit of the assignment."""
    shutil.rmtree("first")
    Path("own.md").write_text(TEXT.replace("4 points", "9 points"), encoding="utf-8")
    call("new own.md")
    output = call(f"{GRADE} second --upgrade")
    assert "other points to 1 of the 2 students" in output
    assert f"ada: the upgrade from k8sedu {THIS} has changed the checks' points for q2" in output
    assert "from 2 to 0" in call("explain grades.csv ada")
    assert "unsettled: ada, bo: the reference solution fails a check of q2" in output
    call("manual settle grades.csv --kind test --as-is")
    assert read_grades() == {"ada": (4, False), "bo": (1, True), "cy": (6, False)}
    assert f"cy: the upgrade from k8sedu {THIS} has changed a classmate's points for q2" in output
    assert read_grades(f"grades-{THIS}") == {"ada": (6, True), "bo": (1, True)}
    call("manual settle grades.csv ada --as-is")
    assert read_grades()["ada"] == (4, True)
    call(GRADE)
    assert read_grades()["ada"] == (9, True)


def test_an_upgrade_without_grades_claims_no_comparison(monkeypatch):
    """The earlier release has given no points, so none are known to be the same."""
    monkeypatch.setattr(k8sedu, "__version__", NEXT)
    assert "no points can be compared" in call(f"{GRADE} first --upgrade")


@pytest.mark.usefixtures("_next_release")
def test_an_interrupted_upgrade_continues(monkeypatch):
    """Until then, no grade of the earlier release is final, and no question can keep one."""

    def interrupt(*_):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(grading, "grade_once_per_group", interrupt)
        call(f"{GRADE} --upgrade", code=130)
    assert read_grades() == {"ada": (6, False), "bo": (1, False)}
    assert "from 2 to 0" in call(f"{GRADE} --student bo --question q1")
    call("manual settle grades.csv --kind test --as-is")
    assert read_grades() == {"ada": (4, False), "bo": (1, True)}
    assert len(list(Path().glob("grades-*.results"))) == 1


@pytest.mark.usefixtures("_next_release")
def test_the_next_assignment_does_not_upgrade_an_old_table():
    """Its notebooks would be recorded as wrong files, and unsettle the finished grades."""
    shutil.copy("own.ipynb", "later.ipynb")
    call("release later.ipynb --student ada -o later")
    files = read_files()
    assert "use a separate table for 'later'" in call(f"{GRADE} later --upgrade", code=1)
    assert read_files() == files


def test_only_a_newer_minor_version_can_upgrade(monkeypatch):
    """A patch release needs no upgrade, and an older release cannot make one."""
    monkeypatch.setattr(k8sedu, "__version__", f"{THIS.rpartition('.')[0]}.99")
    call(f"{GRADE} first")
    monkeypatch.setattr(k8sedu, "__version__", "0.1.0")
    assert "--upgrade" not in call(f"{GRADE} --upgrade", code=1)


@pytest.mark.parametrize("release", ["0.8.0", "0.9.0"])
def test_todays_edition_replaces_only_one_with_the_same_questions(release):
    """A class without a record has no copy of its assignment."""
    table = Path(sources.__file__).parents[1] / "assignment" / "editions.txt"
    (line,) = (
        line for line in table.read_text("utf-8").splitlines() if line.endswith(f"{release} core")
    )
    owner = Owner("ada", 7, "core", line.split()[0])
    assert list_unversioned_editions()[owner.edition] == release
    if release == "0.9.0":
        assert sources.find_for_owners([owner]) == sources.find("core")
    else:
        with pytest.raises(sources.MissingEditionError, match="--assignment"):
            sources.find_for_owners([owner])
