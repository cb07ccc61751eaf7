"""A deck as PDF and as PPTX: each page shows the step that it should."""

import base64
import io
import re
from dataclasses import replace
from typing import Any

import pytest
from PIL import Image
from support.described_film import DOWN, LAST_STATE, LEADER
from support.documents import election, letters, pdf_texts, slide_texts, slides_of
from support.sample_film import specimen

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Document, Player, Scene
from k8sedu.stage.export import Options, Pages

pytestmark = pytest.mark.needs("chromium")

QUESTION, ANSWER = "Who leads?", "n1 does"
STILL = 40
PROSE = """## Text

Some **bold**, `code` and a [link](https://example.org/a?b&c), for $2f + 1$ servers.

3. three
4. four
   - 中文

A fraction $\\frac{n}{2}$ is drawn."""
TABLE = (
    '<table><thead><tr><th colspan="2">both</th></tr></thead>'
    '<tr><td style="background: #ff0">a</td><td>b &lt; c</td></tr></table>'
)


def cell(name: str, source: str, slide: str = "-") -> Cell:
    return Cell(name, "markdown", source, {"slideshow": {"slide_type": slide}})


def output(name: str, data: dict[str, Any], slide: str = "-", **metadata: Any) -> Cell:
    shown = {"output_type": "display_data", "data": data, "metadata": {}}
    metadata = {"slideshow": {"slide_type": slide}, "tags": ["hide-input"], **metadata}
    return Cell(name, "code", "for n in range(3):\n    print(n)", metadata, (shown,))


def played(film: Document) -> dict[str, str]:
    return {"text/html": Player(film).page_part()}


def add_rows(_step: int, scene: Scene) -> Scene:
    return replace(scene, description=(LEADER, DOWN))


def bitmap() -> bytes:
    stream = io.BytesIO()
    Image.new("RGB", (40, 20), "red").save(stream, "PNG")
    return stream.getvalue()


@pytest.fixture(scope="module")
def built(browser: Any, tmp_path_factory: pytest.TempPathFactory) -> tuple[DeckOptions, list[str]]:
    """Return the files of a deck with everything, and the remarks of its build."""
    cells = (
        cell("title", "# A deck", "slide"),
        cell("asks", f"## {QUESTION} → {ANSWER}", "slide"),
        output("film", played(election())),
        cell("said", "Say **this**.\n\n- and\n- that", "notes"),
        cell("middle", "## In the middle", "slide"),
        output("still", played(election()), still=STILL),
        cell("whole", "## With a card", "slide"),
        output("card", played(specimen(steps=6).with_scenes(add_rows))),
        cell("text", PROSE, "slide"),
        cell("later", "Only after a key.", "fragment"),
        cell("outputs", "## Outputs", "slide"),
        output("table", {"text/html": TABLE}, tags=[]),
        cell("media", "## Media", "slide"),
        output("png", {"image/png": base64.b64encode(bitmap()).decode()}, alt="a red box"),
        output("html", {"text/html": '<b>Watch</b> <video width="90" height="60"></video>'}),
    )
    folder = tmp_path_factory.mktemp("paper")
    order = DeckOptions(html=folder / "d.html", pdf=folder / "d.pdf", pptx=folder / "d.pptx")
    deck = deck_of(Notebook(folder / "d.ipynb", cells))
    return order, inspect(deck, html_of(deck), order, browser)


@pytest.fixture(scope="module")
def titled(built: tuple[DeckOptions, list[str]]) -> dict[str, list[Any]]:
    """Return the slides of the PPTX by their titles."""
    slides: dict[str, list[Any]] = {}
    for slide in slides_of(built[0].pptx):
        slides.setdefault(slide.shapes.title.text, []).append(slide)
    return slides


def still_step() -> int:
    return election().lecture.step_at(election().frames[STILL].time_us)


def said(pages: Pages, step: int) -> list[str]:
    """Return the labels and the caption of a step."""
    page = pages.page(step)
    return [*(mark.text for mark in page.marks if mark.text), page.caption]


def bare(film: Document) -> Pages:
    return Pages(film, Options(short=True, title=False, caption=False))


@pytest.mark.needs("poppler")
def test_a_pdf_page_shows_the_step_of_its_caption(built: tuple[DeckOptions, list[str]]) -> None:
    """A page has exactly the text of the film's last step, or of the step that its cell names. It
    has both question and answer, and all fragments.
    """
    texts, pages = pdf_texts(built[0].pdf), bare(election())
    assert len(texts) == 7
    for text, heading_and_number, step in (
        (texts[1], f"{QUESTION} → {ANSWER} 2", pages.last),
        (texts[2], "In the middle 3", still_step()),
    ):
        expected = letters([heading_and_number, *said(pages, step)])
        # Chromium prints a halo as a second copy of its text.
        halos = letters(mark.text for mark in pages.marks(step) if mark.style.stroke != "none")
        assert expected <= letters([text]) <= expected + halos
    assert "Only after a key." in texts[4]
    assert "Say" not in "".join(texts)


