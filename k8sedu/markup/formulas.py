r"""Find LaTeX in Markdown and in outputs, and let MathJax typeset it when the page is built.

A formula becomes an SVG, so it looks the same everywhere and needs no script or font. Hidden MathML
beside it serves screen readers. All formulas of a notebook are typeset together, because a macro or
a `\label` in one cell counts in the others.

Left out: LaTeX outside of formulas, such as `tabular`, which Jupyter does not show either.
"""

import json
import re
import subprocess
from collections.abc import Callable, Sequence
from functools import lru_cache
from html import escape, unescape
from pathlib import Path

from k8sedu.host.installing import install_hint_for_extra
from k8sedu.markup import bundles
from k8sedu.markup.notebook import NotebookError
from k8sedu.markup.notices import missing, source

FORMULA = r"""
    # $$x$$
    \$\$(?P<dollars>(?:\\.|(?!\$\$|`)[^\\])+)\$\$
    # \begin{align} x \end{align}
  | (?P<environment>\\begin\{(?P<name>[A-Za-z]+\*?)\}.*?\\end\{(?P=name)\})
    # \\[x\\] and \\(x\\)
  | \\\\\[(?P<brackets>.+?)\\\\\]
  | \\\\\((?P<parentheses>.+?)\\\\\)
    # $x$ within one paragraph. Braces may enclose more dollar signs, as in $\text{if $x$}$.
  | \$(?P<dollar>(?:\\.|\{[^{}$\n]*\$[^{}$\n]+\$[^{}$\n]*\}|(?!\n[ \t]*\n)[^\\$`])+)
    (?:(?<!\s)\$(?!\d)|\$(?!\w|\\[A-Za-z]))  # "$5 and $10" or "$HOME and $PATH" is text
"""
VERBATIM = r"""
    # a fenced code block
    (?P<fence>```+|~~~+)[^\n`]*\n.*?(?:^[ \t>]*(?P=fence)|\Z)
    # inline code within one paragraph
  | (?P<ticks>`+)(?:(?!\n[ \t]*\n).)+?(?P=ticks)
    # an HTML element with code, or a comment
  | <(?P<tag>code|pre|script|style)\b.*?</(?P=tag)> | <!--.*?-->
    # a tag with attributes, or the address of a Markdown link
  | <[a-z]+\s+[\w-]+=[^<>]*> | \]\([^()\s]*\)
"""
"""Text in which a dollar sign never begins a formula. It is matched only to be skipped."""
AS_IN_LATEX = r"""
    # \ref{name} or \eqref{name}
    (?<!\\)(?P<reference>\\(?:eq)?ref\{[^{}\n]+\})
    # \(x\)
  | (?<!\\)\\\((?P<in_line>[^$`\n]+?)\\\)
    # \[x\] on lines of its own
  | ^[ ]{0,3}\\\[(?P<own_lines>(?:(?!\\\]|\n[ \t]*\n)[^$`])+)\\\](?=[ \t]*$)
"""
"""What authors paste from a paper. In Markdown, the last two can also be escaped brackets."""

IN_MARKDOWN = re.compile(
    rf"{VERBATIM}|{FORMULA}|{AS_IN_LATEX}|\\[$`]", re.VERBOSE | re.DOTALL | re.MULTILINE
)
IN_HTML = re.compile(
    # Code and tags are matched only to be skipped.
    r"<(?P<tag>code|pre|script|style|svg|textarea)\b.*?</(?P=tag)>|<[^>]*>"
    # `$…$` or `$$…$$` around a command, `_`, `^` or a single character; not `$(…)` or `${…}`.
    r"|(?P<signs>\$\$?)(?![({])(?P<tex>[^$<]*(?:\\[A-Za-z]|[_^])[^$<]*|\w)(?P=signs)(?!\w)"
    r"|\\\((?P<inline>[^<]+?)\\\)",
    re.DOTALL,
)
"""In an output, a dollar sign is usually a price or a shell variable, so more is required."""

MARKED = re.compile(r"<k8sedu-tex( display)?>(.*?)</k8sedu-tex>", re.DOTALL)
"""The element that `mark_formula` writes, as its display flag and its escaped LaTeX."""
DEFINES = re.compile(r"\\(?:(?:re)?new(?:command|environment)|def|let|Declare|definecolor|require)")


def mark_formula(tex: str, *, is_displayed: bool = False) -> str:
    """Return a formula as an element that `typeset` replaces later."""
    return f"<k8sedu-tex{' display' if is_displayed else ''}>{escape(tex.strip())}</k8sedu-tex>"


