"""Tests for the pages of a poll in a real browser: the phone's and the projector's."""

from collections.abc import Iterator
from typing import Any

import pytest

from browser.chromium import PATIENCE_MS
from k8sedu.publishing.website.voting import MAX_CHOICES, Poll, Voting

pytestmark = pytest.mark.needs("chromium")

QUESTION = "A node is cut off from the control plane for five minutes. What happens to its Pods?"
SENTENCES = (
    "They keep running, and are replaced elsewhere",
    "The kubelet stops them after forty seconds",
    "The scheduler moves them to another node",
    "Nothing happens until the node comes back",
)
POLLS = {
    "sentences": ("en", Poll(QUESTION, SENTENCES)),
    "most": ("en", Poll(QUESTION, tuple(f"{SENTENCES[1]} {n}" for n in range(MAX_CHOICES)))),
    "chinese": (
        "zh",
        Poll(
            "一个节点与控制平面断开连接五分钟之后，这个节点上的 Pod 会发生什么？",
            tuple(f"它们继续运行，并在 {n} 分钟后由其他节点上的新副本替代" for n in range(8)),
        ),
    ),
}
FITS = """async () => {
    await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
    const page = document.documentElement;
    return page.scrollHeight <= innerHeight && page.scrollWidth <= innerWidth;
}"""


@pytest.fixture
def tab(browser: Any) -> Iterator[Any]:
    """Return a tab in a browser without cookies."""
    with browser.new_context() as context:
        context.set_default_timeout(PATIENCE_MS)
        yield context.new_page()


@pytest.mark.parametrize("name", POLLS)
def test_a_poll_fits_on_the_screen(tab: Any, name: str) -> None:
    """Nobody has to scroll, before or after the result is shown."""
    language, poll = POLLS[name]
    with Voting(poll, language=language) as voting:
        voting.vote("ann", 0)
        tab.goto(voting.lecturer_url)
        for state in ("visible", "hidden"):
            tab.wait_for_selector("button", state=state)
            for width, height in ((390, 760), (1440, 757), (1280, 720)):
                tab.set_viewport_size({"width": width, "height": height})
                assert tab.evaluate(FITS), (state, width)
            label, bar = (tab.locator(f".row > {tag}").first for tag in ("span", "div"))
            assert label.bounding_box()["height"] <= bar.bounding_box()["height"]  # one line
            if state == "visible":
                tab.click("button")


def test_a_phone_keeps_its_vote_in_each_of_two_polls(tab: Any) -> None:
    """It has one vote in each, and sees that vote when it loads the page again."""
    poll = Poll("Who leads?", ("n1", "n2"))
    with Voting(poll, language="en") as first, Voting(poll, language="en") as second:
        for voting, before, choice in (
            (first, "Choose one.", "n1"),
            (second, "Choose one.", "n2"),
            (first, "Your vote: n1. You can change it.", "n2"),
        ):
            tab.goto(voting.url)
            assert tab.inner_text("p") == before
            tab.click(f"button:text('{choice}')")
            tab.wait_for_selector(f"p:has-text('Your vote: {choice}')")
        tab.reload()
        assert tab.locator("[aria-pressed=true]").all_inner_texts() == ["n2"]
        assert first.counts() == second.counts() == {"n1": 0, "n2": 1}
