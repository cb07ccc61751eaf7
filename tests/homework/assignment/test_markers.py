"""Tests for lines and metadata that only look like markers."""

from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework.assignment import assignment, drafts, markers
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import AssignmentError
from k8sedu.homework.reports.release import release

ROOT = Path(__file__).parents[3]
TEXT = """\
# One
{prose}
```python q1
def double(number):
    ### BEGIN SOLUTION
    return 2 * number
    ### END SOLUTION
```
```python q1-tests 4 points
check("one", lambda: double(1), 2)
{code}
check("two", lambda: double(2), 4)
```
"""


def released(data: dict[str, Any], folder: Path) -> list[Path]:
    """Release a notebook to one student."""
    loaded = assignment.assemble(nb.parse(nb.to_text(data).encode()))
    return release(loaded, ["ada"], folder, secret=b"0123456789abcdef")


def draft(*, code: str = "", prose: str = "") -> dict[str, Any]:
    """Return an assignment with one more line in its checks or in its text."""
    return drafts.notebook(TEXT.format(code=code, prose=prose))


@pytest.mark.parametrize(
    "line",
    [
        "### BEGIN HIDDEN TEST",
        "### begin hidden tests",
        "# Begin Solution",
        "###BEGINHIDDENTESTS",
        "### BEGIN  HIDDEN TESTS",
        "### BEGIN\u00a0HIDDEN\u200b TESTS",
        "#### BEGIN_HIDDEN_TESTS ####",
        "### BEGIN HIDEN TSETS",
        "### BEIGN SOLUTOIN",
        "### B\u0415GIN SOLUTION",
        "＃＃＃ ＢＥＧＩＮ ＨＩＤＤＥＮ ＴＥＳＴＳ",
        "### START HIDDEN TESTS",
        "### START OF THE SOLUTION",
        "### HIDDEN TESTS BEGIN",
        "### BEGIN HIDDEN CHECKS (for q1)",
        "### BEGIN HIDDEN",
        "### END HIDDEN TEST",
        "### Hidden tests",
        "### BEGIN MARKING SCHEME",
        "### 开始隐藏测试",
        "x = 1  # begin hidden tests",
        "# HIDDEN",
        "# hidden tests:\nx = 1\n# ---",
        "# Hidden test",
        "## Hidden tests",
        "# --- secret tests ---",
        "# private test cases below",
        "# hidden tests (do not show)",
        "# hidden",
        "# 隐藏测试：",
        "# solution:",
        "x = 1  # hidden test",
        "x = 1  # SOLUTION",
        "x = 1  # SOLUTION NO PROMPT",
        "# BEGIN TESTS",
        "### AUTOTEST double(3)",
        "### BEGIN HIDDEN TESTS",
        "### END HIDDEN TESTS",
        "### BEGIN SOLUTION\n### END SOLUTION",
        "### BEGIN HIDDEN TESTS\n### BEGIN HIDDEN TESTS\n### END HIDDEN TESTS\n### END HIDDEN TESTS",
        "### BEGIN HIDDEN TESTS\n### BEGIN MARK SCHEME\n### END HIDDEN TESTS\n### END MARK SCHEME",
    ],
)
def test_a_false_marker_in_code_stops_the_release(line: str, tmp_path: Path) -> None:
    """The error names the cell, and nothing is written."""
    with pytest.raises(AssignmentError, match="q1-tests"):
        released(draft(code=line), tmp_path)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    "line",
    [
        "### begin solution",
        "=== BEGIN MARK SHEME ===",
        "<!-- BEGIN SOLUTON -->",
        "<!-- BEGIN QUESTION -->",
        "**SOLUTION:** twice the number",
        "### BEGIN HIDDEN TESTS\n### END HIDDEN TESTS",
        "``` python q2\nanswer = 42\n```",
        "~~~python q2\nanswer = 42\n~~~",
        '```python q2-test 1 point\ncheck("one", lambda: double(1), 2)\n```',
        "```python Setup\ngiven = {}\n```",
    ],
)
def test_a_false_marker_in_the_text_stops_the_release(line: str, tmp_path: Path) -> None:
    """This includes the first line of a code block."""
    with pytest.raises(AssignmentError, match=r"cell 1|line 2"):
        released(draft(prose=line), tmp_path)


