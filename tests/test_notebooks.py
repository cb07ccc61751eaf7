"""Tests for the lessons: they run from top to bottom, contain no outputs, and follow the rules for
lessons.

An error in a lesson would appear in front of a class. Therefore, each lesson runs here in its own
kernel and folder.
"""

from __future__ import annotations

import ast
import json
import re
import unicodedata
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from k8sedu.course.execution import execute
from k8sedu.course.notebook import Notebook
from k8sedu.course.slides.build import Order, inspect
from k8sedu.course.slides.deck import html_of
from k8sedu.course.slides.structure import deck_of
from k8sedu.course.steps.forms import html
from k8sedu.course.syllabus import LESSONS
from k8sedu.stage.charts import cjk_font

ROOT = Path(__file__).parent.parent
NOTEBOOKS = ROOT / "notebooks"
LESSON_FILES = sorted([*NOTEBOOKS.glob("[0-9]*.ipynb"), *NOTEBOOKS.glob("zh/[0-9]*.ipynb")])
LED_FILES = [path for path in LESSON_FILES if "lessons.begin(" in path.read_text(encoding="utf-8")]
"""Lessons with questions, tasks and a path."""
CHINESE_FILES = [path for path in LESSON_FILES if path.parent.name == "zh"]
EVERY_FILE = sorted(
    path for path in NOTEBOOKS.rglob("*.ipynb") if ".ipynb_checkpoints" not in path.parts
)
LECTURE_FILES = [path for path in EVERY_FILE if "lectures" in path.parts]
LOST = re.compile(
    r"\b(?:orders|requests)\b.*\blost\b|\blost (?:orders|requests)\b"
    r"|(?:请求|订单).{0,6}丢|丢.{0,12}(?:请求|订单)"
)
"""Text on a slide about lost requests."""
NUMBER = re.compile(r"(?<![\w.])\d+(?!\d| s\b| ?秒)")
"""A number that is not a duration."""
CELL_LINES = 15
DEFINITION_LINES = 12
LINES_BEFORE_A_PICTURE = 14
PICTURE = re.compile(r"\b(lab|\w+_lab|play\w*|follow|SVG|Player)\(|views\.(?!\w*table\b)\w+\(")
"""Calls that show a picture: a film, a laboratory or a chart, but not a table."""
TEXTS = re.compile(r'lessons\.(?:ask|task)\((?:\w+, )?"""(.*?)"""', re.DOTALL)
"""Questions and tasks: the text in code cells."""

Cells = list[dict[str, Any]]


def cells_of(path: Path) -> Cells:
    """Return the cells of a notebook, each with its text as one string."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return [{**cell, "source": "".join(cell["source"])} for cell in cells]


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


def missing_title(cells: Cells) -> list[str]:
    """Return an error if a lesson does not begin with its title."""
    first = cells[0]
    return (
        []
        if first["cell_type"] == "markdown" and first["source"].startswith("# ")
        else ["the first cell is not a title"]
    )


def is_folded(cell: dict[str, Any]) -> bool:
    """Return whether JupyterLab shows only the first line of the cell."""
    return bool(cell["metadata"].get("jupyter", {}).get("source_hidden"))


def texts(cells: Cells) -> list[str]:
    """Return the text of a lesson's questions and tasks."""
    return [text for cell in cells for text in TEXTS.findall(cell["source"])]


def long_cells(cells: Cells) -> list[str]:
    """Return code cells that do not fit next to their result. Folded ones may be longer."""
    return [
        f"cell {n} has {len(cell['source'].splitlines())} lines, expected at most {CELL_LINES}"
        for n, cell in enumerate(cells)
        if cell["cell_type"] == "code"
        and not is_answer(cell)
        and not is_folded(cell)
        and len(cell["source"].splitlines()) > CELL_LINES
    ]


