"""One step as an SVG, or the animation as an SVG that plays without scripts.

The animation uses SMIL, which browsers also play in an `<img>`. A program without SMIL shows the
last step.

Time is counted in *ticks*. A *shot* is a picture that lasts some ticks, and consists of *marks*,
the drawing primitives. A *track* follows one mark through the shots, and becomes one SVG element.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from html import escape
from itertools import groupby
from typing import NamedTuple

from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.playback import Playback, Shot
from k8sedu.stage.export.tracks import Track, corners, tracks_of
from k8sedu.stage.rendering.alternatives import NOT_IN_XML, join_sentences
from k8sedu.stage.rendering.drawing import ROUND, icon_path, line_path, paint, write_runs
from k8sedu.stage.rendering.marks import Mark, Style, outline_of
from k8sedu.stage.rendering.svg import FONT
from k8sedu.stage.scenes.outlines import arc_path, format_svg_number
from k8sedu.stage.scenes.zoom import NO_ZOOM, Zoom

PER_SECOND = 25
"""Ticks per second."""


class _Attribute(NamedTuple):
    """An attribute that can change: its numbers, its text, and the largest invisible error."""

    name: str
    numbers: Callable[[Mark], Sequence[float]]
    text: Callable[[Mark], str]
    tolerance: float = 0.3


def _make_numeric_attribute(
    name: str, read: Callable[[Mark], float], tolerance: float = 0.3
) -> _Attribute:
    return _Attribute(
        name,
        lambda mark: (read(mark),),
        lambda mark: format_svg_number(max(read(mark), 0)),
        tolerance,
    )


_POSITION = _Attribute(
    "transform",
    lambda mark: (mark.x, mark.y),
    lambda mark: f"{format_svg_number(mark.x)} {format_svg_number(mark.y)}",
)
_SCALE = _Attribute(
    "transform", lambda mark: mark.numbers, lambda mark: f"{mark.numbers[0]:.4g}", 0.001
)
_TRANSFORMS = {_SCALE: "scale", _POSITION: "translate"}
_OPACITY = _make_numeric_attribute("opacity", lambda mark: mark.opacity, 0.03)
# `Mark.numbers` holds a circle's radius, a rectangle's width and height, or an arc's radius and its
# share of a full circle.
_SIZES = {
    "circle": (_make_numeric_attribute("r", lambda mark: mark.numbers[0]),),
    "rect": (
        _make_numeric_attribute("width", lambda mark: mark.numbers[0]),
        _make_numeric_attribute("height", lambda mark: mark.numbers[1]),
    ),
    "line": (_Attribute("d", lambda mark: mark.numbers, line_path),),
    # The flags of an arc cannot be interpolated, so it is one dash on a full circle.
    "arc": (
        _make_numeric_attribute("stroke-dashoffset", lambda mark: 100 - 100 * mark.numbers[1]),
    ),
}


def write(pages: Pages) -> bytes:
    """Return the chosen step, or the animation if there are several steps."""
    if len(pages) == 1:
        text = still(pages, pages.first)
    else:
        text = _write_document(pages, Playback(pages).plain_shots(PER_SECOND), pages.last)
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
    return _write_document(
        pages, iter([(Shot(pages.plain_marks(step), 1), pages.zoom_at(step))]), step
    )


def _write_document(pages: Pages, shots: Iterator[tuple[Shot, Zoom]], step: int) -> str:
    zoom_track = Track()
    tracks = tracks_of(_record_zoom(shots, zoom_track))
    end_tick = max(track.spans[-1].end for track in tracks)
    opening_tag = _write_opening_tag(pages, step)
    elements = []
    # The paper, the title and the caption have ids that start with "#". They are not zoomed.
    for is_outside_picture, group in groupby(
        tracks, lambda track: track.keys[0].mark.id.startswith("#")
    ):
        text = "\n".join(_write_element(track, end_tick) for track in group)
        elements.append(text if is_outside_picture else _apply_zoom(text, zoom_track, end_tick))
    return NOT_IN_XML.sub(" ", "\n".join([opening_tag, *elements, "</svg>\n"]))


def _write_opening_tag(pages: Pages, step: int) -> str:
    page = pages.page(step)
    title = page.title if pages.options.title else ""
    caption = page.caption if pages.options.caption else ""
    label = join_sentences([": ".join(filter(None, (title, caption))), pages.describe_state(step)])
    width = pages.options.width or pages.width
    height = pages.height * width / pages.width
    view_box = f"0 0 {format_svg_number(pages.width)} {format_svg_number(pages.height)}"
    # Without the language, Chinese punctuation can come from a Japanese font.
    language = "zh-CN" if pages.language == "zh" else "en"
    return (
        '<svg xmlns="http://www.w3.org/2000/svg"'
        f' viewBox="{view_box}" width="{format_svg_number(width)}" height="{format_svg_number(height)}" role="img"'
        f' aria-label="{escape(label)}" font-family="{FONT}" {ROUND}'
        f' xml:lang="{language}" xml:space="preserve">'
    )


def _record_zoom(shots: Iterator[tuple[Shot, Zoom]], zoom_track: Track) -> Iterator[Shot]:
    """Yield the shots, and add their zoom to a track, as a circle with the scale as its radius."""
    tick = 0
    for (marks, ticks), (x, y, scale) in shots:
        zoom_track.add(
            Mark(id="#zoom", kind="circle", x=x, y=y, numbers=(scale,), style=Style()),
            tick,
            tick + ticks,
        )
        tick += ticks
        yield Shot(tuple(_convert_arcs(marks)), ticks)


def _apply_zoom(elements: str, zoom_track: Track, end_tick: int) -> str:
    if all((mark.x, mark.y, *mark.numbers) == NO_ZOOM for _, mark in zoom_track.keys):
        return elements
    for attribute, name in _TRANSFORMS.items():
        value = attribute.text(zoom_track.keys[-1].mark)
        animation = _animate_attribute(zoom_track, attribute, end_tick)
        elements = f'<g transform="{name}({value})">{animation}{elements}</g>'
    return elements


def _convert_arcs(marks: tuple[Mark, ...]) -> Iterator[Mark]:
    """Leave out empty arcs, and turn the arcs that cannot be a dash into paths."""
    for mark in marks:
        if mark.kind != "arc":
            yield mark
        elif outline_of(mark).d:
            yield _as_path(mark) if mark.style.dashes or mark.style.fill != "none" else mark


def _as_path(arc: Mark) -> Mark:
    return arc._replace(kind="path", numbers=(), style=arc.style._replace(d=outline_of(arc).d))


def _write_element(track: Track, end_tick: int) -> str:
    """Return the element of a track. Its attributes are those of its last picture."""
    mark = track.keys[-1].mark
    if mark.kind == "arc" and all(key_mark.numbers == mark.numbers for _, key_mark in track.keys):
        mark = _as_path(mark)  # editors and slide programs do not know `pathLength`
    tag, attributes, content = _write_static_parts(mark)
    for attribute in (_POSITION, _OPACITY, *_SIZES.get(mark.kind, ())):
        value = attribute.text(mark)
        # SVG's defaults, no translation and full opacity, are left out.
        if attribute is _POSITION:
            attributes += "" if value == "0 0" else f' transform="translate({value})"'
        elif attribute is not _OPACITY or value != "1":
            attributes += f' {attribute.name}="{value}"'
        content += _animate_attribute(track, attribute, end_tick)
    if track.spans[-1].end < end_tick:
        # A program without SMIL must not show what is gone by the last step.
        attributes += ' display="none"'
    content += _animate_visibility(track, end_tick)
    return f"<{tag}{attributes}>{content}</{tag}>" if content else f"<{tag}{attributes}/>"


def _write_static_parts(mark: Mark) -> tuple[str, str, str]:
    """Return the tag of a mark's element, the attributes that never change, and its content."""
    style = mark.style
    # Round caps would close the gaps of a thick dashed line.
    paint_attributes = f" {paint(style)}" + (' stroke-linecap="butt"' if style.dashes else "")
    match mark.kind:
        case "text":
            return _write_text_parts(style)
        case "icon":
            return "g", "", icon_path(mark._replace(x=0, y=0))
        case "circle":
            return "circle", paint_attributes, ""
        case "rect":
            corner_radius = f' rx="{format_svg_number(style.size)}"' if style.size else ""
            return "rect", paint_attributes + corner_radius, ""
        case "arc":
            circle = arc_path(mark.numbers[0], 1)
            return (
                "path",
                f'{paint_attributes} d="{circle}" pathLength="100" stroke-dasharray="100 101"',
                "",
            )
        case "path":
            return "path", f'{paint_attributes} d="{escape(style.d)}"', ""
    # A line, whose `d` can change (see `_SIZES`).
    return "path", paint_attributes, ""


