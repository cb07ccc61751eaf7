"""Read the sheets of an .ods file, LibreOffice's own format. Each cell contains the text that it
displays, so leading zeros are kept.

Source: OpenDocument 1.3, part 3, section 9 (tables).
Left out: tables within cells.
"""

import io
import re
import zipfile
from collections.abc import Iterable, Iterator
from itertools import repeat
from xml.etree import ElementTree as ET

from k8sedu.homework.tables.cells import Grid, format_cell

OFFICE, TABLE, TEXT, STYLE = (
    f"{{urn:oasis:names:tc:opendocument:xmlns:{name}:1.0}}"
    for name in ("office", "table", "text", "style")
)
MAX_CELLS = 2_000_000
"""Maximum number of cells, because a short file can repeat a cell any number of times."""
_GROUPED = re.compile(r"\d{1,3}(?:[.,'’\s]\d{3})+")
"""Matches a number with thousands separators, such as 20,261,234."""


def grids(data: bytes) -> Iterator[Grid]:
    """Return the sheets of an .ods file, or of an .fods file, which has the same format without
    compression.

    Raises:
        ValueError: the file has far more cells than a table of students needs.
    """
    if zipfile.is_zipfile(io.BytesIO(data)):
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            data = archive.read("content.xml")
    document = ET.fromstring(data)
    styles = document.iter(f"{STYLE}style")
    hidden_styles = {style.get(f"{STYLE}name") for style in styles if _hides_table(style)}
    for table in document.iter(f"{TABLE}table"):
        yield _read_sheet(table, is_hidden=table.get(f"{TABLE}style-name") in hidden_styles)


def _hides_table(style: ET.Element) -> bool:
    all_properties = style.iter(f"{STYLE}table-properties")
    return any(properties.get(f"{TABLE}display") == "false" for properties in all_properties)


def _is_cell(element: ET.Element) -> bool:
    """Return True for a `table-cell` or a `covered-table-cell`."""
    return element.tag.startswith(TABLE) and element.tag.endswith("table-cell")


def _read_sheet(table: ET.Element, *, is_hidden: bool) -> Grid:
    rows: list[list[str]] = []
    hidden_rows: list[int] = []
    merged: list[tuple[int, int, int]] = []
    cells_left = MAX_CELLS
    for row in _expand_repeats(table.iter(f"{TABLE}table-row"), "rows"):
        cells = list(_expand_repeats(filter(_is_cell, row), "columns"))
        if row.get(f"{TABLE}visibility", "visible") != "visible":
            hidden_rows.append(len(rows))
        for column, cell in enumerate(cells):
            row_span = cell.get(f"{TABLE}number-rows-spanned", "1")
            if row_span != "1" and cell.get(f"{TABLE}number-columns-spanned", "1") == "1":
                merged.append((len(rows), len(rows) + int(row_span), column))
        rows.append([_read_cell_text(cell) for cell in cells])
        cells_left -= len(cells) + 1  # so that empty rows count, too
        if cells_left < 0:
            raise ValueError("too many cells")
    return Grid(
        name=table.get(f"{TABLE}name", ""),
        rows=rows,
        is_hidden=is_hidden,
        hidden_rows=hidden_rows,
        merged=merged,
    )


def _expand_repeats(elements: Iterable[ET.Element], axis: str) -> Iterator[ET.Element]:
    """Yield each element as many times as it is repeated, without the empty ones at the end of the
    sheet.
    """
    pending: list[tuple[ET.Element, int]] = []
    for element in elements:
        repetitions = int(element.get(f"{TABLE}number-{axis}-repeated", "1"))
        pending.append((element, min(repetitions, MAX_CELLS)))
        has_content = any(
            part.tag == f"{TEXT}p" or f"{OFFICE}value" in part.attrib for part in element.iter()
        )
        if has_content:
            for item, count in pending:
                yield from repeat(item, count)
            pending = []


def _read_cell_text(cell: ET.Element) -> str:
    """Return the text that a cell shows, with dates in a readable format, and numbers without
    thousands separators.
    """
    text = "\n".join("".join(_iterate_text(line)) for line in cell.findall(f"{TEXT}p"))
    kind = cell.get(f"{OFFICE}value-type", "")
    value = cell.get(f"{OFFICE}value", "")
    if cell.tag == f"{TABLE}covered-table-cell":
        return ""
    if kind == "date":
        return cell.get(f"{OFFICE}date-value", text).removesuffix("T00:00:00").replace("T", " ")
    if kind in ("float", "percentage") and value:
        plain = format_cell(float(value), "0%" if kind == "percentage" else "")
        # The displayed text is better only if it adds zeros or separators to an id: 0012-34.
        shows_same_digits = (
            plain.isdecimal()
            and re.sub(r"\D", "", text).lstrip("0") == plain.lstrip("0")
            and not _GROUPED.fullmatch(text)
        )
        return text if shows_same_digits else plain
    return text


def _iterate_text(element: ET.Element) -> Iterator[str]:
    """Return the text of a line, in which one element can represent several spaces."""
    if element.tag == f"{TEXT}s":
        yield " " * min(int(element.get(f"{TEXT}c", "1")), 100)
    yield element.text or ""
    for part in element:
        yield from _iterate_text(part)
        yield part.tail or ""
