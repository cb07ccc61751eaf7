"""Convert the cells of a notebook to finished HTML, in the same way for a page and for a deck."""

import re
from collections.abc import Collection, Sequence
from html import escape
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote

from k8sedu.markup import diagrams, formulas
from k8sedu.markup.embedding import Files
from k8sedu.markup.notebook import HIDDEN_OUTPUT, Cell, Notebook
from k8sedu.markup.notices import collect_notices, remark
from k8sedu.markup.prose import Prose, highlight_code, plain
from k8sedu.stage.scenes.theme import Theme
from k8sedu.web.pages.outputs import RenderedOutput, list_stderr_warnings, render_draft_outputs

KINDS_WITH_MARKUP = {"prose", "html", "table", "formula", "chart", "missing", "picture"}
"""The kinds of results that can contain formulas, diagrams or notices."""

NOT_RUN = "the cell has not been run, so it has no saved output"
RAW = "a raw cell is not shown; make it a Markdown cell, or tag it remove-cell"


class Content(NamedTuple):
    """A cell with its text or its outputs as HTML, and remarks for its author."""

    cell: Cell
    results: list[RenderedOutput]
    remarks: list[str]
    alt_text_remarks: tuple[str, ...] = ()
    """Those of the remarks that are about a picture without alternative text."""


def contents_of(
    notebook: Notebook, *, theme: str, language: str, left_out: Collection[str]
) -> list[Content]:
    """Return the content of each cell.

    Args:
        notebook: a notebook with outputs.
        theme: `light`, `dark`, or `auto` for both.
        language: the language of notices.
        left_out: the tags and slide types of cells that are not shown. Their macros still count.
    """
    folder = notebook.path.absolute().parent
    drafts = [
        _extract_macros(cell, folder)
        if cell.is_marked_as(*left_out)
        else _render_draft(cell, folder, theme)
        for cell in notebook.cells
    ]
    parts = [
        output.html
        for draft in drafts
        for output in draft.results
        if output.kind in KINDS_WITH_MARKUP
    ]
    # Macros and links reach across cells, so all parts are finished together. The loop below hands
    # them back in the same order.
    finished = iter(_add_heading_anchors(diagrams.draw_diagrams(formulas.typeset(parts), theme)))
    contents = []
    for number, (cell, draft_outputs, remarks, alt_text_remarks) in enumerate(drafts, start=1):
        results = []
        for output in draft_outputs:
            html = output.html
            reasons = list[str]()
            if output.kind in KINDS_WITH_MARKUP:
                html, reasons = collect_notices(next(finished), language)
            remarks.extend(f"cell {cell.id!r} (number {number}): {reason}" for reason in reasons)
            if html.strip():
                results.append(output._replace(html=html))
        if not cell.is_marked_as(*left_out):
            contents.append(Content(cell, results, list(dict.fromkeys(remarks)), alt_text_remarks))
    return contents


def _extract_macros(cell: Cell, folder: Path) -> Content:
    """Return only the definitions in a cell that is left out."""
    results = _render_draft(cell, folder, "light").results
    html = "".join(formulas.definitions(output.html) for output in results)
    return Content(cell, [RenderedOutput("formula", html)], [])


def _render_draft(cell: Cell, folder: Path, theme: str) -> Content:
    """Return a cell whose formulas and diagrams are only marked."""
    if cell.kind == "markdown":
        prose = Prose(folder, cell.attachments)
        results = [RenderedOutput("prose", prose.html(cell.source))]
        urls_without_alt = prose.unnamed
    elif cell.kind == "code":
        files = Files(folder)
        results = [_embed_files(output, files) for output in _render_outputs(cell, theme)]
        urls_without_alt = files.unnamed
    else:
        results = [RenderedOutput("missing", remark(RAW) if cell.source.strip() else "")]
        urls_without_alt = []
    remarks = [
        f"cell {cell.id!r}: the picture {url[:80]} has no alternative text"
        for url in urls_without_alt
    ]
    if any(output.kind == "picture" and not output.alt for output in results):
        remarks.append(f"cell {cell.id!r}: a picture without alternative text")
    return Content(
        cell, results, [*remarks, *list_stderr_warnings(cell)], alt_text_remarks=tuple(remarks)
    )


def _embed_files(output: RenderedOutput, files: Files) -> RenderedOutput:
    if output.kind not in {"prose", "html", "table"}:
        return output
    return output._replace(html=files.embed_files(output.html))


def _render_outputs(cell: Cell, theme: str) -> list[RenderedOutput]:
    if cell.is_marked_as("notes"):
        return [RenderedOutput("code", highlight_code(cell.source))]
    if cell.is_marked_as(*HIDDEN_OUTPUT):
        return []
    if not cell.has_run and cell.source.strip():
        return [RenderedOutput("missing", remark(NOT_RUN))]
    base_theme: Theme = "dark" if theme == "dark" else "light"
    results = render_draft_outputs(cell, base_theme)
    if theme != "auto":
        return results
    return [
        _combine_themes(*pair)
        for pair in zip(results, render_draft_outputs(cell, "dark"), strict=True)
    ]


def _combine_themes(light: RenderedOutput, dark: RenderedOutput) -> RenderedOutput:
    """Return one output for a page that follows the reader's theme."""
    if light.html == dark.html:
        return light
    combine = '<div class="on-light">{}</div><div class="on-dark">{}</div>'.format
    phone = combine(light.phone, dark.phone) if light.phone else ""
    return light._replace(html=combine(light.html, dark.html), phone=phone)


def _add_heading_anchors(parts: Sequence[str]) -> list[str]:
    """Give headings the anchors that links in the notebook use. In Jupyter, the anchor of a heading
    is its text with hyphens for spaces; on GitHub, it is in lowercase and has no punctuation.
    """
    html = "".join(parts)
    # The links that have no target yet. The first heading that matches one takes it.
    links = {unquote(plain(link)) for link in re.findall(r'<a href="#([^"]+)"', html)}
    links -= set(re.findall(r'\sid="([^"]+)"', html))

    def add_anchors(match: re.Match[str]) -> str:
        _level, heading = match.groups()
        name = plain(heading).replace(" ", "-")
        anchors = sorted(links & {name, re.sub(r"[^\w-]", "", name).lower()})
        links.difference_update(anchors)
        return match[0] + "".join(f'<a id="{escape(link)}"></a>' for link in anchors)

    return [re.sub(r"<h([1-6])>(.*?)(?=</h\1>)", add_anchors, part) for part in parts]
