import sys
from copy import deepcopy
from dataclasses import replace
from pathlib import Path
from statistics import median

import pytest
from pptx import Presentation
from support.documents import (
    difference,
    election,
    misordered,
    pdf_images,
    shown_by_libreoffice,
    slide_texts,
    slides_of,
)
from support.sample_film import specimen

from k8sedu.outputs.kinds import POWERPOINT
from k8sedu.stage import Circle, Document, Frame, Label, Line, Scene
from k8sedu.stage.export import ExportError, Options, Pages, drawingml, save
from k8sedu.stage.export.canvas import picture

SHORT = Options(short=True)
BARE = {"title": False, "caption": False}


@pytest.mark.parametrize("options", [SHORT, Options(steps=(20, 60), language="zh", theme="dark")])
def test_each_slide_has_the_text_of_its_step(tmp_path: Path, options: Options) -> None:
    """Title, labels, caption, notes and alternative text are those of the step, and editable."""
    path = save(election(), tmp_path / "vote.pptx", options)
    assert POWERPOINT.has_form(path.read_bytes())
    pages = Pages(election(), options)
    for page, slide in zip(pages, slides_of(path), strict=True):
        texts = slide_texts(slide)
        labels = {f"!!{mark.id}": mark.text for mark in page.marks if mark.text}
        assert _of_picture(texts) == _of_picture(labels)
        assert (slide.shapes.title.text, texts["!!#caption"]) == (page.title, page.caption)
        assert slide.notes_slide.notes_text_frame.text.startswith(page.caption)
        alternative = pages.describe_state(page.step) or f"{page.title} — {page.caption}"
        assert slide.element.xpath(".//@descr") == [alternative]
        assert not slide.element.xpath(".//p:pic")


def _of_picture(texts: dict[str, str]) -> dict[str, str]:
    return {name: text for name, text in texts.items() if not name.startswith("!!#")}


@pytest.mark.needs("libreoffice", "poppler")
def test_slides_look_like_their_steps_in_another_talk(tmp_path: Path) -> None:
    """The shapes are copied into a talk with another master and background. LibreOffice draws each
    slide there as matplotlib draws its step: arcs, arrows, icons and text.
    """
    talk = Presentation()
    talk.slide_width, talk.slide_height = drawingml.emu(1280), drawingml.emu(960)
    talk.slide_master.background.fill.solid()
    talk.slide_master.background.fill.fore_color.theme_color = 5
    expected = []
    for film, options in (
        (election(), Options(short=True, steps=(2, 5), **BARE)),
        (specimen(), Options(step=20, theme="dark", **BARE)),
    ):
        pages = Pages(film, options)
        slides = slides_of(save(film, tmp_path / "part.pptx", options))
        for page, slide in zip(pages, slides, strict=True):
            pasted = talk.slides.add_slide(talk.slide_layouts[6])
            pasted.shapes._spTree.extend(deepcopy(shape.element) for shape in slide.shapes)
            expected.append((pages, page, slide.shapes[0]))
    talk.save(str(tmp_path / "talk.pptx"))
    images = pdf_images(shown_by_libreoffice(tmp_path / "talk.pptx"), 1280)
    for (pages, page, paper), image in zip(expected, images, strict=True):
        x, y, width, height = (n / 9525 for n in (paper.left, paper.top, paper.width, paper.height))
        shown = image.crop((x + 6, y + 6, x + width - 6, y + height - 6))
        margin = round(pages.height - pages.document.frames[0].scene.height) // 2
        size = round(pages.width), round(pages.height)
        shapes = [mark for mark in page.marks if mark.kind != "text"]
        drawn = picture(page.marks, size, 1).crop((margin, margin, *(n - margin for n in size)))
        empty = picture(shapes[:1], size, 1).crop((0, 0, *drawn.size))
        # The fonts differ, so the text does not match exactly.
        assert difference(drawn, shown) < difference(drawn, empty) / 4


