"""Match a student's cells to the cells of the assignment, even if they have lost their metadata.

Google Colab, copying and conversions remove the `grade_id`. So a cell is identified by anything
that was released with it: its `grade_id`, its purpose, its id, or its text. If nothing matches, the
student added the cell.

A place is the position of a cell in the assignment, from 0. A number is that of a cell in the
submitted notebook, from 1. `raw` is a cell's JSON data.

Source: nbgrader's issues 424 and 1546 on cells without metadata; the notebook format 4.5, which
gives cells their ids.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.external_cells import list_loaders
from k8sedu.homework.assignment.notebook import (
    REGIONS,
    SOLUTION,
    Cell,
    Notebook,
    remove_region,
)
from k8sedu.homework.assignment.short_checks import list_short_forms
from k8sedu.homework.assignment.values import list_patterns
from k8sedu.markup.data_addresses import write_data_as_html

MIN_DISTINCTIVE_LETTERS = 3
"""Minimum number of letters in a line that identifies a cell. Shorter lines may occur in any
notebook.
"""
MAX_COINCIDENCE_LENGTH = 20
"""A text of at most this length may appear in a released cell by chance."""


class Places(NamedTuple):
    """The released cells, with the data that identifies each cell."""

    cells: tuple[Cell, ...]
    texts: tuple[str, ...]
    """The text of each cell as released to students; for an external cell, that of its file."""
    names: Mapping[str, int]
    """The position of each cell, by its grade_id and by its purpose."""
    ids: Mapping[str, int]
    """The position of each cell, by its id in the notebook format."""
    by_text: Mapping[str, int]
    """The position of each cell whose text is unique."""
    lines: frozenset[str]
    """The lines of the released text cells, which are not part of a student's answer."""
    patterns: tuple[tuple[re.Pattern[str], str], ...] = ()
    """The lines into which `release` writes a student's values; see `list_patterns`."""

    def remove_values(self, text: str) -> str:
        """Return a text with the questions' lines as their author wrote them."""

        def restore_line(line: str) -> str:
            originals = (own for pattern, own in self.patterns if pattern.fullmatch(line.strip()))
            return next(originals, line)

        return "\n".join(map(restore_line, text.split("\n"))) if self.patterns else text

    def of(self, cell: Cell, raw: Mapping[str, Any]) -> int | None:
        """Return the position in the assignment of a submitted cell, or None if the student added
        the cell.
        """
        if cell.grade_id in self.names:
            return self.names[cell.grade_id]
        if cell.grade_id:
            # The cell is from another assignment or edition.
            return None
        text = self.remove_values(cell.source).strip()
        place = self.names.get(cell.purpose) if cell.purpose else self.by_text.get(text)
        return self.ids.get(str(raw.get("id"))) if place is None else place

    def locate_cells(self, submitted: Notebook) -> list[int | None]:
        """Return the position in the assignment of each cell of a notebook."""
        return list(map(self.of, submitted.cells, submitted.data["cells"], strict=False))

    def is_untouched(self, cell: Cell, place: int) -> bool:
        """Return True if the cell still has the released text. The line with the seed is ignored,
        because it differs for each student.
        """
        text = self.remove_values(cell.source).strip()
        if self.cells[place].purpose == "seed" and "\n" not in text:
            return True
        return text in _list_forms(self.cells[place], self.texts[place])

    def is_piece(self, text: str) -> bool:
        """Return True if the text is part of a released cell. Splitting a cell creates such
        parts.
        """
        piece = self.remove_values(text).strip()
        return len(text) > MAX_COINCIDENCE_LENGTH and any(
            piece in released for released in self.texts
        )

    def answer_at(self, place: int) -> str:
        """Return the written answer to which prose at this place belongs: the cell itself, or the
        next or previous written answer of the same question. The result is its grade_id, or empty.
        Place -1 is above the first cell.
        """
        following = self.cells[max(place, 0) :]
        question = next((cell.question for cell in following if cell.grade or cell.is_answer), "")
        manual = [
            (number, cell.grade_id)
            for number, cell in enumerate(self.cells)
            if cell.is_manual and cell.question == question
        ]
        after = [name for number, name in manual if number >= place]
        before = [name for number, name in manual if number < place]
        if after:
            return after[0]
        return before[-1] if before else ""

    def own_lines(self, text: str) -> str:
        r"""Return the text without lines from the questions and without the placeholders for
        answers.
        """
        all_lines = text.splitlines()
        student_lines = [
            line
            for line in all_lines
            if self.remove_values(line).strip() not in self.lines and not is_stub(line)
        ]
        if not has_letters("".join(student_lines)):
            return ""
        return text if student_lines == all_lines else "\n".join(student_lines).strip()


