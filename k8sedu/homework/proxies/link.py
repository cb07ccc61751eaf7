"""The conversation with a student's notebook: requests go in, and replies are read without trust.

Containers are copied, so the link keeps both sides in step. If the test changes a list that it got
from the notebook, the notebook's list changes before the next request. If a student's function
changes an argument, the test's object changes, too.

The other side is `k8sedu.homework.sandbox.inside.serving`.
"""

from __future__ import annotations

import json
import math
import sys
import time
from binascii import b2a_base64
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import Any, NamedTuple, TypeAlias

from k8sedu.homework.assignment.judging import AnswerError, plain
from k8sedu.homework.proxies.lending import Lender
from k8sedu.homework.proxies.parsing import Reader
from k8sedu.homework.proxies.proxies import NUMBER, TEXT, Mirror, mirrored, own
from k8sedu.homework.sandbox.inside.labelled_values import BYTES_MAX
from k8sedu.homework.sandbox.inside.serving import fill, is_changeable
from k8sedu.homework.sandbox.job import Refusal, Value, missing
from k8sedu.homework.sandbox.reply import answer_in

TEST = "<test "
"""The beginning of the file name of the code that runs here."""
CHANGES = "changes an argument"
DEPTH_MAX = 70
"""Maximum number of calls in which the test and the student's code wait for each other."""
COPIES_MAX = 16
"""Number of recent containers from the notebook in which the link notices the test's changes."""
WHERE = "_k8sedu_where"


class Site(NamedTuple):
    """An operation at one place in a test: the file and the line of each call that led there."""

    lines: tuple[tuple[str, int], ...]
    operation: str


Sites: TypeAlias = frozenset[Site]


@dataclass
class Rules:
    """Where a run may trust the student's code, and where it wanted to."""

    permitted: Sites | None = frozenset()
    """None permits everything, for the instructor's own solution."""
    keeps_arguments: bool = False
    """True if changes to arguments are ignored, except at the permitted sites."""
    wanted: set[Site] = field(default_factory=set)


class Stopped(BaseException):
    """The student's code cannot answer. A test's `except Exception` must not catch this."""

    def __init__(self, refusal: Refusal) -> None:
        super().__init__(refusal.says)
        self.refusal = refusal


