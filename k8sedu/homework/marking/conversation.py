"""Run a notebook: its cells from top to bottom, each test in its place.

What a student reads comes from a run with the visible tests only, because a function can remember
its arguments and reveal them later. The hidden tests get a second run, together with the visible
ones, and only their verdicts leave it.

If a cell or a test ends the process, the notebook runs again without it. If the machine may be the
cause, it first gets another try.

Some tests need a student's own `__eq__`, or expect an argument to change. The instructor's solution
shows where: a student's code is trusted at these places only (`k8sedu.homework.proxies.link`).
Wherever that may change the verdict that Python would give, the grader gets a note.
Such a note is a *doubt*: a `Site` whose `operation` holds the reason. A *live* test is a test cell
that runs here, on proxies of the student's objects. A *step* is a cell, identified by its index, or
a test, identified by its name.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, suppress
from copy import copy, deepcopy
from typing import Any, NamedTuple

from k8sedu.homework import sandbox
from k8sedu.homework.answers.names import names_of
from k8sedu.homework.answers.submission import Prepared
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.checking import Answer, Claim, IndirectCall
from k8sedu.homework.assignment.companion_files import all_files_of
from k8sedu.homework.assignment.judging import verdict
from k8sedu.homework.assignment.outline import Key, Passes, copy_mutable_values, key_of
from k8sedu.homework.assignment.scopes import LiveTest
from k8sedu.homework.assignment.split import Checks
from k8sedu.homework.proxies.link import CHANGES, RAISES, Rules, Site, Sites, Stopped
from k8sedu.homework.proxies.running import CellTestResult, Failure, Tests
from k8sedu.homework.proxies.surroundings import isolate_tests, site_of
from k8sedu.homework.proxies.timing import OTHER_CELLS, TimedLink
from k8sedu.homework.sandbox import CellReport, Job, Limits, Outcome, Refusal, Value
from k8sedu.homework.sandbox.inside import FIGURES
from k8sedu.homework.sandbox.job import NOT_CHECKED, make_refusal
from k8sedu.homework.sandbox.reply import StrangeLineError, parse_answer, parse_cell_report
from k8sedu.homework.sandbox.time_left import BUSY, Account, account
from k8sedu.language import Words

RESULT_BYTES = 400 * 1024**2
"""Maximum size of all replies in one run. An array with a million floats takes 11 MB."""
RUNS_PER_QUESTION = 2
"""A notebook's total time has room for each question's budget in the visible and the hidden run."""
EXITED = Refusal("not reached", "the call exited Python")
_NO_STEP = ""
"""Stands for a step when neither a cell nor a test is running."""
OUT_OF_ORDER = "passes only if it runs again after the cells below it"
NEEDS_CHANGE = (
    "passes only because the student's code changes the test's data, so it counts as failed"
)


class _Run(NamedTuple):
    """One run of a notebook with its tests."""

    outcome: Outcome
    tests: dict[str, CellTestResult]
    fatal: int | str = _NO_STEP
    """The index of the cell, or the name of the test, during which the notebook's process ended."""
    interruption: Refusal | None = None
    """The reason, if the grader has ended it."""


