"""Several animations as one: each has a labeled cell, and all show the same instant.

Two pictures in their form for a phone are as wide as one for a page, so their letters keep their
size. Pictures without that form stand below each other.

Left out: the cards beside older pictures, and the bands of the scrubber.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from math import ceil
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Mark, count_objects
from k8sedu.stage.animation.excerpts import add_label
from k8sedu.stage.animation.frame_memory import register_release
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.montage import freeze_shape
from k8sedu.stage.layout.text_styles import body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.forms import LETTER, PAGE, PHONE, SLIDE
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Line, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, wrap

GAP = PAGE.width - 2 * PHONE.width
MAX_COLUMNS = 4
LABEL_SIZE = 16
LABEL_Y = 11
RULE_Y = 23
HEADLINE_YS = (35, 52)
HEAD = 64
"""The height above each picture, for its label and its headline."""
AFTER_HEADLINE = re.compile(r"(?<=[.。]\*\*)[^\[*]*(?=\[|$)")
"""Matches the explanation after a bold sentence: " It won. " in "**n1 leads.** It won. [b] …"."""


class _Instant(NamedTuple):
    """A step of the comparison."""

    time_us: int
    steps: tuple[int, ...]
    """The step that each animation shows; -1 before its first step."""
    moving: tuple[int, ...]
    """The numbers of the animations that have just reached their step."""


def side_by_side(
    films: Sequence[tuple[str, Document]], title: str | Words | None = None
) -> Document:
    """Return labeled animations as one."""
    labels = [label for label, _ in films]
    documents = [film for _, film in films]
    instants = list(_merge_steps(documents))
    times_us = [instant.time_us for instant in instants]
    is_narrow = all(film.phone for film in documents)
    page = _Grid(films, instants, columns=_count_columns(len(films)) if is_narrow else 1)
    phone = _Grid(films, instants, columns=1)
    # Usually only one side moves in a step.
    objects = max(count_objects(film.frames) for film in documents)
    frames = FramesOnDemand(times_us, page.draw_frame, objects=objects)
    title = title or join_with_commas(labels, Words(" vs. ", " 对比 "))
    slides = _find_slides(documents, frames)
    short_version = lecture(title, slides) if slides else None
    phone_frames = (
        FramesOnDemand(times_us, phone.draw_frame, objects=objects) if is_narrow else None
    )
    marks = tuple(sorted(_label_marks(films), key=lambda mark: mark.time_us))
    legend = tuple(dict.fromkeys(line for film in documents for line in film.legend))
    is_timed = any(film.pace == "time" for film in documents)
    slowdown = min(film.slowdown for film in documents)
    end_us = max(film.last_us for film in documents)
    return Document(
        title=title,
        frames=frames,
        lecture=short_version,
        phone=phone_frames,
        marks=marks,
        legend=legend,
        pace="time" if is_timed else "step",
        spotlight=False,
        slowdown=slowdown,
        end_us=end_us,
        language=documents[0].language,
        theme=documents[0].theme,
    )


def _count_columns(cells: int) -> int:
    """Screens are wide, so a second row shrinks the letters more than a fourth column."""
    rows = ceil(cells / MAX_COLUMNS)
    return ceil(cells / rows)


def _find_slides(films: Sequence[Document], frames: FramesOnDemand) -> list[Frame]:
    """Return the key frames. Only those at the time of a slide have to be drawn for that."""
    slide_times_us = {
        slide.time_us for film in films if film.lecture for slide in film.lecture.frames
    }
    candidates = (
        frames[n] for n, time_us in enumerate(frames.times_us) if time_us in slide_times_us
    )
    return [
        frame._replace(scene=_adapt_to_slide(frame.scene)) for frame in candidates if frame.is_key
    ]


def _adapt_to_slide(scene: Scene) -> Scene:
    """Center a tall picture on paper as wide as a slide. Its caption, which speaks of several runs,
    keeps only their bold sentences, or it would take the picture's room.
    """
    caption = Words(
        *(AFTER_HEADLINE.sub(" ", text).strip() for text in as_bilingual(scene.caption))
    )
    width = max(scene.width, scene.height * SLIDE.width / SLIDE.height)
    viewport = Box(0, 0, scene.width, scene.height)
    return replace(scene, viewport=viewport, width=width, caption=caption)


def _label_marks(films: Sequence[tuple[str, Document]]) -> Iterator[Mark]:
    for label, film in films:
        yield from (mark._replace(label=add_label(label, mark.label)) for mark in film.marks)


def _merge_steps(films: Sequence[Document]) -> Iterator[_Instant]:
    """Yield the steps of all films in order. Steps at the same time happen together."""
    # (Time, position among a film's steps at that time) → the number of a film → its step.
    steps_by_instant: defaultdict[tuple[int, int], dict[int, int]] = defaultdict(dict)
    for number, film in enumerate(films):
        step_counts: Counter[int] = Counter()
        for step in range(len(film.frames)):
            time_us = film.time_of(step)
            steps_by_instant[time_us, step_counts[time_us]][number] = step
            step_counts[time_us] += 1
    current_steps = dict.fromkeys(range(len(films)), -1)
    for (time_us, _), steps in sorted(steps_by_instant.items()):
        current_steps |= steps
        yield _Instant(time_us, tuple(current_steps.values()), tuple(steps))


class _Grid:
    """Draws the frames of a comparison in one arrangement."""

    def __init__(
        self, films: Sequence[tuple[str, Document]], instants: Sequence[_Instant], *, columns: int
    ) -> None:
        self._labels = [label for label, _ in films]
        self._films = [film for _, film in films]
        self._frames = [film.phone or film.frames for film in self._films]
        self._instants = instants
        self._columns = columns
        self._placed_shapes: dict[tuple[int, int, bool], tuple[Shape, Shape]] = {}
        """(Cell number, `id` of a shape, whether its film is over) → the shape and its copy in the
        cell. The original is kept because another shape could get its `id` if it were freed.
        """

    @cached_property
    def _cell_size(self) -> tuple[float, float]:
        """The width and the height of a cell, with the gap after it."""
        scenes = [frames[0].scene for frames in self._frames]
        width = max(scene.width for scene in scenes)
        height = max(scene.height for scene in scenes)
        return width + GAP, HEAD + height + GAP

    def draw_frame(self, index: int) -> Frame:
        """Draw one step of the comparison."""
        register_release(self._placed_shapes.clear)
        time_us, steps, moving = self._instants[index]
        shapes = (shape for cell in enumerate(steps) for shape in self._draw_cell(*cell, time_us))
        new_frames = {
            self._labels[number]: self._frames[number][steps[number]] for number in moving
        }
        # If some animations reach a key frame, the caption speaks only of those.
        key_frames = {label: frame for label, frame in new_frames.items() if frame.is_key}
        new_frames = key_frames or new_frames
        width, height = self._cell_size
        rows = ceil(len(steps) / self._columns)
        scene = Scene(
            shapes=tuple(shapes),
            caption=_join_captions(new_frames, self._labels),
            width=self._columns * width - GAP,
            height=rows * height - GAP,
            card_width=0,
            description=tuple(self._describe_cells(steps)),
        )
        return next(iter(new_frames.values()))._replace(scene=scene, reached=None)

    def _describe_cells(self, steps: Sequence[int]) -> Iterator[StateRow]:
        scenes = {n: self._frames[n][step].scene for n, step in enumerate(steps) if step >= 0}
        # Rows for only some of the pictures would silence the labels of the others.
        if any(scene.shapes and not scene.description for scene in scenes.values()):
            return
        for number, scene in scenes.items():
            label = self._labels[number]
            yield StateRow(add_label(label, scene.title or self._films[number].title))
            for row in scene.description:
                yield StateRow(add_label(label, row.subject), row.facts)

    def _draw_cell(self, number: int, step: int, time_us: int) -> Iterator[Shape]:
        film = self._films[number]
        width, height = self._cell_size
        row, column = divmod(number, self._columns)
        x = column * width
        y = row * height
        cell_id = f"run/{number}"
        # A film whose first step is still to come has nothing true to show.
        scene = self._frames[number][step].scene if step >= 0 else Scene(shapes=())
        head = _draw_head(
            cell_id, self._labels[number], as_bilingual(scene.title or film.title), width - GAP
        )
        yield Group(cell_id, x, y, tuple(head))
        # The timers and messages of a shorter run must stop at its end.
        is_over = time_us >= film.last_us
        for shape in scene.shapes:
            key = number, id(shape), is_over
            if key not in self._placed_shapes:
                prefix = f"{cell_id}/picture/"
                copy = (
                    freeze_shape(shape, film.last_us, prefix)
                    if is_over
                    else _prefix_ids(shape, prefix)
                )
                # One group for each shape keeps its layer, and lets frames share what is unchanged.
                moved = Group(f"at/{copy.id}", x, y + HEAD, (copy,), layer=shape.layer)
                self._placed_shapes[key] = shape, moved
            _, placed_copy = self._placed_shapes[key]
            yield placed_copy


def _draw_head(cell_id: str, label: str, headline: Words, width: float) -> Iterator[Shape]:
    yield bold_text(
        f"{cell_id}/label", 0, LABEL_Y, fit(label, width / BOLD, LABEL_SIZE), size=LABEL_SIZE
    )
    yield Line(f"{cell_id}/rule", 0, RULE_Y, width, RULE_Y, width=1)
    english, chinese = (_wrap_in_two_lines(text, width) for text in headline)
    for y, en, zh in zip(HEADLINE_YS, english, chinese, strict=True):
        if en or zh:
            yield body_text(f"{cell_id}/headline/{y}", 0, y, Words(en, zh))


def _wrap_in_two_lines(text: str, width: float) -> tuple[str, str]:
    first = next(iter(wrap(text, width, LETTER)), "")
    return first, fit(text.removeprefix(first).strip(), width)


def _prefix_ids(shape: Shape, prefix: str) -> Shape:
    if isinstance(shape, Group):
        parts = tuple(_prefix_ids(part, prefix) for part in shape.shapes)
        return replace(shape, id=prefix + shape.id, shapes=parts)
    return replace(shape, id=prefix + shape.id)


def _complete_caption(scene: Scene) -> Words:
    """A caption without a bold beginning gives only the reason for what its title says."""
    caption = as_bilingual(scene.caption)
    if "**" in caption.en or not scene.title:
        return caption
    return say("**{title}.** {why}", "**{title}。**{why}", title=scene.title, why=caption)


def _join_captions(new_frames: Mapping[str, Frame], labels: Sequence[str]) -> str | Words:
    """Say what happens in which run. What happens in all of them needs no label."""
    runs_by_caption: defaultdict[Words, list[str]] = defaultdict(list)
    for label, frame in new_frames.items():
        if frame.scene.caption:
            runs_by_caption[_complete_caption(frame.scene)].append(label)
    sentences = []
    for caption, runs in runs_by_caption.items():
        if len(runs) == len(labels):
            return caption
        sentences.append(add_label(", ".join(runs), caption))
    return join_with_commas(sentences, as_bilingual(" "))
