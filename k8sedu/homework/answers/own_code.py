"""Return the code of a student's notebook as plain Python, in two forms.

`own_code` is the notebook as *Restart and Run All* runs it: every code cell, in its place. Nothing
is selected, so whatever holds in Jupyter holds here.

`repair_own_code` is for a notebook that loses points in this way. It repairs what students often do
to cells: they write an answer into a text cell or above the untouched answer cell, move or change a
locked cell, or use a name that a cell with checks binds, too.

A released cell is one as students received it, and a place is its position in the assignment.
`names_of(code).gives` are the names that the code binds.
"""

import ast
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.homework.answers.as_python import extract_fenced_code, runnable, written_module
from k8sedu.homework.answers.given_cells import Copy, copy_of, extract_added_code, own_part_of
from k8sedu.homework.answers.missing_tests import locate_missing_tests
from k8sedu.homework.answers.names import find_required_names, names_of
from k8sedu.homework.answers.outputs import ran_without_error
from k8sedu.homework.answers.places import Places, find_manually_graded_code, places
from k8sedu.homework.assignment.assignment import Assignment, is_trusted
from k8sedu.homework.assignment.external_cells import LOADER, find_loaded_file
from k8sedu.homework.assignment.notebook import PICTURE_IMPORT, Cell, Notebook, visible
from k8sedu.homework.assignment.pasted_answers import bind_pasted_text
from k8sedu.homework.assignment.split import tree_of


class Piece(NamedTuple):
    """A piece of code in a student's notebook."""

    name: str
    """The grade_id of its answer, or a cell number such as "#4"."""
    source: str
    own: str = ""
    """The part of the code that the student wrote."""
    role: Cell | None = None
    """The assignment's cell that contains the code; None if the student added the cell."""
    is_text: bool = False
    """True if Jupyter does not run the code, because it is in a text cell or written to a file."""
    checks: str = ""
    """The grade_id of the checks that run directly after this code."""
    draws: str = ""
    """If a person marks the output, the grade_id of the answer to which the code belongs."""
    typed: tuple[int, str] = (0, "")
    """The cell's number in `In` and its text, unless it is locked or has checks."""
    ran_at_home: bool = False
    """True if the saved notebook shows that the cell ran without an error."""

    @property
    def is_answer(self) -> bool:
        """Return True if the code is in an answer cell."""
        return self.role is not None and self.role.is_answer


def own_code(assignment: Assignment, submitted: Notebook) -> list[Piece]:
    """Return the code that Jupyter runs, from top to bottom."""
    pieces = _split_into_pieces(assignment, submitted)
    return _assign_to_answers(assignment, [piece for piece in pieces if not piece.is_text])


def repair_own_code(assignment: Assignment, submitted: Notebook) -> list[Piece]:
    """Return the code with the original locked cells first, and with the text cells that contain a
    missing answer. Released code never overwrites a name that the student defined.
    """
    released_cells = places(assignment)
    required_names = find_required_names(assignment)
    pieces = list(_split_into_pieces(assignment, submitted))
    defined = _find_student_names(piece for piece in pieces if not piece.is_text or piece.is_answer)
    missing = frozenset().union(*required_names.values()) - defined
    pieces = [
        piece
        for piece in pieces
        if not piece.is_text or piece.is_answer or names_of(piece.source).gives & missing
    ]
    student_names = _find_student_names(pieces)
    code = list(_restore_locked_cells(released_cells, submitted))
    for piece in pieces:
        source = piece.source
        if piece.role and is_trusted(piece.role):
            # The original of this locked cell is already at the top; keep only the additions.
            source = piece.own
        elif piece.role and not piece.role.solution:
            # Released code outside the answers must not rebind the student's names.
            source = _remove_bindings(source, student_names - names_of(piece.own).gives)
        elif piece.is_answer and not piece.own and required_names[piece.name] & student_names:
            # The answer is in another cell, and this untouched template would overwrite it.
            source = ""
        code.append(piece._replace(source=source))
    return _assign_to_answers(assignment, code)


def _find_student_names(pieces: Iterable[Piece]) -> frozenset[str]:
    """Return the names that the student's own code binds."""
    return frozenset(name for piece in pieces for name in names_of(piece.own).gives)


