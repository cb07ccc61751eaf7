"""A task on code judges the reader's attempts, and nothing else."""

import sys
from pathlib import Path

import pytest
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from k8sedu.course import lesson_cells, lessons, source
from k8sedu.course.steps.attempts import KERNEL, CellRun, TaskCode
from k8sedu.course.steps.card import text_of
from k8sedu.course.steps.progress import Progress

TEXT = (
    "Make it five.\nhint: Count.\nsolution: 5\nnot yet: {size} is too few.\ndone: {size} will do."
)
SOURCE = f"""<!-- text title -->
# Sizes
<!-- cell mine -->
```python
size = 1
```
<!-- step five -->
```python
task = lessons.task(TEXT, lambda size: lessons.verdict(size >= 5, size=size), on="size")
```
<!-- en -->
{TEXT}
<!-- cell later -->
```python
size = 9
```
"""


@pytest.fixture
def shell(tmp_path, monkeypatch):
    """Return a shell in a folder with a lesson."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Progress, "is_on", True)
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])  # a shell replaces it
    Path("sizes.md").write_text(SOURCE, encoding="utf-8")
    yield InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}}))
    lessons.begin("")
    InteractiveShell.clear_instance()


def run_all(shell, edits=None):
    """Run the lesson's cells, and return its task."""
    for cell in lesson_cells.cells(source.read(Path("sizes.md")), "en")[1:]:
        shell.run_cell((edits or {}).get(cell["id"], cell["source"]), cell_id=cell["id"])
    return shell.user_ns["task"]


def verdict_of(task):
    """Return the kind and the text of a task's verdict."""
    return task.card.state.get("verdict"), text_of(task.card.state.get("reply") or "")


def test_running_the_lesson_is_no_attempt(shell):
    """A later experiment with the same variable solves nothing, even if the reader edits it."""
    for edits in ({}, {"later": "size = 10"}):
        task = run_all(shell, edits)
        assert (verdict_of(task), task.is_done) == ((None, ""), False)


@pytest.mark.parametrize(
    ("code", "reply"),
    [
        ("size = 2", "2 is too few"),
        ("size = 1", "1 is too few"),
        ("size = (", "stopped with an error"),
        ("size = 1 / 0", "stopped with an error"),
        ("sise = 5", "must define size"),
        ("size = None", "TypeError: '>=' not supported"),
    ],
)
def test_wrong_code_keeps_only_the_point(shell, code, reply):
    """The old value, which is still in the kernel after an error, earns no praise."""
    task = run_all(shell, {"mine": "size = 6"})
    assert verdict_of(task) == ("right", "6 will do.")
    task.card.change(hints=1)
    shell.run_cell(code, cell_id="mine")
    shell.run_cell('lessons.step("five")', cell_id="five")
    task = shell.user_ns["task"]
    kind, text = verdict_of(task)
    assert (kind, task.is_done, task.card.state["hints"]) == ("open", True, 1)
    assert reply in text


@pytest.mark.parametrize(
    ("first", "last", "verdict"),
    [("size = (", "size = 6", "right"), ("size = 6", "size = (", "open")],
    ids=["corrected", "broken"],
)
def test_a_new_task_judges_the_latest_attempt(shell, first, last, verdict):
    """The reader runs their code twice before the task's own cell."""
    for cell in lesson_cells.cells(source.read(Path("sizes.md")), "en")[1:]:
        codes = [first, last] if cell["id"] == "mine" else [cell["source"]]
        for code in codes:
            shell.run_cell(code, cell_id=cell["id"])
    assert verdict_of(shell.user_ns["task"])[0] == verdict


def test_unsaved_code_leaves_the_point_without_a_verdict(shell):
    """The notebook opens with its original code."""
    run_all(shell, {"mine": "size = 6"})
    task = run_all(shell)
    assert (verdict_of(task), task.is_done) == ((None, ""), True)


def test_the_instruction_is_shown_once(shell, capsys):
    """It has its own cell; without that cell, the task's card shows it."""
    for edits, text in (({}, ""), ({"five-instruction": "pass"}, "<p>Make it five.</p>")):
        assert run_all(shell, edits).card.card["text"] == text
        assert capsys.readouterr().out.count("Make it five.") == 1


