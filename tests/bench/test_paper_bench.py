"""Measure the time and the size of an animation as PDF and as PPTX, for each page."""

import io
from typing import Any

import pytest
from support.documents import election
from timing.clocks import in_units
from timing.goals import Expect

from k8sedu.stage.export import Options, Pages, pdf, powerpoint
from k8sedu.stage.export.canvas import picture, pixels_of

pytestmark = pytest.mark.bench

LAST = -1

IN_SMALL: dict[str, Any] = {"LAST": 0}


def bitmaps(pages: Pages) -> int:
    """Draw each page as a PNG for a projector, and return their size."""
    stream, pixels = io.BytesIO(), pixels_of((pages.width, pages.height), 1920)
    for page in pages:
        picture(page.marks, pixels, 1920 / pages.width).convert("RGB").save(stream, "PNG")
    return stream.tell()


@pytest.mark.parametrize(("writer", "time", "kb"), [(pdf, 1, 25), (powerpoint, 0.4, 14)])
def test_pages_cost_less_than_bitmaps(expect: Expect, writer: Any, time: float, kb: int) -> None:
    """The film is a Raft election with a crash, in all its details."""
    pages = Pages(election(), Options(steps=(0, LAST)))
    size, name = len(writer.write(pages)), writer.__name__.rpartition(".")[2]
    as_bitmaps = bitmaps(pages)

    def measure() -> tuple[float, ...]:
        ratio = in_units(lambda: writer.write(pages)) / in_units(lambda: bitmaps(pages))
        return ratio, size / len(pages) / 1000, size / as_bitmaps

    bounds = {
        f"time for {name} / for a PNG of each page": time,
        f"kB for each page of {name}": kb,
        f"size of {name} / of a PNG of each page": 0.2,
    }
    expect(measure, bounds)
