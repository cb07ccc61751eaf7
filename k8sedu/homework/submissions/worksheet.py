"""Recognize Moodle's grading worksheet by its layout, which is the same in every language.

The columns come in this order. Those in brackets depend on the assignment's settings.

    identifier, [full name, further ids], status, [opening, deadline, cut-off], [group], [markers],
    grade, maximum, [workflow state], can be changed, submission time, [online text],
    grading time, [comments], [each marker's comments], [outcomes]

The maximum is the anchor: it is the same number in every row, and a column of times follows it.
Recent releases number the markers in their headers, even if there is only one.

Source: Moodle, mod/assign/gradingtable.php.
"""

import csv
import io
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from k8sedu.homework.submissions.class_columns import GROUP, HANDED_IN, STATUS
from k8sedu.homework.submissions.class_rows import PARTICIPANT
from k8sedu.homework.submissions.times import has_written_time
from k8sedu.homework.tables.saved_tables import Saved
from k8sedu.text.csv_tables import SEPARATORS
from k8sedu.text.spelling import fold_word

_IDENTIFIER = re.compile(r"([^\W\d]\D*)(\d+)")
"""Captures the word and the number in `Participant 501`."""
_NUMBER = re.compile(r"\d+(?:[.,٫]\d+)?")
_OUTCOME = re.compile(r"([^:]+): (?![\d.,]+/)")
"""Captures the name in `Teamwork: Good`, but not the question in our own comment `q1: 3/4`."""
_STATUS_NAMES = (STATUS.name, *STATUS.others)

type Rows = Mapping[int, list[str]]
"""The number of a row's first line → its cells."""
type Columns = Sequence[Sequence[str]]
"""The students' cells in each column."""


class Layout(NamedTuple):
    """The index of each column that we use, or None if the worksheet lacks it."""

    identifier: int
    name: int | None = None
    email: int | None = None
    status: int | None = None
    deadline: int | None = None
    group: int | None = None
    grade: int | None = None
    submitted: int | None = None
    graded: int | None = None
    comments: int | None = None


class Worksheet(NamedTuple):
    """A grading worksheet, as Moodle wrote it."""

    rows: Rows
    header_line: int
    layout: Layout

    def translate(self) -> str:
        """Return the same lines with the headers and identifiers of an English class list."""
        text = io.StringIO()
        writer = csv.writer(text, lineterminator="\n")
        for line, cells in self.rows.items():
            is_header = line == self.header_line
            writer.writerow(self._translate_header() if is_header else self._translate_row(cells))
        return text.getvalue()

    def _translate_header(self) -> list[str]:
        layout = self.layout
        names = {
            layout.identifier: "identifier",
            layout.name: "full name",
            layout.email: "email address",
            layout.status: "status",
            layout.deadline: "override",
            layout.group: "group",
            layout.grade: "grade",
            layout.submitted: "handed in",
        }
        if layout.deadline is not None:
            # In Chinese, the cut-off date can have the header of a class list's deadline.
            names[layout.deadline + 1] = "cut-off"
        header = self.rows[self.header_line]
        # Line breaks stay, so that messages name the right line.
        return [
            names[index] + "\n" * name.count("\n") if index in names else name
            for index, name in enumerate(header)
        ]

    def _translate_row(self, cells: list[str]) -> list[str]:
        index = self.layout.identifier
        match = _match_identifier(cells, index)
        if match is None:
            return cells
        return [*cells[:index], f"Participant {match[2]}", *cells[index + 1 :]]


def read_worksheet(saved: Saved) -> Worksheet | None:
    """Return the worksheet in a table, or None if the table is something else."""
    for separator in SEPARATORS:
        with suppress(csv.Error):
            rows = dict(_split_rows(saved, separator))
            # A program may have added a column of row numbers.
            if worksheet := _find_worksheet(rows, 0) or _find_worksheet(rows, 1):
                return worksheet
    return None


def _split_rows(saved: Saved, separator: str) -> Iterator[tuple[int, list[str]]]:
    reader = csv.reader(saved.lines, delimiter=separator, skipinitialspace=True)
    line = 1
    for cells in reader:
        yield line, cells
        line = reader.line_num + 1


def _match_identifier(cells: Sequence[str], index: int) -> re.Match[str] | None:
    # A title or a remark has nothing to its right.
    return _IDENTIFIER.fullmatch(cells[index].strip()) if any(cells[index + 1 :]) else None


def _find_worksheet(rows: Rows, identifier: int) -> Worksheet | None:
    """Return the worksheet whose identifiers are in this column."""
    student_lines = [line for line, cells in rows.items() if _match_identifier(cells, identifier)]
    first_line = min(student_lines, default=0)
    lines_above = [line for line, cells in rows.items() if line < first_line and any(cells)]
    if not lines_above:
        return None
    header = rows[lines_above[-1]]
    padded_rows = [rows[line] + [""] * len(header) for line in student_lines]
    columns = [[cells[index].strip() for cells in padded_rows] for index in range(len(header))]
    maximum = _find_maximum(columns, identifier)
    if maximum is not None:
        layout = _build_layout(header, columns, identifier, maximum)
    elif all(PARTICIPANT.fullmatch(rows[line][identifier]) for line in student_lines):
        # A person has removed the grades, but the rest still serves as a class list.
        statuses = (index for index, name in enumerate(header) if _is_called(name, *_STATUS_NAMES))
        status = next(statuses, None)
        times = (index for index, name in enumerate(header) if _is_called(name, *HANDED_IN))
        extras = range(status + 1, next(times, len(header))) if status else range(0)
        layout = Layout(identifier, status=status, deadline=_find_deadline(columns, extras))
    else:
        return None
    return Worksheet(rows, lines_above[-1], layout)


