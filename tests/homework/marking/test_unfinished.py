"""Commands that read grades say when `grade` has not finished."""

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main
from k8sedu.homework.marking import grade

COMPAT = Path(__file__).parents[2] / "compat"
TEXT = """\
```python q1
one = 1
```
```python q1-tests 1 point
check("one", lambda: one, 1)
```
"""
GRADE = "grade release --assignment one.ipynb --unsandboxed --workers 1"


def call(line: str) -> Result:
    """Call a homework command as typed."""
    return CliRunner().invoke(main, ["homework", *line.split()])


def interrupt(line: str) -> None:
    """Run a command, and press Ctrl-C after the first result."""
    each = grade.grade_once_per_group

    def first(tasks: Any, *others: Any) -> Iterator[Any]:
        yield from each(tasks[:1], *others)
        raise KeyboardInterrupt

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(grade, "grade_once_per_group", first)
        assert call(line).exit_code == 130


@pytest.fixture(autouse=True)
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in a folder with two submissions."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / "home"))
    Path("one.md").write_text(TEXT)
    call("new one.md")
    call("release one.ipynb --student ada --student bo")


def test_every_reader_says_that_grading_is_unfinished() -> None:
    """Export stops, the others go on, and after the next run nobody mentions it."""
    interrupt(GRADE)
    for line in ("report", "feedback", "similarity", "manual out", "export canvas"):
        answer = call(f"{line} grades.csv")
        assert "interrupted before it reached bo;" in answer.stderr
        assert answer.exit_code == (1 if "export" in line else 0)
    assert not Path("canvas.csv").exists()
    assert "canvas.csv: 1 student" in call("export canvas grades.csv --unfinished").stdout
    assert "1 graded earlier" in call(GRADE).stdout
    assert call("export canvas grades.csv").output == "canvas.csv: 2 students\n"


def test_an_interrupted_regrade_is_noticed_and_continued() -> None:
    """Every student has a result, but one is old. Grading another student does not hide that."""
    call(GRADE)
    interrupt(f"{GRADE} --regrade")
    call(f"{GRADE} --student ada")
    assert "before it reached bo;" in call("export canvas grades.csv").stderr
    assert "1 graded earlier" in call(GRADE).stdout
    assert call("export canvas grades.csv").exit_code == 0


def test_changes_before_an_interruption_are_listed_too() -> None:
    """The run that finishes lists all changed points, and the next run lists none."""
    for path in Path("release").rglob("*.ipynb"):
        path.write_text(path.read_text().replace("raise NotImplementedError()", "one = 1"))
    call(GRADE)
    Path("one.md").write_text(TEXT.replace("1 point", "2 points"))
    call("new one.md")
    interrupt(GRADE)
    assert "changed points: ada (1 → 2), bo (1 → 2)\n" in call(GRADE).stdout
    assert "changed points" not in call(GRADE).stdout


def test_the_report_page_says_that_grading_is_unfinished() -> None:
    """It does so in its own language, until grading has finished."""
    interrupt(GRADE)
    for language, words in (("zh", "批改尚未完成"), ("en", "Grading is unfinished")):
        call(f"report grades.csv --language {language}")
        assert words in Path("grades.report.html").read_text(encoding="utf-8")
    call(GRADE)
    call("report grades.csv")
    assert "unfinished" not in Path("grades.report.html").read_text(encoding="utf-8")


def test_results_of_older_releases_are_compared_with_the_class() -> None:
    """They have no record of a run: a missing result, or one of another edition, shows it."""
    shutil.copytree(COMPAT / "0.2.0" / "homework", "old")
    assert "unfinished" not in call("report old/grades.csv").output
    with Path("old/grades.results/_assignment.ipynb").open("a") as notebook:
        notebook.write("\n")
    assert "from an earlier version" in call("report old/grades.csv").stderr
    Path("old/grades.results/bob.json").unlink()
    assert "before it reached bob;" in call("export canvas old/grades.csv").stderr
