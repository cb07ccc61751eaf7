"""`check` and `earned`: the two functions with which you write the tests of an assignment.

    check("a log may skip terms", lambda: is_legal([[1, 1], [2, 3]]), True, hint="no entry")
    earned("q1", 4)

In a student's notebook, and in nbgrader, both take effect immediately: `check` makes the call and
compares the value, and `earned` returns the points as a number, which nbgrader uses as partial
credit. Because of the `lambda`, a call that fails costs one check, not the whole cell.

The grader's own process does not contain any student code. There, the sandbox makes the call, and
the grader judges its value (`k8sedu.homework.proxies`). Both run the same test code.

`check("q1")` alone runs the checks of a question again and shows which ones fail, with hints.

A fault is the reason why a check fails, and is empty if it passes. A judge with a `batch` calls the
student's function with many inputs; `check` then wraps the call in `partial(_call_batch, …)`.

A label or a hint may be a pair, `("an empty log", "空日志")`: English and Chinese, because an
assignment has the same code in both languages. The notebook's language decides which one is shown.

Left out: counting attempts. Hints help students learn, and hidden checks make guessing useless.
"""

import re
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import partial
from types import FunctionType
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.blame import Results, classify_faults, corrected_faults, select_hint
from k8sedu.homework.assignment.check_data import Data
from k8sedu.homework.assignment.check_rows import Row, list_reminders, render_head, render_points
from k8sedu.homework.assignment.constant_answers import (
    ObservedAnswer,
    as_text,
    find_constant_functions,
    identify_call,
)
from k8sedu.homework.assignment.judging import (
    AnswerError,
    Judge,
    Verdict,
    excerpt_of,
    judge_failure,
    judge_of,
    picture_of,
    plain,
    verdict,
)
from k8sedu.homework.assignment.released_by import print_other_release
from k8sedu.homework.assignment.running_cell import (
    is_in_hidden_tests,
    isolate_arguments,
    read_running_cell,
)
from k8sedu.homework.assignment.sent_values import Batch, pack_for_sandbox
from k8sedu.homework.assignment.unanswered import continue_after_placeholders
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.sandbox.inside.batches import call_each
from k8sedu.homework.sandbox.inside.labelled_values import BYTES_MAX
from k8sedu.host.running_notebook import find_shell
from k8sedu.language import Words, inflect, plural

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

NOT_GIVEN: Any = object()

type Text = str | tuple[str, str]
"""A string, or a pair of strings in English and in Chinese."""


class CheckError(K8sEduError, ValueError):
    """An invalid check in a test cell."""


UNANSWERED = Words("is not answered yet", "尚未作答")
TEMPLATE_ERROR = re.compile(r"\bNotImplementedError:?\s*(?:\([^()]*line \d+\))?$")
"""Matches the error of an untouched answer. A library's error of this class has a message."""
TOO_LARGE = Words("gave a value that is too large to be compared", "给出的值太大，无法比较")


class Answer:
    """A value to get from the sandbox: a name that the student defines, optionally called with
    arguments, and optionally one item from the result.

    >>> votes = Answer("votes")
    >>> votes(3, "n1")["granted"]
    votes(3, 'n1')['granted']
    """

    __slots__ = ("arguments", "is_labelled", "name", "path", "test")

    def __init__(
        self,
        name: str,
        arguments: tuple[Any, ...] | None = None,
        path: tuple[str | int, ...] = (),
        *,
        test: str = "",
    ) -> None:
        self.name = name
        self.arguments = arguments
        self.path = path
        self.test = test
        """The grade_id of the cell with the check, and the check's number."""
        self.is_labelled = bool(path)
        """True if the value must keep its labels, because an item is taken from it, or because the
        judge reads them.
        """

    def __call__(self, *arguments: Any) -> Answer:
        """Return a call to this function with these arguments.

        Raises:
            CheckError: the result of a call is called, or an argument cannot be sent to the
                sandbox.
        """
        if self.arguments is not None or self.path:
            raise CheckError(f"{self!r} is called again, expected one call to a student's function")
        try:
            return Answer(self.name, tuple(map(pack_for_sandbox, arguments)), test=self.test)
        except AnswerError as error:
            raise CheckError(f"an argument of {self.name}(…) {error}") from None

    def __getitem__(self, key: Any) -> Answer:
        if type(key) not in (str, int):
            raise CheckError(f"{self!r} is indexed with {key!r}, expected a string or an integer")
        return Answer(self.name, self.arguments, (*self.path, key), test=self.test)

    def __repr__(self) -> str:
        call = "" if self.arguments is None else f"({', '.join(map(repr, self.arguments))})"
        subscripts = "".join(f"[{key!r}]" for key in self.path)
        return f"{self.name}{call}{subscripts}"

    def _refuse_operation(self, *_: object) -> bool:
        raise CheckError(
            f"{self!r} is used in a computation, but its value is not known until the sandbox has"
            " run; use a judge to say what it must be"
        )

    __bool__ = __eq__ = __ne__ = __lt__ = __gt__ = __le__ = __ge__ = _refuse_operation
    __len__ = __iter__ = __contains__ = _refuse_operation
    __hash__ = None  # type: ignore[assignment]  # it must not be a key of a dict


