"""Slides that are too full are split or scaled, and lose nothing in HTML, PDF or PPTX."""

import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from support.documents import pdf_texts, slides_of

from browser.chromium import Watched
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of

pytestmark = pytest.mark.needs("chromium")

WORD = re.compile(r"w[A-Z]\d+x")
CUT_OFF = """() => [...document.querySelectorAll(".slides section > .sheet")].flatMap((sheet) => {
    const edge = sheet.getBoundingClientRect(), walk = document.createTreeWalker(sheet), range = new Range();
    while (walk.nextNode()) {
        const node = walk.currentNode;
        if (node.parentElement.closest("svg, mjx-assistive-mml") || !(node.data?.trim() || node.matches?.("img, svg"))) continue;
        range.selectNode(node);
        const box = range.getBoundingClientRect();
        const beyond = Math.max(edge.left - box.left, edge.top - box.top, box.right - edge.right, box.bottom - edge.bottom);
        if (box.width && beyond > 0) return [sheet.parentElement.id];
    }
    return [];
})"""
"""Returns the slides on which a text or a picture crosses the edge."""


def words(letter: str, count: int, form: str = "{}\n") -> str:
    """Return words that occur only once in the deck."""
    return "".join(form.format(f"w{letter}{number}x") for number in range(count))


def prose(name: str, text: str, tag: str = "slide") -> Cell:
    return Cell(name, "markdown", text, {"tags": [tag]})


def output(name: str, mime: str, data: str, code: str = "show()") -> Cell:
    result = {"output_type": "display_data", "data": {mime: data}}
    return Cell(name, "code", code, {"tags": ["slide"]}, (result,))


def full_cells() -> tuple[Cell, ...]:
    index = pd.MultiIndex.from_product([["rack"], range(24)])
    table = pd.DataFrame({"pod": words("T", 24).split()}, index)
    pods = words("K", 20, "{}   ") + "\n" + words("M", 20, "{}   ")
    chart = '<svg viewBox="0 0 4 3" aria-label="A chart"><circle cx="2" cy="1.5" r="1.5"/></svg>'
    return (
        prose("list", "## List\n" + words("L", 22, "1. {}\n")),
        prose("notes", "Say this.", "notes"),
        prose("question", "## Who? → n5\n" + words("Q", 9, "{}\n\n")),
        prose("later", words("F", 9, "{}\n\n"), "fragment"),
        prose("title", "# Title\n" + words("P", 450, "{} ")),
        output("table", "text/html", table.to_html()),
        output(
            "wide", "text/html", f"<table><tr><th>n1</th>{words('W', 50, '<td>{}</td>')}</table>"
        ),
        output("line", "text/plain", "1", "x = " + "1 + " * 19 + "1"),
        output("pods", "text/plain", pods),
        output("code", "image/svg+xml", chart, words("C", 34, "    {} = 1\n")),
        prose("columns", "## Columns\n" + words("A", 30, "- {}\n")),
        prose("right", words("B", 3), "column"),
        prose("fold", "<details><summary>Hint</summary>" + words("D", 30, "<p>{}</p>")),
        prose("script", "<script>Jupyter.notebook</script>Fits."),
    )


@pytest.fixture(scope="module")
def built(browser: Any, tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, list[str]]:
    """Return the folder with the deck in all three formats, and the remarks of the build."""
    folder = tmp_path_factory.mktemp("full")
    deck = deck_of(Notebook(folder / "d.ipynb", full_cells()))
    order = DeckOptions(html=folder / "d.html", pdf=folder / "d.pdf", pptx=folder / "d.pptx")
    order.html.write_text(html_of(deck).replace("Jupyter.notebook", ""), encoding="utf-8")
    return folder, inspect(deck, html_of(deck), order, browser)


def test_each_change_is_reported(built: tuple[Path, list[str]]) -> None:
    """Long content is split, wide content and columns are scaled, and a failing script is named."""
    *changes, script = built[1]
    split = re.findall(r"(?m)'(\w+)'\) was split into \d slides$", "\n".join(changes))
    scaled = re.findall(r"(?m)'(\w+)'\) has content that was scaled to \d+%$", "\n".join(changes))
    assert split == ["list", "question", "title", "table", "code", "fold"]
    assert scaled == ["wide", "pods", "columns"]
    assert "Jupyter is not defined" in script


