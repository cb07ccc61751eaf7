"""The scrubber on a time axis and with named steps, the curtain, and playing to a consequence."""

from dataclasses import replace
from io import BytesIO

import pytest
from matplotlib.image import imread

from browser.chromium import Watched
from browser.lanes import lanes, operations
from browser.players import PLAYER, Watch, answer, at_rest, box_of, go, index, playing
from k8sedu.stage.browser.encoding import encode

pytestmark = pytest.mark.needs("chromium")

ARRIVE = f"""(state) => {{
    for (const [name, value] of Object.entries(state)) {PLAYER}.model.set(name, value);
    {PLAYER}.onDocument();
    {PLAYER}.onStep();
}}"""
"""Deliver a film together with its first step, as a widget does."""
LAG = f"""() => {{
    const player = {PLAYER}, {{ clock, stage }} = player, lags = [];
    clock.play();
    for (let now = 0; clock.playing; now += 40) {{
        clock.advance(40);
        player.show(now);
        const [start, end, left, right] = player.film.frames[clock.index].axis;
        const x = left + ((right - left) * (clock.time - start)) / (end - start);
        lags.push(stage.sprites.get("axis/playhead").values.x1 - x, stage.sprites.get("axis/ahead").values.x - x);
    }}
    return lags.map(Math.abs);
}}"""


def ink_of(watched: Watched, shape: str) -> float:
    """Return how dark the middle of a shape is on the screen, from 0 (paper) to 1."""
    box = box_of(watched, shape)
    middle = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}
    shot = watched.page.screenshot(clip=middle | {"width": 1, "height": 1})
    return 1 - float(imread(BytesIO(shot))[0, 0, 0])


def click_at(watched: Watched, part: str, share: float) -> None:
    box = watched.page.locator(part).bounding_box()
    watched.page.mouse.click(box["x"] + share * box["width"], box["y"] + box["height"] / 2)
    at_rest(watched)


@pytest.mark.parametrize("width", [390, 900, 1440])
def test_the_scrubber_lies_on_the_axis_of_the_picture(watch: Watch, width: int) -> None:
    """The track has the ends of the axis, the pill is under the playhead, and time is linear."""
    watched = playing(watch, lanes(), width=width, height=800)
    axis, track = box_of(watched, "axis/line"), watched.page.locator(".track").bounding_box()
    assert (track["x"], track["width"]) == pytest.approx((axis["x"], axis["width"]), abs=1.5)
    click_at(watched, ".track", 0.65)
    assert watched.page.evaluate(f"{PLAYER}.clock.time") == pytest.approx(650_000, abs=4_000)
    pill = watched.page.locator(".pill").bounding_box()
    playhead = box_of(watched, "axis/playhead")
    assert pill["x"] + pill["width"] / 2 == pytest.approx(playhead["x"], abs=1.5)
    assert watched.page.locator("h2").inner_text() == "The client has written 6 times"
    assert watched.page.evaluate(f"{PLAYER}.film.paper[0]") == (366 if width < 600 else 752)
    assert watched.page.evaluate(f"{PLAYER}.model.get('step')") == 6
    watched.no_failed_requests()


def test_a_long_run_is_reached_through_its_overview_and_marks(watch: Watch) -> None:
    """The track stays in its window. The line below it, its marks and Page Down lead further."""
    watched = playing(watch, lanes())
    click_at(watched, ".track", 0.999)
    assert index(watched) == 9
    click_at(watched, ".overview", 0.625)
    assert index(watched) == 12
    watched.page.get_by_title("n1 crashes").click()
    at_rest(watched)
    assert watched.page.locator(".pill").inner_text() == "300 ms"
    watched.page.get_by_role("slider", name="position in the run").focus()
    for key, step in (("PageDown", 10), ("PageDown", 15), ("PageDown", 19), ("PageUp", 15)):
        watched.page.keyboard.press(key)
        assert index(watched) == step


def test_named_steps_belong_to_the_current_operation(watch: Watch) -> None:
    """A click on a name shows the end of that step, without leaving the operation."""
    watched = playing(watch, operations())
    go(watched, 8)
    assert watched.page.locator(".names .now").inner_text() == "1 queue"
    watched.page.get_by_text("3 scoring").click()
    at_rest(watched)
    assert index(watched) == 13
    assert "3 scoring" in watched.page.get_by_role("slider").get_attribute("aria-valuetext")


def test_the_future_is_absent_at_first_and_pale_after_a_rewind(watch: Watch) -> None:
    """Only what the reader has seen shows through the curtain, and a fork hides it again."""
    watched = playing(watch, lanes())
    go(watched, 2)
    assert ink_of(watched, "write#1") > 0.8
    assert ink_of(watched, "write#4") == 0
    go(watched, 6)
    go(watched, 2)
    assert 0.2 < ink_of(watched, "write#4") < 0.5
    assert ink_of(watched, "write#8") == 0
    answer(watched, lanes())
    at_rest(watched)
    assert ink_of(watched, "write#4") == 0


def test_curtain_and_playhead_never_lag(watch: Watch) -> None:
    """Both are at the current time in every picture, also when the next window begins."""
    watched = playing(watch, lanes(), reduced_motion="no-preference")
    lags = watched.page.evaluate(LAG)
    assert len(lags) > 100
    assert max(lags) < 0.01


@pytest.mark.parametrize("motion", ["reduce", "no-preference"])
def test_a_lab_pauses_at_the_consequence(watch: Watch, motion: str) -> None:
    """After an action the lab plays on, or jumps with reduced motion, and tells Python the step."""
    watched = playing(watch, lanes(), reduced_motion=motion)
    watched.page.evaluate(f"{PLAYER}.clock.speed = 5")
    watched.page.evaluate(f"""() => {{
        const {{ clock }} = {PLAYER}, play = clock.play;
        clock.play = () => {{ window.hasPlayed = true; play.call(clock) }};
    }}""")
    film = encode(lanes(plays=True, start=11, until=13))
    watched.page.evaluate(ARRIVE, {"document": film, "step": 11})
    at_rest(watched)
    assert index(watched) == watched.page.evaluate(f"{PLAYER}.model.get('step')") == 13
    assert watched.page.evaluate("Boolean(window.hasPlayed)") == (motion != "reduce")


def test_full_screen_shows_the_slide_form(watch: Watch) -> None:
    """The picture fills the width, with a large caption below it."""
    slide = [
        frame._replace(scene=replace(frame.scene, width=692, height=302))
        for frame in operations().frames[:3]
    ]
    film = replace(operations(), lecture=replace(operations(), frames=slide))
    watched = playing(watch, film, is_live=False, width=1280, height=720)
    watched.page.keyboard.press("f")
    watched.page.locator(".player.lecture.full").wait_for()
    picture, caption = (watched.page.locator(part) for part in (".stage", ".caption"))
    box = picture.bounding_box()
    assert box["width"] > 1200
    assert box["y"] + box["height"] <= caption.bounding_box()["y"] + 1 < 690
    assert caption.evaluate("(text) => parseFloat(getComputedStyle(text).fontSize)") > 30
