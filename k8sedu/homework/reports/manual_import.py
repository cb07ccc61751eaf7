"""Import the points and comments in a table from `manual out`, or in a grader's own table.

The column `mark` is not a grade, but the fingerprint of an exported row. It identifies the answer,
and shows which cells the grader has edited, so that an old table cannot undo a later correction.
"""

import io
import re
from collections.abc import Callable, Iterator, Mapping
from math import isclose
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.homework.marking.manual_points import HandError
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record import decisions
from k8sedu.homework.record.decisions import Signature, Target
from k8sedu.homework.record.explanation import describe_decision
from k8sedu.homework.record.facts import Decision, Facts, ImportedRow, Matter
from k8sedu.homework.record.grades import derive_grade, rescale_points
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports.manual import (
    COLUMNS,
    IMPORTED_COLUMNS,
    OVERRIDE_PREFIX,
    ManualError,
    code_name,
    hash_cells,
    mark_of,
    override_mark,
    row_mark,
)
from k8sedu.homework.submissions.class_rows import DATE, FAULT, TIME
from k8sedu.homework.submissions.students import Directory, Student
from k8sedu.homework.tables.headers import add_header_aliases
from k8sedu.homework.tables.written_tables import as_text, as_written
from k8sedu.text.control_characters import escape_controls
from k8sedu.text.csv_tables import CellError, Row, Table, TableError, is_sum

_TYPED_POINTS = re.compile(
    r"=?\s*([+-]?\d+(?:[.,]\d+)?)\s*(?:(?:/|of|out"
    r" of|von|sur|de)\s*(\d+(?:[.,]\d+)?))?\s*(?:points?|pts?|punkte?|pkte?|p|puntos?|分)?\.?",
    re.IGNORECASE,
)
"""Points in the forms that people use: 2 / 6, 2 pts, 2 von 6."""
_FRACTIONS = str.maketrans({"½": ".5", "¼": ".25", "¾": ".75"})


class _ClassIndex(NamedTuple):
    """The results that a table may contain, with keys to find the result for a row."""

    results: Mapping[str, Result]
    students_by_code_name: Mapping[str, str]
    students_by_mark: Mapping[str, str]
    directory: Directory


class _Mark(NamedTuple):
    """The parts of a row's mark. In the tables of earlier releases, it has only the first."""

    subject: str = ""
    """A hash of the student's answer, or of the notebook behind an override."""
    revision: str = ""
    points_hash: str = ""
    comment_hash: str = ""


def _read_mark(row: Row) -> _Mark:
    return _Mark(*row["mark"].split("-", maxsplit=3))


def import_manual_points(
    text: str,
    store: Store,
    *,
    name: str = "table",
    by: str = "",
    note: Callable[[str], None] = lambda _: None,
) -> list[Result]:
    """Import points and comments into the results. Rows without points or a comment are ignored. If
    any row is wrong, nothing is written.

    A comment without points is shown to the student, and the answer remains ungraded.

    A row for a whole question, or for a `bonus`, has no mark, and its comment is the reason; `by`
    is the person who sets these points. `note` is called for each row that replaces an earlier
    decision, or that is ignored in favor of a later one. Return the results that have changed.

    Raises:
        ManualError: the student or question is unknown, points are out of range, or an answer has
            changed since the export.
    """
    with store.transaction() as facts:
        index = _index_class(store)
        imported_targets: set[tuple[str, Target]] = set()
        for where, row in _read_rows(text, name):
            result = index.results[_identify_student(row, index, where)]
            if not (row["points"] or row["comment"]):
                continue
            try:
                target = _find_target(row, result)
                if (result.student, target) in imported_targets:
                    raise HandError(
                        f"{target.name} of {result.student} appears twice; use one row per answer"
                    )
                imported_targets.add((result.student, target))
                remark = _import_row(
                    facts,
                    result,
                    target,
                    row,
                    where=where,
                    signature=Signature(by=by, at=store.now),
                )
            except HandError as error:
                raise ManualError(f"{where}: {error}") from None
            if remark:
                note(f"{where} {remark}")
    results = [derive_grade(facts, student).result for student in index.results]
    return [result for result in results if result != index.results[result.student]]


