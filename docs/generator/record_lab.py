"""Record the Raft lab in use, for both READMEs.

    PYTHONPATH=docs python -m generator.record_lab

A browser clicks through a saved lab, so the recording is not one of the reproducible `figures/`.
"""

from __future__ import annotations

from io import BytesIO
from pathlib import Path

from PIL import Image, ImageDraw
from playwright.sync_api import Locator, Page

import k8sedu
from k8sedu import raft
from k8sedu.markup.browser import chromium, create_browser_folder

IMAGES = Path(__file__).parent.parent / "images"
FILES = {"en": "lab.gif", "zh": "lab-zh.gif"}
PLAYER = "[...document.querySelectorAll('div')].find((element) => element.k8sedu).k8sedu"
CLOCK = f"{PLAYER}.clock"
PATIENCE_MS = 300_000
CRASH_US = 300_000
STEP_US = 15_000
STEP_MS = 400
PAUSE_MS = 1_600
POINTER = ((0, 0), (0, 22), (6, 17), (10, 26), (14, 24), (10, 16), (17, 16))


class Recording:
    """The screenshots of a paused lab, each with the time for which it is shown."""

    def __init__(self, page: Page) -> None:
        """Begin without a screenshot."""
        self.page = page
        self.frames: list[Image.Image] = []
        self.durations_ms: list[int] = []

    def capture(self, duration_ms: int, pointed_at: Locator | None = None) -> None:
        """Add a screenshot. It has no pointer, so draw one on the given element."""
        lab = self.page.locator(".player").first.bounding_box()
        frame = Image.open(BytesIO(self.page.screenshot(clip=lab))).convert("RGB")
        if pointed_at and lab and (target := pointed_at.bounding_box()):
            left = target["x"] + 0.6 * target["width"] - lab["x"]
            top = target["y"] + 0.6 * target["height"] - lab["y"]
            corners = [(left + x, top + y) for x, y in POINTER]
            ImageDraw.Draw(frame).polygon(corners, fill="black", outline="white")
        self.frames.append(frame)
        self.durations_ms.append(duration_ms)

    def click(self, target: Locator) -> None:
        """Show the pointer on an element, and click it."""
        target.hover()
        self.capture(PAUSE_MS, target)
        target.click()

    def seek(self, time_us: float) -> None:
        """Pause the lab at this time."""
        self.page.evaluate(
            f"() => {{ {CLOCK}.pause(); {PLAYER}.seek(() => {CLOCK}.seek({time_us})); }}"
        )

    def play(self, start_us: int, end_us: float) -> None:
        """Show a period with each of its steps, however busy this machine is."""
        steps_us = self.page.evaluate(f"[...{CLOCK}.film.times]")
        times_us = {*range(start_us, int(end_us), STEP_US), end_us}
        times_us.update(time_us for time_us in steps_us if start_us < time_us < end_us)
        for time_us in sorted(times_us):
            self.seek(time_us)
            self.capture(STEP_MS)

    def save(self, path: Path) -> None:
        """Write the screenshots as a GIF that repeats."""
        first, *others = self.frames
        first.save(path, save_all=True, append_images=others, duration=self.durations_ms, loop=0)


def record_crash(page: Page) -> Recording:
    """Crash the leader with a click, and watch the election that follows."""
    recording = Recording(page)
    page.wait_for_function(f"() => {CLOCK}.time > 200000")
    recording.seek(CRASH_US)
    recording.click(page.get_by_role("button", name="n5").first)
    page.locator(".script li code", has_text="crash n5").wait_for()
    page.wait_for_function(f"() => {CLOCK}.time > {CRASH_US} && !{CLOCK}.busy")
    recording.play(CRASH_US, page.evaluate(f"{CLOCK}.time"))
    recording.capture(2 * PAUSE_MS)
    return recording


def record_lab(language: str) -> None:
    """Save the lab as a page with its own Python, and record it."""
    k8sedu.language(language)
    with create_browser_folder() as folder:
        path = raft.lab().save(folder / "lab.html")
        with chromium() as browser:
            page = browser.new_page(viewport={"width": 1000, "height": 800})
            page.set_default_timeout(PATIENCE_MS)
            page.goto(path.as_uri())
            record_crash(page).save(IMAGES / FILES[language])


if __name__ == "__main__":
    for code in FILES:
        record_lab(code)
