"""The result of a reader: a workload, and every invalid row with its position.

Traces with millions of rows contain bad ones. A reader that stops at the first one is useless, and
a reader that drops them silently is worse, because its numbers look right. So bad rows are skipped,
counted, and kept with file, line and column for you to check.

Left out: guesses at what a bad row meant.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import inflect
from k8sedu.text.csv_tables import CellError
from k8sedu.workload.jobs import Job, Machine, Workload

BadValueError = CellError
"""A value that is not valid; the reader turns it into a `BadRow`."""


class ReadingError(K8sEduError, ValueError):
    """Raised for a file that does not have the expected format: a column or table is missing, or it
    is not text.
    """


class BadRow(NamedTuple):
    """A row that was skipped. `column` is the name of a field, or its number if it has no name."""

    file: str
    line: int
    column: str
    met: str
    """What the field contains."""
    expected: str

    def __str__(self) -> str:
        """Return the error message.

        >>> print(BadRow("pods.csv", 7, "cpu_milli", "'abc'", "a whole number"))
        pods.csv, line 7, column cpu_milli: got 'abc', expected a whole number
        """
        return (
            f"{self.file}, line {self.line}, column {self.column}: got {self.met}, expected"
            f" {self.expected}"
        )


class Reading(NamedTuple):
    """The workload in one or more files.

    `rows` is the number of rows read, including bad ones. `faults` are lines such as "at 9000 crash
    m2", from formats that have them. `notes` lists what the reader assumed or skipped on purpose.
    """

    workload: Workload
    rows: int
    bad: tuple[BadRow, ...] = ()
    faults: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()

    def told(self, *, at_most: int = 10) -> list[str]:
        """Return a report of the bad rows: their number, and the first ones in full."""
        if not self.bad:
            return []
        were = inflect(len(self.bad), "was", "were")
        first = f"; the first {at_most}" if len(self.bad) > at_most else ""
        return [
            f"{len(self.bad)} of {self.rows} rows {were} skipped{first}:",
            *(str(row) for row in self.bad[:at_most]),
        ]


class RowCollector:
    """Converts rows, and collects those that are not valid.

    >>> collector = RowCollector()
    >>> rows = [(2, {"n": "5"}), (3, {"n": "x"})]
    >>> collector.convert_rows("a.csv", rows, lambda row: read_integer(row, "n"))
    [5]
    >>> collector.rows, [str(row) for row in collector.bad]
    (2, ["a.csv, line 3, column n: got 'x', expected a whole number of 0 or more"])
    """

    def __init__(self) -> None:
        self.rows = 0
        self.bad: list[BadRow] = []

    def convert_rows(
        self, file: str, rows: Iterable[tuple[int, Any]], convert: Callable[[Any], Any]
    ) -> list[Any]:
        """Convert each row with `convert`, and drop results that are None. A row that already is a
        `BadValueError` counts as bad.
        """
        items = []
        for line, row in rows:
            self.rows += 1
            try:
                if isinstance(row, BadValueError):
                    raise row
                item = convert(row)
            except BadValueError as error:
                self.bad.append(BadRow(file, line, error.column, error.met, error.expected))
            else:
                items.append(item)
        return [item for item in items if item is not None]

    def reading(self, machines: list[Machine], jobs: list[Job], **more: Any) -> Reading:
        """Return the result.

        Raises:
            ReadingError: no machine is valid; the message names the first bad row.
        """
        if not machines and self.bad:
            raise ReadingError(f"{self.bad[0]}; no row is a valid machine")
        return Reading(Workload.of(machines, jobs), self.rows, tuple(self.bad), **more)


class UniqueNames:
    """Rejects names that are empty or were already used."""

    def __init__(self, column: str) -> None:
        self.column = column
        self.seen: dict[str, None] = {}

    def __call__(self, name: str) -> str:
        """Return the name if no earlier row has used it.

        Raises:
            BadValueError: the name is empty or was already used.
        """
        if not name:
            raise BadValueError(self.column, "nothing", "a name")
        if name in self.seen:
            raise BadValueError(self.column, f"{name!r} again", "a unique name")
        self.seen[name] = None
        return name


# -- values ----------------------------------------------------------------------------------------


def read_integer(
    row: Mapping[str, Any], column: str, *, minimum: int = 0, empty: int | None = None
) -> int:
    """Return a whole number from a row; `empty` is the value of an empty field.

    Raises:
        BadValueError: the value is not a whole number, or is too small.
    """
    value = row.get(column)
    # Both limits on the length keep `int` away from huge strings, which are slow or raise an error.
    if (
        isinstance(value, str)
        and value.isdigit()
        and value.isascii()
        and len(value) < 19
        and int(value) >= minimum
    ):
        return int(value)  # the most frequent case, millions of times
    if empty is not None and value in ("", None):
        return empty
    expected = f"a whole number of {minimum} or more"
    if isinstance(value, bool) or not isinstance(value, int | float | str) or len(str(value)) > 40:
        raise BadValueError(column, format_bad_value(value), expected)
    # pandas converts a column to floats if one value is missing.
    text = str(value).strip().removesuffix(".0")
    digits = text.removeprefix("-")
    if not digits.isascii() or not digits.isdigit() or int(text) < minimum:
        raise BadValueError(column, format_bad_value(value), expected)
    return int(text)


def read_number(row: Mapping[str, Any], column: str, *, maximum: float | None = None) -> float:
    """Return a non-negative number from a row.

    Raises:
        BadValueError: the value is not a number, is negative, or is above `maximum`.
    """
    value = row.get(column)
    expected = "a number of 0 or more" if maximum is None else f"a number from 0 to {maximum:g}"
    try:
        number = (
            float(value)
            if isinstance(value, int | float | str) and not isinstance(value, bool)
            else float("nan")
        )
    except ValueError:
        number = float("nan")
    # NaN fails every comparison, so this also rejects all that is not a number.
    if not 0 <= number <= (maximum if maximum is not None else 1e18):
        raise BadValueError(column, format_bad_value(value), expected)
    return number


def format_bad_value(value: Any) -> str:
    """Format a value for error messages: short, and quoted if it is a string."""
    if value is None:
        return "nothing"
    text = repr(value)
    # The last character is kept because it closes the quote or the bracket.
    return text if len(text) <= 60 else text[:57] + "…" + text[-1]