def _index_class(store: Store) -> _ClassIndex:
    results = {result.student: result for result in store.latest()}
    marks: dict[str, str] = {}
    for student, result in results.items():
        marks |= {override_mark(result, name): student for name in result.own_changes}
        for question in result.questions:
            marks |= {row_mark(student, answer): student for answer in question.manual}
    class_list = store.facts.class_list
    return _ClassIndex(
        results=results,
        students_by_code_name={code_name(student): student for student in results},
        students_by_mark=marks,
        directory=Directory(class_list.get(student, Student(student)) for student in results),
    )


def _find_target(row: Row, result: Result) -> Target:
    targets = decisions.list_targets(result)
    is_written = row["mark"] and not row["mark"].startswith(OVERRIDE_PREFIX)
    if is_written:
        targets = [target for target in targets if target.matter is Matter.WRITTEN_ANSWER]
    try:
        return decisions.find_target(targets, row["question"], result.student)
    except HandError:
        raise HandError(
            f"{result.student} has no answer {row['question']!r}, expected a written answer; points"
            " for a whole question belong in a row without a mark"
        ) from None


def _import_row(
    facts: Facts, result: Result, target: Target, row: Row, *, where: str, signature: Signature
) -> str:
    """Record what is new in a row. Return what the grader should know about it."""
    mark = _read_mark(row)
    entry = _read_entry(row, result.student, target, where)
    has_new_points, has_new_comment = _find_edits(facts, entry, mark)
    current = _find_current_decision(facts, result.student, target)
    current_points = rescale_points(current, target.max) if current else None
    if not (has_new_points or has_new_comment):
        if entry.points in (None, current_points):
            return ""
        return (
            f"is ignored, because {target.name} of {result.student} has changed since this row was"
            " exported or imported; to set these points again, use `manual set`"
        )
    _expect_same_answer(mark, result, target)
    facts.add(entry, at=signature.at)
    points = entry.points if has_new_points else current_points
    is_written = target.matter is Matter.WRITTEN_ANSWER
    if points is None and not is_written:
        return (
            f"is ignored, because the points for {target.name} of {result.student} no longer count"
        )
    if points is not None and entry.points not in (None, points):
        remark = f"changes only the comment, because the points have been corrected to {points:g}"
    elif current and current_points not in (None, points):
        remark = f"replaces a decision for {result.student}: {describe_decision(current)}"
    else:
        remark = ""
    # A row that shows one member's own points changes only these.
    is_personal = current is not None and not current.is_for_group
    decisions.set_points(
        facts,
        result.student,
        target,
        points,
        signature._replace(why=entry.comment),
        is_for_group=is_written and bool(mark.subject) and not is_personal,
    )
    return remark


def _read_entry(row: Row, student: str, target: Target, where: str) -> ImportedRow:
    points = None
    if row["points"]:
        points = target.parse_points(_extract_points(row["points"], target.max, where))
    elif target.matter is not Matter.WRITTEN_ANSWER:
        raise HandError(
            f"{target.name} of {student} has a comment but no points; only written answers can have"
            " a comment alone"
        )
    return ImportedRow(
        student=student,
        target=target.name,
        revision=_read_mark(row).revision or row["mark"],
        points=points,
        comment=escape_controls(_read_comment(row["comment"], where)),
    )


def _find_edits(facts: Facts, entry: ImportedRow, mark: _Mark) -> tuple[bool, bool]:
    """Return whether a row's points and its comment differ from the export and from all earlier
    imports of this row.
    """
    old_cells = {(mark.points_hash, mark.comment_hash)}
    for earlier in facts.select(ImportedRow, entry.student):
        if (earlier.target, earlier.revision) == (entry.target, entry.revision):
            old_cells.add(hash_cells(earlier))
    points_hash, comment_hash = hash_cells(entry)
    if mark.subject:
        has_new_points = points_hash not in {points for points, _ in old_cells}
        has_new_comment = comment_hash not in {comment for _, comment in old_cells}
    else:  # the grader has added this row, so any change makes both cells new
        has_new_points = has_new_comment = (points_hash, comment_hash) not in old_cells
    return has_new_points and entry.points is not None, has_new_comment


def _find_current_decision(facts: Facts, student: str, target: Target) -> Decision | None:
    for decision in derive_grade(facts, student).applied:
        if decision.student and (decision.matter, decision.target) == (target.matter, target.id):
            return decision
    return None


