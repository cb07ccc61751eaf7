"""Tables as kubectl prints them: each column is as wide as its widest cell.

Source: text/tabwriter of Go, which all Kubernetes programs use; kubernetes,
staging/src/k8s.io/cli-runtime/pkg/printers/tabwriter.go.
"""

from collections.abc import Iterable, Iterator, Sequence


def table(rows: Iterable[Sequence[object]]) -> Iterator[str]:
    """Return the lines of a table.

    >>> list(table([("NAME", "READY", "AGE"), ("web-1", "1/1", "5s")]))
    ['NAME    READY   AGE', 'web-1   1/1     5s']
    """
    return align_tabs(("\t".join(map(str, row)) for row in rows), narrowest=6, gap=3)


def align_tabs(lines: Iterable[str], *, gap: int, narrowest: int = 0) -> Iterator[str]:
    r"""Align lines with tabs in columns. The text after the last tab has no column, and a line
    without a tab ends the columns above it.

    >>> list(align_tabs(["Name:\tweb", "Namespace:\tshop", "IPs:", "  IP:\t10.0.0.1"], gap=2))
    ['Name:       web', 'Namespace:  shop', 'IPs:', '  IP:  10.0.0.1']
    """
    rows = [line.split("\t") for text in lines for line in text.split("\n")]
    widths: list[list[int]] = [[] for _ in rows]
    for column in range(max(map(len, rows), default=1) - 1):
        # Each block of adjacent rows that have this column gets a width of its own.
        start = 0
        while start < len(rows):
            end = start
            while end < len(rows) and len(rows[end]) > column + 1:
                end += 1
            width = max((len(row[column]) + gap for row in rows[start:end]), default=0)
            for index in range(start, end):
                widths[index].append(max(narrowest, width))
            start = end + 1
    for row, columns in zip(rows, widths, strict=True):
        yield "".join(
            [cell.ljust(width) for cell, width in zip(row, [*columns, 0], strict=True)]
        ).rstrip()