class IndirectCall(Answer):
    """A call that is not direct (`direct_calls`), identified by its source text."""

    __slots__ = ("text",)

    def __init__(
        self, text: str, name: str, arguments: tuple[Any, ...] | None, *, test: str = ""
    ) -> None:
        super().__init__(name, arguments, test=test)
        self.text = text

    def __repr__(self) -> str:
        return self.text


class Criterion(NamedTuple):
    """A check without its call. `check(criteria, call)` keeps a test cell short."""

    label: Text
    expected: Any
    hint: Text = ""
    weight: float = 1


class Claim(NamedTuple):
    """A check recorded in the trusted process: the call, and the judge for the returned value."""

    label: str
    call: Any
    judge: Judge
    hint: str = ""
    weight: float = 1
    line: int = 0
    """The line of the check in the cell, which distinguishes hidden checks from visible ones."""

    @property
    def written_call(self) -> Any:
        """Return the lambda in the test, without the inputs that its judge adds."""
        return self.call.args[0] if self.judge.batch else self.call


class Finding(NamedTuple):
    """The result of one check."""

    label: str
    fault: str
    """The reason why the check fails; empty if the check passes."""
    hint: str = ""
    weight: float = 1
    given: ObservedAnswer = ObservedAnswer("", "", "", is_right=True)
    data: tuple[Data, ...] = ()
    """Data shown next to the fault."""
    draw: Callable[[], str] | None = None
    """Returns a picture of the fault, as HTML."""
    results: Results | None = None
    reminder: str = ""
    is_final: bool = False


class LastCheckRun(NamedTuple):
    """The last run of a question's checks: the results, and the source of the test cell, so that
    the checks can run again.
    """

    findings: tuple[Finding, ...]
    source: str


@dataclass
class Ledger:
    """The checks recorded so far in the running cell."""

    records_only: bool = False
    """If true, `check` adds to `claims` for later. Otherwise it calls, and adds to `findings`."""
    claims: list[Claim] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    earned: list[tuple[str, float]] = field(default_factory=list)
    """(question, points) of each call to `earned` so far."""
    asked: dict[str, LastCheckRun] = field(default_factory=dict)
    """Question → the last run of its checks, for `check("q1")`."""
    on_check: Callable[[Claim], None] | None = None
    """If set, this function gets each check, with the lambda as its call."""


# The mutable default is intended: a notebook's kernel has one ledger.
_ledger: ContextVar[Ledger] = ContextVar("k8sedu_homework_ledger", default=Ledger())  # noqa: B039 (see above)


@contextmanager
def recording() -> Iterator[Ledger]:
    """Make `check` only record the checks."""
    ledger = Ledger(records_only=True)
    token = _ledger.set(ledger)
    try:
        yield ledger
    finally:
        _ledger.reset(token)


@contextmanager
def intercepting_checks(on_check: Callable[[Claim], None]) -> Iterator[Ledger]:
    """Hand each `check` to a function, which decides whether and where its call is made."""
    with recording() as ledger:
        ledger.on_check = on_check
        yield ledger


