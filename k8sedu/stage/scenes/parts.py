"""The named parts of a picture, such as its servers, its messages and its timers.

A view declares them once, by the ids of its shapes. Parts follow meaning, not groups: the words
"in term 2" are drawn with a server's role, but belong to the terms.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Label, Shape
from k8sedu.trace.frozen import short

type Names = str | Iterable[str]
"""One name, several names with commas between them, or a list of names."""
TITLE = "title"
CAPTION = "caption"
ALL = "all"


class PartError(K8sEduError, ValueError):
    """The picture has no such part."""


class Thing(NamedTuple):
    """Something that has its name in a picture, such as a server, a key or a Pod."""

    name: str
    key: str
    """What stands for it in ids, such as the address of a Pod."""
    ids: str
    """The pattern of its shapes."""
    label: str = ""
    """The id of the label that names it."""


@dataclass(frozen=True, eq=False)
class Parts:
    """What a view declares. A pattern is a regular expression for how ids begin, up to a `/` or a
    `#`. Every picture also has the parts "title" and "caption".

    >>> parts = Parts({"servers": "node", "timers": "node/[^/]+/arc"}, {"timers": "servers"})
    >>> sorted(parts.owners("node/n1/arc")), sorted(parts.choose(show="timers"))
    (['timers'], ['servers', 'timers'])

    Args:
        ids: a part → the pattern of its shapes. The longest match wins, and a shape without a match
            goes with its group. A key such as "timers timeline" is for shapes that need both parts.
        needs: a part → the parts that it is drawn on. They appear with it, and it leaves with them.
        things: the whole id of a label that names a thing → the pattern of the thing's shapes, in
            which `{}` stands for the first group.
        fleeting: the part that can only be seen while time passes, such as messages.
        headings: the pattern of outermost shapes that are left out while their part is empty.
        details: the name of a row in a shape's details → the part without which it is left out.
        separator: the pattern between the names in a tooltip, if a label can stand for several.
        arranged: the parts for which the view arranges the others anew; see `forms.Staging`.
        has_rows: whether a walkthrough may close the strips that hidden parts leave; see `gaps`.
        backdrops: the pattern of rectangular areas and lines that then get shorter.
        detachable: a part → the parts on which a walkthrough can draw it instead of on its `needs`.
            A `|` separates alternatives.
    """

    ids: Mapping[str, str] = field(default_factory=dict)
    needs: Mapping[str, str] = field(default_factory=dict)
    things: Mapping[str, str] = field(default_factory=dict)
    fleeting: str = ""
    headings: str = ""
    details: Mapping[object, str] = field(default_factory=dict)
    separator: str = ""
    arranged: frozenset[str] = frozenset()
    has_rows: bool = False
    backdrops: str = ""
    detachable: Mapping[str, str] = field(default_factory=dict)

    @property
    def names(self) -> list[str]:
        """The names of the parts, in the order in which they are usually explained."""
        return [*dict.fromkeys(key.split()[0] for key in self.ids), TITLE, CAPTION]

    def owners(self, shape_id: str) -> frozenset[str]:
        """Return the parts without which a shape is hidden; none if it goes with its group."""
        return _find_owners(self, shape_id)

    def is_whole(self, visible: frozenset[str]) -> bool:
        """Return whether no shape is hidden."""
        return visible | {TITLE, CAPTION} >= set(self.names)

    def find_drawn(self, shapes: tuple[Shape, ...]) -> set[str]:
        """Return the parts that have something among these shapes."""
        return {name for shape in walk(shapes) for name in self.owners(shape.id)}

    def read(self, given: Names) -> frozenset[str]:
        """Return the parts that a user has named.

        Raises:
            PartError: the picture has no such part.
        """
        names = [word for name in split_names(given) for word in name.lower().split()]
        for name in names:
            if name not in (*self.names, ALL):
                raise PartError(
                    f"the picture has no part {short(name)}, expected one of"
                    f" {', '.join(self.names)}{did_you_mean(name, self.names)}"
                )
        return frozenset(self.names if ALL in names else names)

    def find_named(self, given: Names) -> frozenset[str]:
        """Return the parts among some names. Labels and "all" name none."""
        words = (word for name in split_names(given) for word in name.lower().split())
        return frozenset(self.names).intersection(words)

    def choose(self, *, show: Names = ALL, hide: Names = ()) -> frozenset[str]:
        """Return the parts in `show` with those that they need, except the parts in `hide` and
        those that need them.
        """
        requested = {part for name in self.read(show) for part in self._walk_needs(name)}
        hidden = self.read(hide)
        return frozenset(name for name in requested if hidden.isdisjoint(self._walk_needs(name)))

    def detach(self, wanted: frozenset[str], dismissed: frozenset[str]) -> Parts:
        """Return these parts with other `needs`: if all that a detachable part is drawn on is
        `dismissed`, it is drawn on its first alternative whose parts are all `wanted`.
        """
        needs = dict(self.needs)
        for name, choices in self.detachable.items():
            if dismissed.issuperset(needs[name].split()):
                usable = (names for names in choices.split("|") if wanted.issuperset(names.split()))
                needs[name] = next(usable, needs[name])
        return replace(self, needs=needs)

    def _walk_needs(self, name: str) -> Iterator[str]:
        yield name
        for needed in self.needs.get(name, "").split():
            yield from self._walk_needs(needed)

    def find_things(self, scene: Scene) -> Iterator[Thing]:
        """Yield the things that have their name in a scene."""
        for label in (shape for shape in walk(scene.shapes) if isinstance(shape, Label)):
            for label_pattern, ids in self.things.items():
                if match := re.fullmatch(label_pattern, label.id):
                    # A shortened name has its full form as a tooltip.
                    text = text_at(label.label or label.text, 0, "en")
                    names = re.split(self.separator, text) if self.separator else [text]
                    key = match[1]
                    for name in names:
                        yield Thing(name, key, ids.replace("{}", re.escape(key)), label.id)


NO_PARTS = Parts()


def split_names(names: object) -> list[str]:
    """Return names as a list.

    >>> split_names("servers, timers"), split_names(["n1"]), split_names(None)
    (['servers', 'timers'], ['n1'], [])
    """
    if isinstance(names, str):
        return [name.strip() for name in re.split("[,，、]", names) if name.strip()]
    if isinstance(names, Iterable):
        return [str(name) for name in names]
    return [] if names is None else [str(names)]


@lru_cache(maxsize=512)
def compile_pattern(pattern: str) -> re.Pattern[str]:
    """Return the expression that matches a pattern at the beginning of an id."""
    return re.compile(rf"(?:{pattern})(?=[/#]|$)")


@lru_cache(maxsize=16_384)
def _find_owners(parts: Parts, shape_id: str) -> frozenset[str]:
    lengths = {
        key: match.end()
        for key, pattern in parts.ids.items()
        if (match := compile_pattern(pattern).match(shape_id))
    }
    longest_match = max(lengths, key=lengths.__getitem__, default="")
    return frozenset(longest_match.split())
