"""One sentence as the output of a cell, where there is no picture to show."""

import re
from html import escape
from typing import NamedTuple

from k8sedu.language import Words

NO_RUN = Words(
    "**There is no run to play:** the search found no mistake.",
    "**没有可以播放的运行：**搜索没有找到错误。",
)


class Sentence(NamedTuple):
    """A sentence in two languages, whose first words are marked as bold with `**`."""

    words: Words

    def __repr__(self) -> str:
        return self.words.in_().replace("**", "")

    def _repr_html_(self) -> str:
        """Return the sentence as an HTML paragraph, with its first words in bold and code in a
        monospaced font.
        """
        text = re.sub(r"\*\*(.+?)\*\*", r"<b>\1</b>", format_inline_code(self.words.in_()))
        return f"<p>{text}</p>"


def format_inline_code(text: str) -> str:
    """Return a text as HTML, with words between backquotes as code.

    >>> format_inline_code("`a < b` holds")
    '<code>a &lt; b</code> holds'
    """
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(text, quote=False))
