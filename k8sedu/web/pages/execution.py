"""Run a notebook for a deck or a page, from top to bottom, in a fresh kernel of this Python and in
the notebook's own folder.

A deck shows the current output of its code, not the output from when the file was saved. So saved
outputs are ignored unless the author asks for them, and nothing is cached between builds. If a cell
fails, the build stops with a one-sentence error, unless the cell has the tag `raises-exception`.

Left out: kernels for other languages. The lessons are written in Python.
"""

import asyncio
import atexit
import json
import os
import threading
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from k8sedu.course.lesson_cells import prepare_for_publishing
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.markup.notebook import Notebook, NotebookError, notebook_from_json
from k8sedu.web.pages.kernelspec import FOLDER_LAST
from k8sedu.web.pages.notebook import read

CELL_TIMEOUT_S = 300
"""Maximum run time of one cell. A kernel may take equally long to start, because the machine may be
busy.
"""

KERNEL_ENVIRONMENT = {
    "PYTHONSAFEPATH": "1",  # older kernels read their folder before they start
    # With the user's own backend, such as Agg, the kernel would not show a cell's figures.
    "MPLBACKEND": "module://matplotlib_inline.backend_inline",
}

SETUP_CELLS = (
    (
        "from k8sedu.web.pages import kernel as _kernel; import matplotlib.pyplot as _plt;"
        " _plt.switch_backend('module://matplotlib_inline.backend_inline');"
        " _kernel.speak({language!r}); del _plt"
    ),
    (
        "_kernel.describe_charts(get_ipython(), is_deck={is_deck});"
        " _kernel.keep_phone_layouts(); del _kernel"
    ),
)
"""Two cells that run before the notebook. The cells are separate, because Jupyter configures
matplotlib after the first one.
"""
LAST_CELL = "from k8sedu.web.pages import kernel as _kernel; _kernel.report_secret_inputs()"


def ignore_progress(done: int, total: int) -> None:
    """Ignore the reported progress."""


def as_saved(path: Path) -> Notebook:
    """Return a notebook with the outputs that were saved in it. No code runs."""
    return prepare_for_publishing(read(path))


@contextmanager
def suggest_saved_outputs(path: Path) -> Iterator[None]:
    """Mention `--saved` in the error of a run, if the notebook has saved outputs."""
    has_outputs = path.suffix.lower() != ".md" and any(cell.outputs for cell in read(path).cells)
    try:
        yield
    except NotebookError as error:
        if not has_outputs:
            raise
        raise NotebookError(
            f"{error}; to show the saved outputs without running any code, add --saved"
        ) from error