class Conversation:
    """Makes the calls of an assignment's checks by running its tests. `permitted` returns the
    places at which the instructor's solution is trusted, or None if this is that solution.
    """

    def __init__(
        self,
        assignment: Assignment,
        prepared: Prepared,
        names: Mapping[str, Any],
        asked: Mapping[str, Checks],
        permitted: Callable[[], Sites] | None,
    ) -> None:
        self._test_code = {
            name: split.live for name, split in assignment.splits.items() if split.live
        }
        self._outlines = asked
        self._notes: set[str] = set()
        self._values: dict[str, Value] = {}
        self._test_positions = {name: prepared.after[name, name] for name in self._test_code}
        self._files = all_files_of(assignment.notebook)
        self._names = names
        self._budgets = _assign_budgets(assignment, prepared)
        self._total_ratio = RUNS_PER_QUESTION * (len(assignment.questions) + 1)
        self._account = account()
        self._retried: set[int | str] = set()
        """The cells and tests that have had another try."""
        self.is_complete = True
        """False if a test has not run, through no fault of its answer."""
        self._find_trusted_sites = permitted
        self._trusted_sites = None if permitted is None else frozenset[Any]()
        """None trusts everything, for the solution. A student's code begins without any trust."""
        self._skipped: dict[str, Refusal] = {}
        """A test that has ended the notebook's process → the answer to its checks."""
        self.asked = dict(asked)
        """The checks, each with the call that it has made for this student."""
        self.wanted: Sites = frozenset()
        """The places at which the student's code wanted to be trusted."""
        self.doubts: set[Site] = set()
        """The places at which Python might give another verdict, each with the reason."""

    def calls(self, *, are_hidden: bool) -> dict[str, Answer]:
        """Return the calls that stand for the visible or the hidden checks in a job, by key."""
        calls = {}
        for name, checks in self.asked.items():
            for index, claim in enumerate(checks.claims):
                if checks.hidden[index] == are_hidden:
                    calls[claim.call.test] = Answer(claim.call.name, (name, index))
        return calls

    def run(self, job: Job, *, limits: Limits, unsandboxed: bool) -> Outcome:
        """Run a job, and answer the calls that stand for checks."""
        # The arguments of such a call are the test cell's name and the check's index (`calls`).
        check_keys = [
            ("", 0) if call.name == FIGURES else call.arguments or () for call in job.calls
        ]
        live_checks = [(name, index) for name, index in check_keys if name in self._test_code]
        has_hidden = self._trusted_sites is None or any(
            self.asked[name].hidden[index] for name, index in live_checks
        )
        # Hidden tests affect no later run, because a student could read their results there.
        times = deepcopy(self._account) if has_hidden else self._account

        def run(isolated: Sites = frozenset()) -> tuple[_Run, Rules]:
            """Run until no retry helps. At `isolated` sites, changes to arguments are ignored."""
            while True:
                rules = Rules(
                    self._trusted_sites, keeps_arguments=bool(isolated), isolated=isolated
                )
                attempt = self._run_in_sandbox(
                    job, limits, rules, times, has_hidden=has_hidden, unsandboxed=unsandboxed
                )
                if attempt.fatal == _NO_STEP:
                    return attempt, rules
                if self._account.is_used_up(self._scale_limits_to_notebook(limits)):
                    return self._give_up(attempt), rules
                if not self._prepare_rerun(attempt):
                    blames_cell = type(attempt.fatal) is int and attempt.interruption != NOT_CHECKED
                    return attempt if blames_cell else self._give_up(attempt), rules

        attempt, rules = run()
        if rules.wanted and self._find_trusted_sites is not None:
            # Most answers need no trust, so the instructor's solution runs only now, and only once.
            self._trusted_sites = self._find_trusted_sites()
            self._find_trusted_sites = None
            if any(site.operation != CHANGES for site in rules.wanted & self._trusted_sites):
                attempt, rules = run()
        self.wanted = frozenset(rules.wanted)
        untrusted_sites = (
            frozenset() if self._trusted_sites is None else self.wanted - self._trusted_sites
        )
        changes = frozenset(site for site in untrusted_sites if site.operation == CHANGES)
        # After `rows.clear()`, any function passes `assert f(rows) == sorted(rows)`.
        runs = [attempt, run(changes)[0]] if changes else [attempt]
        self.doubts |= {*rules.doubts, *map(_explain_refusal, untrusted_sites - changes)}
        answers = tuple(
            self._answer_check(name, index, runs, has_hidden=has_hidden)
            if name in self._test_code
            else plain_answer
            for (name, index), plain_answer in zip(check_keys, attempt.outcome.answers, strict=True)
        )
        notes = (*attempt.outcome.notes, *sorted(self._notes))
        return attempt.outcome._replace(answers=answers, notes=notes)

    def _prepare_rerun(self, run: _Run) -> bool:
        """Give the step that has ended a run another try, or leave it out if it is a test. Return
        False if neither is possible. Cells are left out by `evidence`.
        """
        is_busy = run.interruption == NOT_CHECKED
        # The system also kills innocent processes, but hardly twice at the same step.
        was_killed = not run.interruption and run.outcome.ended in ("killed", "crashed", "time")
        if (is_busy or was_killed) and run.fatal not in self._retried:
            self._retried.add(run.fatal)
            return True
        if is_busy:
            self._notes.add(BUSY)
            self.is_complete = False
        if isinstance(run.fatal, int) or run.fatal in self._skipped:
            return False
        self._notes.update(run.outcome.notes)
        test_result = run.tests.get(run.fatal)
        is_slow = run.outcome.ended == "time" or (test_result and _has_refusal(test_result, "time"))
        self._skipped[run.fatal] = run.interruption or (make_refusal("time") if is_slow else EXITED)
        return True

    def _give_up(self, run: _Run) -> _Run:
        """Return a run that blames no step, and has only the tests whose results are final."""
        self.is_complete = False
        tests = {
            name: test_result
            for name, test_result in run.tests.items()
            if name != run.fatal and not _needs_later_cells(test_result, self._test_code[name])
        }
        ended = "finished" if run.interruption == NOT_CHECKED else run.outcome.ended
        return _Run(run.outcome._replace(ended=ended, stopped_at=("", 0)), tests)

    def _scale_limits_to_notebook(self, limits: Limits) -> Limits:
        """Return the limits for the process, in which all questions run."""
        total_s = self._total_ratio * limits.wall_s
        return limits._replace(cpu_s=total_s, wall_s=total_s, result_bytes=RESULT_BYTES)

    def _run_in_sandbox(
        self,
        job: Job,
        limits: Limits,
        rules: Rules,
        times: Account,
        *,
        has_hidden: bool,
        unsandboxed: bool,
    ) -> _Run:
        # The worker runs `led` cells only on request, so that tests can run between them.
        driven_job = job._replace(cells=(), calls=(), later=(), led=job.cells)
        notebook_limits = self._scale_limits_to_notebook(limits)
        with (
            sandbox.talk(driven_job, limits=notebook_limits, unsandboxed=unsandboxed) as talk,
            isolate_tests(self._files) as folder,
        ):
            link = TimedLink(talk, rules, folder, limits, times)
            names = copy_mutable_values(self._names)
            tests = Tests(link, names, self._files, limits.cell_s)
            # The hidden run reuses the values of the visible one, but must not add to them.
            if has_hidden:
                tests.values = dict(self._values)
            else:
                self._values = tests.values
            driver = _NotebookDriver(job, link, tests, self._budgets, self._retried)
            with suppress(Stopped, StrangeLineError):
                driver.run_all(self._list_tests(has_hidden=has_hidden), has_hidden=has_hidden)
            link.hang_up()
        if talk.outcome.ended == "crashed" and not unsandboxed:
            sandbox.require_sandbox()  # the cause may be the machine, not the notebook
        if link.is_forged:
            self._notes.add("forged result")
        return driver.result(talk.outcome)

    def _list_tests(self, *, has_hidden: bool) -> Iterator[tuple[str, LiveTest, int]]:
        """Yield each test with its place. A run for the hidden tests ends with the last of them."""
        names = list(self._test_code)
        hidden = {name for name, checks in self.asked.items() if any(checks.hidden)}
        while has_hidden and self._trusted_sites is not None and names[-1] not in hidden:
            names.pop()
        for name in names:
            live = self._test_code[name]
            if name in self._skipped or name not in self.asked:
                # The test keeps its place, because later tests need the instructor's code above it.
                nothing = compile("", live.whole.co_filename, "exec")
                live = live._replace(visible=nothing, whole=nothing)
            yield name, live, self._test_positions[name]

    def _answer_check(
        self, name: str, index: int, runs: list[_Run], *, has_hidden: bool
    ) -> Value | Refusal:
        """Return the answer to a check from the first run in which it fails, if there is one.

        A second run is one in which the student's code could not change the test's data. This
        method also stores the check's actual call, and the test's own score, in `self.asked`.
        """
        if name in self._skipped:
            return self._skipped[name]
        checks = self.asked[name]
        live = self._test_code[name]
        results = [
            _read_check_answer(self._outlines[name], index, live, run.tests.get(name))
            for run in runs
        ]
        failures = (result for result in results[:-1] if not _is_right(*result))
        claim, answer = next(failures, results[-1])
        is_wrong = len(runs) > 1 and answer != NOT_CHECKED and not _is_right(claim, answer)
        if is_wrong and _is_right(*results[0]):
            self.doubts.add(site_of(live, NEEDS_CHANGE))
        call = copy(claim.call)
        call.test = checks.claims[index].call.test
        claims = (*checks.claims[:index], claim._replace(call=call), *checks.claims[index + 1 :])
        score = getattr(runs[0].tests.get(name), "score", None)
        is_last = has_hidden or not any(checks.hidden)
        self.asked[name] = checks._replace(claims=claims, most=score if is_last else None)
        return answer


