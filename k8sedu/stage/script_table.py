"""`run.to_dataframe("script")`: what each line of the script did."""

import pandas as pd

from k8sedu.sim.outcomes import describe_reason
from k8sedu.trace import Trace
from k8sedu.trace.script import UNKNOWN, WAITING

COLUMNS = ["time_ms", "line", "kind", "targets", "outcome", "reason", "says", "outcome_ms", "steps"]


def script_table(run: Trace) -> pd.DataFrame:
    """Return one row for each line, in the order in which the lines ran."""
    rows = [
        (
            line.time_us / 1000,
            line.text,
            line.kind,
            line.targets,
            line.outcome,
            line.reason,
            describe_reason(run.system, line).in_(),
            None if line.outcome in (WAITING, UNKNOWN) else line.outcome_us / 1000,
            (*line.steps, *line.end_steps),
        )
        for line in run.script
    ]
    return pd.DataFrame(rows, columns=COLUMNS).astype({"time_ms": float, "outcome_ms": float})
