"""Tests for the lessons: their sources follow the rules for lessons, their notebooks match the
sources, and they run from top to bottom.

An error in a lesson would appear in front of a class. Therefore, each lesson runs here in its own
kernel and folder.
"""

from __future__ import annotations

import ast
import json
import re
import unicodedata
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from k8sedu.course import generate, lesson_cells, previews, source
from k8sedu.course.lesson_list import LESSONS, named
from k8sedu.course.steps.forms import html
from k8sedu.course.steps.markup import parts
from k8sedu.slides.build import Order, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage.fonts import CJK_FONTS, installed_cjk_font
from k8sedu.web.pages.notebook import Notebook, read

ROOT = Path(__file__).parents[2]
NOTEBOOKS = ROOT / "notebooks"
NAMES = source.names()
EDITIONS = [(name, language) for name in NAMES for language in source.LANGUAGES]
EVERY_FILE = sorted(
    path for path in NOTEBOOKS.rglob("*.ipynb") if ".ipynb_checkpoints" not in path.parts
)
WRITTEN_FILES = [path for path in EVERY_FILE if not path.name[0].isdigit()]
"""The notebooks that are not generated from the source of a lesson."""
LECTURE_FILES = [path for path in EVERY_FILE if "lectures" in path.parts]
LOST = re.compile(
    r"\b(?:orders|requests)\b.*\blost\b|\blost (?:orders|requests)\b"
    r"|(?:请求|订单).{0,6}丢|丢.{0,12}(?:请求|订单)"
)
"""Text on a slide about lost requests."""
NUMBER = re.compile(r"(?<![\w.])\d+(?!\d| s\b| ?秒)")
"""A number that is not a duration."""
STALE = "the notebook is out of date; `make notebooks` writes it"
CELL_LINES = 15
DEFINITION_LINES = 12
LINES_BEFORE_A_PICTURE = 14
PICTURE = re.compile(
    r"\b(lab|\w+_lab|play\w*|follow|SVG|Player|overview)\(|views\.(?!\w*table\b)\w+\("
)
"""Calls that show a picture: a film, a laboratory or a chart, but not a table."""

Cells = list[dict[str, Any]]


def cells_of(path: Path) -> Cells:
    """Return the cells of a notebook, each with its text as one string."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return [{**cell, "source": "".join(cell["source"])} for cell in cells]


@cache
def written(name: str, language: str) -> Cells:
    """Return the cells of a lesson as its author wrote them: a step has its code, and the text of
    its question or task.
    """
    lesson = source.of(name)
    steps = {
        step.id: {"source": step.code, "text": step.texts.get(language, "")}
        for step in lesson.sections
        if step.kind == "step"
    }
    return [cell | steps.get(cell["id"], {}) for cell in lesson_cells.cells(lesson, language)]


def is_answer(cell: dict[str, Any]) -> bool:
    """Return whether a student fills in the cell, so that any length is allowed."""
    return "answer" in cell["metadata"].get("tags", [])


def outputs(cells: Cells) -> list[str]:
    """Return cells with saved outputs, which clutter every change and reveal the answer to
    predictions.
    """
    return [
        f"cell {n} carries outputs"
        for n, cell in enumerate(cells)
        if cell.get("outputs") or cell.get("execution_count") is not None
    ]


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
        lines += 0 if is_folded(cell) else len(list(filter(None, cell["source"].splitlines())))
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
    """Return an error unless a lesson has two to four tasks with automatic checks and hints."""
    code = "\n".join(cell["source"] for cell in cells if cell["cell_type"] == "code")
    count = code.count("lessons.task(")
    return [] if 2 <= count <= 4 else [f"{count} tasks, expected 2 to 4"]


def crowded_cards(cells: Cells) -> list[str]:
    """Return tasks on a lab that do not name their controls, so that their card shows all."""
    return [
        f"{cell['id']}: the task does not name its controls"
        for cell in cells
        if cell["cell_type"] == "code"
        and re.search(r"lessons\.task\(\s*TEXT,.* on=\w", cell["source"], re.DOTALL)
        and "controls=" not in cell["source"]
    ]


def columns(text: str) -> int:
    """Return the width of a text: a Chinese character counts as two columns."""
    return sum(2 if unicodedata.east_asian_width(letter) in "WF" else 1 for letter in text)


def too_little_prose(cells: Cells) -> list[str]:
    """Return an error if a lesson has more code than text."""
    prose, code = (
        sum(columns(cell["source"]) for cell in cells if cell["cell_type"] == kind)
        for kind in ("markdown", "code")
    )
    prose += sum(map(columns, texts(cells)))
    return [] if prose > code else [f"{code} characters of code and only {prose} of prose"]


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


def old_ids(cells: Cells) -> list[str]:
    """Return cells without an ID, for which tools would create a new one at each save."""
    ids = [cell.get("id") for cell in cells]
    return [] if None not in ids and len(set(ids)) == len(ids) else ["cells need ids, each its own"]


LAWS = (
    second_title,
    long_cells,
    long_definitions,
    late_picture,
    unanswered,
    few_tasks,
    crowded_cards,
    too_little_prose,
    missing_parts,
)


def file_id(path: Path) -> str:
    """Return a notebook's name for the IDs of tests."""
    return path.relative_to(NOTEBOOKS).as_posix()


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_lesson_keeps_the_laws(name: str, language: str) -> None:
    """No cell of this lesson violates a rule."""
    assert [problem for law in LAWS for problem in law(written(name, language))] == []