class _NotebookDriver:
    """Leads a notebook through its cells, and runs the tests between them."""

    def __init__(
        self,
        job: Job,
        link: TimedLink,
        tests: Tests,
        budgets: Mapping[int | str, str],
        retried: set[int | str],
    ) -> None:
        self._budgets = budgets
        self._retried = retried
        self._job = job
        self._link = link
        self._tests = tests
        self._cells: dict[int, CellReport] = {}
        self._answers: dict[int, Value | Refusal] = {}
        self._test_results: dict[str, CellTestResult] = {}
        self._running: int | str = _NO_STEP
        """The cell or the test that was started last."""

    def run_all(self, tests: Iterator[tuple[str, LiveTest, int]], *, has_hidden: bool) -> None:
        """Run the cells and the tests. Those that lack a name run again at the end, because
        students run cells in any order.
        """
        all_tests = list(tests)
        # A hidden run may stop after its last test. 0 lets all cells run.
        cells_needed = (
            max((position + 1 for *_, position in all_tests), default=0) if has_hidden else 0
        )
        for index in range(len(self._job.cells)):
            if index == cells_needed > 0 and not self._find_tests_to_retry(all_tests):
                break
            self._run_cell(index)
            self._collect_plots(index)
            for name, live, after_cell in all_tests:
                if after_cell == index:
                    self._run_test(name, live, has_hidden=has_hidden)
                    self._lend_test_names(name, live)
        self._rerun_cells_with_name_errors()
        for name, live in self._find_tests_to_retry(all_tests):
            first = self._test_results[name]
            self._run_test(name, live, has_hidden=has_hidden, is_again=True)
            self._test_results[name] = _merge_test_results(first, self._test_results[name])
            if self._test_results[name] is not first:
                self._link.rules.doubts.add(site_of(live, OUT_OF_ORDER))
        self._running = _NO_STEP

    def _lend_test_names(self, name: str, live: LiveTest) -> None:
        """Give the notebook the names that a test has defined and that the cells need."""
        if live.direct or not (live.lent or live.definitions):
            return
        needed_names = (names_of(cell.source).needs for cell in self._job.cells)
        with self._start_step(name), suppress(Stopped):
            self._tests.around.lend(live, frozenset[str]().union(*needed_names))
        self._expect_open()

    def _find_tests_to_retry(
        self, tests: list[tuple[str, LiveTest, int]]
    ) -> list[tuple[str, LiveTest]]:
        return [
            (name, live)
            for name, live, _ in tests
            if name in self._test_results and _needs_later_cells(self._test_results[name], live)
        ]

    def _rerun_cells_with_name_errors(self) -> None:
        """Run these cells again and again, as long as each round repairs at least one of them."""
        previous_count = len(self._cells) + 1
        while True:
            # The message begins with Python's own name for the exception.
            failing_cells = [
                position
                for position, cell in self._cells.items()
                if cell.says.startswith("NameError")
            ]
            if len(failing_cells) >= previous_count:
                return
            previous_count = len(failing_cells)
            for index in failing_cells:
                self._run_cell(index)

    def _start_step(self, step: int | str) -> AbstractContextManager[None]:
        """Return the context in which a cell or a test runs."""
        self._running = step
        return self._link.charge_to(self._budgets[step], is_retry=step in self._retried)

    def _run_cell(self, index: int) -> None:
        cell = self._job.cells[index]
        report = {"status": "ok"}
        if cell.source not in ("", "pass"):
            with self._start_step(index):
                reply = self._link.reply("lead", ("cell", index)).get("report")
            report = (
                dict(zip(("status", "says"), reply, strict=False)) if type(reply) is list else {}
            )
        self._cells[index] = parse_cell_report(report, cell.id)

    def _collect_plots(self, index: int) -> None:
        for number, call in enumerate(self._job.calls):
            if call.after == index and call.name == FIGURES:
                self._running = index
                with self._link.charge_to(f"plot {number}", is_retry=index in self._retried):
                    reply = self._link.reply("lead", ("call", call._asdict())).get("report")
                self._answers[number] = parse_answer(reply if type(reply) is dict else {})

    def _run_test(
        self, name: str, live: LiveTest, *, has_hidden: bool, is_again: bool = False
    ) -> None:
        with self._start_step(name):
            self._test_results[name] = self._tests.run(
                live, with_hidden=has_hidden, is_again=is_again
            )
        self._expect_open()

    def _expect_open(self) -> None:
        if not self._link.is_open or self._link.interruption:
            raise Stopped(EXITED)

    def result(self, outcome: Outcome) -> _Run:
        """Return what has happened, with the way in which the process has ended."""
        reports = tuple(
            self._cells.get(index, CellReport(cell.id, "not reached"))
            for index, cell in enumerate(self._job.cells)
        )
        not_reached = make_refusal("not reached")
        answers = tuple(
            self._answers.get(index, not_reached) for index in range(len(self._job.calls))
        )
        has_ended_early = self._running != _NO_STEP
        full_outcome = outcome._replace(
            cells=reports,
            answers=answers,
            ended="exited" if has_ended_early and outcome.ended == "finished" else outcome.ended,
            stopped_at=("cell", self._running) if isinstance(self._running, int) else ("", 0),
        )
        return _Run(full_outcome, self._test_results, self._running, self._link.interruption)


