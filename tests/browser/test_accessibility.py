"""axe-core finds no violation in the player."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.needs import path_of
from support.sample_film import specimen

from browser.lanes import lanes, operations
from browser.players import CARD, PLAYER, Watch, answer, choose_option, go, playing, show_card
from k8sedu import borg, etcd, kube, raft
from k8sedu.kube import proxy, scheduler
from k8sedu.stage import Explorer

pytestmark = pytest.mark.needs("chromium")

AUDIT = """async (selector) => {
    const { violations } = await axe.run(document.querySelector(selector), { resultTypes: ["violations"] });
    return violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html.slice(0, 160)}`));
}"""
LABS: dict[str, Callable[[], Explorer]] = {
    "election": raft.lab,
    "trees": etcd.lab,
    "lease": etcd.lease_lab,
    "borg": borg.lab,
    "scheduler": scheduler.lab,
    "service": proxy.lab,
    "cluster": kube.lab,
}


def violations(page: Any, selector: str = ".k8sedu-film") -> list[str]:
    """Return what axe-core finds in a part of a page."""
    if not page.evaluate("'axe' in window"):
        page.evaluate(Path(path_of("js-tools"), "axe-core/axe.min.js").read_text(encoding="utf-8"))
    return list(page.evaluate(AUDIT, selector))


@pytest.mark.needs("js-tools")
@pytest.mark.parametrize(("theme", "width"), [("light", 1080), ("dark", 1080), ("light", 390)])
def test_the_frame_has_no_violation(watch: Watch, theme: str, width: int) -> None:
    """This holds with a task, with each box open, with named steps, and with a picture's card."""
    watched = playing(watch, lanes(notice="Dropped."), color_scheme=theme, width=width, height=900)
    page = watched.page
    go(watched, 6)
    show_card(watched, CARD)
    page.get_by_role("button", name="All controls").click()
    page.get_by_role("button", name="n1").click()
    assert violations(page) == []
    answer(watched, operations())
    page.get_by_role("button", name="speed, save and help").click()
    assert violations(page) == []
    page.keyboard.press("Escape")
    answer(watched, specimen())
    choose_option(page, "keys and legend")
    assert violations(page) == []


@pytest.mark.needs("js-tools")
@pytest.mark.parametrize("name", LABS)
def test_a_lab_has_no_violation(watch: Watch, name: str) -> None:
    """Each lab is checked with its own shapes and controls, in the middle of its run."""
    watched = playing(watch, LABS[name]().film)
    go(watched, watched.page.evaluate(f"{PLAYER}.clock.last >> 1"))
    assert violations(watched.page) == []
    watched.no_failed_requests()