def test_the_parts_continue_each_other(
    built: tuple[Path, list[str]], watch: Callable[..., Watched]
) -> None:
    """Nothing crosses an edge. Numbers continue, headers repeat, code keeps its indentation, no
    part starts empty, and only the last part answers the heading.
    """
    page = watch(width=1280, height=720, offline=True).page
    page.goto((built[0] / "d.html").as_uri() + "?print-pdf")
    page.wait_for_selector(".pdf-page", state="attached")
    assert page.evaluate(CUT_OFF) == []
    start = page.locator("#list-part-2 ol").get_attribute("start")
    assert int(start) == page.locator("#list li").count() + 1
    assert {"pod", "rack"} <= set(page.locator("#table-part-2 th").all_text_contents())
    assert page.locator("#wide th").all_text_contents()[:2] == ["n1", "n1"]
    code, result = (pre.bounding_box()["height"] for pre in page.locator("#line pre").all())
    assert code == pytest.approx(result, abs=2), "a larger font must not wrap the code"
    assert page.locator("#code-part-2 pre").text_content().startswith("    wC")
    assert page.locator("#question .heading").text_content() == "Who?"
    assert page.locator("#question-part-2 .found").text_content() == "n5"
    assert page.locator("#question-part-2 .fragment").all_text_contents() == [""]
    assert page.locator("details[open]").count() == 0


@pytest.mark.needs("poppler")
def test_the_pdf_has_every_word_once(built: tuple[Path, list[str]]) -> None:
    """Folded text is printed, too."""
    printed = WORD.findall("".join(pdf_texts(built[0] / "d.pdf")))
    assert sorted(printed) == sorted(WORD.findall(str(full_cells())))


def test_powerpoint_has_every_word_on_a_slide(built: tuple[Path, list[str]]) -> None:
    """Shapes stay on their slides, scaled text has a smaller font, and notes follow their slide."""
    slides = slides_of(built[0] / "d.pptx")
    shapes = [shape for slide in slides for shape in slide.shapes]
    xml = "".join(shape.element.xml for shape in shapes)
    assert set(WORD.findall(xml)) == set(WORD.findall(str(full_cells())))
    assert max(shape.left + shape.width for shape in shapes) <= 1280 * 9525
    assert max(shape.top + shape.height for shape in shapes) <= 720 * 9525
    (pods,) = (shape for shape in shapes if "wK0x" in shape.element.xml)
    (line,) = pods.text_frame.paragraphs[0].runs
    assert 0.6 * line.font.size * len(line.text) < pods.width
    for slide in slides:
        assert slide.has_notes_slide == (slide.shapes.title.text == "List")


@pytest.mark.needs("poppler")
@pytest.mark.parametrize("mime", ["text/plain", "text/html"])
def test_a_scrolled_output_takes_one_slide(browser: Any, tmp_path: Path, mime: str) -> None:
    """The deck has all of it. On paper, the lines that are shown and the note add up."""
    rows = words("S", 200, "<tr><td>{}</td></tr>")
    data = f"<table>{rows}</table>" if mime == "text/html" else words("S", 200)
    cell = replace(output("long", mime, data), metadata={"scrolled": True})
    deck = deck_of(Notebook(tmp_path / "a.ipynb", (prose("head", "## Ports"), cell)))
    order = DeckOptions(html=tmp_path / "a.html", pdf=tmp_path / "a.pdf", pptx=tmp_path / "a.pptx")
    assert inspect(deck, html_of(deck), replace(order, strict=True), browser) == []
    assert (
        len(WORD.findall(html_of(deck).partition("<section")[2].partition("</section")[0])) == 200
    )
    (slide,) = slides_of(order.pptx)
    for text in (*pdf_texts(order.pdf), " ".join(slide.element.xpath(".//a:t/text()"))):
        (omitted,) = re.findall(r"… (\d+) more", text)
        assert 5 < len(WORD.findall(text)) == 200 - int(omitted)
