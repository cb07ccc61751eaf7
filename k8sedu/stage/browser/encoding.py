"""Encode a document as compact JSON: only the changes between scenes, and each string once.

In a film of 200 steps, nearly everything repeats: nodes stay in place, two messages move. So a
frame is encoded as its new, changed and removed shapes, a changed shape as its changed fields, and
a string in two languages as a row of a table. `js/film.js` decodes it.

Shapes are identified by numbers, the positions of their ids in `ids`. This is also their drawing
order; see `drawing_order`.

The keys of a frame are t (time), k (kind), a (actor), c (caption), e (description), p (panels),
s (new and changed shapes), x (removed shapes), r (reset), and those of
`Encoder.encode_surroundings`. `decoding` reverses the encoding in Python.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import MISSING, fields, replace
from functools import cache, lru_cache
from itertools import compress, count, filterfalse
from operator import attrgetter, is_not
from typing import Any, NamedTuple

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import Words, language
from k8sedu.stage.animation.document import Control, Document, Frame
from k8sedu.stage.animation.frame_progress import ENCODING, collect_frames
from k8sedu.stage.animation.pacing import poster, stops
from k8sedu.stage.browser.drawing_order import merge_drawing_orders
from k8sedu.stage.browser.state_rows import encode_rows
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.icons import outline
from k8sedu.stage.scenes.motion import Countdown, Ramp, Text
from k8sedu.stage.scenes.panels import Panel
from k8sedu.stage.scenes.scene import Handle, Scene
from k8sedu.stage.scenes.shapes import (
    Arc,
    Circle,
    Detail,
    Group,
    Icon,
    Label,
    Line,
    Path,
    Rect,
    Shape,
    Token,
)
from k8sedu.stage.scenes.theme import canonical

VERSION = 1
type Json = Any

KINDS: dict[type[Shape], str] = {
    Circle: "circle",
    Rect: "rect",
    Line: "line",
    Path: "path",
    Arc: "arc",
    Label: "label",
    Icon: "icon",
    Token: "token",
    Group: "group",
}
type Placed = dict[str, tuple[Shape, dict[str, Json]]]
"""Shapes by id, each with the fields that place it: `{"parent": 7}`, `{"card": True}` or `{}`."""
TYPES = {name: kind for kind, name in KINDS.items()}
PLACEMENT_FIELDS = ("kind", "parent", "card", "layer")
ROLES = frozenset({"fill", "stroke", "text_fill", "halo"})
COLOR_AND_ICON_FIELDS = ROLES | {"name", "icon"}
"""The fields whose string names a color or an icon."""
NUMBERS = frozenset({int, float})
READ_SURROUNDINGS = attrgetter(
    "subtitle", "focus", "details", "title", "axis", "stages", "stage", "handles", "viewport"
)
"""Reads the fields of a scene that `Encoder.encode_surroundings` encodes. They seldom change."""


class TableSizes(NamedTuple):
    """The numbers of rows in the tables of an encoded film."""

    words: int = 0
    ids: int = 0
    panels: int = 0


def encode(document: Document) -> dict[str, Json]:
    """Return the film in all its forms as values for `json.dumps`. O(shapes in all scenes)."""
    return add_phone(Encoder().film(document), document)


def add_slides(film: dict[str, Json], document: Document) -> dict[str, Json]:
    """Return an encoded film with its version for slides, which shares only its defaults."""
    if document.lecture is None or "lecture" in film:
        return film
    slides = Encoder().film(_copy_controls(document.lecture, document))
    del slides["defaults"]
    return film | {"lecture": slides}


def add_phone(film: dict[str, Json], document: Document) -> dict[str, Json]:
    """Return an encoded film with its arrangement for a phone, and with those of its close-ups."""
    phone_film = phone_of(document)
    if phone_film is not None and "phone" not in film:
        phone = Encoder().film(phone_film)
        # Its words repeat the last table of the film, and gzip only finds a repeat that is near.
        film = film | {"phone": {"words": phone["words"]} | phone}
    return add_phone_to_close_ups(film, document)


def add_phone_to_close_ups(film: dict[str, Json], document: Document) -> dict[str, Json]:
    """Return an encoded film whose close-ups have their arrangements for a phone."""
    if not document.close_ups:
        return film
    close_ups = {
        name: add_phone(film["close_ups"][name], close_up)
        for name, close_up in document.close_ups().items()
    }
    return film | {"close_ups": close_ups}


def phone_of(document: Document) -> Document | None:
    """Return the film in its arrangement for a phone, if it has one."""
    if document.phone is None:
        return None
    return replace(document, frames=document.phone, phone=None, lecture=None, close_ups=None)


def defaults() -> dict[str, dict[str, Json]]:
    """Return the default values of the fields for each kind of shape."""
    return {name: _defaults_of(name) for name in KINDS.values()}


@cache
def _defaults_of(kind: str) -> dict[str, Json]:
    values = {
        field.name: field.default
        for field in fields(TYPES[kind])
        if field.default is not MISSING and field.name != "details"
    }
    return {name: value for name, value in values.items() if value is not None}


class Encoder:
    """Encodes a film, and collects its strings, icons, panels and shape ids in tables."""

    def __init__(self, after: TableSizes | None = None) -> None:
        """Start with empty tables, whose rows are numbered after those of earlier frames. The table
        of ids is complete before the first frame is encoded.
        """
        self.after = after or TableSizes()
        self.sizes: list[TableSizes] = []
        """The sizes of the tables after each frame."""
        self.words: dict[Words, int] = {}
        self.ids: dict[str, int] = {}
        self.icons: dict[str, tuple[str, bool]] = {}
        self.panels: dict[Panel, int] = {}
        self._description: Description = ()
        self._parts: dict[int, Placed] = {}
        """The results of `flat`: each outermost shape with its contents."""
        self._shapes: dict[int, dict[str, Json]] = {}
        """The encoded shapes by Python's `id()`; `_parts` keeps them alive."""

    @pause_gc()
    def film(self, document: Document) -> dict[str, Json]:
        """Return the encoded film, without its arrangement for a phone."""
        timing = {"stops": [list(stop) for stop in stops(document)], "poster": poster(document)}
        return self.rest(document, 0) | timing

    @pause_gc()
    def rest(self, document: Document, first: int) -> dict[str, Json]:
        """Return the film from a frame on, without its timing. The frames are encoded first, so
        that a patch can keep the rows that they use, and the tables last, because they grow.
        """
        scene = document.frames[0].scene
        frames = document.frames[first:]
        order = merge_drawing_orders(frame.scene for frame in frames)
        self.ids = {key: number for number, key in enumerate(order, self.after.ids)}
        steps = list(collect_frames(self.frames(frames), len(frames), ENCODING))
        if first and steps:
            steps[0]["r"] = 1  # the browser must forget the shapes and texts of the frame before
        film = {
            "version": VERSION,
            "title": self.text(document.title),
            "paper": [scene.width, scene.height, scene.card_width, scene.card_height],
            "pace": document.pace,
            "spotlight": document.spotlight,
            "slowdown": document.slowdown,
            "end_us": document.last_us,
            "start": document.start,
            "language": document.language or language(),
            "theme": document.theme,
            "source": document.source,
            "program": document.program,
            "plays": document.plays,
            "until": document.until,
            "notice": self.text(document.notice),
            "lasts_s": document.lasts_s,
            **self._encode_timeline(document),
            **self._encode_interface(document),
            "frames": steps,
            "has_phone": document.phone is not None,
        }
        if document.is_walkthrough:
            film["is_walkthrough"] = True
        if document.script:
            film["script"] = document.script._asdict()
            if document.puzzle:
                film["script"]["puzzle"] = document.puzzle
        if document.close_ups:
            close_ups = document.close_ups().items()
            film["close_ups"] = {
                name: Encoder().film(replace(close_up, lecture=None))
                for name, close_up in close_ups
            }
        # A walkthrough's slides would double its size, so only the build of a page adds them.
        if not document.is_walkthrough:
            film = add_slides(film, document)
        return film | {
            "defaults": defaults(),
            "words": [list(pair) for pair in self.words],
            "ids": list(self.ids),
            "icons": self.icons,
            "panels": [_encode_panel(panel) for panel in self.panels],
        }

    def _encode_timeline(self, document: Document) -> dict[str, Json]:
        bands = [
            [band.start_us, band.end_us, self.text(band.text), canonical(band.role), band.faint]
            for band in document.bands
        ]
        marks = [
            [mark.time_us, self.icon(mark.icon), self.text(mark.label)] for mark in document.marks
        ]
        jumps = [
            [self.text(jump.label), list(jump.steps), self.text(jump.short or jump.label)]
            for jump in document.jumps
        ]
        return {"bands": bands, "marks": marks, "jumps": jumps}

    def _encode_interface(self, document: Document) -> dict[str, Json]:
        legend = [self.legend(entry._asdict()) for entry in document.legend]
        menus = {
            name: [[action.name, self.text(action.label)] for action in menu]
            for name, menu in document.menus.items()
        }
        controls = [self.control(control) for control in document.controls]
        return {"legend": legend, "menus": menus, "controls": controls}

    def text(self, text: Text | None) -> Json:
        """Return a plain string unchanged, a pair as its row number, and a countdown as its time,
        row number and, if it is not ms, unit.
        """
        if type(text) is str:  # by far the most frequent case
            return text
        if isinstance(text, Words):
            if text.en == text.zh:
                return text.en
            return self.words.setdefault(text, self.after.words + len(self.words))
        if isinstance(text, Countdown):
            unit = [text.unit_us] if text.unit_us != 1_000 else []
            return [text.due_us, self.text(text.form), *unit]
        return text

    def icon(self, name: str) -> str:
        """Add the icon's outline to the table and return its name."""
        self.icons.setdefault(name, outline(name))
        return name

    def legend(self, entry: dict[str, Json]) -> dict[str, Json]:
        """Return an encoded entry of the legend."""
        if entry["icon"]:
            self.icon(entry["icon"])
        return entry | {"text": self.text(entry["text"]), "role": canonical(entry["role"])}

    def control(self, control: Control) -> dict[str, Json]:
        """Return an encoded control with its kind."""
        encoded: dict[str, Json] = control._asdict() | {
            "kind": type(control).__name__.lower(),
            "label": self.text(control.label),
        }
        encoded |= {
            name: self.text(encoded[name]) for name in ("apply", "printed") if name in encoded
        }
        if "options" in encoded:
            encoded["options"] = [[value, self.text(label)] for value, label in encoded["options"]]
        return encoded

    def frames(self, frames: Iterable[Frame]) -> Iterator[dict[str, Json]]:
        """Yield each frame as the difference from the previous one."""
        previous: dict[int, Shape] = {}
        present_ids: set[str] = set()
        shape_count = 0
        # The last value of each key of `encode_surroundings`. Those listed here start out empty.
        last_texts: dict[str, Json] = {"h": "", "w": [], "n": [], "i": 0, "g": [], "v": []}
        last_encoded: dict[str, dict[str, Json]] = {}
        panels: tuple[Panel, ...] = ()
        surroundings = None
        for frame in frames:
            # Scenes share their unchanged shapes, so comparing identities finds the changes.
            current = _index_by_identity(frame.scene)
            removed = [self._parts[key] for key in filterfalse(current.__contains__, previous)]
            added = [
                self.flat(key, current[key]) for key in filterfalse(previous.__contains__, current)
            ]
            old = _merge_parts(removed)
            new = _merge_parts(added)
            shape_count += sum(map(len, added)) - sum(map(len, removed))
            present_ids.difference_update(old)
            present_ids.update(new)
            outermost_count = len(frame.scene.shapes) + len(frame.scene.card)
            # Either two shapes have the same id, or one object is in the scene twice.
            if len(present_ids) < shape_count or len(current) < outermost_count:
                frame.scene.check()  # raises an error that names the duplicate
            step = self._begin_step(frame)
            old_surroundings = surroundings
            surroundings = READ_SURROUNDINGS(frame.scene)
            texts = {"c": self.text(frame.scene.caption)}
            if surroundings != old_surroundings:
                texts |= self.encode_surroundings(frame.scene)
            for key, value in texts.items():
                if last_texts.get(key) != value:
                    step[key] = last_texts[key] = value
            if frame.scene.panels != panels:
                panels = frame.scene.panels
                step["p"] = [
                    self.panels.setdefault(panel, self.after.panels + len(self.panels))
                    for panel in panels
                ]
            if removed_ids := [self.ids[key] for key in old if key not in new]:
                step["x"] = removed_ids
            if changes := dict(self.changes(old, new, last_encoded)):
                step["s"] = changes
            previous = current
            words, ids, rows = self.after
            sizes = words + len(self.words), ids + len(self.ids), rows + len(self.panels)
            self.sizes.append(TableSizes(*sizes))
            yield step

    def _begin_step(self, frame: Frame) -> dict[str, Json]:
        """Return what happens in a frame, and the changes of its description."""
        step: dict[str, Json] = {"t": frame.time_us, "k": frame.kind, "a": frame.actor}
        if frame.is_key:
            step["key"] = 1
        if frame.is_answer:
            step["answer"] = 1
        description = frame.scene.description
        if description != self._description:
            step["e"] = list(encode_rows(description, self._description, self.text))
        self._description = description
        return step

    def encode_surroundings(self, scene: Scene) -> dict[str, Json]:
        """Return the encoded texts around the picture, except the caption."""
        return {
            "u": self.text(scene.subtitle),
            "f": scene.focus or "",
            "d": self.rows(scene.details),
            "h": self.text(scene.title),
            "w": [round_compactly(number) for number in scene.axis or ()],
            "n": [self.text(name) for name in scene.stages],
            "i": scene.stage,
            "g": [_encode_handle(handle) for handle in scene.handles],
            "v": [round_compactly(number) for number in scene.viewport or ()],
        }

    def flat(self, key: int, shape: Shape) -> Placed:
        """Return a shape with its contents, in order; `key` is as in `_index_by_identity`."""
        if key not in self._parts:
            part = self._parts[key] = {}
            for name, placement in self.walk((shape,), {"card": True} if key < 0 else {}):
                member = placement[0]
                # Ids must be unique, and a clickable shape needs a label.
                if name in part or ((member.details or member.menu) and not member.label):
                    Scene(shapes=(shape,)).check()  # raises an error that names the shape
                part[name] = placement
        return self._parts[key]

    def walk(
        self, shapes: tuple[Shape, ...], home: dict[str, Json]
    ) -> Iterator[tuple[str, tuple[Shape, dict[str, Json]]]]:
        """Yield the shapes with their parents; a group comes before its contents."""
        for shape in shapes:
            yield shape.id, (shape, home)
            if isinstance(shape, Group):
                yield from self.walk(shape.shapes, {"parent": self.ids[shape.id]})

    def changes(
        self,
        before: Placed,
        shapes: Placed,
        written: dict[str, dict[str, Json]],
    ) -> Iterator[tuple[int, dict[str, Json]]]:
        """Yield new shapes in full and changed ones with only their changed fields. `written`
        contains the last encoded state of each shape, and is updated.
        """
        for key, placement in shapes.items():
            if before.get(key) == placement:
                continue
            shape, parent = placement
            if id(shape) not in self._shapes:
                self._shapes[id(shape)] = self.shape(shape)
            new = self._shapes[id(shape)] | parent
            old = written.get(key) if key in before else None
            written[key] = new
            if new == old:  # a group in which only the contents have changed
                continue
            # A change of placement needs a new element, which the player builds from a full shape.
            if old is None or list(map(old.get, PLACEMENT_FIELDS)) != list(
                map(new.get, PLACEMENT_FIELDS)
            ):
                yield self.ids[key], new
            elif change := diff_fields(old, new, _defaults_of(new["kind"])):
                yield self.ids[key], change

    def shape(self, shape: Shape) -> dict[str, Json]:
        """Return an encoded shape without default values."""
        kind = KINDS[type(shape)]
        names, default_values, read = _layout_of(kind)
        values = read(shape)
        encoded: dict[str, Json] = {"kind": kind}
        # Most fields hold the default object itself, and `compress` skips them quickly.
        for index in compress(count(), map(is_not, values, default_values, strict=False)):
            value = values[index]
            if value == default_values[index]:
                continue
            name = names[index]
            if type(value) in NUMBERS:
                encoded[name] = round_compactly(value)
            elif type(value) is str and name not in COLOR_AND_ICON_FIELDS:
                encoded[name] = value
            else:
                encoded[name] = self.field(name, value)
        if shape.details or shape.menu:
            encoded["clickable"] = True
        return encoded

    def field(self, name: str, value: Json) -> Json:
        """Return an encoded field of a shape."""
        if type(value) is Ramp:
            start_us, end_us, start, end = value
            return [start_us, end_us, round_compactly(start), round_compactly(end)]
        if name in ROLES:
            return value and canonical(value)
        if name == "details":
            return self.rows(value)
        if name == "name" or (name == "icon" and value):
            return self.icon(value)
        return self.text(value)

    def rows(self, details: tuple[Detail, ...]) -> list[list[Json]]:
        """Return the encoded rows of the panel."""
        text = self.text
        return [[text(label), text(value)] for label, value in details]


