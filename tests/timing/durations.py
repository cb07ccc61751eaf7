"""A pytest plugin that records how long each test takes, and prints the time by folder.

Each tier of the Makefile writes `build/times/TIER.json`, from which `slow_list` generates slow.txt.
"""

import json
import os
import time
from collections import Counter
from collections.abc import Generator, Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import pytest

SLOWEST_FILES = 10


@dataclass
class Duration:
    """What one test function took with all its cases."""

    wall_s: float = 0
    cpu_s: float = 0
    """This includes child processes that have ended, but no browser or server that still runs."""
    fixtures_s: dict[str, float] = field(default_factory=dict)
    """Each shared fixture that it uses → the part of `cpu_s` that built it. The first user pays."""
    cases: int = 0


def read_durations(path: Path) -> dict[str, Duration]:
    """Return the recorded functions by their ids, without the cases that need other programs."""
    recorded = json.loads(path.read_text(encoding="utf-8"))["plain"]
    return {function: Duration(**fields) for function, fields in recorded.items()}


def sum_by_folder(files_s: Mapping[str, float]) -> Counter[str]:
    """Add up the times of files for each folder below `tests/`, and for the package's doctests.

    >>> sum_by_folder({"tests/raft/sim/a.py": 2, "tests/raft/b.py": 1, "k8sedu/sim/c.py": 1})
    Counter({'tests/raft/': 3, 'k8sedu/': 1})
    """
    folders_s: Counter[str] = Counter()
    for file, wall_s in files_s.items():
        depth = 2 if file.startswith("tests/") else 1
        folders = file.split("/")[:-1]
        folders_s["/".join(folders[:depth]) + "/"] += wall_s
    return folders_s


def _used_cpu_s() -> float:
    times = os.times()
    return time.process_time() + times.children_user + times.children_system


class Stopwatch:
    """Measures in each worker, and adds up in the process that reports."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.durations: dict[str, dict[str, Duration]] = {"plain": {}, "needs": {}}
        self.files: Counter[str] = Counter()
        self.start_s = 0.0
        self.is_whole = False
        self.shared_fixtures: dict[str, str] = {}  # name → id, which includes the scope
        self.unreported_s: dict[str, float] = {}

    def pytest_runtest_logstart(self) -> None:
        """Start the clock."""
        self.start_s = _used_cpu_s()

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, request: Any) -> Generator[None, Any, Any]:
        """Time a fixture that outlives its test."""
        name = request.fixturename
        start_s = _used_cpu_s()
        value = yield
        if request.scope == "function":
            self.shared_fixtures.pop(name, None)  # another file may share one of the same name
        else:
            self.shared_fixtures[name] = f"{request.node.nodeid}::{name}"
            self.unreported_s[name] = _used_cpu_s() - start_s
        return value

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, Any, Any]:
        """Put the CPU time on the report, which carries it out of the worker."""
        report = yield
        report.cpu_s = _used_cpu_s() - self.start_s
        report.group = "needs" if item.get_closest_marker("needs") else "plain"
        report.fixtures_s = {
            self.shared_fixtures[name]: self.unreported_s.pop(name, 0)
            for name in getattr(item, "fixturenames", ())
            if name in self.shared_fixtures
        }
        self.start_s += report.cpu_s
        return report

    def pytest_runtest_logreport(self, report: Any) -> None:
        """Add one phase of a test to its function and its file."""
        if not hasattr(report, "cpu_s"):  # xdist writes the report of a worker that has crashed
            return
        function = report.nodeid.partition("[")[0]
        duration = self.durations[report.group].setdefault(function, Duration())
        duration.wall_s += report.duration
        duration.cpu_s += report.cpu_s
        for fixture, cpu_s in report.fixtures_s.items():
            duration.fixtures_s[fixture] = duration.fixtures_s.get(fixture, 0) + cpu_s
        if report.when == "setup":
            duration.cases += 1
        self.files[function.partition("::")[0]] += report.duration

    def pytest_terminal_summary(self, terminalreporter: Any, config: pytest.Config) -> None:
        """Write the times of a whole tier. Those of a part must not replace them."""
        if hasattr(config, "workerinput") or not self.is_whole:
            return
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.write_text(json.dumps(self.durations, default=asdict, indent=1), encoding="utf-8")
        terminalreporter.section("time by folder, summed over the workers")
        for folder, wall_s in sum_by_folder(self.files).most_common():
            terminalreporter.line(f"{wall_s:6.0f} s  {folder}")
        terminalreporter.section(f"slowest files (all tests: {self.path})")
        for file, wall_s in self.files.most_common(SLOWEST_FILES):
            terminalreporter.line(f"{wall_s:6.0f} s  {file}")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Decide whether every test of the tier has run."""
        options = session.config.option
        is_narrowed = options.keyword or options.file_or_dir or getattr(options, "lf", False)
        cases = sum(one.cases for group in self.durations.values() for one in group.values())
        self.is_whole = not is_narrowed and 0 < cases == session.testscollected
