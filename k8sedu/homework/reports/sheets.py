"""Fill in one column of a platform's own table of marks, so that you can import the table without
editing it.

    Canvas:     Student,ID,SIS User ID,SIS Login ID,Section,Raft (88123)
                (Grades, Export)
    Moodle:     Identifier,Full name,…,Grade,Maximum grade,…,Feedback comments
                (the assignment's grading worksheet)
    Blackboard: Last Name,First Name,Username,…,Raft [Total Pts: 60 Score] |12345
                (Work Offline, Download)

Headers stay in the language of the platform, because the platform's import requires them. Marks of
other assignments are left out, so an old export cannot change them.

Source: instructure/canvas-lms, lib/gradebook_importer.rb; Moodle,
mod/assign/feedback/offline/importgradeslib.php and gradingtable.php; Blackboard Help, "Work offline
with grade data".
Left out: Moodle's scales, which consist of words instead of numbers. They are rejected.
"""

import csv
import re
from collections import UserString
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.marking.results import Result
from k8sedu.homework.remarks import Kind, kind_of
from k8sedu.homework.reports.column_names import is_named_in, is_same_name
from k8sedu.homework.reports.comments import Past, update_comment
from k8sedu.homework.reports.export import ExportError, as_csv
from k8sedu.homework.submissions.class_columns import CANVAS, COLUMNS
from k8sedu.homework.submissions.class_list import open_class_table, read_class
from k8sedu.homework.submissions.students import Directory, Student
from k8sedu.homework.submissions.times import UNKNOWN_ZONE, has_written_time, read_written
from k8sedu.homework.submissions.worksheet import Layout, Worksheet, read_worksheet
from k8sedu.homework.tables.saved_tables import read_saved
from k8sedu.homework.tables.written_tables import write_table
from k8sedu.language import inflect, plural
from k8sedu.outputs.private import write_private
from k8sedu.text.numerals import AmbiguousNumberError, read
from k8sedu.text.spelling import fold_word

_ASSIGNMENT_HEADERS = {"canvas": re.compile(r".* \(\d+\)"), "blackboard": re.compile(r".*\|\d+")}
"""The platform's header for an assignment: its name, with the number that identifies it."""
_HEADER_SUFFIX = re.compile(r"\(\d+\)\s*$|(?:\[[^\]]*\]\s*)?\|\d+\s*$")
"""The text that follows the assignment's own name in such a header."""
_COLUMN_ID = re.compile(r"(?:^|[(|])(\d+)\)?\s*$")
"""Captures the number in `Raft (88123)` or `Raft |12345`, or a number alone."""
_NEGATIVE = re.compile(r"-\d[\d.,]*%?")
_BLACKBOARD_MAXIMUM = re.compile(r"\[[^\]]*?(\d+(?:[.,]\d+)?)[^\]]*\]\s*\|\d+")
"""Captures the 60 in `[Total Pts: 60 Score] |12345`."""
_CANVAS_ID_COLUMNS = (
    "lastname",
    "firstname",
    "student",
    "id",
    "sisuserid",
    "sisloginid",
    "integrationid",
    "rootaccount",
    "section",
)
"""The columns by which Canvas identifies a student, in the required order."""
_DECIMAL_COMMA_HEADERS = frozenset(
    {"nachname", "apellidos", "nom", "cognome", "sobrenome", "achternaam"}
)
"""The first headers of Blackboard's table in languages with decimal commas."""
_TOTAL = re.compile(r"(?i:final)|(?:Current|Override) (?:Score|Points|Grade|Status)")
EXCUSED = frozenset({"EX", "N/A"})
"""Canvas's entries for a student who is excused. They are never replaced by a mark."""
_NEEDS_GRADING = ("needs grading", "needs marking", "需要评分")
"""Blackboard's entries for a student who has submitted something."""
_UNGRADED = frozenset({"", "-", "in progress", *_NEEDS_GRADING})
"""The entries of a student who has no grade yet. Any other text is a grade, such as `B+`."""


