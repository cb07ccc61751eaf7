"""Take the picture of a slide for docs/guides/slides.md.

    PYTHONPATH=docs python -m generator.screenshot

Only a browser can draw a deck, so this picture is not one of the reproducible `figures/`.
"""

from pathlib import Path

from k8sedu.markup.browser import chromium, create_browser_folder
from k8sedu.slides.build import DeckOptions, build

DOCS = Path(__file__).parent.parent
CLICKS = 6
"""The number of clicks that lead to the split vote."""


def take_screenshot() -> None:
    """Build the example's deck, click through it as a lecturer does, and save the screen."""
    with create_browser_folder() as folder:
        deck = folder / "talk.html"
        build(DOCS / "examples" / "talk.ipynb", DeckOptions(html=deck, measured=False))
        with chromium() as browser:
            page = browser.new_page(viewport={"width": 960, "height": 540}, reduced_motion="reduce")
            page.goto(deck.as_uri())
            page.wait_for_selector(".reveal.ready")
            for _ in range(CLICKS):
                page.keyboard.press("ArrowRight")
                page.wait_for_timeout(1000)
            page.screenshot(path=DOCS / "images" / "slide.png")


if __name__ == "__main__":
    take_screenshot()
