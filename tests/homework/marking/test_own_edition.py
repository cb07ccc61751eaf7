"""Tests for a class whose students received different editions of an assignment."""

import csv
import json
import re
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.mini_assignment import SECRET, cell, grade, marks, write
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.course.lessons import home
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports import autograder, gradebook, variants
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.kept_notebooks import keep_notebook
from tests.homework.conftest import hand_in, reference

NEW = Path("package/mini.ipynb")
OLD = Path("old/mini.ipynb")
LENIENT = Path("lenient/mini.ipynb")
CORRECTED = ("half(7), 4", "half(7), 3")


def publish(path: Path, *changes: tuple[str, str]) -> None:
    """Write an edition of the assignment, and keep it as `release` does."""
    write(*changes)
    path.parent.mkdir(parents=True, exist_ok=True)
    Path("mini.ipynb").replace(path)
    keep_notebook(load(path), Path("course.secret"))
    variants = "@@ q2 @@ two more / 多二\n-] + 1\n+] + 2\n"
    path.with_name("mini_variants.diff").write_text(variants, encoding="utf-8")


def submit(student: str, edition: Path, *, claims: Path | None = None, **answers: str) -> Path:
    """Submit the reference answers of an edition, with metadata that may claim another one."""
    assignment = load(edition)
    number = seed(SECRET, assignment.name, student)
    unmarked = {
        name: re.sub(".*### .*\n?", "", text) for name, text in reference(assignment).items()
    }
    notebook = hand_in(assignment, unmarked | answers, student=student, seed=number)
    named = load(claims or edition).edition
    path = Path("in", student, "mini.ipynb")
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(notebook.content.replace(assignment.edition.encode(), named.encode()))
    return path


def call(line: str, code: int = 0) -> str:
    """Return the output of a homework command."""
    result = CliRunner().invoke(main, ["homework", *line.split()])
    assert result.exit_code == code, result.output or result.exception
    return result.output


