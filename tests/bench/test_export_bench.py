"""Measure what an export costs, compared with a line chart and with a still."""

import tracemalloc
from functools import cache
from statistics import mean, median
from typing import Any

import pytest
from timing.clocks import cpu_s
from timing.goals import Expect
from timing.line_chart import draw_line_chart

from k8sedu import raft
from k8sedu.stage import Player
from k8sedu.stage.export import Options, Pages, gif, mp4, svg
from k8sedu.stage.export.canvas import picture, pixels_of
from k8sedu.stage.export.playback import Playback

pytestmark = pytest.mark.bench

STEPS = (0, -1)
WIDTH = None
REPEATS = 20
CHARTS = 7

IN_SMALL: dict[str, Any] = {"STEPS": (0, 0), "WIDTH": 100, "REPEATS": 1, "CHARTS": 1}


@cache
def election() -> Player:
    """Return the short animation of an election, a crash and another election."""
    trace = raft.simulate(size=5, seed=7, duration_ms=1_300, faults=["at 900ms crash n5"])
    return trace.play().short()


def pages() -> Pages:
    """Return the pages of the election."""
    return Pages(election().film, Options(steps=STEPS, width=WIDTH))


def test_drawing_pixels_costs_a_few_stills(expect: Expect) -> None:
    """Both start from the scene."""
    paper = pages()
    size, zoom = pixels_of((paper.width, paper.height), 960), 960 / paper.width
    steps = paper.steps * REPEATS

    def measure() -> float:
        pixels_s = cpu_s(lambda: [picture(paper.marks(it), size, zoom).size for it in steps])
        return pixels_s / cpu_s(lambda: [election().still(step) for step in steps])

    expect(measure, {"drawing a step with 960 pixels / as an SVG still": 50}, turns=3)


def line_chart_s() -> float:
    """Return the usual CPU time of the baseline right now."""
    return median(cpu_s(draw_line_chart) for _ in range(CHARTS))


@pytest.mark.parametrize(("writer", "bound"), [(gif, 2), (mp4, 8), (svg, 0.3)])
def test_a_second_costs_a_few_line_charts(expect: Expect, writer: Any, bound: float) -> None:
    """The encoder's threads count, too, and the file is small."""
    paper = pages()
    name = writer.__name__.rpartition(".")[2].upper()
    length_s = Playback(paper).length_ms / 1_000
    sizes = []

    def measure() -> float:
        before_s = line_chart_s()
        writing_s = cpu_s(lambda: sizes.append(len(writer.write(paper))))
        return writing_s / length_s / mean([before_s, line_chart_s()])

    expect(measure, {f"writing one second of the {name} / a line chart": bound})
    if writer is svg:
        expect(lambda: sizes[0] / len(election().to_html()), {"size of the SVG / the page": 3})
    else:
        most = 80 if writer is gif else 36
        expect(lambda: sizes[0] / 1_000 / length_s, {f"kB of the {name} / seconds": most})


def test_a_gif_does_not_keep_its_pictures(expect: Expect) -> None:
    """The animation has about a hundred different pictures."""
    paper = pages()
    width, height = pixels_of((paper.width, paper.height), gif.WIDTH)

    def measure() -> float:
        tracemalloc.start()
        try:
            gif.write(paper)
            return tracemalloc.get_traced_memory()[1] / (4 * width * height)
        finally:
            tracemalloc.stop()

    expect(measure, {"peak memory of writing a GIF / one of its pictures": 30})
