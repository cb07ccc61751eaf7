"""Export a deck to PowerPoint, for lecturers who must submit, edit or combine slides.

The browser lays out the deck in the content area of a template, and `survey.js` reports what is
where. Titles and prose go into the template's placeholders. Code and tables become editable text,
and a film becomes a group of shapes. Everything else, such as a formula or a chart, becomes a
picture with alternative text.

Each press of the clicker is a slide: first the steps of a film, then the fragments. A heading asks
its question until a walkthrough's marked sentence, or else the last slide, adds the answer.

Left out: video and sound, which become pictures; the build says so.
"""

import base64
import json
import math
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, fields, replace
from importlib.resources import files
from itertools import count, repeat
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.host.files import write_whole
from k8sedu.markup.prose import plain
from k8sedu.slides.legibility import SmallestLabel, name_small_labels
from k8sedu.slides.structure import Deck
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.export.drawingml import (
    NATURAL_LEADING,
    Box,
    Cell,
    Paragraph,
    Placeholder,
    Run,
    Table,
    TextBox,
)
from k8sedu.stage.export.native_shapes import SlideMark
from k8sedu.stage.export.options import Options
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.powerpoint import RIM, Pictures
from k8sedu.stage.export.presentation import Group, Item, Picture, Slide, Transition, presentation
from k8sedu.stage.export.template import HEIGHT, WIDTH, Layout, Template, load_template
from k8sedu.stage.scenes.text_metrics import BOLD, wrap
from k8sedu.stage.scenes.theme import Theme

type SurveyedElement = Mapping[str, Any]
"""One thing that `survey.js` has found on a slide."""

_NO_FRAGMENT = -1
"""The fragment number of whatever is visible before the first click."""
LONGEST_ALT = 8_000
LARGEST_TYPE = 40
"""The first font size that `fit.js` tries."""
SMALLEST_TITLE = 12
SMALLEST_CAPTION = 24
"""18 pt. Above this size, a caption is no larger than the template's text."""
CAPTION_GAP = 8
WIDER_FONT = 1.15
"""How much wider than ours a template's font may be."""
LEADING = 1.42
"""As in `deck.css`. It leaves room for a template's gaps between paragraphs."""
END_OF_LINE = re.compile(r"</(?:p|li|h\d|tr|pre)>|<br ?/?>")
INDENT = "\ue002"
"""Stands for one level of indentation while spaces are stripped. It is for private use."""

NO_NUMBER = ".slide-number-pdf { display: none !important }"
SCROLL_TO = """(number) => {
    const sheet = document.querySelectorAll(".slides section > .sheet")[number];
    sheet.scrollIntoView();
    const { left, top } = sheet.getBoundingClientRect();
    return [left, top];
}"""


class _Film(NamedTuple):
    """A film on a slide, with the place, the size and the font of its caption."""

    pictures: Pictures
    name: str
    caption: Box
    size: float
    font: str

    def items(self, position: int) -> Iterator[Item]:
        step = self.pictures.steps[position]
        yield self.pictures.group(step)
        for text in self.pictures.caption(step, self.caption, self.size):
            runs = tuple(replace(run, font=self.font) for run in text.paragraphs[0].runs)
            yield replace(text, name=self.name, paragraphs=(Paragraph(runs),))


@dataclass(slots=True)
class _Sheet:
    """One slide of the deck. Each part has the number of the fragment that reveals it, or
    `_NO_FRAGMENT`. It replaces an earlier part of the same name.
    """

    layout: Layout
    parts: list[tuple[int, Item | _Film]] = field(default_factory=list)
    heading: list[Item] = field(default_factory=list)
    question: list[Item] = field(default_factory=list)
    placeholders: dict[str, Placeholder] = field(default_factory=dict)
    """The name of a text → the placeholder that it fills."""

    def slides(self, notes: str) -> Iterator[Slide]:
        """Yield a slide for each press of the clicker."""
        clicks = list(self._generate_clicks())
        has_film = any(isinstance(part, _Film) for _, part in self.parts)
        if self.question and len(clicks) == 1 and not has_film:
            # As in the deck, the answer waits for a click.
            clicks.append((_NO_FRAGMENT, {}, "fade"))
        for number, (fragment, film_positions, transition) in enumerate(clicks, 1):
            is_answered = number == len(clicks) or self._shows_answer(fragment, film_positions)
            items = list(self.question if self.question and not is_answered else self.heading)
            for index, (revealed_at, part) in enumerate(self.parts):
                if revealed_at <= fragment:
                    items += (
                        part.items(film_positions.get(index, 0))
                        if isinstance(part, _Film)
                        else [part]
                    )
            latest = {item.name: self._assign_placeholder(item) for item in items}
            yield Slide(list(latest.values()), notes, transition, self.layout)

    def _shows_answer(self, fragment: int, film_positions: Mapping[int, int]) -> bool:
        for index, (revealed_at, part) in enumerate(self.parts):
            if isinstance(part, _Film) and revealed_at <= fragment:
                step = part.pictures.steps[film_positions.get(index, 0)]
                if part.pictures.shows_answer(step):
                    return True
        return False

    def _assign_placeholder(self, item: Item) -> Item:
        if isinstance(item, TextBox) and item.name in self.placeholders:
            return replace(item, placeholder=self.placeholders[item.name])
        return item

    def _generate_clicks(self) -> Iterator[tuple[int, dict[int, int], Transition]]:
        """Yield the last visible fragment, how far each film has come, and the transition."""
        film_positions: dict[int, int] = {}
        for fragment in sorted({_NO_FRAGMENT, *(revealed_at for revealed_at, _ in self.parts)}):
            yield fragment, dict(film_positions), "none" if fragment < 0 else "fade"
            for index, (revealed_at, part) in enumerate(self.parts):
                if revealed_at == fragment and isinstance(part, _Film):
                    for position in range(1, len(part.pictures.steps)):
                        film_positions[index] = position
                        yield fragment, dict(film_positions), part.pictures.transition


