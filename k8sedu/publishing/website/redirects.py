"""Pages that lead from a lesson's former address on the site to its current one.

They are ordinary files, because a USB stick and most static hosts cannot send a redirect. A script
keeps the part after `#`, which names a section or a slide.
"""

from collections.abc import Container
from html import escape

from k8sedu.course.lesson_list import list_renumbered_files
from k8sedu.language import Words

MOVED = Words("This lesson has moved to", "这一课已移至")
PAGE = """<!doctype html>
<html lang="{code}">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>k8sedu</title><link rel="canonical" href="{target}">
<script>location.replace("{target}" + location.search + location.hash);</script>
<noscript><meta http-equiv="refresh" content="0; url={target}"></noscript></head>
<body><p class="k8sedu-moved">{moved} <a href="{target}">{target}</a></p></body></html>
"""


def pages(names: Container[str], language: str) -> dict[str, str]:
    """Return each former path in the folder of a language → the page that redirects from it.

    Args:
        names: the lessons on the site, such as "04_write_raft".
        language: the language of the pages.

    >>> list(pages({"04_write_raft"}, "en"))
    ['34_write_raft.html', 'slides/34_write_raft.html']
    """
    redirects = {}
    for former_file, file in list_renumbered_files().items():
        former = former_file.removesuffix(".ipynb")
        name = file.removesuffix(".ipynb")
        if name in names:
            page = PAGE.format(
                code="zh-Hans" if language == "zh" else "en",
                target=escape(f"{name}.html"),
                moved=MOVED.in_(language),
            )
            redirects[f"{former}.html"] = page
            redirects[f"slides/{former}.html"] = page
    return redirects