def _remove_bindings(source: str, names: frozenset[str]) -> str:
    """Return the code without the statements that bind one of these names."""
    if not names_of(source).gives & names:
        return source
    texts = map(ast.unparse, getattr(tree_of(source), "body", []))
    return "\n".join(text for text in texts if not names_of(text).gives & names)


def _assign_to_answers(assignment: Assignment, pieces: Sequence[Piece]) -> list[Piece]:
    """Return the pieces that are not empty. If an answer cell is missing or untouched, the pieces
    that bind its names get its grade_id, so that feedback shows them with the question.
    """
    answered = {piece.name for piece in pieces if piece.own}
    unanswered = {
        name: names
        for name, names in find_required_names(assignment).items()
        if name not in answered
    }

    def name_of(piece: Piece) -> str:
        bound_names = frozenset() if piece.is_answer else names_of(piece.own).gives
        return next((name for name, names in unanswered.items() if names & bound_names), piece.name)

    return [piece._replace(name=name_of(piece)) for piece in pieces if piece.source or piece.checks]


def _restore_locked_cells(released_cells: Places, submitted: Notebook) -> Iterator[Piece]:
    """Yield the assignment's locked cells as they were released, with the student's seed."""
    seeds = (
        cell.source
        for cell, place in zip(submitted.cells, released_cells.locate_cells(submitted), strict=True)
        if place is not None and released_cells.cells[place].purpose == "seed"
    )
    for cell, text in zip(released_cells.cells, released_cells.texts, strict=True):
        if is_trusted(cell):
            source = next(seeds, text) if cell.purpose == "seed" else text
            yield from _split_given_cell(cell, copy_of(source, source, cell))


def _restore_deleted_cells(
    released_cells: Places, submitted: Notebook, positions: Sequence[int | None]
) -> Iterator[Piece]:
    """Yield the locked cells that the student has deleted."""
    present_cells = [
        released_cells.cells[place]
        for cell, place in zip(submitted.cells, positions, strict=True)
        if place is not None and cell.kind == "code"
    ]
    yield from (
        piece
        for piece in _restore_locked_cells(released_cells, submitted)
        if piece.role not in present_cells
    )


def _split_into_pieces(assignment: Assignment, submitted: Notebook) -> Iterator[Piece]:
    """Yield the locked cells that the student has deleted, then all cells from top to bottom."""
    released_cells = places(assignment)
    # These tests only call the student's functions with data; see `direct_calls`.
    direct_tests = {
        name for name, test in assignment.splits.items() if test.live and test.live.direct
    }
    positions = released_cells.locate_cells(submitted)
    manual_answers = find_manually_graded_code(released_cells, submitted)
    yield from _restore_deleted_cells(released_cells, submitted, positions)
    missing_tests = locate_missing_tests(assignment, submitted)
    execution_count = 0
    for number, (cell, place) in enumerate(
        _rewrite_lab_cells(released_cells, submitted, positions), 1
    ):
        yield from map(_make_test_piece, missing_tests.get(number - 1, ()))
        if cell.kind == "code" and cell.source.strip():
            execution_count += 1
        role = None if place is None else released_cells.cells[place]
        is_untouched = place is not None and released_cells.is_untouched(cell, place)
        if role and role.is_picture and is_untouched:
            # Nothing is drawn here, but an answer may use the names that the cell has bound.
            yield Piece(f"#{number}", _remove_picture_call(cell.source))
            continue
        released = cell.source if place is None or is_untouched else released_cells.texts[place]
        name = role.grade_id if role and role.solution else f"#{number}"
        if cell.kind != "code":
            text = "" if is_untouched else extract_fenced_code(cell.source)
            yield _make_text_piece(name, text, role)
        elif role and role.is_test and role.grade_id not in direct_tests:
            yield from _split_given_cell(role, own_part_of(cell.source, role), name)
        elif role and is_trusted(role) and (role.is_external or find_loaded_file(cell.source)):
            yield from _replace_loader(role, cell.source)
        elif role and (is_trusted(role) or role.is_test):
            yield from _split_given_cell(role, copy_of(cell.source, released, role), name)
        else:
            source = runnable(cell.source)
            module = written_module(cell.source)
            is_stub = role is not None and (is_untouched or _is_same_code(source, released))
            draws = (
                released_cells.cells[manual_answers[number]].grade_id
                if number in manual_answers
                else ""
            )
            # The untouched template of a manually graded answer is left out.
            if not (is_stub and role and role.is_manual):
                student_code = "" if is_stub else source
                typed = (execution_count, cell.source)
                ran = ran_without_error(submitted.data["cells"][number - 1])
                yield Piece(
                    name, source, student_code, role, draws=draws, typed=typed, ran_at_home=ran
                )
                # The code in a `%%writefile` cell is the student's, too. Empty pieces are dropped.
                yield Piece(name, module, module, role, is_text=True, draws=draws)
    yield from map(_make_test_piece, missing_tests.get(len(submitted.cells), ()))


