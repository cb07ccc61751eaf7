"""The notice that stands in the place of something that a page or a deck cannot show.

A notice carries the reason with it. So a converter returns only HTML, and cannot leave something
out without telling the author.
"""

import re
from html import escape, unescape

from k8sedu.language import Words

LABEL = Words("Not shown here:", "此处无法显示：")
NOTICE = re.compile(
    r'<span class="k8sedu-missing" data-why="([^"]*)">|<k8sedu-remark data-why="([^"]*)">'
)


def missing(why: str, instead: str) -> str:
    """Return a notice. The author reads `why`, and readers see the HTML in `instead`."""
    return f'<span class="k8sedu-missing" data-why="{escape(why)}">{instead}</span>'


def remark(why: str) -> str:
    """Return a remark for the author, which leaves nothing on the page."""
    return f'<k8sedu-remark data-why="{escape(why)}">'


def source(text: str) -> str:
    """Return source text, such as a formula with a mistake, for a notice."""
    return f"<code>{escape(text.strip())}</code>"


def collect_notices(html: str, language: str = "en") -> tuple[str, list[str]]:
    """Return HTML as readers get it, and the reasons of its notices.

    >>> collect_notices(missing("it needs a kernel", "a slider"))
    ('<span class="k8sedu-missing">Not shown here: a slider</span>', ['it needs a kernel'])
    """
    label = f'<span class="k8sedu-missing">{LABEL.in_(language)} '
    reasons = [
        unescape(notice_reason or remark_reason)
        for notice_reason, remark_reason in NOTICE.findall(html)
    ]
    return NOTICE.sub(lambda match: label if match[1] else "", html), reasons
