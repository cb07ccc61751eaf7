"""A lesson as one static HTML page with its prose, code and outputs. Films play, and the page needs
no network.

The page is for reading at home, on a phone, or without Python. It follows the reader's light or
dark setting unless a theme is set. Films and drawings do so, too, because the page contains both
versions of each drawing.

If the page has its own Python (`k8sedu.web.live`), its laboratories work, and readers can write
code.

Left out: running the lesson's cells again, except the code of a task. That needs the notebook.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from html import escape
from importlib.resources import files
from typing import Literal

from k8sedu.course.source import BEGIN
from k8sedu.course.steps.card import PAGE_SCRIPT, WORDS
from k8sedu.language import Words
from k8sedu.markup import charts
from k8sedu.markup.branding import Branding, branding_of
from k8sedu.markup.embedding import write_drawings_as_text
from k8sedu.markup.notebook import HIDDEN_INPUT, LEFT_OUT, Cell, Notebook
from k8sedu.markup.prose import highlight_code, plain, require_offline
from k8sedu.stage.browser.repeats import deduplicate_films
from k8sedu.stage.browser.source import live_script, page_script
from k8sedu.stage.scenes.forms import combine_page_and_phone
from k8sedu.web.live.bundle import list_required_scripts
from k8sedu.web.live.markup import CODE, LIVE, add_code_cells, lesson_part, make_live, notice
from k8sedu.web.live.task_markup import connect_tasks
from k8sedu.web.pages.cells import Content, contents_of
from k8sedu.web.pages.masking import mask_notebook
from k8sedu.web.pages.outputs import CARD, FOLD
from k8sedu.web.pages.palette import variables

type PageTheme = Literal["auto", "light", "dark"]
NOTEBOOK = Words(
    "This page is the notebook {}, run from top to bottom. Open it with k8sedu lab to experiment.",
    "本页是笔记本 {} 从头到尾运行的结果。想动手修改，请用 k8sedu lab 打开它。",
)


@dataclass(frozen=True, slots=True)
class Surroundings:
    """The links above and below a lesson, and the targets of its links to other notebooks."""

    top: str = ""
    bottom: str = ""
    targets: dict[str, str] = field(default_factory=dict)
    python: str = ""
    """Path of the script with Python for the laboratories, relative to the page. If the path is
    empty, laboratories are shown as films.
    """


def page_of(
    notebook: Notebook,
    *,
    theme: PageTheme = "auto",
    language: str | None = None,
    around: Surroundings | None = None,
    branding: Branding | None = None,
) -> tuple[str, list[str]]:
    """Return a notebook with outputs as HTML, and remarks for its author."""
    notebook = mask_notebook(_remove_skipped_cells(notebook))
    around = around or Surroundings()
    language = language or notebook.language
    # A page always has the drawings of both themes; its style sheet chooses between them.
    contents = contents_of(notebook, theme="auto", language=language, left_out=(*LEFT_OUT, "notes"))
    remarks = [remark for content in contents for remark in content.remarks]
    contents = [content for content in contents if content.cell.kind in {"markdown", "code"}]
    cells = [content.cell for content in contents]
    parts = [
        _render_cell(content, notebook.code_language, language, is_live=bool(around.python))
        for content in contents
    ]
    require_offline("\n".join(parts))
    if around.python:
        parts = add_code_cells(cells, connect_tasks(cells, parts, language), language)
        remarks += _report_labs_not_live(contents, parts)
    body = _rewrite_cell_links("\n".join(filter(None, parts)), notebook.path.name)
    body = rewrite_notebook_links(body, around.targets)
    file_name = f"<code>{escape(notebook.path.name)}</code>"
    about = f'<p class="about">{NOTEBOOK.in_(language).format(file_name)}</p>'
    code = (
        lesson_part([cell.source for cell in cells if cell.kind == "code"]) if around.python else ""
    )
    brand = (branding or branding_of(notebook)).html()
    footer = f'<footer class="branding">{brand}</footer>' if brand else ""
    main = f'{around.top}<main class="lesson">\n{body}\n</main>{code}{about}{footer}{around.bottom}'
    return (
        render_full_page(
            main, title=notebook.title, language=language, theme=theme, python=around.python
        ),
        remarks,
    )


def _remove_skipped_cells(notebook: Notebook) -> Notebook:
    """Tag the cells that a deck skips as removed. A lesson gives its tasks the slide type `skip`,
    so there only the tag counts.
    """
    is_lesson = any(cell.id == BEGIN for cell in notebook.cells)

    def remove_if_skipped(cell: Cell) -> Cell:
        is_skipped = "skip" in cell.tags if is_lesson else cell.is_marked_as("skip")
        return replace(cell, metadata={"tags": LEFT_OUT}) if is_skipped else cell

    return replace(notebook, cells=tuple(map(remove_if_skipped, notebook.cells)))


def _report_labs_not_live(contents: Sequence[Content], parts: Sequence[str]) -> list[str]:
    remarks = []
    for content, part in zip(contents, parts, strict=True):
        labs = [result for result in content.results if result.recipe]
        if len(labs) > part.count(LIVE):
            remarks.append(
                f"cell {content.cell.id!r}: its lab is shown as an animation, because a page cannot"
                " open it"
            )
    return remarks


def render_full_page(
    body: str,
    *,
    title: str,
    language: str,
    theme: PageTheme = "auto",
    python: str = "",
    style: str = "",
) -> str:
    """Return a complete page around a body. It contains the player if there is a film, and Python
    if there is a laboratory or a cell. `style` is added to the style sheet of all pages.
    """
    python_paths = ""
    if python and (LIVE in body or CODE in body):
        python_paths = " ".join(list_required_scripts(body, python))
    needs_player = python_paths or 'class="k8sedu-film"' in body
    scripts = render_player_scripts(python_paths) if needs_player else ""
    scripts += PAGE_SCRIPT if CARD in body else ""
    scripts += charts.script(body)
    language_tag = "zh-Hans" if language == "zh" else "en"
    root_theme = ""
    jupyter_theme = ""
    if theme != "auto":
        root_theme = f' data-theme="{theme}"'
        jupyter_theme = f' data-jp-theme-light="{"true" if theme == "light" else "false"}"'
    head = _render_head(title, style)
    licenses = notice(language) if python_paths else ""
    compact_body = write_drawings_as_text(deduplicate_films(body))
    return (
        f'<!doctype html>\n<html lang="{language_tag}"{root_theme}>\n{head}\n'
        f"<body{jupyter_theme}>\n{compact_body}\n{licenses}{scripts}</body></html>\n"
    )


def _render_head(title: str, extra_style: str) -> str:
    forced_dark = re.sub(r"^:root", ':root[data-theme="dark"]', variables("dark"))
    preferred_dark = (
        "@media screen and (prefers-color-scheme: dark) {"
        f" {variables('dark').replace(':root', ':root:not([data-theme])')} }}"
    )
    colors = f"{variables('light')}\n{forced_dark}\n{preferred_dark}"
    sheets = f"{_read_asset('prose.css')}\n{_read_asset('page.css')}{extra_style}"
    return (
        '<head><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f'<title>{escape(title)}</title><link rel="icon" href="data:,">\n'
        f"<style>{colors}\n{sheets}</style></head>"
    )


def render_player_scripts(python: str = "", module: str = "") -> str:
    """Return the scripts that play the films of a page and save them. In a page with `python`, a
    further `module` can use it.
    """
    attribute = f' data-python="{escape(python)}"' if python else ""
    script = live_script(module) if python else page_script()
    return (
        '<script id="k8sedu-player"'
        f' type="module"{attribute}>\n{script}</script>\n<script>{_read_asset("saving.js")}</script>'
    )


def _read_asset(name: str) -> str:
    return (files("k8sedu.web.pages") / name).read_text(encoding="utf-8")


def _render_cell(content: Content, code_language: str, language: str, *, is_live: bool) -> str:
    cell = content.cell
    if cell.kind == "markdown":
        html = _fold_tagged_answer(
            cell, "".join(result.html for result in content.results), language
        )
        return f'<section class="prose" id="{escape(cell.id, quote=True)}">{html}</section>'
    if not cell.source.strip():
        return ""
    code = "" if cell.is_marked_as(*HIDDEN_INPUT) else highlight_code(cell.source, code_language)
    results = _fold_answer(_render_results(content, is_live=is_live), language)
    html = _fold_tagged_answer(cell, code + results, language)
    return f'<section class="cell" id="{escape(cell.id, quote=True)}">{html}</section>'


def _fold_tagged_answer(cell: Cell, html: str, language: str) -> str:
    """Let the reader think first, as the audience of a deck does."""
    if not cell.is_marked_as("answer"):
        return html
    return f"<details {FOLD}><summary>{WORDS['fold'].in_(language)}</summary>{html}</details>"


def _fold_answer(results: Sequence[str], language: str) -> str:
    """Return the results of a cell; those that belong to an answer are folded."""
    fold_index = next((number for number, html in enumerate(results) if FOLD in html), None)
    if fold_index is None:
        return "".join(results)
    summary = f"<summary>{WORDS['fold'].in_(language)}</summary>"
    answer = "".join(results[fold_index + 1 :])
    return f"{''.join(results[:fold_index])}<details {FOLD}>{summary}{answer}</details>"


def _render_results(content: Content, *, is_live: bool) -> Sequence[str]:
    """Return the outputs of a cell."""
    results = []
    for result in content.results:
        html = make_live(result.html, result.recipe) if is_live else result.html
        if result.phone:
            html = combine_page_and_phone(html, result.phone)
        results.append(f'<div class="{result.kind}">{html}</div>')
    return results


def _rewrite_cell_links(html: str, file_name: str) -> str:
    """Make Jupyter's links to the notebook's own cells point to their sections of the page."""
    own_file = rf"(?:\./)?{re.escape(file_name)}"
    return re.sub(rf'<a href="(?:{own_file})?#cell-id=', '<a href="#', html)


def rewrite_notebook_links(html: str, targets: Mapping[str, str]) -> str:
    """Make links to other notebooks point to their pages. A link to a notebook without a page
    becomes text, because the notebook is not next to the page. Its tooltip remains.

    >>> rewrite_notebook_links(
    ...     '<a href="./02.ipynb">two</a> <a href="03.ipynb">three</a>', {"02.ipynb": "02.html"}
    ... )
    '<a href="02.html">two</a> three'
    >>> term = '<a href="terms.ipynb#Pod" title="One copy.">Pod</a>'
    >>> rewrite_notebook_links(term, {"terms.ipynb": "terms.html"})
    '<a href="terms.html#Pod" title="One copy.">Pod</a>'
    >>> rewrite_notebook_links(term, {})
    '<span title="One copy.">Pod</span>'
    """

    def rewrite_link(match: re.Match[str]) -> str:
        file, anchor, attributes, text = match.groups("")
        if target := targets.get(plain(file).removeprefix("./")):
            return f'<a href="{target}{anchor}"{attributes}>{text}</a>'
        return f"<span{attributes}>{text}</span>" if attributes else text

    link = r'<a href="([^":#]+\.ipynb)(#[^"]*)?"([^>]*)>(.*?)</a>'
    return re.sub(link, rewrite_link, html, flags=re.DOTALL)
