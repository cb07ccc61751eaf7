"""`release --question` hands out a part of an assignment, which is graded like a whole one."""

import csv
import json
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import AssignmentError, load
from k8sedu.homework.assignment.parts import part_of
from k8sedu.homework.submissions.sources import find, list_built_in_assignments
from tests.homework.conftest import from_text

QUESTION = """## {0}. Question {0}
```python q{0}
x{0} = {0}
```
```python q{0}-tests {0} points
assert x{0} == {0}
```
"""
TEXT = "# Title\nFor all.\n" + "".join(map(QUESTION.format, (1, 2, 10)))


@pytest.mark.parametrize("name", list_built_in_assignments())
def test_each_question_of_the_course_keeps_its_text_and_cells(name: str) -> None:
    """No other question's picture comes along."""
    whole = load(find(name))
    pictures = 0
    for question in whole.questions:
        part = part_of(whole, [question.id])
        assert [one for one in part.questions if one.id == question.id] == [question]
        pictures += sum(cell.is_picture for cell in part.notebook.cells) * (not part.questions[1:])
    assert pictures <= sum(cell.is_picture for cell in whole.notebook.cells)


def test_the_introduction_stays_without_the_first_question() -> None:
    """Both are in one cell here. The name does not depend on how the questions are listed."""
    part = part_of(from_text(TEXT), ["10, q2"])
    text = "\n".join(cell.source for cell in part.notebook.cells)
    assert (part.name, part.points) == ("own-q2-q10", 12)
    assert text.startswith(
        "# Title\nFor all.\n\n**This part of the assignment has only q2, q10: 12"
    )
    assert "Question 1\n" not in text
    with pytest.raises(AssignmentError, match="unknown question '3', expected one of q1, q2, q10"):
        part_of(from_text(TEXT), ["3"])


def test_a_week_is_released_and_graded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Releasing it again, for a late student, changes nothing."""
    monkeypatch.chdir(tmp_path)
    Path("own.md").write_text(TEXT)
    release = "release own.ipynb --question 2 --student ada"
    for line in ("new own.md", release, f"{release} --student bob"):
        assert CliRunner().invoke(main, ["homework", *line.split()]).exit_code == 0
    path = Path("release/ada/own-q2.ipynb")
    data = json.loads(path.read_text())
    next(cell for cell in data["cells"] if cell["id"] == "q2")["source"] = "x2 = 2"
    path.write_text(json.dumps(data))
    words = ["homework", "grade", "release", *["--unsandboxed"] * (not has_sandbox())]
    assert CliRunner().invoke(main, words).exit_code == 0
    rows = csv.DictReader(Path("grades.csv").read_text().splitlines())
    assert [(float(row["points"]), row["max"], row["notes"]) for row in rows] == [
        (2, "2.0", ""),
        (0, "2.0", ""),
    ]
