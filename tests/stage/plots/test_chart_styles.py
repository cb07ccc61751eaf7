"""A walkthrough of a chart keeps its colors, dashes and hatches."""

import re
from itertools import combinations

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from matplotlib.figure import Figure
from matplotlib.hatch import get_path
from matplotlib.path import Path as Outline
from matplotlib.transforms import Bbox
from PIL import Image

from k8sedu import Say, stage
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.plots.chart_styles import choose_role, draw_hatch
from k8sedu.stage.scenes.theme import PAPER, colour, contrast

COLORS = st.integers(1, 0xFFFFFE).map("#{:06X}".format)
LINE_STYLES = ["-", "--", ":", "-.", (0, (8, 1))]


def walk_through_lines():
    ax = Figure(figsize=(4, 2)).add_subplot()
    for number, style in enumerate(LINE_STYLES):
        ax.plot([0, 1], [number, number], linestyle=style, color="#66c2a5", label=f"s{number}")
    return stage.walkthrough(ax, [Say("Compare them.")])


@given(COLORS, st.sampled_from(["light", "dark"]))
def test_a_color_is_exact_in_the_charts_own_theme(color, theme):
    """No color is replaced with a similar one."""
    assert colour(choose_role(color, theme), theme) == color


@pytest.mark.parametrize("color", ["#000000", "#222222", "#000080", "#440154"])
def test_a_dark_color_is_visible_on_dark_paper(color):
    """A dark line gets a contrast of 3:1 in the dark theme."""
    assert contrast(colour(choose_role(color, "light"), "dark"), PAPER["dark"]["paper"]) >= 3


def test_each_line_style_has_its_own_dashes_after_the_way_to_a_browser():
    """Colors and dashes survive encoding and decoding."""
    shapes = decode(encode(walk_through_lines().film)).frames[0].scene.shapes
    curves = [shape for shape in shapes if shape.id.endswith("/curve")]
    assert {curve.stroke for curve in curves} == {"#66C2A5"}
    assert len({curve.dashed for curve in curves}) == len(LINE_STYLES)


def test_exports_have_each_pattern(tmp_path):
    """PowerPoint, a still and an animated SVG have four patterns for four dashed lines."""
    pptx = pytest.importorskip("pptx")
    player = walk_through_lines()
    slide = pptx.Presentation(player.save(tmp_path / "chart.pptx")).slides[0]
    assert len(set(re.findall(r"(?s)<a:custDash>.*?</a:custDash>", slide.element.xml))) == 4
    for svg in (player.still(), player.save(tmp_path / "chart.svg").read_text(encoding="utf-8")):
        assert len(set(re.findall(r'stroke-dasharray="(.*?)"', svg))) == 4


def test_bars_that_differ_only_in_style_look_different(tmp_path):
    """Similar colors and different hatches give different pixels."""

    def draw_bar(**style):
        ax = Figure(figsize=(3, 2)).add_subplot()
        ax.bar(0, 1, **{"color": "#66c2a5", "edgecolor": "k"} | style)
        player = stage.walkthrough(ax, [Say("A bar.")])
        return np.asarray(Image.open(player.save(tmp_path / "bar.png", width=400)))

    styles = [{}, {"color": "#8da0cb"}, {"hatch": "/"}, {"hatch": "\\"}, {"hatch": "."}]
    pictures = [draw_bar(**style) for style in styles]
    assert not any(np.array_equal(*pair) for pair in combinations(pictures, 2))


@pytest.mark.parametrize("hatch", ["/", "xx", "+", "o"])
def test_a_hatch_stays_within_its_area(hatch):
    """Every line of a hatch is inside its area, even a concave one."""
    area = Outline([(10, 10), (250, 30), (120, 80), (200, 220), (10, 10)], closed=True)
    lines = draw_hatch(get_path(hatch), area, Bbox.from_bounds(0, 0, 300, 300), 100)
    middles = lines.vertices.reshape(-1, 2, 2).mean(axis=1)
    assert len(middles) > 5
    assert (
        area.contains_points(middles, radius=0.01) | area.contains_points(middles, radius=-0.01)
    ).all()
