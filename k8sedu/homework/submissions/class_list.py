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

import csv
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.submissions.class_columns import (
    CANVAS,
    COLUMNS,
    FULL_NAME_COLUMNS,
    SPLIT_NAME_COLUMNS,
)
from k8sedu.homework.submissions.class_rows import (
    EMPTY,
    MISSING,
    convert_canvas_row,
    find_skip_reason,
    full_name,
    has_generated_login,
    is_count,
    list_ids,
    parse_student,
    plain_id,
)
from k8sedu.homework.submissions.students import NAME, RosterError, Student, file_name
from k8sedu.homework.submissions.times import (
    USE_ENGLISH,
    has_written_time,
    is_ambiguous,
    read_written,
    settle_date_order,
)
from k8sedu.homework.submissions.worksheet import Worksheet, read_worksheet
from k8sedu.homework.tables.headers import add_header_aliases
from k8sedu.homework.tables.saved_tables import Saved, read_saved
from k8sedu.text.csv_tables import (
    CellError,
    Column,
    Row,
    Table,
    TableError,
    count_matching_columns,
    is_missing,
)
from k8sedu.text.decoding import TextInputError
from k8sedu.text.spelling import fold_word

REMARK = re.compile(r"\s.*\d|\d.*\s|\s\S+\s|[:：#*]|[\u4e00-\u9fff]{6}")
"""Matches a remark below the list of students, which is not an id: a digit and a space, three
words, one of `:#*`, or six Chinese characters in a row.
"""
DATED = re.compile(r"\s.*\d|\d.*\s|[:：#*]")
"""Matches text that cannot be a name, because it contains a digit and a space, or a `:`, `#` or
`*`.
"""
_PLAIN_ID = re.compile(r"[A-Za-z]*[0-9][A-Za-z0-9]*|\S+@\S+")
"""Matches a number, a login with a digit, or an email address."""
_IS_NAME = re.compile(r"[^\d@]*[ ,\u4e00-\u9fff][^\d@]*|[^\W\d_a-z][^\W\d_A-Z]+")
"""Matches a name in the column `Student`: several words, or one word with a capital letter."""


MAX_EXTRA_DELETED_ROWS = 20
"""Ids still count as row numbers if the form has at most this many more deleted answers than
existing ones.
"""
LONG_NUMBER_DIGITS = 6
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
    saved, table = open_class_table(path)
    students_by_line: dict[int, Student] = {}
    notes = list(saved.notes)
    if table.columns in (FULL_NAME_COLUMNS, SPLIT_NAME_COLUMNS):
        notes.append(f"{path.name} has only names, so they are used as the students' ids")
    rows = dict(_read_rows(table))
    remarks = _find_remarks(saved, table, rows)
    generated = [line for line, row in rows.items() if has_generated_login(row)]
    if len(generated) == 1:  # a course has one Student View, so several such logins are real
        remarks[generated[0]] = EMPTY
    for line, row in rows.items():
        where = f"{path.name}, line {line}"
        skip_reason = find_skip_reason(row) or remarks.get(line, "")
        if not skip_reason:
            students_by_line[line] = parse_student(row, where)
        elif skip_reason != EMPTY:
            notes.append(f"{where}: {skip_reason}")
    if not students_by_line:
        raise RosterError(f"{path.name} contains no students; it needs one row per student")
    students_by_line = _replace_row_numbers(students_by_line)
    students_by_line = _settle_deadlines(students_by_line)
    _expect_unique_ids(path, students_by_line)
    notes += _warn_of_lost_zeros(path, students_by_line)
    notes += _warn_of_lost_letters(path, students_by_line)
    notes += _warn_of_lost_dates(path, saved, students_by_line)
    return ClassList(tuple(students_by_line.values()), tuple(notes), students_by_line)


def _read_rows(table: Table) -> Iterator[tuple[int, Row]]:
    """Yield the rows by line, with the column names of a class list.

    Raises:
        RosterError: a row cannot be read.
    """
    rows = {}
    for line, row in table:
        if isinstance(row, CellError):
            raise RosterError(f"{table.where}, line {line}: {row}")
        rows[line] = convert_canvas_row(row) if table.columns == CANVAS else row
    headers = set(map(fold_word, table.header))
    if table.columns != CANVAS and "student" in headers and _are_names(list(rows.values())):
        rows = {
            line: row | {"student": row["identifier"], "name": row["student"]}
            for line, row in rows.items()
        }
    rows = _clear_placeholders(rows)
    if table.columns in (FULL_NAME_COLUMNS, SPLIT_NAME_COLUMNS):
        yield from (
            (line, row | {"student": file_name(_put_first_name_first(full_name(row)))})
            for line, row in rows.items()
        )
    elif "githubusername" in headers and headers & {"identifier", "rosteridentifier"}:
        yield from ((line, _convert_classroom_row(row)) for line, row in rows.items())
    elif table.columns != CANVAS and "id" in headers and "student" not in headers:
        # The column ID may hold another program's internal number, so prefer the student number.
        yield from (
            (line, row | {"student": row["number"] or row["student"]}) for line, row in rows.items()
        )
    else:
        yield from rows.items()