class Sheet(NamedTuple):
    """A platform's original table."""

    form: str
    """The platform: "canvas", "moodle" or "blackboard"."""
    header: list[str]
    rows: list[tuple[Student | None, list[str]]]
    """The student and the cells in each row. A row such as `Points Possible` has no student."""
    separator: str = ","
    point: str = "."
    """The decimal separator."""
    layout: Layout | None = None
    """The columns of Moodle's worksheet."""


class Target(NamedTuple):
    """The column of a platform's table that receives the marks."""

    place: int
    """The column's index in the table."""
    possible: float
    """The platform's maximum number of points; 0 if the table does not contain it."""
    factor: float = 1
    """What our points are multiplied by to fit the platform's maximum."""


def read_sheet(path: Path) -> Sheet | None:
    """Return a platform's table of marks, or None if the file is another kind of class list.

    Raises:
        RosterError: the file is not a class list.
    """
    saved, table = open_class_table(path)
    students_by_line = read_class(path).lines
    if worksheet := read_worksheet(read_saved(path, COLUMNS)):
        return _convert_worksheet(worksheet, students_by_line) if worksheet.layout.grade else None
    rows = []
    line = table.header_line + 1
    platform = "canvas" if table.columns == CANVAS else _detect_platform(table.header)
    if not platform:
        return None
    reader = csv.reader(
        list(saved.lines)[table.header_line :], delimiter=table.separator, skipinitialspace=True
    )
    for cells in reader:
        if any(cells):
            rows.append(
                (students_by_line.get(line), cells + [""] * (len(table.header) - len(cells)))
            )
        # This is where the next row begins; a quoted cell can span several lines.
        line = table.header_line + reader.line_num + 1
    return Sheet(
        platform,
        table.header,
        rows,
        table.separator,
        point=_detect_decimal_separator(
            platform, table.header, [cell for _, cells in rows for cell in cells]
        ),
    )


def _convert_worksheet(worksheet: Worksheet, students_by_line: Mapping[int, Student]) -> Sheet:
    header = [name.strip() for name in worksheet.rows[worksheet.header_line]]
    rows: list[tuple[Student | None, list[str]]] = []
    for line, student in students_by_line.items():
        cells = worksheet.rows[line]
        rows.append((student, cells + [""] * (len(header) - len(cells))))
    return Sheet("moodle", header, rows, layout=worksheet.layout)


def _detect_decimal_separator(platform: str, header: Sequence[str], cells: Iterable[str]) -> str:
    """Return the platform's decimal separator. In languages with decimal commas, Blackboard reads
    18.5 as 185. The other platforms accept both.
    """
    if platform != "blackboard":
        return "."
    has_comma = any(re.fullmatch(r"\d+,\d{1,2}", cell) for cell in cells)
    return (
        "," if has_comma or fold_word(next(filter(None, header))) in _DECIMAL_COMMA_HEADERS else "."
    )


def _detect_platform(header: Sequence[str]) -> str:
    return (
        "blackboard"
        if any(_ASSIGNMENT_HEADERS["blackboard"].fullmatch(name) for name in header)
        else ""
    )


# -- which column ----------------------------------------------------------------------------------


def assignments(sheet: Sheet) -> dict[int, str]:
    """Map the index of each column for marks to its header."""
    if sheet.layout and sheet.layout.grade:  # a worksheet belongs to one assignment
        return {sheet.layout.grade: sheet.header[sheet.layout.grade]}
    return {
        index: name
        for index, name in enumerate(sheet.header)
        if _ASSIGNMENT_HEADERS[sheet.form].fullmatch(name.strip())
    }