def _rewrite_lab_cells(
    released_cells: Places, submitted: Notebook, positions: Sequence[int | None]
) -> Iterator[tuple[Cell, int | None]]:
    """Yield each cell with its place. No lab opens here, and a pasted answer sets its variable."""
    for cell, place in zip(submitted.cells, positions, strict=True):
        source = cell.source
        if place is not None:
            role = released_cells.cells[place]
            if role.lab_answer:
                source = bind_pasted_text(source, role.lab_answer)
            elif role.is_lab and released_cells.is_untouched(cell, place):
                source = ""
        yield cell._replace(source=source), place


def _make_text_piece(name: str, code: str, role: Cell | None) -> Piece:
    is_answer = role is not None and role.is_answer
    source = runnable(code) if is_answer else code
    return Piece(name, source, source, role if is_answer else None, is_text=True)


def _make_test_piece(test: Cell) -> Piece:
    return Piece(test.grade_id, "", role=test, checks=test.grade_id)


def _replace_loader(role: Cell, source: str) -> Iterator[Piece]:
    """Yield the instructor's code of an external cell, and then what the student has added."""
    original = visible(role)
    yield from _split_given_cell(role, copy_of(original, original, role))
    # After a correction, the student's loader still names the earlier file.
    loaders = (text.format(find_loaded_file(source)) for text in (LOADER.en, LOADER.zh))
    added = extract_added_code(source, "\n".join([original, *loaders]))
    yield Piece(role.grade_id, added, added, role)


def _remove_picture_call(source: str) -> str:
    """Return the code of a picture's cell without the import of `picture` and the final call."""
    tree = tree_of(source)
    statements = tree.body[:-1] if tree else []
    return "\n".join(text for text in map(ast.unparse, statements) if text != PICTURE_IMPORT)


def _split_given_cell(role: Cell, copy: Copy, name: str = "") -> Iterator[Piece]:
    """Yield the code of a locked cell, or the code above and below the first check of a cell."""
    # `copy.above` and `copy.below` each hold the code, and the student's part of it.
    if role.is_test:
        yield Piece(name, *copy.above, role, checks=role.grade_id)
        yield Piece(name, *copy.below, role)
    else:
        yield Piece(role.grade_id or role.purpose, *copy.above, role)


@lru_cache(maxsize=256)  # many students give the same answer
def _is_same_code(source: str, released: str) -> bool:
    r"""Return True if a cell differs from the released one only in its comments and spaces.

    >>> _is_same_code("x = 1", "# YOUR CODE HERE\nx = 1"), _is_same_code("x = (", "x = (")
    (True, False)
    """
    if names_of(source) != names_of(released):  # most answers use other names, and parsing is slow
        return False
    tree = tree_of(source)
    released_tree = tree_of(released)
    if tree is None or released_tree is None:
        return False
    return ast.dump(tree) == ast.dump(released_tree)


def stops_early(source: str) -> bool:
    r"""Return True if the template's last line, `raise NotImplementedError()`, is still above the
    student's code.

    >>> (
    ...     stops_early("def f():\n    raise NotImplementedError()\n    return 1"),
    ...     stops_early("def f():\n    raise NotImplementedError()"),
    ... )
    (True, False)
    """
    tree = tree_of(source) if "raise NotImplementedError" in source else None
    if tree is None:
        return False
    bodies = (getattr(node, "body", ()) for node in ast.walk(tree))
    return any(
        isinstance(statement, ast.Raise)
        for body in bodies
        if isinstance(body, list)
        for statement in body[:-1]
    )
