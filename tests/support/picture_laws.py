"""The laws of every picture, whatever it shows: it is legible, whole, and not mostly empty.

`broken` checks a film in all its forms. What a picture says about its run is checked beside each
view, with `said`.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations, groupby

from matplotlib.axes import Axes
from matplotlib.text import Text

from k8sedu.language import Words
from k8sedu.stage import Scene
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import SMALLEST, WIDTH
from k8sedu.stage.scenes.axis import CURTAIN
from k8sedu.stage.scenes.motion import number_at, text_at
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Arc, Circle, Group, Icon, Label, Line, Rect, Shape, Token
from support.legibility import Box, Eye, faults, letters

LONGEST = 66
"""Letters of a caption on one line of a slide."""
GRID = 6
FILLED = 0.5
"""The share of the cells of a GRID × GRID stage that the fullest frame must use."""


def broken(document: Document, *, most: int | None = None, lines: int = 1) -> list[str]:
    """Return each broken law of a film once. With `most`, only that many frames of each form are
    checked, spread evenly. A slide's caption may take this many `lines`.
    """
    found = [*_of_form("page", document.frames, most)]
    if document.phone:
        found += _of_form("phone", document.phone, most)
    if document.lecture:
        found += _of_form("slide", document.lecture.frames, None)
        found += _of_slide(document.lecture.frames, lines)
    return list(dict.fromkeys(found))


def said(frame: Frame, language: str = "en") -> dict[str, str]:
    """Return the texts that the reader sees in a frame, by the id of their shape."""
    eye = Eye(frame.time_us, "light", language)
    shapes = (*frame.scene.shapes, *frame.scene.card)
    return {line.shape.id: line.text for line in letters(shapes, eye)}


def shown(frame: Frame) -> dict[str, Shape]:
    """Return the shapes of a frame that are not transparent at its time, by id."""
    return {shape.id: shape for shape, _ in _placed(frame.scene.shapes, frame.time_us)}


def _of_form(form: str, frames: Sequence[Frame], most: int | None) -> Iterator[str]:
    stride = 1 if most is None else -(-len(frames) // most)
    checked = [frames[number] for number in range(len(frames) - 1, -1, -stride)]
    for frame in checked:
        frame.scene.check()
        for eye in (Eye(frame.time_us, "light", "en"), Eye(frame.time_us, "dark", "zh")):
            for fault in (*faults(frame.scene, eye), *_unfinished(frame.scene, eye)):
                yield f"{form}: {fault}"
    filled = max(_filled(frame) for frame in checked)
    if filled < FILLED:
        yield f"{form}: the stage is mostly empty, only {filled:.0%} of it is used"


def _of_slide(frames: Sequence[Frame], lines: int) -> Iterator[str]:
    stops = [caption for caption, _ in groupby(frame.scene.caption for frame in frames)]
    for caption in stops:
        if len(text_at(caption, 0, "en").replace("**", "")) > lines * LONGEST:
            yield f"slide: the caption {text_at(caption, 0, 'en')!r} is too long"
    for frame in frames:
        for line in letters(frame.scene.shapes, Eye(frame.time_us, "light", "en")):
            if line.size * WIDTH / frame.scene.width < SMALLEST:
                yield f"slide: {line.shape.id} is too small for the last row"


def _unfinished(scene: Scene, eye: Eye) -> Iterator[str]:
    """Yield texts that are empty, that are a template, or that the playhead cuts."""
    for shape in walk((*scene.shapes, *scene.card)):
        text = shape.text if isinstance(shape, Label) else None
        is_lost = isinstance(text, Words) and any(text) and not all(text)
        if is_lost or (text is not None and text_at(text, eye.time_us, eye.language) == "…"):
            yield f"{shape.id}: the text is empty"
    for name, words in (("caption", scene.caption), ("title", scene.title)):
        text = text_at(words, eye.time_us, eye.language)
        if text.count("**") % 2 or "****" in text or "{}" in text or (words and not text.strip()):
            yield f"the {name} {text!r} is incomplete"
    if scene.axis is not None:
        axis, now = scene.axis, scene.axis.x(eye.time_us)
        curtain = Box(now, axis.top, axis.right, axis.bottom)
        below = tuple(shape for shape in scene.shapes if shape.layer < CURTAIN)
        for line in letters(below, eye):
            if line.box.meets(curtain) and line.box.left < now:
                yield f"{line.shape.id} {line.text!r}: the playhead cuts it"


def _filled(frame: Frame) -> float:
    """Return the share of the stage's cells that have something in them. An area that is larger
    than a quarter of the stage is a ground, unless it is the box of a thing in a group.
    """
    scene, cells = frame.scene, set()
    wide, high = scene.width / GRID, scene.height / GRID
    for shape, box in _placed(scene.shapes, frame.time_us):
        if box is None or shape.id == "axis/ahead":
            continue
        is_large = (box.right - box.left) * (box.bottom - box.top) > scene.width * scene.height / 4
        if is_large and not shape.id.endswith("/box"):
            continue
        columns = range(max(int(box.left // wide), 0), min(int(box.right // wide) + 1, GRID))
        rows = range(max(int(box.top // high), 0), min(int(box.bottom // high) + 1, GRID))
        cells |= {(column, row) for column in columns for row in rows}
    return len(cells) / GRID**2


def _placed(
    shapes: tuple[Shape, ...], time_us: int, x: float = 0, y: float = 0
) -> Iterator[tuple[Shape, Box | None]]:
    """Yield each shape that is not transparent, with its box on the paper if that is known."""
    for shape in shapes:
        if number_at(shape.opacity, time_us) == 0:
            continue
        box = _box(shape, time_us)
        yield shape, box and box.moved(x, y)
        if isinstance(shape, Group):
            left, top = number_at(shape.x, time_us), number_at(shape.y, time_us)
            yield from _placed(shape.shapes, time_us, x + left, y + top)


def _box(shape: Shape, time_us: int) -> Box | None:
    def at(*names: str) -> list[float]:
        return [number_at(getattr(shape, name), time_us) for name in names]

    if isinstance(shape, Rect):
        x, y, w, h = at("x", "y", "w", "h")
        return Box(x, y, x + w, y + h)
    if isinstance(shape, Line):
        x1, y1, x2, y2 = at("x1", "y1", "x2", "y2")
        return Box(min(x1, x2), min(y1, y2), max(x1, x2), max(y1, y2))
    if isinstance(shape, Circle | Arc | Token):
        x, y, r = at("x", "y", "r")
        return Box(x - r, y - r, x + r, y + r)
    if isinstance(shape, Icon):
        x, y = at("x", "y")
        return Box(x, y, x, y)
    if isinstance(shape, Label):
        return next((line.box for line in letters((shape,), Eye(time_us, "light", "en"))), None)
    return None


def illegible_in_chart(ax: Axes) -> Iterator[str]:
    """Yield the texts of a chart that overlap or leave the figure."""
    texts = [text for axes in ax.figure.axes for text in (*axes.texts, axes._left_title)]
    boxes = [
        (text.get_text(), Text.get_window_extent(text).padded(-2))
        for text in texts
        if text.get_visible() and text.get_text().strip()
    ]
    paper = ax.figure.bbox
    for words, box in boxes:
        if box.x0 < paper.x0 or box.x1 > paper.x1 or box.y1 > paper.y1:
            yield f"{words!r} is cut"
    for (one, first), (other, second) in combinations(boxes, 2):
        if first.overlaps(second):
            yield f"{one!r} lies on {other!r}"