@pytest.mark.parametrize(
    "metadata",
    [
        {"tags": ["Hiden-tests"]},
        {"tags": ["solution"]},
        {"tags": ["remove_cell"]},
        {"nbgrder": {"solution": True}},
        {"k8sedu": {"homework": "setpu"}},
    ],
)
def test_false_metadata_stops_the_release(metadata: dict[str, Any], tmp_path: Path) -> None:
    """The author meant the cell to be treated specially, and it would not be."""
    data = draft()
    data["cells"][0]["metadata"] = metadata
    with pytest.raises(AssignmentError, match="cell 1"):
        released(data, tmp_path)


@pytest.mark.parametrize(
    "line",
    [
        "# Begin your solution here",
        "# begin with the smallest solution",
        "# send solution",
        "# Start the solution",
        "# find solutions",
        "# end of the solution",
        "# hidden tests check larger numbers",
        "# start(solution)",
        "# BEGIN YOUR CODE",
        "# TODO: start hidden tests later",
        "# the solution must be fast",
        "# hidden layer",
        "x = 1  # solution",
        "# Hidden tests:\n\n### BEGIN HIDDEN TESTS\n# secret tests\nx = 1\n### END HIDDEN TESTS",
        "### END OF QUESTION 1",
        "### Start here",
        "### End-to-end tests",
        "### Start solving",
        "### Begin so that the tests pass",
        "### Start hidden services",
        "begin_solution = 1",
    ],
)
def test_ordinary_comments_and_headings_are_released(line: str, tmp_path: Path) -> None:
    """They are accepted in code and in text."""
    data = draft(code=line, prose=line.partition("\n")[0])
    data["cells"][0]["metadata"] = {"tags": ["hide-input", "slide"]}
    assert len(released(data, tmp_path)) == 1


@pytest.mark.parametrize(
    ("old", "new", "stops"),
    [
        (
            "def double",
            "def half(number):\n    # solution:\n    return number / 2\ndef double",
            True,
        ),
        ("def double", "# Solution:\nimport math\ndef double", False),
        ("def double", "# Solution\nanswer = ...\ndef double", False),
        ("def double", "# solution:\ndef one():\n    '''One.'''\n    return 1\ndef double", True),
        ("    return 2", "    # solution:\n    return 2", False),
        ("# One", "# One\n### Solution\ntext\n## Hidden tests\ntext", False),
        ("double(2), 4)", "double(2), 4)\n# hidden tests follow", False),
    ],
)
def test_a_label_counts_only_above_code_that_students_get(old: str, new: str, stops: bool) -> None:
    """A label above a real marker, a signature or nothing gives nothing away."""
    data = drafts.notebook(TEXT.format(code="", prose="").replace(old, new))
    assert bool(list(markers.faults(nb.parse(nb.to_text(data).encode())))) == stops


@pytest.mark.parametrize("start", ["#", "## ", "#### "])
def test_any_number_of_hashes_hides_the_checks(start: str, tmp_path: Path) -> None:
    """As in nbgrader, only the words count."""
    hidden = 'check("secret", lambda: double(5), 10)'
    code = f"{start}BEGIN HIDDEN TESTS\n{hidden}\n{start}END HIDDEN TESTS"
    assert "secret" not in released(draft(code=code), tmp_path)[0].read_text()


def test_a_class_that_already_has_the_notebook_is_still_graded() -> None:
    """Only the release stops; the assignment still loads."""
    text = nb.to_text(draft(code="### BEGIN HIDDEN TEST"))
    assert assignment.assemble(nb.parse(text.encode())).points == 4


def test_no_existing_assignment_is_rejected() -> None:
    """This covers the course's assignments of all releases, and those in tests/compat."""
    paths = [
        *(ROOT / "notebooks" / "homework").rglob("*.ipynb"),
        *(ROOT / "tests" / "compat").glob("*/*/instructor/*.ipynb"),
    ]
    assert len(paths) > 22
    assert [fault for path in paths for fault in markers.faults(nb.read(path))] == []
