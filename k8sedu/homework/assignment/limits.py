"""Time, memory and file limits that an assignment sets for student notebooks, in the metadata of
the cell `setup`:

    {"k8sedu": {"homework": "setup", "limits": {"cell_s": 60, "memory_mb": 4000}}}

A notebook without that cell sets them in its own metadata: `{"k8sedu": {"limits": …}}`.

Left out: a memory limit for each cell, because all cells share one process.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.homework.assignment.notebook import Notebook

LIMITS: dict[str, dict[str, float]] = {
    "cell_s": {"cell_s": 1},
    "call_s": {"call_s": 1},
    "notebook_s": {"cpu_s": 1, "wall_s": 2},
    "memory_mb": {"memory_bytes": 1024**2},
    "files_mb": {"files_bytes": 1024**2},
}
"""Limit in the notebook → the corresponding sandbox limits, each with the factor that converts the
unit.
"""
MAX_LIMIT = 100_000


def limits_of(notebook: Notebook) -> dict[str, float]:
    """Return the sandbox limits that an assignment sets. All other limits keep their defaults."""
    limits = {
        name: round(number * factor, 3)
        for key, number in _read_limit_settings(notebook).items()
        if _is_valid(key, number)
        for name, factor in LIMITS[key].items()
    }
    return {name: int(limit) if name.endswith("bytes") else limit for name, limit in limits.items()}


def faults_of_limits(notebook: Notebook) -> Iterator[str]:
    """Yield the limits that are not valid, one sentence each."""
    for key, number in _read_limit_settings(notebook).items():
        if not _is_valid(key, number):
            yield (
                f"the assignment sets the limit {key!r} to {number!r}, expected a positive"
                f" number for one of {', '.join(LIMITS)}"
            )


def _read_limit_settings(notebook: Notebook) -> Mapping[str, Any]:
    """Return the limits in the metadata. Anything but a dict becomes one invalid entry."""
    for cell, raw in zip(notebook.cells, notebook.data["cells"], strict=True):
        if cell.purpose == "setup":
            limits = raw["metadata"]["k8sedu"].get("limits", {})
            return limits if isinstance(limits, dict) else {"limits": limits}
    section = notebook.data.get("metadata", {}).get("k8sedu", {})
    limits = section.get("limits", {}) if isinstance(section, dict) else {}
    return limits if isinstance(limits, dict) else {"limits": limits}


def _is_valid(key: str, number: object) -> bool:
    return key in LIMITS and type(number) in (int, float) and 0 < float(str(number)) <= MAX_LIMIT
