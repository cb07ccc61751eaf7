"""Students get an `external` block as a file, which never affects their grades."""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework import load_checks
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import AssignmentError, load
from k8sedu.homework.assignment.external_cells import build_files
from k8sedu.homework.external_checks import ChecksFileError, find_checks
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.release import describe_long_opening, release
from k8sedu.homework.reports.visible import check_file
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import from_text, hand_in

TEXT = """# Quorums
```python exams external
from math import floor
from k8sedu.homework import Exam, Rule

def model(size):
    return size // 2 + 1

def read_size():
    return given["size"]

EXAM = Exam(model, {"any": Rule("any size", lambda random: (random.randint(1, 99),))})
```
```python setup
given = {"size": 5}
```
## 1. A quorum
```python q1
def quorum(size):
    return floor(size / 2) + 1
```
```python q1-tests 4 points
check(EXAM.checks(), lambda: quorum)
```
"""
OWN = from_text(TEXT)
CORRECTED = TEXT.replace("size // 2 + 1", "size // 2 + 2")
(FILE,) = build_files(OWN.notebook)
RIGHT = "def quorum(size):\n    return floor(size / 2) + 1"


@pytest.fixture
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return Ada's answered notebook, which is not in the current folder."""
    monkeypatch.chdir(tmp_path)
    (notebook,) = release(OWN, ["ada"], tmp_path / "release", secret=b"secret")
    notebook.write_bytes(hand_in(OWN, {"q1": RIGHT}).content)
    return notebook


def grade(submitted: nb.Notebook, text: str = TEXT) -> Result:
    """Grade a notebook with the assignment that has this text."""
    return mark(from_text(text), submitted, student="ada", seed=7, unsandboxed=not has_sandbox())


@pytest.mark.parametrize("clue", ["__vsc_ipynb_file__", "__session__", "_dh", "current folder"])
def test_the_file_runs_like_a_cell(clue: str, path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Any one clue leads to the file, and its functions see the names of later cells."""
    names: dict[str, Any] = {clue: [path.parent] if clue == "_dh" else str(path)}
    if clue == "current folder":
        monkeypatch.chdir(path.parent)
    assert "def model" not in path.read_text("utf-8")
    for cell in nb.read(path).cells:
        if cell.is_trusted:
            exec(cell.source, names)
    assert names["read_size"]() == 5


def test_a_download_may_rename_and_reencode_the_file(path: Path) -> None:
    """This is not a change."""
    file = path.with_name(FILE)
    Path(f"{file.stem} (1).py.txt").write_text(file.read_text("utf-8"), "utf-8-sig", newline="\r\n")
    file.unlink()
    result = check_file(path)
    assert (result.points, result.notes) == (4, ())


def test_a_lost_or_changed_file_gets_one_sentence(path: Path) -> None:
    """The changed code does not run."""
    with pytest.raises(ChecksFileError, match=f"找不到 {FILE}"):
        load_checks(FILE, {}, language="zh")
    path.with_name(FILE).write_text("1 / 0", "utf-8")
    with pytest.raises(ChecksFileError, match="was changed; replace it with the original"):
        check_file(path)


def test_core_needs_only_its_notebook(tmp_path: Path) -> None:
    """The package has the code of every edition."""
    ((file, content),) = build_files(nb.read(find("core"))).items()
    assert find_checks(file, [tmp_path], language="en") == (content.decode(), "")
    (tmp_path / file).write_text("1 / 0", "utf-8")
    code, note = find_checks(file, [tmp_path], language="en")
    assert code == content.decode()
    assert "was changed" in note


@pytest.mark.parametrize("change", ["nothing", "emptied", "deleted", "no metadata", "inline"])
def test_the_students_copies_do_not_count(change: str, path: Path) -> None:
    """Neither the loader nor a submitted file is taken for the student's own code."""
    data = json.loads(path.read_bytes())
    loader = data["cells"][2]
    data["cells"][2:3] = {
        "nothing": [loader],
        "emptied": [loader | {"source": ""}],
        "deleted": [],
        "no metadata": [loader | {"metadata": {}, "id": "other"}],
        "inline": [OWN.notebook.data["cells"][2]],
    }[change]
    path.write_text(json.dumps(data), "utf-8")
    path.with_name(FILE).write_text("EXAM = None", "utf-8")
    result = grade(nb.parse(companion_files.read(path)))
    assert (result.points, result.flags, dict(result.code)) == (4, (), {"q1": RIGHT})


def test_the_code_belongs_to_the_edition() -> None:
    """A correction counts for a notebook that loads the older file, and identifies its edition."""
    submitted = hand_in(OWN, {"q1": RIGHT})
    result = grade(submitted, CORRECTED)
    assert (result.points, dict(result.code)) == (0, {"q1": RIGHT})
    newer = from_text(CORRECTED)
    editions = Editions([newer.notebook, OWN.notebook])
    assert editions.identify(submitted._replace(data={}), newer) == OWN.edition != newer.edition


def test_a_part_is_checked_and_graded_from_the_record(path: Path) -> None:
    """The block reads a data file, which no cell of the student's notebook names."""

    def call(line: str) -> str:
        result = CliRunner().invoke(main, ["homework", *line.split()])
        assert result.exit_code == 0, result.output
        return result.output

    reading = "from pathlib import Path\nMOST = int(Path('most.txt').read_text())\nEXAM ="
    Path("own.md").write_text(TEXT.replace("EXAM =", reading).replace("99", "MOST"), "utf-8")
    Path("most.txt").write_text("99", "utf-8")
    call("new own.md")
    assert "each with most.txt, checks-" in call(
        "release own.ipynb --question 1 --student ada -o week"
    )
    answered = Path("week/ada/own-q1.ipynb")
    data = json.loads(answered.read_bytes())
    data["cells"][-2]["source"] = RIGHT
    grading = "grade week" if has_sandbox() else "grade week --unsandboxed"
    call(grading)
    answered.write_text(json.dumps(data), "utf-8")
    assert "1 of 1 check passes" in call(f"check {answered}")
    shutil.rmtree(path.parent)
    for file in [*Path().glob("own*"), *Path().rglob("most.txt"), *Path().rglob("checks-*")]:
        file.unlink()
    call(grading)
    assert "4 of 4" in call("explain grades.csv ada")


@pytest.mark.parametrize(
    ("old", "new", "fault"),
    [("setup", "setup external", "other than setup"), ("EXAM =", "%time EXAM =", "without magics")],
)
def test_only_plain_locked_code_can_be_external(old: str, new: str, fault: str) -> None:
    """The author learns this before a class does."""
    with pytest.raises(AssignmentError, match=fault):
        from_text(TEXT.replace(old, new))


def test_the_author_is_advised_to_move_long_code() -> None:
    """A folded cell still counts, because some editors do not fold it."""
    folded = TEXT.replace("exams external\n", "exams folded\n" + "size = 1\n" * 100)
    assert describe_long_opening(from_text(folded)).startswith("students see 1")
    assert describe_long_opening(load(find("core"))) == ""


# This test comes last, because its sandbox stays in use until the end of the module.
@pytest.mark.usefixtures("each_sandbox")
def test_answers_get_the_imports_but_not_the_model() -> None:
    """Not even a line in the loader's own cell can reach the model."""
    assert grade(hand_in(OWN, {"q1": RIGHT})).points == 4
    borrowed = grade(hand_in(OWN, {"exams": "saved = model", "q1": "quorum = saved"}))
    assert borrowed.points == 0
    assert "q1 uses model" in borrowed.flags[0]