def replace_formulas(markdown: str, by: Callable[..., str]) -> str:
    r"""Replace each formula in Markdown. `by` gets its text as written, its LaTeX, and the keyword
    `is_displayed`.

    >>> replace_formulas("$a_1$ costs $5 or $6, and `$b$` is code", lambda _, tex, **__: f"[{tex}]")
    '[a_1] costs $5 or $6, and `$b$` is code'
    """

    def replace_match(match: re.Match[str]) -> str:
        displayed = match["dollars"] or match["environment"] or match["brackets"]
        displayed = displayed or _keep_if_math(match["own_lines"])
        tex = displayed or match["parentheses"] or match["dollar"]
        tex = tex or match["reference"] or _keep_if_math(match["in_line"])
        if not tex:
            return match[0]
        line_start = markdown[: match.start()].rpartition("\n")[2]
        if line_start.lstrip().startswith(">"):
            tex = re.sub(r"\n *>", "\n", tex)  # the formula is in a quotation
        return by(match[0], tex, is_displayed=bool(displayed))

    return IN_MARKDOWN.sub(replace_match, markdown)


def _keep_if_math(text: str | None) -> str | None:
    """Return the text between escaped brackets, or None if it looks like prose or a citation."""
    # A LaTeX command, `=` or `^` means math.
    if text is None or re.search(r"\\[A-Za-z]|[=^]", text):
        return text
    # A word of three letters, a Chinese character or a bare number means text.
    return None if re.search(r"[A-Za-z]{3}|[\u4e00-\u9fff]|^\d+$", text) else text


def mark_output_formulas(html: str) -> str:
    """Mark the formulas in an HTML output, such as those in the cells of a table."""

    def mark_match(match: re.Match[str]) -> str:
        tex = match["tex"] or match["inline"]
        return mark_formula(unescape(tex), is_displayed=match["signs"] == "$$") if tex else match[0]

    return IN_HTML.sub(mark_match, html)


def latex_to_html(latex: str) -> str:
    """Return a LaTeX output as HTML. It is one formula, or text with formulas in it."""
    text = latex.strip()
    # The whole output is `$x$`, `$$x$$` or `\[x\]`.
    if single_formula := re.fullmatch(r"\$+([^$]*)\$+|\\\[(.*)\\\]", text, re.DOTALL):
        return mark_formula(single_formula[1] or single_formula[2] or "", is_displayed=True)
    parts = []
    end = 0
    for match in re.finditer(FORMULA, text, re.VERBOSE | re.DOTALL):
        displayed = match["dollars"] or match["environment"] or match["brackets"]
        tex = displayed or match["parentheses"] or match["dollar"]
        parts += [
            escape(text[end : match.start()]),
            mark_formula(tex, is_displayed=bool(displayed)),
        ]
        end = match.end()
    if not parts and "\\" in text:
        # LaTeX without any delimiters.
        return mark_formula(text, is_displayed=True)
    return "".join([*parts, escape(text[end:])])


def definitions(html: str) -> str:
    """Return only the marked formulas that define something for later formulas."""
    return "".join(match[0] for match in MARKED.finditer(html) if DEFINES.search(match[2]))


def typeset(parts: Sequence[str]) -> list[str]:
    """Replace the marked formulas in all parts of one notebook.

    Raises:
        NotebookError: there is a formula, and MathJax is not installed or does not run.
    """
    formulas = tuple(
        (unescape(tex), bool(display)) for part in parts for display, tex in MARKED.findall(part)
    )
    results = iter(_run_mathjax(formulas) if formulas else ())
    return [MARKED.sub(lambda _: next(results), part) for part in parts]


@lru_cache(maxsize=8)  # a site makes a page and a deck of each notebook
def _run_mathjax(formulas: tuple[tuple[str, bool], ...]) -> tuple[str, ...]:
    node = bundles.node()
    folder = bundles.mathjax()
    if node is None or folder is None:
        raise NotebookError(
            f"MathJax, which typesets formulas, is not installed: {install_hint_for_extra('slides')}"
        )
    process = subprocess.run(
        [node, Path(__file__).with_name("mathjax.cjs"), folder],
        input=json.dumps(formulas),
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if process.returncode or not process.stdout:
        cause = re.search(r"^\w*Error: .*", process.stderr, re.MULTILINE)
        raise NotebookError(
            f"MathJax in {folder} failed ({cause[0] if cause else 'no result'}), expected MathJax"
            f" 3: {install_hint_for_extra('slides')}"
        )
    results = zip(formulas, json.loads(process.stdout), strict=True)
    return tuple(
        _format_formula(tex, result, is_displayed=display) for (tex, display), result in results
    )


def _format_formula(tex: str, result: dict[str, str], *, is_displayed: bool) -> str:
    if "error" in result:
        line = " ".join(tex.split())
        return missing(f"the formula ${line}$ cannot be read: {result['error']}", source(tex))
    if is_displayed and result["html"]:
        return f'<span class="formula">{result["html"]}</span>'
    return result["html"]
