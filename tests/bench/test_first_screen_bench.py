"""Measure how busy the first screen keeps the browser's main thread in JupyterLab, while nobody
touches it. The baseline is the time that passes.
"""

import shutil
from pathlib import Path
from typing import Any

import pytest
from browser.chromium import PATIENCE_MS, open_lab
from timing.goals import Expect, Target

from k8sedu.course.reader import copies, launch

pytestmark = [pytest.mark.bench, pytest.mark.needs("chromium")]

MAP = "00_map.ipynb"
SETTLING_MS = 5_000
WATCHED_MS = 4_000
IN_SMALL = None
"""The tests in `tests/browser` open the same screen, so there is no small version."""


def busy_share(page: Any) -> float:
    """Return Chromium's `TaskDuration` as a share of the time."""
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable")

    def read_metrics() -> dict[str, float]:
        metrics = session.send("Performance.getMetrics")["metrics"]
        return {metric["name"]: metric["value"] for metric in metrics}

    before = read_metrics()
    page.wait_for_timeout(WATCHED_MS)
    after = read_metrics()
    busy_s, passed_s = (after[name] - before[name] for name in ("TaskDuration", "Timestamp"))
    return busy_s / passed_s


def test_the_first_screen_leaves_the_browser_free(
    expect: Expect, browser: Any, tmp_path: Path
) -> None:
    """The election plays on a laptop's screen, and then it is scrolled out of sight."""
    shutil.copy(copies.home() / MAP, tmp_path)
    settings = str(tmp_path / "settings")
    launch.write(Path(settings), {})
    with (
        open_lab(tmp_path, JUPYTER_PATH=settings, JUPYTER_CONFIG_PATH=settings) as lab,
        browser.new_page(viewport={"width": 1440, "height": 757}) as page,
    ):
        page.set_default_timeout(PATIENCE_MS)
        page.goto(f"{lab.url}/lab/tree/{MAP}")
        page.locator(".k8sedu-card.question:visible:not([inert] *)").first.wait_for()
        page.wait_for_timeout(SETTLING_MS)

        def measure() -> list[float]:
            page.locator(".k8sedu-map .election").scroll_into_view_if_needed()
            in_sight = busy_share(page)
            page.locator(".k8sedu-note.asks").scroll_into_view_if_needed()
            return [in_sight, busy_share(page)]

        targets = {
            "the first screen's tasks / the time": Target(goal=0.94 / 3, bound=0.4),
            "the same, out of sight": 0.03,
        }
        expect(measure, targets, turns=3)
