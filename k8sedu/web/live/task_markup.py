"""Connect the tasks of a live page to their labs and their code, while the page is built.

A lab or an editor gets the attribute `data-tasks`, which the page hands to `tasks` in its Python.

A *part* is the HTML of one cell, and a *position* is an index among the code cells. A task's *card*
is the data of the box that shows it. `card["lab"]` is the key of its lab, or empty for a task about
code. Its *span* is the range of cells that show that lab or code.

Left out: questions beside a lab, which a page shows below the lab, and tasks whose code imports
what a page lacks. These keep their hints and their solution.
"""

import ast
import json
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from html import escape, unescape
from typing import Any, NamedTuple

from k8sedu.course.steps.card import Card
from k8sedu.course.steps.lab_cards import LabExercise, view_of
from k8sedu.language import Words, using_language
from k8sedu.markup.needed import assigned_names, free_names, lines_for, task_arguments
from k8sedu.markup.notebook import HIDDEN_INPUT, Cell, join_text_field
from k8sedu.markup.prose import highlight_code
from k8sedu.web.live.bundle import has_module
from k8sedu.web.live.laboratories import FROM_LESSON
from k8sedu.web.live.markup import CODE, FILM, LIVE
from k8sedu.web.live.tasks import PageTask

CARD_DATA = re.compile(r'<script type="application/json" class="k8sedu-data">(.*?)</script>')
UNCHECKED = Words(
    "This page cannot check this task. To have it checked, open the notebook: k8sedu lab",
    "本页无法检查这个任务。如需检查，请打开笔记本：k8sedu lab",
)


class _Entry(NamedTuple):
    """A task, and the content of its card."""

    task: PageTask
    card: dict[str, Any]


def connect_tasks(cells: Sequence[Cell], parts: Sequence[str], language: str) -> list[str]:
    """Return the parts of a page, one per cell, with working tasks."""
    code = [cell for cell in cells if cell.kind == "code"]
    html = [part for cell, part in zip(cells, parts, strict=True) if cell.kind == "code"]
    # Tasks about the same lab or the same code share one attribute.
    entries_by_subject: dict[tuple[range, str], list[_Entry]] = defaultdict(list)
    for entry in _find_tasks(code, html):
        span = _span_of(entry, code)
        if span and _can_run(entry, code, html[span.start]):
            entries_by_subject[span, entry.card["lab"]].append(entry)
        else:
            html[entry.task["cell"]] += f'<p class="remark">{UNCHECKED.in_(language)}</p>'
    for (span, lab), entries in entries_by_subject.items():
        if lab:
            html[span.start] = _attach_tasks_to_lab(
                html[span.start], code, span.start, entries, language
            )
        else:
            html[span.start : span.stop] = _replace_code_with_editor(html, code, span, entries)
    code_parts = iter(html)
    pairs = zip(cells, parts, strict=True)
    return [next(code_parts) if cell.kind == "code" else part for cell, part in pairs]


def _find_tasks(code: Sequence[Cell], html: Sequence[str]) -> Iterator[_Entry]:
    for position, cell in enumerate(code):
        cards = [json.loads(data) for data in CARD_DATA.findall(html[position])]
        tasks = [card_data for card_data in cards if "source" in card_data["card"]]
        for number, card_data in enumerate(tasks):
            card = card_data["card"]
            arguments = task_arguments(cell.source, number)
            if {"check", "on"} <= arguments.keys():
                check = ast.unparse(arguments["check"])
                subject = card["variable"] or ast.unparse(arguments["on"])
                task = PageTask(
                    key=card_data["key"],
                    name=card["name"],
                    text=card["source"],
                    check=check,
                    on=subject,
                    controls=card["controls"],
                    cell=position,
                )
                if "run" in arguments:
                    task["run"] = ast.unparse(arguments["run"])
                if "draw" in arguments:
                    task["draw"] = ast.unparse(arguments["draw"])
                yield _Entry(task, card)