def lay_out(html: str, template: Template) -> str:
    """Return a deck whose slides have the room and the font of a template."""
    zoom = _find_zoom(template)
    width, height = (side / zoom for side in template.size)
    font = re.sub(r"[^\w -]", "", template.font_name)
    rules = [
        (files("k8sedu.slides") / "template.css").read_text("utf-8"),
        f'.sheet {{ --font: "{font}"; --beside: {WIDTH - width}px; --below: {HEIGHT - height}px }}',
        # Our colors for text may be unreadable on another background.
        "" if template.is_own else ".sheet { --accent: var(--ink); --muted: var(--ink) }",
    ]
    for name, layout in _index_layouts(template).items():
        # A layout without a text placeholder borrows that of the content layout.
        body = (*layout.bodies, *template.content.bodies)[0]
        size = body.size / zoom
        margins = f"--title: {_format_margins(layout.title.box, zoom)}; --room: {_format_margins(body.box, zoom)}"
        growth = max(1, size / LARGEST_TYPE)
        leading = LEADING * max(1, body.spacing)
        rules.append(
            f".sheet.{name} {{ {margins}; --height: {body.box.height / zoom}px;"
            f" --size: {size}px; --growth: {growth}; --leading: {leading} }}"
        )
    return html.replace("</style></head>", f"{' '.join(rules)}</style></head>", 1)


def _index_layouts(template: Template) -> dict[str, Layout]:
    return {"plain": template.content, "title": template.opening, "part": template.section}


def _find_zoom(template: Template) -> float:
    """Return how much larger a template's slide is than its image on a sheet of the deck."""
    width, height = template.size
    return max(width / WIDTH, height / HEIGHT)


def _format_margins(box: Box, zoom: float) -> str:
    x, y, width, height = (length / zoom for length in box)
    sides = (y, WIDTH - x - width, HEIGHT - y - height, x)
    return " ".join(f"{max(side, 0)}px" for side in sides)


def save(
    deck: Deck,
    page: Any,
    target: Path,
    *,
    theme: Theme,
    notes: bool,
    template: Template | None = None,
) -> list[str]:
    """Write the PPTX atomically, and return remarks on small labels and on what it cannot play.

    `page` is a browser page with the deck from `lay_out`, after `paper.prepare`; `deck` is from
    `fit.fitted_deck`.

    Raises:
        ExportError: python-pptx is not installed.
    """
    template = template or load_template(theme=theme)
    script = (files("k8sedu.slides") / "survey.js").read_text("utf-8")
    survey = page.evaluate(script, _find_zoom(template))
    slides: list[Slide] = []
    remarks: list[str] = []
    labels: list[SmallestLabel] = []
    for number, (slide, slide_survey) in enumerate(zip(deck.slides, survey, strict=True)):
        speaker_notes = "\n\n".join(map(_convert_notes_to_text, slide.notes)) if notes else ""
        clicks = list(
            _Reader(page, number, theme, template).read_sheet(slide_survey).slides(speaker_notes)
        )
        sizes = [min(_measure_labels(click.items), default=math.inf) for click in clicks]
        smallest = min(sizes)
        labels.append(SmallestLabel(len(slides) + sizes.index(smallest) + 1, slide.title, smallest))
        slides += clicks
        remarks += [
            f"slide {number + 1}: {target.name} has only a picture of its <{element['played']}>"
            for element in slide_survey["items"]
            if element.get("played")
        ]
    data = presentation(
        slides, title=deck.title, language=deck.language, theme=theme, template=template
    )
    write_whole(target, data)
    return remarks + name_small_labels(labels, target.name)


