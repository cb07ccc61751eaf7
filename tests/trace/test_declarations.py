"""Tests for the declared frames: real runs agree with them, and mypy finds a misspelled field."""

import subprocess
import sys
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from types import NoneType, UnionType
from typing import (
    Annotated,
    Any,
    Literal,
    NotRequired,
    Union,
    get_args,
    get_origin,
    get_type_hints,
)

import pytest
from support import runs

import k8sedu
from k8sedu.borg.frames import CellFrame
from k8sedu.etcd.run_frames import ClusterFrame, MemberFrame, ReplayFrame, WalFrame
from k8sedu.etcd.sim.replay import run_commands
from k8sedu.kube import scheduler
from k8sedu.kube.proxy.frames import ServiceFrame
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.frames import RunFrame
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.declarations import meanings

PACKAGE = Path(k8sedu.__file__).parent
TXN = "txn if mod a > 0 then put b 1 and delete a and get b else get a"


def preemption() -> Trace:
    """Return a run of the scheduler with scores, a nominated Pod and a taint."""
    objects = [node("n1", cpu="2"), node("n2", cpu="2"), pod("a", cpu="2"), pod("b", cpu="2")]
    return scheduler.simulate(
        objects=objects,
        arrivals=[(2_000, pod("shop", cpu="2", priority=100))],
        script=["at 4000 taint n1 gpu=yes:NoSchedule"],
        duration_ms=6_000,
    )


RUNS = {
    "raft": (GroupFrame, lambda: runs.of_raft(1)),
    "raft schedule": (
        GroupFrame,
        lambda: record_schedule("timeout n1\nrequest n1 c1 x=4\ncrash n2"),
    ),
    "etcd": (ClusterFrame, lambda: runs.of_etcd(1)),
    "etcd store": (ReplayFrame, lambda: run_commands(["put a 1", TXN, "get b", "compact 3"])),
    "etcd log": (WalFrame, lambda: runs.of_log(1)),
    "borg": (CellFrame, lambda: runs.of_manager("borg", 1)),
    "scheduler": (RunFrame, preemption),
    "service": (ServiceFrame, lambda: runs.of_proxy(1)),
}


@cache
def fields_of(declaration: type) -> dict[str, Any]:
    """Return field → type, including inherited fields."""
    return get_type_hints(declaration, include_extras=True)


def mistakes(value: Any, hint: Any, path: str, checked: set[tuple[int, Any]]) -> Iterator[str]:
    """Yield how a value differs from a type. Parts that frames share are checked only once."""
    hint = getattr(hint, "__value__", hint)  # what a `type` statement stands for
    origin, parts = get_origin(hint), get_args(hint)
    if hint is Any or (value is None and NoneType in parts) or (id(value), hint) in checked:
        return
    if origin in (Annotated, NotRequired, Union, UnionType):  # a union is always `X | None`
        yield from mistakes(value, parts[0], path, checked)
    elif origin is tuple and isinstance(value, tuple):
        hints = parts[:1] * len(value) if parts[-1] is ... else parts
        if len(hints) != len(value):
            yield f"{path} has {len(value)} items"
        for item, inner in zip(value, hints, strict=False):
            yield from mistakes(item, inner, f"{path}[]", checked)
    elif origin in (Mapping, dict) and isinstance(value, Frozen):
        for key, item in value.items():
            yield from mistakes(key, parts[0], f"a key of {path}", checked)
            yield from mistakes(item, parts[1], f"{path}[]", checked)
    elif hint.__module__.startswith("k8sedu") and isinstance(value, Frozen):
        checked.add((id(value), hint))
        yield from mistakes_in_fields(value, fields_of(hint), path, checked)
    elif not is_plain(value, hint):
        yield f"{path} is {type(value).__name__}"


def mistakes_in_fields(
    frame: Frozen, fields: dict[str, Any], path: str, checked: set[tuple[int, Any]]
) -> Iterator[str]:
    """Yield the extra, missing and wrongly typed fields of a frame."""
    yield from (f"{path}.{name} is extra" for name in frame if name not in fields)
    for name, hint in fields.items():
        if name in frame:
            yield from mistakes(frame[name], hint, f"{path}.{name}", checked)
        elif get_origin(hint) is not NotRequired:
            yield f"{path}.{name} is missing"


def is_plain(value: Any, hint: Any) -> bool:
    """Return whether a value is a string, a number or a boolean of this type."""
    if get_origin(hint) is Literal:
        return value in get_args(hint)
    if hint is str:
        return isinstance(value, str)
    return type(value) is hint or (hint is float and type(value) is int)


@pytest.mark.parametrize("name", RUNS)
def test_every_frame_has_exactly_the_declared_fields(name: str) -> None:
    """No field is missing, extra or of another type, at any depth of any step."""
    declaration, run = RUNS[name]
    trace = run()
    checked: set[tuple[int, Any]] = set()
    found = {text for step in trace for text in mistakes(step.frame, declaration, "frame", checked)}
    assert checked
    assert found == set()


def test_the_comparison_finds_planted_mistakes() -> None:
    """A renamed field and values of other types are reported with their paths."""
    frame = runs.of_raft(1)[-1].expect_frame()
    server = frame.nodes.n1.without("term").evolve(trem=1, commit_index=True, log=((1, 1),))
    wrong = frame.evolve(nodes=Frozen(n1=server), blocked=None)
    assert set(mistakes(wrong, GroupFrame, "frame", set())) == {
        "frame.nodes[].term is missing",
        "frame.nodes[].trem is extra",
        "frame.nodes[].commit_index is bool",
        "frame.nodes[].log[] has 2 items",
        "frame.blocked is NoneType",
    }


def test_meanings_come_from_the_declaration() -> None:
    """A member has the fields of a Raft server, unless they are left out."""
    assert meanings(MemberFrame)["term"] == "current term"
    own = meanings(MemberFrame, without=NodeFrame)
    assert "revision" in own
    assert "term" not in own


def test_mypy_finds_a_misspelled_field_in_the_views_of_each_system(tmp_path: Path) -> None:
    """Each misspelling is an error. To save minutes, mypy reads only these views and the types."""
    planted = {
        "raft/views/election/details.py": ('["commit_index"]', '["comit_index"]'),
        "etcd/views/member/beats.py": ('["consistent_index"]', '["consistant_index"]'),
        "borg/views/cell_scene.py": (".is_rebuilding", ".is_rebilding"),
        "kube/scheduler/views/run_board.py": (".unschedulable", ".unschedulabel"),
        "kube/proxy/views/runs/routing.py": (".is_ready", ".is_redy"),
    }
    for number, (view, change) in enumerate(planted.items()):
        text = (PACKAGE / view).read_text(encoding="utf-8")
        (tmp_path / f"view{number}.py").write_text(text.replace(*change), encoding="utf-8")
    systems = ("raft", "etcd", "workload", "borg", "kube/scheduler", "kube/proxy")
    files = [PACKAGE / system / "frames.py" for system in systems]
    files += [PACKAGE / "etcd" / "run_frames.py", *tmp_path.glob("view*.py")]
    command = [sys.executable, "-m", "mypy", "--follow-imports=skip", "--ignore-missing-imports"]
    done = subprocess.run(
        [*command, *files], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    for _, misspelled in planted.values():
        name = misspelled.strip('.["]')
        assert f'has no key "{name}"' in done.stdout or f'no attribute "{name}"' in done.stdout
