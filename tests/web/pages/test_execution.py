import asyncio
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from jupyter_client.asynchronous import AsyncKernelClient

from k8sedu.markup.notebook import Notebook, NotebookError
from k8sedu.web.pages import execution
from k8sedu.web.pages.execution import execute

CHART = (
    "import matplotlib.pyplot as plt\nfrom k8sedu.stage import charts\naxes = charts.axes(title='n1"
    " leads')"
)
CELLS = {
    "stale": "1 + 1",
    "language": "from k8sedu.language import language\nlanguage()",
    "chart": CHART,
    "plain": "figure, axes = plt.subplots()",
    "error": "raise ValueError('on purpose')",
    "file": "from pathlib import Path\nPath.cwd().name",
}


def saved(folder: Path, cells: dict[str, str], **tags: list[str]) -> Path:
    stale = [
        {
            "output_type": "execute_result",
            "data": {"text/plain": "3"},
            "metadata": {},
            "execution_count": 1,
        }
    ]
    body = [
        {
            "cell_type": "code",
            "id": name,
            "metadata": {"tags": tags.get(name, [])},
            "source": text,
            "outputs": stale,
            "execution_count": 1,
        }
        for name, text in cells.items()
    ]
    path = folder / "lesson.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": body}),
        encoding="utf-8",
    )
    return path


@pytest.fixture(scope="module")
def shown(tmp_path_factory: pytest.TempPathFactory) -> dict[str, list[dict[str, object]]]:
    """Return the output of each cell, and the progress messages."""
    folder = tmp_path_factory.mktemp("course")
    told: list[tuple[int, int]] = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("MPLBACKEND", "Agg")  # as on many servers; it must not hide the charts
        notebook: Notebook = execute(
            saved(folder, CELLS, error=["raises-exception"]),
            language="zh",
            on_progress=lambda done, of: told.append((done, of)),
        )
    assert told[-1] == (len(CELLS), len(CELLS))
    assert folder.name in str(notebook.cells[-1].outputs)
    return {cell.id: [dict(output) for output in cell.outputs] for cell in notebook.cells}


def test_only_this_run_is_shown(shown: dict[str, list[dict[str, dict[str, object]]]]) -> None:
    """Saved outputs in the file are not used for a deck."""
    assert [output["data"]["text/plain"] for output in shown["stale"]] == ["2"]


def test_the_language_is_chosen_before_the_first_cell(
    shown: dict[str, list[dict[str, dict[str, object]]]],
) -> None:
    """Captions and charts of a notebook are in the requested language."""
    assert shown["language"][0]["data"]["text/plain"] == "'zh'"


def test_charts_are_drawings_that_say_what_they_show(
    shown: dict[str, list[dict[str, dict[str, object]]]],
) -> None:
    """A chart is an SVG with its title as alternative text; one without a title has none, which is
    reported later.
    """
    assert set(shown["chart"][-1]["data"]) == {"image/svg+xml", "text/plain"}
    assert shown["chart"][-1]["metadata"]["image/svg+xml"] == {"alt": "n1 leads"}
    assert shown["plain"][-1]["metadata"].get("image/svg+xml", {}) == {}


def test_an_error_on_purpose_is_shown(shown: dict[str, list[dict[str, object]]]) -> None:
    """A cell with the tag `raises-exception` may fail, and the run continues."""
    assert shown["error"][0]["evalue"] == "on purpose"


def test_a_failing_cell_is_named(tmp_path: Path) -> None:
    """If a cell fails, no deck is built, and the message contains the cell and the error."""
    path = saved(tmp_path, {"first": "1", "second": "1 / 0"})
    message = r"lesson\.ipynb: cell 'second' failed: ZeroDivisionError: division by zero; .*--saved"
    with pytest.raises(NotebookError, match=message), execution.suggest_saved_outputs(path):
        execute(path)


def test_a_kernel_that_does_not_start_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A kernel has as much time to start as a cell to run, and the error is one sentence."""

    async def wait(_: object, timeout: float) -> None:
        raise RuntimeError(f"Kernel didn't respond in {timeout} seconds")

    monkeypatch.setattr(AsyncKernelClient, "wait_for_ready", wait)
    monkeypatch.setattr(execution, "CELL_TIMEOUT_S", 0)
    with pytest.raises(NotebookError, match="the kernel did not start within 0 s"):
        execute(saved(tmp_path, {"first": "1"}))


def test_a_thread_runs_a_former_path_and_closes_its_loop(tmp_path: Path) -> None:
    """`make lesson` runs lessons in threads, and pytest fails on a loop that was left open."""
    path = saved(tmp_path, {"sum": "1 + 1"}).rename(tmp_path / "04_write_raft.ipynb")
    with ThreadPoolExecutor(1) as pool:
        ran = pool.submit(execute, tmp_path / "34_write_raft.ipynb").result()
        assert pool.submit(asyncio.get_event_loop).result().is_closed()
    assert (ran.path, ran.cells[0].outputs[0]["data"]["text/plain"]) == (path, "2")


def test_the_kernel_is_this_python(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Jupyter may prefer a kernel python3 whose environment was deleted."""
    stale = {"argv": ["/no/such/python", "{connection_file}"], "display_name": "old"}
    folder = tmp_path / "kernels" / "python3"
    folder.mkdir(parents=True)
    (folder / "kernel.json").write_text(json.dumps(stale), encoding="utf-8")
    monkeypatch.setenv("JUPYTER_DATA_DIR", str(tmp_path))
    monkeypatch.setenv("JUPYTER_PREFER_ENV_PATH", "0")
    notebook = execute(saved(tmp_path, {"which": "import sys; print(sys.prefix, end='')"}))
    assert notebook.cells[0].outputs[0]["text"] == sys.prefix
