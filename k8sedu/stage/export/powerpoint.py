"""An animation as PowerPoint slides: one for each step, made of editable shapes.

The slides are meant to be pasted into an existing talk. Title and caption take that talk's text
color. The picture brings its own background, because its colors were chosen for it.

Left out: motion within a step, such as a message that arrives before the next one. GIF and MP4
show it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.export.drawingml import NATURAL_LEADING, Box, Paragraph, Run, TextBox
from k8sedu.stage.export.native_shapes import SlideMark
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.presentation import Group, Item, Slide, Transition, presentation
from k8sedu.stage.export.template import HEIGHT, WIDTH
from k8sedu.stage.rendering.card import full_width
from k8sedu.stage.rendering.marks import Pen
from k8sedu.stage.rendering.svg import beside_title
from k8sedu.stage.scenes.emphasis import split_spans
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.text_metrics import BOLD, widest, wrap
from k8sedu.stage.scenes.theme import colour

SIDE = 40
EDGE = 22
GAP = 14
"""The margins of a slide at its sides and at its top and bottom, and the gap between its parts."""
TITLE_SIZE = 32
BESIDE_SIZE = 20
"""The font size of the subtitle or the time beside the title."""
CAPTION_SIZE = 24
SHORT_CAPTION_SIZE = 30
"""For a lecture hall, if every caption then fits on one line."""
RIM = 6
"""How far the background reaches beyond the picture, in px of the slide."""
NEXT = Words("Next: {}", "下一步：{}")


class Pictures:
    """The steps of an animation as shapes, as large as a box on a slide allows.

    Attributes:
        steps: the numbers of the frames that become slides.
        transition: how one step replaces another.
    """

    def __init__(self, pages: Pages, room: Box, *, prefix: str = "") -> None:
        """Center the picture in `room`. The `prefix` tells apart the animations of one slide."""
        picture_options = replace(pages.options, title=False, caption=False)
        film = _match_aspect_ratio(pages.document, room)
        self._pages = Pages(film, picture_options)
        # PowerPoint's Morph transition pairs shapes whose names are equal and start with "!!".
        self._prefix = f"!!{prefix}"
        self.steps = pages.steps
        # Where simulated time passes between two steps, few shapes are on both, and a shape that
        # glides would show a motion that did not happen.
        self.transition: Transition = "morph" if pages.document.pace == "step" else "fade"
        scene = film.frames[pages.first].scene
        self._scale = scale = min(room.width / full_width(scene), room.height / scene.height)
        width = scale * full_width(scene)
        height = scale * scene.height
        x = room.x + (room.width - width) / 2
        y = room.y + (room.height - height) / 2
        self._box = Box(x - RIM, y - RIM, width + 2 * RIM, height + 2 * RIM)
        # The marks' coordinates include the page's margin, which the slide leaves out.
        margin = scale * (self._pages.width - full_width(scene)) / 2
        self._origin = x - margin, y - margin

    def shapes(self, step: int) -> Iterator[Item]:
        """Yield the background, which carries the alternative text, and the shapes of a step."""
        page = self._pages.page(step)
        # Screen readers already read the title and the caption, so these are only a fallback.
        slide_text = " — ".join(filter(None, (page.title, page.caption)))
        alt = self._pages.describe_state(step) or slide_text
        yield TextBox(f"{self._prefix}#paper", self._box, fill=self._pages.paper, alt=alt)
        _paper, *marks = page.marks
        for mark in marks:
            yield SlideMark(self._prefix + mark.id, mark, self._origin, self._scale)

    def group(self, step: int) -> Group:
        """Return the background and the shapes of a step as one group."""
        paper, *shapes = self.shapes(step)
        assert isinstance(paper, TextBox)
        return Group(
            f"{self._prefix}#picture", self._box, (replace(paper, alt=""), *shapes), paper.alt
        )

    def shows_answer(self, step: int) -> bool:
        """Return whether a step is a walkthrough's sentence with `answer=True`, or follows one."""
        return any(frame.is_answer for frame in self._pages.document.frames[: step + 1])

    def caption_markup(self, step: int) -> str:
        """Return the caption of a step, with the markers of its emphasis."""
        frame = self._pages.document.frames[step]
        return text_at(frame.scene.caption, frame.time_us, self._pages.language)

    def caption(self, step: int, box: Box, size: float) -> Iterator[TextBox]:
        """Yield the caption of a step, if it has one."""
        runs = tuple(
            Run(
                span.text,
                size,
                is_bold=span.is_bold,
                is_italic=span.is_italic,
                is_code=span.is_code,
            )
            for span in split_spans(self.caption_markup(step))
        )
        if runs:
            yield TextBox(f"{self._prefix}#caption", box, (Paragraph(runs),))


