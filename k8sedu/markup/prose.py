"""Convert Markdown, formulas and code to self-contained HTML, without scripts, fonts or network
access.

Markdown is read as Jupyter reads it: formulas are taken out first, so that an underscore or a
backslash in them is not Markdown. Code is highlighted when the page is built, with the class names
of Pygments; the colors are in the page's style sheet. `contents` has the formulas, the diagrams and
the pictures.
"""

import re
from collections.abc import Mapping
from html import escape, unescape
from pathlib import Path
from typing import Any

import mistune

from k8sedu.host.installing import install_hint_for_extra
from k8sedu.markup import diagrams, formulas, terminal
from k8sedu.markup.embedding import Files
from k8sedu.markup.notebook import NotebookError
from k8sedu.markup.notices import collect_notices

try:
    from pygments import highlight, lexers
    from pygments.formatters.html import HtmlFormatter
    from pygments.util import ClassNotFound
except ImportError as error:
    raise NotebookError(
        f"{error.name}, which slides and pages need, is not installed: {install_hint_for_extra('slides')}"
    ) from error


PLUGINS = ["table", "strikethrough", "task_lists", "footnotes"]
NESTED_TABLES = ["mistune.plugins.table.table_in_list", "mistune.plugins.table.table_in_quote"]
FORMULA_PLACEHOLDER = "\ue000([0-9]+)\ue001"
"""Stands for a formula while Markdown is read. Its two characters are for private use."""

SPACED_PICTURE = re.compile(
    r"(`+).*?\1|(?P<start>!\[[^\]\n]*\]\()(?P<name>(?:[^()<\"\n]|\([^()\n]*\))+?\.\w+)"
    r"(?=(?: +\"[^\"\n]*\")?\))",
    re.DOTALL,
)
"""Matches code, which is skipped, or a picture such as `![](Screen Shot (2).png)`. Jupyter allows
spaces in its name, but mistune needs angle brackets around such a name.
"""

TABLE = re.compile(
    r"^ *(`{3,}|~{3,})(?s:.*?)\1"
    r"|^(?P<table> {0,3}\|.*\n *\|[ :]*-[-|: ]*$(?:\n *\|.*)*)",
    re.MULTILINE,
)
"""Matches a code block, which is skipped, or a table whose rows start with a pipe."""

PIPE = re.compile(r"(?<!\\)\|")

BOLD = re.compile(r"\*\*([^*\s](?:[^*\n]*[^*\s])?)\*\*")
"""Matches `**text**` within one line."""
CHINESE_MARKS = "，。、：；！？（）《》「」【】“”‘’…\ue000\ue001"
"""Punctuation, and the two ends of a formula's placeholder."""

LETTER = "\U00010000"
"""A letter of Linear B, which no notebook uses. `pad_chinese_bold` inserts it temporarily."""

LEFT_OPEN = re.compile(
    r"(?i)[biusp]|(?:[bh]r|wbr|img|input|col|li|d[dt]|t[rdht]|thead|tbody|table|[ou]l|h[1-6]|div"
    r"|span|section|center|font|details|blockquote|em|strong|small|big|mark|su[bp])(?:\s.*)?"
)
"""Matches the inside of a tag that is HTML even without an end tag."""