def find_grade_column(
    sheet: Sheet,
    assignment_name: str,
    *,
    max_points: float,
    scale: bool = False,
    is_chosen: bool = False,
) -> Target | None:
    """Return the column of the assignment with this name, or None if the platform does not have the
    assignment yet.

    Args:
        sheet: the platform's table.
        assignment_name: the assignment's name on the platform, or whole words of it.
        max_points: the maximum number of points.
        scale: convert the grades if the platform has a different maximum.
        is_chosen: the user has named the column, so its grades may be replaced even if
            `assignment_name` is not its full name.

    Raises:
        ExportError: several columns match, a column with only a similar name already has grades,
            or the platform has a different maximum or grades in words.
    """
    headers = assignments(sheet)
    # Moodle accepts a worksheet only on its assignment's page, so the user chooses the column.
    exact = list(headers)[:1] if sheet.form == "moodle" else _find_exact(headers, assignment_name)
    columns = exact or _find_similar(headers, assignment_name)
    if len(columns) > 1:
        names = ", ".join(repr(headers[index]) for index in columns)
        raise ExportError(
            f"{sheet.form.title()} has {len(columns)} assignments that match {assignment_name!r}; choose one"
            f" with --column: {names}"
        )
    if not columns:
        return None
    if not (exact or is_chosen):
        _expect_no_grades(sheet, columns[0], assignment_name)
    platform_max = _read_max_points(sheet, columns[0])
    if not platform_max or not max_points or platform_max == max_points:
        return Target(columns[0], platform_max)
    if not scale:
        problem = (
            f"{sheet.form.title()} has a maximum of {platform_max:g} {inflect(platform_max, 'point')}"
            f" for {headers[columns[0]]!r}, but these grades have a maximum of {max_points:g}"
        )
        raise ExportError(f"{problem}; change it there, or convert the grades with --scale")
    return Target(columns[0], platform_max, platform_max / max_points)


def _find_exact(headers: Mapping[int, str], assignment_name: str) -> list[int]:
    """Return the columns that have this header, or else this name."""
    columns = [
        index for index, header in headers.items() if header.strip() == assignment_name.strip()
    ]
    return columns or [
        index
        for index, header in headers.items()
        if is_same_name(assignment_name, _HEADER_SUFFIX.sub("", header))
    ]


def _find_similar(headers: Mapping[int, str], assignment_name: str) -> list[int]:
    """Return the columns that have this number, or else these words in their name."""
    # A platform goes by the number, so a "new" column with a known number would replace that one.
    number = _COLUMN_ID.findall(assignment_name)
    columns = [index for index, header in headers.items() if _COLUMN_ID.findall(header) == number]
    return columns or [
        index
        for index, header in headers.items()
        if is_named_in(assignment_name, _HEADER_SUFFIX.sub("", header))
    ]


def _expect_no_grades(sheet: Sheet, column: int, assignment_name: str) -> None:
    count = sum(_is_grade(cells[column]) for student, cells in sheet.rows if student)
    if count:
        raise ExportError(
            f"{sheet.form.title()} has no assignment named exactly {assignment_name!r}, and"
            f" {sheet.header[column]!r} already has {plural(count, 'grade')}; to overwrite that"
            f' column, add --column "{sheet.header[column]}", or pass a new name to create one'
        )


def _is_grade(cell: str) -> bool:
    return cell.strip() not in EXCUSED and cell.strip().casefold() not in _UNGRADED


def list_waiting_students(sheet: Sheet, assignment_name: str) -> list[Student]:
    """Return the students whose submission needs a grade, according to Blackboard's table."""
    if sheet.form != "blackboard":
        return []
    column = find_grade_column(sheet, assignment_name, max_points=0, is_chosen=True)
    return [
        student
        for student, cells in sheet.rows
        if student and column and cells[column.place].strip().casefold().startswith(_NEEDS_GRADING)
    ]


def ignored_by_canvas(column: str) -> str:
    """Return a warning if Canvas may take a column for one of its totals, otherwise nothing.

    Its importer skips names that contain the name of a total, and users report the same for any
    name with the word "final" (instructure/canvas-lms, issue 2134).

    >>> bool(ignored_by_canvas("Final project (7)")), ignored_by_canvas("Raft (8)")
    (True, '')
    """
    match = _TOTAL.search(column)
    if match is None:
        return ""
    return (
        f"Canvas may ignore the column {column!r} and report no changes, because {match[0]!r} is"
        " also in the names of its totals; rename the assignment in Canvas, then export again"
        " with the new gradebook as --students"
    )


