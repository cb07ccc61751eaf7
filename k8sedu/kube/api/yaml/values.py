"""Builds the values of a YAML text from the events of its parser: a scalar, or the start or end of
a list or mapping.

The events are processed one by one and not stored. So a dump of thousands of nodes needs little
more memory than its values, and input that exceeds a limit is rejected at once, not after all of
it has been parsed.

In PyYAML's events, `implicit[0]` is true for an unquoted scalar, `anchor` is the name in either
`&name` or `*name`, and lines count from 0.

Source: PyYAML (events); for nested anchors, sigs.k8s.io/yaml (goyaml.v2, decode.go): in a document
with up to 400,000 parts, nearly all of them may be repeated anchored values; with 4,000,000 parts,
only a tenth of them.
"""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import yaml

from k8sedu.kube.api.yaml.words import MAX_NESTING_DEPTH, YamlError, plain_key, plain_word, scalar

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
        """Consumes and returns the parser's next event; None at the end of the text."""
        self.anchors: dict[str, Anchored | None] = {}
        """Name → anchored value; None while it is being built."""
        self.parts = 0
        """The number of scalars, lists and mappings in this document, with aliases expanded."""
        self.repeated = 0
        """How many of these parts come from aliases."""
        self.depth = 0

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
        parts_before = self.parts
        self.anchors[event.anchor] = None
        value = build(self, event)
        nested_parts = self.parts - parts_before
        self.anchors[event.anchor] = Anchored(event, value, nested_parts + 1)  # 1 for itself
        return value

    def sequence(self, event: Any) -> list[Any]:
        """Build a list from the events up to its end."""
        self._enter_collection(event)
        items = []
        while type(item := self.next()) in BUILDERS:
            items.append(self.value(item))
        self._leave_collection(len(items))
        return items

    def mapping(self, event: Any) -> dict[str, Any]:
        """Return a mapping. A value merged with `<<` is used only if the mapping itself does not
        have its key.
        """
        self._enter_collection(event)
        entries: dict[str, Any] = {}
        merged: dict[str, Any] = {}
        while type(key := self.next()) in BUILDERS:
            name = self._read_key(key)
            if name == "<<" and key.implicit[0]:
                merged |= self._read_merged_mappings(self.next())
                continue
            if name in entries:
                self._report_duplicate_key(name, key)
            entries[name] = self.value(self.next())
        self._leave_collection(2 * len(entries))  # both keys and values count as parts
        return merged | entries if merged else entries

    def alias(self, event: Any) -> Any:
        """Return the anchored value that an alias refers to. Its parts count again towards the
        limit: the value is stored only once, but later code visits it at every place where it is
        used.
        """
        anchored = self._resolve_alias(event)
        self.parts += anchored.parts
        self.repeated += anchored.parts
        # The allowed share falls linearly from 99% at FEW_PARTS to 10% at MANY_PARTS.
        relative_size = min(max(self.parts - FEW_PARTS, 0) / (MANY_PARTS - FEW_PARTS), 1)
        max_share = 0.99 - 0.89 * relative_size
        if self.repeated > 100 and self.parts > 1000 and self.repeated > max_share * self.parts:
            line = event.start_mark.line + 1
            cause = f"with *{event.anchor}, over {max_share:.0%} of the document repeats anchored values"
            raise YamlError(line, f"{cause}, which is the limit")
        return anchored.value

    def _resolve_alias(self, event: Any) -> Anchored:
        line = event.start_mark.line + 1
        if event.anchor not in self.anchors:
            raise YamlError.for_syntax(
                line,
                f"*{event.anchor} is undefined; the anchor &{event.anchor} must come before it",
            )
        value = self.anchors[event.anchor]
        if value is None:
            raise YamlError(
                line,
                f"the anchor {event.anchor!r} contains itself, so its value would be infinite",
            )
        return value

    def _read_merged_mappings(self, event: Any) -> dict[str, Any]:
        source = self.value(event)
        mappings = source if isinstance(source, list) else [source]
        if not all(isinstance(mapping, dict) for mapping in mappings):
            raise YamlError(
                event.start_mark.line + 1,
                "<< must be followed by a mapping, or by an alias of one",
            )
        # If several mappings have the same key, the first one wins.
        return {name: value for mapping in reversed(mappings) for name, value in mapping.items()}

    def _read_key(self, key: Any) -> str:
        if key.anchor is not None:
            # `value` registers a new anchor, so the lookup works for anchors and aliases alike.
            self.value(key)
            key = self._resolve_alias(key).event
        if not isinstance(key, yaml.ScalarEvent):
            raise YamlError(
                key.start_mark.line + 1, "a key must be a string, not a list or mapping"
            )
        return plain_key(key.value) if key.implicit[0] else str(scalar(key))

    def _report_duplicate_key(self, name: str, key: Any) -> None:
        error = YamlError(key.start_mark.line + 1, f'the key "{name}" appears twice in one mapping')
        error.duplicate_key = name
        if self.twice is None:
            raise error
        self.twice.append(error)

    def _enter_collection(self, event: Any) -> None:
        self.depth += 1
        if self.depth > MAX_NESTING_DEPTH:
            raise YamlError(
                event.start_mark.line + 1,
                f"lists and mappings are nested more than {MAX_NESTING_DEPTH} deep, which is the limit",
            )

    def _leave_collection(self, parts: int) -> None:
        self.depth -= 1
        self.parts += parts


def _build_scalar(_: Builder, event: Any) -> Any:
    return plain_word(event.value) if event.implicit[0] and event.tag is None else scalar(event)


BUILDERS: dict[type, Callable[[Builder, Any], Any]] = {
    yaml.ScalarEvent: _build_scalar,
    yaml.SequenceStartEvent: Builder.sequence,
    yaml.MappingStartEvent: Builder.mapping,
    yaml.AliasEvent: Builder.alias,
}
"""Events that start a value → the method that builds it. The events that end a list or mapping are
not included.
"""