def _find_maximum(columns: Columns, identifier: int) -> int | None:
    """Return the last column that fits, because all students may have the same grade, too."""
    candidates = [
        index
        for index in range(identifier + 2, len(columns))
        if _is_maximum(columns[index], grades=columns[index - 1])
    ]
    for index in reversed(candidates):
        times = _list_time_columns(columns, index)
        if len(times) >= 2 and times[0] - index in (2, 3):
            return index
    # If a person has deleted columns, only Moodle's word for a participant identifies the table.
    if candidates and all(map(PARTICIPANT.fullmatch, columns[identifier])):
        return candidates[-1]
    return None


def _is_maximum(cells: Sequence[str], *, grades: Sequence[str]) -> bool:
    if len(set(cells)) > 1:
        return False
    scale = cells[0].splitlines()
    if len(scale) > 1:
        return set(grades) <= {"", *scale}
    return all(map(_NUMBER.fullmatch, [cells[0], *filter(None, grades)]))


def _list_time_columns(columns: Columns, maximum: int) -> list[int]:
    return [
        index
        for index in range(maximum + 1, len(columns))
        if any(columns[index]) and _has_only_times(columns[index])
    ]


def _has_only_times(cells: Sequence[str]) -> bool:
    return all(cell in ("", "-") or has_written_time(cell) for cell in cells)


def _build_layout(header: Sequence[str], columns: Columns, identifier: int, maximum: int) -> Layout:
    grade = maximum - 1
    marker_count = _count_numbered_markers(header[:grade])
    details = range(identifier + 1, grade - marker_count)
    # A login can be an address, too, but it comes first.
    emails = [index for index in details if "@" in "".join(columns[index])]
    if emails[:1] == [identifier + 1] and not all("@" in cell[1:] for cell in columns[emails[0]]):
        del emails[0]  # the names, of which one has this sign
    email = max(
        reversed(emails), key=lambda index: "".join(columns[index]).count("@"), default=None
    )
    status = _find_status(
        header, columns, details[details.index(email) + 1 :] if email else details
    )
    extras = range(status + 1, details.stop) if status else range(0)
    deadline = _find_deadline(columns, extras)
    if deadline:
        extras = extras[3:]
    submitted, graded = _find_times(header, columns, maximum)
    has_workflow = submitted == maximum + 3
    return Layout(
        identifier=identifier,
        name=identifier + 1 if identifier + 1 not in (email, status, grade) else None,
        email=email,
        status=status,
        deadline=deadline,
        group=_find_group(header, extras, may_be_marker=has_workflow and not marker_count),
        grade=grade,
        submitted=submitted,
        graded=graded,
        comments=_find_comments(header, columns, graded or submitted or maximum),
    )


def _count_numbered_markers(header: Sequence[str]) -> int:
    """Return how many of the last columns have headers such as "Marker 1" and "Marker 2"."""
    numbers = [list(map(int, re.findall(r"\d+", heading))) for heading in header]
    for count in range(1, len(header)):
        if numbers[-count:] == [[number] for number in range(1, count + 1)]:
            return count
    return 0


def _find_comments(header: Sequence[str], columns: Columns, last_time: int) -> int | None:
    """Return the column after the times, unless it has the outcomes. Every student's cell
    then begins with the name of the same outcome.
    """
    index = last_time + 1
    if not any(header[index : index + 1]) or _is_called(header[index], "outcomes"):
        return None
    if _is_called(header[index], "feedback comments"):
        return index
    names = {match and match[1] for match in map(_OUTCOME.match, columns[index])}
    return None if len(names) == 1 and all(names) else index


def _find_status(header: Sequence[str], columns: Columns, candidates: range) -> int | None:
    """Return the column of the status. A site can put any details of its users before it."""

    def rank_column(index: int) -> tuple[bool, ...]:
        cells = columns[index]
        # Moodle joins the parts of a status with dashes, and recent releases add some at its end.
        return (
            _is_called(header[index], *_STATUS_NAMES),
            all(cell.endswith(" -") for cell in cells),
            any(" - " in cell and has_written_time(cell) for cell in cells),
            all(cells),
        )

    return max(candidates, key=rank_column, default=None)


def _find_deadline(columns: Columns, extras: range) -> int | None:
    """Return the second of the three dates that follow the status if any student has an
    override.
    """
    dates = [columns[index] for index in extras[:3]]
    has_dates = len(dates) == 3 and all(map(_has_only_times, dates))
    return extras[1] if has_dates else None


def _find_group(header: Sequence[str], extras: range, *, may_be_marker: bool) -> int | None:
    """Return the group's column among those between the dates and the grade."""
    if may_be_marker and len(extras) == 1:
        return extras[0] if _is_called(header[extras[0]], GROUP.name, *GROUP.others) else None
    return next(iter(extras), None)


def _find_times(
    header: Sequence[str], columns: Columns, maximum: int
) -> tuple[int | None, int | None]:
    """Return the columns of the submission time and of the grading time."""
    match _list_time_columns(columns, maximum):
        case [submitted, *others] if others:
            # Only an online text can come between the two. Unlike them, it can be empty.
            return submitted, max(others, key=lambda index: all(columns[index]))
        case [submitted] if _is_called(header[submitted], *HANDED_IN):
            return submitted, None
        case [graded]:  # the assignment takes no submissions in Moodle
            return None, graded
    return None, None


def _is_called(heading: str, *names: str) -> bool:
    return fold_word(heading) in map(fold_word, names)