def _clear_placeholders(rows: Mapping[int, Row]) -> dict[int, Row]:
    """Return the rows without words such as `None`, which programs write into empty cells, if the
    other rows have numbers.
    """
    placeholder_lines = [
        line for line, row in rows.items() if row["student"] and is_missing(row["student"])
    ]
    if any(row["student"].isalpha() for line, row in rows.items() if line not in placeholder_lines):
        return dict(rows)
    cleaned = dict(rows)
    for line in placeholder_lines:
        cleaned[line] = {
            name: "" if is_missing(cell) else cell for name, cell in rows[line].items()
        }
    return cleaned


def _convert_classroom_row(row: Row) -> Row:
    """Return a row of GitHub Classroom's roster, whose identifier is any text, often a name."""
    identifier = _put_first_name_first(row["student"]) or row.get("github", "")
    name = identifier if " " in identifier else row.get("name", "")
    return row | {"student": file_name(identifier) if identifier else "", "name": name}


def _put_first_name_first(name: str) -> str:
    """Return a name such as `Lovelace, Ada` in spoken order, without the comma.

    >>> _put_first_name_first("Lovelace, Ada"), _put_first_name_first("Ada Lovelace")
    ('Ada Lovelace', 'Ada Lovelace')
    """
    last, _, first = name.partition(",")
    return f"{first.strip()} {last}".strip()


def _are_names(rows: Sequence[Row]) -> bool:
    """Return True if the column `Student` contains names, and another column has the ids."""
    has_ids = any(
        row["number"] or row["account"] or row["identifier"] or "@" in row["email"] for row in rows
    )
    cells = [row["student"] for row in rows if row["student"]]
    # One unusual name must not turn the others into ids.
    has_full_names = 2 * sum(" " in cell and not DATED.search(cell) for cell in cells) >= len(cells)
    has_no_id = all(
        _IS_NAME.fullmatch(cell) or not NAME.fullmatch(plain_id(cell)) for cell in cells
    )
    return has_ids and not any(map(full_name, rows)) and (has_full_names or has_no_id)


def _find_remarks(saved: Saved, table: Table, rows: Mapping[int, Row]) -> dict[int, str]:
    """Return the lines with a remark or a total that could be mistaken for a student."""
    cells_by_line = _split_lines(saved, table)
    remarks = _find_trailing_remarks(list(cells_by_line.items()))
    for line, row in rows.items():
        known_cells = [cell for cell in row.values() if cell and cell not in MISSING]
        if line in cells_by_line and (is_count(cells_by_line[line]) or is_count(known_cells)):
            remarks[line] = cells_by_line[line][0]
    named_rows = [row for line, row in rows.items() if full_name(row) and line not in remarks]
    usual_shapes = {_reduce_to_shape(cell) for row in named_rows for cell in list_ids(row)}
    is_below_list = False
    student_count = 0
    for line, row in rows.items():
        is_heading = " " in row["student"]  # for example, Group A
        if named_rows and not full_name(row) and (is_below_list or is_heading):
            remarks.setdefault(line, next(filter(None, row.values()), ""))
        if any(_is_id(cell, usual_shapes, student_count) for cell in list_ids(row)):
            remarks.pop(line, None)
        is_below_list = is_below_list or (line in remarks and student_count > 0)
        student_count += not (line in remarks or find_skip_reason(row))
    return {
        line: f"{text[:60]!r} is not a student and was skipped" for line, text in remarks.items()
    }


def _is_id(cell: str, usual_shapes: Collection[str], student_count: int) -> bool:
    """Return True if a cell in a column of ids surely is one, rather than a part of a remark or the
    number of the students above it.
    """
    if is_count([cell]) or cell == str(student_count):
        return False
    return _reduce_to_shape(cell) in usual_shapes or _PLAIN_ID.fullmatch(cell) is not None


def _reduce_to_shape(text: str) -> str:
    """Return a text with one symbol for each run of digits, small letters or capitals.

    >>> _reduce_to_shape("Ada-0012"), _reduce_to_shape("bob")
    ('Aa-0', 'a')
    """
    for run, symbol in (("[0-9]+", "0"), ("[a-z]+", "a"), ("[A-Z]+", "A")):
        text = re.sub(run, symbol, text)
    return text


