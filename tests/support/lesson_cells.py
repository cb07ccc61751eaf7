"""The laws for the cells of a lesson. Each returns the problems that it finds."""

import ast
import re
import unicodedata
from functools import cache
from typing import Any

from k8sedu.course import lesson_cells, source
from k8sedu.course.journey_strip import remove_strip

CELL_LINES = 15
DEFINITION_LINES = 12
LINES_BEFORE_A_PICTURE = 14
FINAL_TASK = "sale-task"
PICTURE = re.compile(
    r"\b(lab|\w+_lab|play\w*|plot|walkthrough|follow|SVG|Player|overview)\("
    r"|views\.(?!\w*table\b)\w+\("
)
"""Calls that show a picture: a film, a laboratory or a chart, but not a table."""

Cells = list[dict[str, Any]]


@cache
def written(name: str, language: str) -> Cells:
    """Return the cells of a lesson as its author wrote them: a step has its code, and the text of
    its question or task.
    """
    lesson = source.read_lesson_source(name)
    steps = {
        step.id: {"source": step.code, "text": step.texts.get(language, "")}
        for step in lesson.sections
        if step.kind == "step"
    }
    return [cell | steps.get(cell["id"], {}) for cell in lesson_cells.cells(lesson, language)]


def is_answer(cell: dict[str, Any]) -> bool:
    """Return whether a student fills in the cell, so that any length is allowed."""
    return "answer" in cell["metadata"].get("tags", [])


def second_title(cells: Cells) -> list[str]:
    """Return an error unless a lesson has one title, which comes from the list of lessons."""
    count = len(re.findall(r"(?m)^# ", cells[0]["source"]))
    return [] if count == 1 else [f"the first cell has {count} titles, expected 1"]


def is_folded(cell: dict[str, Any]) -> bool:
    """Return whether JupyterLab shows only the first line of the cell."""
    return bool(cell["metadata"].get("jupyter", {}).get("source_hidden"))


def texts(cells: Cells) -> list[str]:
    """Return the text of a lesson's questions and tasks."""
    return [cell["text"] for cell in cells if cell.get("text")]


def long_cells(cells: Cells) -> list[str]:
    """Return code cells that do not fit next to their result. Folded ones may be longer."""
    return [
        f"{cell['id']} has {len(cell['source'].splitlines())} lines, expected at most {CELL_LINES}"
        for cell in cells
        if cell["cell_type"] == "code"
        and not is_answer(cell)
        and not is_folded(cell)
        and len(cell["source"].splitlines()) > CELL_LINES
    ]


def long_definitions(cells: Cells) -> list[str]:
    """Return classes and functions that should be in the package, where they are tested."""
    return [
        f"{cell['id']}: {node.name} is longer than {DEFINITION_LINES} lines"
        for cell in cells
        if cell["cell_type"] == "code"
        and not is_answer(cell)
        and not cell["source"].lstrip().startswith("%")
        for node in ast.walk(ast.parse(cell["source"]))
        if isinstance(node, ast.FunctionDef | ast.ClassDef)
        and (node.end_lineno or 0) - node.lineno >= DEFINITION_LINES
    ]


def late_picture(cells: Cells) -> list[str]:
    """Return an error if there is too much text and code before the first picture."""
    lines = 0
    for cell in cells:
        if cell["cell_type"] == "code" and PICTURE.search(cell["source"]):
            break
        text = remove_strip(cell["source"])
        lines += 0 if is_folded(cell) else len(list(filter(None, text.splitlines())))
    most = LINES_BEFORE_A_PICTURE
    return [f"{lines} lines before the first picture, expected at most {most}"] * (lines > most)


def unanswered(cells: Cells) -> list[str]:
    """Return questions whose answer never appears, and answers that do not wait for the reader."""
    code = "\n".join(cell["source"] for cell in cells if cell["cell_type"] == "code")
    asked = re.findall(r"(\w+) = lessons\.ask\(TEXT\)", code)  # beside a lab, it needs no reveal
    count = code.count("lessons.ask(")
    found = [f"{name} has no reveal" for name in asked if f"{name}.reveal(" not in code]
    told = [
        f"cell {n} gives an answer away"
        for n, cell in enumerate(cells)
        if cell["cell_type"] == "markdown" and re.search(r"\*\*(Answer|答案|回答)", cell["source"])
    ]
    few = [] if count > 1 else [f"{count} questions, expected at least 2"]
    return [*found, *told, *few]


def few_tasks(cells: Cells) -> list[str]:
    """Return an error unless a lesson has two to four tasks with automatic checks and hints. The
    task that ends the core path comes in addition, and so may optional ones.
    """
    code = "\n".join(cell["source"] for cell in cells if cell["cell_type"] == "code")
    count = code.count("lessons.task(") - any(cell["id"] == FINAL_TASK for cell in cells)
    optional = code.partition("lessons.finish()")[2].count("lessons.task(")
    return [] if 2 <= count <= 4 + optional else [f"{count} tasks, expected 2 to 4"]


def crowded_cards(cells: Cells) -> list[str]:
    """Return tasks on a lab that do not name their controls, so that their card shows all. A
    puzzle has its own controls.
    """
    code = "\n".join(cell["source"] for cell in cells if cell["cell_type"] == "code")
    puzzle_names = re.findall(r"(\w+) = puzzles\.Puzzle\(", code)
    return [
        f"{cell['id']}: the task does not name its controls"
        for cell in cells
        if cell["cell_type"] == "code"
        and re.search(r"lessons\.task\(\s*TEXT,.* on=\w", cell["source"], re.DOTALL)
        and "controls=" not in cell["source"]
        and not any(f"TEXT, {name}," in cell["source"] for name in puzzle_names)
    ]


def columns(text: str) -> int:
    """Return the width of a text: a Chinese character counts as two columns."""
    return sum(2 if unicodedata.east_asian_width(letter) in "WF" else 1 for letter in text)


def missing_parts(cells: Cells) -> list[str]:
    """Return an error if a lesson does not state its duration, or does not end with a summary and
    the next lesson.
    """
    code = "\n".join(cell["source"] for cell in cells if cell["cell_type"] == "code")
    keep = [cell["source"] for cell in cells if re.match(r"## .*(to keep|记住)", cell["source"])]
    found = [] if "lessons.finish()" in code else ["no cell calls lessons.finish()"]
    if not keep or keep[0].count("\n1. ") != 1 or "\n5. " not in keep[0]:
        found.append("no part '## Five sentences to keep' with five sentences")
    if not re.search(r"\d+ (minutes|分钟) · ", cells[0]["source"]):
        found.append("the first cell does not say '{minutes} minutes · You need …'")
    return found


LAWS = (
    second_title,
    long_cells,
    long_definitions,
    late_picture,
    unanswered,
    few_tasks,
    crowded_cards,
    missing_parts,
)
