"""Output of measured curves, as JSON and as a table.

The JSON has the form of the digitized figures: for each curve the quantiles by share, the mean, the
largest time and the number of trials, with times in ms. A time is null if it is unknown because
trials were stopped. The table shows the paper's median and mean beside ours, if available.

Left out: the individual times; in Python, see `Curve.times_ms`.
"""

import json
from collections.abc import Mapping

from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.papers.digitized_curves import PAPER

COLUMNS = (
    "curve",
    "p10",
    "median",
    "p90",
    "mean",
    "max",
    "trials",
    "paper's median",
    "paper's mean",
)


def as_json(curves: Mapping[str, Curve], *, seed: int) -> str:
    """Build the result file of an experiment.

    >>> print(as_json({"12-24": Curve.measured("12-24", [31.0, 19.5])}, seed=7)[:48])
    {
      "experiment": "fig16",
      "seed": 7,
      "curve
    """
    kind = "wan" if any("_failed_" in name for name in curves) else "fig16"
    result = {
        "experiment": kind,
        "seed": seed,
        "curves": {name: curve.as_json() for name, curve in curves.items()},
    }
    return json.dumps(result, indent=2, allow_nan=False) + "\n"


def table(curves: Mapping[str, Curve]) -> str:
    """Format one line per curve, with times in ms and a dash for unknown values.

    >>> print(table({"12-24": Curve.measured("12-24", [31.0, 19.5])}))
    curve   p10  median   p90  mean   max  trials  paper's median  paper's mean
    12-24  19.5    19.5  31.0  25.2  31.0       2            30.0          34.7
    """
    rows = [COLUMNS, *(_format_row(curve) for curve in curves.values())]
    widths = [max(len(row[column]) for row in rows) for column in range(len(COLUMNS))]
    lines = [
        "  ".join(cell.rjust(width) for cell, width in zip(row, widths, strict=True))
        for row in rows
    ]
    return "\n".join(
        [*lines, *(_describe_unfinished(curve) for curve in curves.values() if curve.unfinished)]
    )


def _format_row(curve: Curve) -> tuple[str, ...]:
    paper = PAPER.get(curve.name)
    our_times = (
        curve.quantile(0.1),
        curve.median_ms,
        curve.quantile(0.9),
        curve.mean_ms,
        curve.max_ms,
    )
    paper_times = (paper.median_ms, paper.mean_ms) if paper else (None, None)
    return (
        curve.name,
        *map(_format_time, our_times),
        str(curve.trials),
        *map(_format_time, paper_times),
    )


def _format_time(time_ms: float | None) -> str:
    return "-" if time_ms is None else f"{time_ms:.1f}"


def _describe_unfinished(curve: Curve) -> str:
    return (
        f"{curve.name}: {curve.unfinished} of {curve.trials} trials were stopped without a leader."
    )
