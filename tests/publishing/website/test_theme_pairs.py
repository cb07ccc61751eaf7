import io

import numpy as np
import pytest
from matplotlib.figure import Figure
from PIL import Image

from k8sedu.markup.embedding import data_uri
from k8sedu.publishing.website.shared_files import extract_shared_files
from k8sedu.publishing.website.theme_pairs import merge_themes
from k8sedu.stage.rendering.dark_theme import recolor_svg


def write_pair():
    figure = Figure(figsize=(4, 2))
    ax = figure.subplots()
    ax.plot([1, 3, 2], "o--", color="#202124")
    ax.set_title("Terms", color="#202124")
    ax.tick_params(colors="#202124")
    buffer = io.StringIO()
    figure.savefig(buffer, format="svg")
    charts = {theme: recolor_svg(buffer.getvalue(), theme) for theme in ("light", "dark")}
    return "".join(
        f'<div class="on-{theme}"><img src="{data_uri(chart.encode(), "image/svg+xml")}" alt=""></div>'
        for theme, chart in charts.items()
    )


def test_a_page_links_to_one_file_for_both_themes(tmp_path):
    """The dark image differs only in its fragment."""
    page, (file,) = extract_shared_files(write_pair(), tmp_path, "a.html")
    assert f'"{file}"' in page
    assert f'"{file}#dark"' in page


@pytest.mark.parametrize(
    ("light", "dark"),
    [
        (b'<svg><g fill="red"/></svg>', b'<svg><g fill="tan"/></svg>'),
        (b"<svg><g/></svg>", b'<svg><g style="fill:tan"/></svg>'),
        (b'<svg id="a"><g style="fill:red"/></svg>', b'<svg id="a"><g style="fill:tan"/></svg>'),
        (b'<svg><g class="a" style="fill:red"/></svg>', b'<svg><g class="a" style=""/></svg>'),
    ],
)
def test_other_differences_keep_two_files(light, dark):
    """A style sheet could not express them."""
    assert merge_themes(light, dark) is None


@pytest.mark.needs("chromium")
def test_both_themes_look_as_before(browser, tmp_path):
    """In a browser, no pixel changes by more than the smoothing of an edge."""

    def photograph(html):
        (tmp_path / "a.html").write_text(html, encoding="utf-8")
        with browser.new_page() as page:
            page.goto((tmp_path / "a.html").as_uri())
            shots = [image.screenshot() for image in page.locator("img").all()]
        return np.array([Image.open(io.BytesIO(shot)).convert("L") for shot in shots], dtype=int)

    pair = write_pair()
    before = photograph(pair)
    after = photograph(extract_shared_files(pair, tmp_path, "a.html")[0])
    assert before[0].mean() - before[1].mean() > 150
    assert np.abs(before - after).max() < 96
