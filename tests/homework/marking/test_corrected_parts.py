"""A correction counts for a weekly part, whether it is made in the whole or in the part."""

import csv
import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.parts import part_of, split_name
from k8sedu.homework.marking.corrected_parts import Choice, apply_corrections
from k8sedu.homework.submissions.owners import Owner, read_owner
from k8sedu.homework.submissions.sources import SAVED_ASSIGNMENT_FILE, find

QUESTION = """## {0}. Question {0}
```python q{0}
x{0} = 5
```
```python q{0}-tests 4 points
assert x{0} == 5
```
"""
WHOLE = Path("instructor/own.ipynb")
PART = Path("own-q1.ipynb")
SUBMISSION = Path("release/ada/own-q1.ipynb")
RESULTS = Path("grades.results")


def call(line: str) -> str:
    result = CliRunner().invoke(main, ["homework", *line.split()])
    assert result.exit_code == 0, result.output
    return result.output


def edit(path: Path, old: str, new: str) -> None:
    text = path.read_text(encoding="utf-8")
    assert old in text
    path.write_text(text.replace(old, new), encoding="utf-8")


def choose() -> Choice:
    return apply_corrections(load(PART), PART, RESULTS, [read_owner(SUBMISSION)])


@pytest.fixture(params=["this release", "0.6.0"])
def week(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Release the first of two questions, and return the release that has made the part."""
    monkeypatch.chdir(tmp_path)
    WHOLE.parent.mkdir()
    WHOLE.with_suffix(".md").write_text("# Title\n" + "".join(map(QUESTION.format, (1, 2))))
    call("new instructor/own.md")
    if request.param == "0.6.0":
        PART.write_bytes(part_of(load(WHOLE), ["1"]).notebook.content)
    call(f"release {WHOLE} --question 1 --student ada")
    assert (b'"origin"' in PART.read_bytes()) == (request.param != "0.6.0")
    assert b"own.ipynb" not in SUBMISSION.read_bytes()
    return str(request.param)


def test_a_corrected_test_counts_for_the_part(week: str) -> None:
    """It still counts when the whole is gone, and the previous version can still be named."""

    def grade(options: str = "") -> tuple[float, str]:
        output = call(f"grade release {options} {'' if has_sandbox() else '--unsandboxed'}")
        (row,) = csv.DictReader(Path("grades.csv").read_text().splitlines())
        return float(row["points"]), output

    edit(SUBMISSION, "raise NotImplementedError()", "x1 = 6")
    assert grade()[0] == 0
    edit(WHOLE, "x1 == 5", "x1 >= 5")
    points, output = grade()
    assert points == 4
    assert "instructor/own.ipynb has changed since own-q1 was released" in output
    edit(WHOLE, "x2 == 5", "x2 >= 5")
    assert choose().assignment.edition == load(RESULTS / SAVED_ASSIGNMENT_FILE).edition
    moved = WHOLE.rename("gone")
    points, output = grade()
    assert points == 4
    assert "own.ipynb is missing" in output
    moved.rename(WHOLE)
    (previous,) = RESULTS.glob("_assignment-*.ipynb")
    assert grade(f"--assignment {previous}")[0] == 0


@pytest.mark.parametrize("table", ["own", "own-q1"])
def test_naming_the_whole_grades_only_the_submitted_part(week: str, table: str) -> None:
    """Nobody loses the points of questions that were not handed out."""
    whole = load(WHOLE)._replace(name=table)
    part, _ = apply_corrections(whole, WHOLE, RESULTS, [read_owner(SUBMISSION)])
    assert (part.name, part.points) == ("own-q1", 4)
    for name in ("own", "own-2", "own-fall"):
        assert apply_corrections(whole, WHOLE, RESULTS, [Owner("ada", 7, name)]) == Choice(whole)


def test_another_weeks_question_changes_nothing(week: str) -> None:
    """The part keeps its edition, so nothing is graded again."""
    edit(WHOLE, "x2 == 5", "x2 >= 5")
    assignment, note = choose()
    assert (assignment.edition, note) == (read_owner(SUBMISSION).edition, "")


def test_a_correction_of_the_part_is_kept(week: str) -> None:
    """There is a note only while the whole has a different correction."""
    edit(PART, "x1 == 5", "x1 > 4")
    assert (choose().assignment.edition, choose().note) == (load(PART).edition, "")
    edit(WHOLE, "x1 == 5", "x1 >= 5")
    assert choose().assignment.edition == load(PART).edition
    assert "only own-q1.ipynb is used" in choose().note
    edit(PART, "x1 > 4", "x1 >= 5")
    assert not choose().note


def test_a_part_that_was_corrected_before_it_went_out_is_kept(week: str) -> None:
    """Its students have the edition of the part's file, although that file was edited."""
    edit(PART, "x1 == 5", "x1 > 4")
    call(f"release {PART} --student ada --force")
    assert (choose().assignment.edition, choose().note) == (load(PART).edition, "")


@pytest.mark.parametrize("week", ["this release"], indirect=True)
def test_saving_a_part_is_not_a_correction(week: str) -> None:
    """Jupyter writes other bytes for the same cells."""
    PART.write_text(json.dumps(json.loads(PART.read_bytes())).replace("4.0", "4"))
    edit(WHOLE, "x1 == 5", "x1 >= 5")
    assert b"x1 >= 5" in choose().assignment.notebook.content


@pytest.mark.parametrize("week", ["0.6.0"], indirect=True)
def test_the_whole_is_not_guessed_among_several(week: str) -> None:
    """An older part does not record its source, and a backup has the same name."""
    shutil.copytree("instructor", "backup")
    edit(WHOLE, "x1 == 5", "x1 >= 5")
    assert choose().assignment.edition == load(PART).edition
    assert "it could be backup" in choose().note


def test_a_part_of_the_course_keeps_its_edition(tmp_path: Path) -> None:
    """Another notebook with the assignment's name does not replace it."""
    part = part_of(load(find("core", language="zh")), ["1,4b"], suffix="zh")
    assert split_name(part) == ("core", ["q1", "q4b"])
    owners = [Owner("ada", 7, part.name, part.edition)]
    arguments = (part, tmp_path / part.notebook.name, tmp_path / RESULTS, owners)
    assert apply_corrections(*arguments) == Choice(part)
    shutil.copy(find("core"), tmp_path)
    assert apply_corrections(*arguments).assignment is part
