"""A solved task stays solved when a later release rewords it."""

from __future__ import annotations

import ast
import json
from pathlib import Path

from k8sedu.course.steps.markup import parts
from k8sedu.course.steps.progress import FILE, Progress, reworded

NOTEBOOKS = Path(__file__).parents[3] / "notebooks"


def tasks_of_today():
    """Yield the text of every task in the lessons."""
    for path in NOTEBOOKS.rglob("[0-9]*.ipynb"):
        for cell in json.loads(path.read_text("utf-8"))["cells"]:
            source = "".join(cell["source"])
            if cell["cell_type"] == "code" and "lessons.task(" in source:
                calls = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call))
                for call in calls:
                    if ast.unparse(call.func) == "lessons.task":
                        yield parts(call.args[0].value).body


def test_progress_follows_a_reworded_task(tmp_path):
    """The task is solved under both texts, and each new text is that of a lesson today."""
    stored = {"format": 1, "lessons": {"any": {"tasks": list(reworded())}}}
    (tmp_path / FILE).write_text(json.dumps(stored), "utf-8")
    progress = Progress(tmp_path, "any")
    assert all(progress.is_solved(text) for pair in reworded().items() for text in pair)
    assert not progress.is_solved("Another task.")
    assert set(reworded().values()) <= set(tasks_of_today())
