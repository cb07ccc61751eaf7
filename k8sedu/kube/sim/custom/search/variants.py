"""The manifests that the search writes in addition to the first two: the object with another spec
or a long name, and a person's own object with the name of a child.
"""

import json
import re
from collections.abc import Iterator, Mapping
from itertools import count
from typing import Any

from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.sim.custom.search.plans import Lines, Person
from k8sedu.language import Words


class Variants:
    """Writes manifests, and remembers what is special about each.

    Args:
        person: what people can do with the first object.
        files: the manifests that every run has.
    """

    def __init__(self, person: Person, files: Mapping[str, str]) -> None:
        self._person = person
        self._files = files
        self._texts: dict[str, str] = {}
        """The name of a new file → its text."""
        self._commands = {self._to_cache_key(person.value): person.create}
        self._namesakes: set[str] = set()
        self.causes: dict[str, Words] = {}
        """A command → what is unusual about the object that it leaves."""

    def create(self, spec: Mapping[str, Any], label: str = "final", *, name: str = "") -> str:
        """Return the command that creates the first object with this spec.

        Args:
            spec: the spec of the object.
            label: a part of the name of its file.
            name: another name for the object.
        """
        person = self._person
        metadata = {**person.value["metadata"], "name": name or person.name}
        value = {**person.value, "metadata": metadata}
        if spec or "spec" in value:
            value["spec"] = spec
        key = self._to_cache_key(value)
        if key not in self._commands:
            text = "---\n".join(map(to_text, (*person.needs, value)))
            self._commands[key] = self._add_manifest(f"{person.name}-{label}", text)
        return self._commands[key]

    def namesake(self, value: Mapping[str, Any]) -> str:
        """Return the command with which a person creates an object that has a child's name."""
        key = self._to_cache_key(value)
        if key not in self._commands:
            label = f"my-{value['kind'].lower()}-{value['metadata']['name']}"
            self._commands[key] = self._add_manifest(label, to_text(value))
            self._namesakes.add(self._commands[key])
        return self._commands[key]

    def has_namesake(self, lines: Lines) -> bool:
        """Return whether a person has taken the name of a child in this run."""
        return not self._namesakes.isdisjoint(_commands_in(lines))

    def cause_in(self, lines: Lines) -> Words | None:
        """Return what is unusual about the object in this run, or None."""
        causes = (self.causes.get(command) for command in _commands_in(lines))
        return next(filter(None, causes), None)

    def files_for(self, lines: Lines) -> dict[str, str]:
        """Return the manifests that a run with these lines needs."""
        names = (command.removeprefix("apply ") for command in _commands_in(lines))
        return {**self._files, **{name: self._texts[name] for name in names if name in self._texts}}

    def _add_manifest(self, label: str, text: str) -> str:
        stem = re.sub(r"[^A-Za-z0-9]+", "-", label).strip("-").lower()
        names = (f"{stem}-{number}.yaml" if number > 1 else f"{stem}.yaml" for number in count(1))
        name = next(
            candidate
            for candidate in names
            if candidate not in self._texts and candidate not in self._files
        )
        self._texts[name] = text
        return f"apply {name}"

    @staticmethod
    def _to_cache_key(value: Mapping[str, Any]) -> str:
        return json.dumps(value, sort_keys=True, default=str)


def _commands_in(lines: Lines) -> Iterator[str]:
    """Yield each line without its time."""
    return (line.split(" ", 2)[-1] for line in lines)
