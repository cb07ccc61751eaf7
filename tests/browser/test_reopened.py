"""Tests for notebooks without a kernel: films play, in JupyterLab and as a page, and laboratories
say what to do.
"""

import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.sample_film import specimen

from browser.chromium import Lab, Watched
from k8sedu.stage import Player

pytestmark = pytest.mark.needs("chromium")

FILM = """from k8sedu import raft
from k8sedu.stage import together
trace = raft.simulate(size=3, seed=7, duration_ms=300)
trace.play()"""
PAIR = "together(trace.play(), raft.simulate(size=3, seed=8, duration_ms=300).play())"


def hosts(page: Any) -> Any:
    """Return the visible players in the order of the page."""
    return page.locator(".player")


def test_a_notebook_that_is_opened_again_plays(in_lab: Callable[..., Watched], lab: Lab) -> None:
    """After the notebook is saved, its kernel stopped and the notebook opened again, the film can
    be played, and there is no message about a missing model.
    """
    watched = in_lab("again.ipynb", FILM)
    page = watched.page
    assert hosts(page).count() == 1, "beside the live widget the film keeps quiet"
    page.evaluate("jupyterapp.commands.execute('docmanager:save')")
    page.wait_for_function("() => !jupyterapp.shell.currentWidget.context.model.dirty")
    page.evaluate("() => [...jupyterapp.shell.widgets('main')].forEach((each) => each.dispose())")
    lab.end_kernels()
    page.reload()
    page.wait_for_function("() => window.jupyterapp?.restored")
    page.evaluate(
        "jupyterapp.restored.then(() => jupyterapp.commands.execute('docmanager:open', { path:"
        " 'again.ipynb' }))"
    )
    page.wait_for_selector(".player h2")
    hosts(page).focus()
    page.keyboard.press("ArrowRight")
    page.wait_for_function(
        "() => document.querySelector('.k8sedu-film > div').k8sedu.clock.goal === 1"
    )
    page.get_by_text("model not found").locator("visible=true").wait_for(state="hidden")


def test_a_laboratory_says_that_its_kernel_is_gone(in_lab: Callable[..., Watched]) -> None:
    """After a restart of the kernel, the first click says what to do."""
    page = in_lab(
        "restart.ipynb",
        "from k8sedu import raft\nlab = raft.lab(size=3, duration_ms=300)\nlab.stand_at(0)\nlab",
    ).page
    page.evaluate("() => jupyterapp.shell.currentWidget.sessionContext.session.kernel.restart()")
    page.get_by_role("button", name="client request").click()
    page.get_by_text("choose Run All to continue").wait_for()


def test_players_in_a_row_share_it_and_their_clock(in_lab: Callable[..., Watched]) -> None:
    """Two runs next to each other have half the width each; moving one also moves the other to the
    same time.
    """
    page = in_lab("row.ipynb", FILM.rpartition("\n")[0], PAIR).page
    hosts(page).nth(1).wait_for()
    widths = [hosts(page).nth(number).bounding_box()["width"] for number in (0, 1)]
    assert widths[0] == pytest.approx(widths[1], abs=2)
    assert widths[0] > 300
    hosts(page).first.focus()
    page.keyboard.press("End")
    page.wait_for_function("""() => {
            const times = [...window.k8seduClocks.values()].flatMap((group) => [...group]).map((player) => player.clock.time);
            return times.length === 2 && times.every((time) => time === 300_000);
        }""")


def test_a_notebook_as_a_page_of_nbconvert_plays(
    watch: Callable[..., Watched], tmp_path: Path
) -> None:
    """The HTML from `jupyter nbconvert --to html` shows the film without a kernel and without a
    network.
    """
    shown = {"text/html": Player(specimen()).page_part(beside=True), "text/plain": ""}
    output = {"output_type": "display_data", "data": shown, "metadata": {}}
    cell = {
        "cell_type": "code",
        "id": "film",
        "metadata": {},
        "execution_count": 1,
        "source": "film",
        "outputs": [output],
    }
    notebook = {"cells": [cell], "metadata": {}, "nbformat": 4, "nbformat_minor": 5}
    (tmp_path / "film.ipynb").write_text(json.dumps(notebook), encoding="utf-8")
    subprocess.run(
        [sys.executable, "-m", "nbconvert", "--to", "html", "film.ipynb"],
        cwd=tmp_path,
        check=True,
        capture_output=True,
    )
    page = watch(offline=True).page
    page.goto((tmp_path / "film.html").as_uri())
    page.wait_for_selector(".player h2")


def test_a_notebook_plays_again_without_a_reload(in_lab: Callable[..., Watched]) -> None:
    """The page forgets the widgets of a closed tab, so their saved copies are shown."""
    lab = "from k8sedu import raft\n(lab := raft.lab(size=3, duration_ms=300))"
    ask = "from k8sedu.course import lessons\nlessons.ask('Who?\\n\\n(x) n1\\n( ) n2', on=lab);"
    page = in_lab("same-page.ipynb", lab, ask, shows=".player .task").page
    page.locator(".k8sedu-card-place").wait_for(state="attached")
    page.evaluate("""async () => {
        const tab = jupyterapp.shell.currentWidget;
        await tab.context.save();
        await tab.sessionContext.shutdown();
        tab.dispose();
    }""")
    page.evaluate("void jupyterapp.commands.execute('docmanager:open', {path: 'same-page.ipynb'})")
    page.locator(".k8sedu-film .player h2").wait_for()
    page.locator(".k8sedu-card-place .k8sedu-card").wait_for()
    page.get_by_text("model not found").locator("visible=true").wait_for(state="hidden")