def long_definitions(cells: Cells) -> list[str]:
    """Return classes and functions that should be in the package, where they are tested."""
    return [
        f"cell {n}: {node.name} is longer than {DEFINITION_LINES} lines"
        for n, cell in enumerate(cells)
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
    asked = re.findall(r"(\w+) = lessons\.ask\(", code)
    found = [f"{name} has no reveal" for name in asked if f"{name}.reveal(" not in code]
    told = [
        f"cell {n} gives an answer away"
        for n, cell in enumerate(cells)
        if cell["cell_type"] == "markdown" and re.search(r"\*\*(Answer|答案|回答)", cell["source"])
    ]
    few = [] if len(asked) > 1 else [f"{len(asked)} questions, expected at least 2"]
    return [*found, *told, *few]


def few_tasks(cells: Cells) -> list[str]:
    """Return an error unless a lesson has two to four tasks with automatic checks and hints."""
    code = "\n".join(cell["source"] for cell in cells if cell["cell_type"] == "code")
    count = code.count("lessons.task(")
    return [] if 2 <= count <= 4 else [f"{count} tasks, expected 2 to 4"]


def crowded_cards(cells: Cells) -> list[str]:
    """Return tasks on a lab that do not name their controls, so that their card shows all."""
    return [
        f"cell {n}: the task does not name its controls"
        for n, cell in enumerate(cells)
        if cell["cell_type"] == "code"
        and re.search(r'lessons\.task\(.*""",.* on=\w', cell["source"], re.DOTALL)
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
    words = sum(map(columns, texts(cells)))
    prose, code = prose + words, code - words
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
        found.append("the first cell does not say '35 minutes · You need …'")
    return found


def old_ids(cells: Cells) -> list[str]:
    """Return cells without an ID, for which tools would create a new one at each save."""
    ids = [cell.get("id") for cell in cells]
    return [] if None not in ids and len(set(ids)) == len(ids) else ["cells need ids, each its own"]


LAWS = (
    outputs,
    missing_title,
    long_cells,
    long_definitions,
    late_picture,
    unanswered,
    few_tasks,
    crowded_cards,
    too_little_prose,
    missing_parts,
    old_ids,
)


def name(path: Path) -> str:
    """Return a notebook's name for the IDs of tests."""
    return path.relative_to(ROOT / "notebooks").as_posix()


@pytest.mark.parametrize("law", LAWS, ids=lambda law: law.__name__)
@pytest.mark.parametrize("path", LED_FILES, ids=name)
def test_the_lesson_keeps_the_law(path: Path, law: Any) -> None:
    """No cell of this lesson violates this rule."""
    assert law(cells_of(path)) == []


@pytest.mark.parametrize("law", LAWS, ids=lambda law: law.__name__)
def test_the_law_catches_a_violation(law: Any) -> None:
    """Each rule reports a notebook that violates it."""
    long = "def f():\n" + "    x = 1\n" * 16 + 'lessons.task("""Go.""", f, on=lab)'
    bad: Cells = [
        {"cell_type": "code", "source": long, "outputs": [{}], "execution_count": 1, "metadata": {}}
    ]
    assert law(bad)
    assert not is_answer(bad[0])


def in_turn(paths: Sequence[Path], *, is_half: bool = False) -> list[Any]:
    """Both languages have the same code, so the lessons run in alternating languages, or only half
    of them; `make nightly` runs all.
    """

    def is_chosen(path: Path) -> bool:
        number = int(path.name[:2])
        if is_half and number % 4 > 1:
            return False
        return (path.parent.name == "zh") == (bool(number % 2) and cjk_font() is not None)

    return [
        pytest.param(path, id=name(path), marks=[] if is_chosen(path) else pytest.mark.nightly)
        for path in paths
    ]


REHEARSE = "from k8sedu.course import lessons; assert not lessons.rehearse(), lessons.rehearse()"


def write_with_rehearsal(path: Path, target: Path) -> None:
    """Copy a lesson with an additional cell, which solves all tasks with their solutions."""
    notebook = json.loads(path.read_text(encoding="utf-8"))
    metadata = {"tags": ["remove-cell"]}
    cell = {"cell_type": "code", "id": "rehearse", "metadata": metadata, "source": REHEARSE}
    notebook["cells"].append({**cell, "outputs": [], "execution_count": None})
    target.write_text(json.dumps(notebook), encoding="utf-8")


@pytest.fixture(scope="module")
def ran(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, copied_kernels: Path
) -> Notebook:
    """Return a lesson that has run in a new kernel and an otherwise empty folder."""
    path: Path = request.param
    if path.parent.name == "zh" and cjk_font() is None:
        pytest.skip(
            "no font with Chinese letters is installed, so the charts of this lesson warn about it"
        )
    folder = tmp_path_factory.mktemp("lesson") / path.parent.name
    folder.mkdir()
    write_with_rehearsal(path, folder / path.name)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JUPYTER_PATH", str(copied_kernels))
        return execute(folder / path.name)


@pytest.mark.parametrize("ran", in_turn(LESSON_FILES), indirect=True)
def test_the_lesson_runs(ran: Notebook) -> None:
    """Every cell runs in order, there is some output, and there are no warnings."""
    written = [output for cell in ran.cells for output in cell.outputs]
    assert written, "a lesson shows something"
    assert [
        output["text"]
        for output in written
        if output["output_type"] == "stream" and output["name"] == "stderr"
    ] == []


@pytest.mark.browser
@pytest.mark.parametrize("ran", in_turn(LESSON_FILES, is_half=True), indirect=True)
def test_the_lesson_fits_on_slides(ran: Notebook, browser: Any, tmp_path: Path) -> None:
    """The lesson can be built as a deck: every slide fits, there are no network requests, and every
    picture has a description.
    """
    deck = deck_of(ran)
    inspect(deck, html_of(deck), Order(html=tmp_path / "deck.html"), browser)
    assert deck.remarks == ()


@pytest.mark.parametrize("path", LED_FILES, ids=name)
def test_the_lesson_has_the_title_and_length_of_the_syllabus(path: Path) -> None:
    """The first cell contains both in the notebook's language."""
    lesson = next(lesson for lesson in LESSONS if lesson.file == path.name)
    head = cells_of(path)[0]["source"]
    title = head.splitlines()[0].removeprefix("# ")
    assert title == lesson.title.in_("zh" if path.parent.name == "zh" else "en")
    assert re.search(rf"\b{lesson.minutes} (minutes|分钟) · ", head)


MARKS = r"(?m)^ *(\((?: |x)\) |\d+\. |= |\w+:|not yet \w+:|\d < \d:|---$|```)|(\{\w+\})"


def bare(source: str) -> str:
    """Return the code of a cell without the text of its questions and tasks."""
    return TEXTS.sub("", source)


@pytest.mark.parametrize("path", CHINESE_FILES, ids=name)
def test_a_chinese_lesson_has_the_cells_of_its_english_twin(path: Path) -> None:
    """Both languages have the same code in the same cells, and all text is translated."""
    twin, cells = cells_of(NOTEBOOKS / path.name), cells_of(path)
    shape = [
        [(cell["id"], cell["cell_type"], cell["metadata"]) for cell in each]
        for each in (twin, cells)
    ]
    assert shape[0] == shape[1]
    pairs = [
        (ours["source"], theirs["source"])
        for ours, theirs in zip(cells, twin, strict=True)
        if ours["cell_type"] == "code"
    ]
    assert [bare(ours) for ours, _ in pairs] == [bare(theirs) for _, theirs in pairs]
    marks = [[re.findall(MARKS, text) for text in texts(each)] for each in (cells, twin)]
    assert marks[0] == marks[1], "the questions and tasks have the same parts"
    prose = [cell for cell in cells if cell["cell_type"] == "markdown"]
    assert [
        cell["id"]
        for cell in prose
        if not any("\u4e00" <= letter <= "\u9fff" for letter in cell["source"])
    ] == []


def shown_asterisks(source: str) -> list[str]:
    """Lines whose bold text Markdown shows with its asterisks: `**节点（node）**是` is not bold,
    because a bracket stands before the end and a letter after it.
    """
    lines = re.sub(r"```.*?```|`[^`\n]*`", "x", source, flags=re.DOTALL).splitlines()
    return [line for line in lines if "**" in line and "**" in html(line.strip())]


@pytest.mark.parametrize("path", LED_FILES, ids=name)
def test_bold_text_is_bold(path: Path) -> None:
    """No reader sees the asterisks."""
    cells = cells_of(path)
    prose = [cell["source"] for cell in cells if cell["cell_type"] == "markdown"]
    assert [line for source in (*prose, *texts(cells)) for line in shown_asterisks(source)] == []
    assert shown_asterisks("**节点（node）**是一台机器。")


def test_every_lesson_is_there_in_both_languages() -> None:
    """Every finished lesson exists in English and in Chinese."""
    for folder in (NOTEBOOKS, NOTEBOOKS / "zh"):
        assert sorted(path.name for path in folder.glob("[0-9]*.ipynb")) == [
            lesson.file for lesson in LESSONS if lesson.ready
        ]


@pytest.mark.parametrize("path", LED_FILES, ids=name)
def test_the_lesson_lets_its_folder_choose_the_language(path: Path) -> None:
    """The first code cell sets the language according to the folder, and is hidden on slides."""
    first = next(cell for cell in cells_of(path) if cell["cell_type"] == "code")
    lesson = next(lesson for lesson in LESSONS if lesson.file == path.name)
    assert f'lessons.begin("{lesson.name}")' in first["source"]
    assert "remove-cell" in first["metadata"]["tags"]


@pytest.mark.parametrize("law", [outputs, old_ids], ids=lambda law: law.__name__)
@pytest.mark.parametrize("path", EVERY_FILE, ids=name)
def test_the_notebook_keeps_the_law(path: Path, law: Any) -> None:
    """Lessons, lectures and homework contain no outputs, and their cells have IDs."""
    assert law(cells_of(path)) == []


@pytest.mark.parametrize("path", EVERY_FILE, ids=name)
def test_the_lesson_names_no_machine(path: Path) -> None:
    """The kernel is any Python 3, so that the lesson opens everywhere without a question."""
    assert json.loads(path.read_text())["metadata"]["kernelspec"]["name"] == "python3"


@pytest.mark.parametrize("path", LECTURE_FILES, ids=name)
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
