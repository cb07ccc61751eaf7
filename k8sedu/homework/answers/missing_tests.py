"""Find the place for a test that a notebook lacks: the student has deleted it, or the instructor
has added it after the release.

Such a test runs within its own question, because the next answer may reuse the same names.

A place is the position of a cell in the assignment, and an index is that in the submitted notebook.
"""

from collections.abc import Sequence

from k8sedu.homework.answers.as_python import runnable
from k8sedu.homework.answers.names import names_of
from k8sedu.homework.answers.places import places
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import Cell, Notebook

type Located = Sequence[tuple[Cell, int | None]]
"""The submitted cells, each with its place, or with None if the student has added it."""


def locate_missing_tests(assignment: Assignment, submitted: Notebook) -> dict[int, list[Cell]]:
    """Map an index to the missing tests that run just before that cell, or at the end."""
    released_cells = places(assignment)
    cells = list(zip(submitted.cells, released_cells.locate_cells(submitted), strict=True))
    code_places = {place for cell, place in cells if cell.kind == "code"}
    tests_by_index: dict[int, list[Cell]] = {}
    for place, test in enumerate(released_cells.cells):
        if test.is_test and place not in code_places:
            index = _find_end_of_answer(released_cells.cells, cells, place)
            index = _include_answers_below(assignment, cells, test, index)
            tests_by_index.setdefault(index, []).append(test)
    return tests_by_index


def _find_end_of_answer(released: Sequence[Cell], cells: Located, test_place: int) -> int:
    """Return the index after the cells of a test's question, including any that the student has
    added below the answer.
    """
    question = released[test_place].question
    own_places = {place for place in range(test_place) if released[place].question == question}
    own_indexes = [index for index, (_, place) in enumerate(cells) if place in own_places]
    for index in range(max(own_indexes, default=0), len(cells)):
        _, place = cells[index]
        if place is None:
            continue
        if place >= test_place:
            return index
        if all(cell.is_test for cell in released[place:test_place]):
            # Experiments below the visible checks must not change what the added ones see.
            return index + 1
    return len(cells)


def _include_answers_below(assignment: Assignment, cells: Located, test: Cell, index: int) -> int:
    """Move the index down if the student has left the template untouched and answered in a new
    cell further down, but not past the next test.
    """
    released_cells = places(assignment)
    unbound_names = set(assignment.splits[test.grade_id].answers)
    for cell, place in cells[:index]:
        if place is None or not released_cells.is_untouched(cell, place):
            unbound_names -= names_of(runnable(cell.source)).gives
    end = index
    for number, (cell, place) in enumerate(cells[index:], index + 1):
        if place is not None and released_cells.cells[place].is_test:
            break
        bound_names = names_of(runnable(cell.source)).gives
        if place is None and bound_names & unbound_names:
            unbound_names -= bound_names
            end = number
    return end