def _split_lines(saved: Saved, table: Table) -> dict[int, list[str]]:
    """Return line number → the nonempty cells, for the lines below the header that have any."""
    cells_by_line = {}
    for number, line in list(enumerate(saved.lines, 1))[table.header_line :]:
        stripped = (field.strip(' "\n') for field in line.split(table.separator))
        if cells := [cell for cell in stripped if cell]:
            cells_by_line[number] = cells
    return cells_by_line


def _find_trailing_remarks(rows: Sequence[tuple[int, list[str]]]) -> dict[int, str]:
    """Return the last lines that contain only one text, such as the date of the export."""
    first_cells = [cells[0] for _, cells in rows if len(cells) > 1]
    if not first_cells:  # a list with one column
        first_cells = [cells[0] for _, cells in rows[:-1]]
    # A pattern identifies remarks only if the students' own rows rarely match it.
    pattern = next(
        (pattern for pattern in (REMARK, DATED) if _matches_rarely(pattern, first_cells)), None
    )
    trailing = takewhile(lambda row: _is_remark(row[1], pattern), reversed(rows))
    return {line: texts[0] for line, texts in trailing}


def _matches_rarely(pattern: re.Pattern[str], texts: Sequence[str]) -> bool:
    """Return True if the pattern matches at most a fifth of the texts."""
    match_count = sum(1 for text in texts if pattern.search(text))
    return match_count * 5 <= len(texts)


def _is_remark(texts: Sequence[str], pattern: re.Pattern[str] | None) -> bool:
    """Return True if the line is a single remark, or a form field such as `Date:`."""
    if all(text.endswith((":", "：")) for text in texts):
        return True
    return len(texts) == 1 and pattern is not None and pattern.search(texts[0]) is not None


def _warn_of_lost_zeros(path: Path, students_by_line: Mapping[int, Student]) -> Iterator[str]:
    """Warn about the first number that is shorter than others, because a spreadsheet may have
    removed its leading zeros.
    """
    lengths = Counter(
        len(student.id) for student in students_by_line.values() if student.id.isdecimal()
    )
    commonest_length = max(lengths, key=lambda length: (lengths[length], length), default=0)
    expected_length = max(lengths) if commonest_length >= LONG_NUMBER_DIGITS else commonest_length
    for line, student in students_by_line.items():
        if student.id.isdecimal() and len(student.id) < expected_length:
            problem = f"{path.name}, line {line}: the number {student.id} is shorter than others"
            yield f"{problem}; if a spreadsheet has removed its zeros, format that column as text"
            return


def _warn_of_lost_letters(path: Path, students_by_line: Mapping[int, Student]) -> Iterator[str]:
    """Warn about the first name in which question marks replace letters that a code page does not
    have.
    """
    for line, student in students_by_line.items():
        if "?" in student.name or "\ufffd" in student.name:
            yield (
                f"{path.name}, line {line}: a spreadsheet has lost letters in the name"
                f" {student.name!r}; save the list as “CSV UTF-8”"
            )
            return


def _warn_of_lost_dates(
    path: Path, saved: Saved, students_by_line: Mapping[int, Student]
) -> Iterator[str]:
    """Warn of an ambiguous deadline, and of Moodle's dates if they cannot be located or read."""
    for line, student in students_by_line.items():
        if is_ambiguous(student.due):
            yield (
                f"{path.name}, line {line}: the day or the month may come first in {student.due!r},"
                " so `grade` cannot use it; write the year first, as in 2026-12-01 18:00"
            )
            break
    participants = [student for student in students_by_line.values() if "Moodle" in student.others]
    if participants and has_written_time(saved.text) and read_worksheet(saved) is None:
        yield (
            f"the columns of {path.name} are not as Moodle arranges them, so personal deadlines may"
            " be missed; download the grading worksheet again"
        )
    for student in participants:
        if has_written_time(student.submitted) and not read_written(student.submitted):
            yield f"{path.name}: the time {student.submitted!r} cannot be read; {USE_ENGLISH}"
            return


def _replace_row_numbers(students_by_line: dict[int, Student]) -> dict[int, Student]:
    """Replace ids that only number the rows, as in form results, with better ones."""
    better_ids = [
        student.others.get("number") or student.others.get("account") or student.email
        for student in students_by_line.values()
    ]
    if (
        not _are_row_numbers([student.id for student in students_by_line.values()])
        or not all(better_ids)
        or len(students_by_line) == 1
    ):
        return students_by_line
    return {
        line: student._replace(id=better_id)
        for (line, student), better_id in zip(students_by_line.items(), better_ids, strict=True)
    }


