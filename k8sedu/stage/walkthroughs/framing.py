"""Choose what a walkthrough has in view: its period of time, and its area of the paper."""

import math
from collections.abc import Sequence

from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Period
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.zoom import MAX_ZOOM_SCALE
from k8sedu.stage.walkthroughs.places import Place

AXIS_TAIL_SHARE = 0.15
"""How far the time axis runs on after the last sentence, as a share of the time before it."""
MAX_ZOOM_RATIO = 1.3
"""How much larger the picture may be in one sentence than in another."""


def choose_period(
    film: Document, places: Sequence[Place], *, start_us: int | None, end_us: int | None
) -> Period:
    """Return the one time axis of all sentences. The author may have set either end."""
    last_us = places[-1].time_us
    if start_us is None:
        start_us = _choose_start(film, places[0], last_us)
    if end_us is not None:
        return start_us, end_us
    if last_us == start_us and (default_axis := film.frames[places[0].frame].scene.axis):
        return start_us, default_axis.end_us
    return start_us, last_us + math.ceil(AXIS_TAIL_SHARE * (last_us - start_us))


def _choose_start(film: Document, first: Place, last_us: int) -> int:
    """Return the animation's start or, for a late first sentence, the start of its frame's axis."""
    start_us = film.time_of(0)
    if first.time_us - start_us <= AXIS_TAIL_SHARE * (last_us - start_us):
        return start_us
    default_axis = film.frames[first.frame].scene.axis
    return default_axis.start_us if default_axis else start_us


def limit_zoom(scenes: Sequence[Scene], areas: Sequence[Box]) -> list[Box]:
    """Widen the closest views, so that a part which comes and goes does not halve the others."""
    pairs = list(zip(scenes, areas, strict=True))
    min_scale = min(min(scene.width / area.w, scene.height / area.h) for scene, area in pairs)
    max_scale = min(MAX_ZOOM_RATIO * max(min_scale, 1), MAX_ZOOM_SCALE)
    return [_widen_area(area, round(scene.width / max_scale)) for scene, area in pairs]


def _widen_area(area: Box, width: float) -> Box:
    return area if area.w >= width else area._replace(x=round(area.middle - width / 2), w=width)
