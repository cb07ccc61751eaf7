"""A GIF shows every step in its exact colors, with motion in between."""

import io

import pytest
from PIL import Image, ImageColor, ImageSequence
from support.pixel_film import WIDTH, middle_of, relay, share_unlike, step_in

from k8sedu.stage import Document, Frame, Rect, Scene
from k8sedu.stage.export import Options, Pages, gif, png
from k8sedu.stage.export.playback import Playback
from k8sedu.stage.scenes.theme import Theme


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_the_steps_rest_and_the_message_flies(theme: Theme) -> None:
    """The GIF loops, lasts as long as the animation, and leaves no trace of an earlier picture."""
    pages = Pages(relay(), Options(width=WIDTH, theme=theme))
    file = Image.open(io.BytesIO(gif.write(pages)))
    assert file.info["loop"] == 0
    shots = [(it.convert("RGB"), it.info["duration"]) for it in ImageSequence.Iterator(file)]
    resting = [image for image, duration_ms in shots if duration_ms > 1_000]
    assert [step_in(image) for image in resting] == [0, 1, 2]
    assert [share_unlike(it, pages, pages.marks(n)) for n, it in enumerate(resting)] == [0, 0, 0]
    assert resting[0].getpixel((0, 0)) == ImageColor.getrgb(pages.paper)
    assert sum(duration_ms for _, duration_ms in shots) == Playback(pages).length_ms
    assert len({middle_of(image, "purple") for image, _ in shots}) > 30


def test_a_translucent_area_keeps_its_color() -> None:
    """No mark has this color, yet the palette does."""
    scene = Scene(shapes=(Rect("band", 0, 0, 590, 384, fill="bad", opacity=0.14),), card_width=0)
    pages = Pages(Document(title="", frames=(Frame(0, "", "", scene),)), Options(width=200))
    one, other = (Image.open(io.BytesIO(it.write(pages))).convert("RGB") for it in (gif, png))
    assert one.getpixel((100, 60)) == other.getpixel((100, 60))
