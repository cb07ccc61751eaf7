"""Draw a cell after a placement as an HTML table, with the used and the free resources of each
machine. Only programs of releases up to 0.4.0 use it.

>>> "<td>2 cores, 8 GB</td>" in bars([([2, 8], [0.5, 0.25])])
True
"""

from collections.abc import Sequence

from k8sedu.language import Words

HEADS = (
    Words("machine", "机器"),
    Words("CPU used", "CPU 已用"),
    Words("memory used", "内存已用"),
    Words("left", "剩余"),
)


def bars(machines: Sequence[tuple[Sequence[float], Sequence[float]]]) -> str:
    """Return a row with two bars for each machine.

    Args:
        machines: the free cores and GB of each machine, followed by the same values as fractions of
            the machine's capacity.
    """
    rows = []
    for number, (free, shares) in enumerate(machines):
        used = [100 * (1 - share) for share in shares]
        cells = "".join(
            f'<td><meter min="0" max="100" value="{share:.0f}">{share:.0f} %</meter></td>'
            for share in used
        )
        rows.append(
            f"<tr><td>{number}</td>{cells}<td>{free[0]} {Words('cores', '核').in_()}, {free[1]}"
            " GB</td></tr>"
        )
    head = "".join(f"<th>{heading.in_()}</th>" for heading in HEADS)
    return f"<table><tr>{head}</tr>{''.join(rows)}</table>"