def _measure_labels(items: Iterable[Item]) -> Iterator[float]:
    """Yield the font size of each text in the pictures of animations."""
    for item in items:
        if isinstance(item, Group):
            yield from _measure_labels(item.items)
        elif isinstance(item, SlideMark) and item.mark.kind == "text" and item.mark.opacity:
            yield item.mark.style.size * item.scale


def _convert_notes_to_text(html: str) -> str:
    """Return speaker notes as text, with a line for each paragraph or list item."""
    lines = (plain(part) for part in END_OF_LINE.split(_add_list_markers(html)))
    return "\n".join(filter(None, lines)).replace(INDENT, "    ")


def _add_list_markers(html: str) -> str:
    """Write out the numbers, bullets and indentation that a browser adds to list items."""
    # For each open list, outermost first, the markers of its remaining items.
    lists: list[Iterator[str]] = []

    def replace_tag(tag: re.Match[str]) -> str:
        name = tag[1].lower()
        if name == "ol":
            start = re.search(r"start=\W?(\d+)", tag[0])
            lists.append(f"{number}." for number in count(int(start[1]) if start else 1))
        elif name == "ul":
            lists.append(repeat("•"))
        elif lists and name == "li":
            return f"<br>{INDENT * (len(lists) - 1)}{next(lists[-1])} "
        elif lists:
            lists.pop()
        return "<br>"

    return re.sub(r"(?i)<(/?[ou]l|li)\b[^>]*>\s*", replace_tag, html)


