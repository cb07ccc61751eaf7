"""Convert cells to the text that a spreadsheet shows, with leading zeros, separators within
numbers, and readable dates.

>>> (
...     format_cell(123456, "00000000"),
...     format_cell(20260012, '0000"-"0000'),
...     format_cell(0.5, "0%"),
...     format_cell(202612345678901234),
... )
('00123456', '2026-0012', '50%', '2.02612345678901E+17')

Source: Microsoft, "Keeping leading zeros and large numbers": a format such as 00000000 shows zeros
that the value does not have, and no number keeps more than 15 digits.
Left out: formats with conditions.
"""

import re
from collections.abc import Sequence
from datetime import datetime
from typing import Any, NamedTuple

MAX_DIGITS = 15
_FORMAT = re.compile(r'(?:"[^"]*"|\\.|[0 ()-])+')
"""A number format that shows all digits."""
_PART = re.compile(r'"([^"]*)"|\\(.)|0')
"""One part of such a format: a quoted text, an escaped character, or a digit."""


_IGNORED_PARTS = re.compile(r"\[[^\]]*\]|_.|\*.|#(?=0)")
"""Parts of a format that are ignored: colors, languages, spaces of a certain width, and optional
digits.
"""


class Grid(NamedTuple):
    """A sheet whose cells contain the same text that a spreadsheet displays."""

    name: str
    rows: Sequence[list[str]]
    is_hidden: bool = False
    hidden_rows: Sequence[int] = ()
    merged: Sequence[tuple[int, int, int]] = ()
    """Cells that span several rows: the first row, the row after the last, and the column."""
    unsolved: str = ""
    """The first formula without a result."""


def format_cell(value: Any, number_format: str = "") -> str:
    """Return the text that a spreadsheet shows for a cell."""
    if isinstance(value, datetime):
        return (
            value.isoformat(sep=" ")
            if value.time() != datetime.min.time()
            else value.date().isoformat()
        )
    if isinstance(value, float):
        value = float(f"{value:.{MAX_DIGITS}g}")  # 0.1 + 0.2 is 0.3 in a spreadsheet
    if isinstance(value, int | float) and number_format.endswith("%"):
        return f"{value * 100:g}%"
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    if isinstance(value, int) and not isinstance(value, bool):
        return (
            f"{value:.{MAX_DIGITS - 1}E}"
            if abs(value) >= 10**MAX_DIGITS
            else _apply_number_format(value, number_format)
        )
    return "" if value is None else str(value)


def _apply_number_format(number: int, number_format: str) -> str:
    """Return a number with the zeros and separators of its format.

    >>> (
    ...     _apply_number_format(1234, "[$-409]00000000"),
    ...     _apply_number_format(1234, "00000000_);[Red]-00000000"),
    ...     _apply_number_format(1234, "#,##0"),
    ... )
    ('00001234', '00001234', '1234')
    """
    # The sections after a semicolon are for negative numbers, zero and text.
    number_format = _IGNORED_PARTS.sub("", number_format.partition(";")[0])
    zero_count = sum(part[0] == "0" for part in _PART.finditer(number_format))
    if not zero_count or number < 0 or not _FORMAT.fullmatch(number_format):
        return str(number)
    digits = str(number).zfill(zero_count)
    # If there are more digits than zeros in the format, the first zero takes the surplus.
    leading_count = len(digits) - zero_count + 1
    digit_groups = iter((digits[:leading_count], *digits[leading_count:]))

    def fill_in(part: re.Match[str]) -> str:
        if part[0] == "0":
            return next(digit_groups)
        quoted, escaped = part.groups()
        return quoted or escaped or ""

    return _PART.sub(fill_in, number_format)
