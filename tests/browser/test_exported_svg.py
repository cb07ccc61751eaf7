"""Chromium plays an animated SVG as the video of the same animation does."""

import base64
import io
from typing import Any

import pytest
from PIL import Image
from support.films import film
from support.pixel_film import WIDTH, relay, share_unlike, step_in
from support.sample_film import specimen

from k8sedu.stage.export import Options, Pages, svg
from k8sedu.stage.export.playback import Playback

pytestmark = pytest.mark.needs("chromium")

SEEK = """seconds => {
  const picture = document.querySelector("svg");
  picture.pauseAnimations();
  picture.setCurrentTime(seconds);
}"""


@pytest.mark.parametrize("name", ["specimen", "raft"])
def test_every_instant_looks_like_the_video(browser: Any, name: str) -> None:
    """The instants include pauses and motion. Only the fonts may differ slightly."""
    document = specimen(steps=8) if name == "specimen" else film(name)
    pages = Pages(document, Options(theme="dark", short=True, title=False, caption=False))
    ticks = [it.marks for it in Playback(pages).shots(svg.PER_SECOND) for _ in range(it.ticks)]
    moving = [tick for tick in range(1, len(ticks)) if ticks[tick] != ticks[tick - 1]]
    with browser.new_page(
        viewport={"width": int(pages.width), "height": int(pages.height)}
    ) as page:
        page.set_content(f'<body style="margin: 0">{svg.write(pages).decode()}')
        for tick in [0, *moving[3 :: len(moving) // 4], len(ticks) - 1]:
            page.evaluate(SEEK, (tick + 0.05) / svg.PER_SECOND)
            image = Image.open(io.BytesIO(page.screenshot()))
            assert share_unlike(image, pages, ticks[tick]) < 0.01, tick


def test_it_plays_in_an_image_without_scripts(browser: Any) -> None:
    """A still picture would show the last step for ever."""
    content = base64.b64encode(svg.write(Pages(relay()))).decode()
    size = {"width": WIDTH, "height": 220}
    with browser.new_page(viewport=size, java_script_enabled=False) as page:
        page.set_content(f'<body style="margin: 0"><img src="data:image/svg+xml;base64,{content}">')
        steps = (step_in(Image.open(io.BytesIO(page.screenshot())), 2) for _ in range(1_000))
        assert 1 in steps
