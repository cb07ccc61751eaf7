"""Whatever the examples of the manual return makes a slide, in HTML, PDF and PowerPoint."""

import ast
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.applications import SHOP
from support.documents import pdf_texts, slides_of

from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.structure import deck_of

DOCS = Path(__file__).parents[2] / "docs" / "guides"
EXAMPLE = re.compile(r"^```python\n(.*?)^```", re.DOTALL | re.MULTILINE)
PYTHON_TEXT = re.compile(r"<Axes|<matplotlib|<Figure| at 0x|Player\(")
MORE = (
    f"from k8sedu import kube\nkube.simulate({SHOP!r}, duration_s=20).follow()",
    "from k8sedu.stage import together\ntogether(election, election.edit(steps=(0, 0)))",
    "from k8sedu import etcd\netcd.run_commands('put a 1; put a 2').play('trees')",
    "from k8sedu import compare, etcd\n"
    "runs = {on: etcd.simulate('at 4s crash n2', size=2, pre_vote=on) for on in (False, True)}\n"
    "both = compare(runs)\n"
    "both.play('terms')",
)


def split_cells(example: str) -> Iterator[str]:
    """Yield an example in cells, each of which ends with a value."""
    statements = []
    for statement in ast.parse(example).body:
        statements.append(ast.unparse(statement))
        if isinstance(statement, ast.Expr):
            yield "\n".join(statements)
            statements = []
    if statements:
        yield "\n".join(statements)


def write_notebook(path: Path) -> None:
    python, scheduling, walkthroughs = (
        EXAMPLE.findall((DOCS / f"{name}.md").read_text("utf-8"))
        for name in ("python", "scheduling", "walkthroughs")
    )
    examples = [*python, *scheduling, f"{walkthroughs[0]}election"]
    cells: list[dict[str, Any]] = []
    for number, code in enumerate([*(c for each in examples for c in split_cells(each)), *MORE]):
        heading = f"## Example {number}"
        cells += [
            {"cell_type": "markdown", "id": f"h{number}", "metadata": {}, "source": heading},
            {"cell_type": "code", "id": f"c{number}", "source": code}
            | {"metadata": {"tags": ["hide-input"]}},
        ]
    notebook = {"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells}
    path.write_text(json.dumps(notebook), "utf-8")


@pytest.mark.needs("chromium", "poppler")
@pytest.mark.usefixtures("quick_kernels")
def test_the_manual_becomes_a_deck(browser: Any, tmp_path: Path) -> None:
    """No slide names a Python object instead of showing it, and each step has its PPTX slide."""
    write_notebook(tmp_path / "manual.ipynb")
    deck = deck_of(run_for_deck(tmp_path / "manual.ipynb"))
    html = html_of(deck)
    order = DeckOptions(html=tmp_path / "m.html", pdf=tmp_path / "m.pdf", pptx=tmp_path / "m.pptx")
    remarks = [*deck.remarks, *inspect(deck, html, order, browser)]
    warnings = [text for text in remarks if "was split" not in text and "scaled" not in text]
    # One example compares two runs side by side. The deck and the PPTX each name its small labels.
    cells = json.loads((tmp_path / "manual.ipynb").read_text("utf-8"))["cells"]
    crowded = [cell["id"].removeprefix("c") for cell in cells if "both.play(" in cell["source"]]
    assert [re.findall(r"Example (\d+)", text) for text in warnings] == [crowded, crowded]
    assert all(text.startswith("labels below 14 pt") for text in warnings)
    printed = " ".join(" ".join(pdf_texts(tmp_path / "m.pdf")).split())
    assert PYTHON_TEXT.findall(printed) == []
    for words in ("Each heartbeat resets a timer.", "kubectl", "False", "True"):
        assert words in printed
    stops = re.findall(r'<div class="film" data-stops="([\d ]+)"', html)
    assert len(stops) == deck.films >= 7
    slides = slides_of(tmp_path / "m.pptx")
    with_group = [slide for slide in slides if slide.element.xpath(".//p:grpSp")]
    assert len(with_group) == sum(len(each.split()) for each in stops)
