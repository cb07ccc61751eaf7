"""Tests for the first screen of the course, as a page without a kernel."""

from collections.abc import Callable
from pathlib import Path

import pytest

from browser.chromium import Watched
from k8sedu.course.first_screen.page import screen
from k8sedu.course.lesson_list import named
from k8sedu.course.steps.navigation import standing_of

pytestmark = pytest.mark.needs("chromium")


@pytest.mark.parametrize("size", [(1300, 630), (390, 844)], ids=["jupyterlab", "phone"])
def test_a_newcomer_stops_the_leader_and_chooses_an_order(
    watch: Callable[..., Watched], tmp_path: Path, size: tuple[int, int]
) -> None:
    """The wide size is what JupyterLab leaves of a laptop's screen; all lessons fit into it."""
    file = tmp_path / "map.html"
    file.write_text(f'<!doctype html><meta charset="utf-8">{screen(standing_of({}))}', "utf-8")
    width, height = size
    watched = watch(width=width, height=height, offline=True)
    page = watched.page
    page.goto(file.as_uri())
    page.locator('.leader[data-server="n4"]').wait_for(state="attached")
    last = page.locator(".parts:visible" if width > height else ".stop").bounding_box()
    assert last["y"] + last["height"] < height
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    page.get_by_role("button", name="Crash the leader").click()
    page.locator('.leader[data-server="n5"]').wait_for(state="attached")
    page.get_by_role("button", name="Pause").click()
    page.get_by_role("button", name="Play").wait_for()
    start = page.get_by_role("link", name="Start →")
    assert start.get_attribute("href") == "#shop"
    assert page.locator(".core a:visible").count() == 7
    page.get_by_role("button", name="Workloads").click()
    assert page.locator(".core a:visible").count() == 8
    assert start.get_attribute("href") == named("one_cluster").file
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    page.get_by_role("button", name="Kubernetes first").click()
    assert start.get_attribute("href") == named("one_cluster").file
    assert page.locator(".parts > .now:first-child:visible").get_attribute("data-part") == "cluster"
    page.locator(".parts summary:visible").last.click()
    page.wait_for_function(
        "document.querySelector('details[open] ol').getBoundingClientRect().bottom < innerHeight"
    )
    watched.no_network()


def test_a_newcomer_is_led_to_the_journey(watch: Callable[..., Watched], tmp_path: Path) -> None:
    """It follows the lists of lessons."""
    file = tmp_path / "map.html"
    below = '<h2 style="height:2000px">Journey</h2>'
    file.write_text(f'<meta charset="utf-8">{screen(standing_of({}), "key")}{below}', "utf-8")
    page = watch(width=1300, height=630, offline=True).page
    page.goto(file.as_uri())
    page.locator(".k8sedu-map[data-mounted] .go a:visible").click()
    assert 0 <= page.locator("h2").bounding_box()["y"] < 100


def test_no_core_lesson_is_alone_in_its_row(watch: Callable[..., Watched], tmp_path: Path) -> None:
    """On a hub, the file browser stays open and takes part of a laptop's width."""
    file = tmp_path / "map.html"
    file.write_text(f'<!doctype html><meta charset="utf-8">{screen(standing_of({}))}', "utf-8")
    page = watch(width=1000, height=630, offline=True).page
    page.goto(file.as_uri())
    tops = [link.bounding_box()["y"] for link in page.locator(".core a:visible").all()]
    assert tops[-1] == tops[-2]
