"""Read workbooks as a spreadsheet shows them (`cells`), and choose the right sheet.

Each format has its reader: openpyxl for .xlsx, xlrd for .xls, `opendocument` for .ods and
python-calamine for the rest.

Left out: .numbers files, which Apple Numbers can export as .xlsx.
"""

import csv
import io
import re
import zipfile
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.homework.tables import opendocument, web_tables
from k8sedu.homework.tables.cells import Grid, format_cell
from k8sedu.homework.tables.headers import add_header_aliases
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.language import inflect, plural
from k8sedu.text.csv_tables import Column, count_matching_columns
from k8sedu.text.decoding import TextInputError

XLS_SIGNATURE = b"\xd0\xcf\x11\xe0"
"""The first bytes of an .xls file."""
PAGE = re.compile(
    rb"(?:\xef\xbb\xbf)?\s*(?:<\?xml[^>]*>\s*)?<(?:!doctype html|!--|html|head|meta|style|table)\b",
    re.IGNORECASE,
)
"""Matches the beginning of a web page that contains a table."""


LOCKED = "protected by a password"
NON_WORKBOOK_PARTS = {
    "word/document.xml": "a text document",
    "Index/Document.iwa": "an Apple Numbers file",
    "ppt/presentation.xml": "a presentation",
}
"""Files that occur only in archives that are not workbooks → what these archives are."""


class Sheet(NamedTuple):
    """A sheet of a workbook as CSV."""

    name: str
    text: str
    is_hidden: bool = False
    notes: tuple[str, ...] = ()
    """Notes for the person who uses the table."""


def read_workbook(path: Path, columns: Sequence[Column]) -> Sheet:
    """Return the sheet with the most matching columns.

    Raises:
        TextInputError: no reader is installed, the file is not a workbook, or several sheets match.
    """
    sheets = _read_sheets(path)
    needed = [column for column in columns if column.is_needed]
    matching = [sheet for sheet in sheets if _count_columns(sheet, needed) == len(needed)]
    visible = [sheet for sheet in matching if not sheet.is_hidden] or matching
    # Of several sheets with the same content, the first one is kept.
    by_text = {sheet.text: sheet for sheet in reversed(visible)}
    distinct = list(reversed(by_text.values()))
    if not sheets:
        raise TextInputError(
            f"{path.name} contains no table; a portal may send a page like this if you are not"
            " logged in"
        )
    if not distinct:
        # No sheet has all needed columns. The closest one gives the caller the clearest error.
        return max(sheets, key=lambda sheet: _count_columns(sheet, columns))
    best, *rejected = sorted(distinct, key=lambda sheet: -_count_columns(sheet, columns))
    if not rejected:
        return best
    names = ", ".join(repr(sheet.name) for sheet in rejected)
    if _count_columns(rejected[0], columns) == _count_columns(best, columns):
        problem = f"{path.name} has such a table on the sheet {best.name!r} and on {names}"
        raise TextInputError(
            f"{problem}; hide the others, or save the right one as a separate file"
        )
    return best._replace(
        notes=(*best.notes, f"{path.name}: the sheet {best.name!r} was read, not {names}")
    )


def _count_columns(sheet: Sheet, columns: Sequence[Column]) -> int:
    return count_matching_columns(io.StringIO(sheet.text), add_header_aliases(columns, sheet.text))


def _read_sheets(path: Path) -> list[Sheet]:
    data = path.read_bytes()
    advice = "expected an .xlsx, .ods or .xls; save it as one, or as “CSV UTF-8”"
    try:
        kind = _name_unreadable_kind(data)
        sheets = [] if kind else [_as_sheet(grid, path.name) for grid in _read_grids(data)]
    except ImportError:
        remedy = (
            f"save it as “CSV UTF-8”, or install its reader: {install_hint_for_extra('homework')}"
        )
        raise TextInputError(f"{path.name} is a workbook; {remedy}") from None
    except Exception as error:  # the libraries raise many kinds of errors
        raise TextInputError(
            f"{path.name} is not a readable workbook ({type(error).__name__}), {advice}"
        ) from None
    if kind:
        raise TextInputError(f"{path.name} is {kind}, {advice}")
    return sheets


def _name_unreadable_kind(data: bytes) -> str:
    """Return what kind of file this is if no reader can open it, or an empty string for a
    workbook.
    """
    if data.startswith(XLS_SIGNATURE) and "EncryptedPackage".encode("utf-16-le") in data:
        return LOCKED
    if not zipfile.is_zipfile(io.BytesIO(data)):
        return ""
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        parts = archive.namelist()
        manifest = "META-INF/manifest.xml"
        if manifest in parts and b"encryption-data" in archive.read(manifest):
            return LOCKED
    for part in parts:
        if part in NON_WORKBOOK_PARTS:
            return NON_WORKBOOK_PARTS[part]
    is_workbook = "content.xml" in parts or any(part.startswith("xl/") for part in parts)
    return "" if is_workbook else "an archive"


def _read_grids(data: bytes) -> Iterable[Grid]:
    """Return the sheets of any workbook, or the tables of a web page that was saved as one."""
    if PAGE.match(data):
        return web_tables.grids(data)
    if not zipfile.is_zipfile(io.BytesIO(data)):
        return _read_xls(data) if data.startswith(XLS_SIGNATURE) else opendocument.grids(data)
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        parts = archive.namelist()
        has_formulas = any(
            b"<f" in archive.read(part) for part in parts if part.startswith("xl/worksheets/")
        )
    if "xl/workbook.xml" in parts:
        return _read_xlsx(data, has_formulas=has_formulas)
    return opendocument.grids(data) if "content.xml" in parts else _read_xlsb(data)


