"""Results of the experiments: the number of machines needed in each trial, and the number of
machine checks.

The experiments are simulations (`borg.sim.experiments`). Their results are plain values for charts,
tables and files.
"""

import json
from collections.abc import Sequence
from typing import Any, NamedTuple


class Compaction(NamedTuple):
    """The number of machines that one variant needed in each trial, and the size of the original
    cell.

    >>> found = Compaction("hybrid", 100, tuple(range(60, 71)))
    >>> found.p90, found.lowest, found.highest, found.percent
    (69, 60, 70, 69.0)
    """

    name: str
    original: int
    needed: tuple[int, ...]

    @property
    def p90(self) -> int:
        """The 90th percentile over the trials, which the paper reports as the result."""
        return percentile(self.needed, 90)

    @property
    def lowest(self) -> int:
        """The result of the best trial: the lower end of the error bar."""
        return min(self.needed)

    @property
    def highest(self) -> int:
        """The result of the worst trial: the upper end of the error bar."""
        return max(self.needed)

    @property
    def percent(self) -> float:
        """The result as a percentage of the original cell."""
        return round(100 * self.p90 / self.original, 1)


class SwitchCount(NamedTuple):
    """The number of machine checks for one setting of the switches, in the first pass and in later
    passes, and how well the first pass packed the cell.
    """

    name: str
    scratch: int
    """Checks in the first pass, which fills an empty cell."""
    online: int
    """Checks in the later passes."""
    placed: int
    cpu_percent: float


def format_compaction_table(results: Sequence[Compaction]) -> str:
    """Format the results as text, one line each."""
    lines = [f"{'':<24}{'machines':>9}{'lowest':>8}{'highest':>9}{'of the cell':>13}"]
    for result in results:
        machine_counts = f"{result.p90:>9}{result.lowest:>8}{result.highest:>9}"
        lines.append(f"{result.name:<24}{machine_counts}{result.percent:>11.1f} %")
    return "\n".join(lines)


def format_switches_table(results: Sequence[SwitchCount]) -> str:
    """Format the counts as text, one line each."""
    lines = [f"{'':<26}{'from scratch':>14}{'later passes':>14}{'placed':>9}{'cpu placed':>12}"]
    for result in results:
        checks = f"{result.scratch:>14,}{result.online:>14,}"
        packing = f"{result.placed:>9,}{result.cpu_percent:>10.1f} %"
        lines.append(f"{result.name:<26}{checks}{packing}")
    return "\n".join(lines)


def format_results_as_json(
    experiment: str,
    results: Sequence[Compaction] | Sequence[SwitchCount],
    *,
    seed: int,
    assumptions: Any,
    reclamation: bool = True,
) -> str:
    """Return the results and their assumptions as JSON."""
    rows = []
    for result in results:
        row = result._asdict()
        if isinstance(result, Compaction):
            row["p90"] = result.p90
        rows.append(row)
    report = {
        "experiment": experiment,
        "seed": seed,
        "assumptions": assumptions._asdict(),
        "results": rows,
    }
    if not reclamation:
        report["reclamation"] = False
    return json.dumps(report, indent=2, allow_nan=False) + "\n"


def percentile(numbers: Sequence[int], percent: int) -> int:
    """Return a percentile with the nearest-rank method: the 90th percentile of eleven numbers is
    the tenth.

    >>> percentile(range(1, 12), 90), percentile([4], 90)
    (10, 4)
    """
    rank = -(-len(numbers) * percent // 100)  # a division that rounds up
    return sorted(numbers)[rank - 1]
