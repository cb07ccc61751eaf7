"""The rules of a lecture over all lessons, without running them; `make nightly` builds them."""

import re
from typing import Any

import pytest

from k8sedu.course import source
from k8sedu.course.steps.markup import parts
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.markup.prose import heading_of
from k8sedu.slides.handout import make_handout_deck
from k8sedu.slides.lessons.key_sentences import split_at_lists, width_of
from k8sedu.slides.lessons.outline import LETTERS_PER_LINE, lecture_of
from k8sedu.slides.structure import deck_of

PICTURE = {"output_type": "display_data", "data": {"image/png": "AA=="}}


def outputs_of(lesson: source.Source, section: source.Section, language: str) -> list[Any]:
    """Return what the kernel reports for a step, with a placeholder for its picture."""
    if not section.texts or not section.calls & {"ask", "task"}:
        return []
    text = lesson.text(section, language)
    kinds = ("question", "answer") if "ask" in section.calls else ("task", "solution")
    first, last = ({"metadata": {"part": {"kind": kind, "text": text}}} for kind in kinds)
    return [PICTURE, first, PICTURE, last]


@pytest.mark.parametrize("language", source.LANGUAGES)
@pytest.mark.parametrize("name", source.names())
def test_a_lesson_becomes_a_lecture(name: str, language: str) -> None:
    """Slides have few words and no setup code, and the notes have all prose. A question has its
    choices and a hidden answer, and a task ends with its finding.
    """
    lesson = source.read_lesson_source(name)
    sections = [each for each in lesson.sections if "skip" not in each.options]
    written = [
        Cell(each.id, "markdown", lesson.text(each, language))
        if each.kind == "text"
        else Cell(each.id, "code", each.code if each.kind == "cell" else "")
        for each in sections
    ]
    outputs = {each.id: outputs_of(lesson, each, language) for each in sections}
    cells = lecture_of(Notebook(lesson.path, tuple(written)), outputs, lesson, language).cells
    notes = "\n".join(cell.source for cell in cells if cell.is_marked_as("notes"))
    visible = [cell for cell in cells if not cell.is_marked_as("notes", "skip")]
    for cell in visible:
        assert not re.search(r"\.simulate\(|\.lab\(|lessons\.\w|from k8sedu", cell.source), cell.id
        if cell.is_marked_as("slide"):
            assert heading_of(cell.source)[1], cell.id
        if 'class="cue' in cell.source and not cell.id.startswith("keep"):
            assert width_of(cell.source) <= 6 * LETTERS_PER_LINE, cell.id
            assert cell.source.count("**") % 2 == 0, cell.id
    for section in (each for each in sections if each.texts):
        text = lesson.text(section, language)
        own = "".join(cell.source for cell in visible if cell.id.rpartition("-")[0] == section.id)
        marked = parts(text)
        if section.kind == "text":
            assert heading_of(text)[2] in notes, section.id
            assert not (own and "notes" in section.options), section.id
        elif "task" in section.calls:
            assert 'class="cue finding"' in own, section.id
            assert marked.text("done") in notes, section.id
        elif "ask" in section.calls:
            assert marked.answer in notes, section.id
            assert "fragment" in own or not marked.items, section.id
            for item in marked.under("( )") + marked.under("(x)"):
                card = own.partition(f"&ensp;{item.text}\n")[2].partition("</div>")[0]
                assert card, section.id
                assert ("✓" in card) == (item.mark == "(x)"), section.id


def test_a_formula_keeps_its_introduction_and_its_picture() -> None:
    """All three share a slide, and the next question repeats none of them."""
    lesson = source.read_lesson_source("pod")
    text = "## Sets\n\nA **quorum** is a set.\n\nTwo meet if:\n\n$$R + W > N$$\n\n![Sets](a.svg)"
    question = {"metadata": {"part": {"kind": "question", "text": "**How many?**\n\n= 3"}}}
    written = (Cell("a", "markdown", "# A"), Cell("b", "markdown", text), Cell("c", "code", ""))
    cells = lecture_of(Notebook(lesson.path, written), {"c": [question]}, lesson, "en").cells
    _, first, second = "".join(
        cell.source for cell in cells if not cell.is_marked_as("notes")
    ).split("## ")
    for piece in ("Two meet if:", "$$R", "![Sets]"):
        assert piece in first
        assert piece not in second


def test_a_question_shows_the_picture_that_it_names() -> None:
    """`picture=ID` replaces the picture just before the question."""
    lesson = source.read_lesson_source("pod")
    question = lesson.step("shared")
    written = (Cell(question.picture, "code", ""), Cell(question.id, "code", ""))
    chosen = {**PICTURE, "data": {"image/png": "AQ=="}}
    outputs = {question.picture: [chosen], question.id: outputs_of(lesson, question, "en")}
    cells = lecture_of(Notebook(lesson.path, written), outputs, lesson, "en").cells
    place = next(place for place, cell in enumerate(cells) if 'class="choices"' in cell.source)
    assert cells[place - 1].outputs == (chosen,)


def slides_of(*texts: str, **outputs: list[Any]) -> list[list[Cell]]:
    """Return the visible cells of each slide after the title. An output's name is a code cell."""
    written = [
        Cell(text, "code", "") if text in outputs else Cell(f"t{number}", "markdown", text)
        for number, text in enumerate(("# A", *texts))
    ]
    lesson = source.read_lesson_source("pod")
    slides: list[list[Cell]] = []
    for cell in lecture_of(Notebook(lesson.path, tuple(written)), outputs, lesson, "en").cells:
        slides += [[]] * cell.is_marked_as("slide")
        slides[-1] += [] if cell.is_marked_as("notes") else [cell]
    return slides[1:]


