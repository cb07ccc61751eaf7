"""Tests for plots and other code that a person marks: the code arrives, with a picture."""

import json
import sys
from base64 import b64decode
from typing import Any

import pytest
from matplotlib import pyplot as plt
from support.needs import has_sandbox

from k8sedu.homework.answers.submission import prepare
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import ManualResult
from k8sedu.homework.reports import manual
from k8sedu.homework.sandbox.inside.figures import BYTES_MAX, drawn

PLOT = "import matplotlib.pyplot as plt\nplt.plot([1, 2])"
STUB = nb.CODE_STUB
DOT = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
SOLUTION = (
    f"### BEGIN SOLUTION\n# - 1: labels both axes\n# - 3: shows all days\n{PLOT}\n### END SOLUTION"
)


def cell(source: str, grade_id: str = "", **more: Any) -> dict[str, Any]:
    """Return a code cell; with a grade_id, one that a person marks."""
    roles = {"grade": True, "solution": True, "locked": False, "points": 4, "schema_version": 3}
    metadata = {"nbgrader": {"grade_id": grade_id, **roles}} if grade_id else {}
    return {"cell_type": "code", "metadata": metadata, "outputs": [], "source": source, **more}


def notebook(*cells: dict[str, Any]) -> nb.Notebook:
    """Return a notebook with these cells."""
    data = {"nbformat": 4, "nbformat_minor": 4, "metadata": {}, "cells": cells}
    return nb.parse(json.dumps(data).encode(), name="rain.ipynb")


def rain() -> Assignment:
    """Return an assignment with one plot."""
    return assemble(notebook(cell("days = 7"), cell(SOLUTION, "q1-plot")))


def shown(content: str) -> list[dict[str, Any]]:
    """Return the output of a cell that shows a picture."""
    data = {"image/png": content, "text/plain": "<Figure size 640x480 with 1 Axes>"}
    return [{"output_type": "display_data", "metadata": {}, "data": data}]


PRINTED = [
    {"output_type": "stream", "name": "stderr", "text": "a warning"},
    {"output_type": "stream", "name": "stdout", "text": ["3 days\n", "2 stations\n"]},
    {"output_type": "execute_result", "data": {"text/plain": "   mm\n0   1"}},
    {"output_type": "execute_result", "data": {"text/plain": "[<matplotlib.lines.Line2D>]"}},
]
"""The output of a cell that explores the data."""


@pytest.mark.parametrize(
    ("cells", "text", "has_picture", "span"),
    [
        ([cell(PLOT, "q1-plot")], PLOT, False, (1, 1)),
        ([cell(PLOT, "q1-plot", outputs=shown(DOT))], PLOT, True, None),
        ([cell(STUB, "q1-plot"), cell(PLOT)], PLOT, False, (1, 1)),
        ([cell("a = 1", "q1-plot"), cell(PLOT)], f"a = 1\n\n{PLOT}", False, (1, 2)),
        ([cell("x = 3"), cell("=1+1", "q1-plot")], "=1+1", False, (2, 2)),
        ([cell(STUB, "q1-plot")], None, False, None),
        (
            [cell("print(1)", "q1-plot", outputs=PRINTED)],
            "print(1)\n\n# output:\n# 3 days\n# 2 stations\n#    mm\n# 0   1",
            False,
            (1, 1),
        ),
        ([cell("days = 7"), cell(PLOT)], PLOT, False, (2, 2)),
        ([cell(PLOT, outputs=shown(DOT)), cell("days = 7")], None, False, None),
    ],
    ids=[
        "in its cell",
        "with a picture",
        "below",
        "continued",
        "no Python",
        "untouched",
        "with its output",
        "without metadata",
        "above another question",
    ],
)
def test_the_code_of_a_plot_is_found(
    cells: list[dict[str, Any]], text: str | None, has_picture: bool, span: tuple[int, int] | None
) -> None:
    """The code is the answer, with the pictures that Jupyter has stored. If there are none, the
    plot has to be drawn.
    """
    prepared = prepare(rain(), notebook(*cells))
    answer = prepared.manual.get("q1-plot")
    assert (answer and answer.text) == text
    assert bool(answer and answer.pictures) == has_picture
    assert prepared.plots.get("q1-plot") == span


def test_figures_become_pictures_of_limited_size(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each open figure with a content is one picture, however large it is, and is closed. So is a
    figure that Jupyter shows because it is the last value of the cell.
    """
    plt.close("all")
    plt.figure(figsize=(200, 100)).add_subplot().plot([1, 2])
    plt.figure()
    plt.figure(figsize=(2, 2)).add_subplot().set_title(r"$\frac{1}{$")
    plt.figure(figsize=(2, 2)).add_subplot().plot([2, 1])
    pictures = [b64decode(picture) for picture in drawn(True)]
    assert [picture[:4] for picture in pictures] == [b"\x89PNG"] * 2
    assert sum(map(len, pictures)) < BYTES_MAX
    assert drawn(True) == []
    figure = plt.figure(figsize=(2, 2))
    figure.add_subplot().plot([1, 2])
    plt.close()
    monkeypatch.setitem(vars(sys.modules["__main__"]), "_", figure)
    assert [len(drawn(True)), len(drawn(True))] == [1, 0]


def test_a_person_gets_the_code_and_the_picture() -> None:
    """The plot is open until a person has marked it by its rubric. Figures of earlier cells do not
    belong to it.
    """
    before = cell("import matplotlib.pyplot as plt\nplt.figure()\nplt.plot([9])")
    submitted = notebook(before, cell(PLOT, "q1-plot"))
    result = mark(rain(), submitted, student="ada", seed=1, unsandboxed=not has_sandbox())
    (answer,) = result.questions[0].manual
    assert (result.open, answer.rubric[0]) == (("q1-plot",), (1, "labels both axes"))
    files = dict(manual.pictures([result]))
    assert files.keys() == {"ada q1-plot 1.png", "ada q1-plot.py"}
    assert files["ada q1-plot.py"].decode() == PLOT
    assert "pictures/ada q1-plot 1.png" in manual.to_table([result])


@pytest.mark.needs("sandbox")
def test_each_figure_that_was_shown_is_a_picture() -> None:
    """`show` ends a figure, as in Jupyter, and a later `close` does not remove its picture."""
    code = f"{PLOT}\nplt.show()\nplt.plot([2, 1])\nplt.show()\nplt.close()"
    result = mark(rain(), notebook(cell(code, "q1-plot")), student="ada", seed=1)
    assert len(result.questions[0].manual[0].pictures) == 2


def test_a_person_reads_why_a_plot_is_missing() -> None:
    """Python's message is below the code."""
    submitted = notebook(cell("plt.plot([1, 2])", "q1-plot"))
    result = mark(rain(), submitted, student="ada", seed=1, unsandboxed=not has_sandbox())
    assert "the cell q1-plot did not finish (error): NameError: " in manual.to_table([result])


def test_a_plot_that_is_drawn_again_is_the_same_answer() -> None:
    """Another version of matplotlib may draw other pixels, so the row of a table still belongs to
    the answer; a picture by the student counts.
    """
    answer = ManualResult("q1-plot", 4, PLOT, pictures=(("drawn-1.png", DOT),), is_code=True)
    mark_of_row = manual.row_mark("ada", answer)
    assert manual.row_mark("ada", answer._replace(pictures=(("drawn-1.png", "x"),))) == mark_of_row
    assert manual.row_mark("ada", answer._replace(pictures=(("plot.png", DOT),))) != mark_of_row