class Prose(mistune.HTMLRenderer):
    """Markdown as HTML, in which formulas and diagrams are only marked."""

    def __init__(self, folder: Path | None, attachments: Mapping[str, Mapping[str, str]]) -> None:
        """Set the folder that contains the pictures. Without one, they are not embedded."""
        super().__init__(escape=False)
        self.folder = folder
        self.attachments = attachments
        self.unnamed: list[str] = []
        """Pictures without alternative text."""
        self._formulas: list[tuple[str, str]] = []
        """The source text and the HTML of each formula that a placeholder has replaced."""

    def html(self, markdown: str) -> str:
        """Return the HTML of one cell."""
        text = SPACED_PICTURE.sub(
            lambda match: f"{match['start']}<{match['name']}>" if match["name"] else match[0],
            formulas.replace_formulas(markdown, self._stash_formula),
        )
        text = TABLE.sub(_complete_rows, text)
        render = mistune.create_markdown(renderer=self, plugins=[*PLUGINS, *NESTED_TABLES])
        html = str(render(BOLD.sub(pad_chinese_bold, text))).replace(LETTER, "")
        html = _escape_unknown_tags(_unescape_table_pipes(html))
        html = balance_tags(
            re.sub(rf"<[^<>]*>|{FORMULA_PLACEHOLDER}", self._restore_formulas, html)
        )
        if self.folder is None:
            return html
        return Files(self.folder, self.attachments, self.unnamed).embed_files(html)

    def inline_math(self, text: str) -> str:
        """Return an inline formula."""
        return formulas.mark_formula(text)

    def block_math(self, text: str) -> str:
        """Return a displayed formula."""
        return formulas.mark_formula(text, is_displayed=True)

    def block_code(self, code: str, info: str | None = None) -> str:
        """Return a code block, highlighted if it names its language, or a diagram or a formula."""
        code = self._restore_source(code).replace(LETTER, "")
        info_words = (info or "").split()
        language = info_words[0].strip("{}") if info_words else "text"
        if language == "mermaid":
            return diagrams.mark_diagram(code)
        if language in {"text", "console"}:  # pasted output
            # Add the attributes to the opening `<pre>` tag.
            return highlight_code(code, language).replace(
                ">", f"{terminal.column_attributes(code)}>", 1
            )
        return self.block_math(code) if language == "math" else highlight_code(code, language)

    def image(self, text: str, url: str, title: str | None = None) -> str:
        """Return a picture. The parent class would refuse some `data:` addresses."""
        caption = f' title="{escape(title)}"' if title else ""
        return f'<img src="{escape(url)}" alt="{escape(plain(text))}"{caption}>'

    def _stash_formula(self, source: str, tex: str, *, is_displayed: bool) -> str:
        html = self.block_math(tex) if is_displayed else self.inline_math(tex)
        self._formulas.append((source, html))
        return f"\ue000{len(self._formulas) - 1}\ue001"

    def _restore_formulas(self, match: re.Match[str]) -> str:
        """Replace a placeholder with its formula's HTML, or inside a tag with its source text."""
        if match[1]:
            _, html = self._formulas[int(match[1])]
            return html
        return re.sub(
            FORMULA_PLACEHOLDER,
            lambda placeholder: escape(self._restore_source(placeholder[0])),
            match[0],
        )

    def _restore_source(self, text: str) -> str:
        """Replace each placeholder with its formula as the author wrote it."""
        return re.sub(
            FORMULA_PLACEHOLDER, lambda placeholder: self._formulas[int(placeholder[1])][0], text
        )


def pad_chinese_bold(match: re.Match[str]) -> str:
    """Make `**注意：**` bold. With punctuation just inside `**`, Markdown wants a space outside,
    but Chinese has none. A letter between the two lifts that rule.
    """
    if match[1][0] in CHINESE_MARKS or match[1][-1] in CHINESE_MARKS:
        return f"**{LETTER}{match[1]}{LETTER}**"
    return match[0]


def _unescape_table_pipes(html: str) -> str:
    """In a table, a pipe must be escaped even in code, where mistune keeps the backslash."""
    return re.sub(r"<t[dh]\b.*?</t[dh]>", lambda cell: cell[0].replace("\\|", "|"), html)


def _complete_rows(match: re.Match[str]) -> str:
    """Add the pipes that are missing at the end of a row. Only mistune needs them, not Jupyter."""
    if not match["table"]:
        return match[0]
    rows = match[0].split("\n")
    # The second row, such as `|---|---|`, has one run of dashes for each column.
    pipes = len(re.findall("-+", rows[1])) + 1
    return "\n".join(row + " |" * (pipes - len(PIPE.findall(row))) for row in rows)


def _escape_unknown_tags(html: str) -> str:
    """Keep `<pod-name>` and `List<String>` as text. A browser would hide them as unknown tags."""
    closed_tags = {name.lower() for name in re.findall(r"</([\w:-]+)", html)}
    if "style" not in closed_tags and re.search(r"(?m)^<style>[^<]*\{", html):
        html += "</style>"  # a style sheet that its author left open

    def escape_if_unknown(match: re.Match[str]) -> str:
        if not match["name"] or LEFT_OPEN.fullmatch(match["inside"].strip()):
            return match[0]
        # A single letter with words after it is a comparison, as in "a <b and c> d".
        is_comparison = len(match["name"]) == 1 and match["name"] != match["inside"].strip()
        is_html = match["name"].lower() in closed_tags and not is_comparison
        return match[0] if is_html else escape(match[0])

    # Left alone: scripts, styles, SVG, comments, and tags with attributes.
    verbatim = r"<(?P<raw>script|style|svg)\b.*?</(?P=raw)>|<!--.*?-->|<[^<>]*=[^<>]*>"
    return re.sub(
        rf"(?is){verbatim}|<(?P<inside>(?P<name>[a-z][\w:-]*)[^<>/]*)>", escape_if_unknown, html
    )


