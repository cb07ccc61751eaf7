"""A picture in a homework notebook follows the theme of the page."""

from collections.abc import Callable
from io import BytesIO

import pytest
from matplotlib.colors import to_hex
from matplotlib.image import imread

from browser.chromium import Watched
from k8sedu.homework.judges.pictures import YOURS, Picture, box_rows
from k8sedu.stage.scenes.theme import PAPER, Theme

pytestmark = pytest.mark.needs("chromium")


@pytest.mark.parametrize(("theme", "system"), [("dark", "light"), ("light", "dark")])
def test_a_picture_needs_no_style_sheet(
    watch: Callable[..., Watched], theme: Theme, system: str
) -> None:
    """JupyterLab sets its theme as the body's color scheme, and keeps an untrusted `<img>`."""
    image = Picture(box_rows({YOURS: []}), YOURS)._repr_html_()
    assert image.count("<") == 1
    page = watch(color_scheme=system).page
    page.set_content(f'<body style="color-scheme: {theme}">{image}</body>')
    pixels = imread(BytesIO(page.locator("img").screenshot()))
    assert to_hex(pixels[2, 2]).upper() == PAPER[theme]["paper"]
