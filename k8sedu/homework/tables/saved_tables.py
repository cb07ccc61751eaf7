"""Read tables in any format in which people save them. To write tables, use `written_tables`.

The result is always `Table` rows. A guess, such as the code page of a plain CSV, is returned as a
note for the user.

Left out: .numbers files, which Apple Numbers can export as .xlsx.
"""

import io
import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.tables.named_encoding import NAMED_PAGE
from k8sedu.homework.tables.workbooks import PAGE, XLS_SIGNATURE, read_workbook
from k8sedu.homework.tables.written_tables import (
    as_id,
    as_text,
    as_written,
    escape_formula,
    set_aside,
    write_table,
)
from k8sedu.host.files import MAX_FILE_BYTES
from k8sedu.text.csv_tables import Column
from k8sedu.text.decoding import (
    UNICODE,
    TextInputError,
    decode_as,
    describe_guess,
    encoding_of,
    is_utf8,
    reject_non_text,
)

__all__ = [
    "Saved",
    "as_id",
    "read_for_copy",
    "as_text",
    "as_written",
    "escape_formula",
    "read_saved",
    "set_aside",
    "write_table",
]

WORKBOOK = b"PK\x03\x04"
"""The first bytes of an .xlsx or .ods file."""
FLAT = re.compile(rb"<\?xml[^>]*>\s*<office:document\b")
"""Matches the beginning of an .fods file, LibreOffice's uncompressed format."""
FOREIGN = {
    re.compile(rb"(?:\xef\xbb\xbf)?\s*<\?xml\b"): "an XML file that only spreadsheets can read",
    re.compile(rb"ID;P[^\n]*\n[A-Z];[A-Z]"): "a table in an old format (SYLK)",
}
"""The beginnings of files that are rejected → what these files are."""
NAME_IT = "name its encoding with --encoding"


class Saved(NamedTuple):
    """The text of a table as CSV, with notes on any guesses."""

    text: str
    notes: tuple[str, ...] = ()

    @property
    def lines(self) -> io.StringIO:
        """Return the lines of the text, with their line breaks."""
        return io.StringIO(self.text, newline="\n")


def read_saved(path: Path, columns: Sequence[Column]) -> Saved:
    """Return the table in a file; for a workbook, the sheet with the most matching columns.

    Raises:
        TextInputError: the file is neither a text nor a readable workbook, or no code page fits.
        OSError: the file cannot be read.
    """
    data = path.read_bytes()[:MAX_FILE_BYTES]
    if _is_workbook(data):
        sheet = read_workbook(path, columns)
        return Saved(sheet.text, sheet.notes)
    return _read_text(data, path.name)


def read_for_copy(path: Path) -> bytes:
    """Return the content for a copy of a table that later commands read without `--encoding`."""
    data = path.read_bytes()
    if not NAMED_PAGE.get() or _is_workbook(data) or _choose_encoding(data) in UNICODE:
        return data
    return decode_as(data, NAMED_PAGE.get(), path.name).encode("utf-8-sig")


def _is_workbook(data: bytes) -> bool:
    return bool(data.startswith((WORKBOOK, XLS_SIGNATURE)) or FLAT.match(data) or PAGE.match(data))


def _read_text(data: bytes, name: str) -> Saved:
    """Decode a table in the code page of `--encoding` (`NAMED_PAGE`), in Unicode, or by a guess."""
    for pattern, description in FOREIGN.items():
        if pattern.match(data):
            raise TextInputError(
                f"{name} is {description}; open it in a spreadsheet and save it as .xlsx"
            )
    reject_non_text(data, name)
    encoding = _choose_encoding(data)
    try:
        text = decode_as(data, encoding, name)
    except TextInputError as error:
        raise TextInputError(f"{error}, or {NAME_IT}") from None
    if encoding in UNICODE or NAMED_PAGE.get():
        return Saved(text)
    advice = f"if they look wrong, save it as “CSV UTF-8”, or {NAME_IT}"
    return Saved(text, (f"{describe_guess(text, encoding, name)}; {advice}",))


def _choose_encoding(data: bytes) -> str:
    """Return the encoding of a table. A command may read several, and `--encoding` is meant for
    those that are not in Unicode.
    """
    detected = encoding_of(data)
    is_unicode = is_utf8(data) if detected == "utf-8" else detected in UNICODE
    return detected if is_unicode else NAMED_PAGE.get() or detected
