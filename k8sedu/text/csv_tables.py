"""Read CSV tables from programs, spreadsheets or emails, row by row with named columns.

    table = Table(lines, [Column("name"), Column("cpu_milli", "whole")], where="pods.csv")
    for line, row in table: ...

In many countries, spreadsheets separate fields with semicolons or tabs. A table may have a title
above the header, a sum below the data, and column names in any case. Tables from chats have bars
between the fields, and Chinese keyboards produce full-width commas. All these variants are read in
the same way. The header is the row that contains the required columns, and the separator is the one
that produces such a row.

An invalid row does not stop the reading. It is yielded as a `CellError`, which the caller counts
and reports. Rows are yielded one at a time, so a table can have any size.

Source: RFC 4180, and what Excel, LibreOffice and pandas write.
Left out: guessing. Ambiguous numbers are rejected (`k8sedu.text.numerals`), and so are rows with
too many or too few fields.
"""

import csv
import re
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import chain, islice
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.text.numerals import AmbiguousNumberError, read
from k8sedu.text.spelling import fold_word, nearest

SEPARATORS = {
    ",": "commas",
    ";": "semicolons",
    "\t": "tabs",
    "|": "bars",
    "，": "commas",
    "；": "semicolons",
}
HEADER_LINES = 40
"""Number of lines that are searched for the header."""
MAX_LENGTH_DIFFERENCE = 3
"""Maximum difference in length between a misspelled name and the right one."""
MISSING = frozenset({"", "nan", "na", "null", "none", "nil", "nat"})
"""Markers for a missing value, without punctuation: `NaN`, `N/A`, `#N/A`, `<NA>`,
`-`.
"""
TOTALS = frozenset(
    {"total", "totals", "grandtotal", "sum", "summe", "gesamt", "合计", "总计", "合計", "總計"}
)
_TOTAL_INITIALS = frozenset(word[0] for word in TOTALS)
"""For a quick test that spares most rows the call of `fold_word`."""
_SUM = re.compile(
    rf"(?:{'|'.join(TOTALS)}|average|mean|durchschnitt|mittelwert|moyenne|promedio|平均分?|人数)(?:\W.*)?",
    re.IGNORECASE,
)
"""Matches the name of a summary row, such as "Average" or "Total: 12 students"."""
_ZERO_WIDTH = dict.fromkeys(
    map(
        ord,
        "\u00ad\u200b\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2060\u2066\u2067\u2068\u2069\ufeff",
    )
)
"""Zero-width characters, which are often copied from emails and web pages."""
_TEXT_FORMULA = re.compile(r'''(?<![^,;\t|])(?:"=""([^"\n]*)"""|="([^"\n]*)")(?=[,;\t|\s]|$)''')
"""Matches a value written as a formula, ="0012", which prevents a spreadsheet from converting it to
a number. It must fill its field. Group 1 is the value if the field is quoted, and group 2 if not.
"""

type Row = dict[str, str]


class TableError(K8sEduError, ValueError):
    """Raised for input that is not a table or lacks a required column."""


class CellError(K8sEduError, ValueError):
    """An invalid field. `column` is the column's name, or its number if it has no name."""

    def __init__(self, column: str, met: str, expected: str) -> None:
        super().__init__(f"column {column}: got {met}, expected {expected}")
        self.column = column
        self.met = met
        self.expected = expected


class Column(NamedTuple):
    """A column to read: its name, the type of its values, whether the column is required, and
    alternative names, with the best first.
    """

    name: str
    kind: Literal["text", "number", "whole"] = "text"
    is_needed: bool = True
    others: tuple[str, ...] = ()


def is_missing(value: str | None) -> bool:
    """Return whether a field marks a missing value.

    >>> [is_missing(value) for value in ("", None, " ", "NaN", "#N/A", "-", "0")]
    [True, True, True, True, True, True, False]
    """
    return not value or fold_word(value) in MISSING


def is_sum(name: str) -> bool:
    """Return whether the name in a row is empty, or marks the row as the sum of the other rows.

    >>> [is_sum(name) for name in ("Total", "Total: 12 students", "", "Sumi")]
    [True, True, True, False]
    """
    return not name.strip() or _SUM.fullmatch(name.strip()) is not None


