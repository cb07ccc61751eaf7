"""Pictures that are too wide for a telephone, in the layout that their views give them."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from support.films import film as house_film
from support.sample_film import specimen

from browser.chromium import Watched
from k8sedu import kube
from k8sedu.kube import proxy
from k8sedu.stage import Player
from k8sedu.stage.animation.document import Document, Frame, Prompt
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.panels import Panel, moved
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Label, Line, Rect

pytestmark = pytest.mark.needs("chromium")

PLAYER = "document.querySelector('.k8sedu-film > div').k8sedu"
FAULTS = f"""() => {{
    const player = {PLAYER}, {{ film, stage, camera, stageSvg }} = player, found = new Set();
    const whole = player.model.get("document"), shown = new Set();
    if (camera.canMove) found.add("too wide");
    if (camera.needs.letters * stageSvg.clientWidth / camera.wide < 11) found.add("small letters");
    for (const {{ id }} of whole.controls) shown.add(id); // a button may stand in for its shape
    for (const frame of film.frames) for (const id of frame.shapes.keys()) shown.add(id);
    for (const [row, {{ clickable }}] of whole.frames.flatMap(({{ s }}) => Object.entries(s ?? {{}})))
        if (clickable && !shown.has(whole.ids[row])) found.add(`${{whole.ids[row]}} is missing`);
    for (const frame of film.frames) {{
        stage.cut(frame, frame.time, 0);
        stage.show(frame.time, 0);
        const paper = stageSvg.getBoundingClientRect();
        const boxes = [...stageSvg.querySelectorAll("text, .clickable")]
            .filter((each) => each.sprite && (each.tagName !== "text" || each.textContent))
            .map((each) => [each.sprite.id, each.getBoundingClientRect(), each.tagName === "text"]);
        for (const [id, a, isText] of boxes) {{
            if (a.left < paper.left - 2 || a.right > paper.right + 2 || a.bottom > paper.bottom + 2)
                found.add(`${{id}} is outside`);
            for (const [other, b] of isText ? boxes.filter((each) => each[2] && each[0] > id) : []) {{
                const across = Math.min(a.right, b.right) - Math.max(a.left, b.left);
                const down = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
                if (across > 1 && down > a.height / 2) found.add(`${{id}} covers ${{other}}`);
            }}
        }}
    }}
    return [...found];
}}"""
"""Returns what is wrong in any step of the film. The box of a text is higher than its letters."""


def _cluster(*lines: str, **settings: Any) -> Document:
    laboratory = kube.lab(**settings)
    for line in lines:
        laboratory.type(line)
    return laboratory.film


def _request() -> Document:
    laboratory = proxy.lab(pods=5)
    laboratory.click("rule/10.244.1.10:8080", "walk")
    return laboratory.film


WIDE: dict[str, Callable[[], Document]] = {
    "cluster": lambda: _cluster("stop kube-scheduler", "scale deploy web --replicas=10"),
    "eight nodes": lambda: _cluster("crash node-2", nodes=8, shows="pods"),
    "own controller": lambda: house_film("own controller"),
    "disks": lambda: house_film("ordinals"),
    "request": _request,
}


@pytest.fixture
def telephone(watch: Callable[..., Watched]) -> Any:
    """Return a page with a player on a telephone."""
    page = watch(width=390, height=844, reduced_motion="reduce").page
    page.set_content(Player(specimen()).to_html())
    page.wait_for_function(f"() => {PLAYER} !== undefined")
    return page


def show(page: Any, film: Document) -> None:
    page.evaluate(
        f"(film) => {{ {PLAYER}.model.set('document', film); {PLAYER}.replace() }}", encode(film)
    )
    page.wait_for_function(f"() => !{PLAYER}.clock.busy && {PLAYER}.request === undefined")


@pytest.mark.parametrize("name", WIDE)
def test_a_detailed_picture_fits_a_telephone(telephone: Any, name: str) -> None:
    """In each step and in both languages, letters have at least 11 px, no text covers another one,
    and every part that you can click is on the screen.
    """
    show(telephone, replace(WIDE[name](), lecture=None, plays=False))
    for language in ("en", "zh"):
        telephone.evaluate(f"{PLAYER}.stage.speak('{language}')")
        assert telephone.evaluate(FAULTS) == [], language


def test_lines_movements_and_texts_follow_their_panels(telephone: Any) -> None:
    """Each end goes with its own panel. A text is condensed to its box, and cut if that is not
    enough.
    """
    shapes = (
        Rect("a", 0, 0, 400, 90),
        Rect("b", 500, 0, 400, 90),
        Label("b/name", 700, 45, "a name that nearly fills its box " * 2, size=14),
        Line("line", 400, 45, 500, 45),
        Circle("dot", Ramp(0, 10, 100, 600), 45, 5),
    )
    panels = (moved(Box(0, 0, 400, 90), 0, 0), Panel(Box(500, 0, 400, 90), Box(0, 100, 200, 90)))
    scene = Scene(shapes=shapes, width=904, height=100, panels=panels)
    show(telephone, Document(title="boxes", frames=(Frame(0, "", "", scene),)))
    new = telephone.evaluate(f"Object.fromEntries({PLAYER}.film.frames[0].shapes)")
    assert [new["b"][name] for name in "xywh"] == [0, 100, 200, 90]
    assert [new["line"][name] for name in ("x1", "y1", "x2", "y2")] == [400, 45, 0, 145]
    assert (new["dot"]["x"], new["dot"]["y"]) == ([0, 10, 100, 50], [0, 10, 45, 145])
    name = telephone.locator(".stage text")
    assert name.text_content().startswith("a name that nearly fills")
    assert name.text_content().endswith("…")
    assert name.evaluate("(text) => text.getBBox().width") <= 200


def test_the_output_of_a_command_stays_on_the_screen(telephone: Any) -> None:
    """A wide table scrolls inside its box."""
    prompt = Prompt("command", "kubectl", printed=f"{'NAME   ' * 30}\nweb")
    telephone.evaluate(f"""() => {{
        const {{ model }} = {PLAYER}, get = model.get;
        model.get = (name) => name === "live" || get(name);
    }}""")
    show(telephone, replace(specimen(), controls=(prompt,)))
    box = telephone.get_by_role("log").bounding_box()
    assert box["x"] + box["width"] <= 390
    assert telephone.get_by_role("log").evaluate("(log) => log.scrollWidth > log.clientWidth")
