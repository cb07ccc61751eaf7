"""Tests for assignments that are written as a text: the example in the docs is one."""

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment.assignment import AssignmentError, load, rehearse
from k8sedu.homework.marking.marking import mark
from tests.homework.conftest import from_text, grade_answers

DOCS = Path(__file__).parents[3] / "docs" / "guides" / "homework-writing.md"


def call(*words: str) -> str:
    """Return the output of `k8sedu homework …`."""
    return CliRunner().invoke(main, ["homework", *words]).output


@pytest.fixture
def example(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the notebook of the example in the docs, created from its text, beside its table."""
    monkeypatch.chdir(tmp_path)
    text = DOCS.read_text(encoding="utf-8")
    for name, pattern in (("md", r"````markdown\n(.*?)````"), ("csv", r"```csv\n(.*?)```")):
        found = re.findall(pattern, text, re.DOTALL)[0]
        Path(f"rain.{name}").write_text(found)
    assert "rain.ipynb: 11 cells" in call("new", "rain.md")
    return Path("rain.ipynb")


def test_the_example_in_the_docs_is_a_complete_assignment(example: Path) -> None:
    """The solutions in it get all points of the checks. The plot and the written answer wait for a
    person.
    """
    assignment = load(example)
    assert rehearse(assignment) == []
    result = mark(
        assignment, assignment.notebook, student="ada", seed=3, unsandboxed=not has_sandbox()
    )
    assert (result.points, result.max, result.open) == (4, 10, ("q2-plot", "q3-why"))


@pytest.mark.nightly
def test_the_example_in_the_docs_stands_every_trial(example: Path) -> None:
    """`release --check` finds nothing wrong with it."""
    assert "no faults found" in call("release", str(example), "--check")


def test_a_notebook_that_was_edited_is_not_replaced(tmp_path: Path) -> None:
    """Running it changes nothing, but a new word in it does."""
    text, path = tmp_path / "mine.md", tmp_path / "mine.ipynb"
    text.write_text("# One\n\n```text q1-why 2 points\nBecause\n```\n")
    assert "2 cells" in call("new", str(text))
    text.write_text(text.read_text() + "\nThe end\n")
    assert "3 cells" in call("new", str(text))
    data = json.loads(path.read_text())
    data["cells"][0]["source"] = ["# Two"]
    path.write_text(json.dumps(data))
    assert "was edited after it was created" in call("new", str(text))


@pytest.mark.parametrize(
    ("block", "reason"),
    [
        ("```python q1 tests\n```", "line 3 is ```python q1 tests, expected a form such as"),
        ("```python q1-tests four points\n```", "line 3 is ```python q1-tests four points, exp"),
        ("```sql q1\n```", "line 3 is ```sql q1, expected a form such as"),
        ("```python q1-tests\n```", "line 3: q1-tests has no points; write, for example,"),
        ("```python q1\nx = 1", "```python q1 on line 3 is not closed; end it with ```"),
    ],
)
def test_a_block_that_is_not_valid_is_named(block: str, reason: str) -> None:
    """The message has its line and an example."""
    with pytest.raises(AssignmentError, match=reason):
        drafts.notebook(f"# Title\n\n{block}\n")


def test_a_text_and_its_notebook_are_not_confused(example: Path) -> None:
    """Each command says what it expects."""
    before = example.read_text()
    assert "is a notebook, expected a Markdown file" in call("new", "rain.ipynb")
    assert "convert it with k8sedu homework new rain.md" in call("release", "rain.md")
    assert example.read_text() == before


def test_cells_have_the_roles_that_their_names_say() -> None:
    """A block without a name is part of the text."""
    text = "```python setup\n```\n```python helpers locked\n```\n```python\nx\n```\n```python q1 2\n```"
    cells = {cell["id"]: cell for cell in drafts.notebook(text)["cells"]}
    assert list(cells) == ["seed", "setup", "helpers", "text-2", "q1"]
    assert cells["text-2"]["source"] == ["```python\n", "x\n", "```"]
    roles = {name: cell["metadata"].get("nbgrader", {}) for name, cell in cells.items()}
    assert [name for name, role in roles.items() if role.get("locked")] == ["setup", "helpers"]
    assert (roles["q1"]["grade"], roles["q1"]["solution"]) == (True, True)


SMALL = "```python setup\ngiven = {}\n```\n```python q1\nx = 1\n```\n```python q1-tests 2\nassert x\n```"


@pytest.mark.parametrize("release", ["this", "0.5.0"])
@pytest.mark.parametrize(
    ("place", "edit", "is_edit"),
    [
        (1, {"k8sedu": {"homework": "setup", "limits": {"cell_s": 60}}}, True),
        (2, {"k8sedu": {"picture": True}}, True),
        (2, {"tags": ["mine"]}, True),
        (2, {"execution": {"iopub": "now"}, "trusted": True, "editable": True, "tags": []}, False),
        (None, {"language_info": {"name": "python", "version": "3.12"}}, False),
    ],
)
def test_an_edit_of_metadata_counts(release: str, place: int | None, edit: dict, is_edit: bool):
    """What Jupyter adds when it runs and saves the notebook does not."""
    data = drafts.notebook(SMALL)
    if release == "0.5.0":
        del data["metadata"]["k8sedu"]["homework"]["settings"]
    (data if place is None else data["cells"][place])["metadata"].update(edit)
    assert drafts.is_edited(data) == is_edit


def test_changed_points_are_an_edit() -> None:
    """A browser saves 2.0 as 2, which is none."""
    data = drafts.notebook(SMALL)
    for points, is_edit in ((2, False), (3, True)):
        data["cells"][-1]["metadata"]["nbgrader"]["points"] = points
        assert drafts.is_edited(data) == is_edit


def test_limits_stand_in_the_first_line_of_setup() -> None:
    """An unknown one is named when the assignment is loaded."""
    data = drafts.notebook(SMALL.replace("setup", "setup cell_s=60 memory_mb=2000"))
    assert data["cells"][2]["metadata"]["k8sedu"]["limits"] == {"cell_s": 60, "memory_mb": 2000}
    with pytest.raises(AssignmentError, match="the limit 'cells'"):
        from_text(SMALL.replace("setup", "setup cells=60"))


def test_the_example_about_a_simulation_works() -> None:
    """Its solutions get all points, and its model as an answer gets none."""
    text = re.findall(r"````markdown\n(.*?)````", DOCS.read_text("utf-8"), re.DOTALL)[1]
    assignment = from_text(text)
    assert rehearse(assignment) == []
    assert grade_answers(assignment, {}).points == 10
    wrong = {"q1": "elects = model", "q2": "script = 'at 1s crash leader'", "q3": "chaos = print"}
    assert grade_answers(assignment, wrong).points == 0
