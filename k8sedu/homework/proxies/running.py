"""Run the test cells of an assignment, one after the other, and record the result of each check."""

from __future__ import annotations

import math
import sys
from collections import Counter
from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.homework.assignment.checking import Answer, Claim, Earned, Spoken, asking
from k8sedu.homework.assignment.outline import Key, key_of, seeded
from k8sedu.homework.assignment.rewriting import COMPARED, RESULT
from k8sedu.homework.assignment.scopes import Live
from k8sedu.homework.proxies.link import TEST, WHERE, Link, Stopped
from k8sedu.homework.proxies.proxies import is_proxy
from k8sedu.homework.proxies.surroundings import Surroundings, as_notebook
from k8sedu.homework.sandbox.job import Refusal, Value, missing
from k8sedu.host.endless_loops import at_most

SAYS_MAX = 1_000
TESTING_RATIO = 3
"""A test that makes no more requests is interrupted after this many times its time limit."""


class Failure(NamedTuple):
    """Why a test cell has not reached its end."""

    line: int
    error: Refusal | str
    """What stopped the student's code, or the message of a failed assertion."""


class Ran(NamedTuple):
    """The result of one test cell."""

    failure: Failure | None
    checks: Mapping[Key, tuple[Claim, Value | Refusal]] = {}
    """Each `check` with the student's value."""
    score: float | None = None
    """The number in the cell's last line, which nbgrader takes as the points."""


class Tests:
    """The tests of one run of a notebook. They share their names, as in Jupyter."""

    def __init__(
        self, link: Link, names: Mapping[str, Any], given: Mapping[str, bytes], seconds: float
    ) -> None:
        self._link = link
        self._seconds = seconds
        self.around = Surroundings(link, names, given)
        self._checks: dict[Key, tuple[Claim, Value | Refusal]] = {}
        self._counts: Counter[tuple[int, str]] = Counter()
        self._compared: tuple[int, Any, Any] | None = None

    def run(self, live: Live, *, with_hidden: bool, is_again: bool = False) -> Ran:
        """Run a test cell. No answer of the student's can make this method raise an error."""
        self._checks = {}
        self._compared = None
        self._link.failure = None
        self._counts.clear()
        self._link.allow(self._seconds)
        names = self.around.names
        failure = None
        names[RESULT] = None
        names[COMPARED] = self._note
        try:
            with at_most(TESTING_RATIO * self._seconds), as_notebook(self.around):
                with asking(lambda claim: self._check(claim, live)), seeded(live):
                    self.around.prepare(live._replace(steps=()) if is_again else live)
                    with self.around.shared(live):
                        exec(live.whole if with_hidden else live.visible, names)
                if self._link.failure is not None:
                    raise self._link.failure
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # a test may fail with `sys.exit` or `pytest.fail`
            failure = self._failure(error, live)
        self._link.allow(math.inf)
        score: Any = dict.get(names, RESULT)
        is_number = not is_proxy(score) and isinstance(score, int | float)
        is_score = is_number and not isinstance(score, bool | Earned)
        return Ran(failure, self._checks, float(score) if is_score else None)

    def _note(self, value: Any, side: int) -> Any:
        """Remember one side of a comparison in an assertion, for its message."""
        left = self._compared[1] if side and self._compared else value
        self._compared = sys._getframe(1).f_lineno if side else 0, left, value
        return value

    def _failure(self, error: BaseException, live: Live) -> Failure:
        line = 0
        last = 0
        trace = error.__traceback__
        while trace is not None:
            file = trace.tb_frame.f_code.co_filename
            line = line or (trace.tb_lineno if file == live.whole.co_filename else 0)
            last = trace.tb_lineno if file.startswith(TEST) else last
            trace = trace.tb_next
        if not isinstance(error, AssertionError) or WHERE in vars(error):
            return Failure(line, _refusal(error, live))
        says = " ".join(_text(str, error).split())
        if self._compared and self._compared[0] == last:
            left, right = (_text(repr, side)[:200] for side in self._compared[1:])
            says = "; ".join(filter(None, (f"{left} ≠ {right}", says)))
        return Failure(line, says[:SAYS_MAX])

    def _check(self, claim: Claim, live: Live) -> None:
        """Make the call of a `check`. If it fails, only this check is lost."""
        link = self._link
        call = claim.call
        link.calls.clear()
        earlier = link.failure
        answer: Value | Refusal
        try:
            answer = link.plain(call(), is_labelled=claim.judge.reads_labels)
        except (Exception, Stopped) as error:
            answer = _refusal(error, live)
        if link.failure is not earlier:
            answer = _refusal(link.failure or RuntimeError(), live)
            link.failure = earlier
        text, name = live.calls.get(claim.line, ("", ""))
        arguments = (hash(tuple(link.calls)),) if link.calls and name else None
        spoken: Answer = Spoken(text, name or text, arguments)
        self._checks[key_of(claim, self._counts)] = claim._replace(call=spoken), answer


def _refusal(error: BaseException, live: Live) -> Refusal:
    if isinstance(error, Stopped):
        return error.refusal
    says = f"{type(error).__name__}: {_text(str, error)}"[:SAYS_MAX]
    name = says.removeprefix("NameError: name '").partition("'")[0]
    if (
        type(error) is NameError
        and not vars(error).get(WHERE)
        and name in {*live.owned, *live.answers}
    ):
        return missing("no name", name)
    return missing("error", says + vars(error).get(WHERE, ""))


def _text(convert: Any, value: Any) -> str:
    try:
        return str(convert(value))
    except (Exception, Stopped):  # a student's own `__repr__` may fail
        return "?"
