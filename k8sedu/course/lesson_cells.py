"""Convert the source of a lesson to the cells of its notebooks, and find the code behind these
cells again for pages and decks.
"""

import json
import re
from dataclasses import replace
from typing import Any

from k8sedu.course import glossary, source
from k8sedu.course.journey_strip import add_strip
from k8sedu.course.lesson_list import named
from k8sedu.course.source import BEGIN, SLIDES, Section, Source
from k8sedu.course.steps.instructions import instruction_id, instruction_places
from k8sedu.markup.data_addresses import write_data_as_html
from k8sedu.markup.notebook import Cell, Notebook

STEP = re.compile(r'lessons\.step\("([\w-]+)"\)')
BEGINS = re.compile(r'lessons\.begin\((?P<name>"[^"]*")(?:.*source=(?P<file>"[^"]*"))?')
"""Matches `lessons.begin("votes"`, and a later `source="votes.md"`. The groups keep the quotes."""
EDITION = re.compile(r"lessons\.begin\([^)]*\bedition\s*=\s*(\d+)")
SHOWS_ANSWER = re.compile(
    r"""\blessons\.(?:ask|task)\(|\b(?:ask|task)\(\s*[rf]?(?:\"{3}|'{3})|^\s*\(x\) """, re.MULTILINE
)
"""Matches code that gives an answer away: a call of `lessons.ask` or `lessons.task`, a bare `ask`
or `task` with a triple-quoted text, or a line that marks the right choice with `(x)`.
"""


def cells(lesson: Source, language: str) -> list[dict[str, Any]]:
    """Return the cells of a lesson's notebook in a language, without outputs.

    >>> [cell["id"] for cell in cells(source.read_lesson_source("raft_election"), "en")][:2]
    ['title', 'begin']
    """
    prose = [section for section in lesson.sections if section.kind == "text"]
    texts = [lesson.text(section, language) for section in prose]
    if lesson.is_ours:  # other lessons have no row in the list, and no glossary beside them
        texts[0] = _add_title(lesson, texts[0], language)
        texts = glossary.add_glossary_links(texts, language, lesson=lesson.name)
        texts[0] = add_strip(texts[0], lesson.name, language)
    contents = {
        section.id: write_data_as_html(text) for section, text in zip(prose, texts, strict=True)
    }
    places = instruction_places(lesson)
    ordered: list[dict[str, Any]] = []
    for section in lesson.sections:
        # A task's instruction goes above the code that the reader is to edit.
        ordered += [
            _build_instruction_cell(lesson.step(task))
            for task in places
            if places[task] == section.id
        ]
        ordered.append(_build_cell(section, contents.get(section.id, "")))
    title, *body = ordered
    hidden = {"jupyter": {"source_hidden": True}, "tags": ["remove-cell"]}
    begin = {"cell_type": "code", "id": BEGIN, "metadata": hidden}
    return [title, {**begin, "source": _write_begin_call(lesson, language)}, *body]


def _add_title(lesson: Source, text: str, language: str) -> str:
    """Return the first text of a lesson, with its title and minutes from the list of lessons."""
    row = named(lesson.name)
    return f"# {row.title.in_(language)}\n\n{text.replace('{minutes}', str(row.minutes))}"


def _write_begin_call(lesson: Source, language: str) -> str:
    arguments = [json.dumps(lesson.name, ensure_ascii=False)]
    if language != "en":
        arguments.append(f'language="{language}"')
    if lesson.edition > 1:
        arguments.append(f"edition={lesson.edition}")
    if not lesson.is_ours:
        # A translated notebook is in a subfolder, such as `zh/`.
        file = lesson.path.name if language == "en" else f"../{lesson.path.name}"
        arguments.append(f"source={json.dumps(file, ensure_ascii=False)}")
    return f"from k8sedu.course import lessons\n\nlessons.begin({', '.join(arguments)})"


def _build_cell(section: Section, text: str) -> dict[str, Any]:
    is_step = section.kind == "step"
    tags = ["hide-input"] if is_step else []
    tags += [option.removeprefix("tag=") for option in section.options if "tag=" in option]
    slide = next((word for word in section.options if word in SLIDES), usual_slide(section))
    metadata = {
        "jupyter": {"source_hidden": True} if is_step else None,
        "slideshow": None if slide == "same-slide" else {"slide_type": slide},
        "tags": tags,
    }
    content = {"text": text, "cell": section.code, "step": f'lessons.step("{section.id}")'}
    return {
        "cell_type": "markdown" if section.kind == "text" else "code",
        "id": section.id,
        "metadata": {name: value for name, value in metadata.items() if value},
        "source": content[section.kind],
    }


def _build_instruction_cell(task: Section) -> dict[str, Any]:
    code = f'lessons.instruct("{task.id}")'
    return _build_cell(task, "") | {"id": instruction_id(task.id), "source": code}


def usual_slide(section: Section) -> str:
    """Return the slide type of a section that does not name one."""
    if "task" in section.calls:
        return "skip"
    has_heading = section.id == "title" or any(
        text.startswith("#") for text in section.texts.values()
    )
    return "slide" if section.kind == "text" and has_heading else "subslide"


def prepare_for_publishing(notebook: Notebook) -> Notebook:
    """Prepare a notebook that has run for a page or a deck. Each step gets its code, from which a
    live page takes the names that the reader uses. A cell that spells out an answer is hidden.
    """
    lesson = source_of(notebook)
    sections = lesson.sections if lesson else ()
    steps = {section.id: section.code for section in sections if section.kind == "step"}

    def prepare_cell(cell: Cell) -> Cell:
        if cell.kind != "code":
            return cell
        if (step := STEP.fullmatch(cell.source)) and step[1] in steps:
            cell = replace(cell, source=steps[step[1]])
        if not SHOWS_ANSWER.search(cell.source):
            return cell
        return replace(cell, metadata={**cell.metadata, "tags": sorted({*cell.tags, "hide-input"})})

    return replace(notebook, cells=tuple(map(prepare_cell, notebook.cells)))


def source_of(notebook: Notebook) -> Source | None:
    """Return the source whose steps a notebook runs, or None if it is not such a lesson."""
    code = "\n".join(cell.source for cell in notebook.cells if cell.kind == "code")
    begin = BEGINS.search(code)
    if begin is None or not STEP.search(code):
        return None
    if begin["file"]:
        return source.read(notebook.path.parent / json.loads(begin["file"]))
    edition = EDITION.match(code, begin.start())
    return source.read_lesson_source(json.loads(begin["name"]), int(edition[1]) if edition else 1)


def language_of(notebook: Notebook) -> str:
    """Return the language in which the notebook of a lesson is written, wherever it is saved."""
    code = "\n".join(cell.source for cell in notebook.cells if cell.kind == "code")
    return "zh" if re.search(r'lessons\.begin\(.*language="zh"', code) else "en"
