"""Write tables that a spreadsheet shows unchanged, without converting text.

Source: Microsoft, "Opening CSV UTF-8 files correctly in Excel".
"""

import csv
import io
import re
from itertools import count
from pathlib import Path
from typing import Any

from k8sedu.host.files import is_stream
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.outputs.private import write_private
from k8sedu.text.decoding import TextInputError

_FORMULA = re.compile(r"\s*[=+\-@＝＋－＠]\s*\S|[\t\r]")
"""Matches the start of a cell that a spreadsheet may run, such as `=1+1` or `@SUM(A1)`."""
_PLAIN_NUMBER = re.compile(r"-?(?:0|[1-9]\d{0,13})(?:\.\d+)?")
"""Matches a number that a spreadsheet keeps unchanged. Longer numbers lose digits, and others lose
their leading zeros.
"""
TEXTS = re.compile(r"(?i)student|.*name|email|comment|answer")
"""Matches the columns that contain text, even if it consists only of digits."""
_CONTROL_CHARACTERS = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]")
"""Matches characters that no workbook can contain."""
_MONTH = r"(?:jan|feb|m[aä]r|apr|ma[yi]|jun|jul|aug|sep|o[ck]t|nov|de[cz])[a-zä]*"
_NUMBER_OR_DATE = re.compile(
    rf"\s*(?:\d[\d\s.,:/%eE+-]*|\d*[\s.-]*{_MONTH}[\s.,-]*\d+|\d+[\s.-]*{_MONTH}|true|false)\s*",
    re.IGNORECASE,
)


def write_table(path: Path, text: str, *, is_for_people: bool = False) -> None:
    """Write a CSV file that a spreadsheet shows unchanged. Excel recognizes UTF-8 only by a
    byte-order mark.

    A table for people always has a byte-order mark. Other tables have one only if they contain
    non-ASCII characters, because programs read them, too. If the path ends in .xlsx, the file is a
    workbook, which keeps leading zeros.
    """
    write_private(path, encode_table(path, text, is_for_people=is_for_people))


def encode_table(path: Path, text: str, *, is_for_people: bool = False) -> bytes:
    """Return the bytes that `write_table` writes."""
    if path.suffix.lower() == ".xlsx":
        return _build_workbook(text)
    return text.encode("utf-8-sig" if is_for_people or not text.isascii() else "utf-8")


def _build_workbook(text: str) -> bytes:
    """Return the table as an Excel workbook, with numbers as numbers and every other cell as
    text.
    """
    try:
        import openpyxl
    except ImportError:
        raise TextInputError(
            f"writing a workbook needs a package: {install_hint_for_extra('homework')}; or use a .csv file"
        ) from None
    book = openpyxl.Workbook()
    sheet = book.active
    header, *rows = csv.reader(io.StringIO(text))
    for row_number, row in enumerate([header, *rows], 1):
        for column, (name, value) in enumerate(zip(header, row, strict=True), 1):
            cell = sheet.cell(row_number, column)
            content = as_written(value)
            if _PLAIN_NUMBER.fullmatch(content) and not TEXTS.fullmatch(name):
                cell.value = float(content)
            else:
                cell.value = _CONTROL_CHARACTERS.sub("", content)
                cell.data_type = "s"
                # Both "s" and "@" mean text: the first for this value, the second for later edits.
                cell.number_format = "@"
    sheet.freeze_panes = "A2"
    buffer = io.BytesIO()
    book.save(buffer)
    return buffer.getvalue()


def set_aside(path: Path, content: str) -> Path | None:
    """Rename a file whose content differs from what will be written. Return its new name, or None
    if there is no content to keep.
    """
    if is_stream(path) or not path.exists():
        return None
    if path.read_bytes().removeprefix(b"\xef\xbb\xbf") in (b"", content.encode()):
        return None
    candidates = (path.with_suffix(f".{number}{path.suffix}") for number in count(1))
    backup = next(candidate for candidate in candidates if not candidate.exists())
    return path.replace(backup)


def escape_formula(cell: Any) -> Any:
    """Return the text in a form that no spreadsheet reads as a formula, even if it begins with
    spaces or full-width characters.

    >>> (
    ...     escape_formula("=HYPERLINK(...)"),
    ...     escape_formula(" =1+1"),
    ...     escape_formula("-"),
    ...     escape_formula(-3),
    ... )
    ("'=HYPERLINK(...)", "' =1+1", '-', -3)
    """
    return f"'{cell}" if isinstance(cell, str) and _FORMULA.match(cell) else cell


def as_text(cell: str) -> str:
    """Return the text in a form that a spreadsheet does not read as a formula, a number or a date.
    In Germany, 2.5 is the second of May.

    >>> as_text("2.5"), as_text("3-4"), as_text("0012"), as_text("Mar 5"), as_text("three")
    ("'2.5", "'3-4", "'0012", "'Mar 5", 'three')
    """
    return f"'{cell}" if _NUMBER_OR_DATE.fullmatch(cell) else str(escape_formula(cell))


def as_id(name: str) -> str:
    """Return a student's id in a form that a spreadsheet keeps. Ids that consist of digits are not
    protected, because programs read them, and a spreadsheet can only remove their leading zeros.

    >>> as_id("00123456"), as_id("mar5"), as_id("ada01")
    ('00123456', "'mar5", 'ada01')
    """
    return name if name.isdecimal() else as_text(name)


def as_written(cell: str) -> str:
    """Return the text of a cell without the apostrophe added by `escape_formula` or `as_text`.

    >>> as_written("'=1"), as_written("'2.5"), as_written("'tis well said")
    ('=1', '2.5', "'tis well said")
    """
    return cell[1:] if cell.startswith("'") and as_text(cell[1:]) == cell else cell