def _match_aspect_ratio(film: Document, room: Box) -> Document:
    """A picture with a viewport fits any paper, so it gets the proportions of its room."""
    if film.frames[0].scene.viewport is None:
        return film
    aspect_ratio = room.height / room.width
    return film.with_scenes(lambda _, scene: replace(scene, height=scene.width * aspect_ratio))


def write(pages: Pages) -> bytes:
    """Return the pages as PPTX."""
    return presentation(
        _build_slides(pages), title=pages.title, language=pages.language, theme=pages.theme
    )


def _build_slides(pages: Pages) -> Iterator[Slide]:
    inner_width = WIDTH - 2 * SIDE
    captions = pages.captions
    headlines = _build_headlines(pages) if pages.options.title else [[] for _ in captions]
    boxes = (text.box for headline in headlines for text in headline)
    top = GAP + max((box.y + box.height for box in boxes), default=0)
    are_short = all(
        len(wrap(text, inner_width / BOLD, SHORT_CAPTION_SIZE)) <= 1
        for text in pages.marked_captions
    )
    size = SHORT_CAPTION_SIZE if are_short or pages.document.is_walkthrough else CAPTION_SIZE
    caption_height = (
        _measure_tallest(pages.marked_captions, inner_width, size) if pages.options.caption else 0
    )
    caption_box = Box(SIDE, HEIGHT - EDGE - caption_height, inner_width, caption_height)
    picture_box = Box(SIDE, top, inner_width, caption_box.y - GAP - top)
    # Without a heading, a walkthrough's sentences are the titles, and so make up the outline.
    is_title = pages.document.is_walkthrough and not any(headlines)
    if is_title:
        caption_box = caption_box._replace(y=EDGE)
        picture_box = picture_box._replace(y=EDGE + caption_height + GAP)
    pictures = Pictures(pages, picture_box)
    for number, step in enumerate(pages.steps):
        items = [*headlines[number], *pictures.shapes(step)]
        if pages.options.caption:
            items += (
                replace(text, is_title=is_title)
                for text in pictures.caption(step, caption_box, size)
            )
        notes = [captions[number]]
        if number + 1 < len(captions) and captions[number + 1]:
            notes.append(NEXT.in_(pages.language).format(captions[number + 1]))
        yield Slide(items, "\n".join(notes).strip(), pictures.transition if number else "none")


def _build_headlines(pages: Pages) -> list[list[TextBox]]:
    """Return for each step its title, and the subtitle or the time to the right of it."""
    titles = [page.title for page in pages]
    frames = (pages.document.frames[step] for step in pages.steps)
    notes = [
        beside_title(frame.scene, Pen(frame.time_us, pages.theme, pages.language))
        for frame in frames
    ]
    note_width = min(max(widest(text, BESIDE_SIZE) for text in notes) + GAP, WIDTH / 3)
    width = WIDTH - 2 * SIDE - note_width
    title_box = Box(SIDE, EDGE, width, _measure_tallest(titles, width, TITLE_SIZE))
    note_box = title_box._replace(x=SIDE + width, width=note_width)
    muted = colour("muted", pages.theme)
    headlines = []
    for title, note in zip(titles, notes, strict=True):
        title_paragraph = Paragraph((Run(title, TITLE_SIZE, is_bold=True),))
        note_paragraph = Paragraph((Run(note, BESIDE_SIZE, muted),), align="r")
        headline = []
        if title:
            headline.append(TextBox("!!#title", title_box, (title_paragraph,), is_title=True))
        if note and not pages.document.is_walkthrough:
            headline.append(TextBox("!!#beside", note_box, (note_paragraph,), anchor="ctr"))
        headlines.append(headline)
    return headlines


def _measure_tallest(texts: Sequence[str], width: float, size: float) -> float:
    """Return the room that the longest text needs, so that the picture stays in place."""
    rows = (len(wrap(text, width / BOLD, size)) for text in texts if text)
    return max(rows, default=0) * size * NATURAL_LEADING