class _Reader:
    """Turns what the browser has found on one slide into PowerPoint's items."""

    def __init__(self, page: Any, number: int, theme: Theme, template: Template) -> None:
        self.page = page
        self.number = number
        self.theme = theme
        self.template = template
        self.font = template.content.bodies[0].font

    def read_sheet(self, survey: SurveyedElement) -> _Sheet:
        # PowerPoint's Morph transition keeps an item in place if it has the same name on the next
        # slide. The prefix "!!" tells it to match by name.
        elements = {
            f"!!{element['kind']} {index}": element for index, element in enumerate(survey["items"])
        }
        texts = [name for name, element in elements.items() if element.get("is_prose")]
        texts += [name for name, element in elements.items() if element["kind"] == "film"]
        layout = _index_layouts(self.template)[survey["layout"]]
        if layout is self.template.content and len(texts) > 1:
            layout = self.template.two_contents
        # The further placeholders of a title slide are for a name or a date.
        bodies = layout.bodies if survey["layout"] == "plain" else layout.bodies[:1]
        sheet = _Sheet(layout, placeholders=dict(zip(texts, bodies, strict=False)))
        content = [name for name, element in elements.items() if element.get("is_content")]
        for name, element in elements.items():
            if element.get("is_footer") and self.template.content.footer:
                if layout.footer:  # a title slide often has none
                    footer = self.read_plain_text(element["paragraphs"][0], layout.footer, name)
                    sheet.parts.append((_NO_FRAGMENT, footer))
            elif element["kind"] == "heading":
                sheet.heading = self.read_heading(element, layout.title)
                if element["question"]:
                    sheet.question = [
                        self.read_plain_text(element["question"], layout.title, "!!title")
                    ]
            elif element["kind"] == "text":
                # A text that is the slide's only content gets the whole placeholder.
                is_alone = content == texts == [name] and bool(bodies)
                sheet.parts += self.read_text(element, name, bodies[0].box if is_alone else None)
            else:
                readers = {
                    "film": self.read_film,
                    "table": self.read_table,
                    "picture": self.read_picture,
                }
                sheet.parts.append((element["fragment"], readers[element["kind"]](element, name)))
        return sheet

    def read_plain_text(
        self, element: SurveyedElement, placeholder: Placeholder, name: str
    ) -> TextBox:
        """Return a title or a footer in the style of its placeholder, but smaller if necessary."""
        runs = self.read_paragraph(element).runs
        size = _fit_size("".join(run.text for run in runs), placeholder)
        runs = tuple(replace(run, size=size, color=None, is_bold=False) for run in runs)
        return TextBox(name, placeholder.box, (Paragraph(runs),), placeholder=placeholder)

    def read_heading(self, element: SurveyedElement, placeholder: Placeholder) -> list[Item]:
        title = self.read_plain_text(element["paragraphs"][0], placeholder, "!!title")
        if not element["picture"]:
            return [title]
        # A heading with a formula is a picture. Above the slide, its text still names the slide.
        above = title.box._replace(y=-2 * title.box.height)
        return [replace(title, box=above), self.read_picture(element["picture"], "heading")]

    def read_paragraph(self, element: SurveyedElement, left: float = 0) -> Paragraph:
        """Return a paragraph of a box that begins at `left`."""
        runs = tuple(Run(**_pick_fields(Run, run), font=self.font) for run in element["runs"])
        indent = element.get("left", left) - left
        return Paragraph(**_pick_fields(Paragraph, element, runs=runs, left=indent))

    def read_text(
        self, element: SurveyedElement, name: str, room: Box | None
    ) -> Iterator[tuple[int, Item]]:
        """Yield a text again for each fragment that adds paragraphs to it."""
        box = Box(*element["box"])
        first_fragment = element["fragment"]
        paragraphs = [
            (paragraph.get("fragment", first_fragment), paragraph)
            for paragraph in element["paragraphs"]
        ]
        for last_fragment in sorted({first_fragment, *(fragment for fragment, _ in paragraphs)}):
            visible = tuple(
                self.read_paragraph(paragraph, box.x)
                for revealed_at, paragraph in paragraphs
                if revealed_at <= last_fragment
            )
            values = _pick_fields(TextBox, element, box=room or box, paragraphs=visible)
            yield last_fragment, TextBox(name, **values)

    def read_table(self, element: SurveyedElement, name: str) -> Item:
        def read_cell(surveyed_cell: SurveyedElement) -> Cell:
            paragraph = self.read_paragraph(surveyed_cell["paragraph"])
            box = Box(*surveyed_cell["box"])
            return Cell(**_pick_fields(Cell, surveyed_cell, box=box, paragraph=paragraph))

        return Table(name, tuple(map(read_cell, element["cells"])), element["has_header"])

    def read_picture(self, element: SurveyedElement, name: str) -> Item:
        box = Box(*element["box"])
        alt = element["alt"][:LONGEST_ALT]
        if "data" in element:
            return Picture(name, box, base64.b64decode(element["data"]), alt)
        # A screenshot has whole pixels, and ends at the edge of the slide.
        zoom = _find_zoom(self.template)
        box = Box(*(length / zoom for length in box))
        x = max(int(box.x), 0)
        y = max(int(box.y), 0)
        right = int(box.x + box.width + 1)
        bottom = int(box.y + box.height + 1)
        box = Box(x, y, min(right, WIDTH) - x, min(bottom, HEIGHT) - y)
        left, top = self.page.evaluate(SCROLL_TO, self.number)
        data = self.page.screenshot(
            clip=box._replace(x=left + x, y=top + y)._asdict(), style=NO_NUMBER
        )
        return Picture(name, Box(*(length * zoom for length in box)), data, alt)

    def read_film(self, element: SurveyedElement, name: str) -> _Film:
        options = Options(theme=self.theme, short=element["is_short"], step=element["still"])
        pages = Pages(decode(json.loads(element["film"])), options)
        x, y, width, height = element["box"]
        body = self.template.content.bodies[0]
        size = min(element["caption_size"], max(body.size, SMALLEST_CAPTION))
        line_width = width / (BOLD if self.template.is_own else WIDER_FONT)
        line_counts = (len(wrap(text, line_width, size)) for text in pages.marked_captions if text)
        caption_height = min(
            max(line_counts, default=0) * size * NATURAL_LEADING * body.spacing, height / 2
        )
        # The caption is at the foot of the content area, and the picture gets all the rest.
        caption = Box(x, y + height - caption_height, width, caption_height)
        picture_area = Box(
            x + RIM, y + RIM, width - 2 * RIM, height - caption_height - CAPTION_GAP - 2 * RIM
        )
        _, _, element_index = name.rpartition(" ")
        pictures = Pictures(pages, picture_area, prefix=f"{element_index}/")
        return _Film(pictures, name, caption, size, self.font)


def _fit_size(text: str, placeholder: Placeholder) -> float:
    """Return the largest font size at which a text fits a placeholder, up to that one's own.
    PowerPoint shrinks a text only after someone edits it.
    """
    text = text.upper() if placeholder.has_capitals else text
    size = placeholder.size
    while size > SMALLEST_TITLE:
        lines = len(wrap(text, placeholder.box.width / BOLD, size))
        if (
            lines == 1
            or lines * size * NATURAL_LEADING * placeholder.spacing <= placeholder.box.height
        ):
            break
        size -= 1
    return size


def _pick_fields(kind: type[Any], element: SurveyedElement, **changes: Any) -> dict[str, Any]:
    """Return the values that are fields of a dataclass, with these changes."""
    values = {
        member.name: element[member.name] for member in fields(kind) if member.name in element
    }
    return values | changes
