"""Change a finished animation of any system: its period, its steps, its title or its captions.

Each change also applies to the form for a phone. The short version for slides follows a period and
a title. It has other step numbers, so an animation with chosen steps or captions leaves it out.
The slides of a walkthrough have the same numbers, and follow every change.

The short version is `film.lecture`. The *scrubber* is the player's seek bar, and a frame with
`is_key` is one at which the player pauses.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from k8sedu.language import Words, localize
from k8sedu.stage.animation.document import (
    Document,
    DocumentError,
    Frame,
    FramesOnDemand,
    LazyFrames,
    count_objects,
    find_redraw,
    map_scenes,
)
from k8sedu.stage.scenes.forms import Staging
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace import Step


def cut_film(
    film: Document, *, start_ms: float | None = None, end_ms: float | None = None
) -> Document:
    """Return a period of an animation. It opens with the picture that is on screen at its start.

    Raises:
        DocumentError: the period ends before it starts.
    """
    if start_ms is None and end_ms is None:
        return film
    start_us = round((start_ms or 0) * 1000)
    end_us = max(film.last_us, start_us) if end_ms is None else round(end_ms * 1000)
    if start_us > end_us:
        raise DocumentError(f"start_ms is {start_ms}, expected a time before end_ms, {end_ms}")
    # Several frames can have the time of the start, and all of them belong to the period.
    first = min(film.steps_before(start_us), film.step_at(start_us))
    steps = range(first, film.step_at(end_us) + 1)

    times_us = [max(film.time_of(step), start_us) for step in steps]

    def cut(frames: Sequence[Frame]) -> FramesOnDemand:
        redraw = find_redraw(frames)

        def draw_step(number: int) -> Frame:
            return frames[steps[number]]._replace(time_us=times_us[number])

        def redraw_step(staging: Staging, number: int) -> Frame:
            assert redraw is not None
            return redraw(staging, steps[number])._replace(time_us=times_us[number])

        return FramesOnDemand(
            times_us, draw_step, redraw_step if redraw else None, objects=count_objects(frames)
        )

    excerpt = _cut_scrubber(film, steps, start_us=start_us, end_us=end_us)
    lecture = _cut_lecture(film.lecture, start_us=start_us, end_us=end_us)
    return replace(
        excerpt,
        frames=cut(film.frames),
        phone=cut(film.phone) if film.phone else None,
        lecture=lecture,
        end_us=min(end_us, film.last_us),
        start=None,
        until=None,
    )


def select_film_steps(film: Document, steps: Sequence[int]) -> Document:
    """Return only these frames. A `range` plays as before; other frames are shown one by one."""
    if steps == range(len(film.frames)):
        return film
    is_span = isinstance(steps, range)

    def pick(frames: Sequence[Frame]) -> tuple[Frame, ...]:
        return tuple(frames[n] if is_span else frames[n]._replace(is_key=True) for n in steps)

    frames = pick(film.frames)
    excerpt = _cut_scrubber(film, steps, start_us=frames[0].time_us, end_us=frames[-1].time_us)
    phone = LazyFrames(len(steps), partial(pick, film.phone)) if film.phone else None
    slides = (
        select_film_steps(film.lecture, steps) if film.lecture and film.is_walkthrough else None
    )
    return replace(
        excerpt,
        frames=frames,
        phone=phone,
        pace=film.pace if is_span else "step",
        lecture=slides,
        visible_parts=tuple(film.visible_parts[n] for n in steps if film.visible_parts),
        end_us=None,
        start=None,
        until=None,
    )


def replace_captions(film: Document, captions: Mapping[int, str | Words]) -> Document:
    """Return the animation with other captions for some frames, at which it then pauses."""

    def rewrite(frames: Sequence[Frame]) -> tuple[Frame, ...]:
        result = list(frames)
        for key_step, caption in sorted(captions.items()):
            # The frames on the way repeat the caption. In a walkthrough, they lead up to its step.
            neighbors = (
                range(key_step, -1, -1) if film.is_walkthrough else range(key_step, len(frames))
            )
            for number in neighbors:
                frame = frames[number]
                has_own_caption = (
                    frame.is_key or frame.scene.caption != frames[key_step].scene.caption
                )
                if number != key_step and has_own_caption:
                    break
                scene = replace(frame.scene, caption=caption)
                result[number] = frame._replace(scene=scene, is_key=number == key_step)
        return tuple(result)

    phone = rewrite(film.phone) if film.phone else None
    slides = (
        replace_captions(film.lecture, captions) if film.lecture and film.is_walkthrough else None
    )
    return replace(film, frames=rewrite(film.frames), phone=phone, lecture=slides)


def _cut_scrubber(film: Document, steps: Sequence[int], *, start_us: int, end_us: int) -> Document:
    """Clip the bands and marks to a period, and renumber the steps for an excerpt of `steps`."""
    bands = (
        band._replace(start_us=max(band.start_us, start_us), end_us=min(band.end_us, end_us))
        for band in film.bands
    )
    jumps = (
        jump._replace(steps=tuple(steps.index(step) for step in jump.steps if step in steps))
        for jump in film.jumps
    )
    marks = tuple(mark for mark in film.marks if start_us <= mark.time_us <= end_us)
    key_steps = frozenset(steps.index(step) for step in film.key_steps if step in steps)
    return replace(
        film,
        bands=tuple(band for band in bands if band.start_us < band.end_us),
        marks=marks,
        jumps=tuple(jump for jump in jumps if jump.steps),
        key_steps=key_steps,
    )


def _cut_lecture(lecture: Document | None, *, start_us: int, end_us: int) -> Document | None:
    """Cut the short version. If it skips the whole period, slides show the full version."""
    if lecture is None or not any(start_us <= frame.time_us <= end_us for frame in lecture.frames):
        return None
    return cut_film(lecture, start_ms=start_us / 1000, end_ms=end_us / 1000)


def retitle_film(film: Document, title: str | Words) -> Document:
    """Return the animation with this title above every step."""
    return _change_titles(film, lambda _: title)


def label_film(film: Document, label: str) -> Document:
    """Return the animation with a label before each of its headlines."""
    return _change_titles(film, lambda title: add_label(label, title))


def add_label(label: str, text: str | Words) -> Words:
    """Return a text with the label of its run."""
    # With a colon, the label False would read as a verdict on the text.
    return Words(f"[{label}] {localize(text, 'en')}", f"[{label}] {localize(text, 'zh')}")


def _change_titles(film: Document, change: Callable[[str | Words], str | Words]) -> Document:
    def retitle(_step: int, scene: Scene) -> Scene:
        # A scene without a title shows that of the film.
        return replace(scene, title=change(scene.title)) if scene.title else scene

    frames = map_scenes(film.frames, retitle)
    phone = map_scenes(film.phone, retitle) if film.phone else None
    lecture = None if film.lecture is None else _change_titles(film.lecture, change)
    return replace(film, title=change(film.title), frames=frames, phone=phone, lecture=lecture)


def find_slide(lecture: Document, time_us: int) -> int:
    """Return the step of a short version at a time, or else the next, which shows the result."""
    step = max(lecture.step_at(time_us), lecture.steps_before(time_us))
    return min(step, len(lecture.frames) - 1)


def frame_for(film: Document, moment: Step | int) -> Frame:
    """Return the picture of a step of the run, or of a time in microseconds. The frame has the time
    for which to draw it, because timers and messages move between two frames.
    """
    time_us = moment.time_us if isinstance(moment, Step) else moment
    frame = film.frame_at(time_us)
    if isinstance(moment, Step):
        # Of several frames with the same time, prefer the one that is about this step.
        same_time = range(film.steps_before(time_us), film.step_at(time_us) + 1)
        candidates = (film.frames[number] for number in same_time)
        matching = [
            candidate
            for candidate in candidates
            if (candidate.kind, candidate.actor) == (moment.kind, moment.actor)
        ]
        frame = matching[-1] if matching else frame
    if film.pace == "step" and frame.scene.axis is None:
        return frame
    return frame._replace(time_us=max(frame.time_us, min(time_us, film.last_us)))
