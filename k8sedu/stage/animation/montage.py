"""Join single frames of different animations into one."""

from collections.abc import Iterator, Sequence
from dataclasses import fields, replace
from typing import Any, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, LazyFrames
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.scenes.motion import Countdown, Ramp
from k8sedu.stage.scenes.shapes import Group, Shape


class Shot(NamedTuple):
    """The last frame of one kind in an animation, or with no kind, its very last frame."""

    film: Document
    kind: str
    stage: Words
    """Its name on the scrubber."""

    def pick(self, frames: Sequence[Frame]) -> Frame | None:
        """Return the frame among those of one form, if it has one."""
        return next((frame for frame in reversed(frames) if self.kind in {"", frame.kind}), None)


def montage(title: Words, shots: Sequence[Shot]) -> Document:
    """Return an animation with a still of each shot that exists."""
    page = tuple(_join_shots(shots, [shot.film.frames for shot in shots]))
    phones = [shot.film.phone or shot.film.frames for shot in shots]
    slides = _join_shots(shots, [(shot.film.lecture or shot.film).frames for shot in shots])
    slide_frames = [
        frame._replace(scene=replace(frame.scene, stages=(), stage=0)) for frame in slides
    ]
    legend = tuple(dict.fromkeys(line for shot in shots for line in shot.film.legend))
    return Document(
        title=title,
        frames=page,
        phone=LazyFrames(len(page), lambda: _join_shots(shots, phones)),
        lecture=lecture(title, slide_frames),
        legend=legend,
        pace="step",
        spotlight=False,
    )


def _join_shots(shots: Sequence[Shot], forms: Sequence[Sequence[Frame]]) -> Iterator[Frame]:
    pairs = zip(shots, forms, strict=True)
    stills = [(shot, frame) for shot, frames in pairs if (frame := shot.pick(frames))]
    titles = [shot.film.title for shot in shots]
    height = max((frame.scene.height for _, frame in stills), default=0)
    stages = tuple(shot.stage for shot, _ in stills)
    time_us = 0
    for number, (shot, frame) in enumerate(stills):
        # Without a prefix, the player would turn a shape into its namesake in the next picture.
        prefix = f"{titles.index(shot.film.title)}/"
        shapes = (shape for shape in frame.scene.shapes if shape.id != "axis/playhead")
        scene = replace(
            frame.scene,
            shapes=tuple(freeze_shape(shape, frame.time_us, prefix) for shape in shapes),
            height=height,
            axis=None,
            focus=None,
            stages=stages,
            stage=number,
        )
        time_us = max(time_us, frame.time_us)
        yield Frame(time_us, frame.kind, frame.actor, scene, is_key=True)


def freeze_shape(shape: Shape, time_us: int, prefix: str) -> Shape:
    """Return a shape as it is at a time, with a prefix before each id."""
    changes: dict[str, Any] = {"id": prefix + shape.id}
    for field in fields(shape):
        value = getattr(shape, field.name)
        if isinstance(value, Ramp | Countdown):
            changes[field.name] = value.at(time_us)
    if isinstance(shape, Group):
        changes["shapes"] = tuple(freeze_shape(part, time_us, prefix) for part in shape.shapes)
    return replace(shape, **changes)