@pytest.fixture(autouse=True)
def mixed_class(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Two students have an edition with 6 points, and one has the next edition with 10."""
    monkeypatch.chdir(tmp_path)
    for module in (sources, variants):
        monkeypatch.setattr(module, "list_built_in_assignments", lambda: {"mini": tmp_path / NEW})
    Path("course.secret").write_bytes(SECRET)
    publish(LENIENT, ("half(7), 4", "half(8), 4"))
    publish(OLD, CORRECTED)
    publish(NEW, CORRECTED, ("half(", "halve("), ("1. Half", "1. Halve"), ("9000", "50"))
    data = json.loads(NEW.read_text())
    answer = "### BEGIN SOLUTION\nBecause.\n- 4: gives a reason\n### END SOLUTION"
    written = cell(answer, "q3-why", 4, is_answer=True) | {"cell_type": "markdown"}
    data["cells"] += [cell("## 3. Explain it"), written]
    NEW.write_text(json.dumps(data))
    submit("ada", OLD)
    submit("bo", OLD)
    submit("chen", NEW)


@pytest.mark.parametrize("options", [(), ("--assignment", "mini")])
def test_each_notebook_is_graded_by_its_edition(options: tuple[str, ...]) -> None:
    """The grader hears about the other edition, and a second run has nothing to do."""
    output = grade(*options)
    assert marks() == ["6.0"] * 3
    assert list(map(float, marks("max"))) == [6, 6, 10]
    assert marks("q3")[:2] == marks("notes")[:2] == ["", ""]
    assert f"unsettled: chen: graded by edition {load(NEW).edition}, which has other" in output
    assert "3 graded earlier" in grade()
    assert "changed points" not in grade("--regrade") + grade("--question", "q3")


def test_later_commands_use_each_students_edition() -> None:
    """They need only the results, and do not mistake the other edition for unfinished grading."""
    grade()
    call("manual settle mini.csv --kind edition --as-is")
    NEW.write_bytes(OLD.read_bytes())
    for command in ("feedback", "similarity", "manual out"):
        assert "unfinished" not in call(f"{command} mini.csv")
    assert "Explain it" in Path("feedback/chen.html").read_text(encoding="utf-8")
    assert "Halve" not in Path("feedback/ada.html").read_text(encoding="utf-8")
    assert "4: gives a reason" in Path("manual.csv").read_text(encoding="utf-8")
    assert "the report leaves out q3" in call("report mini.csv")
    call("manual set mini.csv everyone q3 2 --why unclear")
    assert marks() == ["6.0", "6.0", "8.0"]
    assert "edition of chen has a different maximum" in call("export canvas mini.csv", code=1)
    call("export canvas mini.csv --scale")
    rows = csv.reader(Path("canvas.csv").read_text(encoding="utf-8").splitlines())
    assert [row[-1] for row in rows] == ["mini", "6", "6", "6", "4.8"]
    for_nbgrader = gradebook.restrict_to_edition(load(OLD), Store(Path("mini.results")).latest()[2])
    assert (len(for_nbgrader.questions), for_nbgrader.points) == (2, 8)


def test_a_new_majority_changes_no_grade() -> None:
    """Only the note moves to those who are now in the minority."""
    grade()
    for student in ("dara", "eli", "fay"):
        submit(student, NEW)
    output = grade()
    assert "3 graded earlier" in output
    assert "graded again" not in output
    assert [bool(note) for note in marks("notes")] == [True] * 2 + [False] * 4


def test_editing_the_metadata_gains_nothing() -> None:
    """It selects neither easier hidden checks nor other questions."""
    only_even = "def half(size):\n    return size / 2"
    for student, claims in (("dara", OLD), ("eli", LENIENT), ("fay", NEW)):
        submit(student, OLD, claims=claims, q1=only_even)
    grade()
    assert len(set(marks()[3:])) == 1
    assert float(marks()[3]) < 6
    assert "although its metadata names" in marks("notes")[5]


def test_a_notebook_without_metadata_is_recognized() -> None:
    """Some editors drop it."""
    path = submit("chen", NEW)
    path.write_text(json.dumps(json.loads(path.read_text()) | {"metadata": {}}))
    grade()
    assert marks() == ["6.0"] * 3


def test_a_named_file_grades_everyone() -> None:
    """This is the way out if a student has swapped the notebook."""
    grade()
    grade("--assignment", str(OLD))
    assert list(map(float, marks("q1"))) == [4, 4, 0]


@pytest.mark.parametrize("options", [(), ("--assignment", str(OLD))])
def test_a_moved_import_needs_no_note(options: tuple[str, ...]) -> None:
    """This holds for a published edition, and for an instructor's own notebook."""
    publish(NEW, CORRECTED, ("homework import", "homework.assignment.checking import"))
    submit("chen", NEW)
    if options:
        publish(NEW, CORRECTED)
    grade(*options)
    assert (marks(), marks("notes")) == (["6.0"] * 3, [""] * 3)


def test_a_late_student_gets_the_edition_of_the_class() -> None:
    """An upgrade replaces the released notebooks only with --force."""
    call(f"release {OLD} --student ada")
    for option, edition in (("", OLD), ("--force", NEW)):
        call(f"release mini --student ada --student bo {option}")
        editions = [nb.read(path).homework["edition"] for path in Path("release").glob("*/*")]
        assert editions == [load(edition).edition] * 2


def test_the_autograder_knows_the_editions() -> None:
    """An archive gives no grade for other checks than its own, which a student may choose."""
    call("export gradescope-autograder mini")
    with zipfile.ZipFile("autograder.zip") as archive:
        private = [name for name in archive.namelist() if name.startswith("homework/")]
        archive.extractall("source", private)
    Path("in/ada").rename("submission")
    with pytest.raises(SystemExit, match=f"graded by edition {load(OLD).edition}, which has other"):
        autograder.run(".", unsandboxed=not has_sandbox())
    assert not Path("results/results.json").exists()


@pytest.mark.parametrize("name", sorted(sources.list_built_in_assignments()))
def test_every_packaged_edition_is_recognized(name: str) -> None:
    """No released notebook is mistaken for another edition or language."""
    assignments = [load(path) for path in sorted((home() / "homework").rglob(f"{name}.ipynb"))]
    editions = Editions(assignment.notebook for assignment in assignments)
    for assignment in assignments:
        assert editions.identify(hand_in(assignment, {}), assignments[0]) == assignment.edition
