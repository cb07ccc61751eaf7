"""Read the tables of a web page. Many portals send a web page as an .xls file, which spreadsheets
can open.

>>> page = b"<table><tr><th>ID<th>Name<tr><td>0012<td>Ada <b>Lovelace</b></table>"
>>> [grid.rows for grid in grids(page)]
[[['ID', 'Name'], ['0012', 'Ada Lovelace']]]

Left out: cells that a script creates in the browser.
"""

import codecs
import re
from collections.abc import Iterator
from html.parser import HTMLParser

from k8sedu.homework.tables.cells import Grid
from k8sedu.homework.tables.named_encoding import page_named
from k8sedu.text.decoding import unicode_form_of

_CHARSET = re.compile(rb"""<meta[^>]+charset\s*=\s*["']?([\w-]+)""", re.IGNORECASE)
MAX_SPAN = 1_000
INVISIBLE_TAGS = ("comment", "script", "style")


def grids(data: bytes) -> Iterator[Grid]:
    """Return the tables of a page. Nested tables come after the outer ones.

    Raises:
        ValueError: the page is not in the encoding that it declares.
    """
    declared = None if data.startswith(codecs.BOM_UTF8) else _CHARSET.search(data[:10_000])
    charset = declared[1].decode() if declared else unicode_form_of(data)
    reader = _TableParser()
    reader.feed(data.decode(page_named(charset)))
    reader.close()
    for number, table in enumerate(reader.tables, 1):
        yield Grid(
            f"table {number}",
            [[" ".join("".join(cell).split()) for cell in row] for row in table.rows],
            merged=table.merged,
        )


class _Table:
    """A table that the parser is reading. Each cell is a list of strings."""

    def __init__(self) -> None:
        self.rows: list[list[list[str]]] = []
        self.merged: list[tuple[int, int, int]] = []
        """Cells that span several rows: the first row, the row after the last, and the column."""

    def begin_cell(self, columns: int, rows: int) -> None:
        """Begin a cell. Positions covered by a cell from a row above stay empty."""
        row = self.rows[-1]
        row_index = len(self.rows) - 1
        while any(
            first < row_index < end and column == len(row) for first, end, column in self.merged
        ):
            row.append([])
        if rows > 1:
            self.merged.append((row_index, row_index + rows, len(row)))
        row += [[] for _ in range(columns)]
        self.current_cell = row[len(row) - columns]


class _TableParser(HTMLParser):
    """Collects the tables of a page, even if it does not close its cells."""

    def __init__(self) -> None:
        super().__init__()
        self.tables: list[_Table] = []
        self.open_tables: list[_Table] = []
        self.is_shown = True

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Begin a table, a row or a cell."""
        if tag == "table":
            self.open_tables.append(_Table())
            self.tables.append(self.open_tables[-1])
        elif tag == "tr" and self.open_tables:
            self.open_tables[-1].rows.append([])
        elif tag in ("td", "th") and self.open_tables:
            table = self.open_tables[-1]
            if not table.rows:  # the page has left out <tr>
                table.rows.append([])
            spans = dict(attrs)
            columns = min(int(spans.get("colspan") or 1), MAX_SPAN)
            rows = min(int(spans.get("rowspan") or 1), MAX_SPAN)
            table.begin_cell(columns, rows)
        elif tag == "br":
            self.handle_data(" ")
        self.is_shown = tag not in INVISIBLE_TAGS

    def handle_endtag(self, tag: str) -> None:
        """Finish the current table at its end tag."""
        self.is_shown = True
        if tag == "table" and self.open_tables:
            self.open_tables.pop()

    def handle_data(self, data: str) -> None:
        """Add a text to the current cell."""
        if self.is_shown and self.open_tables and any(self.open_tables[-1].rows):
            self.open_tables[-1].current_cell.append(data)