def _assign_budgets(assignment: Assignment, prepared: Prepared) -> dict[int | str, str]:
    """Return the name of the time budget that each step is charged to."""
    added_cells = {name for name, _ in prepared.code} - assignment.answers
    budgets: dict[int | str, str] = {name: f"test {name}" for name in assignment.splits}
    for question in assignment.questions:
        for cell in question.tests:
            budgets[cell.grade_id] = f"question {question.id}"
    for index, name in enumerate(prepared.names):
        budgets[index] = OTHER_CELLS if name in added_cells else f"cell {name}"
    return budgets


def _explain_refusal(site: Site) -> Site:
    if site.operation == RAISES:
        return site._replace(operation="gets a RuntimeError for StopIteration or SystemExit")
    reason = f"does not use the student's own {site.operation}, because your solution needs none"
    return site._replace(operation=reason)


def _merge_test_results(first: CellTestResult, second: CellTestResult) -> CellTestResult:
    """Return the result of a test that has run twice. A check keeps the first value that it got."""
    if first.failure or second.failure:
        return first if second.failure else second
    values: dict[Key, tuple[Claim, Value | Refusal]] = {}
    for key, (claim, answer) in second.checks.items():
        _, first_answer = first.checks.get(key, (claim, answer))
        if isinstance(answer, Value) and isinstance(first_answer, Refusal):
            values[key] = claim, answer
    return first._replace(checks={**first.checks, **values}) if values else first