def _read_xlsx(data: bytes, *, has_formulas: bool) -> Iterator[Grid]:
    """Return the sheets of an .xlsx file. If a program wrote its formulas, they have no results
    until a spreadsheet opens the file and saves it.
    """
    import openpyxl
    from openpyxl.utils.escape import unescape

    book = openpyxl.load_workbook(io.BytesIO(data), data_only=True)
    if not book.worksheets:
        data = _convert_strict_xlsx(data)
        book = openpyxl.load_workbook(io.BytesIO(data), data_only=True)
    # openpyxl loads either the results or the formulas. It counts rows and columns from 1.
    formula_book = openpyxl.load_workbook(io.BytesIO(data)) if has_formulas else book
    for sheet in book.worksheets:
        rows = [
            [unescape(format_cell(cell.value, str(cell.number_format))) for cell in row]
            for row in sheet.iter_rows()
        ]
        unsolved = ""
        formula_cells = (
            cell
            for row in formula_book[sheet.title].iter_rows()
            for cell in row
            if cell.data_type == "f"
        )
        for cell in formula_cells:
            if sheet[cell.coordinate].value is None:
                rows[cell.row - 1][cell.column - 1] = str(getattr(cell.value, "text", cell.value))
                unsolved = unsolved or cell.coordinate
        hidden = [number - 1 for number, row in sheet.row_dimensions.items() if row.hidden]
        merged = [
            (cell_range.min_row - 1, cell_range.max_row, cell_range.min_col - 1)
            for cell_range in sheet.merged_cells.ranges
            if cell_range.min_col == cell_range.max_col
        ]
        yield Grid(
            name=sheet.title,
            rows=rows,
            is_hidden=sheet.sheet_state != "visible",
            hidden_rows=hidden,
            merged=merged,
            unsolved=unsolved,
        )


def _convert_strict_xlsx(data: bytes) -> bytes:
    """Convert a “Strict Open XML Spreadsheet”, which Excel can save, to the usual format, because
    the reader knows only the names of that format.
    """
    names = {
        b"http://purl.oclc.org/ooxml/spreadsheetml/main": (
            b"http://schemas.openxmlformats.org/spreadsheetml/2006/main"
        ),
        b"http://purl.oclc.org/ooxml/officeDocument/relationships": (
            b"http://schemas.openxmlformats.org/officeDocument/2006/relationships"
        ),
    }
    buffer = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(data)) as old, zipfile.ZipFile(buffer, "w") as new:
        for part in old.namelist():
            content = old.read(part)
            for strict_name, usual_name in names.items():
                content = content.replace(strict_name, usual_name)
            new.writestr(part, content)
    return buffer.getvalue()


def _read_xls(data: bytes) -> Iterator[Grid]:
    """Return the sheets of an .xls file."""
    import xlrd

    book = xlrd.open_workbook(file_contents=data, formatting_info=True, logfile=io.StringIO())
    for sheet in book.sheets():
        rows = [
            [_format_xls_cell(cell, book) for cell in sheet.row(number)]
            for number in range(sheet.nrows)
        ]
        hidden = [number for number, row in sheet.rowinfo_map.items() if row.hidden]
        merged = [
            (first, end, column)
            for first, end, column, end_column in sheet.merged_cells
            if end_column == column + 1
        ]
        yield Grid(
            sheet.name, rows, is_hidden=sheet.visibility != 0, hidden_rows=hidden, merged=merged
        )


def _format_xls_cell(cell: Any, book: Any) -> str:
    import xlrd

    if cell.ctype == xlrd.XL_CELL_DATE:
        return format_cell(xlrd.xldate_as_datetime(cell.value, book.datemode))
    if cell.ctype == xlrd.XL_CELL_ERROR:
        return str(xlrd.error_text_from_code.get(cell.value, "#N/A"))
    if cell.ctype == xlrd.XL_CELL_BOOLEAN:
        return str(bool(cell.value))
    format_key = book.xf_list[cell.xf_index].format_key
    return format_cell(cell.value, str(book.format_map[format_key].format_str))


def _read_xlsb(data: bytes) -> Iterator[Grid]:
    """Return the sheets of an .xlsb file, whose reader does not return formats."""
    import python_calamine

    book = python_calamine.load_workbook(io.BytesIO(data))
    for sheet in book.sheets_metadata:
        rows = book.get_sheet_by_name(sheet.name).to_python()
        yield Grid(
            sheet.name,
            [[format_cell(value) for value in row] for row in rows],
            is_hidden="Visible" not in str(sheet.visible),
        )


def _as_sheet(grid: Grid, file: str) -> Sheet:
    rows = [list(row) for row in grid.rows]
    for first, end, column in grid.merged:  # one cell next to several rows applies to each of them
        for index in range(first + 1, min(end, len(rows))):
            missing_cells = column + 1 - len(rows[index])
            rows[index] += [""] * missing_cells
            rows[index][column] = rows[first][column]
    hidden_count = sum(any(rows[number]) for number in grid.hidden_rows if number < len(rows))
    notes = []
    if hidden_count:
        were = inflect(hidden_count, "was", "were")
        notes.append(
            f"{file}: {plural(hidden_count, 'hidden row')} of the sheet {grid.name!r} {were} read, too"
        )
    if grid.unsolved:
        problem = (
            f"{file}: the formula in {grid.unsolved} of the sheet {grid.name!r} has no result yet"
        )
        notes.append(f"{problem}; open it in a spreadsheet and save it again")
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows(rows)
    return Sheet(grid.name, text.getvalue(), grid.is_hidden, tuple(notes))