def _write_text_parts(style: Style) -> tuple[str, str, str]:
    font = f' font-size="{format_svg_number(style.size)}" fill="{style.fill}"'
    font += "" if style.anchor == "start" else f' text-anchor="{style.anchor}"'
    content = write_runs(style.runs)
    title = f"<title>{escape(style.tooltip)}</title>" if style.tooltip else ""
    if style.stroke == "none":
        return ("g", font, f"{title}<text>{content}</text>") if title else ("text", font, content)
    # A program that does not know `paint-order` would draw the halo over the letters.
    halo = f'<text stroke="{style.stroke}" stroke-width="{format_svg_number(style.width)}">{content}</text>'
    return "g", font, f"{title}{halo}<text>{content}</text>"


def _animate_attribute(track: Track, attribute: _Attribute, end_tick: int) -> str:
    values = [attribute.numbers(mark) for _, mark in track.keys]
    if len(set(values)) == 1:
        return ""
    ticks = [tick for tick, _ in track.keys]
    corner_indexes = corners(ticks, values, attribute.tolerance)
    points = {ticks[index]: attribute.text(track.keys[index].mark) for index in corner_indexes}
    # SMIL needs a value at the start and at the end of the loop.
    points = {0: points[ticks[0]]} | points | {end_tick: points[ticks[-1]]}
    transform = _TRANSFORMS.get(attribute)
    tag = f'animateTransform type="{transform}"' if transform else "animate"
    return _write_animation(f'{tag} attributeName="{attribute.name}"', points, end_tick)


def _animate_visibility(track: Track, end_tick: int) -> str:
    points = {0: "none"}
    for appears, disappears in track.spans:
        points |= {appears: "inline", disappears: "none"}
    points.pop(end_tick, None)
    return _write_animation('animate attributeName="display" calcMode="discrete"', points, end_tick)


def _write_animation(opening: str, points: dict[int, str], end_tick: int) -> str:
    """Return a looping SMIL element for `points` (tick → value); nothing if all are equal."""
    if len(set(points.values())) == 1:
        return ""
    times = ";".join(f"{tick / end_tick:.5f}".rstrip("0").rstrip(".") for tick in points)
    return (
        f'<{opening} dur="{format_svg_number(end_tick / PER_SECOND)}s" repeatCount="indefinite"'
        f' values="{";".join(points.values())}" keyTimes="{times}"/>'
    )
