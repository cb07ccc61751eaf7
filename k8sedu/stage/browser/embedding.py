"""The page around a saved animation, which also works inside someone else's page.

In an iframe of any size, `js/frame.js` scales the player to fit. Learning platforms often forbid
scripts, so the page also contains the last step as a still, and a script hides it. A `<noscript>`
would stay hidden where scripts are enabled but removed or blocked.

Left out: resizing the iframe to the animation, which needs a script in the page around it.
"""

import base64
import gzip
import json
import re
from dataclasses import replace
from html import escape
from typing import Any

from k8sedu.language import language, language_tag, localize, plural
from k8sedu.stage.animation.document import Document
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.browser.source import frame_script, page_script
from k8sedu.stage.rendering.alternatives import mark_chinese, read_alternative
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.theme import PAPER, Theme

STYLE = """body { margin: 0 }
noscript, [data-plays] .k8sedu-still { display: none }
.k8sedu-still, .k8sedu-still > svg { position: fixed; inset: 0; width: 100%; height: 100% }
html[data-fitted], [data-fitted] body { height: 100%; overflow: hidden }
[data-fitted] .k8sedu-film { position: fixed; width: var(--width); transform-origin: 0 0 }"""
NOTICE = "<noscript>{}: this animation needs JavaScript.</noscript>"


def page_of(film: Document, player: str, *, title: bool = True, caption: bool = True) -> str:
    """Return a whole page for a film and its `player`, the result of `page_part`."""
    language_code = film.language or language()
    theme: Theme = "dark" if film.theme == "dark" else "light"
    frame = film.frames[-1]
    scene = frame.scene if caption else replace(frame.scene, caption="")
    if not title:
        scene = replace(scene, title="", subtitle="")
    name = text_at(film.title, 0, language_code)
    picture = still(
        scene, frame.time_us, title=name if title else "", theme=theme, language=language_code
    )
    background_css = f"body {{ background: {PAPER[theme]['paper']} }}"
    if film.theme == "auto":
        dark_css = f"[data-plays] body {{ background: {PAPER['dark']['paper']} }}"
        background_css += f"\n@media (prefers-color-scheme: dark) {{ {dark_css} }}"
    attributes = "" if title else " data-untitled"
    if not caption:
        attributes += " data-uncaptioned"
    head = (
        '<head><meta charset="utf-8"><meta name="viewport" content="width=device-width">'
        f"<title>{escape(name)}</title>\n<style>\n{STYLE}\n{background_css}\n</style>\n"
        f"<script>{frame_script()}</script></head>"
    )
    body = f'<body>\n{player}\n<div class="k8sedu-still">{picture}</div>\n</body>'
    return f'<!doctype html>\n<html lang="{language_tag(language_code)}"{attributes}>\n{head}\n{body}\n</html>\n'


def page_part(
    document: Document,
    attributes: str = "",
    *,
    encoded: dict[str, Any] | None = None,
    compression: int = 7,
    script: str = "",
    picture: str = "",
) -> str:
    """Return a film as a part of a page, without creating a widget. `encoded` is the result of
    `encode`, if it is known, and `compression` is a level of gzip.

    A notebook's output passes a `script` element of its choice, and a `picture` as SVG. Jupyter
    removes the scripts of an untrusted notebook, and then shows the rest of this HTML.
    """
    text = _dump_compact_json(encoded or encode(document))
    payload = base64.b64encode(gzip.compress(text.encode(), compression, mtime=0)).decode()
    summary = escape(summary_of(document))
    fallback = _write_image(picture, summary) if picture else NOTICE.format(summary)
    return (
        f'<div class="k8sedu-film"{attributes}><script type="text/plain"'
        f' class="k8sedu-data">{payload}</script>{script or script_element()}{fallback}</div>'
    )


def _write_image(picture: str, summary: str) -> str:
    source = f"data:image/svg+xml;base64,{base64.b64encode(picture.encode()).decode()}"
    text = read_alternative(picture)
    return f'<img data-summary="{summary}"{mark_chinese(text)} alt="{escape(text)}" src="{source}">'


def read_page_part(html: str) -> dict[str, Any]:
    """Return the encoded film in a result of `page_part`; nothing if its scripts were removed."""
    match = re.search(r'class="k8sedu-data">([^<]+)', html)
    return json.loads(gzip.decompress(base64.b64decode(match[1]))) if match else {}


def script_element() -> str:
    """Return the element that starts all films of a page."""
    return f'<script type="module">\n{page_script()}</script>'


def summary_of(document: Document) -> str:
    """Return the title and the number of steps."""
    title = localize(document.title, document.language)
    return f"Player({title!r}, {plural(len(document.frames), 'step')})"


def _dump_compact_json(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, check_circular=False, separators=(",", ":"))
