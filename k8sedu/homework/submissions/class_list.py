"""The class list, exported from a learning platform or written by a person.

    student,name,email,due                                     your own list; only the first column
                                                               is required
    Student,ID,SIS User ID,SIS Login ID,Section,…              Canvas, gradebook
    First name,Last name,ID number,…,Email address,…           Moodle: participants, grades, grading
                                                               worksheet
    Last Name,First Name,Username,Student ID,…                 Blackboard
    First Name,Last Name,SID,Email,Role,…                      Gradescope, roster

Headers may be in other languages, or in two (`class_columns`, `headers`); `class_rows` reads the
rows. `Student` may also be a name, if another column has the id. A plain list of names works, too;
the names are then used as ids.

Left out: lists on several sheets.
"""

from __future__ import annotations

import csv
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.submissions.class_columns import BY_NAME, CANVAS, COLUMNS, IN_TWO, STATUS
from k8sedu.homework.submissions.class_rows import (
    EMPTY,
    PARTICIPANT,
    full_name,
    is_count,
    no_student,
    of_canvas,
    student_in,
)
from k8sedu.homework.submissions.students import RosterError, Student, file_name
from k8sedu.homework.submissions.times import read_written
from k8sedu.homework.tables.headers import understood
from k8sedu.homework.tables.saved_tables import Saved, read_saved
from k8sedu.text.csv_tables import (
    CellError,
    Column,
    Row,
    Table,
    TableError,
    columns_found,
    is_missing,
)
from k8sedu.text.decoding import TextInputError
from k8sedu.text.spelling import folded

REMARK = re.compile(r"\s.*\d|\d.*\s|\s\S+\s|[:：#*]|[\u4e00-\u9fff]{6}")
"""Matches a remark below the list of students, which is not an id."""
DATED = re.compile(r"\s.*\d|\d.*\s|[:：#*]")
"""Matches text that cannot be a name, because it contains a digit and a space, or a `:`, `#` or
`*`.
"""
_IS_NAME = re.compile(r"[^\d@]*[ ,\u4e00-\u9fff][^\d@]*|[^\W\d_a-z][^\W\d_A-Z]+")
"""Matches a name in the column `Student`: several words, or one word with a capital letter."""


MOST_DELETED = 20
"""Ids still count as row numbers if the form has at most this many more deleted answers than
existing ones.
"""
LONG = 6
"""Student numbers with at least this many digits should all have the same length. Shorter ones are
numbered consecutively.
"""


class ClassList(NamedTuple):
    """The students on a class list, and notes for the person who uses the list."""

    students: tuple[Student, ...]
    notes: tuple[str, ...] = ()
    lines: Mapping[int, Student] = {}
    """The students by line number."""


def read_roster(path: Path) -> tuple[Student, ...]:
    """Return the students of a class list.

    Raises:
        RosterError: no column identifies the students, an id is not valid, or a student appears
            twice.
    """
    return read_class(path).students


def read_class(path: Path) -> ClassList:
    """Return the students of a class list, with notes on anything that was skipped or guessed.

    Raises:
        RosterError: no column identifies the students, an id is not valid, or a student appears
            twice.
    """
    saved, table = opened(path)
    lines: dict[int, Student] = {}
    notes = list(saved.notes)
    if table.columns in (BY_NAME, IN_TWO):
        notes.append(f"{path.name} has only names, so they are used as the students' ids")
    rows = dict(_rows(table))
    remarks = _remarks(saved, table, rows)
    for line, row in rows.items():
        where = f"{path.name}, line {line}"
        passed_over = no_student(row) or remarks.get(line, "")
        if not passed_over:
            lines[line] = student_in(row, where)
        elif passed_over != EMPTY:
            notes.append(f"{where}: {passed_over}")
    if not lines:
        raise RosterError(f"{path.name} contains no students; it needs one row per student")
    lines = _known_by_more(lines)
    _expect_each_once(path, lines)
    notes += _shorter(path, lines)
    notes += _lost(path, lines)
    return ClassList(tuple(lines.values()), tuple(notes), lines)


