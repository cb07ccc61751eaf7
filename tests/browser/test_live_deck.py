"""A lecturer answers "what if?" in a deck from a USB stick, with real keys and clicks."""

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import nbformat
import pytest

from browser.chromium import Watched
from browser.firefox import open_firefox
from browser.webdriver import PATIENCE_S, Window
from k8sedu.slides.build import DeckOptions, build
from k8sedu.web.live.bundle import NAME, write_python

pytestmark = pytest.mark.needs("npm")

CELLS = {
    "election": """from k8sedu import puzzles, raft
from k8sedu.stage import Say
run = raft.simulate(size=3, seed=7, duration_ms=500)
run.walkthrough([
    Say("Three servers.", show="servers"),
    Say("One of them leads.", at="400ms", show="terms"),
    Say("It still does.", at="450ms", show="timers"),
])""",
    "puzzle": """wins = puzzles.Measure("wins", lambda period: len(period.where("become_leader")))
puzzles.Puzzle(
    "Keep the leader", start=run, goal=wins.at_most(0), design=["restart"],
    trials=[puzzles.Trial("calm", "", duration="1s")],
).lab()""",
    "end": "print('The end')",
}
LAB = "document.querySelector('.lab .frame > div')?.k8sedu"
PLACE = "[Reveal.getCurrentSlide().id, k8seduDeck.playerOf(k8seduDeck.labs[0].box).clock.time]"
SCRIPT = f"{LAB}.lab.panel.lines.map((line) => line[1])"
IS_IDLE = f"!{LAB}.clock.busy && !{LAB}.lab.unanswered.length"


class ChromiumWindow:
    """A page of Playwright with the methods of `Window`."""

    def __init__(self, page: Any) -> None:
        self.page = page
        self.goto = page.goto
        self.evaluate = page.evaluate
        self.press = page.keyboard.press
        self.click = page.mouse.click

    def wait_for(self, condition: str) -> None:
        """Wait until an expression is true."""
        self.page.wait_for_function(f"Boolean({condition})", timeout=PATIENCE_S * 1000)


