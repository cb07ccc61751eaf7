"""An animation as a GIF that loops.

All pictures share one palette without dithering, so a pixel that does not change keeps its index,
and each picture stores only what has changed. Pillow's own `save_all` keeps all pictures in memory,
and its file is more than three times as large.
"""

from collections import Counter
from collections.abc import Iterator
from typing import Any

import numpy as np
from numpy.typing import NDArray
from PIL import GifImagePlugin, Image

from k8sedu.stage.export.canvas import picture, pixels_of
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.playback import Playback

WIDTH = 960
PER_SECOND = 20
"""A GIF counts in hundredths of a second, so this must divide 100."""
UNCHANGED = 255
"""The transparent index, through which the picture before shows."""
MAX_MARK_COLORS = 112
MAX_AREA_COLORS = 48
"""How many colors are exact. The others are for smooth edges and for shapes that fade."""
SAMPLES = 8
TRAILER = b";"


def write(pages: Pages) -> bytes:
    """Return the animation as a GIF."""
    return b"".join(_encode_blocks(pages, Playback(pages)))


def _encode_blocks(pages: Pages, playback: Playback) -> Iterator[bytes]:
    width = pages.options.width or WIDTH
    size = pixels_of((pages.width, pages.height), width)
    zoom = width / pages.width
    palette = _Palette(pages)
    previous = None
    for marks, ticks in playback.shots(PER_SECOND):
        # View the four bytes of each RGBA pixel as one integer.
        colors = np.asarray(picture(marks, size, zoom)).view("<u4")[..., 0]
        change_mask = np.ones(colors.shape, bool) if previous is None else colors != previous
        left, top, right, bottom = Image.fromarray(change_mask).getbbox() or (0, 0, 1, 1)
        image = palette.image(colors[top:bottom, left:right], change_mask[top:bottom, left:right])
        if previous is None:
            header_info = {"loop": 0, "optimize": False, "comment": b"k8sedu"}
            yield from GifImagePlugin.getheader(image, info=header_info)[0]
        duration_ms = ticks * 1_000 // PER_SECOND
        yield from GifImagePlugin.getdata(
            image, (left, top), duration=duration_ms, transparency=UNCHANGED, disposal=1
        )
        previous = colors
    yield TRAILER


def _draw_sample_sheet(pages: Pages) -> Image.Image:
    """Return small pictures of some pages, one above the other."""
    size = pixels_of((pages.width, pages.height), WIDTH // 2)
    stride = len(pages) // SAMPLES + 1
    steps = pages.steps[::-stride]  # backward, so that the last page is always included
    pictures = [picture(pages.marks(step), size, size[0] / pages.width) for step in steps]
    return Image.fromarray(np.vstack([np.asarray(image) for image in pictures])).convert("RGB")


def _find_common_colors(pages: Pages) -> list[bytes]:
    counts: Counter[str] = Counter()
    for page in pages:
        counts.update(
            {color for mark in page.marks for color in (mark.style.fill, mark.style.stroke)}
        )
    del counts["none"]
    common = sorted(counts, key=lambda name: (-counts[name], name))[:MAX_MARK_COLORS]
    return [bytes.fromhex(name[1:]) for name in common]


class _Palette:
    """The colors of a GIF, and the nearest of them for any other."""

    def __init__(self, pages: Pages) -> None:
        sheet = _draw_sample_sheet(pages)
        # A translucent mark has a color on the paper that no mark has.
        areas: list[Any] = sorted(sheet.getcolors(1 << 24) or (), reverse=True)[:MAX_AREA_COLORS]
        exact = dict.fromkeys([*_find_common_colors(pages), *(bytes(rgb) for _, rgb in areas)])
        blend_colors = sheet.quantize(
            UNCHANGED - len(exact), Image.Quantize.MAXCOVERAGE
        ).getpalette()
        self._channels = b"".join([*exact, bytes(blend_colors or ())])[: 3 * UNCHANGED]
        self._table = np.frombuffer(self._channels, np.uint8).reshape(-1, 3).astype(np.int32)
        # Pillow's own search for the nearest color is coarse: it turns white into 252.
        self._index_of = np.full(1 << 24, UNCHANGED, np.uint8)

    def image(self, colors: NDArray[np.uint32], changed: NDArray[np.bool_]) -> Image.Image:
        """Return the changed pixels in the colors of the palette. The others are transparent."""
        pixels = (colors[changed] & 0xFFFFFF).astype("<u4")
        new_colors = np.unique(pixels[self._index_of[pixels] == UNCHANGED])
        channels = new_colors.view(np.uint8).reshape(-1, 4)[:, :3].astype(np.int32)
        # |a - b|² = a² - 2ab + b², and the pixel's own square does not affect which is nearest.
        distances = (self._table**2).sum(axis=1) - 2 * channels @ self._table.T
        self._index_of[new_colors] = distances.argmin(axis=1)
        indices = np.full(colors.shape, UNCHANGED, np.uint8)
        indices[changed] = self._index_of[pixels]
        image = Image.fromarray(indices)
        image.putpalette(self._channels.ljust(3 * 256, b"\0"))
        return image