def _rows(table: Table) -> Iterator[tuple[int, Row]]:
    """Yield the rows by line, with the column names of a class list.

    Raises:
        RosterError: a row cannot be read.
    """
    rows = {}
    for line, row in table:
        if isinstance(row, CellError):
            raise RosterError(f"{table.where}, line {line}: {row}")
        rows[line] = of_canvas(row) if table.columns == CANVAS else row
    rows = _without_words(rows)
    names = set(map(folded, table.header))
    if table.columns in (BY_NAME, IN_TWO):
        yield from (
            (line, row | {"student": file_name(_spoken(full_name(row)))})
            for line, row in rows.items()
        )
    elif "githubusername" in names and names & {"identifier", "rosteridentifier"}:
        yield from ((line, _of_classroom(row)) for line, row in rows.items())
    elif table.columns != CANVAS and "student" in names and _are_names(list(rows.values())):
        yield from (
            (line, row | {"student": row["identifier"], "name": row["student"]})
            for line, row in rows.items()
        )
    elif table.columns != CANVAS and "id" in names and "student" not in names:
        # The column ID may hold another program's internal number, so prefer the student number.
        yield from (
            (line, row | {"student": row["number"] or row["student"]}) for line, row in rows.items()
        )
    else:
        yield from rows.items()


def _without_words(rows: Mapping[int, Row]) -> dict[int, Row]:
    """Return the rows without words such as `None`, which programs write into empty cells, if the
    other rows have numbers.
    """
    gaps = [line for line, row in rows.items() if row["student"] and is_missing(row["student"])]
    if any(row["student"].isalpha() for line, row in rows.items() if line not in gaps):
        return dict(rows)
    cleaned = dict(rows)
    for line in gaps:
        cleaned[line] = {
            name: "" if is_missing(cell) else cell for name, cell in rows[line].items()
        }
    return cleaned


def _of_classroom(row: Row) -> Row:
    """Return a row of GitHub Classroom's roster, whose identifier is any text, often a name."""
    called = _spoken(row["student"]) or row.get("github", "")
    name = called if " " in called else row.get("name", "")
    return row | {"student": file_name(called) if called else "", "name": name}


def _spoken(name: str) -> str:
    """Return a name such as `Lovelace, Ada` in spoken order, without the comma.

    >>> _spoken("Lovelace, Ada"), _spoken("Ada Lovelace")
    ('Ada Lovelace', 'Ada Lovelace')
    """
    last, _, first = name.partition(",")
    return f"{first.strip()} {last}".strip()


def _are_names(rows: Sequence[Row]) -> bool:
    """Return True if the column `Student` contains names, and another column has the ids."""
    has_ids = any(
        row["number"] or row["account"] or row["identifier"] or "@" in row["email"] for row in rows
    )
    return (
        has_ids
        and not any(map(full_name, rows))
        and all(_IS_NAME.fullmatch(row["student"]) for row in rows if row["student"])
    )


def _remarks(saved: Saved, table: Table, rows: Mapping[int, Row]) -> dict[int, str]:
    """Return the lines with a remark or a total that could be mistaken for a student."""
    notes = _split_lines(saved, table)
    remarks = _last_remarks(list(notes.items()))
    remarks |= {at: cells[0] for at, cells in notes.items() if is_count(cells)}
    are_named = any(map(full_name, rows.values()))
    have_blanks = any(" " in row["student"] for row in rows.values() if full_name(row))
    is_below = False
    for line, row in rows.items():
        is_below = is_below or line in remarks or no_student(row) not in ("", EMPTY)
        is_alone = are_named and not full_name(row)
        is_heading = " " in row["student"] and not have_blanks  # for example, Group A
        if is_alone and (is_below or is_heading):
            remarks[line] = next(filter(None, row.values()), "")
    return {
        line: f"{text[:60]!r} is not a student and was skipped" for line, text in remarks.items()
    }


