"""Run the test cells of an assignment, one after the other, and record the result of each check.

`rewriting` has added hooks to their code, which `Tests.run` binds. A *doubt* tells the grader that
Jupyter might give another verdict.
"""

import json
import math
import sys
from collections import Counter
from collections.abc import Mapping
from types import CodeType
from typing import Any, NamedTuple

from k8sedu.homework.assignment.checking import (
    TEMPLATE_ERROR,
    Answer,
    Claim,
    Earned,
    IndirectCall,
    intercepting_checks,
)
from k8sedu.homework.assignment.judging import Judge, verdict
from k8sedu.homework.assignment.outline import (
    Key,
    call_of,
    copy_mutable_values,
    fixed_random_seed,
    key_of,
)
from k8sedu.homework.assignment.rewriting import COMPARED, IDENTICAL, RESULT
from k8sedu.homework.assignment.scopes import LiveTest
from k8sedu.homework.assignment.sent_values import identify_arguments
from k8sedu.homework.proxies.link import (
    ERROR_LOCATION_ATTRIBUTE,
    LOOSE_VIEW,
    TEST_FILE_PREFIX,
    Link,
    Stopped,
    current_site,
)
from k8sedu.homework.proxies.loose_views import inspects_memory
from k8sedu.homework.proxies.proxies import is_proxy
from k8sedu.homework.proxies.surroundings import Surroundings, as_notebook, site_of
from k8sedu.homework.sandbox.inside.shared_containers import ATOMS, is_changeable
from k8sedu.homework.sandbox.inside.tagged_values import parts_of
from k8sedu.homework.sandbox.job import Refusal, Value, make_refusal
from k8sedu.host.endless_loops import TooLongError, limit_cpu_time

MAX_MESSAGE_LENGTH = 1_000
TESTING_RATIO = 3
"""A test that makes no more requests is interrupted after this many times its time limit."""
IDENTITY = (
    "applies `is` to equal numbers, strings or tuples, which arrive as copies; it counts as true"
)
UNSUPPORTED = "hands over an object of its own, with which the student's code cannot do everything"
UNCOPYABLE = "hands over an object that cannot be copied into the sandbox, such as a thread pool"


class Failure(NamedTuple):
    """Why a test cell has not reached its end."""

    line: int
    error: Refusal | str
    """What stopped the student's code, or the message of a failed assertion."""


class CellTestResult(NamedTuple):
    """The result of one test cell."""

    failure: Failure | None
    checks: Mapping[Key, tuple[Claim, Value | Refusal]] = {}
    """Each `check` with the student's value."""
    score: float | None = None
    """The number in the cell's last line, which nbgrader takes as the points."""


class _Comparison(NamedTuple):
    """The operands of the last comparison in an assertion."""

    line: int
    """0 until the right operand has been evaluated."""
    left: Any
    right: Any