def execute(
    path: Path,
    *,
    language: str | None = None,
    is_deck: bool = False,
    on_progress: Callable[[int, int], None] = ignore_progress,
    cells: list[dict[str, Any]] | None = None,
    setup_code: str = "",
) -> Notebook:
    """Run a notebook and return it with the new outputs of its cells.

    Args:
        path: the notebook; it runs in its folder, as in Jupyter.
        language: language of captions and charts, unless the notebook chooses one.
        is_deck: whether charts have larger text, for slides.
        on_progress: called after each cell with the number of finished cells and of all cells.
        cells: the cells to run instead of those in the file, as JSON.
        setup_code: what else the kernel runs before the first cell.

    Raises:
        NotebookError: a cell failed or took too long, or the packages of the extra `lab` are not
            installed.
    """
    cells_json = {"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells}
    original = read(path) if cells is None else notebook_from_json(cells_json, path)
    if not any(cell.kind == "code" and cell.source.strip() for cell in original.cells):
        return original  # a notebook without code needs no kernel
    try:
        import nbformat
        from nbclient import NotebookClient
    except ImportError as error:
        raise NotebookError(
            f"{error.name}, which runs notebooks, is not installed: {install_hint_for_extra('slides')}"
        ) from error
    untyped_nbformat: Any = nbformat  # the package has no type annotations
    data = json.loads(original.path.read_text(encoding="utf-8")) if cells is None else cells_json
    notebook = untyped_nbformat.reads(json.dumps(_clear_outputs(data)), as_version=4)
    setup_cells = [
        untyped_nbformat.v4.new_code_cell(source.format(language=language, is_deck=is_deck))
        for source in SETUP_CELLS
    ]
    setup_cells[-1].source += f"\n{setup_code}"
    count = len(notebook.cells)
    notebook.cells = [*setup_cells, *notebook.cells, untyped_nbformat.v4.new_code_cell(LAST_CELL)]

    def report_cell(cell_index: int, **_: object) -> None:
        if (done := cell_index - len(SETUP_CELLS) + 1) <= count:
            on_progress(max(0, done), count)

    client = NotebookClient(
        notebook,
        coalesce_streams=cells is not None,
        timeout=CELL_TIMEOUT_S,
        startup_timeout=CELL_TIMEOUT_S,
        kernel_name="python3",
        # The kernel's advice about transports does not help a lecturer.
        extra_arguments=[*FOLDER_LAST, "--log-level=CRITICAL"],
        resources={"metadata": {"path": str(path.absolute().parent)}},
        on_cell_complete=report_cell,
    )
    _ignore_installed_kernels(client)
    _keep_widget_outputs_local(client)
    with warnings.catch_warnings():
        # On Windows, pyzmq reports that it has started a thread, which works well.
        warnings.filterwarnings("ignore", "Proactor event loop", RuntimeWarning)
        _run_cells(client, path)
    *notebook.cells, last_cell = notebook.cells[len(SETUP_CELLS) :]
    report = next(output for output in last_cell.outputs if "data" in output)
    secret_inputs = tuple(json.loads(report.data["text/plain"]))
    for cell in notebook.cells:
        # Otherwise, a cell that the run skipped would be reported as not yet run.
        cell.pop("execution_count", None)
    executed = replace(notebook_from_json(notebook, original.path), secret_inputs=secret_inputs)
    return prepare_for_publishing(executed)


def _ignore_installed_kernels(client: Any) -> None:
    """Make python3 mean this Python, which is Jupyter's fallback if it finds no such kernel.

    Where Jupyter prefers the user's kernels, as in conda's base environment, the name can stand for
    another Python, or for one that no longer exists.
    """
    client.create_kernel_manager().kernel_spec_manager.kernel_dirs = []


def _keep_widget_outputs_local(client: Any) -> None:
    """Stop nbclient from sending the content of an Output widget back to the kernel.

    It would use the socket on which it awaits the cell's reply, and a cell with `interact` can then
    stall until its timeout.
    """
    from nbclient.output_widget import OutputWidget

    class LocalOutput(OutputWidget):
        """An Output widget whose content only goes into the notebook."""

        def sync_state(self) -> None:
            """Send nothing."""

    client.widget_registry["@jupyter-widgets/output"]["OutputModel"] = LocalOutput


def _run_cells(client: Any, path: Path) -> None:
    """Run all cells. If one fails, raise an error with one sentence."""
    from nbclient.exceptions import CellExecutionError, CellTimeoutError, DeadKernelError

    try:
        client.execute(env=os.environ | KERNEL_ENVIRONMENT)
    except Exception as error:
        # nbclient sets this attribute when Ctrl-C stops the kernel.
        if hasattr(client, "_async_cleanup_kernel_future"):
            raise KeyboardInterrupt from error
        if isinstance(error, CellExecutionError):
            raise NotebookError(
                f"{path}: {_name_failed_cell(client.nb)}: {error.ename}: {error.evalue}"
            ) from error
        if isinstance(error, CellTimeoutError):
            raise NotebookError(f"{path}: a cell took more than {CELL_TIMEOUT_S} s") from error
        if isinstance(error, DeadKernelError):
            raise NotebookError(
                f"{path}: the kernel died; it may have run out of memory"
            ) from error
        if isinstance(error, RuntimeError) and not client.code_cells_executed:
            # nbclient would stop the kernel a second time when this process ends, and fail
            atexit.unregister(client._cleanup_kernel)
            raise NotebookError(
                f"{path}: the kernel did not start within {CELL_TIMEOUT_S} s"
            ) from error
        raise
    finally:
        _close_loop()


def _close_loop() -> None:
    """Close the event loop that nbclient leaves open in a worker thread. Otherwise, Python warns
    about it whenever it is collected.
    """
    if threading.current_thread() is threading.main_thread():
        return
    with suppress(RuntimeError):  # the thread has no loop, or its own is running
        asyncio.get_event_loop().close()


def _clear_outputs(data: Any) -> Any:
    """Return the notebook without the outputs of an earlier run."""
    for cell in data["cells"]:
        if cell["cell_type"] == "code":
            cell |= {"outputs": [], "execution_count": None}
    data.get("metadata", {}).pop("widgets", None)
    return data


def _name_failed_cell(notebook: Any) -> str:
    """Return the cell that stopped the run: the last one with an error in its outputs."""
    names = []
    for number, cell in enumerate(notebook.cells, start=1 - len(SETUP_CELLS)):
        if any(output.get("output_type") == "error" for output in cell.get("outputs", ())):
            # Cells have no ids before format 4.5.
            names.append(repr(cell["id"]) if "id" in cell else f"number {number}")
    return f"cell {names[-1]} failed" if names else "a cell failed"