class Table:
    r"""Reads selected columns of a table.

    >>> text = "Our pods;\n\nName;CPU milli\na;4000,0\nb;x\nTotal;4000\n"
    >>> table = Table(
    ...     text.splitlines(), [Column("name"), Column("cpu_milli", "whole")], where="pods.csv"
    ... )
    >>> list(table)
    [(4, {'name': 'a', 'cpu_milli': '4000'}), (5, {'name': 'b', 'cpu_milli': 'x'})]
    >>> table.notes
    ["pods.csv, line 6: skipped the row 'Total', because it is a sum of the others"]

    Args:
        lines: the lines of the text, with or without line breaks.
        columns: the columns to read; others are ignored.
        where: name of the file for messages.
        least: minimum number of fields in a row; by default, all up to the last named column.
            Missing fields are empty.

    Raises:
        TableError: no row has the required columns; the message shows the closest one.
    """

    def __init__(
        self,
        lines: Iterable[str],
        columns: Sequence[Column],
        *,
        where: str = "table",
        least: int | None = None,
    ) -> None:
        self.where = where
        self.columns = columns
        self.notes: list[str] = []
        """Notes on skipped rows; complete after all rows are read."""
        stream = map(_normalize_line, lines)
        head = list(islice(stream, HEADER_LINES))
        if not "".join(head).strip():
            required = ", ".join(column.name for column in columns if column.is_needed)
            raise TableError(f"{where} is empty, expected a table with the columns {required}")
        self.separator, self.header_line, self.header = _find_header(head, columns)
        self._positions = _locate_columns(columns, self.header)
        self._reject_misspelled_columns()
        if missing := _find_missing_column(columns, self._positions):
            header_text = ", ".join(filter(None, self.header))
            raise TableError(
                f"{where}, line {self.header_line}: the column {missing!r} is missing; the header"
                f" has only {header_text}"
            )
        self._reject_duplicate_columns()
        present = [column for column in columns if column.name in self._positions]
        self._numeric_columns = [
            (column.name, column.kind == "whole") for column in present if column.kind != "text"
        ]
        self._absent_fields = {
            column.name: "" for column in columns if column.name not in self._positions
        }
        # Separators at the end of the header give empty names, which rows need not fill.
        unnamed_at_end = next(
            (index for index, name in enumerate(reversed(self.header)) if name), 0
        )
        self._width = len(self.header) - unnamed_at_end
        self._min_fields = self._width if least is None else least
        self._lines = chain(head[self.header_line :], stream)

    def _reject_misspelled_columns(self) -> None:
        """Raise an error for a misspelled column, whose values would be lost without a warning."""
        absent = [column.name for column in self.columns if column.name not in self._positions]
        for position, name in enumerate(self.header):
            suggestion = (
                nearest(name, absent) if name and position not in self._positions.values() else ""
            )
            if (
                suggestion
                and abs(len(fold_word(suggestion)) - len(fold_word(name))) <= MAX_LENGTH_DIFFERENCE
            ):
                raise TableError(
                    f"{self.where}, line {self.header_line}: unknown column {name!r}; did you mean"
                    f" {suggestion!r}?"
                )

    def _reject_duplicate_columns(self) -> None:
        names = [fold_word(name) for name in self.header]
        for position in self._positions.values():
            if names.count(names[position]) > 1:
                problem = (
                    f"{self.where}, line {self.header_line}: the column {self.header[position]!r}"
                    " appears twice"
                )
                raise TableError(f"{problem}; column names must be unique")

    def __iter__(self) -> Iterator[tuple[int, Row | CellError]]:
        """Yield each row with the number of its first line. Missing columns have empty fields."""
        # A row that looks like a sum is held back until the next row shows that it is not the last.
        held_line = 0
        held_fields: list[str] | None = None
        for line, fields in self._read_fields():
            if isinstance(fields, CellError):
                yield line, fields
                continue
            if held_fields is not None:
                yield held_line, self._build_row(held_fields)
            if self._may_be_sum(fields):
                held_line = line
                held_fields = fields
            else:
                held_fields = None
                yield line, self._build_row(fields)
        if held_fields is not None:
            name = next(filter(None, held_fields))
            self.notes.append(
                f"{self.where}, line {held_line}: skipped the row {name!r}, because it is a sum of"
                " the others"
            )

    def _read_fields(self) -> Iterator[tuple[int, list[str] | CellError]]:
        """Yield the fields of each non-empty row, or an error if their number is wrong."""
        reader = csv.reader(
            self._lines, delimiter=self.separator, skipinitialspace=True, strict=True
        )
        width = self._width
        max_fields = len(self.header)
        header = [name.casefold() for name in self.header]
        first_name, *_ = header
        while True:
            line = self.header_line + reader.line_num + 1
            try:
                fields = next(reader, None)
            except csv.Error as error:
                expected = f"{width} fields with {SEPARATORS[self.separator]} between them"
                yield line, CellError("1", f"a broken row ({error})", expected)
                continue
            if fields is None:
                return
            # Most rows pass this quick test. Of the others, skip empty ones and repeated headers.
            is_ordinary = (
                width <= len(fields) <= max_fields
                and fields[0]
                and fields[0].casefold() != first_name
            )
            if is_ordinary:
                yield line, fields
            elif not _is_empty(fields) and [field.strip().casefold() for field in fields] != header:
                yield line, self._check_field_count(fields)

    def _check_field_count(self, fields: list[str]) -> list[str] | CellError:
        if len(fields) < self._min_fields:
            return CellError(
                self.header[len(fields)],
                f"only {plural(len(fields), 'field')}",
                str(self._min_fields),
            )
        if any(map(str.strip, fields[len(self.header) :])):
            return CellError(
                str(len(self.header) + 1),
                plural(len(fields), "field"),
                f"{self._width}; quote values that contain a separator",
            )
        return fields

    def _may_be_sum(self, fields: list[str]) -> bool:
        """Return whether a row starts with a word such as Total. It is a sum only if no row
        follows, because a Pod may have this name.
        """
        first = next(filter(None, fields), "")
        return (
            first[:1].casefold() in _TOTAL_INITIALS
            and fold_word(first) in TOTALS
            and bool(self._numeric_columns)
        )

    def _build_row(self, fields: list[str]) -> Row | CellError:
        if len(fields) < self._width:
            fields = fields + [""] * (self._width - len(fields))
        row = {name: fields[position].strip() for name, position in self._positions.items()}
        for name, is_whole in self._numeric_columns:
            value = row[name]
            if value and not (value.isdigit() and value.isascii()):
                try:
                    row[name] = self._normalize_number(value, is_whole=is_whole)
                except AmbiguousNumberError as error:
                    return CellError(
                        name,
                        repr(value),
                        f"{' or '.join(error.readings)}: remove the ambiguous separator",
                    )
        return {**self._absent_fields, **row} if self._absent_fields else row

    def _normalize_number(self, text: str, *, is_whole: bool) -> str:
        """Normalize a number. Other texts are returned unchanged, so that the caller can report
        them.

        Commas between the fields imply a decimal point. But "4.000" in a column of integers stays
        ambiguous, because LibreOffice lets users in any country choose the field separator.
        """
        has_decimal_point = self.separator == "," and ("," in text or not is_whole)
        number = read(text, point_is_decimal=True if has_decimal_point else None)
        if number is None or (is_whole and number != number.to_integral_value()):
            return text
        return f"{number.to_integral_value() if is_whole else number:f}"


