"""Recognize headers as people write them: a name in two languages in one cell, or followed by a
remark.

>>> columns = (Column("number", others=("student id", "学号")), Column("name", others=("姓名",)))
>>> [
...     column.others[-1]
...     for column in add_header_aliases(columns, "学号 Student ID;姓名 (as in the passport)")
... ]
['学号 Student ID', '姓名 (as in the passport)']

Left out: remarks in parentheses that are only a number, because platforms add their number for an
assignment this way.
"""

import csv
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from itertools import islice

from k8sedu.text.csv_tables import HEADER_LINES, SEPARATORS, Column
from k8sedu.text.spelling import fold_word

_REMARK = re.compile(r"[(（][^()（）]*[^\W\d][^()（）]*[)）]")
MAX_HEADER_LENGTH = 100
"""Maximum length of a header."""


def add_header_aliases(columns: Sequence[Column], text: str) -> tuple[Column, ...]:
    """Return the columns with the additional names that the header of this text uses for them."""
    unknown_cells = [
        cell
        for cell in dict.fromkeys(_list_header_cells(text))
        if not any(fold_word(cell) in _fold_names(column) for column in columns)
    ]
    aliases_by_column = (
        [cell for cell in unknown_cells if _is_alias(cell, _fold_names(column))]
        for column in columns
    )
    return tuple(
        column._replace(others=(*column.others, *aliases))
        for column, aliases in zip(columns, aliases_by_column, strict=True)
    )


@lru_cache(maxsize=256)
def _fold_names(column: Column) -> frozenset[str]:
    """Return all names of a column, in a form that can be compared."""
    return frozenset(map(fold_word, (column.name, *column.others)))


def _list_header_cells(text: str) -> Iterator[str]:
    """Yield possible column names: the cells of the first lines, for every possible separator."""
    lines = list(islice(text.splitlines(keepends=True), HEADER_LINES))
    for separator in SEPARATORS:
        with suppress(csv.Error):
            for fields in csv.reader(lines, delimiter=separator, skipinitialspace=True):
                yield from (field for field in fields if len(field) <= MAX_HEADER_LENGTH)


def _is_alias(cell: str, names: frozenset[str]) -> bool:
    """Return True if the cell contains a known name followed by a remark, or two known names."""
    if fold_word(_REMARK.sub("", cell)) in names:
        return True
    folded_cell = fold_word(cell)
    return any(
        folded_cell[:split] in names and folded_cell[split:] in names
        for split in range(1, len(folded_cell))
    )