class Link:
    """The trusted end of one conversation. `exchange` sends a line and returns the reply, or None
    if the notebook has ended.
    """

    def __init__(
        self, exchange: Callable[[bytes], bytes | None], rules: Rules, folder: str
    ) -> None:
        self._exchange = exchange
        self.rules = rules
        self.is_open = True
        self._lender = Lender(self._number_of, folder)
        self._classes: dict[int, type] = {}
        self._objects: dict[int, Any] = {}
        self._copies: dict[int, tuple[Any, int, bytes]] = {}
        """ID of a container from the notebook → the container, its number, and its last state."""
        self._depth = 0
        self._is_in_step = False
        self._allowed_s = self._last_s = math.inf
        self.before: Callable[[tuple[Any, ...]], None] = lambda _: None
        """Runs before each request, with the arguments of a call."""
        self.after: Callable[[], None] = lambda: None
        self.failure: BaseException | None = None
        """An error that fails the test even if the test or the student's code has caught it."""
        self.calls: list[int] = []
        """A hash of each call, to tell the questions to a function apart."""

    def allow(self, seconds: float) -> None:
        """Limit the grader's processor time from now on. An endless iterator must cost only the
        test that reads it.
        """
        self._allowed_s = seconds
        self._last_s = time.process_time() + seconds

    def ask(self, verb: str, *arguments: Any) -> Any:
        """Send a request, and return its result or raise its error."""
        self._step(())
        is_next = verb == "special" and arguments[1] == "__next__"
        return self._result(self.reply(verb, arguments), may_end=is_next)

    def call(self, function: Any, arguments: tuple[Any, ...], options: dict[str, Any]) -> Any:
        """Call a function in the sandbox, and apply its changes to the arguments."""
        given = (*arguments, *options.values())
        self._step(given)
        reply = self.reply("call", (function, arguments, options))
        is_applied = not reply.get("changed") or self.permits(CHANGES)
        is_applied = is_applied or not self.rules.keeps_arguments
        with self._reading():
            for at, state in reply.get("changed", ()) if is_applied else ():
                self._apply(given[at], self._value(state))
            at = reply.get("argument") if is_applied else None
            returned = () if at is None or not is_changeable(given[at]) else (given[at],)
        with self._in_step():
            self.after()
        return returned[0] if returned else self._result(reply)

    def plain(self, value: Any, *, is_labelled: bool) -> Value | Refusal:
        """Return a value as a judge reads it. The sandbox converts the student's own objects."""
        if not self._lender.has_proxies(value):
            try:
                form = plain(value, is_labelled=is_labelled)
            except AnswerError as error:
                return missing("no plain value", f"it {error}")
            return Value(form) if len(json.dumps(form)) <= BYTES_MAX else missing("too large")
        report = self.reply("lead", ("plain", value, is_labelled))
        with self._reading():
            return answer_in(report["report"])

    def permits(self, operation: str) -> bool:
        """Return True if the instructor's solution needs this operation at the running line."""
        lines = []
        frame = sys._getframe()
        while frame.f_back is not None:
            frame = frame.f_back
            if frame.f_code.co_filename.startswith(TEST):
                lines.append((frame.f_code.co_filename, frame.f_lineno))
        site = Site(tuple(dict.fromkeys(lines)), operation)
        self.rules.wanted.add(site)
        return self.rules.permitted is None or site in self.rules.permitted

    def reply(self, verb: str, arguments: Any, *, by_value: Any = None) -> dict[str, Any]:
        """Send a request, answer the questions of the student's code, and return the reply."""
        if time.process_time() > self._last_s and not (self._depth or self._is_in_step):
            self.stop(missing("time", f"longer than {self._allowed_s:g} s"))
        data = self._lender.packed(arguments, by_value=by_value)
        if verb == "call":
            self.calls.append(hash(data))
        reply = self._exchanged(verb, data)
        while "asks" in reply:
            reply = self._exchanged("resume", self._answer(reply["asks"]))
        if "stopped" in reply:
            with self._reading():
                refusal = answer_in({key: reply["stopped"][key] for key in ("reason", "says")})
            assert isinstance(refusal, Refusal)
            self.stop(refusal)
        return reply

    def stop(self, refusal: Refusal) -> Any:
        """End the running test."""
        self.failure = self.failure or Stopped(refusal)
        raise Stopped(refusal)

    def _exchanged(self, verb: str, data: bytes) -> dict[str, Any]:
        was_open = self.is_open
        self.is_open = False  # an interruption leaves a reply unread
        request = verb.encode() + b" " + b2a_base64(data, newline=False)
        line = self._exchange(request) if was_open else None
        if line is None:
            self.stop(missing("not reached"))
        with self._reading():
            reply: dict[str, Any] = json.loads(line or b"", parse_constant=int)
            for number, *names, parents, special in reply["classes"]:
                known = [self._classes[parent] for parent in parents]
                self._classes[number] = mirrored(self, int(number), names, known, special)
            if reply["printed"]:
                sys.stdout.write(reply["printed"])
        self.is_open = True
        return reply

    @contextmanager
    def _reading(self) -> Iterator[None]:
        """Turn any error in reading a reply into the end of the test, which must not mistake it for
        an error that it expects.
        """
        try:
            yield
        except Exception as error:
            self.stop(missing("no plain value", f"{type(error).__name__}: {error}"[:200]))

    def _answer(self, question: Any) -> bytes:
        """Run a function of the test for the student's code, and return the result as a pickle."""
        with self._reading():
            number, verb, arguments, options = self._value(question)
        self._depth += 1
        try:
            if self._depth > DEPTH_MAX:
                raise RecursionError("the test and the notebook call each other too deeply")
            return self._lender.packed((False, self._lender.used(number, verb, arguments, options)))
        except AssertionError as error:
            self.failure = self.failure or error
            return self._lender.packed((True, AssertionError()))  # its text may be the answer
        except Exception as error:
            kind = next(one for one in type(error).__mro__ if one.__module__ == "builtins")
            is_known = type(error) is kind or NUMBER in vars(error)
            return self._lender.packed((True, error if is_known else kind(str(error))))
        finally:
            self._depth -= 1

    # -- values ------------------------------------------------------------------------------------

    def _result(self, reply: dict[str, Any], *, may_end: bool = False) -> Any:
        with self._reading():
            if "raised" not in reply:
                return self._remembered(self._value(reply["value"]), reply.get("number"))
            error = self._value(reply["raised"])
            if not issubclass(type(error), Exception) or (
                issubclass(type(error), StopIteration) and not may_end
            ):  # it would quietly end a loop of the test, or the grader
                error = RuntimeError(f"the student's code raised {type(error).__name__}")
            vars(error)[WHERE] = str(reply.get("where", ""))[:300]
        raise error

    def _value(self, described: Any) -> Any:
        return Reader(self._kept).value(described)

    def _kept(self, tag: str, number: int, *more: Any) -> Any:
        """Return the proxy for an object in the sandbox. Each object has one, so `is` works."""
        if tag == "borrowed":
            return self._lender.objects[number]
        if tag == "class":
            return self._classes[number]
        if number not in self._objects:
            kind = self._classes[more[0]]
            made = self._error(kind, *more[1:]) if tag == "error" else self._proxy(kind)
            own(made, "__dict__")[NUMBER] = int(number)
            self._objects[number] = made
        return self._objects[number]

    def _proxy(self, kind: type) -> Any:
        if type(kind) is not Mirror:  # a plain `object()`, or a very long range
            special = ("__iter__", "__len__", "__getitem__") if kind is not object else ()
            kind = mirrored(self, -1, ("", kind.__name__, ""), [kind], special)
        return object.__new__(kind)

    def _error(self, kind: Any, arguments: Any, text: str) -> Any:
        values = tuple(self._value(arguments))
        if not issubclass(kind, BaseException):
            raise TypeError("an error must have the class of an error")
        if type(kind) is not Mirror:
            with suppress(Exception):  # some builtin errors need other arguments than they keep
                return kind(*values)
        builtin: Any = next(one for one in kind.__mro__ if type(one) is type)
        builtin = next(one for one in builtin.__mro__ if one.__module__ == "builtins")
        error = builtin.__new__(kind)
        error.args = values
        vars(error)[TEXT] = str(text)
        return error

    # -- containers that exist on both sides -------------------------------------------------------

    def _number_of(self, value: Any) -> int | None:
        """Return the number of an object's original in the sandbox, if it has one."""
        if issubclass(type(value), BaseException):
            number: int | None = vars(value).get(NUMBER)
            return number
        return self._copies[id(value)][1] if id(value) in self._copies else None

    def _remembered(self, value: Any, number: Any) -> Any:
        """Return the earlier copy of a list, dict or set if it is unchanged, so that `is` works."""
        if type(number) is not int or type(value) not in (list, dict, set):
            return value
        state = self._state(value)
        for key, (copy, known, last) in list(self._copies.items()):
            if known == number:
                if last == state:
                    return copy
                del self._copies[key]
        self._copies[id(value)] = value, number, state
        if len(self._copies) > COPIES_MAX:
            del self._copies[next(iter(self._copies))]
        return value

    def _state(self, container: Any) -> bytes:
        return self._lender.packed(container, by_value=container)

    def _apply(self, argument: Any, content: Any) -> None:
        if is_changeable(argument) and type(content) is type(argument):
            fill(argument, content)
            if id(argument) in self._copies:
                number = self._copies[id(argument)][1]
                self._copies[id(argument)] = argument, number, self._state(argument)

    def _step(self, arguments: tuple[Any, ...]) -> None:
        """Bring the notebook up to date with what the test has changed."""
        if self._is_in_step:
            return
        with self._in_step():
            for key, (copy, number, last) in list(self._copies.items()):
                if (state := self._state(copy)) != last:
                    self._copies[key] = copy, number, state
                    self.reply("fill", (copy, copy.copy()))
            self.before(arguments)

    @contextmanager
    def _in_step(self) -> Iterator[None]:
        was_in_step = self._is_in_step
        self._is_in_step = True
        try:
            yield
        finally:
            self._is_in_step = was_in_step

    def forget(self) -> None:
        """Send the test's last changes, and stop watching its containers."""
        try:
            self._step(())
        finally:
            self._copies.clear()
