import base64
import io
import re

import numpy as np
import pytest
from matplotlib.figure import Figure
from PIL import Image

from k8sedu.publishing.website.small_charts import minify_chart


def draw_chart() -> bytes:
    """Return a chart with turned and raised letters, markers, hatching and a clipped image."""
    figure = Figure(figsize=(5, 3))
    ax = figure.subplots()
    ax.imshow([[0, 1], [1, 0]], extent=(-1, 1, 0, 9), aspect="auto")
    ax.bar([2, 3], [1, 2], hatch="//", label="votes")
    ax.plot([0, 1, 2, 9], [1, 3, 2, 4], "o--", label="$2^{term}$")
    ax.set(title='The <leader> has id="n1"', ylabel="revision", xlim=(0, 4), ylim=(0, 5))
    ax.legend()
    buffer = io.BytesIO()
    figure.savefig(buffer, format="svg")
    return buffer.getvalue()


def test_a_smaller_chart_defines_all_that_it_refers_to() -> None:
    """A chart loses a quarter of its size, and only the ids that are in use remain."""
    chart = draw_chart()
    small = minify_chart(chart)
    assert len(small) < 0.75 * len(chart)
    references = set(re.findall(rb'(?:href="#|url\(#)([^")]+)', small))
    assert references <= set(re.findall(rb' id="([^"]*)"', small))
    assert b"figure_1" not in small


def test_another_drawing_keeps_its_ids() -> None:
    """An author's own drawing may name its shapes in a style sheet."""
    drawing = b'<svg><style>#leader{fill:red}</style><g id="leader"><use x="0.001"/></g></svg>'
    assert minify_chart(drawing) == drawing


@pytest.mark.needs("chromium")
def test_a_smaller_chart_looks_the_same(browser) -> None:
    """In a browser, no pixel changes by more than the smoothing of an edge."""
    page = browser.new_page()

    def photograph(chart: bytes) -> np.ndarray:
        page.set_content(
            f'<img src="data:image/svg+xml;base64,{base64.b64encode(chart).decode()}">'
        )
        picture = Image.open(io.BytesIO(page.locator("img").screenshot()))
        return np.asarray(picture.convert("L"), dtype=int)

    chart = draw_chart()
    before = photograph(chart)
    after = photograph(minify_chart(chart))
    page.close()
    assert before.shape == (288, 480)
    assert np.abs(before - after).max() < 96
