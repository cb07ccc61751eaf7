"""Recognize a handout that a student has submitted without working on it.

Such a file may well have changed: an editor adds spaces, and students empty a cell, write their
name at the top, or install a package.
"""

import re

from k8sedu.homework.answers.names import find_required_names, names_of
from k8sedu.homework.answers.places import places
from k8sedu.homework.answers.submission import prepare
from k8sedu.homework.answers.words_in_code import is_sentence
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import Cell, Notebook, checksum, metadata_of

MAGIC_LINE = re.compile(r"^[%!].*\n?", re.MULTILINE)


def has_released_answers(notebook: Notebook) -> bool:
    """Return True if no answer cell has changed since the release."""
    return not any(cell.solution for cell in list_changed_cells(notebook))


def is_unanswered(assignment: Assignment, submitted: Notebook) -> bool:
    """Return True if no cell answers a question, or uses a name that a question asks for."""
    # After a correction of the assignment, a released cell would seem to be the student's.
    own_cells = [
        cell for cell in list_changed_cells(submitted) if not _is_template(assignment, cell)
    ]
    if any(cell.solution for cell in own_cells):
        return False
    # Text above the first answer cell is a heading, and not a misplaced answer.
    first_answer = next((place for place, cell in enumerate(submitted.cells) if cell.solution), 0)
    headings = [cell for cell in submitted.cells[:first_answer] if cell.kind != "code"]
    work = [cell for cell in own_cells if cell not in headings]
    cells = (
        cell._replace(source=_remove_magics(cell) if cell in work else "")
        for cell in submitted.cells
    )
    prepared = prepare(assignment, submitted._replace(cells=tuple(cells)), is_lenient=True)
    required_names = frozenset[str]().union(*find_required_names(assignment).values())
    # A cell that the student has added is named by its number, unless it belongs to an answer.
    return not prepared.manual and all(
        name.startswith("#") and required_names.isdisjoint(names_of(code).needs)
        for name, code in prepared.code
    )


def _remove_magics(cell: Cell) -> str:
    """Return a cell's text without lines such as `!pip install numpy`, which read like prose."""
    return MAGIC_LINE.sub("", cell.source) if cell.kind == "code" else cell.source


def list_changed_cells(notebook: Notebook) -> list[Cell]:
    """Return the cells that have no checksum from the release, or no longer match it."""
    return [
        cell
        for cell, raw in zip(notebook.cells, notebook.data["cells"], strict=True)
        if metadata_of(raw).get("checksum") != checksum(cell)
    ]


def _is_template(assignment: Assignment, cell: Cell) -> bool:
    """Return True if a cell is empty, or adds only white space, magics and short comments to its
    released text.
    """
    released_cells = places(assignment)
    place = released_cells.names.get(cell.grade_id)
    released = cell._replace(source="" if place is None else released_cells.texts[place])
    return _list_words(cell) in ([], _list_words(released))


def _list_words(cell: Cell) -> list[str]:
    """Return the words of a cell. A comment counts if it is a sentence, which may be an answer."""
    lines = _remove_magics(cell).splitlines()
    if cell.kind == "code":
        lines = [line for line in lines if not line.lstrip().startswith("#") or is_sentence(line)]
    return " ".join(lines).split()