@pytest.mark.parametrize("law", [*LAWS, outputs, old_ids], ids=lambda law: law.__name__)
def test_the_law_catches_a_violation(law: Any) -> None:
    """Each rule reports a notebook that violates it."""
    long = "def f():\n" + "    x = 1\n" * 16 + "lessons.task(TEXT, f, on=lab)"
    bad = {"cell_type": "code", "id": "long", "source": long, "outputs": [{}], "metadata": {}}
    assert law([bad] * 5)
    assert not is_answer(bad)


def case_of(name: str, language: str, *, is_nightly: bool) -> Any:
    """Return the case that runs a lesson. Without a font, Chinese charts would warn."""
    marks = [pytest.mark.needs("chinese-font")] if language == "zh" else []
    if is_nightly:
        marks.append(pytest.mark.nightly)
    return pytest.param(name, language, marks=marks)


def in_turn(*, is_half: bool = False) -> list[Any]:
    """Both languages have the same code, so the lessons run in alternating languages, or only half
    of them; `make nightly` runs all.
    """

    def is_chosen(name: str, language: str) -> bool:
        number = named(name).number
        if is_half and number % 4 > 1:
            return False
        return (language == "zh") == bool(number % 2)

    return [case_of(*edition, is_nightly=not is_chosen(*edition)) for edition in EDITIONS]


