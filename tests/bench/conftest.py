"""Shared rules for all benchmarks: `make bench` measures them, and `make test` runs a small version
of each.

A benchmark names in `IN_SMALL` the sizes that are smaller in this version; None leaves it to `make
bench`. Its assertions are removed, because ratios of short times mean nothing: the small version
only shows that the code still runs.
"""

from __future__ import annotations

import gc
import sys
import time
from collections.abc import Iterator
from importlib.machinery import SourceFileLoader
from importlib.util import module_from_spec, spec_from_loader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

import pytest

MOST_S = 5
"""Maximum CPU time of a small benchmark: far more than it needs on a busy machine."""
MISSING = (
    "{} has no IN_SMALL, expected the sizes with which it takes less than half a second, such as"
    " IN_SMALL = {{'PODS': 10}}"
)


def is_measured(config: pytest.Config) -> bool:
    """Return whether benchmarks were requested, as with `-m bench`."""
    return "bench" in config.option.markexpr.replace("not bench", "")


class WithoutAsserts(SourceFileLoader):
    """Loads a file as `python -O` does."""

    def get_code(self, fullname: str) -> CodeType:
        """Return the newly compiled code of the file."""
        code: CodeType = compile(
            self.get_data(self.path), self.path, "exec", dont_inherit=True, optimize=1
        )
        return code


def in_small(path: Path, name: str) -> ModuleType:
    """A module of benchmarks with small sizes, and without the mark that excludes them from `make
    test`.
    """
    loader = WithoutAsserts(name, str(path))
    spec = spec_from_loader(name, loader)
    assert spec is not None
    module = sys.modules[name] = module_from_spec(spec)
    loader.exec_module(module)
    members = vars(module)
    if "IN_SMALL" not in members:
        members["test_has_small_sizes"] = lambda: pytest.fail(MISSING.format(path.name))
    elif members["IN_SMALL"] is None:
        return module
    members.update(members.get("IN_SMALL", {}))
    for marked in (module, *members.values()):
        marks = getattr(marked, "pytestmark", None)
        if marks is not None:
            marks = marks if isinstance(marks, list) else [marks]
            marked.pytestmark = [mark for mark in marks if mark.name != "bench"]
    return module


def pytest_pycollect_makemodule(module_path: Path, parent: Any) -> None:
    """Load the small version of a benchmark before pytest loads the original."""
    if not is_measured(parent.config):
        name = ".".join(module_path.relative_to(parent.config.rootpath).with_suffix("").parts)
        if name not in sys.modules:
            in_small(module_path, name)


class Stopwatch:
    """Measures CPU time without garbage collection, which scans the objects of all earlier tests
    and can take seconds.
    """

    def __init__(self) -> None:
        self.start = self.paused = time.process_time()

    def collecting(self, phase: str, _: object) -> None:
        """Move the start forward by the duration of a collection."""
        if phase == "start":
            self.paused = time.process_time()
        else:
            self.start += time.process_time() - self.paused


@pytest.fixture(autouse=True)
def takes_turns(request: pytest.FixtureRequest) -> Iterator[None]:
    """Keep the objects of earlier tests from slowing a benchmark down, and limit the time of a
    small one.
    """
    if is_measured(request.config):
        gc.collect()
        gc.freeze()
        yield
        gc.unfreeze()
    else:
        if "benchmark" in request.fixturenames:  # it would repeat the call for a second
            request.getfixturevalue("benchmark").disabled = True
        watch = Stopwatch()
        gc.callbacks.append(watch.collecting)
        yield
        gc.callbacks.remove(watch.collecting)
        used_s = time.process_time() - watch.start
        assert used_s < MOST_S, f"took {used_s:.1f} s in small: make IN_SMALL smaller"


@pytest.fixture
def collector_asleep(request: pytest.FixtureRequest) -> Iterator[None]:
    """Disable garbage collection while a benchmark builds a large cluster, as in simulated runs: it
    would repeatedly scan all existing objects.
    """
    if is_measured(request.config):
        gc.disable()
    yield
    gc.enable()
