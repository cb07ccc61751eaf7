from __future__ import annotations

import zipfile
from pathlib import Path

import pytest
from pptx import Presentation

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