@pytest.fixture(scope="module")
def ran(name: str, language: str, copied_kernels: Path) -> Notebook:
    """Return a lesson that has run in a new kernel and an otherwise empty folder."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JUPYTER_PATH", str(copied_kernels))
        return generate.run(source.of(name), language)


@pytest.mark.parametrize(("name", "language"), in_turn(), scope="module")
def test_the_lesson_runs(ran: Notebook, name: str, language: str) -> None:
    """Every cell runs in order without a warning, every task is solved by its solution, and the
    notebook has a still for each picture of this run that may have one.
    """
    lesson = source.of(name)
    assert generate.remarks(lesson, ran) == ()
    stored = previews.stored_stills(read(generate.notebook_path(lesson, language)))
    drawn = previews.stills(lesson, ran)
    assert any(drawn.values()), "a lesson shows a picture before it runs"
    assert [len(stored[cell]) for cell in drawn] == list(map(len, drawn.values())), STALE


@pytest.mark.parametrize(
    ("name", "language"),
    [case_of(*edition, is_nightly=True) for edition in EDITIONS],
    scope="module",
)
def test_the_stills_are_those_of_today(ran: Notebook, name: str, language: str) -> None:
    """A new run gives the same notebook, byte for byte."""
    lesson = source.of(name)
    stills = previews.stills(lesson, ran)
    charts = [one.id for one in ran.cells if "<?xml" in json.dumps(one.outputs)]
    if (
        language == "zh" and installed_cjk_font() != CJK_FONTS[0]
    ):  # the stored charts have that font
        stored = previews.stored_stills(read(generate.notebook_path(lesson, language)))
        stills |= {cell: stored[cell] for cell in charts if cell in stills}
    text = generate.notebook(lesson, language, stills)
    is_same = generate.notebook_path(lesson, language).read_bytes() == text.encode()
    assert is_same, STALE


@pytest.mark.needs("chromium")
@pytest.mark.parametrize(("name", "language"), in_turn(is_half=True), scope="module")
def test_the_lesson_fits_on_slides(ran: Notebook, browser: Any, tmp_path: Path) -> None:
    """The lesson can be built as a deck: every slide fits, there are no network requests, and every
    picture has a description.
    """
    deck = deck_of(ran)
    inspect(deck, html_of(deck), Order(html=tmp_path / "deck.html"), browser)
    assert deck.remarks == ()


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_notebook_matches_its_source(name: str, language: str) -> None:
    """Apart from its stills, which need a run, the notebook is what the source gives."""
    lesson = source.of(name)
    stored = generate.notebook_path(lesson, language).read_bytes()
    is_same = stored == generate.refreshed(lesson, language).encode()
    assert is_same, STALE


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_notebook_shows_no_answer(name: str, language: str) -> None:
    """No code cell or output has a reply, a hint or a script, and no `reveal` has a still."""
    lesson = source.of(name)
    cells = [
        one for one in read(generate.notebook_path(lesson, language)).cells if one.kind == "code"
    ]
    shown = json.dumps([[cell.source, cell.outputs] for cell in cells], ensure_ascii=False)
    marked = [parts(text) for text in texts(written(name, language))]
    hidden = [item.text for one in marked for item in one.under("hint")]
    hidden += [item.more for one in marked for item in one.items] + [one.answer for one in marked]
    assert [text for text in hidden if columns(text) > 60 and text in shown] == []
    assert not re.search(r"<script|jupyter\.widget", shown)
    only_answers = {
        step.id
        for step in lesson.sections
        if ".reveal(" in step.code and "display(" not in step.code and not step.texts
    }
    assert [cell.id for cell in cells if cell.id in only_answers and cell.outputs] == []


@pytest.mark.parametrize("name", NAMES)
def test_the_source_types_no_number_of_a_lesson(name: str) -> None:
    """Numbers, files and links to the glossary come from the generator."""
    typed = r"\.ipynb[#)]|\b[Ll]essons? \d|第 ?\d+ ?课"
    assert re.findall(typed, source.of(name).path.read_text(encoding="utf-8")) == []


MARKS = r"(?m)^ *(\((?: |x)\) |\d+\. |= |\w+:|not yet \w+:|\d < \d:|---$|```)|(\{\w+\})"


@pytest.mark.parametrize("name", NAMES)
def test_both_languages_have_the_same_parts(name: str) -> None:
    """Questions and tasks have the same marks and values, and all text is translated."""
    lesson = source.of(name)
    assert lesson.languages == source.LANGUAGES
    for section in (section for section in lesson.sections if section.texts):
        english, chinese = (section.texts[language] for language in source.LANGUAGES)
        assert re.search("[\u4e00-\u9fff]", chinese), f"{section.id} is not translated"
        if section.kind == "step":
            assert marks_of(english) == marks_of(chinese), section.id


def test_the_place_of_a_choice_does_not_give_the_answer_away() -> None:
    """Always picking the first, the second or the last choice is no better than guessing."""
    sections = [section for name in NAMES for section in source.of(name).sections]
    asked = [re.findall(r"^\(([ x])\) ", one.texts.get("en", ""), re.MULTILINE) for one in sections]
    choices = [marks for marks in asked if marks]
    for place in (0, 1, -1):
        assert 0.25 < sum(marks[place] == "x" for marks in choices) / len(choices) < 0.4


def marks_of(text: str) -> tuple[list[str], set[str]]:
    """Return the marks of a text in order, and its values, whose order depends on the language."""
    found = re.findall(MARKS, text)
    return [mark for mark, _ in found if mark], {value for _, value in found if value}


def shown_asterisks(text: str) -> list[str]:
    """Lines whose bold text Markdown shows with its asterisks: `**节点（node）**是` is not bold,
    because a bracket stands before the end and a letter after it.
    """
    lines = re.sub(r"```.*?```|`[^`\n]*`", "x", text, flags=re.DOTALL).splitlines()
    return [line for line in lines if "**" in line and "**" in html(line.strip())]


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_bold_text_is_bold(name: str, language: str) -> None:
    """No reader sees the asterisks."""
    cells = written(name, language)
    prose = [cell["source"] for cell in cells if cell["cell_type"] == "markdown"]
    assert [line for text in (*prose, *texts(cells)) for line in shown_asterisks(text)] == []
    assert shown_asterisks("**节点（node）**是一台机器。")


def test_every_lesson_is_there_in_both_languages() -> None:
    """Every finished lesson exists in English and in Chinese, and no other."""
    assert sorted(lesson.name for lesson in LESSONS if lesson.ready) == NAMES
    for folder in (NOTEBOOKS, NOTEBOOKS / "zh"):
        assert sorted(path.name for path in folder.glob("[0-9]*.ipynb")) == [
            lesson.file for lesson in LESSONS if lesson.ready
        ]


@pytest.mark.parametrize("law", [outputs, old_ids], ids=lambda law: law.__name__)
@pytest.mark.parametrize("path", WRITTEN_FILES, ids=file_id)
def test_the_notebook_keeps_the_law(path: Path, law: Any) -> None:
    """Lectures and homework contain no outputs, and their cells have IDs."""
    assert law(cells_of(path)) == []


@pytest.mark.parametrize("path", EVERY_FILE, ids=file_id)
def test_the_lesson_names_no_machine(path: Path) -> None:
    """The kernel is any Python 3, so that the lesson opens everywhere without a question."""
    assert (
        json.loads(path.read_text(encoding="utf-8"))["metadata"]["kernelspec"]["name"] == "python3"
    )


@pytest.mark.parametrize("path", LECTURE_FILES, ids=file_id)
def test_a_lecture_checks_how_many_requests_are_lost(path: Path) -> None:
    """If a slide has numbers about lost requests, an `assert` in the lecture compares them with the
    run. The films count the same: see `test_every_picture_counts_the_same_lost_requests`.
    """
    cells = cells_of(path)
    checked = "".join(
        line.replace("_", "")
        for cell in cells
        if cell["cell_type"] == "code"
        for line in cell["source"].splitlines()
        if line.startswith("assert ")
    )
    slides = [
        cell["source"].replace(",", "")
        for cell in cells
        if cell["cell_type"] == "markdown"
        and cell["metadata"].get("slideshow", {}).get("slide_type") != "notes"
    ]
    numbers = {number for text in slides if LOST.search(text) for number in NUMBER.findall(text)}
    assert numbers <= set(NUMBER.findall(checked))
