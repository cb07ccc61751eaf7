"""Find what a name means in a picture. Whatever can be read there is a name.

A *mark* is any visible shape with its bounds (a `Footprint`), and a *label* is a mark with text.
`shape.label` is something else: the shape's tooltip. A *thing* is an object that the view declares,
such as a server, and a *part* is a class of shapes, such as all timers. The *box* of a label is the
rectangle or circle behind it. `Box.level` is the y of a center.

Ids are paths, and show what belongs together: `node/n1/name` is the title of `node/n1`.
"""

import re
import unicodedata
from collections.abc import Iterable, Iterator
from functools import cached_property, lru_cache
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.footprints import (
    Footprint,
    enclose,
    find_center,
    grow,
    holds,
    list_footprints,
    measure_gap,
)
from k8sedu.stage.scenes.parts import Parts, Thing, compile_pattern
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Rect

TALLEST_BOX = 96
"""A taller shape counts as a label's box only if the label is its title."""
LINE_GAP = 6
"""A line that ends this near to a box leads to it."""
WIDEST_LINE_SPACING = 1.6
TITLE_ID = re.compile(r"(.+)/(?:name|title)")
OVERHANG = 8
"""How far the estimated width of a label may reach beyond its box."""
ICON_GAP = 9
TYPED_FORMS = str.maketrans("’‘“”−–、", "''\"\"--,", "\u2060")
"""Maps typographic punctuation to what a keyboard has, and removes the invisible word joiner."""
CAPTION_ID = re.compile(r"(.+)/(?:text|name|label)(?:#.*)?")
"""The id of a label that names the shapes whose ids begin like its own."""


class Name(NamedTuple):
    """A name that has been found once, and can be found again in other frames and forms."""

    text: str
    ids: frozenset[str] = frozenset()
    """The shapes that had it. Another form may word them differently."""
    is_whole: bool = False
    """Whether it was a whole label. Then it never means a part of another one."""
    is_single: bool = False
    """Whether it means only the label in `ids`, of several with this text, as in `follower@n2`."""
    is_thing: bool = False
    neighbor: str = ""
    """The text after the `@`."""
    is_part: bool = False
    wordings: tuple[Words, ...] = ()
    """The whole texts of these labels."""


@lru_cache(maxsize=8192)
def normalize(text: str) -> str:
    """Return a text without the differences that nobody types on purpose.

    >>> normalize("Kube-proxy’s  rules，v = 3")
    "kube-proxy's rules,v=3"
    """
    normalized = unicodedata.normalize("NFKC", text).translate(TYPED_FORMS).casefold()
    return re.sub(r" ?([,=:\u2e80-\u9fff]) ?", r"\1", " ".join(normalized.split()))


@lru_cache(maxsize=8192)
def mentions(text: str | Words | None, phrase: str) -> bool:
    """Return whether a text has these whole words, in either language.

    >>> mentions("to 10.244.1.10", "10.244"), mentions("n12", "n1"), mentions("web-1", "1")
    (True, False, False)
    >>> mentions("put /locks/backup", "/backup")
    False
    """
    if not text or not phrase.strip():
        return False
    return any(_compile_phrase(phrase).search(normalize(wording)) for wording in as_bilingual(text))


@lru_cache(maxsize=1024)
def _compile_phrase(phrase: str) -> re.Pattern[str]:
    normalized = normalize(phrase)
    # Only an ASCII word or a path needs a boundary, because Chinese has none between its words.
    lookbehind = r"(?<!\w)" if re.match(r"[\w/]", normalized, re.ASCII) else ""
    lookahead = r"(?!\w)" if re.search(r"\w$", normalized, re.ASCII) else ""
    if normalized.isdigit():
        # "1" is not in "web-1", "0.1" or "1.5".
        lookbehind = r"(?<![\w.-])"
        lookahead = r"(?!\w|\.\d)"
    return re.compile(lookbehind + re.escape(normalized) + lookahead, re.ASCII)


@lru_cache(maxsize=8192)
def reads_as(text: str | Words | None, name: str) -> bool:
    """Return whether a text is this name, in either language."""
    return bool(text) and normalize(name) in map(normalize, as_bilingual(text or ""))


