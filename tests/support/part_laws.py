"""Laws about the parts of a picture. What a label or an arrow belongs to is read from its place."""

from collections.abc import Iterator

from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.rendering.marks import Mark, Pen, flatten_to_marks
from k8sedu.stage.scenes.masks import Mask
from k8sedu.stage.scenes.outlines import path_points

REACH = 14
"""How far from its object an arrow may end."""
LARGEST_OBJECT = 45_000
"""In px². Anything larger is the ground behind several objects."""
GROUNDS = ("axis/", "ground/", "gap/", "silence/", "cut/", "close-up/", "chosen", "halo")
"""Shadings, curtains and insets, which lie under or over labels without being their object."""


def check_parts(film: Document) -> None:
    """Every shape has a part, and all parts together are the whole picture, in every form."""
    nothing = Mask(film.parts, frozenset())
    everything = Mask(film.parts, film.parts.choose(show=film.parts.names))
    for frame in _sample_frames(film):
        assert not list(
            flatten_to_marks(nothing.apply(frame.scene).shapes, Pen(frame.time_us, "light", "en"))
        )
        assert everything.apply(frame.scene) == frame.scene


def find_orphans(film: Document) -> set[tuple[str, str]]:
    """Return each label or arrow that some choice of parts shows without its object.

    Hiding each part by itself is enough, because any choice is an intersection of these.
    """
    parts = film.parts
    choices = {parts.choose(**{how: name}) for how in ("show", "hide") for name in parts.names}
    masks = [Mask(parts, visible) for visible in choices]
    orphans = set()
    for frame in _sample_frames(film):
        pen = Pen(frame.time_us, "light", "en")
        ties = list(_find_ties(list(flatten_to_marks(frame.scene.shapes, pen))))
        for mask in masks:
            ids = {mark.id for mark in flatten_to_marks(mask.apply(frame.scene).shapes, pen)}
            orphans |= {(own, min(some)) for own, some in ties if own in ids and not some & ids}
    return orphans


def _sample_frames(film: Document) -> Iterator[Frame]:
    for frames in (film.frames, film.phone or (), film.lecture.frames if film.lecture else ()):
        yield from (frame for frame in frames if frame.is_key or frame is frames[-1])


def _find_ties(marks: list[Mark]) -> Iterator[tuple[str, set[str]]]:
    """Yield the id of a label or an arrow, with the marks of which it needs at least one."""
    ids = {mark.id for mark in marks}
    boxes = {mark.id: box for mark in marks if (box := _box_of(mark))}

    def objects_at(x: float, y: float, reach: float) -> set[str]:
        return {
            name
            for name, (left, top, w, h) in boxes.items()
            if left - reach <= x <= left + w + reach and top - reach <= y <= top + h + reach
        }

    for mark in marks:
        ties = [objects_at(mark.x + x, mark.y + y, REACH) for x, y in _arrow_ends(mark, ids)]
        if mark.kind in {"text", "icon"}:
            owner = (
                mark.id.partition("/text")[0] if "/text" in mark.id else mark.id.rpartition("/")[0]
            )
            ties.append(objects_at(mark.x, mark.y, -2))
            ties.append(ids & {owner, f"{owner}/line"} if mark.kind == "text" else set())
        yield from ((mark.id, some) for some in ties if some)


def _box_of(mark: Mark) -> tuple[float, ...] | None:
    if mark.id.startswith(GROUNDS) or mark.style.fill == "none":
        return None
    if mark.kind == "circle":
        (r,) = mark.numbers
        return mark.x - r, mark.y - r, 2 * r, 2 * r
    if mark.kind == "rect" and mark.numbers[0] * mark.numbers[1] < LARGEST_OBJECT:
        return mark.x, mark.y, *mark.numbers
    return None


def _arrow_ends(mark: Mark, ids: set[str]) -> list[tuple[float, ...]]:
    if mark.kind == "line" and mark.style.arrow:
        return [mark.numbers[:2], mark.numbers[2:]]
    has_head = mark.id.startswith("arrow/") or f"{mark.id.removesuffix('/line')}/head" in ids
    points = list(path_points(mark.style.d)) if mark.kind == "path" and has_head else []
    return points[:1] + points[-1:]