@pytest.mark.parametrize("gap", ["\n", "\n\n"], ids=["tight", "loose"])
@pytest.mark.parametrize("marker", ["-", "*", "1."])
@pytest.mark.parametrize("more", [0, 40], ids=["short", "long"])
def test_a_list_stays_whole(gap: str, marker: str, more: int) -> None:
    """It follows its announcement. A long one is shortened within its items."""
    items = ("A follower waits.", "A **candidate** asks.", "A leader\n   leads.")
    written = gap.join(f"{marker} {item}{' It is so.' * more}" for item in items)
    text = f"## Roles\n\nThere are three roles:{gap}{written}\n\nEach has a **term**."
    first, second = ("".join(cell.source for cell in slide) for slide in slides_of(text))
    assert re.search(r"(?s)three roles:.*follower.*candidate.*leader\s+leads", first)
    assert first.count(f"\n{marker} A") == 3
    assert width_of(first) < 7 * LETTERS_PER_LINE
    assert "**term**" in second


@pytest.mark.parametrize("language", source.LANGUAGES)
def test_no_lesson_shows_a_part_of_a_list(language: str) -> None:
    """One slide has the beginning of every item."""
    for lesson in map(source.read_lesson_source, source.names()):
        for section in (each for each in lesson.sections if each.kind == "text"):
            text = lesson.text(section, language)
            for _, items in split_at_lists(text)[:-1]:
                starts = re.findall(r"(?m)^(?:-|\d+\.) [^\[\n]{0,8}", items)
                pages = ["".join(cell.source for cell in slide) for slide in slides_of(text)]
                assert any(all(each in page for each in starts) for page in pages), section.id


def test_a_text_borrows_no_picture() -> None:
    """Only a picture's neighbor shares its slide; a question does not reuse an earlier one."""
    question = {"metadata": {"part": {"kind": "question", "text": "**How many?**\n\n= 3"}}}
    texts = ("## One\n\nA **vote**.", "run", "## Two\n\nA **term**.", "## Three\n\nA **log**.")
    slides = slides_of(*texts, "ask", run=[PICTURE], ask=[question])
    assert [any(cell.outputs for cell in slide) for slide in slides] == [True, False, False]


def test_the_picture_of_an_answer_stays_an_answer() -> None:
    """A later text that names it must not bring it into the handout."""
    lesson = source.read_lesson_source("pod")
    text = next(each for each in lesson.sections if each.kind == "text" and each.picture)
    question, answer = (
        {"metadata": {"part": {"kind": kind, "text": "**How many?**\n\n= 3"}}}
        for kind in ("question", "answer")
    )
    written = (Cell(text.picture, "code", ""), Cell(text.id, "markdown", "## So\n\nA **term**."))
    outputs = {text.picture: [question, PICTURE, answer]}
    cells = lecture_of(Notebook(lesson.path, written), outputs, lesson, "en").cells
    assert [cell.is_marked_as("answer") for cell in cells if cell.outputs] == [True, True]


def test_an_answer_announces_its_list_once() -> None:
    """The sentence does not return without the list."""
    text = "**How many?**\n\n= 2\n\n---\n**Two.** So it is.\n\nIt has two **modes**:\n\n- a\n- b"
    ask = [{"metadata": {"part": {"kind": kind, "text": text}}} for kind in ("question", "answer")]
    cells = (cell for slide in slides_of("ask", ask=ask) for cell in slide)
    assert sum("**modes**" in cell.source for cell in cells) == 1


def test_a_task_has_its_picture_in_the_handout() -> None:
    """The picture before the solution replaces the demonstration."""
    lesson = source.read_lesson_source("pod")
    task, solution = (
        {"metadata": {"part": {"kind": kind, "text": "**Stop it.**"}}}
        for kind in ("task", "solution")
    )
    outputs = {"a": [PICTURE, task, {**PICTURE, "data": {"image/png": "AQ=="}}, solution]}
    deck = deck_of(
        lecture_of(Notebook(lesson.path, (Cell("a", "code", ""),)), outputs, lesson, "en")
    )
    for version, data in ((deck, "AQ=="), (make_handout_deck(deck), "AA==")):
        (picture,) = (block for block in version.slides[-1].blocks if block.kind == "picture")
        assert data in picture.html


@pytest.mark.parametrize(("lines", "per_slide"), [(3, [3]), (17, [0, 17]), (18, [0, 9, 9])])
def test_a_solution_is_an_answer_on_as_few_slides_as_possible(
    lines: int, per_slide: list[int]
) -> None:
    """A short one shares the task's slide. More than 17 lines are split evenly."""
    task = {"kind": "task", "text": "**Count.**\ndone: It counts."}
    solution = task | {"kind": "solution", "code": "```python\n" + "n += 1\n" * lines + "```"}
    slides = slides_of("task", task=[{"metadata": {"part": part}} for part in (task, solution)])
    answers = [
        "".join(cell.source for cell in slide if cell.is_marked_as("answer")) for slide in slides
    ]
    assert [text.count("n += 1") for text in answers] == per_slide
    assert "It counts." in answers[-1]
