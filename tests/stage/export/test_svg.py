"""An exported SVG is plain XML without scripts; tests/browser/test_exported_svg.py plays it."""

from xml.etree import ElementTree as ET

from support.pixel_film import MARGIN, PLACES, relay

from k8sedu.stage import Document, Frame, Label, Scene
from k8sedu.stage.export import Options, Pages, svg


def shown(root: ET.Element, tag: str) -> list[ET.Element]:
    """Return the elements that a program without SMIL draws."""
    return [it for it in root.findall(f"{{*}}{tag}") if it.get("display") != "none"]


def test_a_step_does_not_move() -> None:
    """Its text is text, in the language that was asked for."""
    root = ET.fromstring(svg.write(Pages(relay(), Options(step=1, language="zh", width=640))))
    assert not root.findall(".//*[@dur]")
    assert shown(root, "circle")[0].get("transform").startswith(f"translate({PLACES[1] + MARGIN} ")
    assert ["".join(it.itertext()) for it in shown(root, "text")] == ["接力", "20 ms", "第 1 步"]
    assert root.get("{http://www.w3.org/XML/1998/namespace}lang") == "zh-CN"
    assert root.get("width") == "640"


def test_without_smil_the_last_step_shows() -> None:
    """All animations share one duration, so they stay together in the loop."""
    root = ET.fromstring(svg.write(Pages(relay())))
    ball, _ = shown(root, "circle")
    assert ball.get("transform").startswith(f"translate({PLACES[2] + MARGIN} ")
    assert "".join(shown(root, "text")[-1].itertext()) == "Step 2 of the relay"
    animations = root.findall(".//*[@dur]")
    assert len({it.get("dur") for it in animations}) == 1
    for animation in animations:
        times = [float(time) for time in animation.get("keyTimes").split(";")]
        assert (times[0], len(times)) == (0, len(animation.get("values").split(";")))
        assert times == sorted(set(times))
        assert times[-1] == 1 or animation.get("calcMode") == "discrete"


def test_a_users_text_stays_text() -> None:
    """Markup is escaped, and a character that XML forbids becomes a space."""
    text = '<script>"&\x01'
    scene = Scene(shapes=(Label("name", 9, 9, text),), caption=text, card_width=0)
    root = ET.fromstring(svg.write(Pages(Document(title=text, frames=(Frame(0, "", "", scene),)))))
    assert ["".join(it.itertext()) for it in shown(root, "text")] == ['<script>"& '] * 3
