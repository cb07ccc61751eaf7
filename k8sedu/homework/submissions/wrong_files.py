"""Recognize a file that a student has uploaded by mistake, without the instructor's notebook.

`collect` has nothing else to go by. `grade` uses the grader's own rule (`marking.refusals`).
"""

from collections.abc import Callable
from pathlib import Path

from k8sedu.homework.answers.submission import is_teaching_material
from k8sedu.homework.answers.unanswered import has_released_answers
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import NotebookError

type IsWrong = Callable[[Path], bool]
"""Returns True if a notebook's file must not displace the student's work."""


def looks_wrong(path: Path) -> bool:
    """Return True for an unreadable or empty notebook, a lesson, and an unanswered handout."""
    try:
        notebook = nb.read(path)
    except NotebookError, OSError:
        return True
    if any(cell.solution for cell in notebook.cells):
        return has_released_answers(notebook)
    is_empty = not any(cell.source.strip() for cell in notebook.cells)
    return is_empty or is_teaching_material(notebook)