def test_pictures_have_their_alternative_text(
    built: tuple[DeckOptions, list[str]], titled: dict[str, list[Any]]
) -> None:
    """The PDF is tagged on all its pages, and an animation's figure has the rows of its step."""
    content = built[0].pdf.read_bytes()
    assert b"/StructTreeRoot" in content
    assert b"/Lang (en)" in content
    for text in (LAST_STATE.en, "a red box"):
        assert f"/Alt ({text})".encode() in content
    assert titled["With a card"][-1].element.xpath(".//@descr") == [LAST_STATE.en]


def test_nothing_is_printed_while_it_fades(built: tuple[DeckOptions, list[str]]) -> None:
    """Each opacity in the PDF is one that a printed step has."""
    films = bare(election()), bare(specimen(steps=6))
    steps = (films[0], films[0].last), (films[0], still_step()), (films[1], films[1].last)
    wanted = {1, *(mark.opacity for pages, step in steps for mark in pages.marks(step))}
    for found in re.findall(rb"/ca ([0-9.]+)", built[0].pdf.read_bytes()):
        assert min(abs(float(found) - opacity) for opacity in wanted) < 0.011


def test_a_pptx_has_a_slide_for_each_step(titled: dict[str, list[Any]]) -> None:
    """Each slide has the text of its step and the notes. Only the last one gives the answer."""
    pages = bare(election())
    (last,) = titled[f"{QUESTION} → {ANSWER}"]
    for step, slide in zip(pages.steps, [*titled[QUESTION], last], strict=True):
        assert sorted(list(slide_texts(slide).values())[1:]) == sorted(said(pages, step))
        assert slide.notes_slide.notes_text_frame.text == "Say this.\n• and\n• that"
    (chosen,) = titled["In the middle"]
    assert sorted(list(slide_texts(chosen).values())[1:]) == sorted(said(pages, still_step()))
    assert len(titled["With a card"]) == len(bare(specimen(steps=6)))


def test_prose_is_editable_and_a_fragment_waits(titled: dict[str, list[Any]]) -> None:
    """Paragraphs and lists share a text box. A paragraph with a fraction is a described picture."""
    before, after = titled["Text"]
    _, prose, formula, _ = before.shapes
    paragraphs = prose.text_frame.paragraphs
    assert [(each.text, each.level) for each in paragraphs] == [
        ("Some bold, code and a link, for 2f + 1 servers.", 0),
        ("three", 0),
        ("four", 0),
        ("中文", 1),
    ]
    assert prose.element.xpath(".//a:buAutoNum/@startAt") == ["3", "3"]
    runs = {run.text: run for run in paragraphs[0].runs}
    assert (runs["bold"].font.bold, runs["code"].font.name) == (True, "Consolas")
    assert runs["link"].hyperlink.address == "https://example.org/a?b&c"
    assert formula.element.xpath(".//@descr") == ["A fraction \\frac{n}{2} is drawn."]
    assert Image.open(io.BytesIO(formula.image.blob)).convert("L").getextrema()[0] < 100
    assert after.shapes[-2].text_frame.text == "Only after a key."


def test_code_and_tables_are_editable(titled: dict[str, list[Any]]) -> None:
    """Code keeps its indentation, and a table its merged cells and colors."""
    ((_, code, *_, frame, _),) = (slide.shapes for slide in titled["Outputs"])
    assert code.text_frame.text == "for n in range(3):\n    print(n)"
    cells = list(frame.table.iter_cells())
    assert [each.text for each in cells] == ["both", "", "a", "b < c"]
    assert (cells[0].span_width, str(cells[2].fill.fore_color.rgb)) == (2, "FFFF00")


def test_the_rest_becomes_pictures(
    built: tuple[DeckOptions, list[str]], titled: dict[str, list[Any]]
) -> None:
    """A bitmap keeps its bytes and proportions, HTML is a picture, and the build names a video."""
    ((_, image, html, _),) = (slide.shapes for slide in titled["Media"])
    assert image.image.blob == bitmap()
    assert image.width / image.height == pytest.approx(2, abs=0.01)
    assert [each.element.xpath(".//@descr") for each in (image, html)] == [["a red box"], ["Watch"]]
    small_in_deck, video, small_in_pptx = built[1]
    assert video == "slide 7: d.pptx has only a picture of its <video>"
    assert "'With a card'" in small_in_deck
    assert "'With a card'" in small_in_pptx
