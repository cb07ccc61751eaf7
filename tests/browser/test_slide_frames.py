"""A slide shows a page that is too large for a `data:` address."""

from pathlib import Path
from typing import Any

import pytest

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of

pytestmark = pytest.mark.needs("chromium")

PADDING = f"<!--{' ' * 1_600_000}-->"
"""With it, a file has more than 2 MiB in base64."""
PAGE = '<meta charset="utf-8"><p id="text">静止</p><script>text.textContent = "运行"</script>'
DRAWING = '<svg xmlns="http://www.w3.org/2000/svg"><text id="text" y="20">drawn</text></svg>'
ELEMENTS = {
    '<iframe src="large.html" width="200"></iframe>': "运行",
    "<iframe sandbox src=large.html width=200></iframe>": "静止",
    '<embed src="large.html" width="200" />': "运行",
    '<object data="large.svg" width="200">a drawing</object>': "drawn",
}
"""An element → the text that it shows."""


def test_a_large_page_is_shown(watch: Any, tmp_path: Path) -> None:
    """It keeps its width and its encoding, and its scripts run unless a sandbox forbids that."""
    (tmp_path / "large.html").write_text(PAGE + PADDING, encoding="utf-8")
    (tmp_path / "large.svg").write_text(DRAWING + PADDING, encoding="utf-8")
    cell = Cell("page", "markdown", f"## Four pages\n\n{' '.join(ELEMENTS)}")
    file = tmp_path / "d.html"
    file.write_text(html_of(deck_of(Notebook(tmp_path / "d.ipynb", (cell,)))), encoding="utf-8")
    page = watch(width=1280, height=720, offline=True).page
    page.goto(file.as_uri())
    for frame, text in zip(page.locator("#page iframe").all(), ELEMENTS.values(), strict=True):
        assert frame.content_frame.locator("#text").text_content() == text
        assert frame.get_attribute("width") == "200"
