"""Fixtures: a page per test with its requests and errors, and one JupyterLab per session. The
browser itself is in tests/conftest.py.
"""

from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import PATIENCE_MS, Lab, Watched, open_lab
from k8sedu.stage.widgets.sessions import FILE

InLab = Callable[..., Watched]


class Desk(Watched):
    """The page with JupyterLab, which all tests share."""

    def no_failed_requests(self) -> None:
        """Check that no request failed, no script raised an error, and every widget has its model.

        JupyterLab waits two seconds for a missing model, even after its notebook is closed. Its
        message in the console may therefore belong to an earlier test. It writes the same message
        into the notebook, so that one is checked instead. It also throws "Disposed" if an earlier
        test closed its notebook while the kernel was starting.
        """
        self.errors[:] = [
            error
            for error in self.errors
            if "widget model not found" not in error and error != "Disposed"
        ]
        super().no_failed_requests()
        missing = self.page.get_by_text("Error displaying widget: model not found")
        assert missing.count() == 0, "a widget in this notebook has no model"


@pytest.fixture(scope="session")
def profiles(browser: Any) -> Callable[..., Any]:
    """Return a function that returns a profile with these options. Tests share it, because a new
    one starts new processes, and a player stores nothing in it.
    """

    @cache
    def profile(**options: Any) -> Any:
        context = browser.new_context(**options)
        context.set_default_timeout(PATIENCE_MS)
        return context

    return profile


@pytest.fixture
def watch(profiles: Callable[..., Any]) -> Iterator[Callable[..., Watched]]:
    """Return a function that opens a new page; the options are those of a browser context."""
    pages: list[Any] = []

    def opened(*, width: int = 960, height: int = 700, **options: Any) -> Watched:
        pages.append(profiles(**options).new_page())
        pages[-1].set_viewport_size({"width": width, "height": height})
        return Watched(pages[-1])

    yield opened
    for page in pages:
        page.close()


@pytest.fixture(scope="session")
def lab(tmp_path_factory: pytest.TempPathFactory, copied_kernels: Path) -> Iterator[Lab]:
    """Return a real JupyterLab, which is started once."""
    folder: Path = tmp_path_factory.mktemp("lab")
    with open_lab(folder, JUPYTER_PATH=str(copied_kernels)) as running:
        yield running


@pytest.fixture(scope="session")
def desk(lab: Lab, browser: Any) -> Iterator[Watched]:
    """Return a page with JupyterLab, which is loaded once."""
    context = browser.new_context(viewport={"width": 1400, "height": 1200})
    context.set_default_timeout(PATIENCE_MS)
    watched = Desk(context.new_page())
    watched.page.goto(f"{lab.url}/lab")
    watched.page.wait_for_selector(".jp-Launcher")
    yield watched
    context.close()


@pytest.fixture
def in_lab(lab: Lab, desk: Watched) -> Iterator[InLab]:
    """Return a function that runs cells as a notebook in JupyterLab, and waits for the player or
    other output.
    """

    def opened(name: str, *cells: str, shows: str = ".player h2") -> Watched:
        lab.write(name, *cells)
        lab.run_all(desk.page, name)
        # A question or task has a hidden copy, for the time without a kernel.
        desk.page.locator(shows).locator("visible=true").first.wait_for()
        return desk

    desk.forget()
    yield opened
    desk.page.evaluate(
        "() => [...jupyterapp.shell.widgets('main')].forEach((each) => each.dispose())"
    )
    lab.end_kernels()
    (lab.folder / FILE).unlink(missing_ok=True)  # the next test may use the same notebook