def _split_lines(saved: Saved, table: Table) -> dict[int, list[str]]:
    """Return line number → the nonempty cells, for the lines below the header that have any."""
    cells_by_line = {}
    for number, line in list(enumerate(saved.lines, 1))[table.header_line :]:
        stripped = (field.strip(' "\n') for field in line.split(table.separator))
        if cells := [cell for cell in stripped if cell]:
            cells_by_line[number] = cells
    return cells_by_line


def _last_remarks(rows: Sequence[tuple[int, list[str]]]) -> dict[int, str]:
    """Return the last lines that contain only one text, such as the date of the export."""
    others = [cells[0] for _, cells in rows if len(cells) > 1]
    if not others:  # a list with one column
        others = [cells[0] for _, cells in rows[:-1]]
    # A pattern identifies remarks only if the students' own rows rarely match it.
    form = next((form for form in (REMARK, DATED) if _matches_rarely(form, others)), None)
    last = takewhile(lambda row: _is_remark(row[1], form), reversed(rows))
    return {at: texts[0] for at, texts in last}


def _matches_rarely(pattern: re.Pattern[str], texts: Sequence[str]) -> bool:
    """Return True if the pattern matches at most a fifth of the texts."""
    match_count = sum(1 for text in texts if pattern.search(text))
    return match_count * 5 <= len(texts)


def _is_remark(texts: Sequence[str], form: re.Pattern[str] | None) -> bool:
    """Return True if the line is a single remark, or a form field such as `Date:`."""
    if all(text.endswith((":", "：")) for text in texts):
        return True
    return len(texts) == 1 and form is not None and form.search(texts[0]) is not None


def _shorter(path: Path, lines: Mapping[int, Student]) -> Iterator[str]:
    """Warn about the first number that is shorter than others, because a spreadsheet may have
    removed its leading zeros.
    """
    lengths = Counter(len(student.id) for student in lines.values() if student.id.isdecimal())
    commonest_length = max(lengths, key=lambda length: (lengths[length], length), default=0)
    usual = max(lengths) if commonest_length >= LONG else commonest_length
    for line, student in lines.items():
        if student.id.isdecimal() and len(student.id) < usual:
            met = f"{path.name}, line {line}: the number {student.id} is shorter than others"
            yield f"{met}; if a spreadsheet has removed its zeros, format that column as text"
            return


def _lost(path: Path, lines: Mapping[int, Student]) -> Iterator[str]:
    """Warn about the first name in which question marks replace letters that a code page does not
    have.
    """
    for line, student in lines.items():
        if "?" in student.name or "\ufffd" in student.name:
            yield (
                f"{path.name}, line {line}: a spreadsheet has lost letters in the name"
                f" {student.name!r}; save the list as “CSV UTF-8”"
            )
            return


def _known_by_more(lines: dict[int, Student]) -> dict[int, Student]:
    """Replace ids that only number the rows, as in form results, with better ones."""
    better = [
        student.others.get("number") or student.others.get("account") or student.email
        for student in lines.values()
    ]
    if (
        not _are_counted([student.id for student in lines.values()])
        or not all(better)
        or len(lines) == 1
    ):
        return lines
    return {
        at: student._replace(id=name)
        for (at, student), name in zip(lines.items(), better, strict=True)
    }


def _are_counted(ids: Sequence[str]) -> bool:
    """Return True if the ids only number the rows, possibly with gaps from deleted answers.

    >>> (
    ...     _are_counted(["1", "2", "5"]),
    ...     _are_counted(["2", "1"]),
    ...     _are_counted(["01", "02"]),
    ...     _are_counted(["101", "205"]),
    ... )
    (True, False, False, False)
    """
    numbers = [int(number) for number in ids if number.isdecimal() and number[0] != "0"]
    return (
        len(numbers) == len(ids)
        and numbers == sorted(set(numbers))
        and numbers[-1] <= 2 * len(ids) + MOST_DELETED
    )


