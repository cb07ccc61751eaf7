"""Judges: values that define a correct answer, so that it can be checked later, in a different
process.

A student's code and the answers never share a process. So a check is written as two halves: a
*call* of the student's code, and a *judge* of the plain value that comes back. A plain expected
value is the simplest judge. Other judges check a property, or run the student's answer in a model.

Numbers are compared by value, so 3.0 equals 3, but `True` does not equal 1; `equality` has the
rules. Objects that claim to be equal to everything do not pass, because only their data is
compared.

A fault is the reason why an answer is wrong, and is empty for a right one. A labeled value is JSON
for something that JSON lacks, such as a table; `kind_of` returns its kind, or "" for a plain value.

>>> judge_of([1, 2]).fault([1, 2]), judge_of(1).fault(True)
('', 'gave True, expected 1')
>>> any_order([[1, 1], [2, 1]]).fault([[2, 1], [1, 1]])
''
"""

import json
import math
from collections.abc import Sequence
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework import remarks
from k8sedu.homework.assignment import shown_values
from k8sedu.homework.assignment.blame import Results
from k8sedu.homework.assignment.check_data import Data, Table
from k8sedu.homework.assignment.equality import (
    TOLERANCE,
    difference,
    has_same_items,
    has_same_rows,
    is_same,
)
from k8sedu.homework.assignment.shown_values import SHOWN_MAX, format_in_full
from k8sedu.homework.remarks import Kind, Remark, reword
from k8sedu.homework.sandbox.inside.labelled_values import (
    TooManyCellsError,
    has_labels,
    kind_of,
    labelled,
    unlabelled,
)
from k8sedu.homework.sandbox.inside.plain_values import usual, whole
from k8sedu.host.endless_loops import limit_cpu_time
from k8sedu.language import Words

shown = shown_values.format_briefly
"""Return the text that represents a value in a message, shortened if it is long."""

DEPTH_MAX = 50
ITEMS_MAX = 5
"""Maximum number of different items in the table of a long answer."""
JUDGING_S = 10.0
"""Time limit of a judge for one value; the judges of this course take about 50 ms."""
DRAWN_MAX = 200_000
"""Maximum length of an answer that is drawn, in characters of JSON."""
DRAWING_S = 5.0
"""Time limit for one picture. A slower answer may be slow on purpose."""


class AnswerError(K8sEduError, ValueError):
    """An answer that is not a plain value; the message describes it."""


class JudgeError(K8sEduError, ValueError):
    """An invalid judge, which is an error in the assignment."""


class Judge:
    """Base class for judges, which find out what is wrong with a plain value."""

    reads_labels = False
    """True if the judge compares tables, dates and other values of
    `k8sedu.homework.sandbox.inside.labelled_values`.
    """
    draws_right_answers = True
    """False if drawing takes as long as simulating a cluster. Only wrong answers are drawn then."""
    draws_in_notebook = False
    """True if a student's own check draws a wrong answer, as it does for a judge with a batch."""
    hint_needs_value = False
    """True if hints are about what a working answer does, and so do not explain an error."""
    is_final = False
    """True if a question with this judge has no hidden checks, so the notebook shows the grade."""
    shares_call = False
    """True if the grader makes only one call for all such checks on a line of a test."""
    time_factor = 1
    """The factor for the time limits of a judge that needs longer, as for several trials."""
    batch: Any = None
    """A `sent_values.Batch` if the answer is a function. The judge then gets a list with the
    function's result for each input.
    """

    def fault(self, value: Any) -> str:
        """Return what is wrong with the answer, as the second half of a sentence. Return an empty
        string if the answer is right.
        """
        raise NotImplementedError

    def data(self, value: Any) -> tuple[Data, ...]:  # noqa: ARG002  # subclasses look at it
        """Return data to show to the student next to the fault."""
        return ()

    def results(self, value: Any) -> Results | None:  # noqa: ARG002  # subclasses look at it
        """Return a wrong function's result for each input, if other rules may be to blame."""
        return None

    def remind(self, value: Any) -> str:  # noqa: ARG002  # subclasses look at it
        """Return a sentence for a student's own notebook, which has no effect on the points."""
        return ""

    def excerpt(self, value: Any) -> Any:
        """Return the part of the value that is stored with the result, and that `picture` gets."""
        return value

    def picture(self, value: Any) -> str:  # noqa: ARG002  # subclasses look at it
        """Return an HTML fragment that shows what the answer did; empty if there is nothing to
        show.
        """
        return ""


