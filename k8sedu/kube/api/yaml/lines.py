"""The line of each part of a YAML text, computed only when an error or warning needs it.

Source: PyYAML (events).
Left out: the lines of values that are merged with `<<`; they get the line of their anchor.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import yaml

from k8sedu.kube.api.yaml.words import plain_key


class Part(NamedTuple):
    """The position of a value: the line of its key, and the positions of the parts that it
    contains.
    """

    line: int
    inside: dict[str, Part] | list[Part] | None = None

    def step(self, path: str) -> tuple[Part, str] | None:
        """Follow the first step of a path such as `containers[0].image`. Return that part and the
        rest of the path, or None if there is no such part.
        """
        if isinstance(self.inside, list):
            index_match = re.match(r"\[(\d+)\]\.?", path)
            if not index_match or int(index_match[1]) >= len(self.inside):
                return None
            return self.inside[int(index_match[1])], path[index_match.end() :]
        names = [
            name
            for name in self.inside or ()
            if path == name or path.startswith((f"{name}.", f"{name}["))
        ]
        if not names:
            return None
        name = max(names, key=len)  # the key of a label may contain dots
        return self.inside[name], path[len(name) :].removeprefix(".")  # type: ignore[index]  # it is a mapping


class Lines:
    """Records the lines of one document.

    Args:
        text: a YAML text that starts with this document.
        before: the number of lines before it.
    """

    def __init__(self, text: str, before: int = 0) -> None:
        self.first = before + 1
        """The line number in the file for the parser's line 0."""
        self.next: Callable[[], Any] = getattr(yaml, "CBaseLoader", yaml.BaseLoader)(text).get_event
        """Consumes and returns the parser's next event, such as a scalar or the start of a list."""
        self.anchors: dict[str, tuple[Any, Part]] = {}
        """Name → the first event of the anchored value, and its lines."""

    def document(self) -> Part:
        """Return the first document."""
        while type(self.next()) is not yaml.DocumentStartEvent:
            pass
        event = self.next()
        return self.part(event, event.start_mark.line + self.first)

    def part(self, event: Any, line: int) -> Part:
        """Return the line numbers of the value that starts with `event`."""
        if type(event) is yaml.AliasEvent:
            _, anchored_part = self.anchors[event.anchor]
            return Part(line, anchored_part.inside)
        part = Part(line, self._read_children(event))
        if event.anchor is not None:
            self.anchors[event.anchor] = event, part
        return part

    def _read_children(self, event: Any) -> dict[str, Part] | list[Part] | None:
        if type(event) is yaml.SequenceStartEvent:
            return [
                self.part(item, item.start_mark.line + self.first)
                for item in self._read_until_end()
            ]
        if type(event) is yaml.MappingStartEvent:
            return {
                self._read_key(key): self.part(self.next(), key.start_mark.line + self.first)
                for key in self._read_until_end()
            }
        return None

    def _read_until_end(self) -> Iterator[Any]:
        while type(event := self.next()) not in {yaml.SequenceEndEvent, yaml.MappingEndEvent}:
            yield event

    def _read_key(self, key: Any) -> str:
        """Return the text of a key. Like any value, it may have an anchor or be an alias."""
        if key.anchor is not None:
            # `part` registers a new anchor, so the lookup works for anchors and aliases alike.
            self.part(key, key.start_mark.line + self.first)
            key, _ = self.anchors[key.anchor]
        is_unquoted = key.implicit[0]
        return plain_key(key.value) if is_unquoted else str(key.value)
