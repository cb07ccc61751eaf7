"""Tests for the first screen of the site."""

from collections.abc import Callable
from pathlib import Path

import pytest

from browser.chromium import Watched
from k8sedu.publishing.website import build as site
from k8sedu.publishing.website import outline
from k8sedu.publishing.website.hosting import UNKNOWN_HOST

pytestmark = pytest.mark.needs("chromium")


@pytest.mark.parametrize("size", [(1440, 757), (390, 844)], ids=["laptop", "telephone"])
def test_a_stranger_stops_the_leader_on_the_first_screen(
    watch: Callable[..., Watched], tmp_path: Path, size: tuple[int, int]
) -> None:
    """The film runs, the button is in view, and a press has its effect without a network."""
    start = site.contents(outline.entries(), "en", is_live=True)
    site.publish(start, tmp_path, "index.html", about="", host=UNKNOWN_HOST)
    width, height = size
    watched = watch(width=width, height=height, offline=True)
    page = watched.page
    page.goto((tmp_path / "index.html").as_uri())
    page.get_by_text("n5 leads.").wait_for()
    page.wait_for_function("document.querySelector('.k8sedu-film > div').k8sedu.clock.playing")
    button = page.get_by_role("button", name="Crash the leader")
    place = button.bounding_box()
    assert place["y"] + place["height"] < height
    button.click()
    page.get_by_text("n5 has stopped.").wait_for()
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    watched.no_network()