def _expect_each_once(path: Path, lines: Mapping[int, Student]) -> None:
    """Raise an error if two ids are equal or differ only in case, because Windows and macOS would
    use the same folder for both.
    """
    listed: set[str] = set()
    for line, student in lines.items():
        if student.id.casefold() in listed:
            raise RosterError(
                f"{path.name}, line {line} lists {student.id!r} again; list each student only once"
            )
        listed.add(student.id.casefold())


def opened(path: Path) -> tuple[Saved, Table]:
    """Read a class list, and return its text and its table. The columns are `CANVAS` if Canvas
    created the list.

    Raises:
        RosterError: no column identifies the students.
    """
    try:
        saved = read_saved(path, COLUMNS)
        columns = CANVAS if _is_canvas(saved.text) else understood(COLUMNS, saved.text)
        if not columns_found(saved.lines, columns[:1]):
            columns = _names_alone(saved) or columns
        table = Table(saved.lines, columns, where=path.name, least=1)
        return saved, _with_overrides(saved, table)
    except (TableError, TextInputError) as error:
        raise RosterError(str(error)) from None


def _with_overrides(saved: Saved, table: Table) -> Table:
    """Return the table with the column `override`, if it is a worksheet of Moodle that has each
    student's deadline.

    Three dates then follow the status: opening, deadline and cut-off (mod/assign/gradingtable.php).
    Only their order is reliable, because in Chinese, one word can name the second or the third.
    """
    statuses = {folded(name) for name in (STATUS.name, *STATUS.others)}
    at = next((at for at, name in enumerate(table.header) if folded(name) in statuses), None)
    dates = [] if at is None else [folded(name) for name in table.header[at + 1 : at + 4]]
    if len(dates) < 3 or table.columns == CANVAS:
        return table
    columns = [
        column._replace(others=tuple(name for name in column.others if folded(name) not in dates))
        for column in table.columns
    ]
    columns.append(Column("override", is_needed=False, others=(dates[1],)))
    with suppress(TableError):
        rows = (row for _, row in Table(saved.lines, columns, least=1) if isinstance(row, dict))
        if any(
            PARTICIPANT.match(one["identifier"]) and read_written(one["override"]) for one in rows
        ):
            return Table(saved.lines, columns, where=table.where, least=1)
    return table


def _names_alone(saved: Saved) -> tuple[Column, ...] | None:
    """Return the columns of a list that contains only names, or None if an unknown column could
    contain ids.
    """
    known = {folded(name) for column in COLUMNS for name in (column.name, *column.others)}
    for columns in (BY_NAME, IN_TWO):
        with suppress(TableError, csv.Error):
            table = Table(saved.lines, columns, least=1)
            names = [full_name(row) for _, row in table if not isinstance(row, CellError)]
            rows = csv.reader(list(saved.lines)[table.header_line :], delimiter=table.separator)
            others = [
                cell
                for row in rows
                for name, cell in zip(table.header, row, strict=False)
                if folded(name) not in known
            ]
            has_other_data = bool("".join(others).strip())
            has_digits = any(letter.isdecimal() for letter in "".join(names))
            if not has_other_data and not has_digits:
                return columns
    return None


def _is_canvas(text: str) -> bool:
    """Return True if Canvas created the table. Canvas has a column `Student` for names, or splits
    them, and has its own account ID and other columns that only Canvas uses.
    """
    lines = text.splitlines()[:10]
    is_its_own = re.search("sis (user|login) id|points possible", "\n".join(lines), re.IGNORECASE)
    called = Column("name", others=("student", "last name"))
    id_column, section_column = CANVAS[1:3]
    return columns_found(lines, (called, id_column, section_column)) == 3 and bool(is_its_own)
