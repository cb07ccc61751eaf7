"""A reader goes through a walkthrough by keys, by a clicker and by touch."""

import pytest

from browser.players import PLAYER, at_rest, playing
from k8sedu import Say, Words, raft

pytestmark = pytest.mark.needs("chromium")

TEXTS = ["<i>One</i> leads.", "It sends heartbeats.", "They reset timers.", "All of it."]
RECORD_WIDTHS = f"""() => {{
    const {{ stageSvg }} = {PLAYER};
    window.widths = new Set();
    const record = () => widths.add(stageSvg.viewBox.baseVal.width);
    new MutationObserver(record).observe(stageSvg, {{ attributeFilter: ["viewBox"] }});
}}"""


@pytest.fixture(scope="module")
def film():
    sentences = [
        Say(Words(TEXTS[0], "有一个领导者。"), at=290, show="servers"),
        Say(TEXTS[1], at=315, show="messages"),
        Say(TEXTS[2], show="timers"),
        Say(TEXTS[3], show="all"),
    ]
    return raft.simulate("at 0 timeout n1", size=3, duration=400).walkthrough(sentences).film


@pytest.mark.parametrize(
    ("motion", "width"), [("no-preference", 1080), ("reduce", 1080), ("reduce", 390)]
)
def test_each_key_moves_by_one_sentence(watch, film, motion, width):
    """The player waits there, tells a screen reader, and keeps all servers in view."""
    watched = playing(watch, film, is_live=False, reduced_motion=motion, width=width)
    page = watched.page
    caption = page.locator('.caption[aria-live="polite"]')
    keys = [("PageDown", 1), ("Space", 2), ("ArrowRight", 3), ("PageDown", 3), ("PageUp", 2)]
    for key, number in [*keys, ("ArrowLeft", 1), ("ArrowLeft", 0)]:
        page.keyboard.press(key)
        at_rest(watched)
        assert caption.inner_text() == TEXTS[number]
        assert page.locator(".slider").get_attribute("aria-valuetext") == f"step {number + 1} of 4"
        stage = page.locator(".stage").bounding_box()
        for name in ("n1", "n2", "n3"):
            box = page.get_by_role("button", name=f"{name}, ").first.bounding_box()
            assert 0 < box["x"] + box["width"] / 2 - stage["x"] < stage["width"]
            assert 0 < box["y"] + box["height"] / 2 - stage["y"] < stage["height"]
    page.get_by_role("button", name="中文").click()
    assert caption.inner_text() == "有一个领导者。"
    assert watched.errors == []


@pytest.mark.parametrize("motion", ["no-preference", "reduce"])
def test_the_view_glides_unless_motion_is_reduced(watch, film, motion):
    """The last sentence widens it, and then the button starts again."""
    watched = playing(watch, film, is_live=False, reduced_motion=motion)
    for number in range(3):
        if number == 2:
            watched.page.evaluate(RECORD_WIDTHS)
        watched.page.get_by_role("button", name="Next").click()
        at_rest(watched)
    widths = watched.page.evaluate("[...widths]")
    assert widths == sorted(widths)
    assert (len(widths) == 1) == (motion == "reduce")
    watched.page.get_by_role("button", name="Again").click()
    at_rest(watched)
    assert watched.page.locator(".caption").inner_text() == TEXTS[0]


def test_a_new_page_follows_a_clicker_and_keeps_next_on_a_small_screen(watch, film):
    """Nothing has the focus, and the picture is higher than the window."""
    watched = playing(watch, film, is_live=False, width=390, height=500)
    watched.page.locator(".player").blur()
    watched.page.keyboard.press("PageDown")
    at_rest(watched)
    assert watched.page.locator(".caption").inner_text() == TEXTS[1]
    box = watched.page.get_by_role("button", name="Next").bounding_box()
    assert box["y"] + box["height"] <= 500


def test_a_phone_gives_no_room_to_later_parts(watch, film):
    """Next stays where it is, and a frame on the way already has the next sentence."""
    watched = playing(watch, film, is_live=False, width=390, reduced_motion="reduce")
    page = watched.page
    stage = page.locator(".stage").bounding_box()
    button = page.locator(".play").bounding_box()
    for step, text in ((1, TEXTS[1]), (len(film.frames) - 1, TEXTS[3])):
        page.evaluate(f"{PLAYER}.go({step})")
        at_rest(watched)
        assert page.locator(".caption").inner_text() == text
    assert page.locator(".stage").bounding_box()["height"] > 2 * stage["height"]
    assert page.locator(".play").bounding_box() == button


def test_the_buttons_do_not_cover_the_tools(watch, film):
    """On a phone, JupyterLab leaves about this width to a player."""
    page = playing(watch, film, is_live=False, width=280, reduced_motion="reduce").page
    buttons = page.locator(".buttons").bounding_box()
    assert page.locator(".tools").bounding_box()["y"] >= buttons["y"] + buttons["height"]


def test_it_works_in_jupyterlab(in_lab):
    """The widget's step goes to the kernel and back without moving the player."""
    code = "raft.simulate(duration=400).walkthrough(['One.', Say('Two.', at=20), 'Three.'])"
    page = in_lab("walkthrough.ipynb", f"from k8sedu import Say, raft\n{code}").page
    for text in ("Two.", "Three."):
        page.get_by_role("button", name="Next", exact=True).click()
        page.locator(".caption:visible", has_text=text).wait_for()
    assert page.locator(".pill:visible").inner_text() == "3 / 3"