class Tests:
    """The tests of one run of a notebook. They share their names, as in Jupyter."""

    def __init__(
        self, link: Link, names: Mapping[str, Any], given: Mapping[str, bytes], seconds: float
    ) -> None:
        self._link = link
        self._seconds = seconds
        self.around = Surroundings(link, names, given)
        self._checks: dict[Key, tuple[Claim, Value | Refusal]] = {}
        self.values: dict[str, Value] = {}
        """The results of the calls that several checks share."""
        self._counts: Counter[tuple[int, str]] = Counter()
        self._last_comparison: _Comparison | None = None

    def run(self, live: LiveTest, *, with_hidden: bool, is_again: bool = False) -> CellTestResult:
        """Run a test cell. No answer of the student's can make this method raise an error."""
        self._checks = {}
        self._last_comparison = None
        self._link.failure = None
        self._counts.clear()
        self._link.allow(self._seconds)
        names = self.around.names
        failure = None
        names[RESULT] = None
        names.update({COMPARED: self._record_operand, IDENTICAL: self._compare_identity})
        try:
            with limit_cpu_time(TESTING_RATIO * self._seconds), as_notebook(self.around):
                with (
                    intercepting_checks(lambda claim: self._run_check(claim, live)),
                    fixed_random_seed(live),
                ):
                    # The instructor's code above a test runs only before its first try.
                    self.around.prepare(live._replace(steps=()) if is_again else live)
                    self._watch_views(live.whole if with_hidden else live.visible)
                    with self.around.keep_in_sync(live):
                        exec(live.whole if with_hidden else live.visible, names)
                if self._link.failure is not None:  # it counts even if the test has caught it
                    raise self._link.failure
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # a test may fail with `sys.exit` or `pytest.fail`
            failure = self._describe_failure(error, live)
        if self._link.lender.has_failed_to_copy:
            self._link.rules.doubts.add(site_of(live, UNCOPYABLE))
        if self._link.views.may_matter:
            self._link.rules.doubts.add(site_of(live, LOOSE_VIEW))
        self._link.allow(math.inf)
        score: Any = dict.get(names, RESULT)  # `names.get` would also ask the sandbox
        is_number = not is_proxy(score) and isinstance(score, int | float)
        is_score = is_number and not isinstance(score, bool | Earned)
        return CellTestResult(failure, self._checks, float(score) if is_score else None)

    def _watch_views(self, code: CodeType) -> None:
        are_inspected = inspects_memory(code, self.around.names)
        self._link.views.begin_test(are_inspected=are_inspected)
        if are_inspected:
            self._link.reply("inspect_memory", ())

    def _record_operand(self, value: Any, side: int) -> Any:
        """Remember the left (0) or right (1) side of an assertion's comparison, for its message."""
        left = self._last_comparison.left if side and self._last_comparison else value
        line = sys._getframe(1).f_lineno if side else 0
        self._last_comparison = _Comparison(line, left, value)
        return value

    def _compare_identity(self, left: Any, right: Any, expects_same: object) -> bool:
        """Return the result of `is`, or of `is not` if `expects_same` is False."""
        if left is right or type(left) is not type(right) or is_proxy(left) or is_changeable(left):
            return (left is right) == expects_same
        is_copy = type(left) in ATOMS or parts_of(left) is not None
        if is_copy and repr(left) == repr(right):
            # Copies do not show whether their originals are identical, so either claim passes.
            self._link.rules.doubts.add(current_site(IDENTITY))
            return True
        return not expects_same

    def _describe_failure(self, error: BaseException, live: LiveTest) -> Failure:
        """Return the cell's line that failed, and why. A comparison's operands are shown only if
        it is on the innermost line of test code, which may be in a helper function.
        """
        line = 0
        innermost_line = 0
        traceback = error.__traceback__
        while traceback is not None:
            file = traceback.tb_frame.f_code.co_filename
            if not line and file == live.whole.co_filename:
                line = traceback.tb_lineno
            if file.startswith(TEST_FILE_PREFIX):
                innermost_line = traceback.tb_lineno
            traceback = traceback.tb_next
        if self._link.lender.has_lent_instance:
            self._link.rules.doubts.add(site_of(live, UNSUPPORTED))
        if not isinstance(error, AssertionError) or ERROR_LOCATION_ATTRIBUTE in vars(error):
            return Failure(line, _to_refusal(error, live))
        message = " ".join(_format_safely(str, error).split())
        comparison = self._last_comparison
        if comparison and comparison.line == innermost_line:
            left = _format_safely(repr, comparison.left)[:200]
            right = _format_safely(repr, comparison.right)[:200]
            message = "; ".join(filter(None, (f"{left} ≠ {right}", message)))
        return Failure(line, message[:MAX_MESSAGE_LENGTH])

    def _run_check(self, claim: Claim, live: LiveTest) -> None:
        """Make the call of a `check`. If it fails, only this check is lost."""
        link = self._link
        call = call_of(claim, live, self.around.names)
        link.calls.clear()
        earlier_failure = link.failure
        answer: Value | Refusal
        try:
            is_direct = not isinstance(call, IndirectCall)
            if is_direct:
                answer = self._call_directly(call, claim.judge, live)
            elif claim.judge.shares_call:
                answer = self._evaluate_once(claim, live)
            else:
                answer = self._evaluate_lambda(claim)
        except (Exception, Stopped) as error:
            answer = _to_refusal(error, live)
        if link.failure is not earlier_failure:
            answer = _to_refusal(link.failure or RuntimeError(), live)
            link.failure = earlier_failure
        if link.lender.has_lent_instance and _is_wrong(claim, answer):
            link.rules.doubts.add(site_of(live, UNSUPPORTED))
        if isinstance(call, IndirectCall):
            # A hash of the lambda's calls stands for its arguments; None means that it made none.
            _, name = live.calls.get(claim.line, ("", ""))
            call.arguments = (hash(tuple(link.calls)),) if link.calls and name else None
        self._checks[key_of(claim, self._counts)] = claim._replace(call=call), answer

    def _evaluate_once(self, claim: Claim, live: LiveTest) -> Value | Refusal:
        """Run a check's lambda, unless another check on its line has already got a value."""
        link = self._link
        key = json.dumps((live.whole.co_filename, claim.line))
        if key in self.values:
            value, calls = self.values[key].value
            link.calls.extend(calls)
            return Value(value)
        earlier_failure = link.failure
        answer = self._evaluate_lambda(claim)
        if isinstance(answer, Value) and link.failure is earlier_failure:
            self.values[key] = Value((answer.value, tuple(link.calls)))
        return answer

    def _evaluate_lambda(self, claim: Claim) -> Value | Refusal:
        """Run a check's lambda on copies of the test's data, as `check` does in a notebook."""
        names = self.around.names
        used_values = {name: dict.get(names, name) for name in claim.written_call.__code__.co_names}
        data = {name: value for name, value in used_values.items() if is_changeable(value)}
        self._link.notes_calls = True
        try:
            with self.around.override(copy_mutable_values(data)):
                return self._link.plain(claim.call(), is_labelled=claim.judge.reads_labels)
        finally:
            self._link.notes_calls = False

    def _call_directly(self, call: Answer, judge: Judge, live: LiveTest) -> Value | Refusal:
        """Make a direct call. The course's judges each test one property of the same answer, so
        they share one value. So do the checks of a cell that only reads variables.
        """
        has_calls = any(text.startswith(f"{name}(") for text, name in live.calls.values())
        if has_calls and not _is_course_judge(judge):
            return self._link.fetch(call)
        arguments = identify_arguments(call.arguments)
        key = json.dumps((live.whole.co_filename, call.name, arguments, call.is_labelled))
        answer = self.values.get(key) or self._link.fetch(call)
        if isinstance(answer, Value):
            self.values[key] = answer
        return answer


