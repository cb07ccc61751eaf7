"""Repeat a question on the feedback page, with the values that the student was given."""

import re
from functools import lru_cache
from html import escape
from itertools import pairwise
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError
from k8sedu.homework.assignment.values import write_into_prose
from k8sedu.homework.marking.results import Result


def read_given(assignment: Assignment, result: Result) -> Any:
    """Return a student's parameters, or None if no question mentions them or they are unknown."""
    if not any("given[" in question.prose for question in assignment.questions):
        return None
    if not result.is_reproducible:
        return result.given
    try:
        names = assignment.namespace(student=result.student, seed=result.seed, given=result.given)
    except AssignmentError:  # the checks also failed with the student's parameters during grading
        return None
    return names.get("given")


def find_prompt(assignment: Assignment, grade_id: str) -> str:
    """Return the text directly above a written answer."""
    cells = assignment.notebook.cells
    above = next((before for before, cell in pairwise(cells) if cell.grade_id == grade_id), None)
    return above.source if above and above.kind == "markdown" and not above.solution else ""


def render_prose(text: str, given: Any) -> str:
    """Return prose without its heading, as HTML if the packages for slides are installed, otherwise
    as plain text.
    """
    return _convert_prose(write_into_prose(text, given))


@lru_cache(maxsize=256)  # most questions are the same on all pages
def _convert_prose(text: str) -> str:
    text = re.sub(r"^#+ .+\n+", "", text, count=1).strip()
    try:
        from k8sedu.markup.prose import html_of

        return html_of(text)[0]
    except ImportError, K8sEduError:
        return f"<pre>{escape(text)}</pre>"
