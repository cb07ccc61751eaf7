"""How much room an animation or a chart needs on a slide, so that its labels are legible.

A deck arranges its columns before the players start (`columns.js`). So the sizes are read from the
cell's output. A walkthrough has two layouts: a wide one for slides, and a narrow one for phones.

Left out: a narrow layout for other animations, whose steps for a phone are not those of a slide;
images other than matplotlib's, whose letters cannot be measured.
"""

import base64
import json
import math
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.slides.clicks import read_clicks
from k8sedu.slides.legibility import PT_PER_PX, SMALLEST_PT
from k8sedu.stage.animation.document import Document
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.embedding import read_page_part
from k8sedu.stage.rendering.card import full_width
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER, SLIDE
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Label, Shape
from k8sedu.stage.scenes.text_metrics import measure_caption
from k8sedu.stage.scenes.zoom import MAX_ZOOM_SCALE, measure_shapes

NOTE_PREFIX = "pen/"
"""The ids of the shapes that a walkthrough writes on its picture begin with this."""
CHART_SIZE = re.compile(r'viewBox="0 0 ([\d.]+) ([\d.]+)"')
CHART_LETTERS = re.compile(r"scale\(([\d.]+) -\1\)")
"""Matplotlib draws a text at size 100, and scales it by group 1."""


class Size(NamedTuple):
    """A width and a height, in px of a slide."""

    width: int
    height: int


def write_film_sizes(player: str) -> str:
    """Return what `columns.js` must know about the animation in a player's HTML, as JSON."""
    encoded = read_page_part(player)
    if not encoded:
        return ""
    whole = decode(encoded)
    film = whole.lecture or whole
    stops = read_clicks(player).stops
    wide = _list_scenes(film, stops)
    captions = (
        text_at(frame.scene.caption, frame.time_us, whole.language) for frame in film.frames
    )
    sizes: dict[str, object] = {
        "wide": measure_room(wide),
        "zooms": wide[0].viewport is not None,
        "caption_em": max(measure_caption(caption, 1) for caption in captions),
    }
    if whole.is_walkthrough and "phone" in encoded:
        narrow = _list_scenes(decode(encoded["phone"]), stops)
        if all(map(_can_replace, narrow, wide, strict=False)):
            sizes["narrow"] = measure_room(narrow)
    return json.dumps(sizes)


def write_chart_sizes(image: str) -> str:
    """Return the same for the HTML of a chart; nothing for any other image."""
    data = re.search(r"data:image/svg\+xml;base64,([\w+/=]+)", image)
    if not data or "data-sized" in image:
        return ""
    svg = base64.b64decode(data[1]).decode(errors="replace")
    size = CHART_SIZE.search(svg)
    letter = 100 * min(map(float, CHART_LETTERS.findall(svg)), default=0)
    if not (size and letter):
        return ""
    scale = SMALLEST_PT / PT_PER_PX / letter
    return json.dumps({"wide": [math.ceil(scale * float(side)) for side in size.groups()]})


def measure_room(scenes: Iterable[Scene]) -> Size:
    """Return the smallest box in which all labels of these scenes have `SMALLEST_PT`.

    >>> measure_room([SLIDE.scene([Label("name", 50, 50, "n1", size=13)])])
    Size(width=994, height=434)
    """
    width = 0.0
    height = 0.0
    for scene in scenes:
        letter = min((label.size for label in _find_labels(scene.shapes)), default=LETTER)
        scale = SMALLEST_PT / PT_PER_PX / letter
        area = scene.viewport or Box(0, 0, full_width(scene), scene.height)
        width = max(width, scale * area.w, scale * SLIDE.width / MAX_ZOOM_SCALE)
        height = max(height, scale * area.h)
    return Size(math.ceil(width), math.ceil(height))


def _list_scenes(film: Document, stops: Sequence[int]) -> list[Scene]:
    return [film.frames[stop].scene for stop in stops]


def _can_replace(narrow: Scene, wide: Scene) -> bool:
    """A phone's layout may lack the detail that a note points at, and then lacks the note."""
    return _shows_whole_labels(narrow) and _list_notes(wide) <= _list_notes(narrow)


def _shows_whole_labels(scene: Scene) -> bool:
    """A column would cut off a label that is wider than a phone's paper allows."""
    if scene.viewport is None:
        return False
    edges = measure_shapes(shape for shape in scene.shapes if any(_find_labels([shape])))
    left, _, right, _ = edges or (0, 0, 0, 0)
    return left >= 0 and right <= scene.width


def _list_notes(scene: Scene) -> set[str]:
    return {shape.id.split("/")[1] for shape in scene.shapes if shape.id.startswith(NOTE_PREFIX)}


def _find_labels(shapes: Iterable[Shape]) -> Iterator[Label]:
    for shape in shapes:
        if isinstance(shape, Group):
            yield from _find_labels(shape.shapes)
        elif isinstance(shape, Label) and shape.text != "" and shape.opacity != 0:
            yield shape