def test_a_notebook_without_a_source(shell):
    """Only a cell that changes the variable is an attempt, and each runs one check."""
    checks = []
    shell.user_ns.update(lessons=lessons, check=checks.append, TEXT=TEXT)
    cell = 'size = 1\ntask = lessons.task(TEXT, check, on="size")'
    for code in ('lessons.begin("own")', cell, "print(size)"):
        shell.run_cell(code)
    assert verdict_of(shell.user_ns["task"])[0] is None
    for code in (cell, cell.replace("TEXT", "TEXT + '!'"), "size = 2"):
        checks.clear()
        shell.run_cell(code)
        assert len(checks) == 1
    assert verdict_of(shell.user_ns["task"])[0] == "open"


def test_a_result_that_runs_again_is_drawn_once(shell):
    """The results of earlier runs no longer wait for the answer."""
    drawn = []
    shell.user_ns.update(question=lessons.ask("Who?\n( ) a\n(x) b"), draw=lambda: drawn.append(1))
    shell.k8sedu_cell_id = "result"
    for _ in range(3):
        shell.run_cell("question.reveal(draw)", store_history=True)
    shell.user_ns["question"].card.change(answer=0)
    assert drawn == [1]


def test_each_attempt_is_drawn_once_right_or_wrong(shell):
    """Before an attempt, and after one that fails or cannot be drawn, there is no picture."""
    drawing = SOURCE.replace('on="size")', 'on="size", draw=lambda size: drawn.append(9 // size))')
    Path("sizes.md").write_text(drawing, encoding="utf-8")
    drawn = shell.user_ns["drawn"] = []
    task = run_all(shell)
    states = [bool(task.card.state.get("is_drawn"))]
    for code in ("size = 3", "size = (", "size = 8", "size = 0"):
        shell.run_cell(code, cell_id="mine")
        shell.run_cell('lessons.step("five")', cell_id="five")
        states.append(bool(task.card.state.get("is_drawn")))
    assert (states, drawn) == ([False, True, False, True, False], [3, 1])


def test_a_task_draws_the_run_that_it_judged(shell):
    """An attempt runs once. If it cannot run, the card says why, and the old picture goes."""
    drawing = SOURCE.replace('on="size")', 'on="size", run=share, draw=drawn.append)')
    Path("sizes.md").write_text(drawing, encoding="utf-8")
    totals = iter([12, 100])
    drawn = []
    shell.user_ns.update(drawn=drawn, share=lambda size: next(totals) // size)
    task = run_all(shell)
    shell.run_cell("size = 4", cell_id="mine")
    assert (verdict_of(task), drawn) == (("open", "3 is too few."), [3])
    shell.run_cell("size = 0", cell_id="mine")
    assert "ZeroDivisionError" in verdict_of(task)[1]
    assert (task.result.is_drawn, drawn) == (False, [3])


def test_an_author_learns_that_the_solution_cannot_be_drawn(shell):
    """A reader sees no picture in that case, and no error."""
    text = TEXT.replace("solution: 5", "solution: Five:\n    ```python\n    size = 5\n    ```")
    shell.user_ns["size"] = 1
    task = lessons.task(text, lambda size: size == 5, on="size", draw=lambda size: size.plot())
    (problem,) = task.problems
    assert "cannot draw its own solution: AttributeError" in problem


def test_the_cell_ids_of_vs_code(monkeypatch: pytest.MonkeyPatch) -> None:
    """VS Code sends a URI. After Run All, an edited cell is still known as the task's, or not."""
    code = TaskCode("size", {"mine": "size = 1"}, {"later": "size = 9"})
    mine, later = (f"vscode-notebook-cell:/sizes.ipynb#W{number}" for number in (1, 2))
    monkeypatch.setattr(KERNEL, "runs", [CellRun(mine, "size = 1"), CellRun(later, "size = 9")])
    assert code.drops_variable(CellRun(mine, "servers = 5"))
    assert code.is_attempt(CellRun(mine, "servers = 5"))
    assert not code.is_attempt(CellRun(later, "size = 7"))