def _span_of(entry: _Entry, code: Sequence[Cell]) -> range:
    """Return the positions of the cells that show a task's lab or its code."""
    card = entry.card
    if card["lab"]:
        positions = [
            index for index, cell in enumerate(code) if card["lab"] in _list_film_keys(cell)
        ]
        # If the lab is shown several times, the first one gets the task.
        positions = positions[:1]
    elif card["cells"]:
        positions = [index for index, cell in enumerate(code) if cell.id in card["cells"]]
    else:  # a notebook without a source
        # Use the last visible cell that assigns the variable, up to the cell after the task.
        positions = []
        for index, cell in enumerate(code[: entry.task["cell"] + 2]):
            if card["variable"] in assigned_names(cell.source) and not cell.is_marked_as(
                *HIDDEN_INPUT
            ):
                positions = [index]
    return range(positions[0], positions[-1] + 1) if positions else range(0)


def _list_film_keys(cell: Cell) -> list[str]:
    """Return the key of each film in a cell's outputs, in order; "" for a film without one."""
    pages = (
        join_text_field(output.get("data", {}).get("text/html", "")) for output in cell.outputs
    )
    return [key for page in pages for key in re.findall(rf'{FILM}(?: data-beside="(\w+)")?', page)]


def _can_run(entry: _Entry, code: Sequence[Cell], part: str) -> bool:
    """Return whether a page has the modules that the lesson imports for a task."""
    task = entry.task
    if entry.card["lab"] and FILM not in part:  # the cell's output is hidden
        return False
    used_names = free_names(ast.parse(f"{task['check']}\n{task['on']}").body)
    lines, _ = lines_for(used_names, [cell.source for cell in code[: task["cell"] + 1]])
    return all(has_module(name) for line in lines for name in list_imported_names(line))


def list_imported_names(statement: ast.stmt) -> list[str]:
    """Return the full names that a statement imports."""
    if isinstance(statement, ast.ImportFrom):
        return [f"{statement.module}.{alias.name}" for alias in statement.names]
    if isinstance(statement, ast.Import):
        return [alias.name for alias in statement.names]
    return []


def _attach_tasks_to_lab(
    part: str, code: Sequence[Cell], position: int, entries: Sequence[_Entry], language: str
) -> str:
    """Return a part in which the lab has its tasks, and the first card to show without Python."""
    # A part has lost the keys of its films, so count which film of the cell is the lab.
    film_index = _list_film_keys(code[position]).index(entries[0].card["lab"])
    tag = list(re.finditer(rf"{FILM}([^>]*)", part))[film_index]
    attributes = ""
    if recipe := re.search(r'data-recipe="([^"]*)"', tag[1]):
        opening_recipe = unescape(recipe[1])
    else:
        # Without a recipe, the page runs the lesson's code to open the lab.
        opening_recipe = json.dumps([FROM_LESSON, [], {}, language, []])
        attributes = f' {LIVE} data-recipe="{escape(opening_recipe)}"'
    with using_language(language):
        posed_tasks = [
            LabExercise(task["key"], Card("task", card, plain="", state={}), card["controls"])
            for task, card in entries
        ]
        view = view_of(posed_tasks, 0) | {"keys": [posed_task.name for posed_task in posed_tasks]}
    for posed_task in posed_tasks:
        posed_task.card.close()
    attributes += _render_tasks_attribute(entries, card=view, opening=opening_recipe, cell=position)
    return part[: tag.end()] + attributes + part[tag.end() :]


def _replace_code_with_editor(
    html: Sequence[str], code: Sequence[Cell], span: range, entries: Sequence[_Entry]
) -> list[str]:
    """Return the parts of a task's cells, with one editor in place of their code."""
    source = "\n\n".join(code[position].source for position in span)
    ids = [code[position].id for position in span]
    tasks = _render_tasks_attribute(entries, span=[span.start, span.stop], outputs=ids)
    first, *rest = (
        html[position].replace(highlight_code(code[position].source), "", 1) for position in span
    )
    return [f'{CODE} data-code="{escape(source)}"{tasks}></div>{first}', *rest]


def _render_tasks_attribute(entries: Sequence[_Entry], **fields: object) -> str:
    data = json.dumps({"tasks": [entry.task for entry in entries], **fields}, ensure_ascii=False)
    return f' data-tasks="{escape(data)}"'