def check(
    label: Text | list[Criterion],
    call: Any = NOT_GIVEN,
    expected: Any = NOT_GIVEN,
    *,
    hint: Text = "",
    weight: float = 1,
    tolerance: float | None = None,
    earns: tuple[str, float] | None = None,
    line: int = 0,
) -> Any:
    """Check one call to a student's code. With only a question as argument, run the question's
    checks again.

    >>> check("a majority of five", lambda: 5 // 2 + 1, 3)
    >>> check(
    ...     "a majority of four",
    ...     lambda: 4 // 2,
    ...     3,
    ...     hint="two halves of four need not share anybody",
    ... )
    >>> earned("q0", 2)
    1.0
    >>> check("q0")
    q0: 1 of 2 checks pass
      ✗ a majority of four: gave 2, expected 3. Hint: two halves of four need not share anybody

    Args:
        label: what the check is about, for the feedback; a string, or a pair (English, Chinese). To
            run checks again, the name of a question. A list of criteria makes one check of each.
        call: a function without arguments that makes the call; a call or a name works, too.
        expected: the value, or a judge.
        hint: what a student sees if the check fails; a string or a pair.
        weight: its share of the question's points, relative to the other checks; 0 if it checks
            only the form.
        tolerance: the relative difference up to which two floats are equal, 1e-9 by default; with
            0 they must be equal in every digit.
        earns: a question and its points. The check then calls `earned`, and so ends the cell.
        line: its line in the cell; the grader sets it.

    Raises:
        CheckError: a check has no expected value, or the checks of the question have not run yet.
    """
    if earns is not None:
        check(label, call, expected, hint=hint, weight=weight, tolerance=tolerance, line=line)
        return earned(*earns)
    if (
        isinstance(label, list)
        and label
        and all(type(criterion) is Criterion for criterion in label)
    ):
        for criterion in label:
            check(
                criterion.label,
                call,
                criterion.expected,
                hint=criterion.hint,
                weight=criterion.weight,
                line=line,
            )
        return None
    ledger = _ledger.get()
    label = localize_label(cast("Text", label))
    hint = localize_label(hint)
    if call is NOT_GIVEN:
        return ask_again(label)
    if expected is NOT_GIVEN:
        raise CheckError(
            f"the check {label!r} has no expected value: write check(label, call, expected)"
        )
    if weight < 0:
        raise CheckError(f"the check {label!r} has the weight {weight}, expected 0 or more")
    judge = judge_of(expected, tolerance)
    if judge.batch:
        call = partial(_call_batch, call, judge.batch)
    if ledger.on_check is not None:
        ledger.on_check(Claim(label, call, judge, hint, weight, line))
    elif ledger.records_only:
        answer = call if isinstance(call, Answer) else call()
        answer.is_labelled = answer.is_labelled or judge.reads_labels
        ledger.claims.append(
            Claim(label, call=answer, judge=judge, hint=hint, weight=weight, line=line)
        )
    else:
        print_other_release(is_first_check=not ledger.findings)
        ledger.findings.append(ask(label, call, judge, hint=hint, weight=weight))
    return None


def _call_batch(call: Any, batch: Batch) -> Any:
    """Call a function with all inputs of its judge."""
    # The test passes either the student's function, or a lambda that returns it.
    function = call() if getattr(call, "__name__", "") == "<lambda>" else call
    return call_each(function, batch.inputs(), plain)


def localize_label(text: Text) -> str:
    """Return a string unchanged, or the half of a pair that is in the current language.

    >>> localize_label("a majority"), localize_label(("a majority", "多数派"))
    ('a majority', 'a majority')

    Raises:
        CheckError: it is neither.
    """
    if isinstance(text, str):
        return text
    if type(text) is not tuple or [type(half) for half in text] != [str, str]:
        raise CheckError(
            f"got {text!r}, expected a string, or a pair of strings in English and in Chinese"
        )
    return Words(*text).in_()


