"""The steps of an animation as pages: lists of marks on paper of one size.

A run has hundreds of frames, but the player pauses only at those with something new to read
(`pacing`). These frames become the pages. They keep their frame numbers, so `step=12` means the
same here as in `Player.still`.

The title is above the picture and the caption below it. Both have room for their longest text, so
the picture stays in place from page to page.

A *mark* is a drawing primitive, such as a circle or a text, with its final position and color. The
id of a mark that is not part of the scene, such as the paper or the title, starts with `#`.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from k8sedu.language import language
from k8sedu.stage.animation import pacing
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.excerpts import replace_captions, retitle_film, select_film_steps
from k8sedu.stage.export.options import Options, frame_number
from k8sedu.stage.rendering.card import card_of, full_width
from k8sedu.stage.rendering.marks import (
    Mark,
    Pen,
    Run,
    Style,
    flatten_to_marks,
    make_runs,
    text_mark,
)
from k8sedu.stage.rendering.svg import beside_title
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.scenes.emphasis import balance_markers, split_spans, strip_emphasis
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.text_metrics import (
    BOLD,
    text_width,
    widest,
    wrap,
)
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.scenes.zoom import NO_ZOOM, Zoom, zoom_of

LARGE_PAPER = 1_000
"""A wider scene is drawn for a lecture hall, with letters of 24 px instead of 13."""
LINE_HEIGHT = 1.4
SENTENCE_SIZE = 20
"""In a walkthrough, the caption is the main text."""
CURTAIN = "axis/ahead"
"""The rectangle that hides what lies ahead of the playhead."""


class Page(NamedTuple):
    """One step. `title` and `caption` are plain text, even if the marks leave them out."""

    step: int
    title: str
    caption: str
    marks: tuple[Mark, ...]


class Pages:
    """The pages of an animation. Iterating yields a `Page` for each of `steps`.

    Attributes:
        document: the animation, or its short version. A list of single steps renumbers its frames.
        first, last: the numbers of the first and the last frame to export.
        steps: the numbers of the frames that become pages.
        width, height: the size of every page in px.
        paper: the color of the background, which is also the first mark of a page.

    >>> from k8sedu.stage import Circle, Frame, Scene
    >>> scene = Scene(shapes=(Circle("n1", 99, 99, 34),), caption="**n1** starts", card_width=0)
    >>> (page,) = Pages(Document(title="One node", frames=(Frame(0, "start", "", scene),)))
    >>> page.caption, [mark.id for mark in page.marks]
    ('n1 starts', ['#paper', 'n1', '#title/0', '#caption/0'])
    """

    def __init__(self, document: Document, options: Options | None = None) -> None:
        """Choose the steps and the size of the paper."""
        self.options = options = options or Options()
        self.language: str = options.language or document.language or language()
        self.theme: Theme = options.theme or ("dark" if document.theme == "dark" else "light")
        self.document = (document.lecture or document) if options.short else document
        self._apply_edits()
        self.first, self.last = self.options.span(len(self.document.frames))
        self.paper = colour("paper", self.theme)
        scene = self.document.frames[self.first].scene
        text_scale = 1.8 if scene.width > LARGE_PAPER else 1.0
        self._margin = 16 * text_scale
        self._title_size = 18 * text_scale
        self._caption_size = 16 * text_scale
        if self.document.is_walkthrough:
            self._caption_size = SENTENCE_SIZE * text_scale
        self._inner_width = full_width(scene)
        self.width = self._inner_width + 2 * self._margin
        title_rows = max(len(self._wrap_title(step)) for step in self.steps)
        caption_rows = max(len(self._wrap_caption(step)) for step in self.steps)
        self._top = self._margin + self._measure_rows(title_rows, self._title_size)
        self._bottom = self._top + scene.height
        self.height = (
            self._bottom + self._measure_rows(caption_rows, self._caption_size) + self._margin
        )

    def _apply_edits(self) -> None:
        """Move the captions and a choice of single steps from the options into the document."""
        count = len(self.document.frames)
        if captions := self.options.captions:
            by_frame = {frame_number(step, count): text for step, text in captions.items()}
            self.document = replace_captions(self.document, by_frame)
            self.options = replace(self.options, captions=None)
        if len(spans := self.options.spans(count)) > 1:
            stops = pacing.stops(self.document)
            pauses = {n for first, last in spans for n in range(first, last) if stops[n].read_ms}
            # Each span contributes its pauses and its two ends.
            self.document = select_film_steps(self.document, sorted(pauses.union(*spans)))
            self.options = replace(self.options, steps=(0, -1))

    def excerpt(self) -> Document:
        """Return the animation with the chosen steps, title and captions."""
        film = select_film_steps(self.document, range(self.first, self.last + 1))
        return retitle_film(film, self.options.own_title) if self.options.own_title else film

    @cached_property
    def stops(self) -> tuple[pacing.Stop, ...]:
        """The timing of all frames of the document."""
        return pacing.stops(self.document)

    @cached_property
    def steps(self) -> tuple[int, ...]:
        """The frames at which the player pauses, and always the first and the last one."""
        between = (step for step in range(self.first + 1, self.last) if self.stops[step].read_ms)
        return tuple(sorted({self.first, *between, self.last}))

    @property
    def title(self) -> str:
        """The title of the whole animation."""
        return self.options.own_title or self._make_pen(self.first).resolve_text(
            self.document.title
        )

    @property
    def marked_captions(self) -> list[str]:
        """The captions with the markers of their emphasis, which `wrap` takes into account."""
        return [self._caption_at(step) for step in self.steps]

    @property
    def captions(self) -> list[str]:
        """The caption of each page as plain text."""
        return list(map(strip_emphasis, self.marked_captions))

    def __len__(self) -> int:
        """Return the number of pages."""
        return len(self.steps)

    def __iter__(self) -> Iterator[Page]:
        """Yield the pages in order."""
        return map(self.page, self.steps)

    def page(self, step: int) -> Page:
        """Return any frame from `first` to `last` as a page."""
        text_step = self._find_text_step(step)
        caption = strip_emphasis(self._caption_at(text_step))
        return Page(step, self._title_at(text_step), caption, self.marks(step))

    def describe_state(self, step: int) -> str:
        """Return the rows that say what the picture of a frame shows, as one paragraph."""
        return join_rows(self.document.frames[step].scene.description).in_(self.language)

    def marks(self, step: int, time_us: float | None = None) -> tuple[Mark, ...]:
        """Return the marks of a frame at its own time or a later one, the lowest first.

        A frame between two pages has the title and the caption of the page before it. The ids are
        unique, and those of marks that are not in the scene start with `#`.
        """
        return self.enlarge(self.plain_marks(step, time_us), self.zoom_at(step))

    def zoom_at(self, step: int) -> Zoom:
        """Return the zoom of a frame, in the coordinates of the page."""
        x, y, scale = zoom_of(self.document.frames[step].scene)
        # The scene is scaled about its own corner, which is at (margin, top) on the page.
        return Zoom(x + (1 - scale) * self._margin, y + (1 - scale) * self._top, scale)

    def enlarge(self, marks: tuple[Mark, ...], zoom: Zoom) -> tuple[Mark, ...]:
        """Zoom the picture, but not the paper and the words around it."""
        if zoom == NO_ZOOM:
            return marks
        return tuple(mark if mark.id.startswith("#") else mark.enlarge(zoom) for mark in marks)

    def cover_margins(self, marks: tuple[Mark, ...]) -> tuple[Mark, ...]:
        """Put paper behind title and caption, which the picture reaches while its zoom changes."""
        paper, *foreground = marks
        above = paper._replace(id="#above", numbers=(self.width, self._top))
        below = paper._replace(id="#below", y=self._bottom)
        picture = (mark for mark in foreground if not mark.id.startswith("#"))
        texts = (mark for mark in foreground if mark.id.startswith("#"))
        return paper, *picture, above, below, *texts

    def plain_marks(self, step: int, time_us: float | None = None) -> tuple[Mark, ...]:
        """Return `marks` before their zoom."""
        scene = self.document.frames[step].scene
        pen = self._make_pen(step, time_us)
        paper = Mark(
            id="#paper",
            kind="rect",
            x=0,
            y=0,
            numbers=(self.width, self.height),
            style=Style(self.paper),
        )
        marks = (
            paper,
            *self._draw_picture(scene, pen),
            *self._draw_title_and_caption(self._find_text_step(step), scene, pen),
        )
        return tuple(
            _make_ids_unique(mark for mark in marks if mark.kind != "text" or mark.text.strip())
        )

    def _find_text_step(self, step: int) -> int:
        """Return the page whose title and caption a frame shows."""
        if self.document.is_walkthrough:  # a sentence appears with the motion that leads to it
            return self.steps[bisect_left(self.steps, step)]
        return self.steps[max(bisect_right(self.steps, step) - 1, 0)]

    def _make_pen(self, step: int, time_us: float | None = None) -> Pen:
        now = self.document.frames[step].time_us if time_us is None else time_us
        return Pen(now, self.theme, self.language)

    def _measure_rows(self, rows: int, size: float) -> float:
        return rows * LINE_HEIGHT * size + self._margin / 2 if rows else 0

    def _title_at(self, step: int) -> str:
        default_title = "" if self.document.is_walkthrough else self.document.title
        title = self.document.frames[step].scene.title or default_title
        return self.options.own_title or self._make_pen(step).resolve_text(title)

    def _caption_at(self, step: int) -> str:
        return self._make_pen(step).resolve_text(self.document.frames[step].scene.caption)

    def _wrap_title(self, step: int) -> list[str]:
        text = self._title_at(step) if self.options.title else ""
        return wrap(text, self._inner_width / BOLD, self._title_size) if text else []

    def _wrap_caption(self, step: int) -> list[str]:
        text = self._caption_at(step) if self.options.caption else ""
        bold = "".join(span.text for span in split_spans(text) if span.is_bold)
        # `wrap` measures regular letters. So leave room for the wider bold ones, but no more than
        # a fully bold line would need.
        bold_excess = (BOLD - 1) * text_width(bold, self._caption_size)
        line_width = max(self._inner_width - bold_excess, self._inner_width / BOLD)
        return balance_markers(wrap(text, line_width, self._caption_size)) if text else []

    def _draw_picture(self, scene: Scene, pen: Pen) -> Iterator[Mark]:
        corner = self._margin, self._top
        for mark in flatten_to_marks(scene.shapes, pen, corner):
            # The `numbers` of a rectangle are its width and height.
            if mark.id.endswith(CURTAIN) and mark.numbers[0] > 0:
                # Without a stroke, antialiasing lets the hidden shapes show at the curtain's edges.
                yield mark._replace(style=mark.style._replace(stroke=self.paper))
            else:
                yield mark
        if scene.card_width:
            frame, rule, texts = card_of(scene, pen, corner)
            yield frame
            yield from flatten_to_marks(scene.card, pen, (frame.x, frame.y))
            yield from filter(None, (rule, *texts))

    def _draw_title_and_caption(self, text_step: int, scene: Scene, pen: Pen) -> Iterator[Mark]:
        ink = pen.colour("ink")
        left = self._margin
        size = self._title_size
        headline = self._wrap_title(text_step)
        for row, line in enumerate(headline):
            y = self._margin + size * (1 + LINE_HEIGHT * row)
            yield text_mark(f"#title/{row}", (left, y), (Run(line, 600),), ink, size=size)
        # The time of an animation in single steps may only count them, so it gets no clock.
        clock = pen if self.document.pace == "time" else pen._replace(time_us=0)
        note = beside_title(scene, clock)
        note_size = 0.75 * size
        if (
            headline
            and widest(headline[0], size, weight=600) + widest(note, note_size) < self._inner_width
        ):
            position = left + self._inner_width, self._margin + size
            yield text_mark(
                "#beside", position, note, pen.colour("muted"), size=note_size, anchor="end"
            )
        size = self._caption_size
        for row, line in enumerate(self._wrap_caption(text_step)):
            y = self._bottom + self._margin / 2 + size * (1 + LINE_HEIGHT * row)
            yield text_mark(f"#caption/{row}", (left, y), make_runs(line), ink, size=size)


def _make_ids_unique(marks: Iterator[Mark]) -> Iterator[Mark]:
    """Rename a mark whose id is taken, since a scene of your own need not have unique ids."""
    used_ids: set[str] = set()
    for mark in marks:
        name = mark.id
        while name in used_ids:
            name += "+"
        used_ids.add(name)
        yield mark if name == mark.id else mark._replace(id=name)
