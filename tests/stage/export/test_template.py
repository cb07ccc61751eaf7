import zipfile
from pathlib import Path

import pytest
from pptx import Presentation
from pptx.oxml import parse_xml

from k8sedu.stage.export.drawingml import XML_NAMESPACES
from k8sedu.stage.export.options import ExportError
from k8sedu.stage.export.template import load_template


def saved(path: Path, *kept: int) -> Path:
    """Write PowerPoint's usual template with only some of its layouts."""
    show = Presentation()
    for number, layout in enumerate(list(show.slide_layouts)):
        if number not in kept:
            show.slide_layouts.remove(layout)
    show.save(str(path))
    return path


def test_a_placeholder_inherits_from_the_master(tmp_path: Path) -> None:
    """The layout sets neither place nor font. One layout is enough for all slides."""
    template = load_template(saved(tmp_path / "a.pptx", 1))
    (body,) = template.content.bodies
    assert (template.size, template.font_name) == ((960, 720), "Calibri")
    assert (body.box.x, body.size * 0.75, body.has_bullets) == pytest.approx((57.6, 32, True))
    assert template.opening.source == template.section.source == template.content.source


def test_a_template_needs_room_for_content(tmp_path: Path) -> None:
    """A title slide, a section header, a lone title and a blank slide have none."""
    with pytest.raises(ExportError, match=r"a\.pptx has no layout with a title and a large"):
        load_template(saved(tmp_path / "a.pptx", 0, 2, 5, 6))


@pytest.mark.parametrize("flaw", ["empty", "text", "cut", "archive", "macros", "xml"])
def test_another_file_gets_one_sentence(tmp_path: Path, flaw: str) -> None:
    """It names the file and says what to do."""
    good = saved(tmp_path / "good.pptx", 1)
    path = tmp_path / "a.potx"
    with zipfile.ZipFile(good) as old, zipfile.ZipFile(path, "w") as new:
        for name in old.namelist()[: 0 if flaw == "archive" else None]:
            data = old.read(name)
            if flaw == "macros":
                usual = b"openxmlformats-officedocument.presentationml.presentation.main"
                data = data.replace(usual, b"ms-powerpoint.presentation.macroEnabled.main")
            new.writestr(name, data[:-9] if flaw == "xml" and "slideMaster1" in name else data)
    others = {"empty": b"", "text": b"hello", "cut": good.read_bytes()[:3000]}
    path.write_bytes(others.get(flaw, path.read_bytes()))
    with pytest.raises(ExportError, match=r"a\.potx cannot be read as a template; save it"):
        load_template(path)


@pytest.mark.parametrize("owner", ["master", "layout", "notes"])
def test_a_link_keeps_no_slide_of_the_template(tmp_path: Path, owner: str) -> None:
    """The old slide's notes could be private, and its name would be in the file twice."""
    show = Presentation()
    agenda = show.slides.add_slide(show.slide_layouts[1])
    agenda.notes_slide.notes_text_frame.text = "Private"
    owners = {
        "master": show.slide_master,
        "layout": agenda.slide_layout,
        "notes": show.notes_master,
    }
    owners[owner].shapes[0].click_action.target_slide = agenda
    show.save(str(tmp_path / "a.pptx"))
    template = load_template(tmp_path / "a.pptx")
    template.show.slides.add_slide(template.content.source)
    template.show.save(tmp_path / "b.pptx")
    with zipfile.ZipFile(tmp_path / "b.pptx") as package:
        names = package.namelist()
        content = b"".join(map(package.read, names))
    assert len(set(names)) == len(names)
    assert b"Private" not in content
    assert b"hlinkClick" not in content


def write_spacing(path: Path, spacing: str) -> Path:
    """Write a template with a line spacing, and with lengths that have units."""
    show = Presentation()
    master = show.slide_master
    style = master.element.xpath("p:txStyles/p:bodyStyle/a:lvl1pPr")[0]
    style.insert(0, parse_xml(f'<a:lnSpc {XML_NAMESPACES}><a:spcPct val="{spacing}"/></a:lnSpc>'))
    master.placeholders[1].element.xpath(".//a:off")[0].set("x", "2.54cm")
    master.placeholders[1].element.xpath(".//a:bodyPr")[0].set("lIns", "3pt")
    show.save(str(path))
    return path


@pytest.mark.parametrize("spacing", ["92500", "92.5%"])
def test_numbers_may_have_units(tmp_path: Path, spacing: str) -> None:
    """The standard allows both forms."""
    (body,) = load_template(write_spacing(tmp_path / "a.pptx", spacing)).content.bodies
    assert (body.spacing, body.box.x) == (0.925, 100)


def test_an_invalid_number_is_named(tmp_path: Path) -> None:
    """The error does not blame macros or a password."""
    with pytest.raises(ExportError, match=r"has a layout that cannot be read .*'wide'"):
        load_template(write_spacing(tmp_path / "a.pptx", "wide"))
