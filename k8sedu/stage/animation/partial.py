"""Show only some parts of an animation, enlarged to fill its paper."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial

from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, count_objects, time_of
from k8sedu.stage.animation.long_runs import find_key_steps, is_long
from k8sedu.stage.animation.splice import Piece, Spliced, pieces_of
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.masks import Mask
from k8sedu.stage.scenes.parts import CAPTION, TITLE, Names, Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.scenes.zoom import find_viewport, is_inside, needed_height

SAMPLE = 30
"""The viewport of a long film is measured from its key steps and this many others."""


def arrange_film(film: Document, visible: frozenset[str], named: Names) -> Document:
    """Return a film that is laid out for these parts, if its view can do that."""
    arrange = film.frames.arrange if isinstance(film.frames, FramesOnDemand) else None
    if arrange is None:
        return film
    arranged = arrange(visible, film.parts.find_named(named))
    return replace(film, frames=arranged.frames, phone=arranged.phone, lecture=arranged.lecture)


def mask_film(film: Document, visible: frozenset[str], before: Document | None = None) -> Document:
    """Return an animation with only these parts, a result of `Parts.choose`.

    A lab passes the result for its film `before`, so that the frames of the past stay the same.
    """
    key_steps = find_key_steps(film) if is_long(film) else []

    def mask(frames: Sequence[Frame], previous_frames: Sequence[Frame] | None) -> Sequence[Frame]:
        return _mask_frames(frames, Mask(film.parts, visible), previous_frames or (), key_steps)

    if TITLE not in visible:  # the scrubber would tell what happens, too
        film = replace(film, bands=(), marks=(), jumps=())
    page = mask(film.frames, before.frames if before else None)
    phone = lecture = close_ups = None
    if film.phone:
        phone = mask(film.phone, before.phone if before else None)
    if film.lecture:
        lecture = mask_film(replace(film.lecture, parts=film.parts), visible)
    if film.close_ups:
        close_ups = cache(partial(_mask_close_ups, film.close_ups, visible))
    return replace(film, frames=page, phone=phone, lecture=lecture, close_ups=close_ups)


def _mask_close_ups(
    draw: Callable[[], Mapping[str, Document]], visible: frozenset[str]
) -> Mapping[str, Document]:
    """A close-up's title and caption would say what those of the animation withhold."""
    hidden = {TITLE, CAPTION} - visible
    return {name: mask_film(film, film.parts.choose(hide=hidden)) for name, film in draw().items()}


def crop_to_parts(scene: Scene, parts: Parts, visible: frozenset[str]) -> Scene:
    """Return a still with only these parts, on paper that is no higher than they are."""
    scene = Mask(parts, visible).apply(scene)
    if parts.is_whole(visible):
        return scene
    area = find_viewport([scene])
    return replace(scene, viewport=area, height=needed_height(scene, area))


class _MaskedFrames(FramesOnDemand):
    """Frames behind a mask. All have the same viewport, so the picture stands still. That of a long
    film comes from a sample, and widens for a frame that needs more.
    """

    def __init__(
        self,
        source: Sequence[Frame],
        mask: Mask,
        earlier: _MaskedFrames | None,
        key_steps: Collection[int],
    ) -> None:
        times_us = [time_of(source, step) for step in range(len(source))]
        super().__init__(times_us, self._draw_frame, objects=count_objects(source))
        self.source = source
        self.mask = mask
        self._earlier = earlier
        self._key_steps = key_steps
        self._fitting: dict[int, Shape] = {}
        """The shapes of the last frame that fitted the viewport, which need no measuring."""

    def release(self) -> None:
        super().release()
        self.mask = Mask(self.mask.parts, self.mask.visible)  # the old one remembers every shape

    @property
    def is_packed(self) -> bool:
        return not isinstance(self.source, FramesOnDemand) or self.source.is_packed

    def pack(self) -> None:
        """Compress only the source, because masking it again is cheap."""
        if isinstance(self.source, FramesOnDemand):
            self.source.pack()
        self._draw = self._draw_frame
        if self.drawn or "_sample" in vars(self):
            vars(self).pop("_sample", None)
            self._fitting = {}
            self.release()

    @cached_property
    def _sample(self) -> dict[int, Scene]:
        """The scenes from which the viewport is measured, by step."""
        if not self.is_long:
            return {step: self.mask.apply(frame.scene) for step, frame in enumerate(self.source)}
        steps = {*self._key_steps, *range(0, len(self), max(len(self) // SAMPLE, 1))}
        return {step: self.mask.apply(self.source[step].scene) for step in sorted(steps)}

    @cached_property
    def viewport(self) -> Box | None:
        if self.mask.parts.is_whole(self.mask.visible):
            return None
        earlier = self._earlier.viewport if self._earlier else None
        return find_viewport(list(self._sample.values()), earlier)

    def _draw_frame(self, step: int) -> Frame:
        viewport = self.viewport
        scene = self._sample.get(step)
        if scene is None:
            scene = self.mask.apply(self.source[step].scene)
            viewport = None if viewport is None else self._widen_viewport(viewport, scene)
        return self.source[step]._replace(scene=replace(scene, viewport=viewport))

    def _widen_viewport(self, viewport: Box, scene: Scene) -> Box:
        """Return the viewport, or a larger one if a shape reaches beyond its margin."""
        new_shapes = tuple(shape for shape in scene.shapes if id(shape) not in self._fitting)
        if not is_inside(replace(scene, shapes=new_shapes), viewport):
            return find_viewport([scene], viewport)
        self._fitting = {id(shape): shape for shape in scene.shapes}
        return viewport


def _mask_frames(
    frames: Sequence[Frame],
    mask: Mask,
    previous_frames: Sequence[Frame],
    key_steps: Collection[int],
) -> Sequence[Frame]:
    """Mask each piece of a spliced film once, so that the player can still send patches."""
    masked_by_source = {
        id(old_piece.source): old_piece
        for old_piece, _ in pieces_of(previous_frames)
        if isinstance(old_piece, _MaskedFrames) and old_piece.mask.visible == mask.visible
    }
    pieces = []
    masked = None
    for piece, length in pieces_of(frames):
        # A lab may continue the film that it shows, which is masked already.
        source = piece.source if isinstance(piece, _MaskedFrames) else piece
        masked = masked_by_source.get(id(source)) or _MaskedFrames(source, mask, masked, key_steps)
        pieces.append(Piece(masked, length))
    return Spliced(pieces) if isinstance(frames, Spliced) else pieces[0].frames
