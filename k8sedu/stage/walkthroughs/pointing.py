"""Point at what a sentence is about: show its step, dim all but its focus, and draw its notes."""

import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from k8sedu.language import Words
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.masks import dim_around
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.walkthroughs.names import Picture, collect_ids
from k8sedu.stage.walkthroughs.notes import (
    Neighbors,
    Placements,
    describe_note,
    draw_notes,
    make_note_id,
)
from k8sedu.stage.walkthroughs.own_step import label_step, uncover_step
from k8sedu.stage.walkthroughs.shots import Shot

HIGHLIGHTED = Words("Highlighted", "突出显示")


def point_at(
    scene: Scene, shot: Shot, parts: Parts, neighbors: Neighbors
) -> tuple[Scene, Placements]:
    """Return a scene with the focus and the notes of a shot. Its layout must be final. Its viewport
    widens if a note has no room in it.
    """
    time_us = shot.place.time_us
    original = Picture(scene, parts, time_us)
    notes = [*shot.notes, *label_step(original, shot)]
    scene = uncover_step(original, shot)
    picture = original if scene is original.scene else Picture(scene, parts, time_us)
    if shot.focus:
        scene = _apply_focus(picture, shot)
    if not notes:
        return scene, Placements()
    shapes, view, placements = draw_notes(picture, notes, neighbors)
    fills_paper = scene.viewport is None and view == Box(0, 0, scene.width, scene.height)
    scene = replace(
        scene,
        shapes=(*scene.shapes, *shapes),
        viewport=None if fills_paper else view,
        description=(*(scene.description or _list_labels(picture)), *map(describe_note, notes)),
    )
    return scene, placements


def point_ahead(scene: Scene, shot: Shot, parts: Parts, goal: Scene) -> Scene:
    """Return a scene on the way to a sentence. Kept notes already have their places in that
    sentence's scene, so they stand still while the picture moves.
    """
    picture = Picture(scene, parts, shot.place.time_us)
    if shot.focus:
        scene = _apply_focus(picture, shot)
    if not shot.notes:
        return scene
    id_prefixes = tuple(f"{make_note_id(note)}/" for note in shot.notes)
    note_shapes = [shape for shape in goal.shapes if shape.id.startswith(id_prefixes)]
    rows = scene.description or _list_labels(picture)
    return replace(
        scene,
        shapes=(*scene.shapes, *note_shapes),
        viewport=goal.viewport,
        description=(*rows, *map(describe_note, shot.notes)),
    )


def _list_labels(picture: Picture) -> list[StateRow]:
    """Return the labels as a row. A screen reader gets them only while there is no description, so
    a description that gains its first row must repeat them.
    """
    facts = tuple(Fact(label.text) for label in picture.labels if label.text)
    return [StateRow(Words("Labels", "图中文字"), facts)] if facts else []


def _apply_focus(picture: Picture, shot: Shot) -> Scene:
    """Dim all but the shot's focus, and add that focus to the description."""
    # The patterns of the ids that stay bright.
    patterns: list[str] = []
    texts: list[str | Words | None] = []
    link_ends: Counter[str] = Counter()
    for name in shot.highlighted:
        things = picture.find_things(name)
        patterns += [thing.ids for thing in things]
        texts += [thing.name for thing in things]
        for label in picture.find_again(name):
            marks = picture.list_companions(label)
            if box := picture.find_box(label):
                marks += picture.list_contents(box)
                link_ends.update(mark.shape.id for mark in picture.list_links(box))
            patterns += [f"{re.escape(shape_id)}$" for shape_id in sorted(collect_ids(marks))]
            if not things:
                texts.append(label.text or label.shape.label)
    # A line between two highlighted boxes is highlighted, too.
    patterns += [f"{re.escape(shape_id)}$" for shape_id, ends in link_ends.items() if ends > 1]
    parts = shot.visible.intersection(shot.focus)
    scene = add_row(picture.scene, HIGHLIGHTED, texts)
    # If this layout omits all that is in focus, as a phone's may, nothing is dimmed.
    return dim_around(scene, picture.parts, parts, patterns) if parts or patterns else scene


def add_row(scene: Scene, subject: Words, texts: Iterable[str | Words | None]) -> Scene:
    """Add a row to the description. A picture without one gets none (see `_list_labels`)."""
    facts = tuple(Fact(text) for text in dict.fromkeys(texts) if text)
    if not facts or not scene.description:
        return scene
    return replace(scene, description=(*scene.description, StateRow(subject, facts)))
