"""A PNG shows the step that was asked for."""

import io
from typing import Any

import pytest
from PIL import Image
from support.pixel_film import relay, step_in

from k8sedu.stage.export import Options, Pages, png


def opened(**options: Any) -> Image.Image:
    """Return the PNG of the relay."""
    return Image.open(io.BytesIO(png.write(Pages(relay(), Options(width=481, **options)))))


@pytest.mark.parametrize(("step", "shown"), [(0, 0), (1, 1), (-3, 0), (None, 2)])
def test_picture_and_description_are_those_of_the_step(step: int | None, shown: int) -> None:
    """By default, it is the last step."""
    image = opened(step=step)
    assert (step_in(image), image.info["Description"]) == (shown, f"Step {shown} of the relay")


def test_the_paper_of_the_theme_reaches_every_corner() -> None:
    """The width is exact, and a caption that was left out is not in the file at all."""
    image = opened(theme="dark", caption=False)
    assert image.getpixel((0, 0)) == image.getpixel((480, image.height - 1)) == (0x11, 0x14, 0x18)
    assert (image.width, "Description" in image.info) == (481, False)
