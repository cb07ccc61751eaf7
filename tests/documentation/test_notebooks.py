"""The sources of the lessons follow the rules for lessons, and their notebooks match them."""

import json
import re
from pathlib import Path
from typing import Any

import pytest
from support.lesson_cells import LAWS, Cells, columns, is_answer, texts, written

from k8sedu.course import source
from k8sedu.course.lesson_list import LESSONS
from k8sedu.course.steps.markup import parts
from k8sedu.publishing import generate
from k8sedu.web.pages.notebook import read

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


def cells_of(path: Path) -> Cells:
    """Return the cells of a notebook, each with its text as one string."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return [{**cell, "source": "".join(cell["source"])} for cell in cells]


def outputs(cells: Cells) -> list[str]:
    """Return cells with saved outputs, which clutter every change and reveal the answer to
    predictions.
    """
    return [
        f"cell {n} carries outputs"
        for n, cell in enumerate(cells)
        if cell.get("outputs") or cell.get("execution_count") is not None
    ]


def old_ids(cells: Cells) -> list[str]:
    """Return cells without an ID, for which tools would create a new one at each save."""
    ids = [cell.get("id") for cell in cells]
    return [] if None not in ids and len(set(ids)) == len(ids) else ["cells need ids, each its own"]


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


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_notebook_matches_its_source(name: str, language: str) -> None:
    """Apart from its stills, which need a run, the notebook is what the source gives."""
    lesson = source.read_lesson_source(name)
    stored = generate.notebook_path(lesson, language).read_bytes()
    is_same = stored == generate.rebuild_without_running(lesson, language).encode()
    assert is_same, STALE


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_notebook_shows_no_answer(name: str, language: str) -> None:
    """No code cell or output has a reply, a hint or a script, and no `reveal` has a still."""
    lesson = source.read_lesson_source(name)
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


def test_every_lesson_is_there_in_both_languages() -> None:
    """Every finished lesson exists in English and in Chinese, and no other."""
    assert sorted(lesson.name for lesson in LESSONS if lesson.ready) == NAMES
    for folder in (NOTEBOOKS, NOTEBOOKS / "zh"):
        assert sorted(path.name for path in folder.glob("[0-9]*.ipynb")) == [
            lesson.file for lesson in LESSONS if lesson.ready
        ]


@pytest.mark.parametrize("path", WRITTEN_FILES, ids=file_id)
def test_the_cells_have_ids(path: Path) -> None:
    """Otherwise each save would change the file."""
    assert old_ids(cells_of(path)) == []


@pytest.mark.parametrize(
    "path", [path for path in WRITTEN_FILES if path.stem != "toolkit"], ids=file_id
)
def test_the_notebook_stores_no_outputs(path: Path) -> None:
    """Lectures and homework have none. The tour has generated stills, which its own test checks."""
    assert outputs(cells_of(path)) == []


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
