"""Estimate how long a student worked on each question, from the times at which the notebook's cells
last ran.

JupyterLab records these times if the setting "Record timing" is on; Colab and the extension
ExecuteTime always do. The time between the last runs of two consecutive cells counts toward the
question of the second one. Breaks distort the estimate, and so does running all cells again before
submitting. So gaps of more than an hour do not count, and a notebook that ran within minutes gives
no estimate.

>>> def cell(name, minute):
...     noted = {"iopub.execute_input": f"2026-12-01T18:{minute:02}:00.000Z"}
...     return {"metadata": {"execution": noted, "nbgrader": {"grade_id": name}}}
>>> estimate_time_spent(
...     {"cells": [cell("", 0), cell("q1", 12), cell("q1-tests", 13), cell("q2", 40)]},
...     {"q1": "q1", "q1-tests": "q1", "q2": "q2"},
... )
{'q1': 780, 'q2': 1620}

Left out: earlier runs. A notebook stores only the last one.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from datetime import datetime
from itertools import pairwise
from typing import Any

from k8sedu.homework.assignment.notebook import metadata_of

PAUSE_S = 3_600
AT_ONCE_S = 180
"""If all cells ran within this time, the student ran the whole notebook at once, so the times show
nothing.
"""


def estimate_time_spent(
    notebook: Mapping[str, Any], questions: Mapping[str, str]
) -> dict[str, int]:
    """Return question → seconds; empty if the notebook has no times. `questions` maps a grade_id to
    its question.
    """
    runs = sorted(
        (timestamp, questions.get(str(metadata_of(cell).get("grade_id")), ""))
        for cell in notebook["cells"]
        for timestamp in _read_last_run_time(cell)
    )
    if not runs or runs[-1][0] - runs[0][0] < AT_ONCE_S:
        return {}
    durations: Counter[str] = Counter()
    for (before, _), (after, question) in pairwise(runs):
        durations[question] += round(after - before) if after - before <= PAUSE_S else 0
    return {question: seconds for question, seconds in durations.items() if question and seconds}


def _read_last_run_time(cell: Any) -> Iterator[float]:
    """Return when a cell last ran, in seconds since 1970."""
    metadata = cell.get("metadata") if isinstance(cell, dict) else None
    fields = metadata if isinstance(metadata, dict) else {}
    jupyter, extension, colab = (
        fields.get(name) for name in ("execution", "ExecuteTime", "executionInfo")
    )
    for times, key in ((jupyter, "iopub.execute_input"), (extension, "start_time")):
        if isinstance(times, dict) and isinstance(times.get(key), str):
            try:
                yield datetime.fromisoformat(times[key]).timestamp()
            except ValueError, OverflowError:
                continue
            return
    if isinstance(colab, dict) and type(colab.get("timestamp")) is int:
        yield colab["timestamp"] / 1000