class Equals(Judge):
    """Accepts only this value, with the same type in every item; floats have a tolerance."""

    def __init__(self, expected: Any, tolerance: float = TOLERANCE) -> None:
        self.expected = plain(expected, is_labelled=True)
        self.tolerance = tolerance
        self.reads_labels = type(self.expected) is dict or has_labels(self.expected)

    def fault(self, value: Any) -> str:
        """For tables, return the first difference; for other values, return the answer and the
        expected value.
        """
        if {kind_of(value), kind_of(self.expected)} & {"series", "table"}:
            message = difference(value, self.expected, self.tolerance)
            return message.in_() if message else ""
        is_right = is_same(value, self.expected, self.tolerance)
        return "" if is_right else describe_mismatch(value, shown(self.expected))

    def data(self, value: Any) -> tuple[Data, ...]:
        """Return the items that differ if the whole value is too long for the message."""
        if type(value) is not type(self.expected) or not isinstance(value, list | dict):
            return ()
        if kind_of(value) or kind_of(self.expected):
            return ()
        if max(len(format_in_full(value)), len(format_in_full(self.expected))) <= SHOWN_MAX:
            return ()
        actual = _index_items(value)
        expected = _index_items(self.expected)
        rows = []
        for key in actual | expected:
            is_in_both = key in actual and key in expected
            if not (is_in_both and is_same(actual[key], expected[key], self.tolerance)):
                texts = [shown(side[key]) if key in side else "–" for side in (actual, expected)]
                rows.append((str(key), *texts))
        columns = Words("item", "项"), Words("yours", "你的"), Words("expected", "应为")
        return (Table(tuple(heading.in_() for heading in columns), tuple(rows[:ITEMS_MAX])),)


class AnyOrder(Judge):
    """Accepts a list with exactly these items, or a DataFrame with these rows, in any order."""

    def __init__(self, expected: Any) -> None:
        encoded = plain(expected, is_labelled=True)
        self.is_table = kind_of(encoded) == "table"
        self.expected = (
            encoded if self.is_table else [plain(item, is_labelled=True) for item in expected]
        )
        self.reads_labels = has_labels(self.expected)

    def fault(self, value: Any) -> str:
        """Compare the items or rows, regardless of their order."""
        if self.is_table:
            is_right = has_same_rows(value, self.expected)
        else:
            items = value["$series"]["values"] if kind_of(value) == "series" else value
            if type(items) is not list:
                return describe_mismatch(value, Words("a list", "一个列表"))
            is_right = has_same_items(items, self.expected)
        if is_right:
            return ""
        expected = shown(self.expected)
        return describe_mismatch(
            value, Words(f"{expected} in any order", f"{expected}（顺序不限）")
        )


class CloseTo(Judge):
    """Accepts a number close to the expected one."""

    def __init__(self, expected: float, within: float) -> None:
        self.expected = expected
        self.within = within

    def fault(self, value: Any) -> str:
        """Compare the two numbers with a tolerance."""
        if type(value) not in (int, float) or not math.isfinite(value):
            return describe_mismatch(value, Words("a number", "一个数"))
        if abs(value - self.expected) <= self.within:
            return ""
        return describe_mismatch(value, f"{self.expected:g} ± {self.within:g}")


class OneOf(Judge):
    """Accepts any of several values."""

    def __init__(self, expected: Sequence[Any]) -> None:
        self.expected = [plain(item, is_labelled=True) for item in expected]
        self.reads_labels = has_labels(self.expected)

    def fault(self, value: Any) -> str:
        """Compare the answer with each accepted value."""
        if any(is_same(value, item) for item in self.expected):
            return ""
        possible = ", ".join(map(shown, self.expected))
        return describe_mismatch(value, Words(f"one of {possible}", f"其中之一：{possible}"))


