"""Continue a lesson in a new kernel.

If you open a lesson the next day and run a cell in the middle, the names of the earlier cells do
not exist. Instead of raising a NameError, the kernel first runs the cells above without showing
their outputs, and then runs your cell again.

A kernel does this only after `install`. `k8sedu lab` does not call it: there, only the lesson's own
unchanged cells run by themselves (`k8sedu.course.reader`).

Left out: notebooks that were never saved, and cells that failed when they ran above.
"""

import ast
import os
from pathlib import Path
from typing import Any

from k8sedu.language import Words, plural
from k8sedu.text.json_input import loads

CONTINUED = Words(
    "This lesson was opened again, so the {1} above ran first.",
    "这一课是重新打开的，所以先运行了上面的 {0} 个单元格。",
)


def install(shell: Any) -> None:
    """Make a shell run the cells above the current one if a name is missing."""
    shell.events.register("pre_run_cell", lambda info: _remember_cell(shell, info))
    shell.set_custom_exc((NameError,), _handle_name_error)


def _remember_cell(shell: Any, info: Any) -> None:
    if not getattr(shell, "k8sedu_is_resuming", False):
        shell.k8sedu_cell = info


def _handle_name_error(
    shell: Any, kind: type, error: NameError, trace: Any, tb_offset: Any = None
) -> None:
    """Run the cells above and then the failed cell again, or show the error as usual."""
    cell = getattr(shell, "k8sedu_cell", None)
    above = cells_above(notebook_path(), cell, str(error.name or ""))
    if cell is None or not above or getattr(shell, "k8sedu_is_resuming", False):
        shell.showtraceback((kind, error, trace), tb_offset=tb_offset)
        return
    shell.k8sedu_is_resuming = True
    try:
        _run_silently(shell, above)
        cells = plural(len(above), "cell")
        print(CONTINUED.in_().format(len(above), cells))  # noqa: T201 (a notebook shows it)
        shell.run_cell(cell.raw_cell, store_history=False)
    finally:
        shell.k8sedu_is_resuming = False


def _run_silently(shell: Any, cells: list[tuple[str, str]]) -> None:
    from IPython.utils.capture import capture_output

    with capture_output():
        for cell_id, source in cells:
            shell.k8sedu_cell_id = cell_id  # a lab finds its actions by this id
            shell.run_cell(source, store_history=False)
    shell.k8sedu_cell_id = ""


def notebook_path() -> Path | None:
    """Return the path of the notebook to which this kernel belongs, as provided by Jupyter."""
    name = os.environ.get("JPY_SESSION_NAME", "")
    path = Path(name)
    return path if name and path.is_file() else None


def cells_above(path: Path | None, info: Any, name: str) -> list[tuple[str, str]]:
    """Return the id and the code of each cell above the current one, if one of them defines the
    missing name.

    Args:
        path: the notebook.
        info: IPython's information about the current cell: its id and its code.
        name: the missing name.
    """
    if path is None or info is None:
        return []
    try:
        cells = loads(path.read_text(encoding="utf-8"))["cells"]
    except OSError, ValueError, KeyError:
        return []
    code = [cell for cell in cells if cell["cell_type"] == "code"]
    ids = [cell.get("id") for cell in code]
    if getattr(info, "cell_id", None) not in ids:
        return []
    above = [(cell["id"], "".join(cell["source"])) for cell in code[: ids.index(info.cell_id)]]
    return above if any(name in defined_names(source) for _, source in above) else []


def defined_names(source: str) -> set[str]:
    r"""Return the names that a cell defines.

    >>> sorted(defined_names("import pandas as pd\nrun = 1"))
    ['pd', 'run']
    """
    try:
        tree = ast.parse(source)
    except SyntaxError:
        return set()
    names = {
        node.id
        for node in ast.walk(tree)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
    }
    for node in tree.body:
        if isinstance(node, ast.Import | ast.ImportFrom):
            names |= {(alias.asname or alias.name).partition(".")[0] for alias in node.names}
        elif isinstance(node, ast.FunctionDef | ast.ClassDef):
            names.add(node.name)
    return names
