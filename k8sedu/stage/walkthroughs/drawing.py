"""Draw the shots of a walkthrough in one form: for a page, a slide or a phone.

A *shot* is the plan for one frame. It either shows a sentence, or is part of the motion that leads
to the next sentence. `number` is always an index into the shots.

The view arranges each shot for its visible parts, and a mask removes the others. While the parts
stay the same, so do their places and the zoom.
"""

from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial
from itertools import groupby

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, find_redraw
from k8sedu.stage.animation.frame_progress import collect_frames
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import PHONE, SLIDE, Form, Staging
from k8sedu.stage.scenes.gaps import Extents, Gaps
from k8sedu.stage.scenes.masks import Mask
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.zoom import find_viewport, needed_height, surround
from k8sedu.stage.walkthroughs.directions import Note
from k8sedu.stage.walkthroughs.framing import limit_zoom
from k8sedu.stage.walkthroughs.hiding import hide_names
from k8sedu.stage.walkthroughs.names import Picture
from k8sedu.stage.walkthroughs.notes import Neighbors, Placements
from k8sedu.stage.walkthroughs.pointing import add_row, point_ahead, point_at
from k8sedu.stage.walkthroughs.shots import Shot, Stage
from k8sedu.stage.walkthroughs.trails import draw_current_trails, draw_last_trails

LAST_MESSAGES = Words("Last messages sent", "最近发出的消息")
NOTE_ROOM = 60
"""The paper of a low picture keeps this height for notes, which would otherwise shrink it."""