class AllOf(Judge):
    """Accepts a value if all of several judges accept it. The first judge that rejects it gives the
    reason.
    """

    def __init__(self, judges: Sequence[Judge]) -> None:
        self.judges = judges
        self.reads_labels = any(judge.reads_labels for judge in judges)
        self.draws_right_answers = judges[-1].draws_right_answers

    def fault(self, value: Any) -> str:
        """Run the judges in order."""
        for judge in self.judges:
            if fault := judge.fault(_convert_for_judge(judge, value)):
                return fault
        return ""

    def data(self, value: Any) -> tuple[Data, ...]:
        """Return the data of the judge that found the fault."""
        pairs = ((judge, _convert_for_judge(judge, value)) for judge in self.judges)
        return next(
            (judge.data(converted) for judge, converted in pairs if judge.fault(converted)), ()
        )

    def picture(self, value: Any) -> str:
        """Return the picture of the last judge."""
        return self.judges[-1].picture(_convert_for_judge(self.judges[-1], value))


def _convert_for_judge(judge: Judge, value: Any) -> Any:
    """Convert the value to the form that a judge reads."""
    return value if judge.reads_labels else unlabelled(value)


class Verdict(NamedTuple):
    """A judge's result for a value."""

    fault: str = ""
    data: tuple[Data, ...] = ()
    results: Results | None = None


def verdict(judge: Judge, value: Any) -> Verdict:
    """Judge a value, in the same way in a notebook and in the grader. If the judge raises an error
    or exceeds its time limit, the value counts as wrong.

    >>> verdict(judge_of(3), 2)
    Verdict(fault='gave 2, expected 3', data=(), results=None)
    """
    try:
        with limit_cpu_time(JUDGING_S * judge.time_factor):
            value = _convert_for_judge(judge, value)
            fault = judge.fault(value)
            fault = reword(fault, fault[:1_000])  # shorten it, but keep the kind of remark
            return Verdict(fault, judge.data(value), judge.results(value)) if fault else Verdict()
    except Exception as error:
        kind = type(error).__name__
        text = Words(f"gave a value that cannot be judged ({kind})", f"给出的值无法判定（{kind}）")
        return judge_failure(judge, text.in_())


def judge_failure(judge: Judge, fault: str) -> Verdict:
    """Return the verdict on a call that gave no value that the judge can read."""
    # Marking the fault as unforeseen suppresses a hint that would not explain it.
    is_unforeseen = judge.hint_needs_value and remarks.kind_of(fault) is Kind.OTHER
    return Verdict(Remark(fault, Kind.UNFORESEEN) if is_unforeseen else fault)


def excerpt_of(judge: Judge, value: Any) -> Any:
    """Return the part of a value to store, or None if the judge cannot read the value."""
    if judge.batch is None:
        return judge.excerpt(value)
    try:
        with limit_cpu_time(JUDGING_S):
            return judge.excerpt(value)
    except Exception:
        return None


def picture_of(judge: Judge, excerpt: Any) -> str:
    """Return a judge's picture. A picture that fails or takes too long is left out, because the
    text has the same information.
    """
    if len(json.dumps(excerpt)) > DRAWN_MAX:
        return ""
    try:
        with limit_cpu_time(DRAWING_S * judge.time_factor):
            return judge.picture(excerpt)
    except Exception:
        return ""


def all_of(*expected: Any) -> Judge:
    """Return a judge that accepts a value if all of these judges accept it.

    >>> both = all_of(one_of(1, 2), close_to(2, within=0.5))
    >>> both.fault(2), both.fault(1)
    ('', 'gave 1, expected 2 ± 0.5')
    """
    return AllOf(tuple(judge_of(item) for item in expected))


def any_order(expected: Any) -> Judge:
    """Return a judge that accepts a list with exactly these items, or a DataFrame with exactly
    these rows, in any order. Its attribute `expected` holds the items.
    """
    return AnyOrder(expected)


