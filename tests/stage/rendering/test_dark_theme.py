import re

import pytest

from k8sedu.raft import simulate
from k8sedu.raft.views.plots.charts import term_timeline
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering.dark_theme import recolor_svg
from k8sedu.stage.scenes.theme import PALETTE, PAPER, colour, contrast


def test_light_paper_changes_nothing() -> None:
    """The light version of a drawing is the original."""
    assert recolor_svg('<rect fill="#FFFFFF"/>', "light") == '<rect fill="#FFFFFF"/>'


@pytest.mark.parametrize("role", ["ink", "muted", "line", "card", "tint:blue", "tint:grey"])
def test_every_role_becomes_its_dark_self(role: str) -> None:
    """A colour of the theme is replaced by the dark one with the same role, in upper and lower
    case.
    """
    for written in (colour(role), colour(role).lower()):
        assert (
            recolor_svg(f'<path stroke="{written}"/>', "dark")
            == f'<path stroke="{colour(role, "dark")}"/>'
        )


def test_white_letters_stay_white_and_their_halo_becomes_paper() -> None:
    """White letters are on a coloured shape and stay white; the outline around a letter gets the
    colour of the background.
    """
    svg = '<g id="text_1"><g style="fill: #ffffff; stroke: #ffffff"/></g></g>'
    assert (
        recolor_svg(svg, "dark")
        == f'<g id="text_1"><g style="fill: #ffffff; stroke: {PAPER["dark"]["paper"]}"/></g></g>'
    )


def test_white_letters_with_an_id_stay_white() -> None:
    """The plot of a picture names each text after its shape."""
    figure, axes = charts.plt.subplots()
    axes.text(0.5, 0.5, "ready", color="white", gid="lane/web/text")
    drawing = recolor_svg(charts.svg(axes), "dark")
    charts.plt.close(figure)
    assert re.search(r'<!-- ready -->\s*<g style="fill: #ffffff"', drawing)
    assert drawing.count("#ffffff") == 1


def test_the_box_behind_letters_becomes_paper() -> None:
    """The box behind text has the colour of the background in both themes; white text in it stays
    white.
    """
    box, letters = (
        '<g id="patch_5"><path style="fill: #ffffff"/></g>',
        '<g><g style="fill: #ffffff"/></g></g>',
    )
    dark = recolor_svg(f'<g id="text_1">{box}{letters}</g>', "dark")
    assert dark == f'<g id="text_1">{box.replace("#ffffff", PAPER["dark"]["paper"])}{letters}</g>'


@pytest.mark.parametrize("name", PALETTE)
def test_coloured_letters_stay_readable(name: str) -> None:
    """Text in a colour of the palette has sufficient contrast in the dark theme."""
    svg = recolor_svg(f'<text fill="{PALETTE[name]}">', "dark")
    (found,) = re.findall("#[0-9A-F]{6}", svg)
    assert contrast(found, PAPER["dark"]["paper"]) >= 4.5


def test_a_chart_of_the_house_has_no_light_paper_left() -> None:
    """In the dark version of a chart, only letters have the light background colour."""
    axes = term_timeline(simulate(size=3, seed=7, duration_ms=400))
    drawing = recolor_svg(charts.svg(axes), "dark")
    charts.plt.close(axes.figure)
    assert f"fill: {PAPER['dark']['paper']}" in drawing
    rest = re.sub(r'<g id="text_\d+">.*?</g>\s*</g>', "", drawing, flags=re.DOTALL)
    assert "#ffffff" not in rest.lower()