def _has_refusal(test_result: CellTestResult, reason: str) -> bool:
    errors = [
        test_result.failure and test_result.failure.error,
        *(answer for _, answer in test_result.checks.values()),
    ]
    return any(isinstance(error, Refusal) and error.reason == reason for error in errors)


def _needs_later_cells(test_result: CellTestResult, live: LiveTest) -> bool:
    """Return True if a test may have failed only because a cell below it has not run yet."""
    return _has_refusal(test_result, "no name") or bool(
        live.direct and _has_refusal(test_result, "error")
    )


def _is_right(claim: Claim, answer: Value | Refusal) -> bool:
    return isinstance(answer, Value) and not verdict(claim.judge, answer.value).fault


def _read_check_answer(
    checks: Checks, index: int, live: LiveTest, test_result: CellTestResult | None
) -> tuple[Claim, Value | Refusal]:
    """Return a check with the call that it has made, and its answer in one run."""
    claim = checks.claims[index]
    if test_result is None:
        return claim, NOT_CHECKED
    is_all_or_nothing = isinstance(claim.judge, Passes)
    failure = test_result.failure or (
        _find_first_failure(test_result) if is_all_or_nothing else None
    )
    if failure is not None:
        failing_call = IndirectCall(
            _quote_line(live.source, failure.line) or repr(claim.call), claim.call.name, ()
        )
        if isinstance(failure.error, Refusal):
            return claim._replace(call=failing_call), failure.error
        message = Words(f"fails: {failure.error}", f"不成立：{failure.error}").in_().rstrip(": ：")
        return claim._replace(call=failing_call, judge=Passes()), Value(message)
    if is_all_or_nothing:
        return claim, Value(value=True)
    # A check's key depends on the checks that ran before it, so count those first.
    counts: Counter[tuple[int, str]] = Counter()
    earlier = zip(checks.claims[: index + 1], checks.hidden, strict=False)
    keys = [
        key_of(earlier_claim, counts)
        for earlier_claim, is_hidden in earlier
        if checks.hidden[index] or not is_hidden
    ]
    return test_result.checks.get(keys[-1], (claim, make_refusal("not reached")))


def _find_first_failure(test_result: CellTestResult) -> Failure | None:
    """Return the first `check` that fails in a cell that earns all points or none."""
    for claim, answer in test_result.checks.values():
        if isinstance(answer, Refusal):
            return Failure(claim.line, answer)
        if fault := verdict(claim.judge, answer.value).fault:
            return Failure(claim.line, fault)
    return None


def _quote_line(source: str, line: int) -> str:
    """Return the line of a test at which it has failed."""
    lines = source.split("\n")
    return lines[line - 1].strip() if 0 < line <= len(lines) else ""
