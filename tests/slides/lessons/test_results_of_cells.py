"""Tests for the result that a slide shows below a solution, without a kernel."""

import pytest

from k8sedu.course.steps.attempts import TaskCode
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.tasks import Task
from k8sedu.slides.lessons.results import show_result

SOLUTION = "```python\nsize = 3\nfactor = 10\n```"


def solve_task(folder, cell):
    text = f"Set it.\nsolution:\n{SOLUTION}\ndone: Solved."
    task = Task(text, bool, "size", Progress(folder, "sizes", step="three"))
    task.attach(bool, "size", None, TaskCode("size", {"cell": cell}))
    task.names = {}
    task.solve()
    task.judge()
    return task


@pytest.mark.parametrize(
    ("rest", "shown"),
    [
        ("total = size * 2\ntotal += 1\ntotal", "7"),
        ("factor = 2\nsize * factor", "30"),
        ("print(size)\nsize - 3", "3\n0"),
        ("print(size)\nsize - 3;", "3"),
    ],
)
def test_the_rest_of_the_cell_runs_with_the_solution(tmp_path, rest, shown):
    """What the solution replaces does not run again, and a semicolon hides the value."""
    assert show_result(solve_task(tmp_path, f"size = 1\n{rest}"), SOLUTION) == shown


def test_the_authors_picture_replaces_the_output_of_the_cell(tmp_path, capsys):
    """It is drawn for the value of the solution."""
    task = solve_task(tmp_path, "size = 1\nsize")
    task.slide = lambda size: size * 222
    assert show_result(task, SOLUTION) == ""
    assert "666" in capsys.readouterr().out