def _copy_controls(short_film: Document, full_film: Document) -> Document:
    """Return the short film with the controls of the whole one, so that a laboratory also works on
    a phone and in full screen.
    """
    if not full_film.controls:
        return short_film
    start = None
    if full_film.start is not None:
        # Slicing gives the last frame if `start` is beyond it.
        start_frame = full_film.frames[: full_film.start + 1][-1]
        start = short_film.step_at(start_frame.time_us)
    return replace(
        short_film,
        controls=full_film.controls,
        source=full_film.source,
        start=start,
        plays=full_film.plays,
    )


def _encode_panel(panel: Panel) -> list[Json]:
    """Return an encoded panel without the default values at its end."""
    boxes = [
        box and [round_compactly(number) for number in box] for box in (panel.source, panel.target)
    ]
    if panel.lines > 1:
        return [*boxes, list(panel.ids), panel.lines]
    return [*boxes, list(panel.ids)] if panel.ids else boxes


def _encode_handle(handle: Handle) -> list[Json]:
    stops = [[round_compactly(x), value] for x, value in handle.stops]
    unit = [handle.unit] if handle.unit else []
    return [handle.shape, handle.control, stops, handle.value, *unit]


def _index_by_identity(scene: Scene) -> dict[int, Shape]:
    """Return the outermost shapes of a scene by Python's `id()`, negated for those on the card."""
    shapes = dict(zip(map(id, scene.shapes), scene.shapes, strict=True))
    for shape in scene.card:
        shapes[-id(shape)] = shape
    return shapes


