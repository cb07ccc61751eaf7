"""One step as an SVG, or the animation as an SVG that plays without scripts.

The animation uses SMIL, which browsers also play in an `<img>`. A program without SMIL shows the
last step.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from html import escape
from itertools import groupby
from typing import NamedTuple

from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.playback import Playback, Shot
from k8sedu.stage.export.tracks import Track, corners, tracks_of
from k8sedu.stage.rendering.alternatives import NOT_IN_XML, join_sentences
from k8sedu.stage.rendering.drawing import ROUND, icon_path, line_path, paint
from k8sedu.stage.rendering.marks import Mark, Style, outline_of
from k8sedu.stage.rendering.svg import FONT
from k8sedu.stage.scenes.outlines import arc_path, fixed
from k8sedu.stage.scenes.zoom import NO_ZOOM, Zoom

PER_SECOND = 25


class _Attribute(NamedTuple):
    """An attribute that can change: its numbers, its text, and the largest invisible error."""

    name: str
    numbers: Callable[[Mark], Sequence[float]]
    text: Callable[[Mark], str]
    tolerance: float = 0.3


def _number(name: str, read: Callable[[Mark], float], tolerance: float = 0.3) -> _Attribute:
    return _Attribute(name, lambda it: (read(it),), lambda it: fixed(max(read(it), 0)), tolerance)


_PLACE = _Attribute("transform", lambda it: (it.x, it.y), lambda it: f"{fixed(it.x)} {fixed(it.y)}")
_SCALE = _Attribute("transform", lambda it: it.numbers, lambda it: f"{it.numbers[0]:.4g}", 0.001)
_TRANSFORMS = {_SCALE: "scale", _PLACE: "translate"}
_OPACITY = _number("opacity", lambda mark: mark.opacity, 0.03)
_SIZES = {
    "circle": (_number("r", lambda mark: mark.numbers[0]),),
    "rect": (
        _number("width", lambda mark: mark.numbers[0]),
        _number("height", lambda mark: mark.numbers[1]),
    ),
    "line": (_Attribute("d", lambda mark: mark.numbers, line_path),),
    # The flags of an arc cannot be interpolated, so it is one dash on a full circle.
    "arc": (_number("stroke-dashoffset", lambda mark: 100 - 100 * mark.numbers[1]),),
}


def write(pages: Pages) -> bytes:
    """Return the chosen step, or the animation if there are several steps."""
    if len(pages) == 1:
        text = still(pages, pages.first)
    else:
        text = _document(pages, Playback(pages).plain_shots(PER_SECOND), pages.last)
    check_fonts(text)
    return text.encode()


def check_fonts(text: str) -> None:
    """Say what to install if an SVG would show boxes on this machine."""
    # A page with its own Python has neither matplotlib nor access to the reader's fonts.
    with suppress(ImportError):
        from k8sedu.stage.rendering.fonts import report_missing, unlisted_letters

        report_missing(unlisted_letters(text))


def still(pages: Pages, step: int) -> str:
    """Return one step as an SVG."""
    return _document(pages, iter([(Shot(pages.plain_marks(step), 1), pages.zoom_at(step))]), step)


def _document(pages: Pages, shots: Iterator[tuple[Shot, Zoom]], step: int) -> str:
    lens = Track()
    tracks = tracks_of(_record_zoom(shots, lens))
    end = max(track.spans[-1].end for track in tracks)
    start = _write_opening_tag(pages, step)
    elements = []
    for is_around, some in groupby(tracks, lambda track: track.keys[0].mark.id.startswith("#")):
        text = "\n".join(_element(track, end) for track in some)
        elements.append(text if is_around else _enlarge(text, lens, end))
    return NOT_IN_XML.sub(" ", "\n".join([start, *elements, "</svg>\n"]))


def _write_opening_tag(pages: Pages, step: int) -> str:
    page = pages.page(step)
    title = page.title if pages.options.title else ""
    caption = page.caption if pages.options.caption else ""
    label = join_sentences([": ".join(filter(None, (title, caption))), pages.describe_state(step)])
    width = pages.options.width or pages.width
    height = pages.height * width / pages.width
    view_box = f"0 0 {fixed(pages.width)} {fixed(pages.height)}"
    # Without the language, Chinese punctuation can come from a Japanese font.
    language = "zh-CN" if pages.language == "zh" else "en"
    return (
        '<svg xmlns="http://www.w3.org/2000/svg"'
        f' viewBox="{view_box}" width="{fixed(width)}" height="{fixed(height)}" role="img"'
        f' aria-label="{escape(label)}" font-family="{FONT}" {ROUND}'
        f' xml:lang="{language}" xml:space="preserve">'
    )


def _record_zoom(shots: Iterator[tuple[Shot, Zoom]], lens: Track) -> Iterator[Shot]:
    """Yield the shots, and add their zoom to a track, as a circle with the scale as its radius."""
    tick = 0
    for (marks, ticks), (x, y, scale) in shots:
        lens.add(
            Mark(id="#zoom", kind="circle", x=x, y=y, numbers=(scale,), style=Style()),
            tick,
            tick + ticks,
        )
        tick += ticks
        yield Shot(tuple(_drawable(marks)), ticks)


def _enlarge(elements: str, lens: Track, end: int) -> str:
    if all((mark.x, mark.y, *mark.numbers) == NO_ZOOM for _, mark in lens.keys):
        return elements
    for attribute, name in _TRANSFORMS.items():
        value = attribute.text(lens.keys[-1].mark)
        elements = f'<g transform="{name}({value})">{_motion(lens, attribute, end)}{elements}</g>'
    return elements


def _drawable(marks: tuple[Mark, ...]) -> Iterator[Mark]:
    """Leave out empty arcs, and turn the arcs that cannot be a dash into paths."""
    for mark in marks:
        if mark.kind != "arc":
            yield mark
        elif outline_of(mark).d:
            yield _as_path(mark) if mark.style.dashes or mark.style.fill != "none" else mark


def _as_path(arc: Mark) -> Mark:
    return arc._replace(kind="path", numbers=(), style=arc.style._replace(d=outline_of(arc).d))


def _element(track: Track, end: int) -> str:
    """Return the element of a track. Its attributes are those of its last picture."""
    mark = track.keys[-1].mark
    if mark.kind == "arc" and all(each.numbers == mark.numbers for _, each in track.keys):
        mark = _as_path(mark)  # editors and slide programs do not know `pathLength`
    tag, attributes, inside = _parts(mark)
    for attribute in (_PLACE, _OPACITY, *_SIZES.get(mark.kind, ())):
        value = attribute.text(mark)
        if attribute is _PLACE:
            attributes += "" if value == "0 0" else f' transform="translate({value})"'
        elif attribute is not _OPACITY or value != "1":
            attributes += f' {attribute.name}="{value}"'
        inside += _motion(track, attribute, end)
    if track.spans[-1].end < end:
        attributes += ' display="none"'
    inside += _presence(track, end)
    return f"<{tag}{attributes}>{inside}</{tag}>" if inside else f"<{tag}{attributes}/>"


def _parts(mark: Mark) -> tuple[str, str, str]:
    """Return the tag of a mark's element, the attributes that never change, and its content."""
    style = mark.style
    # Round caps would close the gaps of a thick dashed line.
    look = f" {paint(style)}" + (' stroke-linecap="butt"' if style.dashes else "")
    match mark.kind:
        case "text":
            return _text(style)
        case "icon":
            return "g", "", icon_path(mark._replace(x=0, y=0))
        case "circle":
            return "circle", look, ""
        case "rect":
            return "rect", look + (f' rx="{fixed(style.size)}"' if style.size else ""), ""
        case "arc":
            circle = arc_path(mark.numbers[0], 1)
            return "path", f'{look} d="{circle}" pathLength="100" stroke-dasharray="100 101"', ""
        case "path":
            return "path", f'{look} d="{escape(style.d)}"', ""
    return "path", look, ""


