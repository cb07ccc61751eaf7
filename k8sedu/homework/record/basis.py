"""Describe the answer and the test behind a decision, and notice when one of them has changed.

A change elsewhere in a notebook must not unsettle a decision. So an answer consists of its own
cells and of the student's code that they use, and a test of its cells and of the instructor's code
that they use. Any other influence shows in the automatic points, which are compared, too.
"""

import json
from collections.abc import Iterable, Mapping, Sequence

from k8sedu.homework.answers.names import Names, names_of
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.companion_files import all_files_of
from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.assignment.statements import statements
from k8sedu.homework.marking.parameters import without_module_paths
from k8sedu.homework.marking.results import ManualResult, QuestionResult, Result
from k8sedu.homework.record.facts import Basis, Edition, Outline

Piece = tuple[str, Names]
"""Some code, with the names that it binds and needs."""


def has_same_answer(then: Basis, now: Basis) -> bool:
    """Return True if the student's answer is still the one that a decision's author saw."""
    if then.notebook and then.notebook == now.notebook:
        return True  # although a plot that is drawn again may differ in a few pixels
    if then.edition == now.edition and _have_other_points(then, now):
        return False
    # Some results of earlier releases have no pictures.
    return then.answer.split() == now.answer.split() and then.pictures in ("", now.pictures)


def has_same_test(then: Basis, now: Basis) -> bool:
    """Return True if the question is still graded as it was when a decision was made."""
    if then.max != now.max:
        return False
    if then.edition == now.edition:
        return True
    return then.test == now.test and not _have_other_points(then, now)


def _have_other_points(then: Basis, now: Basis) -> bool:
    return None not in (then.auto, now.auto) and then.auto != now.auto


def describe_written_answer(result: Result, answer: ManualResult) -> Basis:
    """Return what a person sees who grades a written answer."""
    return Basis(
        notebook=result.submission,
        edition=result.edition,
        answer=answer.answer,
        pictures=_hash_values(answer.pictures),
        test=_hash_values(answer.rubric),
        max=answer.max,
    )


def describe_question(result: Result, question: QuestionResult, outline: Outline | None) -> Basis:
    """Return what a person sees who overrides a question's points."""
    cells = outline.answer_cells if outline else (question.id,)
    answers = [source for name, source in result.code if name in cells]
    other_code = [_read_piece(name, source) for name, source in result.code if name not in cells]
    needed_names = [name for source in answers for name in names_of(source).needs]
    written_answers = [answer.answer for answer in question.manual]
    text = "\n\n".join([*_find_used_code(needed_names, other_code), *answers, *written_answers])
    pictures = (image for answer in question.manual for image in answer.handed_in)
    return Basis(
        notebook=result.submission,
        edition=result.edition,
        answer=text,
        pictures=_hash_values(pictures),
        test=outline.test if outline else "",
        max=question.max,
        auto=question.auto,
    )


def _read_piece(name: str, source: str) -> Piece:
    names = names_of(source)
    if name.endswith(".py"):
        names = names._replace(gives=frozenset({name.removesuffix(".py")}))
    return source, names


def outline_edition(assignment: Assignment) -> Edition:
    """Return the fact that describes a version of the assignment."""
    locked_cells = [cell for cell in assignment.notebook.cells if cell.is_trusted]
    locked_code = [piece for cell in locked_cells for piece in _split_cell(cell.source)]
    files = all_files_of(assignment.notebook)
    outlines = {}
    for question in assignment.questions:
        tests = [piece for cell in question.tests for piece in _split_cell(cell.source)]
        needed_names = [name for _, names in tests for name in names.needs]
        code = [*_find_used_code(needed_names, locked_code), *(source for source, _ in tests)]
        file_digests = _hash_used_files(files, [*code, *(cell.source for cell in question.cells)])
        points = [float(cell.points) for cell in question.cells if cell.grade]
        rubrics = map(assignment.rubric, question.manual)
        grading = [*map(without_module_paths, code), *file_digests, *points, *rubrics]
        outlines[question.id] = Outline(
            title=question.title,
            max=question.points,
            answer_cells=tuple(cell.grade_id for cell in question.cells if cell.is_answer),
            test=_hash_values(grading),
        )
    return Edition(edition=assignment.edition, questions=outlines)


def _split_cell(source: str) -> list[Piece]:
    """Return a cell's statements as they are written, since syntax trees differ between Pythons."""
    lines = source.split("\n")
    pieces = []
    for statement in statements(source):
        text = "\n".join(lines[statement.node.lineno - 1 : statement.node.end_lineno])
        pieces.append((text, Names(statement.binds | statement.changes, statement.reads)))
    return pieces


def _find_used_code(names: Iterable[str], pieces: Sequence[Piece]) -> list[str]:
    """Return the pieces that bind these names, and those that they need in turn."""
    needed_names = set(names)
    while True:
        used_pieces = [
            (source, piece_names)
            for source, piece_names in pieces
            if piece_names.gives & needed_names
        ]
        also_needed = {name for _, piece_names in used_pieces for name in piece_names.needs}
        if also_needed <= needed_names:
            return [source for source, _ in used_pieces]
        needed_names |= also_needed


def _hash_used_files(files: Mapping[str, bytes], sources: Sequence[str]) -> list[str]:
    code = "\n".join(sources)
    stems = {name: name.rpartition("/")[2].partition(".")[0] for name in sorted(files)}
    return [digest_of(files[name]) for name, stem in stems.items() if stem in code]


def _hash_values(values: Iterable[object]) -> str:
    content = list(values)
    return digest_of(json.dumps(content).encode())[:16] if content else ""