def find_manually_graded_code(released_cells: Places, submitted: Notebook) -> dict[int, int]:
    """Map the number of each submitted code cell that a person marks, such as a plot, to the
    position of its answer in the assignment.

    A student may continue in new cells below the answer cell. If a program has removed the cells'
    metadata, new code belongs to the answer that is missing at this position.
    """
    manual_places = {
        index
        for index, cell in enumerate(released_cells.cells)
        if cell.is_manual and cell.kind == "code"
    }
    if not manual_places:
        return {}
    positions = released_cells.locate_cells(submitted)
    place_by_number: dict[int, int] = {}
    above = -1
    for number, (cell, place) in enumerate(zip(submitted.cells, positions, strict=True), 1):
        # `above` and `below` are the positions of the nearest recognized cells.
        if place is not None:
            above = place
        below = next(
            (index for index in positions[number:] if index is not None), len(released_cells.cells)
        )
        # An unrecognized cell may stand for a released one that is missing between these two.
        between = range(above + 1, below if place is None else 0)
        missing = (
            index
            for index in between
            if released_cells.cells[index].kind == "code" and index not in positions
        )
        # Continuing the answer above takes precedence over replacing the first missing cell.
        answers = [index for index in (above, next(missing, -1)) if index in manual_places]
        if answers and cell.kind == "code":
            place_by_number[number] = answers[0]
    return place_by_number


def places(assignment: Assignment) -> Places:
    """Return the released cells of an assignment, ready to be matched to a student's cells."""
    return _index_released_cells(assignment.notebook.content)


@lru_cache(maxsize=4)  # the whole class shares one assignment
def _index_released_cells(content: bytes) -> Places:
    notebook = nb.parse(content)
    cells = notebook.cells
    ids = [str(raw.get("id") or "") for raw in notebook.data["cells"]]
    texts = tuple(_build_released_text(cell) for cell in cells)
    numbered = list(enumerate(cells))
    names = {
        name: number for number, cell in numbered for name in (cell.purpose, cell.grade_id) if name
    }
    by_text = {
        form: number
        for number, text in enumerate(texts)
        if text and not is_stub(text) and texts.count(text) == 1
        for form in _list_forms(cells[number], text)
    }
    prose = [
        form
        for text, cell in zip(texts, cells, strict=True)
        if cell.kind == "markdown" and not cell.solution
        for form in _list_forms(cell, text)
    ]
    lines = frozenset(
        line.strip()
        for text in prose
        for line in text.splitlines()
        if sum(map(str.isalpha, line)) >= MIN_DISTINCTIVE_LETTERS
    )
    return Places(
        cells,
        texts,
        names,
        ids={name: number for number, name in enumerate(ids) if name},
        by_text=by_text,
        lines=lines,
        patterns=tuple(list_patterns(dict.fromkeys(prose))),
    )


@lru_cache(maxsize=512)  # every submission needs the assignment's own cells
def _list_forms(cell: Cell, text: str) -> tuple[str, ...]:
    """Return a cell's text as nbgrader releases it, and as `release` rewrites it."""
    if cell.kind == "markdown":
        return text, write_data_as_html(text).strip()
    if cell.is_test:
        return text, *list_short_forms(text)
    return text, *list_loaders(cell)


def _build_released_text(cell: Cell) -> str:
    """Return the text of a cell as released to students."""
    source = cell.source
    if cell.solution:
        stub = cell.stub
        return (
            remove_region(source, SOLUTION, stub=stub) if SOLUTION.begin in source else stub
        ).strip()
    for region in REGIONS:
        source = remove_region(source, region)
    return source.strip()


def is_stub(line: str) -> bool:
    """Return True if the line is a placeholder for an answer, with or without formatting.

    >>> is_stub("**Your answer here.**"), is_stub("Your answer")
    (True, False)
    """
    return "".join(filter(str.isalnum, line)).casefold() == "youranswerhere"


def has_letters(text: str) -> bool:
    r"""Return True if a text has visible characters. Unicode has many kinds of spaces.

    >>> has_letters("\u200b\xa0<br>"), has_letters("?")
    (False, True)
    """
    return any(
        character.isprintable() and not character.isspace()
        for character in re.sub(r"<br\s*/?>|&nbsp;", "", text)
    )
