"""What the tests of all tables share: seeded scripts, and rows that compare with plain values."""

import os
from collections.abc import Iterator, Sequence
from itertools import pairwise
from random import Random
from typing import Any

import pandas as pd

from k8sedu.trace import Step, Trace

SEEDS = range(30 if os.environ.get("HYPOTHESIS_PROFILE") == "nightly" else 3)


def draw_script(seed: int, lines: Sequence[str], times_ms: range) -> list[str]:
    """Return one of the lines for each time."""
    rng = Random(seed)
    return [f"at {time_ms}ms {rng.choice(lines)}" for time_ms in times_ms]


def read_rows(run: Trace, name: str, **options: Any) -> list[Any]:
    """Return a table's rows, with None for a missing value. No filter on text may lose a row."""
    table = run.to_dataframe(name, **options)
    for label in table:
        column = table[label]
        if not pd.api.types.is_numeric_dtype(column):
            assert len(column[column != "no such text"]) == len(table), column.name
    return list(table.astype(object).where(table.notna(), None).itertuples(index=False))


def list_lasting_steps(run: Trace) -> Iterator[Step]:
    """Yield the steps after which time passes. A table of periods shows only their frames."""
    return (step for step, later in pairwise(run) if step.time_us < later.time_us)