class Drawing:
    """The frames of a walkthrough in one form."""

    def __init__(
        self, film: Document, shots: Sequence[Shot], form: Form, stage: Stage, title: str | Words
    ) -> None:
        """Nothing is drawn before the first frame is read."""
        self._parts = film.parts
        self._shots = shots
        self._sentences = [number for number, shot in enumerate(shots) if shot.is_sentence]
        self._title = title
        self._placements: dict[int, Placements] = {}
        self._get_staged_frames = partial(stage, form)
        self._get_mask: Callable[[frozenset[str]], Mask] = cache(partial(Mask, film.parts))
        self.draw_frame = cache(self._draw_frame)
        self.count_names = cache(self._count_names)
        self._mask_step_cached = cache(self._mask_step)

    def find_sentence(self, number: int) -> int:
        """Return the number of the sentence's shot to which a shot leads."""
        return self._sentences[bisect_left(self._sentences, number)]

    def _draw_frame(self, number: int) -> Frame:
        shot = self._shots[number]
        scene = self.scenes[number]
        scene = replace(
            scene,
            title=scene.title or self._title,
            subtitle="",
            caption=shot.caption,
            stages=(),
            stage=0,
            # A picture without parts may have its own ways to fit a phone or a card.
            viewport=self._viewports[number] if self._parts.ids else None,
            height=self._height,
        )
        if shot.is_sentence:
            neighbors = self._find_neighbors(number)
            scene, self._placements[number] = point_at(scene, shot, self._parts, neighbors)
        elif shot.focus or shot.notes:
            goal = self.draw_frame(self.find_sentence(number)).scene
            scene = point_ahead(scene, shot, self._parts, goal)
        source = self._get_staged_frames(shot.visible)[shot.place.frame]
        return Frame(
            shot.place.time_us,
            source.kind,
            source.actor,
            scene,
            is_key=shot.is_sentence,
            is_answer=shot.answer,
        )

    def _find_neighbors(self, number: int) -> Neighbors:
        """Collect the placements and the arrows of sentences that share a note with this one."""
        notes = self._shots[number].notes
        earlier = Placements()
        arrows: dict[str, Note] = {}
        if not notes:
            return Neighbors(earlier, [])
        for other in self._sentences:
            other_notes = self._shots[other].notes
            if not any(note in other_notes for note in notes):
                continue
            if other < number:
                # Drawing a frame, which is cached, records its placements.
                self.draw_frame(other)
                earlier = self._placements[other]
            else:
                arrows |= {note.address: note for note in other_notes if note.kind == "arrow"}
        addresses = {note.address for note in notes}
        return Neighbors(
            earlier, [note for note in arrows.values() if note.address not in addresses]
        )

    def _count_names(self, number: int) -> int:
        """Return how many of the parts and labels that a shot names are in its picture."""
        shot = self._shots[number]
        named_parts = shot.visible.intersection((*shot.added, *shot.focus))
        if not shot.names and not named_parts:
            return 0
        drawn_parts = named_parts & self._parts.find_drawn(self.scenes[number].shapes)
        picture = Picture(self.scenes[number], self._parts, shot.place.time_us)
        return len(drawn_parts) + sum(1 for name in shot.names if picture.find_again(name))

    @cached_property
    def scenes(self) -> list[Scene]:
        """The visible parts of each shot, in their final places."""
        return [scene for scene, _ in self._layout]

    @cached_property
    def _layout(self) -> list[tuple[Scene, Box]]:
        """The scene and the view of each shot. The view narrows only when a part leaves."""
        masked_scenes = iter(collect_frames(map(self._draw_visible, self._shots), len(self._shots)))
        extents = Extents(self._parts)
        layout: list[tuple[Scene, Box]] = []
        previous_parts: frozenset[str] = frozenset()
        for visible, shots in groupby(self._shots, lambda shot: shot.visible):
            scenes = [next(masked_scenes) for _ in shots]
            first_scene = scenes[0]
            previous_area = None
            if previous_parts and previous_parts <= visible:
                _, previous_area = layout[-1]
            if self._parts.is_whole(visible):
                area = Box(0, 0, first_scene.width, first_scene.height)
            elif self._parts.has_rows:
                gaps = Gaps(scenes, extents)
                scenes = list(map(gaps.close, scenes))
                area = surround(gaps.edges, first_scene, previous_area)
            else:
                area = find_viewport(scenes, previous_area)
            if first_scene.axis is not None:
                area = area._replace(x=0, w=first_scene.width)  # a time keeps its place
            layout += ((scene, area) for scene in scenes)
            # An empty picture gets the whole paper, which the next view must not inherit.
            previous_parts = visible if any(scene.shapes for scene in scenes) else frozenset()
        return layout

    def _mask_step(self, visible: frozenset[str], step: int) -> Scene:
        return self._get_mask(visible).apply(self._get_staged_frames(visible)[step].scene)

    def _draw_visible(self, shot: Shot) -> Scene:
        return hide_names(self._draw_parts(shot), shot.hidden, self._parts, shot.place.time_us)

    def _draw_parts(self, shot: Shot) -> Scene:
        """Return a shot's visible parts. Time stands still at a sentence, so the `fleeting` part
        (the messages) gets trails there.
        """
        frames = self._get_staged_frames(shot.visible)
        scene = self._mask_step_cached(shot.visible, shot.place.frame)
        if not shot.is_sentence or self._parts.fleeting not in shot.visible:
            return scene
        trails = draw_current_trails(scene, shot.place.time_us)
        if self._parts.fleeting in (*shot.added, *shot.focus) and not trails:
            # The sentence is about messages, but none is in flight.
            trails = draw_last_trails(frames, shot.place.frame)
            scene = add_row(scene, LAST_MESSAGES, (trail.label for trail in trails))
        return replace(scene, shapes=(*scene.shapes, *trails))

    @cached_property
    def _viewports(self) -> list[Box]:
        return limit_zoom(self.scenes, [area for _, area in self._layout])

    @cached_property
    def _height(self) -> float:
        areas = (
            area._replace(h=area.h + NOTE_ROOM) if shot.notes else area
            for shot, area in zip(self._shots, self._viewports, strict=True)
        )
        return max(map(needed_height, self.scenes, areas, strict=False))


def draw_slide(slide: Drawing, page: Drawing, number: int) -> Frame:
    """Draw a shot for a slide. If it names a detail that only a page has, it gets that layout."""
    goal = slide.find_sentence(number)
    drawing = page if slide.count_names(goal) < page.count_names(goal) else slide
    frame = drawing.draw_frame(number)
    return frame._replace(scene=replace(frame.scene, width=SLIDE.width, height=SLIDE.height))


def fill_slide(frame: Frame) -> Frame:
    """Return a frame of a view that has no layout for slides. With a viewport, it fills one."""
    scene = frame.scene
    area = scene.viewport or Box(0, 0, scene.width, scene.height)
    return frame._replace(scene=replace(scene, viewport=area))


def stage_frames(film: Document, staging: Staging) -> Sequence[Frame]:
    """Return the steps of an animation, arranged for a staging if its view can do that."""
    if redraw := find_redraw(film.frames):
        times_us = [film.time_of(step) for step in range(len(film.frames))]
        return FramesOnDemand(times_us, partial(redraw, staging))
    return film.phone if film.phone and staging.form is PHONE else film.frames