def earned(question: str, points: float) -> Earned:
    """Return the points for the checks since the last question. Call this in the last line of each
    test cell.

    Raises:
        CheckError: there was no check since the last question.
    """
    ledger = _ledger.get()
    if ledger.on_check is not None:
        ledger.earned.append((question, points))
        return Earned.of(question, points, ())
    if not (ledger.claims or ledger.findings):
        raise CheckError(
            f"{question} earns {points:g} {inflect(points, 'point')} but has no check, expected"
            " check(…) above it"
        )
    ledger.earned.append((question, points))
    findings = fail_constant_functions(assign_blame(ledger.findings))
    ledger.findings = []
    if not ledger.records_only:
        ledger.asked[question] = LastCheckRun(findings, read_running_cell())
    return Earned.of(question, points, findings)


def assign_blame(findings: Sequence[Finding]) -> list[Finding]:
    """Return the findings, with each difference charged only to the rule that causes it."""
    blamed = list(findings)
    results = [finding.results for finding in findings]
    for index, kind in classify_faults(results).items():
        blamed[index] = findings[index]._replace(fault=Remark(findings[index].fault, kind))
    for index, fault in corrected_faults(results).items():
        finding = findings[index]
        observation = finding.given._replace(is_right=not fault)
        blamed[index] = Finding(finding.label, fault, weight=finding.weight, given=observation)
    return blamed


def fail_constant_functions(findings: Iterable[Finding]) -> tuple[Finding, ...]:
    """Return the same findings, but with every check of a function that ignores its arguments
    marked as failed.
    """
    results = list(findings)
    reasons = find_constant_functions(finding.given for finding in results)
    for index, finding in enumerate(results):
        if not finding.fault and finding.given.function in reasons:
            fault = Remark(reasons[finding.given.function].in_(), Kind.UNEARNED)
            results[index] = finding._replace(fault=fault)
    return tuple(results)


def ask(label: str, call: Any, judge: Judge, *, hint: str = "", weight: float = 1) -> Finding:
    """Make the call in this process and judge its value."""
    written_call = call.args[0] if judge.batch else call
    function, arguments = (
        identify_call(written_call) if isinstance(written_call, FunctionType) else ("", "")
    )
    if judge.batch:
        arguments = as_text(judge.batch)
    draw = None
    answer = ""
    reminder = ""
    result = Verdict()
    try:
        value = plain(
            isolate_arguments(call)() if callable(call) else call, is_labelled=judge.reads_labels
        )
    except AnswerError as error:
        result = judge_failure(judge, Words(f"the value {error}", f"返回值 {error}").in_())
    except NameError as error:
        message = UNANSWERED.in_() + Words(f": {error}", f"：{error}").in_()
        result = Verdict(Remark(message, Kind.UNANSWERED))
    except Exception as error:
        result = judge_failure(judge, _describe_error(error, is_call=bool(function)))
    else:
        answer = as_text(value)
        reminder = judge.remind(value)
        result = verdict(judge, value) if len(answer) <= BYTES_MAX else Verdict(TOO_LARGE.in_())
        if result.fault and (judge.batch or judge.draws_in_notebook):
            draw = partial(picture_of, judge, excerpt_of(judge, value))
    if judge.hint_needs_value and kind_of(result.fault) is Kind.UNANSWERED:
        hint = ""  # Run All would show it before any attempt
    is_hidden = isinstance(written_call, FunctionType) and is_in_hidden_tests(written_call)
    return Finding(
        label,
        result.fault,
        hint,
        weight,
        given=ObservedAnswer(
            function,
            arguments,
            answer=answer or result.fault,
            is_right=not result.fault,
            is_hidden=is_hidden,
            weight=weight,
        ),
        data=result.data,
        draw=draw,
        results=result.results,
        reminder=reminder,
        is_final=judge.is_final,
    )


def _describe_error(error: Exception, *, is_call: bool) -> str:
    """Return the fault for an error that a call of an answer, or a lookup in one, has raised."""
    text = f"{type(error).__name__}: {error}"
    if TEMPLATE_ERROR.search(text):
        return Remark(UNANSWERED.in_(), Kind.UNANSWERED)
    if isinstance(error, LookupError) and not is_call:
        english = f"does not contain the requested item ({text})"
        return Words(english, f"不包含所要求的那一项（{text}）").in_()
    return Words(f"raised {text}", f"出错：{text}").in_()