def _read_max_points(sheet: Sheet, column: int) -> float:
    if sheet.form == "blackboard":
        match = _BLACKBOARD_MAXIMUM.search(sheet.header[column])
        return _parse_number(match[1]) if match else 0
    if sheet.form == "canvas":
        for student, cells in sheet.rows:
            if student is None and fold_word(cells[0]) == "pointspossible":
                return _parse_number(cells[column])
        return 0
    # In Moodle's worksheet, each row has the maximum to the right of the grade.
    maximum = next((cells[column + 1] for _, cells in sheet.rows if len(cells) > column + 1), "")
    if maximum.strip() and not any(map(str.isdecimal, maximum)):
        problem = (
            f"Moodle grades this assignment with the scale {' / '.join(maximum.split())[:60]!r}, and"
            " ignores points"
        )
        raise ExportError(
            f"{problem}; set its grade type to `Point` in the assignment's settings, then download the"
            " worksheet again"
        )
    return _parse_number(maximum)


def _parse_number(cell: str) -> float:
    try:
        return float(read(cell) or 0)
    except AmbiguousNumberError as error:
        return float(error.readings[0])


# -- filling in ------------------------------------------------------------------------------------


def fill_sheet(
    sheet: Sheet,
    results: Iterable[Result],
    grade_column: Target,
    recall: Callable[[str], Past] = lambda _: Past(),
) -> list[list[str]]:
    """Return the rows to import: the students with the platform's ids, and their marks in the
    assignment's column. `recall` returns what earlier exports may have said about a student.
    """
    marks = match_results_to_sheet(sheet, results)
    comments = sheet.layout.comments if sheet.layout else None
    rows = []
    for student, cells in sheet.rows:
        result = marks.get(student.id) if student else None
        row = _fill_row(sheet, cells, result, grade_column)
        if comments and result and row is not cells:
            past = recall(result.student) if cells[comments].strip() else Past()
            row[comments] = update_comment(cells[comments], result, past)
        rows.append(row)
    columns = _select_columns(sheet, grade_column.place)
    return [[cells[index] for index in columns] for cells in [sheet.header, *rows]]


def list_preserved_grades(
    sheet: Sheet, results: Iterable[Result], grade_column: Target
) -> list[str]:
    """Return the students who have a mark on the platform but have not handed in here. That mark
    was set for a different reason, so it is not changed.
    """
    marks = match_results_to_sheet(sheet, results)
    return [
        student.id
        for student, cells in sheet.rows
        if student and _keeps_platform_grade(cells, marks.get(student.id), grade_column)
    ]


def list_excused_students(
    sheet: Sheet, results: Iterable[Result], grade_column: Target
) -> dict[str, str]:
    """Map the students whose points are not written to the platform's entry that excuses them."""
    marks = match_results_to_sheet(sheet, results)
    entries = {
        student.id: cells[grade_column.place].strip() for student, cells in sheet.rows if student
    }
    return {name: entry for name, entry in entries.items() if name in marks and entry in EXCUSED}


def list_replaced(sheet: Sheet, results: Iterable[Result], to: Target) -> list[str]:
    """Return the students whose grades on the platform the import changes."""
    marks = match_results_to_sheet(sheet, results)
    students = []
    for student, cells in sheet.rows:
        old = cells[to.place]
        if student and _is_grade(old):
            new = _fill_row(sheet, cells, marks.get(student.id), to)[to.place]
            if _parse_number(new) != _parse_number(old):
                students.append(student.id)
    return students


def list_capped_students(
    sheet: Sheet, results: Iterable[Result], grade_column: Target
) -> list[str]:
    """Return the students with more than the maximum number of points, which Moodle does not
    accept.
    """
    if sheet.form != "moodle" or not grade_column.possible:
        return []
    return [
        student
        for student, result in match_results_to_sheet(sheet, results).items()
        if result.points * grade_column.factor > grade_column.possible
    ]


def _keeps_platform_grade(cells: list[str], result: Result | None, grade_column: Target) -> bool:
    """Return True if the platform has a grade other than zero, and nothing was graded here."""
    if result is None or result.status not in ("missing", "refused"):
        return False
    if result.own_changes or Kind.WITHDRAWN in map(kind_of, result.flags):
        return False
    cell = cells[grade_column.place]
    return _is_grade(cell) and not re.fullmatch(r"0+(?:[.,]0+)?", cell.strip())


