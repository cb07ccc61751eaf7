"""Tests for what all sketches share."""

import base64
import re

import pytest
from support.sketches import checked

from k8sedu.course import sketch
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.web.pages.outputs import render_mime_bundle

PHONE_COLUMN = 360 - 2 * 16
"""The width of a page's text on a small phone, in px."""
LONG = "web-0.web.a-namespace-with-a-long-name.svc.cluster.local/" + "0123456789" * 5


def test_a_page_shows_a_sketch_as_a_picture_with_its_title() -> None:
    """Each theme has its own drawing, and a text stays text."""
    html = sketch.boxes("A <b> moves", {"": {"n1": ["<script>"]}})._repr_html_()
    light, dark = (
        render_mime_bundle({"text/html": html}, {}, theme) for theme in ("light", "dark")
    )
    assert (light.kind, light.alt) == ("picture", "A <b> moves. n1: <script>")
    assert light.html != dark.html
    assert "<script>" not in html


def _drawing(image: str) -> str:
    return base64.b64decode(re.findall(r'base64,([^"]+)', image)[0]).decode()


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("name", ["n1", LONG, "等待多数成员确认" * 5])
@pytest.mark.parametrize(
    "draw",
    [
        lambda name: sketch.bars("Title", {name: {name: 12_345, "b": 1}}),
        lambda name: sketch.boxes("Title", {name: {name: [sketch.thing(name, "good")]}}),
        lambda name: sketch.timeline(
            "Title", {name: [sketch.at(0, name, "key"), sketch.at(9_000, name)]}
        ),
    ],
)
def test_a_phone_gets_whole_texts_at_a_readable_size(draw, name: str, theme) -> None:
    """The phone's form needs no shrinking, and the wide form is the one that slides take."""
    picture = draw(name)
    checked(picture.phone, [name])
    shown = render_mime_bundle({"text/html": picture._repr_html_()}, {}, theme)
    assert _drawing(shown.html) == picture.svg(theme).strip()
    phone = _drawing(shown.phone)
    assert float(re.findall(r' width="([\d.]+)"', phone)[0]) <= PHONE_COLUMN
    assert min(map(float, re.findall(r'font-size="([\d.]+)"', phone))) >= LETTER


@pytest.mark.parametrize(
    ("draw", "cause"),
    [
        (lambda: sketch.bars("", {"lost": {}}), "no amounts"),
        (lambda: sketch.bars("", {"lost": {"a": -1}}), "'a' has the amount -1"),
        (lambda: sketch.bars("", {"lost": {"a": 1}}, marked="b"), "'b' is marked"),
        (lambda: sketch.boxes("", {}), "no boxes"),
        (lambda: sketch.thing("a", "red"), "'red' is unknown"),
        (lambda: sketch.timeline("", {"a": []}), "is empty"),
        (lambda: sketch.during(5, 4, "held"), "before its start"),
    ],
)
def test_what_cannot_be_drawn_is_refused(draw, cause: str) -> None:
    """The sentence names the cause."""
    with pytest.raises(sketch.SketchError, match=cause):
        draw()
