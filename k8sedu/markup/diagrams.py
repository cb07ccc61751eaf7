"""Draw Mermaid diagrams as pictures when the page is built.

Mermaid measures its labels in a browser, so this needs Chromium. Without it, or if a diagram has a
mistake, readers see the diagram's source.
"""

import re
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import lru_cache
from html import escape, unescape
from pathlib import Path
from typing import Any

from k8sedu.host.installing import install_hint_for_extra
from k8sedu.markup import bundles
from k8sedu.markup.browser import BrowserError, chromium
from k8sedu.markup.embedding import data_uri
from k8sedu.markup.notices import missing, source

MARKED = re.compile(r"<k8sedu-mermaid>(.*?)</k8sedu-mermaid>", re.DOTALL)
LETTERS_PX = 16
"""The size of Mermaid's letters. A diagram's width is given in em, so they match the text."""


def mark_diagram(diagram: str) -> str:
    """Return a diagram as an element that `draw_diagrams` replaces later."""
    return f"<k8sedu-mermaid>{escape(diagram.strip())}</k8sedu-mermaid>"


def draw_diagrams(parts: Sequence[str], theme: str) -> list[str]:
    """Replace the marked diagrams in all parts. With the theme `auto`, each is drawn twice."""
    diagrams = tuple(unescape(text) for part in parts for text in MARKED.findall(part))
    results = iter(_render_diagrams(diagrams) if diagrams else ())
    return [
        MARKED.sub(lambda match: _format_diagram(match[1], next(results), theme), part)
        for part in parts
    ]


def _format_diagram(diagram: str, result: dict[str, Any], theme: str) -> str:
    if "error" in result:
        return missing(
            f"the Mermaid diagram is not drawn: {result['error']}", source(unescape(diagram))
        )
    alt = escape(result["title"]) or diagram
    style = f"width: {result['width'] / LETTERS_PX:.1f}em"
    pictures = {}
    for variant in ("light", "dark"):
        address = data_uri(result[variant].encode(), "image/svg+xml")
        pictures[variant] = f'<img src="{address}" class="diagram" alt="{alt}" style="{style}">'
    if theme in pictures:
        return pictures[theme]
    return "".join(f'<div class="on-{variant}">{html}</div>' for variant, html in pictures.items())


@lru_cache(maxsize=8)  # a site makes a page and a deck of each notebook
def _render_diagrams(diagrams: tuple[str, ...]) -> list[dict[str, Any]]:
    script = bundles.mermaid()
    if script is None:
        return [{"error": f"Mermaid is not installed: {install_hint_for_extra('slides')}"}] * len(
            diagrams
        )
    # A thread can control only one browser, and the caller's may already do so.
    with ThreadPoolExecutor(1) as thread:
        try:
            return thread.submit(_run_mermaid, script, diagrams).result()
        except BrowserError as error:
            return [{"error": str(error)}] * len(diagrams)


def _run_mermaid(script: Path, diagrams: Sequence[str]) -> list[dict[str, Any]]:
    with chromium() as browser:
        page = browser.new_context(offline=True).new_page()
        page.add_script_tag(content=bundles.read_inline_script(script))
        page.add_script_tag(path=Path(__file__).with_name("diagrams.js"))
        return [page.evaluate("(text) => k8seduDiagram(text)", text) for text in diagrams]