def _is_abbreviation(label: Footprint, name: str) -> bool:
    """Return whether a label such as "web…5lptw" could be a shortened form of a name."""
    if label.shape.label:
        return False  # the tooltip has the whole name, so there is nothing to guess
    for wording in label.text or ():
        # `normalize` turns "…" into three dots.
        pieces = normalize(wording).split("...")
        if any(pieces) and re.fullmatch(".+".join(map(re.escape, pieces)), normalize(name)):
            return True
    return False


def _omits_noun(label: Footprint, name: str) -> bool:
    """Return whether a label shows only the number of a name such as "term 3", going by its id."""
    noun, _, number = name.partition(" ")
    return label.shape.id == f"{noun}/{number}" and reads_as(label.text, number)


class Picture:
    """One instant of a scene, in which names can be looked up."""

    def __init__(self, scene: Scene, parts: Parts, time_us: int) -> None:
        """Nothing is measured before it is needed."""
        self.scene = scene
        self.parts = parts
        self.time_us = time_us

    @cached_property
    def marks(self) -> list[Footprint]:
        """All that can be seen on the stage."""
        return list_footprints(self.scene.shapes, self.time_us)

    @cached_property
    def card_marks(self) -> list[Footprint]:
        """All that can be seen on the card, which is to the right of the stage."""
        marks = list_footprints(self.scene.card, self.time_us)
        return [
            mark._replace(box=mark.box._replace(x=mark.box.x + self.scene.width)) for mark in marks
        ]

    @cached_property
    def labels(self) -> list[Footprint]:
        """All that can be read."""
        return [mark for mark in (*self.marks, *self.card_marks) if mark.text]

    @cached_property
    def things(self) -> list[Thing]:
        """The things that the view has declared, such as servers."""
        return list(self.parts.find_things(self.scene))

    def look_up(self, text: str) -> Name | None:
        """Return what a text names here, if anything."""
        exact_matches = self._find_exact_matches(text)
        marks = exact_matches or self._find_partial_matches(text)
        is_thing = bool(self.find_things(Name(text)))
        if not marks and not is_thing:
            return None
        return Name(
            text,
            frozenset(mark.shape.id for mark in marks),
            is_whole=bool(exact_matches),
            is_thing=is_thing,
            wordings=tuple(dict.fromkeys(mark.text for mark in marks if mark.text)),
        )

    def single_out(self, name: Name, neighbor: Name) -> Name | None:
        """Of several labels with a name, choose the neighbor's own, or else the nearest."""
        marks = self.find(name)
        references = self.find(neighbor)
        if not marks or not references:
            return None
        if neighbor.is_thing:
            neighbor_marks = self.list_thing_shapes(neighbor)
            neighbor_labels = [mark for mark in marks if mark in neighbor_marks]
            marks = neighbor_labels or [
                mark for mark in marks if self._is_near_thing(mark, references)
            ]
        if not marks:
            return None
        nearest = min(marks, key=lambda mark: measure_gap(mark.box, references[0].box))
        return name._replace(
            ids=frozenset({nearest.shape.id}),
            is_single=True,
            neighbor=neighbor.text,
            is_thing=False,
        )

    def list_thing_shapes(self, name: Name) -> list[Footprint]:
        """Return the shapes of the things with a name."""
        patterns = [compile_pattern(thing.ids) for thing in self.find_things(name)]
        return [mark for mark in self.marks if any(ids.match(mark.shape.id) for ids in patterns)]

    def _is_near_thing(self, label: Footprint, references: list[Footprint]) -> bool:
        """Return whether a label is in a thing's row, or nearer to it than to other things."""
        if any(
            abs(label.box.level - reference.box.level) < reference.box.h for reference in references
        ):
            return True
        names = [
            mark
            for mark in self.labels
            if mark is not label and any(reads_as(mark.text, thing.name) for thing in self.things)
        ]
        nearest = min([*references, *names], key=lambda mark: measure_gap(mark.box, label.box))
        # A label above the first row of a table is a column heading, and not part of that row.
        is_row_heading = any(mark.box.x == nearest.box.x for mark in names if mark is not nearest)
        return nearest in references and not (is_row_heading and label.box.y < nearest.box.y)

    def find_things(self, name: Name) -> list[Thing]:
        """Return the declared things with a name."""
        if name.is_single:
            return []
        label_ids = {label.shape.id for label in self.labels if reads_as(label.text, name.text)}
        return [
            thing
            for thing in self.things
            if thing.label in label_ids or reads_as(Words(thing.name, thing.key), name.text)
        ]

    def find(self, name: Name) -> list[Footprint]:
        """Return the labels with a name, the most prominent first."""
        marks = self._find_exact_matches(name.text)
        if not marks and not name.is_whole:
            marks = self._find_partial_matches(name.text)
        return [mark for mark in marks if not name.is_single or mark.shape.id in name.ids]

    def find_again(self, name: Name) -> list[Footprint]:
        """Return the labels with a name, or else what stands for them in this form."""
        if name.is_part:
            return [mark for mark in self.marks if name.text in self.parts.owners(mark.shape.id)]
        marks = self.find(name) or [mark for mark in self.marks if mark.shape.id in name.ids]
        if marks or name.is_single:
            return marks
        return self._find_partial_matches(name.text)

    def _find_exact_matches(self, text: str) -> list[Footprint]:
        thing_label_ids = {thing.label for thing in self.find_things(Name(text))}
        labels = [
            label
            for label in self.labels
            if label.shape.id in thing_label_ids
            or reads_as(label.text, text)
            or reads_as(label.shape.label, text)
            or _omits_noun(label, text)
        ]
        # If a title has this text, a line of a wrapped paragraph matches only by accident.
        if not thing_label_ids and any(TITLE_ID.fullmatch(label.shape.id) for label in labels):
            labels = [label for label in labels if not self._is_fragment(label)]
        # False sorts first: prefer the visible text, then things, then names, then large letters.
        return sorted(
            labels,
            key=lambda label: (
                not reads_as(label.text, text),
                label.shape.id not in thing_label_ids,
                not label.shape.id.endswith("/name"),
                -label.box.h,
            ),
        )

    def find_namesakes(self, name: Name) -> list[Footprint]:
        """Return the lines of longer texts that only happen to read as a name."""
        matches = (label for label in self.labels if reads_as(label.text, name.text))
        return [
            line
            for line in matches
            if self._is_fragment(line) and line not in self._find_exact_matches(name.text)
        ]

    def _is_fragment(self, label: Footprint) -> bool:
        """Return whether a label is one line of a longer text."""
        stem, _, number = label.shape.id.rpartition("/")
        if not number.isdecimal():
            return False
        neighbors = {f"{stem}/{int(number) - 1}", f"{stem}/{int(number) + 1}"}
        return any(
            0 < abs(other.box.y - label.box.y) < WIDEST_LINE_SPACING * label.box.h
            for other in self.labels
            if other.shape.id in neighbors
        )

    def _find_partial_matches(self, text: str) -> list[Footprint]:
        """Return the labels that match a text in part, trying the strictest match first."""
        if containing := [label for label in self.labels if mentions(label.text, text)]:
            return containing
        if wrapped := list(self._find_wrapped(text)):
            return wrapped
        if shortened := [label for label in self.labels if _is_abbreviation(label, text)]:
            return shortened
        return [mark for mark in self.marks if mentions(mark.shape.label, text)]

    def _find_wrapped(self, text: str) -> Iterator[Footprint]:
        """Yield the lines of a wrapped text. Their ids differ only in the last part."""
        paragraphs: dict[str, list[Footprint]] = {}
        for label in self.labels:
            paragraphs.setdefault(label.shape.id.rpartition("/")[0], []).append(label)
        for lines in paragraphs.values():
            texts = [line.text for line in lines if line.text]
            paragraph = Words(" ".join(en for en, _ in texts), " ".join(zh for _, zh in texts))
            if mentions(paragraph, text):
                yield from lines

    def find_box(self, label: Footprint) -> Footprint | None:
        """Return the rectangle or circle on which a label is written."""
        if not isinstance(label.shape, Label):
            return None
        center = Box(*find_center(label.box), 0, 0)
        boxes: list[Footprint] = []
        for mark in (*self.marks, *self.card_marks):
            shape = mark.shape
            if not isinstance(shape, Rect | Circle) or not (shape.fill or shape.stroke):
                continue
            surrounds_label = (
                label.box.h <= mark.box.h
                and holds(mark.box, center)
                and holds(grow(mark.box, OVERHANG), label.box)
            )
            if surrounds_label and (mark.box.h <= TALLEST_BOX or self.is_title(label, mark)):
                boxes.append(mark)
        return min(boxes, key=lambda mark: mark.box.w * mark.box.h, default=None)

    def is_title(self, label: Footprint, box: Footprint) -> bool:
        """Return whether a label names the box on which it stands, by their ids or its place."""
        title = TITLE_ID.fullmatch(label.shape.id)
        if title and compile_pattern(re.escape(title[1])).match(box.shape.id):
            return True
        if self.parts.ids or not box.shape.stroke:
            return False
        # In a picture without declared parts, the topmost text in an outlined box is its title.
        others = (mark for mark in self.list_contents(box) if mark.text and mark is not label)
        return all(mark.box.y > label.box.level for mark in others)

    def locate_part(self, name: Name) -> Box:
        """Return the area of a part: that of its boxes, if most of its labels are on them."""
        marks = self.find_again(name)
        boxes = [mark.box for mark in marks if isinstance(mark.shape, Rect | Circle)]
        labels = [mark.box for mark in marks if mark.text]
        labels_in_boxes = [
            label for label in labels if any(holds(grow(box, OVERHANG), label) for box in boxes)
        ]
        if boxes and 2 * len(labels_in_boxes) >= len(labels):
            return enclose(boxes)
        return enclose(mark.box for mark in marks)

    def list_links(self, box: Footprint) -> Iterator[Footprint]:
        """Yield the lines that lead to a box, with their labels."""
        reach = grow(box.box, LINE_GAP)
        for line in self.marks:
            if line.segments and not line.shape.id.startswith("axis/"):
                # The last stroke of an arrowhead begins at its tip.
                start, _ = line.segments[0]
                ends = start, *line.segments[-1]
                if any(holds(reach, Box(*end, 0, 0)) for end in ends):
                    yield from self._list_with_labels(line)

    def _list_with_labels(self, line: Footprint) -> list[Footprint]:
        line_labels = (
            label for label in self.labels if label.shape.id.rpartition("/")[0] == line.shape.id
        )
        return [line, *line_labels]

    def list_contents(self, box: Footprint) -> list[Footprint]:
        """Return a box and all that is drawn on it."""
        padded_box = grow(box.box, OVERHANG)
        return [
            mark
            for mark in (*self.marks, *self.card_marks)
            if holds(padded_box, mark.box) and holds(box.box, Box(*find_center(mark.box), 0, 0))
        ]

    def list_companions(self, label: Footprint) -> list[Footprint]:
        """Return a label with its icon, its arrow, and the shapes of which it is the only text."""
        all_icons = (mark for mark in self.marks if isinstance(mark.shape, Icon))
        icons = [icon for icon in all_icons if _is_beside(icon.box, label.box)]
        related_marks = []
        if caption := CAPTION_ID.fullmatch(label.shape.id):
            stem = compile_pattern(re.escape(caption[1]))
            related_marks = [mark for mark in self.marks if stem.match(mark.shape.id)]
        if any(mark.text and mark is not label for mark in related_marks):
            related_marks = []
        # A label's arrow has the same id as the label, or the id of its parent.
        stems = label.shape.id, label.shape.id.rpartition("/")[0]
        for line in (mark for mark in self.marks if mark.segments and mark.shape.id in stems):
            related_marks += self._list_with_labels(line)
        return [label, *icons, *related_marks]


def _is_beside(icon: Box, label: Box) -> bool:
    is_on_same_line = abs(icon.level - label.level) < label.h / 2
    return is_on_same_line and measure_gap(icon, label) < ICON_GAP


def collect_ids(marks: Iterable[Footprint]) -> set[str]:
    """Return the ids of some shapes."""
    return {mark.shape.id for mark in marks}
