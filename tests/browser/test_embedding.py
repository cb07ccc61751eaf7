"""A saved animation inside someone else's page."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.documents import election
from support.sample_film import specimen

from browser.chromium import Watched
from k8sedu.slides import reveal
from k8sedu.stage import Player
from k8sedu.stage.export import Options, Pages

pytestmark = pytest.mark.needs("chromium")

Watch = Callable[..., Watched]
PLAYER = "document.querySelector('.k8sedu-film > div')?.k8sedu"
SIZES = [(960, 540), (640, 360), (1200, 300), (360, 700), (300, 150), (280, 900), (1300, 900)]
FITS = f"""([width, height]) => {{
    const player = {PLAYER}, page = document.documentElement;
    if (!player || innerWidth !== width || innerHeight !== height) return false;
    const parts = [player.root, ...player.root.querySelectorAll("button, .stage, .caption")];
    const isInside = (box) => box.left > -1 && box.top > -1 && box.right < width + 1 && box.bottom < height + 1;
    const whole = player.root.getBoundingClientRect();
    return parts.every((part) => isInside(part.getBoundingClientRect()))
        && Math.max(whole.width / width, whole.height / height) > 0.95
        && page.scrollWidth <= width && page.scrollHeight <= height;
}}"""


def framed(watch: Watch, saved: Path, attributes: str) -> tuple[Watched, Any]:
    host = saved.with_name("course.html")
    frame = f'<iframe src="{saved.name}" width="960" height="540" {attributes}></iframe>'
    host.write_text(f'<!doctype html><link rel="icon" href="data:,">{frame}', encoding="utf-8")
    watched = watch(width=1400, height=1000, offline=True)
    watched.page.goto(host.as_uri())
    return watched, watched.page.frames[1]


@pytest.mark.parametrize("film", [election, specimen])
def test_the_player_fits_any_iframe(watch: Watch, tmp_path: Path, film: Any) -> None:
    """At every size, the player fills the frame in one direction, and nothing is cut off or
    scrolls. Its buttons work, even in a sandbox.
    """
    saved = Player(film()).save(tmp_path / "film.html")
    watched, frame = framed(watch, saved, 'sandbox="allow-scripts"')
    for size in SIZES:
        resize = "(frame, [width, height]) => Object.assign(frame, { width, height })"
        watched.page.eval_on_selector("iframe", resize, size)
        frame.wait_for_function(FITS, arg=size, timeout=60_000)
    before = frame.evaluate(f"{PLAYER}.clock.goal")
    frame.locator(".buttons button").last.click()
    assert frame.evaluate(f"{PLAYER}.clock.goal") == before + 1
    assert frame.locator(".k8sedu-still").is_hidden()
    watched.no_network()


def test_a_clicker_steps_through_a_talk(watch: Watch, tmp_path: Path) -> None:
    """In someone else's reveal.js deck, a clicker shows every step of each animation and moves on,
    even after a click into the player. The way back skips the steps.
    """
    Player(election()).save(tmp_path / "film.html", short=True, steps=(0, 2))
    embed = '<iframe {}="film.html" width="450" height="400"></iframe>'.format
    slides = f"<section>{embed('src')}</section><section>{embed('data-src') * 2}</section>"
    (tmp_path / "talk.html").write_text(
        f'<!doctype html><meta charset="utf-8"><style>{reveal.style()}</style><div class="reveal">'
        f'<div class="slides">{slides}<section>End</section></div></div>'
        f"<script>{reveal.script()}</script><script>Reveal.initialize()</script>",
        encoding="utf-8",
    )
    page = watch(offline=True).page
    page.goto((tmp_path / "talk.html").as_uri())
    has_keys = "(h) => document.activeElement.parentElement === Reveal.getSlide(h)"
    for index, number in enumerate((0, 1, 1)):
        page.wait_for_function(has_keys, arg=number)
        frame = page.query_selector_all("iframe")[index].content_frame()
        frame.wait_for_function(f"() => {PLAYER}?.clock.oneByOne")
        if index == 1:
            frame.locator(".caption").click()
        for step in (1, 2):
            page.keyboard.press("PageDown")
            frame.wait_for_function(
                f"() => {PLAYER}.clock.index === {step} && !{PLAYER}.clock.busy"
            )
            assert page.evaluate("Reveal.getIndices().h") == number
        if index != 1:  # the second slide has one more animation
            page.keyboard.press("PageDown")
    page.wait_for_function("() => Reveal.isLastSlide() && document.activeElement === document.body")
    for number in (1, 0):
        page.keyboard.press("PageUp")
        page.wait_for_function(has_keys, arg=number)


def test_without_scripts_the_last_step_is_a_still(watch: Watch, tmp_path: Path) -> None:
    """In a sandbox that forbids scripts, the still fills the frame, with the chosen last step."""
    saved = Player(election()).save(tmp_path / "film.html", steps=(20, 60), language="zh")
    _, frame = framed(watch, saved, "sandbox")
    still = frame.locator(".k8sedu-still > svg")
    assert still.is_visible()
    assert [still.bounding_box()[side] for side in ("width", "height")] == [960, 540]
    caption = Pages(election(), Options(language="zh")).document.frames[60].scene.caption
    assert caption.zh.replace("**", "") in still.text_content()
    assert frame.locator("noscript").is_hidden()


def test_a_page_follows_the_options(watch: Watch, tmp_path: Path) -> None:
    """It has only the chosen steps, in the chosen language and theme, without title and caption."""
    options = {"language": "zh", "theme": "dark", "title": False, "caption": False}
    saved = Player(election()).save(tmp_path / "film.html", steps=(20, 60), **options)
    watched, frame = framed(watch, saved, "")
    frame.wait_for_function(FITS, arg=(960, 540), timeout=60_000)
    times = [each.time_us for each in election().frames[20:61]]
    assert frame.evaluate(f"{PLAYER}.film.times") == times
    player = frame.locator(".player")
    assert [player.get_attribute(name) for name in ("lang", "data-theme")] == ["zh-Hans", "dark"]
    assert frame.locator("h2").is_hidden()
    assert frame.locator(".caption").is_hidden()
    watched.no_network()
