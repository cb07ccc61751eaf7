r"""Show a written answer or a grader's comment as HTML, with its Markdown and its formulas.

The text is not trusted. HTML in it stays text, it loads nothing from the network, and it has no
headings, which could imitate those of the page.

>>> as_html("**No**: <script>")
'<div class="written"><p><strong>No</strong>: &lt;script&gt;</p>\n</div>'
"""

import re
from html import escape
from typing import NamedTuple

import mistune

from k8sedu.host.endless_loops import limit_cpu_time
from k8sedu.markup import formulas
from k8sedu.markup.prose import BOLD, FORMULA_PLACEHOLDER, LETTER, pad_chinese_bold
from k8sedu.text.mathml import mathml

READING_S = 2.0
"""Maximum time to convert one answer, in seconds. Some texts make a Markdown parser very slow."""
_BREAK_AFTER_BLOCK = re.compile(r'(<math display="block">(?:(?!</math>).)*</math>)<br />')
"""Matches a line break after a formula that has its own line, which would add an empty one."""


def as_html(text: str, *, has_mathml: bool = True) -> str:
    """Return an answer as HTML. An answer that cannot be converted is shown as it was typed, and so
    are formulas if the viewer has no MathML.
    """
    try:
        with limit_cpu_time(READING_S):
            return f'<div class="written">{_AnswerRenderer(has_mathml=has_mathml).html(text)}</div>'
    except Exception:  # no text may cost a student the feedback page
        return f"<pre>{escape(text)}</pre>"


class _Formula(NamedTuple):
    source: str
    html: str


class _AnswerRenderer(mistune.HTMLRenderer):
    """Markdown as HTML. Formulas are taken out first, because they are not Markdown."""

    def __init__(self, *, has_mathml: bool) -> None:
        super().__init__(escape=True)
        self._has_mathml = has_mathml
        self._formulas: list[_Formula] = []
        """The formulas, by the number in their placeholders."""

    def html(self, markdown: str) -> str:
        """Return the HTML of one answer."""
        # Placeholders are enclosed in two private-use characters, which students must not forge.
        text = formulas.replace_formulas(
            re.sub("[\ue000\ue001]", "\ufffd", markdown), self._extract_formula
        )
        render = mistune.create_markdown(
            renderer=self, hard_wrap=True, plugins=["table", "strikethrough"]
        )
        html = str(render(BOLD.sub(pad_chinese_bold, text))).replace(LETTER, "")
        html = re.sub(
            FORMULA_PLACEHOLDER, lambda placeholder: self._formulas[int(placeholder[1])].html, html
        )
        return _BREAK_AFTER_BLOCK.sub(r"\1", html)

    def _extract_formula(self, source: str, tex: str, *, is_displayed: bool) -> str:
        html = mathml(tex, is_displayed=is_displayed) if self._has_mathml else None
        self._formulas.append(_Formula(source, html or f"<code>{escape(source)}</code>"))
        return f"\ue000{len(self._formulas) - 1}\ue001"

    def _restore_formula_sources(self, text: str) -> str:
        return escape(
            re.sub(
                FORMULA_PLACEHOLDER,
                lambda placeholder: self._formulas[int(placeholder[1])].source,
                text,
            )
        )

    def block_code(self, code: str, info: str | None = None) -> str:
        """Return a code block, or a formula if its language is `math`."""
        formula = mathml(code, is_displayed=True) if info == "math" and self._has_mathml else None
        return formula or f"<pre>{self._restore_formula_sources(code.rstrip())}</pre>"

    def inline_html(self, html: str) -> str:
        """Return a tag as text, except for a line break, which tables need."""
        return "<br>" if re.fullmatch(r"<br ?/?>", html) else self._restore_formula_sources(html)

    def heading(self, text: str, level: int, **attrs: object) -> str:  # noqa: ARG002 (one size for all)
        """Return a heading as a bold paragraph."""
        return f"<p><strong>{text}</strong></p>\n"

    def link(self, text: str, url: str, title: str | None = None) -> str:  # noqa: ARG002 (no tooltip)
        """Return the text of a link, followed by its address. Neither can be clicked."""
        return text if text == escape(url) else f"{text} <small>({escape(url)})</small>"

    def image(self, text: str, url: str, title: str | None = None) -> str:  # noqa: ARG002 (no tooltip)
        """Return the name of a picture. The pictures in the notebook follow below the answer."""
        return f"<small>[{text or escape(url.removeprefix('attachment:')[:200])}]</small>"
