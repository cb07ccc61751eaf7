"""Store the results of the tour's cells, so that a code host shows its pictures and tables.

The tour is written by hand, in `notebooks/toolkit.ipynb`. `make notebooks` replaces only its
outputs. As in lessons, they contain no script and no widget. An animation is stored at its last
step, because nothing has happened yet at its first.

Left out: what a slider draws, which exists only inside its widget.
"""

import json
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from k8sedu.course.lessons import home
from k8sedu.markup.notebook import join_text_field
from k8sedu.publishing import previews
from k8sedu.stage import Explorer, Player
from k8sedu.web.pages.execution import execute

FILE = "toolkit.ipynb"
SETUP = f"import {__name__} as _tour; _tour.open_players_at_end(get_ipython())"


def find_tour(language: str) -> Path:
    """Return the path of the tour in this language."""
    return home() / FILE if language == "en" else home() / language / FILE


def open_players_at_end(shell: Any) -> None:
    """Let this IPython shell display each animation at its last step."""

    def display_at_end(player: Player) -> None:
        if not isinstance(player, Explorer):  # a lab has no end
            player.step = len(player.film.frames) - 1
        player._ipython_display_()

    shell.display_formatter.ipython_display_formatter.for_type(Player, display_at_end)


def run_tour(language: str) -> dict[str, Sequence[Mapping[str, Any]]]:
    """Run the tour in a new kernel, and return the id of each code cell → its outputs.

    Raises:
        NotebookError: a cell failed.
    """
    cells = json.loads(find_tour(language).read_text(encoding="utf-8"))["cells"]
    code_cells = [cell for cell in cells if cell["cell_type"] == "code"]
    setup_cell = code_cells[0] | {"id": "setup", "source": SETUP}
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        executed = execute(Path(folder, FILE), language=language, cells=[setup_cell, *code_cells])
    return {cell.id: cell.outputs for cell in executed.cells[1:]}


def build_tour(language: str) -> str:
    """Run the tour, and return its notebook with new stills.

    Raises:
        NotebookError: a cell failed.
    """
    notebook = json.loads(find_tour(language).read_text(encoding="utf-8"))
    outputs_by_cell = run_tour(language)
    for cell in notebook["cells"]:
        if cell["cell_type"] == "code":
            cell["execution_count"] = None
            cell["outputs"] = select_results(outputs_by_cell[cell["id"]])
    return json.dumps(notebook, indent=1, ensure_ascii=False, sort_keys=True) + "\n"


def select_results(outputs: Iterable[Mapping[str, Any]]) -> list[previews.Output]:
    """Return what a cell with these outputs stores."""
    return [result for result in map(_extract_result, outputs) if result]


def _extract_result(output: Mapping[str, Any]) -> previews.Output | None:
    """Return an output's still, or the text of a value such as a table."""
    still = previews.extract_still(output)
    data = output.get("data", {})
    if still or output["output_type"] != "execute_result":
        return still
    lines = join_text_field(data["text/plain"]).splitlines(keepends=True)
    return {"data": {"text/plain": lines}, "metadata": previews.MARK, "output_type": "display_data"}
