"""What a web host, a search engine and a messenger expect from a site: a description and a preview
picture of each page, a sitemap, and compressed copies.

Search engines and messengers need absolute URLs. So the preview picture and the sitemap are written
only if the address of the site is known.

Left out: configuration files for web servers, because each server has its own format.
"""

import gzip
from collections.abc import Iterable
from html import escape
from pathlib import Path
from typing import NamedTuple

from k8sedu.course.first_screen.recorded import picture
from k8sedu.host.files import write_whole
from k8sedu.markup.browser import chromium
from k8sedu.publishing.website.front import LEAD, TITLE

PREVIEW = "preview.png"
SITEMAP = "sitemap.xml"
TEXTS = {".html", ".js", ".css", ".svg", ".xml"}
WIDTH = 1200
HEIGHT = 630
"""The size of a preview picture, which messengers show without cropping."""

SHEET = """<!doctype html><meta charset="utf-8"><style>
body {{ margin: 0; padding: 40px 60px; height: 550px; display: flex; flex-direction: column;
  gap: 16px; font: 30px system-ui, sans-serif; background: #fff; color: #111418 }}
h1 {{ margin: 0; font-size: 60px }} p {{ margin: 0 }} svg {{ flex: 1; min-height: 0 }}
</style><h1>{title}</h1><p>{lead}</p>{picture}"""


class Host(NamedTuple):
    """Where a site is published: its address, or an empty string if it is not known."""

    address: str = ""
    has_preview: bool = True
    """Whether there is a preview picture, which only a browser can draw."""


UNKNOWN_HOST = Host()


def add_meta_tags(page: str, description: str, path: str, host: Host = UNKNOWN_HOST) -> str:
    """Return a page with its description, and with its address and preview picture if the address
    of the site is known.

    >>> add_meta_tags("<title>Raft</title>", "Who leads?", "raft.html")
    '<title>Raft</title><meta name="description" content="Who leads?">'
    """
    head, end, tail = page.partition("</title>")
    title = head.rpartition("<title>")[2]
    tags = f'<meta name="description" content="{escape(description)}">'
    if host.address:
        tags += (
            f'<link rel="canonical" href="{escape(address_of(path, host.address))}">'
            f'<meta property="og:title" content="{title}">'
            f'<meta property="og:description" content="{escape(description)}">'
        )
    if host.address and host.has_preview:
        tags += (
            f'<meta property="og:image" content="{escape(address_of(PREVIEW, host.address))}">'
            '<meta name="twitter:card" content="summary_large_image">'
        )
    return f"{head}{end}{tags}{tail}"


def address_of(path: str, address: str) -> str:
    """Return the address of a page. For a start page, this is the address of its folder.

    >>> address_of("zh/index.html", "https://example.org/k8sedu")
    'https://example.org/k8sedu/zh/'
    """
    return f"{address.rstrip('/')}/{path.removesuffix('index.html')}"


def sitemap(paths: Iterable[str], address: str) -> str:
    """Return the sitemap: the addresses of all pages, for search engines."""
    pages = "".join(
        f"<url><loc>{escape(address_of(path, address))}</loc></url>\n"
        for path in paths
        if path.endswith(".html")
    )
    return (
        '<?xml version="1.0" encoding="UTF-8"?>\n'
        f'<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">\n{pages}</urlset>\n'
    )


def preview() -> bytes:
    """Return the preview picture of the site as PNG: its title, and five servers with a leader.

    Raises:
        BrowserError: there is no browser to draw it.
    """
    sheet = SHEET.format(title=TITLE.in_("en"), lead=LEAD.in_("en"), picture=picture("en"))
    with chromium() as browser:
        page = browser.new_page(viewport={"width": WIDTH, "height": HEIGHT})
        page.set_content(sheet)
        return page.screenshot()


def compress(site: Path, paths: Iterable[str], *, wanted: bool) -> None:
    """Write a compressed copy next to each text file of a site. If copies are not wanted, delete
    existing ones, because a server would send the old copy instead of the new page.
    """
    for path in (site / name for name in paths if Path(name).suffix in TEXTS):
        gzip_path = path.with_name(f"{path.name}.gz")
        if not wanted:
            gzip_path.unlink(missing_ok=True)
        elif not gzip_path.exists() or gzip_path.stat().st_mtime_ns < path.stat().st_mtime_ns:
            write_whole(gzip_path, gzip.compress(path.read_bytes(), 9, mtime=0))
