"""Tests for the public interface: every name and call of an earlier release still works unless
`removed.txt` says why not, and the comparison finds each incompatible change.
"""

import importlib
import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from compat import surface, tuples
from compat.breaks import breaks
from compat.stored import HERE, RELEASES, name_of, stored
from compat.surface import Entry


def test_the_next_list_has_only_the_reference() -> None:
    """An internal name of a listed module is not recorded, and what is recorded can be checked."""
    entries = list(surface.entries_of_reference())
    names = {f"{entry.module}:{entry.name}" for entry in entries}
    assert names >= {
        "k8sedu.raft:simulate",
        "k8sedu.raft:Config.pre_vote",
        "k8sedu.trace:Trace.where",
        "k8sedu.raft.paper:",
        "k8sedu.kube.api.quantity:parse",
    }
    assert sum(entry.module == "k8sedu.kube.api.quantity" for entry in entries) == 2
    assert "k8sedu.raft.sim.world:" not in names
    assert breaks(entries, {}) == set()


PRINT_CHANGED_TUPLES = """import json, sys
sys.path.append(sys.argv[1])
from compat import tuples
print(json.dumps(sorted(tuples.list_changes(tuples.parse_lengths(sys.stdin.read())))))"""


@pytest.mark.parametrize("file", stored("tuples.txt"), ids=name_of)
def test_a_returned_tuple_keeps_its_length(file: Path) -> None:
    """A program that unpacks a result keeps working. Only settings may gain fields."""
    done = subprocess.run(
        [sys.executable, "-c", PRINT_CHANGED_TUPLES, str(HERE.parent)],
        input=file.read_bytes(),
        stdout=subprocess.PIPE,
        check=True,
    )
    assert json.loads(done.stdout) == []


def test_the_latest_release_has_its_tuples() -> None:
    """The list has classes, results and fields, but no settings."""
    lengths = tuples.parse_lengths((RELEASES[-1] / "tuples.txt").read_text(encoding="utf-8"))
    assert lengths["k8sedu.raft.Entry"] == [4]
    assert lengths["k8sedu.workload.Workload.job_of"] == [9]
    assert lengths["k8sedu.workload.Workload.jobs"] == [9]
    assert "k8sedu.raft.Config" not in lengths
    assert all(map(tuples.is_named_tuple, tuples.list_settings()))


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
    ("class Node:", "class Server:", ["Node is gone"]),
    ("self.log", "self._log", ["Node.log is gone"]),
    ("def tick", "def step", ["Node.tick is gone"]),
    ("self, now)", "self, now_ms)", ["Node.tick() no longer takes now"]),
    ("    @property\n", "", ["Node.is_up was a value and is a function"]),
    ("(ValueError)", "(Exception)", ["LogError can no longer be caught as ValueError"]),
    ("frames=True", "frames=True, check=False", []),
    ("    index: int\n", "    index: int\n    data: str = ''\n", []),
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
    plant(RELEASED.replace(old, new))
    assert breaks(released, {}) == {f"planted.{sentence}" for sentence in sentences}


WITH_TUPLES = """
from __future__ import annotations
from typing import NamedTuple
class _Vote(NamedTuple):
    voter: str
class Entry(NamedTuple):
    term: int
Pair = tuple[int, int]
def split() -> tuple[str, str]: pass
def pair() -> Pair | None: pass
def names() -> tuple[str, ...]: pass
class Node:
    last: Entry
    @property
    def votes(self) -> list[_Vote]: pass
"""


@pytest.mark.parametrize(
    ("old", "new", "names"),
    [
        ("term: int", "term: int; data: str = ''", {"Entry", "Node.last"}),
        ("voter: str", "voter: str; term: int = 0", {"Node.votes"}),
        ("tuple[str, str]", "tuple[str, str, str]", {"split"}),
        ("tuple[int, int]", "tuple[int]", {"pair"}),
        ("tuple[str, ...]", "list[str]", set()),
        ("term: int", "term: float", set()),
    ],
)
def test_a_planted_field_is_found(plant: Plant, old: str, new: str, names: set[str]) -> None:
    """A tuple of another length is reported wherever a program can get it."""
    text = tuples.format_lengths(surface.list_full_names(plant(WITH_TUPLES)))
    plant(WITH_TUPLES.replace(old, new))
    changes = tuples.list_changes(tuples.parse_lengths(text))
    assert {change.split()[0] for change in changes} == {f"planted.{name}" for name in names}


def test_a_removed_module_is_reported_once(plant: Plant, tmp_path: Path) -> None:
    """The names inside the module need no lines of their own."""
    released = plant(RELEASED)
    (tmp_path / "planted.py").unlink()
    del sys.modules["planted"]
    importlib.invalidate_caches()
    assert breaks(released, {}) == {"planted is gone"}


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
    today = {} if flags is None else {"k8sedu.run": json.dumps(flags)}
    assert breaks([released], today) == ({f"`k8sedu run` {sentence}"} if sentence else set())
