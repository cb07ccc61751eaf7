from pathlib import Path
from typing import Any

import pytest

from k8sedu.markup import bundles
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.markup.prose import plain
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.web.pages.page import page_of

PLOTLY = "application/vnd.plotly.v1+json"


def showing(data: dict[str, Any], metadata: dict[str, Any] | None = None) -> Cell:
    output = {"output_type": "display_data", "data": data, "metadata": metadata or {}}
    return Cell("it", "code", "x", {"tags": ["hide-input"]}, (output,))


def as_page(*cells: Cell) -> tuple[str, list[str]]:
    page, remarks = page_of(Notebook(Path("a.ipynb"), cells))
    return page.partition("<main")[2].partition("</main>")[0], remarks


def as_deck(*cells: Cell) -> tuple[str, list[str]]:
    deck = deck_of(Notebook(Path("a.ipynb"), cells))
    return html_of(deck).partition('class="slides">')[2].partition("\n<script>")[0], [*deck.remarks]


pytestmark = pytest.mark.parametrize("build", [as_page, as_deck])

SHOWN = {
    "width": (
        showing({"image/png": "QUJD"}, {"image/png": {"width": 200, "alt": "a"}}),
        'style="width: 200px"',
    ),
    "styles": (
        showing({"text/html": "<style>#T_1 { color: red }</style><table id='T_1'></table>"}),
        '<div class="styled"><style>#T_1 { color: red }</style>',
    ),
    "json": (showing({"application/json": {"a": 1}, "text/plain": "<JSON>"}), "&quot;a&quot;: 1"),
    "progress": (showing({"text/plain": "1%\r99%"}), '<pre class="text">99%</pre>'),
    "still of a widget": (
        showing(
            {
                "application/vnd.jupyter.widget-view+json": {},
                "text/plain": "w",
                "image/png": "QUJD",
            },
            {"alt": "a"},
        ),
        "base64,QUJD",
    ),
    "open tags": (Cell("it", "markdown", "<div><font color=red>a"), "</font></div>"),
    "footnote": (Cell("it", "markdown", "a[^1]\n\n[^1]: b"), '<div class="footnotes">'),
    "task list": (Cell("it", "markdown", "- [x] a"), "checked"),
    "contents": (Cell("it", "markdown", "## A term\n[go](#A-term)"), '<a id="A-term"></a></h2>'),
}
NAMED = {
    "widget": showing({"application/vnd.jupyter.widget-view+json": {}, "text/plain": "Slider()"}),
    "JavaScript": showing({"application/javascript": "f()", "text/plain": "<Javascript>"}),
    "application/pdf": showing({"application/pdf": "QUJD"}),
    "Plotly map": showing({PLOTLY: {"data": [{"type": "choropleth"}]}}),
    "https://example.org/a.js": showing(
        {"text/html": '<div></div><script>load("https://example.org/a.js")</script>'}
    ),
    "gone.png": showing({"text/markdown": "![a](gone.png)"}),
    "raw cell": Cell("it", "raw", "text"),
    "not been run": Cell("it", "code", "1", has_run=False),
}


@pytest.mark.parametrize("name", SHOWN)
def test_ordinary_content_is_kept(build: Any, name: str) -> None:
    """Pages and decks show it, without a remark."""
    cell, expected = SHOWN[name]
    html, remarks = build(cell)
    assert expected in html
    assert remarks == []


@pytest.mark.parametrize("kind", NAMED)
def test_what_cannot_be_shown_is_named(build: Any, kind: str) -> None:
    """One remark names the cell and the kind; an output leaves a notice for readers, too."""
    html, (remark,) = build(Cell("a", "markdown", "text"), NAMED[kind])
    assert remark.startswith("cell 'it' (number 2): ")
    assert kind in remark
    assert ("Not shown here:" in html) == bool(NAMED[kind].outputs)
    assert "data-why" not in html


def test_macros_of_a_removed_cell_count(build: Any) -> None:
    """Authors hide the cell with their macros. Nothing else of it is shown or reported."""
    macros = r"secret $\def\hb{\to}$ $\nosuch$ ![](gone.png)"
    html, remarks = build(
        Cell("a", "markdown", macros, {"tags": ["remove-cell"]}),
        showing({"text/latex": r"$a \hb b$", "image/png": "QUJD"}),
    )
    assert "a→b" in plain(html)
    assert "secret" not in html
    assert remarks == []


def test_a_missing_tool_is_named(build: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Without a browser, readers see a diagram's source; without Plotly, a chart's title."""
    monkeypatch.setenv("K8SEDU_CHROMIUM", "/no/such/browser")
    monkeypatch.setattr(bundles, "plotly", lambda: None)
    chart = showing({PLOTLY: {"data": [], "layout": {"title": {"text": "Load"}}}})
    html, remarks = build(Cell("a", "markdown", "```mermaid\ngraph TD; no --> browser\n```"), chart)
    assert "Mermaid diagram is not drawn: no Chromium" in remarks[0]
    assert "cannot be drawn without Plotly" in remarks[1]
    assert "no --> browser" in plain(html)
    assert "Not shown here: Load" in html