def _expect_same_answer(mark: _Mark, result: Result, target: Target) -> None:
    if mark.subject in ("", override_mark(result, target.name)):
        return
    for answer in (answer for question in result.questions for answer in question.manual):
        is_same = mark.subject in (row_mark(result.student, answer), mark_of(answer))
        if answer.id == target.id and (is_same or _is_shortened(mark.subject, mark_of(answer))):
            return
    raise HandError(
        f"{target.name} of {result.student} has changed since the table was exported; clear this"
        " row, or export a new table"
    )


def _read_rows(text: str, name: str) -> Iterator[tuple[str, Row]]:
    """Yield each row with its position."""
    if not text.strip("\ufeff\n "):
        raise ManualError(
            f"{name} is empty, expected the completed table; save it again as “CSV UTF-8”"
        )
    try:
        text = text.removeprefix("\ufeff")
        # A row that a script adds may end with its mark, as in earlier releases.
        min_cells = COLUMNS.index("before") if text.startswith(",".join(COLUMNS)) else None
        table = Table(
            io.StringIO(text),
            add_header_aliases(IMPORTED_COLUMNS, text),
            where=name,
            least=min_cells,
        )
    except TableError as error:
        raise ManualError(str(error)) from None
    is_empty = True
    for line, row in table:
        if isinstance(row, CellError):
            raise ManualError(f"{name}, line {line}: {row}")
        is_empty = False
        if not (is_sum(row["student"]) and is_sum(row["question"]) and not row["mark"]):
            yield f"{name}, line {line}", row
    if is_empty:
        raise ManualError(f"{name} has no rows; it needs one row per answer")


def _identify_student(row: Row, index: _ClassIndex, where: str) -> str:
    """Return the student of a row. The mark identifies the student, unless the first cell
    contradicts it.
    """
    cell = as_written(row["student"])
    mark_owner = index.students_by_mark.get(_read_mark(row).subject, "")
    named_student = index.directory.find(cell)
    # A spreadsheet may have converted the id to a date or a number.
    is_mangled = named_student is None and as_text(cell) != cell
    if mark_owner and (
        cell in (mark_owner, code_name(mark_owner))
        or (named_student and named_student.id == mark_owner)
        or is_mangled
        or _is_shortened(cell, mark_owner)
    ):
        return mark_owner
    if cell in index.students_by_code_name:
        return index.students_by_code_name[cell]
    if named_student is None:
        raise ManualError(f"{where}: there is no result for the student {row['student']!r}")
    return named_student.id


def _extract_points(cell: str, max_points: float | None, where: str) -> str:
    """Return the points from a cell that may contain additional text, as in `2 / 6`. Other text is
    returned unchanged, and rejected later if a number is needed.

    Raises:
        ManualError: a spreadsheet has converted the points to something else.
    """
    text = as_written(cell)
    if DATE.fullmatch(text) or TIME.fullmatch(text):
        raise ManualError(
            f"{where}: a spreadsheet has converted the points to the date {text!r}; format that"
            " column as text"
        )
    match = _TYPED_POINTS.fullmatch(normalize("NFKC", text.translate(_FRACTIONS)))
    if text.startswith("=") and not match:
        raise ManualError(
            f"{where}: the points are the formula {text[:60]!r} without a result, expected a number"
        )
    is_ambiguous = text == "1/2" and max_points == 2  # half a point, or one of two points?
    if not match or is_ambiguous:
        return text
    points, out_of = match.groups()
    has_other_maximum = out_of and float(out_of.replace(",", ".")) != max_points
    return text if has_other_maximum else points


def _read_comment(cell: str, where: str) -> str:
    """Return the comment for the student.

    Raises:
        ManualError: a spreadsheet has read the comment as a formula.
    """
    if FAULT.fullmatch(cell):
        raise ManualError(
            f"{where}: a spreadsheet has read the comment as a formula and shows {cell!r}; format"
            " that column as text"
        )
    return as_written(cell)


def _is_shortened(cell: str, original: str) -> bool:
    """Return True if a spreadsheet would show a long number this way, such as 4.02088E+11.

    >>> _is_shortened("4.02088E+11", "402088374056"), _is_shortened("ada", "ada01")
    (True, False)
    """
    try:
        return isclose(float(cell.replace(",", ".")), float(original), rel_tol=1e-5)
    except ValueError:
        return False
