"""Make the step of a sentence visible on a time axis.

A view leaves labels out where they crowd, without knowing which ones the sentences need. And a bar
that begins at the playhead has no width yet.

The *curtain* ("axis/ahead") hides all that lies ahead of the playhead. A *cue* is the line of the
script or the request that caused a step, and a *sign* is a dot or an icon that marks the step.
"""

from collections.abc import Iterator
from dataclasses import replace

from k8sedu.language import as_bilingual
from k8sedu.stage.scenes.footprints import (
    Footprint,
    find_labels_across,
    grow,
    list_footprints,
    overlap,
    rewrite_shapes,
)
from k8sedu.stage.scenes.motion import Ramp, number_at
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.walkthroughs.directions import Note, Target
from k8sedu.stage.walkthroughs.names import Name, Picture, mentions
from k8sedu.stage.walkthroughs.script import Cue
from k8sedu.stage.walkthroughs.shots import Shot

HEAD_START = 12
"""How many px of what begins at the playhead can be seen."""
REACH = 24
"""A label that is further from a step is about something else."""
TEXT_GAP = 2
WIDEST_LABEL = 330


def uncover_step(picture: Picture, shot: Shot) -> Scene:
    """Open the curtain a little, though never up to a later sentence's step, and interrupt the
    playhead where it would strike through a text.
    """
    scene = picture.scene
    axis = scene.axis
    if axis is None:
        return scene
    time_us = shot.place.time_us
    opening_px = min(HEAD_START, axis.x(shot.next_us or axis.end_us) - axis.x(time_us) - 1)
    # A place without facts is a plain time, with no step to uncover.
    if not shot.place.facts or opening_px < 0:
        opening_px = 0
    lines = tuple(shape for shape in scene.shapes if shape.id == "axis/playhead")
    playheads = list_footprints(lines, time_us)
    pieces = [piece for mark in playheads for piece in _cut_playhead(mark, picture)]
    if pieces:
        others = (shape for shape in scene.shapes if shape.id != "axis/playhead")
        scene = replace(scene, shapes=(*others, *pieces))
    if not opening_px:
        return scene
    labels_ahead = find_labels_across(scene.shapes, time_us, (axis.x(time_us), scene.width))
    moving_labels = [
        label for label in labels_ahead if _moves_with_curtain(label.shape, axis.end_us)
    ]
    # These labels follow the curtain's new edge, as far as the paper allows.
    shifts = {
        label.shape.id: min(opening_px, scene.width - label.box.x - label.box.w)
        for label in moving_labels
    }

    def rewrite(shape: Shape) -> Shape | None:
        if isinstance(shape, Label) and shifts.get(shape.id, 0) > 0:
            return replace(shape, x=number_at(shape.x, time_us) + shifts[shape.id])
        if shape.id == "axis/ahead" and isinstance(shape, Rect):
            x = number_at(shape.x, time_us) + opening_px
            return replace(shape, x=x, w=number_at(shape.w, time_us) - opening_px)
        return shape

    return replace(scene, shapes=rewrite_shapes(scene.shapes, rewrite))


def _moves_with_curtain(shape: Shape, end_us: int) -> bool:
    """Return whether a label moves along ahead of the curtain's edge."""
    if not isinstance(shape, Label) or shape.anchor != "start":
        return False
    return isinstance(shape.x, Ramp) and shape.x.end_us == end_us


def _cut_playhead(playhead: Footprint, picture: Picture) -> Iterator[Shape]:
    """Yield the pieces between the texts that a playhead crosses, if it crosses any."""
    line = playhead.shape
    span = playhead.box.x - TEXT_GAP, playhead.box.x + TEXT_GAP
    labels = find_labels_across(picture.scene.shapes, picture.time_us, span)
    boxes = (grow(label.box, TEXT_GAP) for label in labels)
    gaps = sorted((box.y, box.y + box.h) for box in boxes if overlap(box, playhead.box))
    if not gaps or not isinstance(line, Line):
        return
    x, top, _, height = playhead.box
    bottom = top + height
    piece_id = line.id
    for number, (gap_top, gap_bottom) in enumerate([*gaps, (bottom, bottom)]):
        if top < gap_top:
            yield replace(line, id=piece_id, x1=x, y1=top, x2=x, y2=gap_top)
            piece_id = f"{line.id}/{number}"
        top = max(top, gap_bottom)


def label_step(picture: Picture, shot: Shot) -> Iterator[Note]:
    """Yield a label for the step of a sentence, unless the view or the author has written one."""
    axis = picture.scene.axis
    place = shot.place
    cue = place.cue
    if axis is None or cue is None or not axis.holds(place.time_us):
        return
    if any(target.time_us == place.time_us for note in shot.notes for target in note.targets):
        return
    left = axis.x(cue.time_us) - REACH
    right = axis.x(place.time_us) + REACH
    nearby_marks = [
        mark for mark in picture.marks if mark.box.x < right and left < mark.box.x + mark.box.w
    ]
    signs = [mark for mark in nearby_marks if _is_new_sign(mark.shape, cue.time_us)]
    # The text is that of the cue, or else the tooltip of the step's sign.
    if cue.text:
        signs = [sign for sign in signs if mentions(sign.shape.label, cue.subject)]
        is_labeled = any(_is_about(mark, cue) for mark in nearby_marks)
        text = as_bilingual(cue.text)
    elif signs:
        is_labeled = any(
            mark.text and overlap(grow(signs[0].box, REACH), mark.box) for mark in nearby_marks
        )
        text = as_bilingual(signs[0].shape.label or "")
    else:
        return
    if is_labeled or any(mentions(text, name.text) for name in shot.hidden):
        return
    target = Target(time_us=place.time_us)
    if signs:
        target = Target(Name(text.en, frozenset({signs[0].shape.id}), is_single=True))
    yield Note(f"step {place.time_us}", fit(text, WIDEST_LABEL), (target,), "step")


def _is_new_sign(shape: Shape, since_us: int) -> bool:
    return (
        isinstance(shape, Circle | Icon) and bool(shape.label) and _appears_since(shape, since_us)
    )


def _appears_since(shape: Shape, time_us: int) -> bool:
    return isinstance(shape.opacity, Ramp) and shape.opacity.start_us >= time_us


def _is_about(label: Footprint, cue: Cue) -> bool:
    """Return whether a label describes a cue, and not an earlier write to the same key."""
    if not label.text or label.shape.id.startswith("axis/"):
        return False
    if isinstance(label.shape.opacity, Ramp) and not _appears_since(label.shape, cue.time_us):
        return False
    verb = cue.text.split()[0]
    return (
        mentions(label.text, cue.subject)
        or mentions(label.shape.label, cue.subject)
        or verb in label.text.en
    )