def _settle_deadlines(students_by_line: Mapping[int, Student]) -> dict[int, Student]:
    """Read all deadlines with the order of day and month that some of them show."""
    dates = settle_date_order([student.due for student in students_by_line.values()])
    return {
        line: student._replace(due=date)
        for (line, student), date in zip(students_by_line.items(), dates, strict=True)
    }


def _are_row_numbers(ids: Sequence[str]) -> bool:
    """Return True if the ids only number the rows, possibly with gaps from deleted answers.

    >>> (
    ...     _are_row_numbers(["1", "2", "5"]),
    ...     _are_row_numbers(["2", "1"]),
    ...     _are_row_numbers(["01", "02"]),
    ...     _are_row_numbers(["101", "205"]),
    ... )
    (True, False, False, False)
    """
    numbers = [int(number) for number in ids if number.isdecimal() and number[0] != "0"]
    return (
        len(numbers) == len(ids)
        and numbers == sorted(set(numbers))
        and numbers[-1] <= 2 * len(ids) + MAX_EXTRA_DELETED_ROWS
    )


def _expect_unique_ids(path: Path, students_by_line: Mapping[int, Student]) -> None:
    """Raise an error if two ids are equal or differ only in case, because Windows and macOS would
    use the same folder for both.
    """
    seen_ids: set[str] = set()
    for line, student in students_by_line.items():
        if student.id.casefold() in seen_ids:
            raise RosterError(
                f"{path.name}, line {line} lists {student.id!r} again; list each student only once"
            )
        seen_ids.add(student.id.casefold())


def open_class_table(path: Path) -> tuple[Saved, Table]:
    """Read a class list, and return its text and its table. The columns are `CANVAS` if Canvas
    created the list. Moodle's grading worksheet gets English headers.

    Raises:
        RosterError: no column identifies the students.
    """
    try:
        saved = read_saved(path, COLUMNS)
        if worksheet := read_worksheet(saved):
            return _open_worksheet(saved, worksheet, path.name)
        columns = CANVAS if _is_canvas(saved.text) else add_header_aliases(COLUMNS, saved.text)
        id_columns = columns[:1]
        if not count_matching_columns(saved.lines, id_columns):
            columns = _detect_name_columns(saved) or columns
        return saved, Table(saved.lines, columns, where=path.name, least=1)
    except (TableError, TextInputError) as error:
        raise RosterError(str(error)) from None


def _open_worksheet(saved: Saved, worksheet: Worksheet, name: str) -> tuple[Saved, Table]:
    saved = saved._replace(text=worksheet.translate())
    columns = list(add_header_aliases(COLUMNS, saved.text))
    if worksheet.layout.deadline:
        columns.append(Column("override"))
    if worksheet.layout.group:
        columns.append(Column("group"))
    return saved, Table(saved.lines, tuple(columns), where=name, least=1)


def _detect_name_columns(saved: Saved) -> tuple[Column, ...] | None:
    """Return the columns of a list that contains only names, or None if an unknown column could
    contain ids.
    """
    known_headers = {
        fold_word(name) for column in COLUMNS for name in (column.name, *column.others)
    }
    for columns in (FULL_NAME_COLUMNS, SPLIT_NAME_COLUMNS):
        with suppress(TableError, csv.Error):
            table = Table(saved.lines, columns, least=1)
            names = [full_name(row) for _, row in table if not isinstance(row, CellError)]
            rows = csv.reader(list(saved.lines)[table.header_line :], delimiter=table.separator)
            other_cells = [
                cell
                for row in rows
                for name, cell in zip(table.header, row, strict=False)
                if fold_word(name) not in known_headers
            ]
            has_other_data = bool("".join(other_cells).strip())
            has_digits = any(letter.isdecimal() for letter in "".join(names))
            if not has_other_data and not has_digits:
                return columns
    return None


def _is_canvas(text: str) -> bool:
    """Return True if Canvas created the table. Canvas has a column `Student` for names, or splits
    them, and has its own account ID and other columns that only Canvas uses.
    """
    lines = text.splitlines()[:10]
    canvas_marker = re.search(
        "sis (user|login) id|points possible", "\n".join(lines), re.IGNORECASE
    )
    name_column = Column("name", others=("student", "last name"))
    id_column, section_column = CANVAS[1:3]
    has_columns = count_matching_columns(lines, (name_column, id_column, section_column)) == 3
    return has_columns and bool(canvas_marker)