def test_no_text_inherits_its_layout(tmp_path: Path) -> None:
    """Another master cannot resize or realign a text. Title and caption take its text color."""
    (slide,) = slides_of(save(election(), tmp_path / "one.pptx", Options(step=-1)))
    assert not slide.element.xpath(".//a:rPr[not(@sz and @b and @cap and a:latin and a:solidFill)]")
    assert not slide.element.xpath(".//a:pPr[not(@algn)] | .//p:sp[not(p:spPr/a:xfrm)]")
    adapting = slide.element.xpath(".//p:sp[.//a:schemeClr]/p:nvSpPr/p:cNvPr/@name")
    assert adapting == ["!!#title", "!!#caption"]


def test_morph_is_for_steps_and_fades_elsewhere(tmp_path: Path) -> None:
    """A short film morphs, with a fade for older programs. A film over time only fades, and the
    first slide has no transition.
    """

    def transitions(options: Options) -> list[list[str]]:
        slides = slides_of(save(election(), tmp_path / "vote.pptx", options))
        found = (slide.element.xpath(".//p:transition/*") for slide in slides)
        return [[element.tag.rpartition("}")[2] for element in each] for each in found]

    assert transitions(replace(SHORT, steps=(0, 2))) == [[], ["morph", "fade"], ["morph", "fade"]]
    assert transitions(Options(steps=(0, 1))) == [[], ["fade"]]


def test_odd_text_and_shapes_stay_valid(tmp_path: Path) -> None:
    """Markup stays text, a control character is replaced, and an empty shape is left out."""
    shapes = (Label('"<', 9, 9, "<a:t>&\x00"), Circle("dot", 5, 5, 0), Line("up", 9, 9, 1, 1))
    scene = Scene(shapes=shapes, caption="**{}** & <b>", card_width=0)
    film = Document(title="a\x01" * 200, frames=(Frame(0, "", "", scene),))
    (slide,) = slides_of(save(film, tmp_path / "odd.pptx", Options(title=False)))
    assert slide_texts(slide) == {'!!"<': "<a:t>&\ufffd", "!!#caption": "{} & <b>"}
    assert [shape.name for shape in slide.shapes] == ["!!#paper", '!!"<', "!!up", "!!#caption"]
    assert slide.shapes.title is None
    assert dict(slide.shapes[2].element.spPr.xfrm.attrib) == {"flipH": "1", "flipV": "1"}


def test_the_check_of_the_order_finds_a_swap(tmp_path: Path) -> None:
    """A line before its fill would make PowerPoint repair the file."""
    show = Presentation(str(save(election(), tmp_path / "one.pptx", Options(step=0))))
    properties = show.slides[0].shapes[0].element.spPr
    properties.insert(0, properties[-1])
    show.save(str(tmp_path / "swapped.pptx"))
    assert len(list(misordered(tmp_path / "swapped.pptx"))) == 1


def test_without_the_package_nothing_is_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """One sentence says what to install."""
    monkeypatch.setitem(sys.modules, "pptx", None)
    with pytest.raises(ExportError, match=r"python-pptx.* is not installed: .*install"):
        save(election(), tmp_path / "vote.pptx", SHORT)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("edit", ["slide", "title", "notes"])
def test_an_edited_deck_is_no_longer_an_output(tmp_path: Path, edit: str) -> None:
    """A command must not replace it, even if `save` wrote it and no checksum is stored."""
    path = save(election(), tmp_path / "vote.pptx", replace(SHORT, step=0))
    show = Presentation(str(path))
    if edit == "slide":
        show.slides.add_slide(show.slide_layouts[6])
    elif edit == "title":
        show.slides[0].shapes.title.text = "Mine"
    else:
        show.slides[0].notes_slide.notes_text_frame.text = "Ask the class."
    show.save(str(path))
    assert not POWERPOINT.has_form(path.read_bytes())


def test_the_caption_for_a_lecture_hall_is_larger_than_the_labels(tmp_path: Path) -> None:
    """It is the sentence that the last row must read."""
    (slide,) = slides_of(save(election(), tmp_path / "vote.pptx", replace(SHORT, step=-1)))
    sizes = {shape.name: shape.element.xpath(".//a:rPr/@sz") for shape in slide.shapes}
    labels = [int(size) for name in sizes if not name.startswith("!!#") for size in sizes[name]]
    assert int(sizes["!!#caption"][0]) > max(2200, median(labels))
