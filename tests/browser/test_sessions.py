"""Test that a laboratory continues the next day, in a real JupyterLab."""

from collections.abc import Callable
from typing import Any

import pytest

from browser.chromium import Lab, Watched

pytestmark = pytest.mark.needs("chromium")

CELL = "from k8sedu import docker\ndocker.lab()"
PLAYER = "[...document.querySelectorAll('*')].map((e) => e.k8sedu).find(Boolean)"


def frames(page: Any, more_than: int = 0) -> int:
    """Wait until the film is longer, and return its number of frames."""
    page.wait_for_function(f"() => {PLAYER}?.film.frames.length > {more_than}")
    return int(page.evaluate(f"{PLAYER}.film.frames.length"))


def close(page: Any, lab: Lab) -> None:
    """Close the notebook and end its kernel."""
    page.evaluate("() => [...jupyterapp.shell.widgets('main')].forEach((each) => each.dispose())")
    lab.end_kernels()


def test_the_next_day_it_continues(in_lab: Callable[..., Watched], lab: Lab) -> None:
    """A container runs, the server stops, and the cell runs again: the container is still there.
    "Start afresh" removes it permanently.
    """
    page = in_lab("tomorrow.ipynb", CELL).page
    before = frames(page)
    page.get_by_role("button", name="docker run", exact=True).click()
    after = frames(page, before)
    close(page, lab)
    page = in_lab("tomorrow.ipynb", CELL).page
    assert frames(page, before) == after
    afresh = page.locator(".player").get_by_text("start afresh")
    afresh.click()
    afresh.wait_for(state="detached")
    assert frames(page) == before
    close(page, lab)
    assert frames(in_lab("tomorrow.ipynb", CELL).page) == before


def test_an_action_that_cannot_be_restored_is_listed(in_lab: Callable[..., Watched]) -> None:
    """The list appears in the lab's language, and as text."""
    opening = "import k8sedu\nk8sedu.language('zh')\nlab = k8sedu.raft.lab(size=3)\nlab"
    resuming = "lab.resume([[3000, 0, None, None, 'script', 'dance <b>n2</b>', False]])"
    page = in_lab("unrestored.ipynb", opening, resuming).page
    assert page.locator(".unrestored li").inner_text() == "dance <b>n2</b>"
    assert "无法恢复" in page.locator(".unrestored p").inner_text()
