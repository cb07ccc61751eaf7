"""Data that a check shows with its message, such as a small table.

The data of a check is passed on as one value, from the judge to the stored result, the notebook,
the terminal and the feedback page. Each kind of data has a class here, which defines how the data
is stored and shown. To add a kind, add its class to `KINDS` and return it from `Judge.data`.

>>> table = Table(("item", "yours", "expected"), (("2", "n1", "n2"),))
>>> print(table.text())
item | yours | expected
2    | n1    | n2
>>> load_check_data(dump_check_data([table])) == (table,)
True
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from html import escape
from typing import Any, NamedTuple


class Table(NamedTuple):
    """A few rows of short strings."""

    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]

    @classmethod
    def restored(cls, content: Mapping[str, Any]) -> Table:
        """Convert the JSON data to a table."""
        return cls(tuple(content["columns"]), tuple(map(tuple, content["rows"])))

    def text(self) -> str:
        """Return the table for a terminal."""
        lines = (self.columns, *self.rows)
        widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
        return "\n".join(
            " | ".join(map(str.ljust, line, widths, strict=False)).rstrip() for line in lines
        )

    def html(self) -> str:
        """Return the table as HTML."""
        header = _render_row("th", self.columns)
        body = "".join(_render_row("td", row) for row in self.rows)
        return f"<table>{header}{body}</table>"


def _render_row(tag: str, texts: Iterable[str]) -> str:
    cells = "".join(f"<{tag}>{escape(text)}</{tag}>" for text in texts)
    return f"<tr>{cells}</tr>"


type Data = Table
"""Any kind of data."""

KINDS: dict[str, type[Data]] = {"table": Table}
"""Name of a kind of data in stored results → the class for that kind."""


def dump_check_data(data: Iterable[Data]) -> list[dict[str, Any]]:
    """Convert data to JSON data."""
    names = {kind: name for name, kind in KINDS.items()}
    return [{"kind": names[type(item)], **item._asdict()} for item in data]


def load_check_data(content: Sequence[Mapping[str, Any]]) -> tuple[Data, ...]:
    """Convert JSON data to check data. Kinds from a newer release are left out."""
    return tuple(_load_known_kinds(content))


def _load_known_kinds(content: Sequence[Mapping[str, Any]]) -> Iterator[Data]:
    for item in content:
        if item["kind"] in KINDS:
            yield KINDS[item["kind"]].restored(item)
