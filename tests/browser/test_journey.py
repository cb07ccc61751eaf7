"""A station of a Pod's journey opens its own picture, also without a kernel."""

import pytest
from support.applications import SHOP

from browser.players import PLAYER, at_rest, playing
from k8sedu import kube

pytestmark = pytest.mark.needs("chromium")


@pytest.mark.parametrize("width", [1080, 390])
def test_a_revision_opens_the_trees_at_that_write(watch, width):
    """Keys then move only the close-up, and Escape returns to the same step."""
    run = kube.simulate(SHOP, duration_s=4)
    binding = run.where("bind")[0].detail
    watched = playing(watch, run.follow(binding.object).film, is_live=False, width=width)
    page = watched.page
    page.keyboard.press("End")
    at_rest(watched)
    assert "--at: 100%" in page.locator(".track").get_attribute("style")
    assert page.locator(".subtitle").evaluate("hint => hint.scrollWidth <= hint.clientWidth")
    page.get_by_role("button", name=f"Revision {binding.revision}:").click()
    title = page.locator("dialog h2")
    title.filter(has_text=f"Revision {binding.revision}:").wait_for()
    page.keyboard.press("ArrowLeft")
    title.filter(has_text="is created").wait_for()
    page.keyboard.press("Escape")
    page.locator("dialog").wait_for(state="detached")
    assert page.evaluate(f"{PLAYER}.clock.index") == 8
    page.keyboard.press("ArrowLeft")
    at_rest(watched)
    assert page.evaluate(f"[{PLAYER}.clock.index, {PLAYER}.pointing.tip.hidden]") == [7, True]
