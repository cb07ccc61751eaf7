"""Move parts that many pages of a site share to separate files: the player, reveal.js, charts,
films and runs.

A page that is built alone contains everything. In a site of 150 pages, the same 350 kB of scripts
would be in every deck, and each chart in a lesson and in its slides. So the site has one folder
with these parts. Their names are digests of their content: a browser never combines a new page with
an old script from its cache.

All parts also work from a USB stick, where a browser loads scripts but not ES modules. So the file
with the player is a plain script that adds the player's module to the page.

Left out: the style sheet of lessons. It is only 7 kB long, and the text would appear only after the
browser has loaded the file.
"""

import json
import re
from collections.abc import Callable
from functools import partial
from hashlib import sha256
from pathlib import Path

from k8sedu.host.files import write_whole
from k8sedu.markup.embedding import read_data_uri
from k8sedu.publishing.website.shared_data import extract_films, extract_runs
from k8sedu.publishing.website.small_charts import MATPLOTLIB_FIGURE, minify_chart
from k8sedu.publishing.website.theme_pairs import DARK, merge_themes

FOLDER = "shared"
MIN_PART_LENGTH = 10_000
"""Minimum length of a part that gets its own file, in characters. An additional request takes as
long as loading a few kilobytes.
"""
MIN_PICTURE_LENGTH = 3_000
"""A page does not wait for its pictures, and base64 would make each a third larger."""

PLAYER = re.compile(
    r'<script id="k8sedu-player" type="module"(?P<attributes>[^>]*)>\n(?P<player>.*?)</script>\n'
    r"<script>(?P<saving>.*?)</script>",
    re.DOTALL,
)
"""Matches the player's module, and the plain script (`saving`) that follows it."""
MODULE = re.compile(r'<script type="module">\n(.*?)</script>', re.DOTALL)
CHART = r'data:image/svg\+xml[;,][^"]*'
THEME_PAIR = re.compile(
    rf'(?<=<div class="on-light"><img src=")(?P<light>{CHART})'
    rf'(?P<between>"[^>]*></div><div class="on-dark"><img src=")(?P<dark>{CHART})'
)
PARTS = (
    (re.compile(r"<script>(.*?)</script>", re.DOTALL), "js", '<script src="{}"></script>'),
    (re.compile(r"<style>(.*?)</style>", re.DOTALL), "css", '<link rel="stylesheet" href="{}">'),
    (re.compile(f'(?<=<img src=")({CHART})'), "svg", "{}"),
)
"""The other parts: the pattern that finds a part in a page, the extension of its file, and the link
to this file.
"""

START = """{{
const file = document.currentScript, script = (parts) => Object.assign(document.createElement("script"), parts);
const player = script({{ id: "k8sedu-player", type: "module", textContent: {player} }});
Object.assign(player.dataset, file.dataset);
file.after(player, script({{ textContent: {saving} }}));
}}
"""
"""The script that adds the player to a page, in the same form as in a page that is built alone."""
START_MODULE = """document.currentScript.after(Object.assign(document.createElement("script"), {}));
"""
"""The script that adds any other module, such as the one for cards."""


def extract_shared_files(page: str, site: Path, path: str) -> tuple[str, list[str]]:
    """Write the large parts of a page to files. Return the page with links to them, and their
    paths.

    Args:
        page: the page as HTML.
        site: the folder of the site.
        path: the path of the page in this folder, such as `zh/slides/01_raft_election.html`.
    """
    to_root = "../" * path.count("/")
    names = []

    def write_shared(content: bytes, extension: str) -> str:
        name = f"{FOLDER}/{sha256(content).hexdigest()[:16]}.{extension}"
        file = site / name
        if not file.exists() or file.read_bytes() != content:
            file.parent.mkdir(parents=True, exist_ok=True)
            write_whole(file, content)
        names.append(name)
        return to_root + name

    def link_player(match: re.Match[str]) -> str:
        parts = {name: json.dumps(match[name]) for name in ("player", "saving")}
        file = write_shared(START.format(**parts).encode(), "js")
        return f'<script defer src="{file}"{match["attributes"]}></script>'

    def link_module(match: re.Match[str]) -> str:
        if len(match[1]) < MIN_PART_LENGTH:
            return match[0]
        start = START_MODULE.format(json.dumps({"type": "module", "textContent": match[1]}))
        return f'<script defer src="{write_shared(start.encode(), "js")}"></script>'

    def link_part(match: re.Match[str], extension: str, link: str) -> str:
        is_chart = extension == "svg"
        if len(match[1]) < (MIN_PICTURE_LENGTH if is_chart else MIN_PART_LENGTH):
            return match[0]
        content = minify_chart(read_data_uri(match[1])) if is_chart else match[1].encode()
        return link.format(write_shared(content, extension))

    def link_script(script: str) -> str:
        return f'<script src="{write_shared(script.encode(), "js")}"></script>'

    page = PLAYER.sub(link_player, page)
    page = THEME_PAIR.sub(partial(_link_theme_pair, write_shared=write_shared), page)
    page = extract_runs(extract_films(page, link_script), link_script)
    for pattern, extension, link in PARTS:
        page = pattern.sub(partial(link_part, extension=extension, link=link), page)
    page = MODULE.sub(link_module, page)
    return page, sorted(set(names))


def _link_theme_pair(match: re.Match[str], write_shared: Callable[[bytes, str], str]) -> str:
    light, dark = (read_data_uri(match[theme]) for theme in ("light", "dark"))
    # Another drawing may have a style sheet, which its `style` attributes must overrule.
    is_chart = MATPLOTLIB_FIGURE in light
    chart = merge_themes(minify_chart(light), minify_chart(dark)) if is_chart else None
    if chart is None:
        return match[0]
    file = write_shared(chart, "svg")
    return f"{file}{match['between']}{file}#{DARK}"
