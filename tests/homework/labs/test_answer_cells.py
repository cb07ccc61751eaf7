"""For any text in an answer cell, after any earlier one, the check agrees with the grader."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import mark
from tests.homework.conftest import SEED, from_text, grade_answers, hand_in
from tests.homework.labs.test_question import PUZZLE

RUSH = from_text(PUZZLE)
SOLVED = "size = 4\ndesign = f'scale {size}'"
ANSWERS = {
    "scale 4": 4,
    "  scale 2\n  scale 4\n": 4,
    "# mine\nscale 8  # too many": 3,
    "scale 2；scale 4": 4,
    "design = 'scale 2；scale 4'": 4,
    "'scale 4'": 4,
    "['scale 4'] * 2;": 4,
    "rollout\nscale 4": 4,
    "%time design = 'scale 4'": 4,
    "design = 'scale 4'\n1 / 0": 4,
    "rollout": 0,
    "sacle 4": 0,
    "design = 'scale 4": 0,
    "design = “scale 4”": 0,
    "design = r'''\n'''\nscale 4": 4,
    "design = f'scale {size}'": 0,
    "f'scale {size}'": 0,
    "desing = 'scale 4'": 0,
    "# later": 0,
    "scale 4\n" * 201: 0,
}
SESSION = """
import json, sys
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
shell = InteractiveShell.instance()
results = []
with capture_output():
    for cell_id, source in json.load(sys.stdin):
        result = shell.run_cell(source, cell_id=cell_id).result
        if "earns=" in source:
            card = getattr(shell.user_ns["rush"]._lab, "widget", None)
            offer = card.card["answer"] if card else {}
            results.append([result, repr(result.report), offer.get("state"), offer.get("is_open")])
print(json.dumps(results))
"""
*SETUP, _, LAB, CHECK = (
    (cell.grade_id or f"cell-{number}", cell.source)
    for number, cell in enumerate(hand_in(RUSH, {}).cells)
    if cell.kind == "code"
)
SOLVED_LAB = (LAB[0], f"{LAB[1]}.type('scale 4')")


def run_cells(cells: list[tuple[str, str]], folder: Path, prefix: str = "") -> list[list]:
    """Run cells in one kernel. Return the points, the report and the lab's card at each check."""
    renamed = [(prefix + name, source) for name, source in [*SETUP, *cells]]
    done = subprocess.run(
        [sys.executable, "-c", SESSION],
        input=json.dumps(renamed),
        text=True,
        capture_output=True,
        cwd=folder,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_the_grader_reads_every_form() -> None:
    """These are the points that the other tests expect from the notebook."""
    assert {text: grade_answers(RUSH, {"q1": text}).points for text in ANSWERS} == ANSWERS


@pytest.mark.parametrize(("prefix", "labs"), [("", [SOLVED_LAB]), ("", []), ("vscode-", [LAB])])
def test_the_check_forgets_an_earlier_answer(prefix: str, labs: list, tmp_path: Path) -> None:
    """Each text replaces a right answer: with a lab, without one, and with another editor's ids."""
    cells = [("q1", "scale 4"), *labs, CHECK]
    for text in ANSWERS:
        cells += [("q1", SOLVED), ("q1", text), CHECK]
    first, *points = (result[0] for result in run_cells(cells, tmp_path, prefix))
    assert (first, dict(zip(ANSWERS, points, strict=True))) == (4, ANSWERS)


def test_the_check_and_the_lab_say_that_a_cell_fails(tmp_path: Path) -> None:
    """The button is enabled then, even if the cell has set the lab's script before its error."""
    cells = [("q1", "design = ''"), SOLVED_LAB]
    for text in (SOLVED, "design = 'scale 4", f"{SOLVED}\n1 / 0", "scale 4"):
        cells += [("q1", text), CHECK]
    solved, broken, late, bare = run_cells(cells, tmp_path)
    assert solved[2:] == bare[2:] == ["Your answer has this script.", False]
    for (_, report, state, is_open), error in ((broken, "SyntaxError"), (late, "ZeroDivision")):
        assert f"The answer cell stops with an error ({error}" in report
        assert f"The answer cell stops with an error ({error}" in state
        assert is_open


@pytest.mark.parametrize(
    ("answer", "other", "points"),
    [
        ("scale 4", "scale 1", 4),
        ("design = ['scale 1']", "scale 4", 0),
        ("design = ''", "scale 4", 4),
    ],
)
def test_another_cell_counts_only_without_an_answer(
    answer: str, other: str, points: int, tmp_path: Path
) -> None:
    """A forgotten experiment below the answer cell does not replace it."""
    source = f"design = {other!r}"
    data = json.loads(json.dumps(dict(hand_in(RUSH, {"q1": answer}).data)))
    added = {"cell_type": "code", "id": "own", "metadata": {}, "source": source, "outputs": []}
    data["cells"].insert(-1, added | {"execution_count": None})
    path = tmp_path / "rush.ipynb"
    path.write_text(json.dumps(data), "utf-8")
    graded = mark(RUSH, nb.read(path), student="ada", seed=SEED, unsandboxed=not has_sandbox())
    ((checked, *_),) = run_cells([("q1", answer), LAB, ("own", source), CHECK], tmp_path)
    assert (graded.points, checked) == (points, points)
