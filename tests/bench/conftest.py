"""Shared rules for all benchmarks: `make bench` measures them, and CI runs a small version of each.

A speed is a ratio to a baseline that is measured in the same turn, never a time. Give it to the
fixture `expect`, with `Target(goal=…, bound=…)`, or with a bare bound if it has no goal. Never
move a goal. Set a new regression bound a third to a half above the usual ratio: that is outside the
noise, and a change that doubles the cost still fails.

A benchmark names in `IN_SMALL` the sizes that are smaller in this version; None leaves it to `make
bench`. Its assertions are removed, because ratios of short times mean nothing: the small version
only shows that the code still runs.
"""

import gc
import sys
from collections.abc import Iterator
from contextlib import suppress
from importlib.machinery import SourceFileLoader
from importlib.util import module_from_spec, spec_from_loader
from itertools import chain
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

import pytest
from timing.goals import (
    HEADING,
    Expect,
    Measure,
    Result,
    Targets,
    format_table,
    is_narrow_miss,
    judge,
)

RESULTS = pytest.StashKey[dict[str, list[Result]]]()
"""Benchmark → the results that count."""
FIRST_RESULTS = pytest.StashKey[dict[str, list[Result]]]()
"""Benchmark → the results after which it was repeated."""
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


def pytest_terminal_summary(terminalreporter: Any, config: pytest.Config) -> None:
    """Print every ratio beside its goal and its bound, so that a slowdown shows before it fails."""
    results_by_benchmark = config.stash.get(RESULTS, {})
    for benchmark, first_results in config.stash.get(FIRST_RESULTS, {}).items():
        terminalreporter.section(f"repeated: {benchmark}")
        terminalreporter.line(f"       {HEADING}")
        for result in first_results:
            terminalreporter.line(f"first  {result}")
        for result in results_by_benchmark.get(benchmark, []):
            terminalreporter.line(f"second {result}")
    results = list(chain.from_iterable(results_by_benchmark.values()))
    if results:
        terminalreporter.section("ratios")
        for line in format_table(results):
            terminalreporter.line(line)


@pytest.fixture
def expect(pytestconfig: pytest.Config, request: pytest.FixtureRequest) -> Expect:
    """Return the function that holds a benchmark to its bounds. In small, it only runs one turn."""
    benchmark = request.node.nodeid
    final_results = pytestconfig.stash.setdefault(RESULTS, {})
    first_results = pytestconfig.stash.setdefault(FIRST_RESULTS, {})

    def hold(measure: Measure, targets: Targets, *, turns: int = 1) -> None:
        if not is_measured(pytestconfig):
            with suppress(ZeroDivisionError):  # a tiny baseline can end before the clock ticks
                measure()
            return
        results = judge(measure, targets, turns=turns)
        final_results.setdefault(benchmark, []).extend(results)
        # A worker of pytest-xdist runs only the tests that it is sent.
        can_repeat = benchmark not in first_results and not hasattr(pytestconfig, "workerinput")
        if can_repeat and is_narrow_miss(results):
            first_results[benchmark] = final_results.pop(benchmark)
            request.session.items.append(request.node)
            pytest.skip("it narrowly exceeded a bound, and runs again at the end")
        regressions = [str(result) for result in results if result.is_regression]
        if regressions:
            pytest.fail("\n".join([HEADING, *regressions]), pytrace=False)

    return hold


@pytest.fixture(autouse=True)
def earlier_objects_frozen(pytestconfig: pytest.Config) -> Iterator[None]:
    """Keep the objects of earlier tests from slowing a benchmark down."""
    if not is_measured(pytestconfig):
        yield
        return
    gc.collect()
    gc.freeze()
    yield
    gc.unfreeze()


@pytest.fixture
def collector_asleep(request: pytest.FixtureRequest) -> Iterator[None]:
    """Disable garbage collection while a benchmark builds a large cluster, as in simulated runs: it
    would repeatedly scan all existing objects.
    """
    if is_measured(request.config):
        gc.disable()
    yield
    gc.enable()