def balance_tags(html: str) -> str:
    """Close the elements that a cell leaves open, and drop end tags without a start, as Jupyter
    does. Otherwise one cell could swallow the slides after it.

    >>> balance_tags("</div><div><font>a")
    '<div><font>a</font></div>'
    """
    open_tags: list[str] = []

    def track_tag(match: re.Match[str]) -> str:
        name = (match["name"] or "").lower()
        if name and not match["end"]:
            open_tags.append(name)
        elif name in open_tags:
            innermost = len(open_tags) - 1 - open_tags[::-1].index(name)
            del open_tags[innermost]
        elif name:
            return ""
        return match[0]

    html = re.sub(r"(?i)<(/?)section\b", r"<\1div", html)  # in a deck, a section is a slide
    names = "div|center|font|details|table|[abisu]|strong|em|small|big|strike|tt|code"
    tags = rf"<(?P<end>/?)(?P<name>{names})(?:\s[^>]*)?>"
    html = re.sub(rf"(?is)<script\b.*?</script>|<!--.*?-->|{tags}", track_tag, html)
    return html + "".join(f"</{name}>" for name in reversed(open_tags))


def finish_html(html: str) -> str:
    """Return HTML that stands alone, with its formulas and diagrams drawn.

    Raises:
        NotebookError: a part of it cannot be shown.
    """
    html, reasons = collect_notices(diagrams.draw_diagrams(formulas.typeset([html]), "light")[0])
    if reasons:
        raise NotebookError(reasons[0])
    return html


def html_of(
    markdown: str,
    *,
    folder: Path = Path(),
    attachments: Mapping[str, Mapping[str, str]] | None = None,
) -> tuple[str, list[str]]:
    r"""Return Markdown as HTML, and its pictures without alternative text.

    >>> html_of("A *term* counts elections.")
    ('<p>A <em>term</em> counts elections.</p>\n', [])
    """
    prose = Prose(folder, attachments or {})
    return finish_html(prose.html(markdown)), prose.unnamed


def formula(latex: str, display: Any = "inline") -> str:
    """Return one formula as HTML; `display` is `inline` or `block`."""
    return finish_html(formulas.mark_formula(latex, is_displayed=display == "block"))


def highlight_code(code: str, language: str = "python") -> str:
    """Return code with syntax highlighting.

    >>> highlight_code("x = 1")
    '<pre class="code"><code><span class="n">x</span> <span class="o">=</span> <span
    class="mi">1</span></code></pre>'
    """
    # Pygments 3 has renamed this function, and warns about the old name.
    find_lexer = getattr(lexers, "get_lexer_by_alias", None) or lexers.get_lexer_by_name
    try:
        lexer = find_lexer(language, stripall=False)
    except ClassNotFound:
        return f'<pre class="code"><code>{escape(code.rstrip())}</code></pre>'
    html = highlight(code, lexer, HtmlFormatter(nowrap=True)).rstrip()
    return f'<pre class="code"><code>{html}</code></pre>'


def heading_of(markdown: str) -> tuple[int, str, str]:
    """Split Markdown that begins with a heading into level, heading and rest. Without a heading,
    the level is 0.

    >>> heading_of("## Why a majority?")
    (2, 'Why a majority?', '')
    """
    match = re.match(r"(#{1,6}) +(.+?) *#* *(?:\n|$)", markdown.lstrip())
    if not match:
        return 0, "", markdown
    hashes, heading = match.groups()
    body = markdown.lstrip()[match.end() :].lstrip("\n")
    return len(hashes), heading, body


def require_offline(html: str) -> str:
    """Return the HTML unchanged, or raise an error if a browser would load a part of it from the
    network. Normal links are allowed.

    >>> require_offline('<a href="https://example.org">x</a>')
    '<a href="https://example.org">x</a>'

    Raises:
        NotebookError: a part is on the network; the message names its address.
    """
    # Any tag but `<a>` with a remote address, such as `<img src="https://…">`.
    match = re.search(
        r"<(?!a\b)\w+\b[^>]*\s(?:src|href|data)\s*=\s*[\"']?((?:https?:)?//[^\"'\s>]+)", html
    )
    if match:
        raise NotebookError(
            f"a cell loads {match[1]} from the network; embed it in the notebook, because a deck"
            " must work offline"
        )
    return html


def plain(html: str) -> str:
    """Return the text in a piece of HTML, without its tags.

    >>> plain("<p>A <em>term</em> &amp; more</p>")
    'A term & more'
    """
    # A formula appears twice, as SVG and as MathML. Keep only the text of the MathML.
    formula_svg = r"<svg\b[^>]*aria-hidden.*?(?=<mjx-assistive-mml)"
    return unescape(re.sub(r"<[^>]+>", "", re.sub(formula_svg, "", html))).strip()
