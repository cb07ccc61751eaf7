"""A cell's player on a slide of someone else's reveal.js deck."""

from pathlib import Path
from typing import Any

import pytest
from support.documents import election

from k8sedu import Say, raft
from k8sedu.slides import reveal
from k8sedu.stage import Player

pytestmark = pytest.mark.needs("chromium")

PLAYERS = "[...document.querySelectorAll('.k8sedu-film > div')].map((home) => home.k8sedu)"
STATE = f"""() => [
    [...document.querySelectorAll(".slides > section")].findIndex((slide) => slide.matches(".present")),
    ...{PLAYERS}.map((player) => player.caption.textContent),
    document.querySelectorAll("p.fragment.visible").length,
].join(" ")"""


def write_output(*words: str) -> str:
    run = raft.simulate("at 0 timeout n1", size=3, duration="100ms")
    player = run.walkthrough([Say(word, at="50ms", show="servers") for word in words])
    return player.page_part(picture=player.still())


def open_talk(watch: Any, folder: Path, slide: str, players: int = 1) -> Any:
    """Open a deck that hides its `Reveal` object, and go to the slide after the first."""
    (folder / "talk.html").write_text(
        f'<!doctype html><meta charset="utf-8"><style>{reveal.style()}</style><div class="reveal">'
        f'<div class="slides"><section>Start</section><section>{slide}</section>'
        f"<section>End</section></div></div><script>{reveal.script()}</script>"
        "<script>Reveal.initialize({transition: 'none'}); window.Reveal = undefined</script>",
        encoding="utf-8",
    )
    page = watch(width=1280, height=720, offline=True).page
    page.set_default_timeout(25_000)
    page.goto((folder / "talk.html").as_uri())
    page.wait_for_function(f"() => {PLAYERS}.length === {players}")
    page.wait_for_selector(".reveal.ready")
    page.keyboard.press("PageDown")
    return page


def expect_state(page: Any, state: str) -> None:
    is_still = f"{PLAYERS}.every((player) => !player.clock.busy)"
    page.wait_for_function(f"(state) => ({STATE})() === state && {is_still}", arg=state)


def test_a_clicker_goes_through_players_and_fragments_in_order(watch: Any, tmp_path: Path) -> None:
    """Forward and backward, each click takes one step, in the order of the slide."""
    fragment = '<p class="fragment">Then</p>'
    slide = f"{fragment}{write_output('a', 'b')}{fragment}{write_output('x', 'y')}"
    page = open_talk(watch, tmp_path, slide, players=2)
    states = ["1 a x 0", "1 a x 1", "1 b x 1", "1 b x 2", "1 b y 2", "2 b y 2"]
    for key, expected_states in (("PageDown", states[1:]), ("PageUp", states[-2::-1])):
        for state in expected_states:
            page.keyboard.press(key)
            expect_state(page, state)


def test_the_clicker_continues_where_the_player_was_left(watch: Any, tmp_path: Path) -> None:
    """A step with the player's own controls counts, and the focus does not trap the clicker."""
    page = open_talk(watch, tmp_path, write_output("a", "b", "c"))
    page.locator(".player").focus()
    page.evaluate(f"{PLAYERS}[0].advance()")
    page.wait_for_selector(".k8sedu-stop.visible", state="attached")
    for state in ("1 c 0", "2 c 0"):
        page.keyboard.press("PageDown")
        expect_state(page, state)


def test_nothing_gives_the_end_away_and_the_player_fits(watch: Any, tmp_path: Path) -> None:
    """Quarto moves the still out of the cell's output."""
    player = Player(election())
    output, _, still = player.page_part(picture=player.still()).partition("<img data-summary")
    slide = f'<h2 style="height: 250px">Who leads?</h2>{output}</div><img data-summary{still.removesuffix("</div>")}'
    page = open_talk(watch, tmp_path, slide)
    assert page.locator("img").count() == 0
    assert page.evaluate(f"{PLAYERS}[0].clock.index") == 0
    page.wait_for_function(f"() => {PLAYERS}[0].root.getBoundingClientRect().bottom < innerHeight")
