"""What Sphinx calls: it inserts the generated text, and brings linked files into the site."""

import os
import re
from collections.abc import Callable
from pathlib import Path

from pygments.lexers.special import TextLexer
from sphinx.application import Sphinx

from generator import api, gallery, redirects, search

MARKER = re.compile(r"^<!-- make docs: ([a-z-]+) ?(\S*) -->$", re.MULTILINE)
GENERATORS: dict[str, Callable[..., str]] = {
    "api": api.page,
    "top-level": api.top_level,
    "gallery": gallery.overview,
}
"""The first word of a marker → the function that gets the second word, if there is one."""

LIST = re.compile(r"^<!-- navigation:? ?(.*) -->\n((?:- .*\n(?:  .*\n)*)+)", re.MULTILINE)
FIRST_LINK = re.compile(r"^- \[([^]]+)\]\(([^)]+)\.md\)", re.MULTILINE)
FENCE = re.compile(r"(^(`{3,}).*?^\2$)", re.DOTALL | re.MULTILINE)
LINK = re.compile(r"(?<!!)\[([^][]+)\]\((\.\./[^)#]+)(#[^)]*)?\)")
COURSE_LINK = (
    '**<a href="{}/index.html">Try the core path</a>** in your browser, with nothing to install.'
)
"""Only the published manual has a course beside it; see pages.py."""


def expanded(text: str) -> str:
    """Return a page with its generated parts, and with a `toctree` for each navigation list."""

    def generated(marker: re.Match[str]) -> str:
        return GENERATORS[marker[1]](*marker[2].split())

    def navigation(listed: re.Match[str]) -> str:
        pages = "".join(f"{title} <{page}>\n" for title, page in FIRST_LINK.findall(listed[2]))
        caption = f":caption: {listed[1]}\n" if listed[1] else ""
        return f"{listed[2]}\n```{{toctree}}\n:hidden:\n{caption}\n{pages}```\n"

    return LIST.sub(navigation, MARKER.sub(generated, text))


def with_files(text: str, page: Path, docs: Path) -> str:
    """Rewrite the links to files outside `docs`, which Sphinx copies into the site."""

    def rewritten(link: re.Match[str]) -> str:
        target = Path(os.path.normpath(page.parent / link[2]))
        if target.is_relative_to(docs):
            return link[0]
        if target.is_dir():
            return link[1]
        return f"[{link[1]}](path:{link[2]})"

    parts = FENCE.split(text)
    parts[::3] = [LINK.sub(rewritten, part) for part in parts[::3]]
    del parts[2::3]  # the fence, which the block before it contains
    return "".join(parts)


def _read(app: Sphinx, name: str, source: list[str]) -> None:
    docs = Path(app.srcdir)
    folder, _, page = name.partition("/")
    if folder == "gallery" and page in gallery.PAGES and app.config.gallery_pictures:
        source[0] = gallery.illustrated(page, Path(app.outdir))
    if name == "index" and app.config.course_folder:
        title, _, body = source[0].partition("\n")
        source[0] = f"{title}\n\n{COURSE_LINK.format(app.config.course_folder)}\n{body}"
    source[0] = expanded(with_files(source[0], docs / f"{name}.md", docs))


def setup(app: Sphinx) -> None:
    """Register the extension. `-D gallery_pictures=0` builds the site without running examples."""
    app.add_config_value("gallery_pictures", default=True, rebuild="env")
    app.add_config_value("course_folder", default="", rebuild="env")
    app.add_lexer("csv", TextLexer)  # GitHub knows this language, and Pygments does not
    app.connect("source-read", _read)
    app.connect("build-finished", redirects.write_pages)
    app.connect("doctree-read", search.register)
    app.add_search_language(search.English)
    for kind in search.ROWS.values():
        app.add_crossref_type(kind, kind)
