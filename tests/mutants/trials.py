"""A pytest plugin that tries mutants instead of running each test once.

A first run records which lines each test reaches. Each mutant then gets a fork of the process, in
which the function's code is replaced. It runs only tests that reach the changed statement, and ends
at the first failure. The tests of fast.txt come first, and then the others, the cheapest first.
"""

import gc
import importlib
import mmap
import os
import pickle
import signal
import sys
import time
import warnings
from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from types import FunctionType

import coverage
import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from timing.tiers import FAST, is_listed

from mutants.mutations import Mutant

KILLED = 3
"""The exit status of a fork in which a test has failed."""
BROKEN = 4
"""The exit status of a fork that could not run its tests."""
RECORD = Path("reached.pickle")
MAX_FAST_S = 2
"""A killer whose cases take longer than this in all is not added to fast.txt."""


class Trials:
    """Tries mutants, and reports for each the test function that has failed, if any."""

    def __init__(
        self,
        mutants: Sequence[Mutant],
        report: Callable[[Mutant, str | None], None],
        budget_s: float,
    ) -> None:
        self.mutants = mutants
        self.report = report
        self.budget_s = budget_s
        self.items: list[pytest.Item] = []
        self.costs_s: list[float] = []
        self.reached: dict[str, dict[int, list[str]]] = {}
        self.is_mutated = False
        self.function_costs_s: dict[str, float] = defaultdict(float)
        self.slowest_in_file_s: dict[Path, float] = defaultdict(float)
        self.fast = set(FAST)
        """The lines of fast.txt, and the killers to add to it."""

    def pytest_sessionstart(self) -> None:
        """Stop Hypothesis at the first example that fails."""
        phases = (Phase.explicit, Phase.generate)
        settings.register_profile("mutants", settings.default, phases=phases, database=None)
        settings.load_profile("mutants")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_makereport(self, item: pytest.Item, call: pytest.CallInfo[None]) -> None:
        """End the fork at the first failure."""
        if call.excinfo and not call.excinfo.errisinstance(pytest.skip.Exception):
            if not self.is_mutated:
                os.write(2, f"{item.nodeid} fails without a mutant: {call.excinfo}\n".encode())
            os._exit(KILLED)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        """Record what the tests reach, then try each mutant."""
        self.items = session.items
        session.config.pluginmanager.unregister(name="terminalreporter")
        _warm_hypothesis()
        if session.testsfailed or _in_fork(self._record):
            pytest.exit("the tests must pass before mutants are tried", returncode=2)
        self.costs_s, self.reached, modules = pickle.loads(RECORD.read_bytes())
        for item, cost_s in zip(self.items, self.costs_s, strict=True):
            self.function_costs_s[_function_of(item)] += cost_s
            self.slowest_in_file_s[item.path] = max(cost_s, self.slowest_in_file_s[item.path])
        _import_all([*modules, *(_module_of(mutant) for mutant in self.mutants)])
        _warm_hypothesis()
        functions = defaultdict(list)
        for one in gc.get_objects():
            if type(one) is FunctionType:
                functions[one.__code__.co_filename, one.__code__.co_firstlineno].append(one)
        gc.freeze()  # or the collector makes each fork copy all memory
        for mutant in self.mutants:
            found = functions[str(Path(mutant.path).resolve()), mutant.first_line]
            assert found, f"{mutant.function} was not imported from the copy"
            killer = self._find_killer(mutant, found)
            is_new = killer is not None and not is_listed(killer, self.fast)
            if is_new and self.function_costs_s[killer] <= MAX_FAST_S:
                self.fast.add(killer)
            self.report(mutant, killer)
        return True

    def _record(self) -> None:
        paths = sorted({mutant.path for mutant in self.mutants})
        tracer = coverage.Coverage(data_file=None, include=paths, config_file=False)
        tracer.set_option("run:core", "ctrace")  # the only quick one that tells tests apart
        costs_s = []
        tracer.start()
        for number, item in enumerate(self.items):
            tracer.switch_context(str(number))
            start = time.process_time()
            _run(item, self.items[number + 1 :])
            costs_s.append(time.process_time() - start)
        tracer.stop()
        data = tracer.get_data()
        reached = {path: data.contexts_by_lineno(str(Path(path).resolve())) for path in paths}
        RECORD.write_bytes(pickle.dumps((costs_s, reached, list(sys.modules))))

    def _tests_for(self, mutant: Mutant) -> list[int]:
        """Return the tests that reach a mutant and fit into the budget. Those in the module's own
        test file count as ten times as quick.
        """
        lines = self.reached[mutant.path]
        numbers = {int(test) for line in mutant.lines for test in lines.get(line, ()) if test}
        own_file = f"test_{Path(mutant.path).name}"
        own = {number for number, item in enumerate(self.items) if item.path.name == own_file}
        if mutant.source.lstrip().startswith(("@cache", "@lru_cache")):
            numbers |= own  # only its first caller was recorded
        chosen = []
        total_s = 0.0
        for number in sorted(numbers, key=lambda at: self.costs_s[at] / (10 if at in own else 1)):
            if total_s + self.costs_s[number] <= self.budget_s:
                chosen.append(number)
                total_s += self.costs_s[number]
        return chosen

    def _rank(self, number: int) -> tuple[bool, float]:
        function = _function_of(self.items[number])
        return not is_listed(function, self.fast), self.function_costs_s[function]

    def _find_killer(self, mutant: Mutant, functions: Sequence[FunctionType]) -> str | None:
        numbers = sorted(self._tests_for(mutant), key=self._rank)
        items = [self.items[number] for number in numbers]
        code = mutant.compiled()
        running = mmap.mmap(-1, 4)  # shared with the fork, which a signal may end at any time

        def run_tests() -> None:
            self.is_mutated = True
            for function in functions:
                function.__code__ = code
            for at, number in enumerate(numbers):
                # The signal ends an endless loop. It counts processor time, so a busy machine
                # kills no mutant. A test may have to build what another in its file has paid for.
                usual_s = self.costs_s[number] + self.slowest_in_file_s[items[at].path]
                signal.setitimer(signal.ITIMER_PROF, 1 + 3 * usual_s)
                running[:] = at.to_bytes(len(running))
                _run(items[at], items[at + 1 :])

        status = _in_fork(run_tests) if numbers else 0
        assert status != BROKEN, f"the tests could not be run for {mutant.name}"
        return _function_of(items[int.from_bytes(running[:])]) if status else None


def _function_of(item: pytest.Item) -> str:
    return item.nodeid.partition("[")[0]


def _run(item: pytest.Item, following: Sequence[pytest.Item]) -> None:
    item.ihook.pytest_runtest_protocol(item=item, nextitem=next(iter(following), None))


def _in_fork(work: Callable[[], None]) -> int:
    """Call a function in a copy of this process, and return the exit status."""
    with warnings.catch_warnings(action="ignore"):  # about NumPy's idle threads
        pid = os.fork()
    if pid == 0:
        try:
            work()
            os._exit(0)
        finally:
            os._exit(BROKEN)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def _module_of(mutant: Mutant) -> str:
    return mutant.path.removesuffix(".py").replace("/", ".")


def _import_all(modules: Sequence[str]) -> None:
    """Import what the tests load on first use, so that no fork has to."""
    for module in modules:
        if module not in sys.modules:
            with suppress(ImportError), warnings.catch_warnings(action="ignore"):
                importlib.import_module(module)


@given(st.integers(), st.text())
def _warm_hypothesis(_number: int, _text: str) -> None:
    """Let Hypothesis scan the loaded modules for constants, so that no fork has to."""
