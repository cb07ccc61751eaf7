"""Tests for the public interface: a name of the last release's API reference goes or changes only
with a step in the changelog, and the comparison finds each incompatible change.
"""

import importlib
import json
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from compat import surface
from compat.breaks import list_breaks
from compat.stored import HERE, RELEASES
from compat.surface import Entry

LAST_RELEASE = RELEASES[-1]


def read_removals() -> dict[str, str]:
    """Return each indented sentence of `removed.txt`, with the changelog's words above it."""
    steps, step = {}, ""
    for line in (HERE / "removed.txt").read_text(encoding="utf-8").splitlines():
        if line.startswith(" "):
            steps[line.strip()] = step
        elif not line.startswith("#"):
            step = line
    return steps


def test_every_break_is_listed() -> None:
    """What no longer works is exactly what `removed.txt` lists. `--accept` changes nothing here."""
    released = surface.parse((LAST_RELEASE / "api.txt").read_text(encoding="utf-8"))
    broken = list_breaks(released, surface.list_public_entries())
    listed = read_removals().keys()
    unlisted = "".join(f"\n    {sentence}" for sentence in sorted(broken - listed))
    assert not unlisted, (
        f"programs of {LAST_RELEASE.name} break; undo the change, or write a step in CHANGELOG.md"
        f" and add these lines to removed.txt:{unlisted}"
    )
    outdated = "".join(f"\n    {sentence}" for sentence in sorted(listed - broken))
    assert not outdated, f"delete these lines from removed.txt; they no longer apply:{outdated}"


def test_every_break_has_a_step_in_the_changelog() -> None:
    """Each group of `removed.txt` quotes a step from the sections after the last release."""
    changelog = (HERE.parents[1] / "CHANGELOG.md").read_text(encoding="utf-8")
    unreleased = changelog[: changelog.index(f"\n## {LAST_RELEASE.name} ")]
    words = " ".join(unreleased.split())
    for sentence, step in read_removals().items():
        assert len(step.split()) >= 5, f"quote at least five words of a step above {sentence!r}"
        assert step in words, f"CHANGELOG.md has no step {step!r} since {LAST_RELEASE.name}"


# -- planted changes -------------------------------------------------------------------------------

RELEASED = """
from enum import Enum
from typing import NamedTuple
LIMIT, NAMES = 3, ("a",)
def run(size, seed=0, *, frames=True): pass
class Role(Enum):
    LEADER = 1
class Entry(NamedTuple):
    term: int
    index: int
class Node:
    def __init__(self):
        self.log = []
    def tick(self, now): pass
    @property
    def is_up(self): pass
class LogError(ValueError): pass
"""
PLANTED = [
    ("LIMIT, NAMES = 3,", "NAMES =", ["LIMIT is gone"]),
    ('("a",)', '{"a": 1}', ["NAMES was a collection and is a mapping"]),
    ("def run(", "def simulate(", ["run is gone"]),
    ("(size,", "(count,", ["run() no longer takes size"]),
    ("(size,", "(size, /,", ["run() no longer takes size"]),
    ("seed=0, *,", "*, seed=0,", ["run() no longer takes seed as argument 2"]),
    ("seed=0,", "speed=1, seed=0,", ["run() no longer takes seed as argument 2"]),
    ("seed=0", "seed=1", ["run() has another default for seed: 1"]),
    ("seed=0", "seed", ["run() now demands seed"]),
    ("frames=True", "frames=True, check", ["run() now demands check"]),
    (", *, frames=True", "", ["run() no longer takes frames"]),
    ("LEADER", "PRIMARY", ["Role.LEADER is gone"]),
    ("term:", "epoch:", ["Entry() no longer takes term", "Entry.term is gone"]),
    ("index: int", "index: int; data: str = ''", ["Entry has 3 fields, and had 2"]),
    ("class Node:", "class Server:", ["Node is gone"]),
    ("self.log", "self._log", ["Node.log is gone"]),
    ("def tick", "def step", ["Node.tick is gone"]),
    ("self, now)", "self, now_ms)", ["Node.tick() no longer takes now"]),
    ("    @property\n", "", ["Node.is_up was a value and is a function"]),
    ("(ValueError)", "(Exception)", ["LogError can no longer be caught as ValueError"]),
    ("frames=True", "frames=True, check=False", []),
    ("class Node:", "def stop(): pass\nclass Node:", []),
]
Plant = Callable[[str], list[Entry]]


@pytest.fixture
def plant(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Plant]:
    """Return a function that replaces the code of the module `planted`, and records its names."""
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)

    def write(source: str) -> list[Entry]:
        (tmp_path / "planted.py").write_text(source, encoding="utf-8")
        sys.modules.pop("planted", None)
        importlib.invalidate_caches()
        values = {
            name: value
            for name, value in vars(importlib.import_module("planted")).items()
            if not name.startswith("_") and getattr(value, "__module__", "planted") == "planted"
        }
        text = surface.as_text(surface.entries_of("planted", values))
        return list(surface.parse(text))

    yield write
    sys.modules.pop("planted", None)


@pytest.mark.parametrize(("old", "new", "sentences"), PLANTED)
def test_a_planted_change_is_found(plant: Plant, old: str, new: str, sentences: list[str]) -> None:
    """Each incompatible change of the code is reported, and no addition is."""
    assert RELEASED.count(old) == 1
    released = plant(RELEASED)
    changed = plant(RELEASED.replace(old, new))
    assert list_breaks(released, changed) == {f"planted.{sentence}" for sentence in sentences}


def test_a_removed_module_is_reported_once(plant: Plant) -> None:
    """The names inside the module need no lines of their own."""
    assert list_breaks(plant(RELEASED), []) == {"planted is gone"}


@pytest.mark.parametrize(
    ("flags", "sentence"),
    [
        (None, "is gone"),
        ({}, "no longer takes --to"),
        ({"--to": [1, 1, 1, ["a", "b"]]}, "now demands --to"),
        ({"--to": [0, 0, 1, ["a", "b"]]}, "--to takes 0 values, and took 1"),
        ({"--to": [0, 1, 0, ["a", "b"]]}, "--to can be given only once"),
        ({"--to": [0, 1, 1, ["a"]]}, "--to no longer knows 'b'"),
        ({"--to": [0, 1, 1, ["a", "b", "c"]], "--fast": [0, 0, 0, []]}, ""),
    ],
)
def test_a_changed_command_is_found(flags: object, sentence: str) -> None:
    """A flag is recorded as: required, number of values, repeatable, choices."""
    released = Entry("commands", "k8sedu.run", "command", '{"--to":[0,1,1,["a","b"]]}')
    today = [] if flags is None else [released._replace(takes=json.dumps(flags))]
    assert list_breaks([released], today) == ({f"`k8sedu run` {sentence}"} if sentence else set())
