"""Draw a scene as an SVG still, for pages and printouts without a player.

The output is deterministic: the same scene gives the same bytes on every machine, so a diff shows
changed figures. `drawing` draws the shapes, and `export` writes other formats.
"""

import math
from collections.abc import Sequence
from html import escape

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.rendering.alternatives import (
    describe_scene,
    escape_alternative,
    join_sentences,
    mark_chinese,
)
from k8sedu.stage.rendering.card import GAP, card_of, full_width
from k8sedu.stage.rendering.drawing import shapes_to_svg, write_runs
from k8sedu.stage.rendering.marks import Mark, Pen, make_runs
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.scenes.emphasis import balance_markers, split_spans, strip_emphasis
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.scene import Scene, SceneError
from k8sedu.stage.scenes.text_metrics import BOLD, measure_span, widest, wrap
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.scenes.zoom import zoom_of

FONT = (
    "system-ui, -apple-system, Segoe UI, Roboto, Noto Sans, Noto Sans SC, PingFang SC, Microsoft"
    " YaHei, sans-serif"
)
MARGIN = 28.0
HEADER = 52.0
TITLE_SIZE = 17
LINE_OF_TITLE = 22.0
LINE_OF_CAPTION = 20.0
_CAPTION_PADDING = 32
"""How much narrower the lines of a caption are than the width given to `_wrap_caption`."""


def still(
    scene: Scene,
    time_us: float = 0,
    *,
    title: str | Words = "",
    theme: Theme = "light",
    language: str | None = None,
    selected: str | None = None,
    margin: float = MARGIN,
) -> str:
    """Return one instant as a complete SVG, with title, caption, stage, card, and the details of
    the selected shape. `margin` is the empty paper to the left and to the right.

    >>> from k8sedu.stage.scenes.shapes import Circle
    >>> picture = still(Scene(shapes=(Circle("node/n1", 100, 100, 34, fill="term-1"),)))
    >>> picture == still(Scene(shapes=(Circle("node/n1", 100, 100, 34, fill="term-1"),)))
    True
    """
    pen = Pen(time_us, theme, language)
    inner_width = full_width(scene)
    caption = _wrap_caption(scene, pen, inner_width + _CAPTION_PADDING, 14)
    name = text_at(scene.title or title, time_us, language)
    headline = wrap(name, inner_width / BOLD, TITLE_SIZE)
    header_height = 20 + LINE_OF_TITLE * len(headline) if name or scene.subtitle else 8.0
    top = header_height + LINE_OF_CAPTION * len(caption) + GAP
    width = 2 * margin + inner_width
    height = top + scene.height + 16
    side_note = beside_title(scene, pen) if name or scene.subtitle else ""
    parts = [_draw_header(pen, headline, side_note, width, margin)]
    for row, line in enumerate(balance_markers(caption)):
        baseline = header_height + 16 + LINE_OF_CAPTION * row
        parts.append(_draw_caption_line(line, margin, baseline, 14))
    transform = f"translate({format_svg_number(margin)},{format_svg_number(top)})"
    parts.append(f'<g transform="{transform}">{_draw_stage(scene, pen)}</g>')
    if scene.card_width:
        parts.append(_draw_card(scene, pen, (margin, top), selected))
    label = name or strip_emphasis(pen.resolve_text(scene.caption))
    if scene.description:
        label = describe_scene(scene, time_us, title=title, language=language)
    return _write_document(parts, width, height, pen, label)


def bare_still(scene: Scene, time_us: float, *, label: str, theme: Theme) -> str:
    """Return only the shapes of a scene, for a slide that has words of its own."""
    pen = Pen(time_us, theme, None)
    shapes = f'<g transform="translate(2,2)">{_draw_stage(scene, pen)}</g>'
    label = join_sentences([label, pen.resolve_text(join_rows(scene.description))])
    return _write_document([shapes], scene.width + 4, scene.height + 4, pen, label)


def _draw_stage(scene: Scene, pen: Pen) -> str:
    shapes = shapes_to_svg(scene.shapes, pen)
    if scene.viewport is None:
        return shapes
    x, y, scale = zoom_of(scene)
    transform = f"translate({format_svg_number(x)},{format_svg_number(y)}) scale({scale:.4g})"
    return f'<g transform="{transform}">{shapes}</g>'


