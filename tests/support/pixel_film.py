"""A tiny animation whose pixels tell which step they show, to test exported files.

At step n, a ball in the color `COLOURS[n]` is at `PLACES[n]`, and the caption names the step. A
second ball flies from the left edge to the right one during the whole run.
"""

import numpy as np
from PIL import Image, ImageColor, ImageFilter

from k8sedu.language import Words
from k8sedu.stage import Circle, Document, Frame, Ramp, Scene
from k8sedu.stage.export import Pages
from k8sedu.stage.export.canvas import picture
from k8sedu.stage.rendering.marks import Mark
from k8sedu.stage.scenes.theme import PALETTE

COLOURS = ("blue", "orange", "green")
PLACES = (40, 140, 240)
STEP_US = 20_000
FLIGHT = Ramp(0, 2 * STEP_US, 20, 260)
WIDTH = 320
"""The width of a page, with its margins."""
MARGIN = 16


def relay(count: int = 3) -> Document:
    """Return the animation. Beyond three steps, the ball starts again."""
    frames = tuple(Frame(n * STEP_US, f"kind {n}", "", _scene(n)) for n in range(count))
    return Document(title=Words("A relay", "接力"), frames=frames)


def _scene(step: int) -> Scene:
    shapes = (
        Circle("ball", PLACES[step % 3], 30, 20, fill=COLOURS[step % 3]),
        Circle("flier", FLIGHT, 80, 12, fill="purple"),
    )
    caption = Words(f"**Step {step}** of the relay", f"**第 {step} 步**")
    return Scene(shapes=shapes, caption=caption, width=WIDTH - 2 * MARGIN, height=100, card_width=0)


def middle_of(image: Image.Image, colour: str, tolerance: int = 0) -> float | None:
    """Return the x on the stage around which a color is, or None if the image does not have it."""
    pixels = np.asarray(image.convert("RGB"), dtype=int)
    distances = np.abs(pixels - ImageColor.getrgb(PALETTE[colour])).max(axis=2)
    _, columns = np.nonzero(distances <= tolerance)
    return (columns.mean() + 0.5) * WIDTH / image.width - MARGIN if len(columns) > 50 else None


def step_in(image: Image.Image, tolerance: int = 0) -> int | None:
    """Return the step whose ball is at its place in an image."""
    for step, (colour, place) in enumerate(zip(COLOURS, PLACES, strict=True)):
        middle = middle_of(image, colour, tolerance)
        if middle is not None and abs(middle - place) < 1:
            return step
    return None


def share_unlike(image: Image.Image, pages: Pages, marks: tuple[Mark, ...]) -> float:
    """Return the share of pixels that clearly differ from these marks, after a slight blur."""
    expected = picture(marks, image.size, image.width / pages.width)
    one, other = (
        np.asarray(each.convert("RGB").filter(ImageFilter.GaussianBlur(2)), dtype=int)
        for each in (image, expected)
    )
    return float((np.abs(one - other).max(axis=2) > 40).mean())
