"""Run a notebook or a lesson's source for a deck."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from k8sedu.course import lesson_cells, source
from k8sedu.course.steps.markup import parts
from k8sedu.markup.notebook import Cell, Notebook, notebook_from_json
from k8sedu.slides.lessons.outline import lecture_of
from k8sedu.slides.lessons.parts import only_poses_text
from k8sedu.slides.live.origins import SETUP_CODE
from k8sedu.web.pages.execution import execute, ignore_progress
from k8sedu.web.pages.notebook import read

LECTURER_SETUP_CODE = (
    "from k8sedu.slides.lessons.lecturer import Lecturer as _Lecturer\n"
    "_lecturer = _Lecturer(get_ipython())"
)
RUN_TAGS = {"raises-exception", "skip-execution"}
"""The tags that change how a cell runs."""

type Runs = dict[Path, tuple[object, Notebook]]
"""A notebook → all that its last run depended on, and the result of that run."""


def run_for_deck(
    path: Path,
    *,
    language: str | None = None,
    on_progress: Callable[[int, int], None] = ignore_progress,
    runs: Runs | None = None,
    is_live: bool = False,
) -> Notebook:
    """Return the cells of a deck with their outputs: a lesson as a lecture, and any other notebook
    as its author has arranged it. If `runs` has the outputs of the same code, nothing runs.
    """
    runs = {} if runs is None else runs
    options: dict[str, Any] = {"is_deck": True, "on_progress": on_progress}
    options["setup_code"] = SETUP_CODE if is_live else ""
    lesson: source.Source | None
    if path.suffix.lower() == ".md":
        lesson = source.read(path)
        language = language if language in lesson.languages else None
        language = language or lesson.languages[0]
        notebook = _notebook_of(lesson, language)
    else:
        notebook = read(path)
        lesson = lesson_cells.source_of(notebook)
    code = [cell for cell in notebook.cells if _has_code(cell)]
    inputs: list[object] = [(cell.source, cell.tags & RUN_TAGS) for cell in code]
    last_inputs, executed = runs.get(path, (None, notebook))
    if lesson is None:
        if inputs == last_inputs:
            return _attach_outputs(notebook, executed)
        # The file may be saved again at any time, so only the run knows which code it has seen.
        notebook = execute(path, language=language, **options)
        executed_cells = [cell for cell in notebook.cells if _has_code(cell)]
        runs[path] = (
            [(cell.source, cell.tags & RUN_TAGS) for cell in executed_cells],
            notebook,
        )
        return notebook
    language = lesson_cells.language_of(notebook)
    steps = (section for section in lesson.sections if section.kind == "step")
    inputs += [(step.code, _text_in_run(lesson, step, language)) for step in steps]
    if inputs != last_inputs:
        cells = [_code_cell("k8sedu-lecturer", LECTURER_SETUP_CODE)]
        for number, cell in enumerate(code):
            cells.append(_code_cell(cell.id, cell.source) | {"metadata": cell.metadata})
            cells.append(_code_cell(f"{cell.id[:40]}-solution-{number}", "_lecturer.report()"))
        executed = execute(notebook.path, language=language, cells=cells, **options)
        runs[path] = inputs, executed
    # After the cell that creates the lecturer, the lesson's cells alternate with their reports.
    triples = zip(code, executed.cells[1::2], executed.cells[2::2], strict=True)
    outputs = {cell.id: (*result.outputs, *report.outputs) for cell, result, report in triples}
    lecture = lecture_of(notebook, outputs, lesson, language)
    return replace(lecture, secret_inputs=executed.secret_inputs)


def _text_in_run(lesson: source.Source, step: source.Section, language: str) -> str:
    """Return the part of a step's text on which outputs depend, such as a walkthrough."""
    text = lesson.text(step, language) if step.texts else ""
    return parts(text).text("solution") if only_poses_text(step) else text


def _has_code(cell: Cell) -> bool:
    return cell.kind == "code" and bool(cell.source.strip())


def _attach_outputs(notebook: Notebook, executed: Notebook) -> Notebook:
    outputs = (cell.outputs for cell in executed.cells if _has_code(cell))
    cells = (
        replace(cell, outputs=next(outputs) if _has_code(cell) else (), has_run=True)
        for cell in notebook.cells
    )
    return lesson_cells.prepare_for_publishing(
        replace(notebook, cells=tuple(cells), secret_inputs=executed.secret_inputs)
    )


def _notebook_of(lesson: source.Source, language: str) -> Notebook:
    cells = lesson_cells.cells(lesson, language)
    # A translated notebook is in a subfolder, but this one runs beside its source.
    cells[1]["source"] = cells[1]["source"].replace('source="../', 'source="')
    return notebook_from_json({"nbformat": 4, "cells": cells}, lesson.path)


def _code_cell(name: str, code: str) -> dict[str, Any]:
    return {"cell_type": "code", "id": name, "metadata": {}, "source": code}