@pytest.fixture(scope="module")
def deck(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a live deck, with its Python beside it."""
    folder = tmp_path_factory.mktemp("stick")
    tags = {"tags": ["slide", "hide-input"]}
    cells = [
        nbformat.v4.new_code_cell(code, id=name, metadata=tags) for name, code in CELLS.items()
    ]
    nbformat.write(nbformat.v4.new_notebook(cells=cells), folder / "talk.ipynb")
    order = DeckOptions(html=folder / "talk.html", measured=False, python=NAME)
    assert build(folder / "talk.ipynb", order).remarks == ()
    write_python(folder, compiling=False, page=order.html.read_text(encoding="utf-8"))
    return order.html


def open_second_step(window: Window | ChromiumWindow, deck: Path) -> None:
    window.goto(deck.as_uri())
    window.wait_for("Boolean(k8seduDeck.labs && k8seduDeck.playerOf(k8seduDeck.labs[0].box))")
    window.press("PageDown")
    window.wait_for(f"{PLACE}[1] === 400000")


def click_in_lab(window: Window | ChromiumWindow, selector: str, text: str = "") -> None:
    element = (
        f"[...{LAB}.root.querySelectorAll('{selector}')]"
        f".find((part) => part.textContent.includes('{text}'))"
    )
    window.wait_for(f"Boolean({element})")
    box = window.evaluate(f"{element}.getBoundingClientRect().toJSON()")
    window.click(round(box["x"] + box["width"] / 2), round(box["y"] + box["height"] / 2))


def give_lecture(window: Window | ChromiumWindow, deck: Path) -> None:
    """Open the lab, act, type, step on, leave, return, and pass a puzzle with the clicker."""
    open_second_step(window, deck)
    window.press("l")
    window.wait_for(f"Boolean({LAB})")
    opening = f"[{LAB}.clock.time, {LAB}.clock.playing, {LAB}.controls.isShown]"
    assert window.evaluate(opening) == [400_000, False, False]
    shapes = window.evaluate(f"[...{LAB}.film.frames[{LAB}.clock.index].shapes.keys()].join()")
    assert "role/n1/1" in shapes  # its term
    assert "arc" not in shapes  # the timers belong to the next sentence

    click_in_lab(window, ".clickable", "n2")
    click_in_lab(window, '[role="menuitem"]', "crash")
    window.wait_for(f"{SCRIPT}.length === 1 && {IS_IDLE}")
    assert window.evaluate(SCRIPT) == ["at 400ms crash n2"]

    # Space, N, L, S and the arrows are keys of the deck, too.
    for key in ["t", *"isolate n1", "ArrowLeft", "ArrowRight", "Enter"]:
        window.press(key)
    window.wait_for(f"{SCRIPT}.length === 2 && {IS_IDLE}")
    assert window.evaluate(SCRIPT)[1].endswith("isolate n1")

    time_us = window.evaluate(f"{LAB}.clock.time")
    window.press("PageDown")  # the prompt still has the focus
    window.wait_for(f"{LAB}.clock.time > {time_us} && {IS_IDLE}")
    experiment = window.evaluate(f"[{LAB}.clock.time, {SCRIPT}]")
    for key in ("Escape", "Escape"):
        window.press(key)
    assert window.evaluate(f"[Boolean({LAB}), Reveal.isOverview()]") == [False, False]
    assert window.evaluate(PLACE) == ["election", 400_000]
    window.press("l")
    assert window.evaluate(f"[{LAB}.clock.time, {SCRIPT}]") == experiment

    window.press("n")
    window.wait_for(f"{LAB}?.root.textContent.includes('Keep the leader')")
    click_in_lab(window, "button", "Test my design")
    window.wait_for(f"{LAB}.lab.panel.puzzle.trials[0][1] === 'passed' && {IS_IDLE}")
    for _ in range(20):
        window.press("PageDown")
    assert window.evaluate(PLACE)[0] == "end"
    for key in ("p", "p", "l"):
        window.press(key)
    assert window.evaluate(f"[{LAB}.clock.time, {SCRIPT}]") == experiment


@pytest.mark.needs("chromium")
def test_a_lecturer_answers_what_if(deck: Path, watch: Callable[..., Watched]) -> None:
    """The deck makes no network request, and no script fails."""
    watched = watch(width=1280, height=720, offline=True, reduced_motion="reduce")
    give_lecture(ChromiumWindow(watched.page), deck)
    watched.no_failed_requests()


@pytest.mark.needs("chromium")
def test_a_line_waits_for_a_lab_that_is_loading(deck: Path, watch: Callable[..., Watched]) -> None:
    """Its N and its space would otherwise turn the slide."""
    window = ChromiumWindow(watch(offline=True, reduced_motion="reduce").page)
    open_second_step(window, deck)
    for key in ["l", "t", *"crash n2"]:
        window.press(key)
    window.wait_for(f"{LAB}?.lab.box.input.value === 'crash n2'")
    assert window.evaluate(PLACE) == ["election", 400_000]


@pytest.mark.nightly
@pytest.mark.needs("firefox", "geckodriver")
def test_a_lecturer_answers_what_if_in_firefox(deck: Path) -> None:
    """The same lecture works in another engine, and with motion."""
    with open_firefox() as window:
        give_lecture(window, deck)


@pytest.mark.needs("chromium")
def test_without_its_python_the_deck_still_works(
    deck: Path, tmp_path: Path, watch: Callable[..., Watched]
) -> None:
    """The key says what is wrong, and the clicker goes on through the recordings."""
    window = ChromiumWindow(watch(offline=True, reduced_motion="reduce").page)
    open_second_step(window, Path(shutil.copy(deck, tmp_path)))
    window.press("l")
    window.wait_for("document.querySelector('.lab-message').textContent.includes('could not')")
    window.press("PageDown")
    window.wait_for(f"{PLACE}[1] === 450000")
    window.press("PageDown")
    assert window.page.locator("#puzzle .player").is_visible()