def film_strip(
    document: Document,
    steps: Sequence[int],
    *,
    columns: int = 3,
    theme: Theme = "light",
    language: str | None = None,
) -> str:
    """Return several steps of a film side by side, each with its time above and its caption
    below, for pages without animation.

    Raises:
        SceneError: the film does not have one of the steps.
    """
    frames = [_require_frame(document, step) for step in steps]
    cell = Cell(frames[0].scene, columns)
    language = language or document.language
    caption_width = cell.width + _CAPTION_PADDING
    captions = [
        _wrap_caption(frame.scene, Pen(frame.time_us, theme, language), caption_width, 13)
        for frame in frames
    ]
    cell_height = cell.stage_height + 34 + 20 * max(map(len, captions))
    parts = []
    for index, (frame, caption) in enumerate(zip(frames, captions, strict=True)):
        row, column = divmod(index, columns)
        x = MARGIN + column * (cell.width + 2 * GAP)
        y = HEADER + row * (cell_height + GAP)
        transform = f"translate({format_svg_number(x)},{format_svg_number(y)})"
        picture = _draw_cell(document, frame, caption, Pen(frame.time_us, theme, language), cell)
        parts.append(f'<g transform="{transform}">{picture}</g>')
    rows = math.ceil(len(frames) / columns)
    pen = Pen(0, theme, language)
    width = 2 * MARGIN + columns * cell.width + (columns - 1) * 2 * GAP
    name = text_at(document.title, 0, language)
    side_note = text_at(frames[0].scene.subtitle, 0, language)
    header = _draw_header(pen, [name], side_note, width, MARGIN)
    descriptions = (
        describe_scene(frame.scene, frame.time_us, language=language) for frame in frames
    )
    label = join_sentences([name, *descriptions])
    return _write_document([header, *parts], width, HEADER + rows * (cell_height + GAP), pen, label)


class Cell:
    """The size of one picture in a film strip."""

    def __init__(self, scene: Scene, columns: int) -> None:
        """Scale the stage down, but keep its 12 px text at 9 px or more."""
        column_width = (904 - (columns - 1) * 2 * GAP) / columns  # 904: a stage with its card
        self.scale = max(0.75, min(1.0, column_width / scene.width))
        self.width = scene.width * self.scale
        self.stage_height = scene.height * self.scale


def _draw_cell(document: Document, frame: Frame, caption: list[str], pen: Pen, cell: Cell) -> str:
    time_label = (
        f"{milliseconds(frame.time_us)} ms"
        if document.pace == "time"
        else str(document.frames.index(frame))
    )
    lines = "".join(
        _draw_caption_line(line, 0, cell.stage_height + 42 + 20 * row, 13)
        for row, line in enumerate(balance_markers(caption))
    )
    heading = f'<text x="0" y="14" fill="{pen.colour("muted")}">{time_label}</text>'
    size = (
        f'width="{format_svg_number(cell.width)}" height="{format_svg_number(cell.stage_height)}"'
    )
    border = f'<rect y="22" {size} rx="8" fill="none" stroke="{pen.colour("line")}"/>'
    transform = f"translate(0,22) scale({format_svg_number(cell.scale)})"
    return f'{heading}{border}<g transform="{transform}">{_draw_stage(frame.scene, pen)}</g>{lines}'


def milliseconds(time_us: float) -> str:
    r"""Format a time in milliseconds with thin spaces between groups of three digits, and with a
    decimal only below ten.

    >>> milliseconds(1_284_000), milliseconds(2_500), milliseconds(0)
    ('1\u202f284', '2.5', '0')
    """
    if time_us < 10_000:
        return format_svg_number(round(time_us / 1_000, 1))
    return f"{time_us / 1_000:,.0f}".replace(",", "\u202f")


def _format_clock(time_us: float) -> str:
    if time_us < 10_000_000:
        return f"{milliseconds(time_us)} ms"
    return f"{time_us / 1e6:.3f}".rstrip("0").rstrip(".") + " s"


def _write_document(parts: list[str], width: float, height: float, pen: Pen, name: str) -> str:
    view_box = f"0 0 {format_svg_number(width)} {format_svg_number(height)}"
    size = f'width="{format_svg_number(width)}" height="{format_svg_number(height)}"'
    opening_tag = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="{view_box}" {size} role="img"'
        f' aria-label="{escape_alternative(name)}"{mark_chinese(name)}'
        f' font-family="{FONT}" font-size="13" fill="{pen.colour("ink")}">'
    )
    background = f'<rect {size} fill="{pen.colour("paper")}"/>'
    return "\n".join([opening_tag, background, *filter(None, parts), "</svg>\n"])


