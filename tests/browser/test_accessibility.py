"""The player says what it shows, follows the display settings, and passes axe-core."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from support.described_film import ROWS, described_film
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


def read_tree(page: Any) -> set[str]:
    """Return the names in Chromium's accessibility tree."""
    nodes = page.context.new_cdp_session(page).send("Accessibility.getFullAXTree")["nodes"]
    return {node["name"]["value"] for node in nodes if not node["ignored"] and "name" in node}


@pytest.mark.needs("js-tools")
def test_rows_replace_the_loose_labels(watch: Watch) -> None:
    """What can be clicked or dragged stays, and a step without rows gets its labels back."""
    watched = playing(watch, described_film())
    page = watched.page
    all_rows = {row.text.en for rows in ROWS for row in rows}
    for step, rows in enumerate(ROWS):
        go(watched, step)
        names = read_tree(page)
        assert names & all_rows == {row.text.en for row in rows}
        assert ("loose label" in names) == (not rows)
        assert "crash" in names
        button = "server n1" if rows else "server n1. n1 13"
        page.get_by_role("button", name=button, exact=True).wait_for()
        assert button in read_tree(page)
    assert page.get_by_role("slider", name="crash").get_attribute("aria-valuetext") == "4673 ms"
    choose_option(page, "describe the picture")
    in_box = page.get_by_role("dialog").get_by_role("listitem")
    assert in_box.all_inner_texts() == [row.text.en for row in ROWS[-1]]
    assert violations(page) == []
    page.get_by_role("button", name="中文").click()
    page.keyboard.press("d")
    assert in_box.all_inner_texts() == [row.text.zh for row in ROWS[-1]]


def test_a_long_headline_keeps_its_end(watch: Watch) -> None:
    """It shrinks and then wraps, and the picture stays where it is."""
    film = described_film()
    frames = tuple(
        frame._replace(scene=replace(frame.scene, title="The EndpointSlice lags behind. " * count))
        for count, frame in enumerate(film.frames, 1)
    )
    watched = playing(watch, replace(film, frames=frames))
    fits = "(h) => h.scrollWidth <= h.clientWidth && h.clientHeight <= h.parentElement.clientHeight"
    picture = watched.page.locator(".stage").bounding_box()
    for step in range(len(frames)):
        go(watched, step)
        assert watched.page.locator(".headline h2").evaluate(fits)
        assert watched.page.locator(".stage").bounding_box() == picture


def test_zoom_enlarges_text_and_picture(watch: Watch) -> None:
    """At 200 %, the window has half as many CSS pixels, and each is twice as large."""
    watched = playing(watch, lanes())
    show_card(watched, CARD)

    def measure(width: int, height: int) -> list[float]:
        watched.page.set_viewport_size({"width": width, "height": height})
        return list(
            watched.page.evaluate(f"""() => {{
                const {{ layout, caption, task, stageSvg }} = {PLAYER};
                layout.measure();
                const sizeOf = (text) => parseFloat(getComputedStyle(text).fontSize);
                return [sizeOf(caption), sizeOf(task.body), stageSvg.clientWidth];
            }}""")
        )

    for width, height in ((1440, 800), (1920, 1080)):
        pairs = zip(measure(width, height), measure(width // 2, height // 2), strict=True)
        caption, card, picture = (2 * zoomed / plain for plain, zoomed in pairs)
        assert min(caption, card) >= 1.8
        assert picture >= 1.5


def test_a_picture_keeps_its_paper_in_a_contrast_theme(watch: Watch) -> None:
    """The theme turns the page black, but not the dark letters of a light picture white."""
    page = playing(watch, replace(described_film(), theme="light")).page
    page.emulate_media(forced_colors="active", color_scheme="dark")
    background = "(element) => getComputedStyle(element).backgroundColor"
    assert page.locator(".player").evaluate(background) == "rgb(0, 0, 0)"
    assert page.locator(".stage").evaluate(background) == "rgb(255, 255, 255)"
