"""Builds the values of a YAML text from the events of its parser: a scalar, or the start or end of
a list or mapping.

The events are processed one by one and not stored. So a dump of thousands of nodes needs little
more memory than its values, and input that exceeds a limit is rejected at once, not after all of
it has been parsed.

Source: PyYAML (events); for nested anchors, sigs.k8s.io/yaml (goyaml.v2, decode.go): in a document
with up to 400,000 parts, nearly all of them may be repeated anchored values; with 4,000,000 parts,
only a tenth of them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import yaml

from k8sedu.kube.api.yaml.words import MOST_NESTED, YamlError, plain_key, plain_word, scalar

FEW_PARTS = 400_000
MANY_PARTS = 4_000_000


class Anchored(NamedTuple):
    """An anchored value, and its number of parts: scalars, lists and mappings."""

    event: Any
    value: Any
    parts: int


class Builder:
    """Builds the values of the documents, one after the other.

    Args:
        text: YAML.
        twice: a list to which duplicate keys of a mapping are added; without it, a duplicate key is
            an error.
    """

    def __init__(self, text: str, twice: list[YamlError] | None = None) -> None:
        self.twice = twice
        self.next: Callable[[], Any] = getattr(yaml, "CBaseLoader", yaml.BaseLoader)(text).get_event
        self.anchors: dict[str, Anchored | None] = {}
        """Name → anchored value; None while it is being built."""
        self.parts = self.repeated = self.depth = 0

    def documents(self) -> Iterator[tuple[Any, Any, Any]]:
        """Yield the value of each document, and the parser's marks of its start and end."""
        for event in iter(self.next, None):
            if type(event) is yaml.DocumentStartEvent:
                self.anchors = {}
                self.parts = 0
                self.repeated = 0
                value = self.value(self.next())
                yield value, event.start_mark, self.next().end_mark

    def value(self, event: Any) -> Any:
        """Build and return the value whose first event is this one."""
        build = BUILDERS[type(event)]
        if event.anchor is None or build is Builder.alias:
            return build(self, event)
        before = self.parts
        self.anchors[event.anchor] = None
        value = build(self, event)
        self.anchors[event.anchor] = Anchored(event, value, self.parts - before + 1)
        return value

    def sequence(self, event: Any) -> list[Any]:
        """Build a list from the events up to its end."""
        self._enter(event)
        made = []
        while type(item := self.next()) in BUILDERS:
            made.append(self.value(item))
        self._leave(len(made))
        return made

    def mapping(self, event: Any) -> dict[str, Any]:
        """Return a mapping. A value merged with `<<` is used only if the mapping itself does not
        have its key.
        """
        self._enter(event)
        made: dict[str, Any] = {}
        merged: dict[str, Any] = {}
        while type(key := self.next()) in BUILDERS:
            name = self._name(key)
            if name == "<<" and key.implicit[0]:
                merged |= self._merged(self.next())
                continue
            if name in made:
                self._tell_twice(name, key)
            made[name] = self.value(self.next())
        self._leave(2 * len(made))  # both keys and values count as parts
        return merged | made if merged else made

    def alias(self, event: Any) -> Any:
        """Return the anchored value that an alias refers to. Its parts count again towards the
        limit: the value is stored only once, but later code visits it at every place where it is
        used.
        """
        anchored = self._anchored(event)
        self.parts += anchored.parts
        self.repeated += anchored.parts
        # The allowed share falls linearly from 99% at FEW_PARTS to 10% at MANY_PARTS.
        relative_size = min(max(self.parts - FEW_PARTS, 0) / (MANY_PARTS - FEW_PARTS), 1)
        share = 0.99 - 0.89 * relative_size
        if self.repeated > 100 and self.parts > 1000 and self.repeated > share * self.parts:
            line = event.start_mark.line + 1
            cause = (
                f"with *{event.anchor}, over {share:.0%} of the document repeats anchored values"
            )
            raise YamlError(line, f"{cause}, which is the limit")
        return anchored.value

    def _anchored(self, event: Any) -> Anchored:
        line = event.start_mark.line + 1
        if event.anchor not in self.anchors:
            raise YamlError(
                line,
                f"not valid YAML: *{event.anchor} is undefined; the anchor &{event.anchor} must"
                " come before it",
            )
        value = self.anchors[event.anchor]
        if value is None:
            raise YamlError(
                line,
                f"the anchor {event.anchor!r} contains itself, so its value would be infinite",
            )
        return value

    def _merged(self, event: Any) -> dict[str, Any]:
        built = self.value(event)
        parts = built if isinstance(built, list) else [built]
        if not all(isinstance(part, dict) for part in parts):
            raise YamlError(
                event.start_mark.line + 1,
                "<< must be followed by a mapping, or by an alias of one",
            )
        return {name: value for part in reversed(parts) for name, value in part.items()}

    def _name(self, key: Any) -> str:
        if key.anchor is not None:
            self.value(key)
            key = self._anchored(key).event
        if not isinstance(key, yaml.ScalarEvent):
            raise YamlError(
                key.start_mark.line + 1, "a key must be a string, not a list or mapping"
            )
        return plain_key(key.value) if key.implicit[0] else str(scalar(key))

    def _tell_twice(self, name: str, key: Any) -> None:
        again = YamlError(key.start_mark.line + 1, f'the key "{name}" appears twice in one mapping')
        if self.twice is None:
            raise again
        self.twice.append(again)

    def _enter(self, event: Any) -> None:
        self.depth += 1
        if self.depth > MOST_NESTED:
            raise YamlError(
                event.start_mark.line + 1,
                f"lists and mappings are nested more than {MOST_NESTED} deep, which is the limit",
            )

    def _leave(self, parts: int) -> None:
        self.depth -= 1
        self.parts += parts


def _scalar(_: Builder, event: Any) -> Any:
    # PyYAML sets `implicit[0]` for an unquoted scalar.
    return plain_word(event.value) if event.implicit[0] and event.tag is None else scalar(event)


BUILDERS: dict[type, Callable[[Builder, Any], Any]] = {
    yaml.ScalarEvent: _scalar,
    yaml.SequenceStartEvent: Builder.sequence,
    yaml.MappingStartEvent: Builder.mapping,
    yaml.AliasEvent: Builder.alias,
}
"""Events that start a value → the method that builds it. The events that end a list or mapping are
not included.
"""
