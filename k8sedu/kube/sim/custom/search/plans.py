"""The plans of the search: what people do in a run, and what goes wrong in it.

1. Nothing goes wrong. Short stories: a person creates an object, changes it, undoes the change,
   creates a second one, deletes the first, and creates it again. `users` has the less usual ones.
2. One thing goes wrong: the same stories with one fault at each place of the controller's work; and
   a person deletes what the controller has created.
3. Random mixtures of both.

A plan is a list of lines, so you can read it, shorten it and run it again.

Source: Sieve (OSDI 2022), which also tries one fault at each place; Acto (SOSP 2023).
"""

import json
import shlex
from collections.abc import Iterator, Mapping, Sequence
from random import Random
from typing import Any, NamedTuple

from k8sedu.kube.sim.custom.search.examples import Change
from k8sedu.kube.sim.places import Moment

type Lines = tuple[str, ...]
GAP_S = 3
"""Seconds between two commands, in which a healthy controller finishes its work."""
LATE_S = 5
"""The delay of late notifications, which is longer than `GAP_S`."""
BEHIND_S = 3
"""How outdated the cache is after some restarts, in seconds."""


class Story(NamedTuple):
    """What people do in a run."""

    commands: tuple[str, ...]

    def lines(self, gaps_ms: Sequence[int] = ()) -> Lines:
        """Return the commands with their times.

        >>> Story(("apply web.yaml", "delete shop web")).lines()
        ('at 1s apply web.yaml', 'at 4s delete shop web')
        """
        at_ms = 1_000
        lines = []
        for index, command in enumerate(self.commands):
            time = f"{at_ms}ms" if at_ms % 1_000 else f"{at_ms // 1_000}s"
            lines.append(f"at {time} {command}")
            at_ms += gaps_ms[index] if gaps_ms else GAP_S * 1_000
        return tuple(lines)


def faults_in(lines: Lines) -> Lines:
    """Return the faults of a plan. Only the lines of faults have the time 0s."""
    return tuple(line for line in lines if line.startswith("at 0s "))


def has_faults(lines: Lines) -> bool:
    """Return whether a plan contains faults."""
    return bool(faults_in(lines))


def may_repeat(lines: Lines) -> bool:
    """Return whether even a correct controller may briefly create too many objects. This can happen
    if two copies run, or if its cache is outdated after a restart.
    """
    return any("run two copies" in line or "delay lists" in line for line in lines)


class Person:
    """The commands that a person can use for one kind of object.

    Args:
        kind: the name of the kind on the command line, such as `shop`.
        name: the name of the object.
        value: its manifest.
        changes: the changes that its schema allows.
        more: further stories, each as the commands that follow the creation of the object.
        schema: the schema of its kind.
        needs: the other objects in its file.
    """

    def __init__(
        self,
        kind: str,
        name: str,
        value: Mapping[str, Any],
        changes: Sequence[Change],
        more: Sequence[tuple[str, ...]] = (),
        *,
        schema: Mapping[str, Any] | None = None,
        needs: Sequence[Mapping[str, Any]] = (),
    ) -> None:
        self.kind = kind
        self.name = name
        self.value = value
        self.changes = tuple(changes)
        self.more = tuple(more)
        self.schema = schema or {}
        self.needs = tuple(needs)
        self.delete = f"delete {kind} {name}"
        """The command that deletes the object."""

    @property
    def create(self) -> str:
        """The kubectl command that creates the object."""
        return f"apply {self.name}.yaml"

    @property
    def interruption(self) -> str:
        """The command that changes the object between two steps of the controller."""
        return self.patch(self.changes[0]) if self.changes else f"label {self.kind} {self.name} a=b"

    @property
    def back_and_forth(self) -> tuple[str, ...]:
        """The commands that make each change and undo it."""
        pairs = ((self.patch(change), self.undo(change)) for change in self.changes)
        return tuple(command for pair in pairs for command in pair)

    def patch(self, change: Change) -> str:
        """Return the command that changes one field."""
        patch = json.dumps(change.patch(), ensure_ascii=False, separators=(",", ":"))
        return f"patch {self.kind} {self.name} --type=merge -p {shlex.quote(patch)}"

    def undo(self, change: Change) -> str:
        """Return the command that restores the original value of a field."""
        value: Any = self.value
        for name in change.path:
            value = value[name]
        return self.patch(Change(change.path, value))


def stories(person: Person, other: Person) -> list[Story]:
    """Return the stories in which people use only their own objects."""
    after_creation: list[tuple[str, ...]] = [
        (),
        person.back_and_forth,
        (other.create,),
        (person.delete,),
        (person.delete, person.create),
        *((person.patch(change),) for change in person.changes),
        *person.more,
    ]
    return [Story((person.create, *commands)) for commands in after_creation]


def list_single_faults(
    name: str,
    kinds: Sequence[str],
    interruption: str,
    first: Mapping[Moment, int],
    last: Mapping[Moment, int],
    *,
    is_custom: bool,
) -> Iterator[str]:
    """Yield a line for each fault in a story.

    Args:
        name: the name of the controller.
        kinds: the kinds of objects that it watches.
        interruption: what a person does immediately before a write.
        first: the number of writes and requests after which the first fault is tried.
        last: the number of writes and requests in the whole story.
        is_custom: whether this is a custom controller, of which a second copy can run.
    """
    for kind in kinds:
        yield f"at 0s delay notifications to {name} about {kind} by {LATE_S}s"
    writes = range(first["write"] + 1, last["write"] + 1)
    for count in writes:
        yield f"at 0s restart after write {count} of {name}"
    for count in range(first["request"] + 1, last["request"] + 1):
        yield f"at 0s fail request {count} of {name}"
    for count in writes:
        yield f"at 0s before write {count} of {name}: {interruption}"
        yield f"at 0s lose response {count} of {name}"
    if is_custom:
        yield f"at 0s repeat notifications to {name} every {LATE_S}s"
        yield f"at 0s run two copies of {name}"


def draw_random_plan(
    rng: Random, commands: Sequence[str], faults: Sequence[str], first_command: str
) -> Lines:
    """Return random lines: up to five commands, and up to three faults."""
    chosen_commands = [first_command, *rng.choices(commands, k=rng.randint(1, 4))]
    gaps_ms = [rng.choice((5, 200, 1_000, GAP_S * 1_000)) for _ in chosen_commands]
    chosen_faults = rng.sample(faults, min(len(faults), rng.randint(1, 3)))
    return (*chosen_faults, *Story(tuple(chosen_commands)).lines(gaps_ms))