def match_results_to_sheet(sheet: Sheet, results: Iterable[Result]) -> dict[str, Result]:
    """Return the results of the students in the table, by their ids in the table."""
    directory = Directory(student for student, _ in sheet.rows if student)
    return {student.id: result for result in results if (student := directory.find(result.student))}


def _select_columns(sheet: Sheet, column: int) -> list[int]:
    """Return the columns to import: those that identify the student, and the mark."""
    if sheet.form == "canvas":
        names = [fold_word(name) for name in sheet.header]
        return [*(names.index(name) for name in _CANVAS_ID_COLUMNS if name in names), column]
    others = {} if sheet.form == "moodle" else assignments(sheet)
    return [index for index in range(len(sheet.header)) if index == column or index not in others]


def _fill_row(
    sheet: Sheet, cells: list[str], result: Result | None, grade_column: Target
) -> list[str]:
    if (
        result is None
        or cells[grade_column.place].strip() in EXCUSED
        or _keeps_platform_grade(cells, result, grade_column)
    ):
        return cells
    points = result.points * grade_column.factor
    new_cells = list(cells)
    if layout := sheet.layout:
        # Moodle ignores a row with more than the maximum.
        points = min(points, grade_column.possible or points)
        if layout.graded:
            new_cells[layout.graded] = _convert_grading_time(cells[layout.graded])
    new_cells[grade_column.place] = f"{round(points, 2):g}".replace(".", sheet.point)
    return new_cells


def _convert_grading_time(cell: str) -> str:
    """Return the time in ISO form. Moodle writes it in the user's language, but reads it with PHP's
    `strtotime`, which knows only English. It skips a row whose time it cannot read as outdated.
    """
    time = read_written(cell, UNKNOWN_ZONE)
    return f"{time:%Y-%m-%d %H:%M}" if time else cell


def warn_of_skipped_rows(sheet: Sheet) -> str:
    """Return a warning if Moodle would not import a worksheet as it is, otherwise nothing."""
    if sheet.layout is None:
        return ""
    if sheet.layout.graded is None:
        return (
            "Moodle rejects a worksheet without the column 'Last modified (grade)'; download it"
            " again, and pass it as --students"
        )
    times = (cells[sheet.layout.graded] for _, cells in sheet.rows)
    if any(has_written_time(time) and not read_written(time) for time in times):
        return (
            "Moodle cannot read its own dates in this language, and would skip rows; when you"
            " upload the file, allow updating records that were modified more recently"
        )
    return ""


def _list_comment_columns(sheet: Sheet, header: Sequence[str]) -> Sequence[int]:
    """Return the exported columns with teachers' comments. Blackboard's follow the grade."""
    if sheet.layout:
        return [sheet.layout.comments] if sheet.layout.comments else []
    graded = [index for index, name in enumerate(header) if name in assignments(sheet).values()]
    return range(max(graded, default=len(header)) + 1, len(header))


def write(path: Path, sheet: Sheet, rows: list[list[str]]) -> None:
    """Write the rows in the platform's format: Blackboard's tab-separated tables are in UTF-16, all
    others are comma-separated.

    Canvas's tables with separate first and last names get no byte-order mark: Canvas would read it
    as part of the first header, and not recognize that header.
    """
    # `as_csv` escapes any `str` that begins with a sign, which would alter a negative grade, and a
    # teacher's comment such as "+1 for style".
    comments = _list_comment_columns(sheet, rows[0])
    cells = [
        [
            UserString(cell) if index in comments or _NEGATIVE.fullmatch(cell) else cell
            for index, cell in enumerate(row)
        ]
        for row in rows
    ]
    is_text = path.suffix.lower() != ".xlsx"
    if is_text and sheet.form == "blackboard" and sheet.separator == "\t":
        write_private(path, as_csv(cells, "\t").encode("utf-16"))
    elif is_text and sheet.form == "canvas" and sheet.header[0] == "LastName":
        write_private(path, as_csv(cells))
    else:
        write_table(path, as_csv(cells))