def close_to(expected: float, *, within: float = 1e-6) -> Judge:
    """Return a judge that accepts a number within this distance of the expected one."""
    return CloseTo(expected, within)


def one_of(*expected: Any) -> Judge:
    """Return a judge that accepts any of these values."""
    return OneOf(expected)


def letter(letters: Sequence[str]) -> Judge:
    """Return a judge that accepts any of these letters. The judge checks only the form of an
    answer.
    """
    return OneOf(tuple(letters))


def judge_of(expected: Any, tolerance: float | None = None) -> Judge:
    """Return the judge for an expected value: a judge itself, or a value that the answer must
    equal, with this tolerance for floats.

    Raises:
        JudgeError: the expected value cannot be compared, so no answer could ever equal it; or the
            tolerance is not valid.
    """
    if isinstance(expected, Judge):
        if tolerance is not None:
            raise JudgeError(
                "a tolerance applies only to a value, not to a judge; for one number, write"
                " close_to(value, within=…)"
            )
        return expected
    if tolerance is None:
        tolerance = TOLERANCE
    elif type(tolerance) not in (int, float) or not 0 <= tolerance < 1:
        raise JudgeError(
            f"the tolerance must be at least 0 (exact) and less than 1, got {tolerance!r}; use a"
            " value such as 1e-6 for one part in a million"
        )
    try:
        return Equals(expected, tolerance)
    except AnswerError as error:
        raise JudgeError(f"the expected value {error}") from None


def plain(value: Any, *, depth: int = 0, is_labelled: bool = False) -> Any:
    """Return the value in the form in which JSON stores it: tuples become lists, and 3.0 becomes 3.
    With `is_labelled`, tables, dates and other values of
    `k8sedu.homework.sandbox.inside.labelled_values` are possible.

    >>> plain((1, {"a": 6 / 2}))
    [1, {'a': 3}]

    Raises:
        AnswerError: the value is not plain.
    """
    if is_labelled:
        try:
            value = labelled(value)
        except TooManyCellsError as error:
            raise AnswerError(str(error)) from None
    kind = type(value)
    if value is None or kind in (bool, int, str):
        return value
    if kind is float and math.isfinite(value):
        return whole(value)  # 3.0 becomes 3
    if depth >= DEPTH_MAX:
        raise AnswerError(f"is nested more than {DEPTH_MAX} deep")
    if kind in (list, tuple):
        return [plain(item, depth=depth + 1, is_labelled=is_labelled) for item in value]
    if kind is dict and all(type(key) is str for key in value):
        return {
            key: plain(item, depth=depth + 1, is_labelled=is_labelled)
            for key, item in value.items()
        }
    # Other types, such as NumPy's, may have a built-in equivalent.
    simpler = usual(value) if kind not in (dict, float) else value
    if simpler is not value:
        return plain(simpler, depth=depth + 1, is_labelled=is_labelled)
    description = "a dict whose keys are not strings" if kind is dict else f"{kind.__name__!r}"
    raise AnswerError(
        f"is {description}, expected numbers, strings, True, False, None, lists, or dicts with"
        " strings as keys"
    )


def describe_mismatch(value: Any, expected: str | Words) -> str:
    """Return the usual message for a wrong answer, with the returned value and the expected one.

    >>> describe_mismatch(2, "1")
    'gave 2, expected 1'
    """
    expectation = Words(expected, expected) if isinstance(expected, str) else expected
    return Words(
        f"gave {shown(value)}, expected {expectation.en}",
        f"给出 {shown(value)}，应为 {expectation.zh}",
    ).in_()


def choose_translation(english: str, chinese: str) -> str:
    """Return a message in the current language.

    >>> choose_translation("breaks no promise", "没有违反任何承诺")
    'breaks no promise'
    """
    return Words(english, chinese).in_()


def _index_items(value: list[Any] | dict[str, Any]) -> dict[Any, Any]:
    """Return the items of a dict by key, or those of a list by position."""
    return value if isinstance(value, dict) else dict(enumerate(value))