def _merge_parts(parts: Iterable[Placed]) -> Placed:
    merged: Placed = {}
    for part in parts:
        merged.update(part)
    return merged


def diff_fields(
    old: dict[str, Json], new: dict[str, Json], default_values: dict[str, Json]
) -> dict[str, Json]:
    """Return the changed fields. A field that returns to its default is listed, too.

    >>> diff_fields({"kind": "circle", "r": 3, "fill": "blue"}, {"kind": "circle", "r": 4}, {})
    {'r': 4, 'fill': None}
    """
    change = {name: value for name, value in new.items() if old.get(name) != value}
    change |= {name: default_values.get(name) for name in old if name not in new}
    if "details" in change and "details" in old and change["details"]:
        change["details"] = changed_rows(old["details"], new["details"])
    return change


def changed_rows(old: list[list[Json]], now: list[list[Json]]) -> Json:
    """Return the changed values by row number if the labels are the same, and otherwise all rows.

    >>> changed_rows([["role", "follower"], ["term", "2"]], [["role", "leader"], ["term", "2"]])
    {'0': 'leader'}
    """
    if [row[0] for row in old] != [row[0] for row in now]:
        return now
    return {
        str(index): value
        for index, ((_, before), (_, value)) in enumerate(zip(old, now, strict=True))
        if before != value
    }


@lru_cache(maxsize=4096)
def round_compactly(value: float) -> float:
    """Round a number to two decimals, and to an integer if it has none.

    >>> round_compactly(3.0), round_compactly(1.23456)
    (3, 1.23)
    """
    rounded = round(value, 2)
    return int(rounded) if rounded == int(rounded) else rounded


class _Layout(NamedTuple):
    """The encoded fields of a kind of shape: their names and defaults, and how to read them."""

    names: tuple[str, ...]
    defaults: tuple[Json, ...]
    read: Callable[[Shape], tuple[Json, ...]]


@cache
def _layout_of(kind: str) -> _Layout:
    names = tuple(field.name for field in fields(TYPES[kind]) if field.name not in {"id", "shapes"})
    default_values = _defaults_of(kind) | {"details": ()}
    return _Layout(names, tuple(map(default_values.get, names)), attrgetter(*names))