def _is_wrong(claim: Claim, answer: Value | Refusal) -> bool:
    """Return True if an answer exists, and gives a wrong value or raises an error."""
    if isinstance(answer, Value):
        return bool(verdict(claim.judge, answer.value).fault)
    return answer.reason == "error" and not TEMPLATE_ERROR.search(answer.says)


def _is_course_judge(judge: Judge) -> bool:
    is_built_in = type(judge).__module__.startswith("k8sedu.homework.judges.")
    return is_built_in or any(map(_is_course_judge, getattr(judge, "judges", ())))


def _to_refusal(error: BaseException, live: LiveTest) -> Refusal:
    if isinstance(error, Stopped):
        return error.refusal
    if isinstance(error, TooLongError):
        return make_refusal("time", str(error))
    message = f"{type(error).__name__}: {_format_safely(str, error)}"[:MAX_MESSAGE_LENGTH]
    name = message.removeprefix("NameError: name '").partition("'")[0]
    if (
        type(error) is NameError
        and not vars(error).get(ERROR_LOCATION_ATTRIBUTE)
        and name in {*live.owned, *live.answers, *live.imported}
    ):
        return make_refusal("no name", name)
    return make_refusal("error", message + vars(error).get(ERROR_LOCATION_ATTRIBUTE, ""))


def _format_safely(convert: Any, value: Any) -> str:
    try:
        return str(convert(value))
    except Exception, Stopped:  # a student's own `__repr__` may fail
        return "?"
