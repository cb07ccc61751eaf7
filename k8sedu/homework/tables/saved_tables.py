"""Read tables in any format in which people save them. To write tables, use `written_tables`.

The result is always `Table` rows. A guess, such as the code page of a plain CSV, is returned as a
note for the user.

Left out: .numbers files, which Apple Numbers can export as .xlsx.
"""

import codecs
import io
import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.homework.tables.readings import (
    example,
    find_best_readings,
    find_cjk_code_page,
    find_differing_word,
    is_accidental_utf8,
    is_mixed,
    repair_double_encoding,
)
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
from k8sedu.text.code_pages import NAMED_PAGE, PAGES, NoDetectorError, Reading
from k8sedu.text.csv_tables import Column
from k8sedu.text.decoding import TextInputError, decode, encoding_of, reject_non_text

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
BYTE_ORDER_MARKS = (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
"""Byte-order marks, which identify the encoding of a text."""
FOREIGN = {
    re.compile(rb"(?:\xef\xbb\xbf)?\s*<\?xml\b"): "an XML file that only spreadsheets can read",
    re.compile(rb"ID;P[^\n]*\n[A-Z];[A-Z]"): "a table in an old format (SYLK)",
}
"""The beginnings of files that are rejected → what these files are."""
NAME_IT = "name its encoding with --encoding"
OR_NAME_IT = f"save it as “CSV UTF-8”, or {NAME_IT}"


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
        saved = Saved(sheet.text, sheet.notes)
    else:
        saved = _read_text(data, path.name, columns)
    repaired = repair_double_encoding(saved.text)
    if repaired == saved.text:
        return saved
    problem = f"{path.name} was opened with the wrong encoding and then saved"
    return Saved(
        repaired,
        (*saved.notes, f"{problem}; words such as {example(repaired)!r} have been repaired"),
    )


def read_for_copy(path: Path) -> bytes:
    """Return the content for a copy of a table that later commands read without `--encoding`."""
    data = path.read_bytes()
    page = "" if _is_workbook(data) else _named_page(data)
    return _decode_as(data, page, path.name).encode("utf-8-sig") if page else data


def _is_workbook(data: bytes) -> bool:
    return bool(data.startswith((WORKBOOK, XLS_SIGNATURE)) or FLAT.match(data) or PAGE.match(data))


def _read_text(data: bytes, name: str, columns: Sequence[Column]) -> Saved:
    """Decode a table in the code page of `--encoding` (`NAMED_PAGE`), in Unicode, or by a guess."""
    for pattern, description in FOREIGN.items():
        if pattern.match(data):
            raise TextInputError(
                f"{name} is {description}; open it in a spreadsheet and save it as .xlsx"
            )
    reject_non_text(data, name)
    if page := _named_page(data):
        return Saved(_decode_as(data, page, name))
    try:
        text = decode(data, name)
    except TextInputError as error:
        # Do not guess if the user or the file has named an encoding. Zero bytes suggest UTF-16.
        if NAMED_PAGE.get() or data.startswith(BYTE_ORDER_MARKS) or b"\0" in data:
            raise
        if is_mixed(data) or not (candidates := _detect_readings(data, name, columns)):
            raise TextInputError(f"{error}, or {NAME_IT}") from None
        return _decode_best_guess(data, name, candidates)
    if NAMED_PAGE.get() or encoding_of(data) != "utf-8" or not is_accidental_utf8(text, data):
        return Saved(text)
    return _decode_with_note(data, name, find_cjk_code_page(data))


def _detect_readings(data: bytes, name: str, columns: Sequence[Column]) -> list[Reading]:
    try:
        return find_best_readings(data, columns)
    except NoDetectorError:
        raise NoDetectorError.about(name, f"save it as “CSV UTF-8”, {NAME_IT}") from None


def _named_page(data: bytes) -> str:
    """Return the code page that the user named, unless the text is in Unicode. A command may read
    several tables, and the option is meant for those that need it.
    """
    page = NAMED_PAGE.get()
    if not page or page == "utf-8" or encoding_of(data) != "utf-8":
        return ""
    try:
        return page if is_accidental_utf8(data.decode(), data) else ""
    except UnicodeDecodeError:
        return page


def _decode_as(data: bytes, page: str, name: str) -> str:
    try:
        text = data.decode(page)
    except UnicodeError as error:
        line = data.count(b"\n", 0, getattr(error, "start", 0)) + 1
        raise TextInputError(
            f"{name}, line {line}: the text is not in {PAGES.get(page, page)}; {OR_NAME_IT}"
        ) from None
    # Windows-1258 writes Vietnamese tones as separate characters.
    return decode(normalize("NFC", text).encode(), name)


def _decode_best_guess(data: bytes, name: str, candidates: Sequence[Reading]) -> Saved:
    """Return a table in the best of its readings, unless another one changes whole names."""
    best, *alternatives = candidates
    for alternative in alternatives:
        best_word, other_word = find_differing_word(best, alternative)
        letters = set(filter(str.isalpha, best_word))
        if letters and letters.isdisjoint(other_word):
            raise TextInputError(
                f"{name} is not in UTF-8, and its encoding is ambiguous: add --encoding {best.page}"
                f" if it has the word {best_word!r}, or --encoding {alternative.page} if it has {other_word!r}, or"
                " save it as “CSV UTF-8”"
            )
    if not alternatives:
        return _decode_with_note(data, name, best.page)
    best_word, other_word = find_differing_word(best, alternatives[0])
    page = alternatives[0].page
    caveat = f"; {best_word!r} could also be {other_word!r}, in {PAGES.get(page, page)} (--encoding {page})"
    return _decode_with_note(data, name, best.page, caveat)


def _decode_with_note(data: bytes, name: str, page: str, caveat: str = "") -> Saved:
    text = _decode_as(data, page, name)
    sample = example(text.partition("\n")[2]) or example(text)  # a name says more than a header
    guess = f"{name} is not in UTF-8 and was read as {PAGES.get(page, page)}, with words such as"
    return Saved(text, (f"{guess} {sample!r}{caveat}; if they look wrong, {OR_NAME_IT}",))
