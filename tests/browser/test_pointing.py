"""Pointing at shapes, choosing them, and moving those that are handles."""

import pytest

from browser.chromium import Watched
from browser.lanes import lanes
from browser.players import (
    HOME,
    PLAYER,
    Watch,
    answer,
    at_rest,
    box_of,
    go,
    index,
    playing,
    reply,
    sent,
)

pytestmark = pytest.mark.needs("chromium")

FOCUSED = f"{HOME}.shadowRoot.activeElement?.ariaLabel"
LIT = f"[...{HOME}.shadowRoot.querySelectorAll('.lit')].map((each) => each.sprite.id)"


def middle(watched: Watched, shape: str) -> tuple[float, float]:
    box = box_of(watched, shape)
    return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2


def reached_by_tab(watched: Watched) -> list[str]:
    """Return the names of the shapes that Tab visits before the transport bar."""
    watched.page.locator(".player").focus()
    names: list[str] = []
    while not names or not names[-1].startswith("one step back"):
        watched.page.keyboard.press("Tab")
        names.append(watched.page.evaluate(FOCUSED))
    return names[:-1]


def test_what_cannot_be_seen_cannot_be_chosen(watch: Watch) -> None:
    """A shape with opacity 0 or behind the curtain takes neither a click nor the focus."""
    watched = playing(watch, lanes())
    go(watched, 2)
    assert reached_by_tab(watched) == ["n1", "write 1", "write 2", "crash"]
    for shape in ("late", "write#4"):
        watched.page.mouse.click(*middle(watched, shape))
        assert watched.page.evaluate(f"{PLAYER}.details.selected") is None
        assert watched.page.locator(".tip").is_hidden()
    go(watched, 5)
    assert {"late", "write 4"} <= set(reached_by_tab(watched))


def test_the_keyboard_stays_in_the_player_when_a_shape_goes(watch: Watch) -> None:
    """Otherwise the next key would be a command of the notebook."""
    watched = playing(watch, lanes())
    go(watched, 5)
    watched.page.get_by_role("button", name="late").focus()
    for step in (4, 3):
        watched.page.keyboard.press("ArrowLeft")
        at_rest(watched)
        assert index(watched) == step
    assert watched.page.evaluate(FOCUSED) == "Lanes"


def test_pointing_names_a_shape_and_lights_what_belongs_to_it(watch: Watch) -> None:
    """The pointer and the keyboard have the same effect."""
    watched = playing(watch, lanes())
    go(watched, 5)
    watched.page.mouse.move(*middle(watched, "write#2"))
    assert watched.page.locator(".tip").inner_text() == "write 2"
    assert watched.page.evaluate(LIT) == ["write#2", "entry#2"]
    watched.page.mouse.move(1, 1)
    assert watched.page.evaluate(LIT) == []
    for _ in range(2):
        watched.page.keyboard.press("Tab")
    assert watched.page.locator(".tip").inner_text() == "write 1"
    assert watched.page.evaluate(LIT) == ["write#1", "entry#1"]


def test_details_open_at_the_shape(watch: Watch) -> None:
    """Without a card they open in a box, above the actions if the shape has any."""
    watched = playing(watch, lanes())
    page = watched.page
    go(watched, 5)
    page.get_by_role("button", name="write 3").click()
    assert page.locator(".over dl").inner_text().split() == ["revision", "3"]
    page.get_by_role("button", name="n1").click()
    assert page.locator(".over dd").all_inner_texts() == ["leader", "1"]
    assert page.get_by_role("menuitem").all_inner_texts() == ["Stop", "Pause"]
    page.keyboard.press("Escape")
    assert page.locator(".over > *").count() == 0


def test_a_handle_is_dragged_to_its_nearest_stop(watch: Watch) -> None:
    """The shape follows the pointer, and the lab gets one value at the end."""
    watched = playing(watch, lanes())
    mouse = watched.page.mouse
    (x, y), (goal, _) = middle(watched, "fault/300000"), middle(watched, "write#6")
    mouse.move(x, y)
    mouse.down()
    mouse.move(goal + 12, y + 30, steps=3)
    assert middle(watched, "fault/300000")[0] == pytest.approx(goal, abs=1)
    assert watched.page.evaluate("window.sent") is None
    mouse.up()
    assert sent(watched) == ("when", 600_000)
    reply(watched, error="Too late.")
    assert middle(watched, "fault/300000")[0] == pytest.approx(x, abs=1)


def test_a_handle_follows_the_arrow_keys(watch: Watch) -> None:
    """The keys move the handle and not the film, and it keeps the focus under its new id, even
    if it is absent in between.
    """
    watched = playing(watch, lanes())
    handle = watched.page.get_by_role("slider", name="crash")
    handle.press("ArrowRight")
    assert sent(watched) == ("when", 400_000)
    answer(watched, lanes(crash_us=400_000))
    go(watched, 12)
    go(watched, 0)
    watched.page.keyboard.press("Home")
    assert sent(watched) == ("when", 0)
    assert index(watched) == 0
    watched.no_failed_requests()
