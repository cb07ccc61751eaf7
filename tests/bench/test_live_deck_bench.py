"""Measure what a live deck costs its lecturer: the time until it opens, and until a lab does.

The baselines are the same deck without Python, and an action in the same lab on a live page.
"""

from dataclasses import replace
from pathlib import Path
from typing import Any

import nbformat
import pytest
from timing.goals import Expect, Target

from k8sedu.slides.build import DeckOptions, write
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.web.live.bundle import NAME, write_python
from k8sedu.web.pages.execution import execute
from k8sedu.web.pages.page import Surroundings, page_of

pytestmark = [pytest.mark.bench, pytest.mark.needs("chromium", "npm"), pytest.mark.timeout(1_800)]

IN_SMALL = None
"""Each test starts Python in a browser, which takes many seconds, so there is no small version."""
RUNS = {
    "raft": 'raft.simulate("at 600ms crash leader", seed=7, duration="1.5s")',
    "etcd": 'etcd.simulate("at 2s put a 1", duration="6s")',
    "kube": 'kube.simulate(script="at 0s create deploy web --image=web:1 --replicas=3", duration="10s")',
}
ACTIONS = {
    "raft": {"control": "stop_leader"},
    "etcd": {"control": "stop_leader"},
    "kube": {"control": "replicas", "value": 5},
}
PATIENCE_MS = 300_000
PAGE_PLAYER = "document.querySelector('.k8sedu-film > div')?.k8sedu"
NEXT_PICTURE = "await new Promise((done) => requestAnimationFrame(() => setTimeout(done)))"
ACT = f"""async (action) => {{
    const player = {PAGE_PLAYER};
    await player.model.send({{ whole: "missed" }}, "query");  // the lab is open before the action
    player.seek(() => player.clock.seek(player.film.end * 0.9));
    {NEXT_PICTURE};
    const begin = performance.now();
    await player.lab.send(action, true);
    {NEXT_PICTURE};
    return performance.now() - begin;
}}"""
OPEN = f"""async (slide) => {{
    Reveal.slide(slide);
    const begin = performance.now();
    Reveal.triggerKey(76);
    while (!document.querySelector(".sheet > .lab")) await new Promise((done) => setTimeout(done));
    {NEXT_PICTURE};
    return performance.now() - begin;
}}"""
FIRST_PICTURE = f"{PAGE_PLAYER} && Reveal.isReady() && performance.now()"


def write_notebook(path: Path, *sources: str) -> Path:
    cells = [
        nbformat.v4.new_code_cell(source, metadata={"tags": ["slide", "hide-input"]})
        for source in sources
    ]
    nbformat.write(nbformat.v4.new_notebook(cells=cells), path)
    return path


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a folder with a live deck, a plain deck and a live page for each run."""
    place = tmp_path_factory.mktemp("decks")
    write_python(place)
    for name, call in RUNS.items():
        code = f"from k8sedu import {name}\nrun = {call}"
        talk = write_notebook(place / "talk.ipynb", f"{code}\nrun.play()", *["run.play()"] * 2)
        order = DeckOptions(html=place / f"{name}-plain.html", measured=False)
        write(run_for_deck(talk), order)
        live_order = replace(order, html=place / f"{name}-deck.html", python=NAME)
        assert write(run_for_deck(talk, is_live=True), live_order).labs == 3
        lesson = execute(write_notebook(place / "lesson.ipynb", f"{code}\nrun.lab()"))
        page, _ = page_of(lesson, around=Surroundings(python=NAME))
        (place / f"{name}-page.html").write_text(page, encoding="utf-8")
    return place


def open_page(browser: Any, file: Path, condition: str) -> tuple[Any, Any]:
    """Return a page once a condition holds, and the condition's value."""
    page = browser.new_page(reduced_motion="reduce")
    page.goto(file.as_uri())
    return page, page.wait_for_function(condition, timeout=PATIENCE_MS).json_value()


@pytest.mark.parametrize("name", RUNS)
def test_a_lab_opens_about_as_fast_as_it_acts(
    expect: Expect, browser: Any, folder: Path, name: str
) -> None:
    """The deck prepares the lab while its slide, or the one before it, is on screen. A lecturer who
    jumps to another slide and presses L at once also waits for that.
    """

    def measure() -> tuple[float, float]:
        is_ready = f"document.documentElement.dataset.python && Boolean({PAGE_PLAYER})"
        page, _ = open_page(browser, folder / f"{name}-page.html", is_ready)
        action_ms = page.evaluate(ACT, ACTIONS[name])
        page.close()
        is_prepared = "k8seduDeck.labs?.[1].spare?.isLoaded"
        page, _ = open_page(browser, folder / f"{name}-deck.html", is_prepared)
        prepared_ms = page.evaluate(OPEN, 0)
        page.keyboard.press("l")
        unprepared_ms = page.evaluate(OPEN, 2)
        page.close()
        return prepared_ms / action_ms, unprepared_ms / action_ms

    targets = {
        f"opening the lab of {name} / an action on a live page": Target(goal=2, bound=2),
        f"the same right after a jump, for {name}": Target(goal=2, bound=4),
    }
    expect(measure, targets)


def test_a_live_deck_opens_as_soon_as_a_plain_one(
    expect: Expect, browser: Any, folder: Path
) -> None:
    """Python loads after the first picture."""

    def time_first_picture(file: Path) -> float:
        page, time_ms = open_page(browser, file, FIRST_PICTURE)
        page.close()
        return float(time_ms)

    def measure() -> float:
        live_ms = min(time_first_picture(folder / "kube-deck.html") for _ in range(5))
        return live_ms / min(time_first_picture(folder / "kube-plain.html") for _ in range(5))

    expect(
        measure, {"the first picture of a live deck / of a plain one": Target(goal=1.2, bound=1.5)}
    )