def beside_title(scene: Scene, pen: Pen) -> str:
    """Return the text to the right of the title. It has the time, unless the picture has a
    headline, an axis or named steps.
    """
    omits_time = scene.title or scene.axis or scene.stages
    time = _format_clock(pen.time_us) if pen.time_us and not omits_time else ""
    return " · ".join(filter(None, (text_at(scene.subtitle, pen.time_us, pen.language), time)))


def _draw_header(pen: Pen, headline: list[str], side_note: str, width: float, margin: float) -> str:
    font = f'font-size="{TITLE_SIZE}" font-weight="600"'
    parts: list[str] = []
    for row, line in enumerate(headline):
        if line:
            y = 36 + LINE_OF_TITLE * row
            position = f'x="{format_svg_number(margin)}" y="{format_svg_number(y)}"'
            parts.append(f"<text {position} {font}>{escape(line)}</text>")
    free_width = width - 2 * margin - GAP - widest(headline[0], TITLE_SIZE, weight=600)
    if side_note and widest(side_note) <= free_width:
        parts.append(
            f'<text x="{format_svg_number(width - margin)}" y="36" text-anchor="end"'
            f' fill="{pen.colour("muted")}">{escape(side_note)}</text>'
        )
    return "".join(parts)


def _draw_card(scene: Scene, pen: Pen, origin: tuple[float, float], selected: str | None) -> str:
    frame, rule, texts = card_of(scene, pen, origin, selected)
    x, y, width, height = map(format_svg_number, (frame.x, frame.y, *frame.numbers))
    style = f'rx="{format_svg_number(frame.style.size)}" fill="{frame.style.fill}" stroke="{frame.style.stroke}"'
    border = f'<rect x="{x}" y="{y}" width="{width}" height="{height}" {style}/>'
    parts = [border, f'<g transform="translate({x},{y})">{shapes_to_svg(scene.card, pen)}</g>']
    if rule:
        _, _, length, _ = rule.numbers
        d = f"M{format_svg_number(rule.x)},{format_svg_number(rule.y)}h{format_svg_number(length)}"
        parts.append(f'<path d="{d}" stroke="{rule.style.stroke}"/>')
    return "".join([*parts, *(_draw_detail(text, pen) for text in texts)])


def _draw_detail(mark: Mark, pen: Pen) -> str:
    """Return a text of the card. It inherits its size, and the color of ink, from the page."""
    attributes = "" if mark.style.fill == pen.colour("ink") else f' fill="{mark.style.fill}"'
    if mark.style.anchor == "end":
        attributes += ' text-anchor="end" font-variant-numeric="tabular-nums"'
    position = f'x="{format_svg_number(mark.x)}" y="{format_svg_number(mark.y)}"'
    return f"<text {position}{attributes}>{escape(mark.text)}</text>"


def _wrap_caption(scene: Scene, pen: Pen, width: float, size: float) -> list[str]:
    text = text_at(scene.caption, pen.time_us, pen.language)
    max_width = width - _CAPTION_PADDING
    lines = wrap(text, max_width, size) if text else []
    # Bold letters are wider than `wrap` assumes. The margin usually has room for the difference.
    if any(_line_width(line, size) > max_width + MARGIN for line in balance_markers(lines)):
        return wrap(text, max_width / BOLD, size)
    return lines


def _line_width(line: str, size: float) -> float:
    return sum(
        measure_span(span._replace(text=letter), size)
        * (BOLD if span.is_bold and letter.isascii() else 1)
        for span in split_spans(line)
        for letter in span.text
    )


def _draw_caption_line(text: str, x: float, y: float, size: float) -> str:
    return (
        f'<text x="{format_svg_number(x)}" y="{format_svg_number(y)}" font-size="{format_svg_number(size)}"'
        f' xml:space="preserve">{write_runs(make_runs(text))}</text>'
    )


def _require_frame(document: Document, step: int) -> Frame:
    if not 0 <= step < len(document.frames):
        raise SceneError(
            f"step {step} is not in the animation, expected 0 to {len(document.frames) - 1}"
        )
    return document.frames[step]
