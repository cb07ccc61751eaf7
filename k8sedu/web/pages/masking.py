"""Mask the values of Secrets in a notebook before it becomes a page or a deck."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from k8sedu.markup.notebook import Cell, Notebook, join_text_field
from k8sedu.stage.browser.masking import Change, map_markup, map_strings
from k8sedu.text.secret_masks import Masks

MARKUP = ("text/html", "image/svg+xml")


def mask_notebook(notebook: Notebook) -> Notebook:
    """Return a notebook with masks in its text, its code and its outputs."""
    sources = [cell.source for cell in notebook.cells]
    texts: dict[str, None] = {}

    def note_text(text: str) -> str:
        texts[text] = None
        return text

    for cell in notebook.cells:
        _map_outputs(cell, note_text)
    masks = Masks([notebook.secret_inputs, list(texts)], code=sources)
    if not masks:
        return notebook
    cells = (
        replace(_map_outputs(cell, masks.apply), source=masks.apply(cell.source))
        for cell in notebook.cells
    )
    return replace(notebook, cells=tuple(cells), secret_inputs=())


def _map_outputs(cell: Cell, change: Change) -> Cell:
    def convert(output: Mapping[str, Any]) -> dict[str, Any]:
        converted = dict(output)
        for name in sorted(output.keys() & {"metadata", "evalue", "traceback"}):
            converted[name] = map_strings(output[name], change)
        if "text" in output:
            converted["text"] = change(join_text_field(output["text"]))
        if "data" in output:
            converted["data"] = {
                kind: _map_content(kind, content, change)
                for kind, content in output["data"].items()
            }
        return converted

    return replace(cell, outputs=tuple(map(convert, cell.outputs)))


def _map_content(kind: str, content: Any, change: Change) -> Any:
    if kind in MARKUP:
        return map_markup(join_text_field(content), change)
    if kind.startswith("text/"):
        return change(join_text_field(content))
    return map_strings(content, change) if kind.endswith("json") else content
