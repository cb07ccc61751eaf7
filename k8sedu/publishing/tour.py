"""Store the results of the tour's cells, so that a code host shows its pictures and tables.

The tour is written by hand, in `notebooks/toolkit.ipynb`. `make notebooks` replaces only its
outputs. As in lessons, they contain no script and no widget.

Left out: the charts of the Chinese tour, whose bytes would depend on the installed fonts.
"""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from k8sedu.course.lessons import home
from k8sedu.markup.notebook import join_text_field
from k8sedu.publishing import previews
from k8sedu.web.pages.execution import execute

FILE = "toolkit.ipynb"
MAX_OUTPUT_CHARACTERS = 250_000
"""A larger picture is not stored, because a code host gives up on a large notebook."""


def find_tour(language: str) -> Path:
    """Return the path of the tour in this language."""
    return home() / FILE if language == "en" else home() / language / FILE


def build_tour(language: str) -> str:
    """Run the tour, and return its notebook with new stills.

    Raises:
        NotebookError: a cell failed.
    """
    notebook = json.loads(find_tour(language).read_text(encoding="utf-8"))
    code_cells = [cell for cell in notebook["cells"] if cell["cell_type"] == "code"]
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        executed = execute(Path(folder, FILE), language=language, cells=code_cells)
    for cell, executed_cell in zip(code_cells, executed.cells, strict=True):
        cell["execution_count"] = None
        cell["outputs"] = select_results(executed_cell.outputs, has_charts=language == "en")
    return json.dumps(notebook, indent=1, ensure_ascii=False, sort_keys=True) + "\n"


def select_results(
    outputs: Iterable[Mapping[str, Any]], *, has_charts: bool
) -> list[previews.Output]:
    """Return what a cell with these outputs stores."""
    results = (_extract_result(output) for output in outputs if has_charts or not _is_chart(output))
    return [
        result for result in results if result and len(json.dumps(result)) <= MAX_OUTPUT_CHARACTERS
    ]


def _is_chart(output: Mapping[str, Any]) -> bool:
    return join_text_field(output.get("data", {}).get("image/svg+xml", "")).startswith("<?xml")


def _extract_result(output: Mapping[str, Any]) -> previews.Output | None:
    """Return an output's still, or the text of a value such as a table."""
    still = previews.extract_still(output)
    data = output.get("data", {})
    if still or output["output_type"] != "execute_result":
        return still
    lines = join_text_field(data["text/plain"]).splitlines(keepends=True)
    return {"data": {"text/plain": lines}, "metadata": previews.MARK, "output_type": "display_data"}
