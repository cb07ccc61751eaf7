"""Decode the film in a page or a notebook's output, so that it can be exported without its run.

This reverses `encoding`, as `js/film.js` does in a browser. A deck has only the outputs of its
notebook, whose kernel has ended when the deck is written to PowerPoint.

Left out: what a still picture does not need, such as controls, menus, the legend and the form for
phones.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace

from k8sedu.host.format_numbers import check_format
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Jump, Mark
from k8sedu.stage.browser.encoding import TYPES, VERSION, Json
from k8sedu.stage.browser.state_rows import decode_rows
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.motion import Countdown, Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Detail, Group, Shape

NOT_FIELDS = frozenset({"kind", "parent", "card", "clickable"})


def decode(film: Mapping[str, Json]) -> Document:
    """Return the document of a result of `encode`. O(shapes in all scenes).

    >>> from k8sedu.stage import Circle
    >>> from k8sedu.stage.browser.encoding import encode
    >>> frame = Frame(0, "start", "", Scene(shapes=(Circle("n1", 100, 100, 34, fill="blue"),)))
    >>> decode(encode(Document(title="One node", frames=(frame,)))).frames == (frame,)
    True
    """
    check_format("the animation", film.get("version"), VERSION)
    decoder = _Decoder(film)
    text = decoder.text
    lecture = film.get("lecture")
    marks = tuple(Mark(time_us, icon, text(label)) for time_us, icon, label in film["marks"])
    jumps = tuple(Jump(text(label), tuple(steps)) for label, steps, *_ in film["jumps"])
    lecture_film = decode(lecture | {"defaults": film["defaults"]}) if lecture else None
    return Document(
        title=text(film["title"]),
        frames=tuple(decoder.frames()),
        marks=marks,
        jumps=jumps,
        pace=film["pace"],
        is_walkthrough="is_walkthrough" in film,
        slowdown=film["slowdown"],
        end_us=film["end_us"],
        language=film["language"],
        theme=film["theme"],
        lecture=lecture_film,
    )


class _Decoder:
    """Applies the differences between frames in order."""

    def __init__(self, film: Mapping[str, Json]) -> None:
        self.film = film
        self.encoded_shapes: dict[int, dict[str, Json]] = {}
        self.shapes: dict[int, Shape] = {}
        """The current shapes by row; a group is still empty here."""
        self.description: Description = ()

    def text(self, value: Json) -> Json:
        if isinstance(value, list):
            due_us, template, *unit = value
            words = self.text(template)
            return Countdown(due_us, Words(words, words) if type(words) is str else words, *unit)
        return Words(*self.film["words"][value]) if isinstance(value, int) else value

    def frames(self) -> Iterator[Frame]:
        """Yield the frames. The module `encoding` explains the one-letter keys of a step."""
        scene_fields: dict[str, Json] = {}
        for step in self.film["frames"]:
            for row in step.get("x", ()):
                del self.encoded_shapes[row], self.shapes[row]
            for row, change in step.get("s", {}).items():
                self._apply_change(int(row), change)
            if "e" in step or "r" in step:  # the first frame of a patch inherits no rows
                rows = decode_rows(step.get("e", ()), self.description, self.text)
                self.description = tuple(rows)
            scene_fields |= step
            yield Frame(
                step["t"],
                step["k"],
                step["a"],
                self._build_scene(scene_fields),
                is_key="key" in step,
                is_answer="answer" in step,
            )

    def _apply_change(self, row: int, change: dict[str, Json]) -> None:
        # Only a shape that is encoded in full has a kind.
        is_new = "kind" in change
        old = self.film["defaults"][change["kind"]] if is_new else self.encoded_shapes[row]
        new = old | change
        if isinstance(changed_details := change.get("details"), dict):
            new["details"] = [
                [label, changed_details.get(str(number), value)]
                for number, (label, value) in enumerate(old["details"])
            ]
        self.encoded_shapes[row] = new
        fields = {name: self._decode_field(name, new[name]) for name in new.keys() - NOT_FIELDS}
        if new["kind"] == "group":
            fields["shapes"] = ()
        self.shapes[row] = TYPES[new["kind"]](id=self.film["ids"][row], **fields)

    def _decode_field(self, name: str, value: Json) -> Json:
        if name == "details":
            return self._decode_details(value or ())
        if name in {"text", "label"}:
            return self.text(value)
        return Ramp(*value) if isinstance(value, list) else value

    def _decode_details(self, rows: Json) -> tuple[Detail, ...]:
        return tuple((self.text(label), self.text(value)) for label, value in rows)

    def _build_scene(self, scene_fields: Mapping[str, Json]) -> Scene:
        rows_by_parent: defaultdict[int | str, list[int]] = defaultdict(list)
        for row in sorted(self.encoded_shapes):
            encoded = self.encoded_shapes[row]
            root = "card" if encoded.get("card") else "stage"
            rows_by_parent[encoded.get("parent", root)].append(row)

        def build_children(parent: int | str) -> Iterator[Shape]:
            for row in rows_by_parent[parent]:
                shape = self.shapes[row]
                if isinstance(shape, Group):
                    shape = replace(shape, shapes=tuple(build_children(row)))
                yield shape

        width, height, card_width, card_height = self.film["paper"]
        axis = TimeAxis(*scene_fields["w"]) if scene_fields.get("w") else None
        viewport = Box(*scene_fields["v"]) if scene_fields.get("v") else None
        return Scene(
            shapes=tuple(build_children("stage")),
            card=tuple(build_children("card")),
            caption=self.text(scene_fields["c"]),
            title=self.text(scene_fields.get("h", "")),
            subtitle=self.text(scene_fields["u"]),
            details=self._decode_details(scene_fields["d"]),
            focus=scene_fields["f"] or None,
            width=width,
            height=height,
            card_width=card_width,
            card_height=card_height,
            axis=axis,
            stages=tuple(map(self.text, scene_fields.get("n", ()))),
            stage=scene_fields.get("i", 0),
            viewport=viewport,
            description=self.description,
        )