def _text(style: Style) -> tuple[str, str, str]:
    font = f' font-size="{fixed(style.size)}" fill="{style.fill}"'
    font += "" if style.anchor == "start" else f' text-anchor="{style.anchor}"'
    words = "".join(
        escape(text) if weight == 400 else f'<tspan font-weight="{weight}">{escape(text)}</tspan>'
        for text, weight in style.runs
    )
    title = f"<title>{escape(style.tooltip)}</title>" if style.tooltip else ""
    if style.stroke == "none":
        return ("g", font, f"{title}<text>{words}</text>") if title else ("text", font, words)
    # A program that does not know `paint-order` would draw the halo over the letters.
    halo = f'<text stroke="{style.stroke}" stroke-width="{fixed(style.width)}">{words}</text>'
    return "g", font, f"{title}{halo}<text>{words}</text>"


def _motion(track: Track, attribute: _Attribute, end: int) -> str:
    values = [attribute.numbers(mark) for _, mark in track.keys]
    if len(set(values)) == 1:
        return ""
    ticks = [tick for tick, _ in track.keys]
    kept = corners(ticks, values, attribute.tolerance)
    points = {ticks[at]: attribute.text(track.keys[at].mark) for at in kept}
    # SMIL needs a value at the start and at the end of the loop.
    points = {0: points[ticks[0]]} | points | {end: points[ticks[-1]]}
    transform = _TRANSFORMS.get(attribute)
    tag = f'animateTransform type="{transform}"' if transform else "animate"
    return _animation(f'{tag} attributeName="{attribute.name}"', points, end)


def _presence(track: Track, end: int) -> str:
    points = {0: "none"}
    for appears, disappears in track.spans:
        points |= {appears: "inline", disappears: "none"}
    points.pop(end, None)
    return _animation('animate attributeName="display" calcMode="discrete"', points, end)


def _animation(opening: str, points: dict[int, str], end: int) -> str:
    if len(set(points.values())) == 1:
        return ""
    times = ";".join(f"{tick / end:.5f}".rstrip("0").rstrip(".") for tick in points)
    return (
        f'<{opening} dur="{fixed(end / PER_SECOND)}s" repeatCount="indefinite"'
        f' values="{";".join(points.values())}" keyTimes="{times}"/>'
    )
