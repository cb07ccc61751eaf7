"""Record a task of the first lesson being solved in its lab, for both READMEs.

    PYTHONPATH=docs python -m generator.record_lab

A browser clicks through the lesson's live page, so the recording is not one of the reproducible
`figures/`. Building the pages takes several minutes.
"""

import subprocess
import sys
from io import BytesIO
from pathlib import Path

from PIL import Image, ImageDraw
from playwright.sync_api import Locator, Page

from k8sedu.course.lessons import home
from k8sedu.language import Words
from k8sedu.markup.browser import chromium, create_browser_folder

IMAGES = Path(__file__).parent.parent / "images"
FILES = {"en": "lab.gif", "zh": "lab-zh.gif"}
LESSON = "01_raft_election.ipynb"
LAB = "#healthy .k8sedu-film > div"
CLOCK = f"document.querySelector('{LAB}').k8sedu.clock"
PLAY = Words("Play", "播放")
SOLVED = Words("Solved", "已完成")
TIME_OUT = Words("time out now", "立刻超时")
FOLLOWER = Words("n2, follower", "n2，跟随者")
PATIENCE_MS = 300_000
FRAME_MS = 200
PAUSE_MS = 1_400
POINTER = ((0, 0), (0, 22), (6, 17), (10, 26), (14, 24), (10, 16), (17, 16))


class Recording:
    """The screenshots of a lab, each with the time for which it is shown."""

    def __init__(self, page: Page) -> None:
        """Take over the lab's clock, so that a busy machine records the same pace."""
        self.page = page
        self.lab = page.locator(f"{LAB} .player")
        self.frames: list[Image.Image] = []
        self.durations_ms: list[int] = []
        # A lab is drawn only once it is near the window.
        page.locator("#healthy").scroll_into_view_if_needed()
        self.lab.evaluate("(lab) => lab.scrollIntoView({block: 'center', behavior: 'instant'})")
        page.evaluate(
            f"() => {{ const clock = {CLOCK};"
            " clock.advanceByHand = clock.advance; clock.advance = () => {}; }"
        )

    def capture(self, duration_ms: int, pointed_at: Locator | None = None) -> None:
        """Add a screenshot. It has no pointer, so draw one on the given element."""
        lab = self.lab.bounding_box()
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
        self.page.mouse.move(0, 0)

    def watch(self, duration_ms: int) -> None:
        """Let this much of the reader's time pass."""
        for _ in range(duration_ms // FRAME_MS):
            self.page.evaluate(f"{CLOCK}.advanceByHand({FRAME_MS})")
            self.page.wait_for_timeout(FRAME_MS)
            self.capture(FRAME_MS)

    def save(self, path: Path) -> None:
        """Write the screenshots as a GIF that repeats. It opens with the result, which is all that
        a reader sees who has turned animations off. One palette keeps the file small.
        """
        width, height = self.frames[0].size
        samples = self.frames[::5]
        sheet = Image.new("RGB", (width, height * len(samples)))
        for row, frame in enumerate(samples):
            sheet.paste(frame, (0, row * height))
        palette = sheet.quantize(255, Image.Quantize.MEDIANCUT)
        *others, result = (
            frame.quantize(palette=palette, dither=Image.Dither.NONE) for frame in self.frames
        )
        durations_ms = [self.durations_ms[-1], *self.durations_ms[:-1]]
        result.save(path, save_all=True, append_images=others, duration=durations_ms, loop=0)


def record_task(page: Page, language: str) -> Recording:
    """Let the lab run, make n2 time out, and watch it win and the task being checked."""
    recording = Recording(page)
    lab = recording.lab
    recording.click(lab.get_by_role("button", name=PLAY.in_(language), exact=True))
    recording.watch(2_200)
    recording.click(lab.get_by_role("button", name=FOLLOWER.in_(language)).first)
    recording.click(page.get_by_role("menuitem", name=TIME_OUT.in_(language)))
    lab.locator(".script li code", has_text="timeout n2").wait_for()
    recording.watch(6_400)
    lab.get_by_text(SOLVED.in_(language)).first.wait_for()
    recording.capture(2 * PAUSE_MS)
    return recording


def build_page(path: Path, language: str) -> None:
    """Write the lesson as a page with its own Python."""
    options = ["--live", "--language", language, "--output", str(path)]
    subprocess.run([sys.executable, "-m", "k8sedu", "page", home() / LESSON, *options], check=True)


def record_lab(path: Path, language: str) -> None:
    """Record the lab on this page."""
    with chromium() as browser:
        page = browser.new_page(viewport={"width": 1000, "height": 900})
        page.set_default_timeout(PATIENCE_MS)
        page.goto(path.as_uri())
        record_task(page, language).save(IMAGES / FILES[language])


if __name__ == "__main__":
    with create_browser_folder() as folder:
        for code in FILES:
            build_page(folder / f"{code}.html", code)
            record_lab(folder / f"{code}.html", code)
