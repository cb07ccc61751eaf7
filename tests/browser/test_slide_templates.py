"""A deck in a PowerPoint template: its placeholders, its fonts and its content area."""

import zipfile
from pathlib import Path
from typing import Any

import pytest
from pptx import Presentation
from support.documents import election, pdf_texts, shown_by_libreoffice, slides_of

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.outputs.kinds import POWERPOINT
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Player

pytestmark = pytest.mark.needs("chromium")

LONG_TITLE = "Any two majorities of the same cluster have at least one server in common " * 2


def write_template(path: Path, scale: float) -> None:
    """Write a .potx of 4:3 with a font, translated layouts, and a slide of its own."""
    show = Presentation()
    show.slides.add_slide(show.slide_layouts[0]).notes_slide.notes_text_frame.text = "Sample"
    for owner in (show.slide_master, *show.slide_layouts):
        owner.name = "Folie"
        for place in owner.element.xpath(".//p:spPr/a:xfrm/*"):
            place.attrib.update({key: str(int(int(at) * scale)) for key, at in place.items()})
    show.slide_width = int(show.slide_width * scale)
    show.slide_height = int(show.slide_height * scale)
    show.save(path.with_suffix(".pptx"))
    with zipfile.ZipFile(path.with_suffix(".pptx")) as old, zipfile.ZipFile(path, "w") as new:
        for name in old.namelist():
            data = old.read(name).replace(b"presentation.main", b"template.main")
            new.writestr(name, data.replace(b'"Calibri"', b'"Georgia"'))


@pytest.fixture(scope="module", params=[None, 1, 2], ids=["ours", "4:3", "large"])
def pptx(request: Any, browser: Any, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("template")
    template = folder / "own.potx" if request.param else None
    if template:
        write_template(template, request.param)
    output = {"output_type": "display_data", "data": {"text/html": Player(election()).page_part()}}
    cells = (
        Cell("title", "markdown", "# Raft\n\nWeek 3"),
        Cell("part", "markdown", "## Elections"),
        Cell("text", "markdown", "## Quorums\n\n- Majorities overlap"),
        Cell("later", "markdown", "Terms only grow", {"tags": ["fragment"]}),
        Cell("said", "markdown", "Say this.", {"tags": ["notes"]}),
        Cell("left", "markdown", f"## {LONG_TITLE}\n\nLeft"),
        Cell("right", "markdown", "Right", {"tags": ["column"]}),
        Cell("run", "markdown", "## A run"),
        Cell("film", "code", "play()", {"tags": ["hide-input"], "still": 40}, (output,)),
    )
    deck = deck_of(Notebook(folder / "a.ipynb", cells, {"k8sedu": {"footer": "CS 425"}}))
    order = DeckOptions(html=folder / "a.html", pptx=folder / "a.pptx", template=template)
    inspect(deck, html_of(deck), order, browser)
    return folder / "a.pptx"


def test_text_is_in_placeholders(pptx: Path) -> None:
    """It has their fonts, and their places unless it shares the slide."""
    slides = slides_of(pptx)
    layouts = [slide.slide_layout.element.get("type") for slide in slides]
    assert layouts == ["title", "secHead", "obj", "obj", "twoObj", "obj"]
    for number, slide in enumerate(slides, start=1):
        offered = {each.placeholder_format.idx for each in slide.slide_layout.placeholders}
        assert {each.placeholder_format.idx for each in slide.placeholders} <= offered
        assert all(shape.is_placeholder for shape in slide.shapes if shape.has_text_frame)
        assert [each.text for each in slide.placeholders][-2:] == ["CS 425", str(number)]
        assert slide.element.xpath("p:cSld/p:spTree/p:sp//a:latin") == []
    texts = [slide.placeholders[1].text for slide in (slides[0], *slides[2:5])]
    assert texts == ["Week 3", "Majorities overlap", "Majorities overlap\nTerms only grow", "Left"]
    assert slides[3].element.xpath(".//p:sp//a:xfrm | .//p:sp//a:rPr/@sz") == []
    assert slides[3].notes_slide.notes_text_frame.text == "Say this."
    assert slides[4].shapes.title.element.xpath(".//a:rPr/@sz"), "a long title is smaller"


def test_a_picture_is_one_group_in_the_content_area(pptx: Path) -> None:
    """It uses most of that area, and its caption is below it."""
    slide = slides_of(pptx)[-1]
    _, group, caption, *_ = slide.shapes
    room = slide.slide_layout.placeholders[1]
    assert len(group.shapes) > 20
    assert group.width > 0.85 * room.width
    assert room.left <= group.left <= room.left + room.width - group.width
    assert room.top <= group.top <= caption.top - group.height + 9525
    assert caption.top + caption.height <= room.top + room.height + 9525


def test_the_result_is_a_presentation_of_ours(pptx: Path) -> None:
    """It has none of the template's slides, and the next build may replace it."""
    with zipfile.ZipFile(pptx) as package:
        names = package.namelist()
        assert b"presentation.main" in package.read("[Content_Types].xml")
        assert not any(b"Sample" in package.read(name) for name in names)
    assert len(set(names)) == len(names)
    assert POWERPOINT.has_form(pptx.read_bytes())


@pytest.mark.nightly
@pytest.mark.needs("libreoffice", "poppler")
def test_libreoffice_shows_the_texts(pptx: Path) -> None:
    """It also fills in the slide's number."""
    words = pdf_texts(shown_by_libreoffice(pptx))[3].split()
    assert {"Quorums", "overlap", "grow", "425", "4"} <= set(words)


def test_code_and_tables_suit_a_narrow_template(browser: Any, tmp_path: Path) -> None:
    """They are no larger than its text, and a listing gets the width that it needs."""
    show = Presentation()
    show.slide_master.element.xpath("p:txStyles/p:bodyStyle/*/a:defRPr")[0].set("sz", "1600")
    show.save(tmp_path / "own.pptx")
    cells = (
        Cell("a", "markdown", "## A\n\n```\n  topologyKey: topology.kubernetes.io/zone\n```"),
        Cell("b", "markdown", '<div class="cue">Zones</div>', {"tags": ["column"]}),
        Cell("c", "markdown", "## B\n\n| run |\n|---|\n| 1 |"),
    )
    deck = deck_of(Notebook(tmp_path / "a.ipynb", cells))
    pptx = tmp_path / "a.pptx"
    order = DeckOptions(html=tmp_path / "a.html", pptx=pptx, template=tmp_path / "own.pptx")
    inspect(deck, html_of(deck), order, browser)
    code, table = slides_of(pptx)
    for slide in (code, table):
        assert max(map(int, slide.element.xpath(".//a:rPr/@sz"))) <= 1600
    listing = next(shape for shape in code.shapes if "topologyKey" in shape.text)
    assert listing.width > show.slide_width / 2


def test_a_slide_that_only_the_template_splits_is_named(browser: Any, tmp_path: Path) -> None:
    """Its author has seen it whole in the browser."""
    show = Presentation()
    show.slide_master.placeholders[1].height = show.slide_height * 45 // 100
    show.save(tmp_path / "low.pptx")
    cells = (
        Cell("a", "markdown", "## Short\n\n- one"),
        Cell("b", "markdown", "## Long\n" + "\n- one" * 12),
    )
    deck = deck_of(Notebook(tmp_path / "a.ipynb", cells))
    order = DeckOptions(
        html=tmp_path / "a.html", pptx=tmp_path / "a.pptx", template=tmp_path / "low.pptx"
    )
    assert inspect(deck, html_of(deck), order, browser) == ["split to fit low.pptx: 'Long'"]
