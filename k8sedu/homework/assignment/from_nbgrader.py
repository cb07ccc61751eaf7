"""Read an nbgrader notebook as it is, also an older one.

nbgrader allows more than this package's own notebooks use: older schema versions, tests that are
not locked, task cells, and cell names that say nothing about their question. `upgrade_metadata` and
`group_into_questions` fill in what is missing. Applying them again changes nothing.

Source: nbgrader 0.9, nbgraderformat/v1.py to v3.py.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import SCHEMA_VERSION, SCHEME, SOLUTION, Notebook

AUTOTEST = re.compile(r"^([^\S\n]*)#[# ]*(HASHED )?AUTOTEST[^\S\n]+(.*)$", re.MULTILINE)
"""Matches a line such as `### AUTOTEST f(3)`, from which nbgrader generates a test."""
QUESTION = re.compile(r"^(?:# |```\s*\n\s*)BEGIN QUESTION\s*$", re.MULTILINE | re.IGNORECASE)
"""Matches the beginning of a question for Otter-Grader, in its current and its first format."""
FLAGS = ("grade", "solution", "locked", "task")


def needs_import(notebook: Notebook) -> str:
    """Return why the expected values of a notebook's tests are not in its code, if they are not."""
    cells = notebook.cells
    if not any(cell.grade for cell in cells):
        is_otters = any(cell.kind != "code" and QUESTION.search(cell.source) for cell in cells)
        return "it is written for Otter-Grader" if is_otters else ""
    names = (cell.grade_id for cell in cells if cell.is_test and AUTOTEST.search(cell.source))
    return next((f"{name} has nbgrader's AUTOTEST lines" for name in names), "")


def upgrade_metadata(notebook: Notebook) -> Notebook:
    """Return the notebook with current metadata, and with an answer cell below each task."""
    pairs = zip(notebook.data["cells"], notebook.cells, strict=True)
    cells = [new for raw, cell in pairs for new in _upgrade_cell(raw, cell)]
    return (
        notebook
        if cells == notebook.data["cells"]
        else group_into_questions(_replace_cells(notebook, cells))
    )


def _upgrade_cell(raw: dict[str, Any], cell: nb.Cell) -> Iterator[dict[str, Any]]:
    old = nb.metadata_of(raw)
    version = old.get("schema_version", 0)
    if not old or version not in range(SCHEMA_VERSION + 1):
        # An unknown version stays as it is, so that `faults` can report it.
        yield raw
        return
    if not any(old.get(flag) for flag in FLAGS) and not cell.grade_id:
        # nbgrader's toolbar leaves such empty metadata on ordinary cells.
        yield _replace_metadata(raw, None)
        return
    new = {**old, "schema_version": SCHEMA_VERSION}
    if cell.is_test:
        new["locked"] = True
    if isinstance(old.get("points"), str):
        with suppress(ValueError):
            new["points"] = float(old["points"] or 0)
    if old.get("task") is True:
        yield from _convert_task(raw, cell, new)
    else:
        yield raw if new == old else _replace_metadata(raw, new)


def _convert_task(
    raw: dict[str, Any], cell: nb.Cell, nbgrader: dict[str, Any]
) -> Iterator[dict[str, Any]]:
    """Yield a task as a fixed text, and an answer that a person grades."""
    text_metadata = {key: value for key, value in nbgrader.items() if key != "points"}
    yield _replace_metadata(raw, text_metadata | {"task": False, "grade": False, "locked": True})
    name = f"{cell.grade_id}-answer"
    answer_metadata = {
        "grade_id": name,
        "grade": True,
        "solution": True,
        "locked": False,
        "task": False,
    }
    scheme = ""
    with suppress(nb.NotebookError):  # `faults` reports misplaced markers
        scheme = "".join(
            f"# {line}\n" for line in nb.inside_region(cell.source, SCHEME).split("\n")
        )
    answer_cell: dict[str, Any] = {
        "cell_type": "code",
        "execution_count": None,
        "metadata": {"nbgrader": nbgrader | answer_metadata},
        "outputs": [],
        "source": f"### {SOLUTION.begin}\n{scheme}### {SOLUTION.end}",
    }
    if "id" in raw:
        # The notebook format allows only these characters in an id, and at most 64 of them.
        answer_cell["id"] = re.sub(r"[^A-Za-z0-9_-]", "_", name)[-64:]
    yield answer_cell


def _replace_metadata(raw: Mapping[str, Any], nbgrader: Mapping[str, Any] | None) -> dict[str, Any]:
    others = {key: value for key, value in raw["metadata"].items() if key != "nbgrader"}
    return {**raw, "metadata": others | ({"nbgrader": nbgrader} if nbgrader else {})}


def group_into_questions(notebook: Notebook) -> Notebook:
    """Return the notebook with a question for each cell, if the grade_ids do not name them. A
    question is then a run of answers with the tests below them, and is named after its first cell.
    """
    graded = [cell for cell in notebook.cells if cell.grade or cell.is_answer]
    if any(cell.group for cell in graded) or _has_question_names(graded):
        return notebook
    cells = []
    question = ""
    has_points = True
    for raw, cell in zip(notebook.data["cells"], notebook.cells, strict=True):
        if cell.grade or cell.is_answer:
            # An answer begins a new question once the current one has a cell with points.
            if not question or (cell.solution and has_points):
                question = cell.grade_id
                has_points = False
            has_points = has_points or cell.grade
            section = {**raw["metadata"].get("k8sedu", {}), "question": question}
            cells.append({**raw, "metadata": {**raw["metadata"], "k8sedu": section}})
        else:
            cells.append(raw)
    return _replace_cells(notebook, cells)


def _has_question_names(graded: Sequence[nb.Cell]) -> bool:
    """Return True if the cells have names such as q1 and q1-tests."""
    answered = {cell.question for cell in graded if cell.solution}
    # nbgrader's default names, such as `cell-3f2a`, would all belong to a question "cell".
    return "cell" not in answered and all(cell.question in answered for cell in graded)


def _replace_cells(notebook: Notebook, cells: list[dict[str, Any]]) -> Notebook:
    content = nb.to_text({**notebook.data, "cells": cells}).encode()
    return nb.parse(content, name=notebook.name)