def _normalize_line(line: str) -> str:
    """Normalize a line: compose accents, remove zero-width characters, and convert formulas that
    contain only text.
    """
    if '="' in line:
        line = _TEXT_FORMULA.sub(lambda match: f'"{match[1] or match[2] or ""}"', line)
    return line if line.isascii() else unicodedata.normalize("NFC", line).translate(_ZERO_WIDTH)


# -- the header ------------------------------------------------------------------------------------


def count_matching_columns(lines: Iterable[str], columns: Sequence[Column]) -> int:
    """Return how many of the columns the best header has, to find out which kind of table this is.

    >>> count_matching_columns(
    ...     ["Our pods", "name;cpu"], [Column("name"), Column("cpu"), Column("memory")]
    ... )
    2
    """
    _, _, names = _find_header(list(islice(lines, HEADER_LINES)), columns)
    return len(_locate_columns(columns, names))


def _find_header(head: list[str], columns: Sequence[Column]) -> tuple[str, int, list[str]]:
    """Return the separator, the last line of the header, and the column names. The header is the
    row with all required and most optional columns.
    """
    # A rank is whether a row has all required columns, and then how many columns it has.
    best_rank = (False, 0)
    best_separator = ","
    best_line = 1
    best_names: list[str] = []
    for separator in SEPARATORS:
        reader = csv.reader(head, delimiter=separator, skipinitialspace=True)
        for fields in _read_until_error(reader):
            names = [field.strip() for field in fields]
            positions = _locate_columns(columns, names)
            rank = not _find_missing_column(columns, positions), len(positions)
            if rank > best_rank or not best_names:
                best_rank = rank
                best_separator = separator
                best_line = reader.line_num
                best_names = names
            if len(positions) == len(columns):
                return best_separator, best_line, best_names
    return best_separator, best_line, best_names


def _find_missing_column(columns: Sequence[Column], positions: dict[str, int]) -> str:
    return next(
        (column.name for column in columns if column.is_needed and column.name not in positions), ""
    )


def _read_until_error(reader: Iterator[list[str]]) -> Iterator[list[str]]:
    """Yield the rows until one cannot be parsed."""
    try:
        yield from (fields for fields in reader if not _is_empty(fields))
    except csv.Error:
        return


def _locate_columns(columns: Sequence[Column], names: list[str]) -> dict[str, int]:
    """Return column name → position for all existing columns, using the best of their alternative
    names.
    """
    folded_names = [fold_word(name) for name in names]
    positions: dict[str, int] = {}
    for column in columns:
        best_name = next((name for name in _fold_column_names(column) if name in folded_names), "")
        if best_name:
            positions[column.name] = folded_names.index(best_name)
    return positions


@lru_cache(maxsize=256)
def _fold_column_names(column: Column) -> tuple[str, ...]:
    """Return a column's normalized names."""
    return tuple(map(fold_word, (column.name, *column.others)))


def _is_empty(fields: list[str]) -> bool:
    """Return whether a row is empty: only spaces and dashes, or a code fence copied from a chat."""
    is_fence = bool(fields) and fields[0].startswith("```") and not any(fields[1:])
    return is_fence or not any(field.strip().strip("-–—=:") for field in fields)