def ask_again(question: str) -> Report:
    """Run the checks of a question again with the current answers. Outside a notebook, return their
    last results.

    Raises:
        CheckError: the checks have not run in this notebook yet.
    """
    ledger = _ledger.get()
    if question not in ledger.asked:
        suffix = f"; so far, those of {', '.join(ledger.asked)} have" if ledger.asked else ""
        raise CheckError(
            f"the checks of {question!r} have not run yet; run the cell below the question"
            f" first{suffix}"
        )
    source = ledger.asked[question].source
    shell = find_shell()
    if source and shell is not None:
        exec(compile(source, f"<checks of {question}>", "exec"), shell.user_ns)
        # `earned` has just stored the running cell as the source; put the test cell back.
        ledger.asked[question] = ledger.asked[question]._replace(source=source)
    return Report(question, ledger.asked[question].findings)


def points_for(findings: tuple[Finding, ...], points: float) -> float:
    """Return the points for the checks that pass, in proportion to their weights.

    >>> points_for((Finding("a", ""), Finding("b", "wrong", weight=2)), 6)
    2.0
    """
    total = sum(finding.weight for finding in findings)
    passed = sum(finding.weight for finding in findings if not finding.fault)
    return round(points * passed / total, 2) if total else 0.0


class Report(NamedTuple):
    """The current results of a question's visible checks."""

    question: str
    findings: tuple[Finding, ...]

    def __repr__(self) -> str:
        failures = (_build_row(finding).format_failure() for finding in self.wrong)
        head = f"{self.question}: {self.summary}"
        return "\n".join([head, *list_reminders(self.findings), *failures])

    @property
    def wrong(self) -> tuple[Finding, ...]:
        """Return the checks that fail."""
        return tuple(finding for finding in self.findings if finding.fault)

    @property
    def summary(self) -> str:
        """Return a sentence with the number of checks that pass."""
        return describe_pass_count(len(self.findings) - len(self.wrong), len(self.findings))

    def _repr_html_(self) -> str:
        rows = "".join(_build_row(finding).render() for finding in self.findings)
        head = render_head(self.question, self.summary, self.findings)
        picture = next((finding.draw() for finding in self.wrong if finding.draw), "")
        return f"{head}<table>{rows}</table>{picture}"


class Earned(float):
    """A number of points that also shows in a notebook how they were earned."""

    report: Report
    points: float

    @classmethod
    def of(cls, question: str, points: float, findings: tuple[Finding, ...]) -> Earned:
        """Return the points for these findings."""
        earned_points = cls(points_for(findings, points))
        earned_points.report = Report(question, findings)
        earned_points.points = points
        return earned_points

    def _repr_html_(self) -> str:
        return self.report._repr_html_() + render_points(self, self.points, self.report.findings)


def shows_only_passes(markup: str) -> bool:
    """Return True if this HTML is a report in which no check fails."""
    return ">✓</td>" in markup and ">✗</td>" not in markup


def describe_pass_count(passed: int, count: int) -> str:
    """Return a sentence with the number of checks that pass.

    >>> describe_pass_count(1, 2)
    '1 of 2 checks pass'
    """
    checks_pass = plural(count, "check passes", "checks pass")
    return Words(f"{passed} of {checks_pass}", f"{count} 项检查中 {passed} 项通过").in_()


def append_hint(fault: str, hint: str) -> str:
    """Return why a check fails, followed by the hint if it fits.

    >>> append_hint("gave 2, expected 1", "one less")
    'gave 2, expected 1. Hint: one less'
    """
    hint = select_hint(fault, hint)
    return fault + (Words(f". Hint: {hint}", f"。提示：{hint}").in_() if hint else "")


def _build_row(finding: Finding) -> Row:
    return Row(finding.label, append_hint(finding.fault, finding.hint), finding.data)


continue_after_placeholders(find_shell())
