"""The conversation with a student's notebook: requests go in, and replies are read without trust.

Containers are copied, so the link keeps both sides in step (`shared_containers`). It notes each
line of a test whose arguments the student's code changes, because they may be expected values, too.

The other side is `k8sedu.homework.sandbox.inside.serving`.
"""

import gc
import json
import math
import sys
import time
import warnings
from binascii import b2a_base64
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from copy import copy
from dataclasses import dataclass, field
from itertools import count
from typing import Any, NamedTuple

from k8sedu.homework.assignment.checking import Answer
from k8sedu.homework.assignment.judging import AnswerError, plain
from k8sedu.homework.assignment.sent_values import Packed
from k8sedu.homework.proxies.lending import Lender, is_of_simpy
from k8sedu.homework.proxies.loose_views import LooseViews
from k8sedu.homework.proxies.parsing import Reader, expect_few_items
from k8sedu.homework.proxies.proxies import (
    NUMBER,
    TEXT,
    Mirror,
    make_mirror_class,
    read_local_attribute,
)
from k8sedu.homework.sandbox.inside.labelled_values import BYTES_MAX
from k8sedu.homework.sandbox.inside.serving import ORIGINAL, list_special_methods
from k8sedu.homework.sandbox.inside.shared_containers import SharedContainers, containers_in, fill
from k8sedu.homework.sandbox.inside.tagged_values import loses_views
from k8sedu.homework.sandbox.job import Refusal, Value, make_refusal
from k8sedu.homework.sandbox.reply import parse_answer

TEST_FILE_PREFIX = "<test "
"""The beginning of the file name of the code that runs here."""
CHANGES = "changes an argument"
DEPTH_MAX = 70
"""Maximum number of calls in which the test and the student's code wait for each other."""
COPIES_MAX = 16
"""Number of recent results that stay shared, so that a loop does not copy them again."""
COST_MAX = 40_000_000
"""After a test has compared this many items in search of changes, its containers become copies."""
TOO_MANY = "shares too much data with the notebook, so some changes to it may have gone unnoticed"
USES_COPY = "hands over a copy of a library's object, which the student's code changes or returns"
LOOSE_VIEW = "gets a view of its array or table as a copy, so the two no longer share memory"
LOSES_VIEWS = "hands over an array that is over 8 MB or not in C order, so a view of it would arrive as a copy"
TOO_LARGE = "uses its own copy of your large data, so it would not see a student's changes to it"
LARGE_CHANGED = "uses its own copy of your large {!r}, which the student's notebook has changed"
FOR_THE_AUTHOR = (LOSES_VIEWS, TOO_LARGE)
"""These doubts are the same for every answer, so only `release` reports them."""
RAISES = "raises an error that ends a loop or Python"
ERROR_LOCATION_ATTRIBUTE = "_k8sedu_where"


class Site(NamedTuple):
    """An operation at one place in a test: the file and the line of each call that led there."""

    lines: tuple[tuple[str, int], ...]
    operation: str


type Sites = frozenset[Site]


@dataclass
class Rules:
    """Where a run may trust the student's code, and where it wanted to."""

    permitted: Sites | None = frozenset()
    """None permits everything, for the instructor's own solution."""
    keeps_arguments: bool = False
    """True if changes to arguments are ignored at the `isolated` sites."""
    wanted: set[Site] = field(default_factory=set)
    """The sites at which the student's code needed to be trusted, whether it was or not."""
    isolated: Sites = frozenset()
    doubts: set[Site] = field(default_factory=set)
    """The places at which Python might give another verdict, each with the reason."""


def current_site(operation: str) -> Site:
    """Return an operation with the running line of the test."""
    lines = []
    frame = sys._getframe()
    while frame.f_back is not None:
        frame = frame.f_back
        if frame.f_code.co_filename.startswith(TEST_FILE_PREFIX):
            lines.append((frame.f_code.co_filename, frame.f_lineno))
    return Site(tuple(dict.fromkeys(lines)), operation)


def _copy_argument(argument: Any) -> Any:
    """Return a direct call's argument in built-in types, so that none of its parts is shared."""
    return dict(argument) if isinstance(argument, Packed) else json.loads(json.dumps(argument))


class Stopped(BaseException):
    """The student's code cannot answer. A test's `except Exception` must not catch this."""

    def __init__(self, refusal: Refusal) -> None:
        super().__init__(refusal.says)
        self.refusal = refusal


class _Collector:
    """Knows whether Python's garbage collector is running."""

    is_running = False

    def note(self, phase: str, _: object) -> None:
        self.is_running = phase == "start"


_collector = _Collector()
gc.callbacks.append(_collector.note)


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
        self.lender = Lender(self._number_of, folder)
        self._errors: list[Exception] = []
        self._classes: dict[int, type] = {}
        self._objects: dict[int, Any] = {}
        self._shared = SharedContainers()
        self.views = LooseViews()
        self._counter = count(-1, -1)
        self._sites: dict[int, Site] = {}
        """Number of a container → the last place at which the test has handed it over."""
        self._recent_results: deque[Any] = deque(maxlen=COPIES_MAX)
        self._is_busy = False
        """True while a message is written or read. Hashing a proxy then makes a request, too."""
        self._needs_reset = False
        """True if the next message must make both sides forget all shared containers."""
        self.is_forged = False
        """True after a line that the worker has not written."""
        self._depth = 0
        self._is_syncing = False
        """True while `before` or `after` runs, whose own requests must not call them again."""
        self._allowed_s = self._deadline_s = math.inf
        self.before: Callable[[tuple[Any, ...]], None] = lambda _: None
        """Runs before each request, with the arguments of a call."""
        self.after: Callable[[], None] = lambda: None
        self.failure: BaseException | None = None
        """An error that fails the test even if the test or the student's code has caught it."""
        self.notes_calls = False
        self.calls: list[int] = []
        """A hash of each call, to tell the questions to a function apart."""

    def allow(self, seconds: float) -> None:
        """Limit the grader's processor time from now on. An endless iterator must cost only the
        test that reads it.
        """
        self._allowed_s = seconds
        self._shared.cost = 0
        self.lender.has_lent_instance = False
        self.lender.has_failed_to_copy = False
        self._deadline_s = time.process_time() + seconds

    def ask(self, verb: str, *arguments: Any) -> Any:
        """Send a request, and return its result or raise its error."""
        self._sync_notebook(())
        is_next = verb == "special" and arguments[1] in ("__next__", "send", "throw")
        return self._return_or_raise(self.reply(verb, arguments), may_end=is_next)

    def close(self, generator: Any) -> None:
        """Close a generator in the sandbox. Python does so whenever it frees one that waits for it:
        after the notebook has ended, or from the garbage collector in the middle of a message.
        """
        if self.is_open and not _collector.is_running:
            with suppress(Stopped):
                self.ask("special", generator, "close")

    def call(self, function: Any, arguments: tuple[Any, ...], options: dict[str, Any]) -> Any:
        """Call a function in the sandbox."""
        self._sync_notebook((*arguments, *options.values()))
        if any(map(loses_views, (*arguments, *options.values()))):
            self.rules.doubts.add(current_site(LOSES_VIEWS))
        self.views.note_arguments((*arguments, *options.values()))
        reply = self.reply("call", (function, arguments, options))
        with self._mark_syncing():
            self.after()
        if reply.get("has_used_copy"):
            self.rules.doubts.add(current_site(USES_COPY))
        with self._stop_if_unreadable():
            raw_warnings = reply.get("warnings", ())
            raised_warnings = [
                self._make_error(self._classes[kind], ["list", [text]], text)
                for kind, text in raw_warnings
            ]
        for warning in raised_warnings:
            warnings.warn(warning, stacklevel=1)
        return self._return_or_raise(reply)

    def fetch(self, call: Answer) -> Value | Refusal:
        """Return the value of a direct call, as a judge reads it."""
        self._sync_notebook(call.arguments or ())
        arguments = None if call.arguments is None else list(map(_copy_argument, call.arguments))
        request = {"name": call.name, "arguments": arguments, "is_labelled": call.is_labelled}
        report = self.reply("lead", ("call", request), by_value=True)
        with self._stop_if_unreadable():
            return parse_answer(report["report"])

    def plain(self, value: Any, *, is_labelled: bool) -> Value | Refusal:
        """Return a value as a judge reads it. The sandbox converts the student's own objects."""
        if not self.lender.has_proxies(value):
            try:
                plain_value = plain(value, is_labelled=is_labelled)
            except AnswerError as error:
                return make_refusal("no plain value", f"it {error}")
            return (
                Value(plain_value)
                if len(json.dumps(plain_value)) <= BYTES_MAX
                else make_refusal("too large")
            )
        report = self.reply("lead", ("plain", value, is_labelled))
        with self._stop_if_unreadable():
            return parse_answer(report["report"])

    def permits(self, operation: str) -> bool:
        """Return True if the instructor's solution needs this operation at the running line."""
        site = current_site(operation)
        self.rules.wanted.add(site)
        return self.rules.permitted is None or site in self.rules.permitted

    def reply(self, verb: str, arguments: Any, *, by_value: Any = None) -> dict[str, Any]:
        """Send a request, answer the questions of the student's code, and return the reply.
        With `by_value`, the sandbox gets copies that are not kept in step.
        """
        if time.process_time() > self._deadline_s and not (self._depth or self._is_syncing):
            self.stop(make_refusal("time", f"longer than {self._allowed_s:g} s"))
        if verb == "call" and self.notes_calls:
            self.calls.append(hash(self.lender.serialize(arguments)))
        reply = self._run_request(verb, arguments, by_value=bool(by_value))
        if "stopped" in reply:
            with self._stop_if_unreadable():
                refusal = parse_answer({key: reply["stopped"][key] for key in ("reason", "says")})
            assert isinstance(refusal, Refusal)
            self.stop(refusal)
        return reply

    def _run_request(self, verb: str, arguments: Any, *, by_value: bool) -> dict[str, Any]:
        reply = self._send_and_receive(verb, self._pack_message(arguments, by_value=by_value))
        while "asks" in reply:
            reply = self._send_and_receive("resume", self._run_callback(reply.get("value")))
        return reply

    def stop(self, refusal: Refusal) -> Any:
        """End the running test."""
        self.failure = self.failure or Stopped(refusal)
        raise Stopped(refusal)

    def _send_and_receive(self, verb: str, data: bytes) -> dict[str, Any]:
        was_open = self.is_open
        self.is_open = False  # an interruption leaves a reply unread
        request = verb.encode() + b" " + b2a_base64(data, newline=False)
        line = self._exchange(request) if was_open else None
        if line is None:
            self.stop(make_refusal("not reached"))
        try:
            reply: dict[str, Any] = json.loads(line or b"", parse_constant=int)
            classes = reply["classes"]
        except ValueError, LookupError, TypeError, RecursionError:
            self.is_forged = True
            self.stop(make_refusal("forged"))
        with self._stop_if_unreadable():
            for number, *names, parents, special_methods in classes:
                parent_classes = [self._classes[parent] for parent in parents]
                self._classes[number] = make_mirror_class(
                    self, int(number), names, parent_classes, special_methods
                )
            if reply["printed"]:
                sys.stdout.write(reply["printed"])
        self.is_open = True
        if "value" in reply or "dropped" in reply:
            with self._stop_if_unreadable(), self._mark_busy():
                reply["value"] = self._unpack_message(reply)
        return reply

    @contextmanager
    def _stop_if_unreadable(self) -> Iterator[None]:
        """Turn any error in reading a reply into the end of the test, which must not mistake it for
        an error that it expects.
        """
        try:
            yield
        except Exception as error:
            self.stop(make_refusal("no plain value", f"{type(error).__name__}: {error}"[:200]))

    def _run_callback(self, request: Any) -> bytes:
        """Run a function of the test for the student's code. Return a pickle of (False, its value)
        or (True, its error).
        """
        with self._stop_if_unreadable():
            number, verb, arguments, options = request
        self._depth += 1
        try:
            if self._depth > DEPTH_MAX:
                raise RecursionError("the test and the notebook call each other too deeply")
            value = self.lender.run_operation(number, verb, arguments, options)
            # SimPy's classes in the sandbox add to an event's callbacks. That is no test's data.
            return self._pack_message(
                (False, value), is_watched=not is_of_simpy(self.lender.objects[number])
            )
        except AssertionError as error:
            self.failure = self.failure or error
            return self._pack_message((True, AssertionError()))  # its text may be the answer
        except Exception as error:
            return self._pack_message((True, self._make_sendable_error(error)))
        finally:
            self._depth -= 1

    def _make_sendable_error(self, error: Exception) -> Exception:
        """Return an error that the sandbox can raise. If it comes back, the test gets its own."""
        if NUMBER in vars(error):
            return error
        kind = next(base for base in type(error).__mro__ if base.__module__ == "builtins")
        stand_in: Exception = copy(error) if type(error) is kind else kind(str(error))
        vars(stand_in)[ORIGINAL] = len(self._errors)
        self._errors.append(error)
        return stand_in

    # -- values ------------------------------------------------------------------------------------

    def _return_or_raise(self, reply: dict[str, Any], *, may_end: bool = False) -> Any:
        """Return the value in a reply, or raise its error. `may_end` allows StopIteration."""
        with self._stop_if_unreadable():
            if "raised" not in reply:
                self._recent_results.append(reply["value"])
                return reply["value"]
            error, cause = reply["value"]
            kind = type(error)
            # These would quietly end a loop of the test, or the grader.
            is_ending = issubclass(kind, SystemExit) or (
                issubclass(kind, StopIteration) and not may_end
            )
            if not (self.permits(RAISES) if is_ending else issubclass(kind, Exception)):
                error = RuntimeError(f"the student's code raised {type(error).__name__}")
            error.__cause__ = cause
            vars(error)[ERROR_LOCATION_ATTRIBUTE] = str(reply.get("where", ""))[:300]
        raise error

    def _parse_value(self, description: Any) -> Any:
        return Reader(self._resolve_reference).value(description)

    def _resolve_reference(self, tag: str, number: int, *details: Any) -> Any:
        """Return the proxy for an object in the sandbox. Each object has one, so `is` works."""
        if tag == "borrowed":
            return self.lender.objects[number]
        if tag == "original":
            return self._errors[number]
        if tag == "class":
            return self._classes[number]
        if number not in self._objects:
            kind = self._classes[details[0]]
            proxy = (
                self._make_error(kind, *details[1:]) if tag == "error" else self._make_proxy(kind)
            )
            read_local_attribute(proxy, "__dict__")[NUMBER] = int(number)
            self._objects[number] = proxy
        return self._objects[number]

    def _make_proxy(self, kind: type) -> Any:
        if type(kind) is not Mirror:
            # We have the class, but no copy of the object: a `UserList`, or a very long range.
            special = list_special_methods(kind)
            kind = make_mirror_class(self, -1, ("", kind.__name__, ""), [kind], special)
        return object.__new__(kind)

    def _make_error(self, kind: Any, arguments: Any, text: str) -> Any:
        values = tuple(self._parse_value(arguments))
        if not issubclass(kind, BaseException):
            raise TypeError("an error must have the class of an error")
        if type(kind) is not Mirror:
            with suppress(Exception):  # some builtin errors need other arguments than they keep
                return kind(*values)
        # Find the nearest ancestor that is not a mirror, and then the builtin error behind it.
        local_class: Any = next(base for base in kind.__mro__ if type(base) is type)
        builtin = next(base for base in local_class.__mro__ if base.__module__ == "builtins")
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
        return None

    def _pack_message(
        self, value: Any, *, by_value: bool = False, is_watched: bool = True
    ) -> bytes:
        """Return a message with a value, and with what has happened to the shared containers."""
        if self._is_busy:
            return self.lender.serialize((value, None))
        shared = self._shared
        if self._needs_reset:
            shared.drop()
        with self._mark_busy():
            # Finding the site walks the whole stack, and most messages need none.
            may_isolate = is_watched and self.rules.keeps_arguments
            if by_value or (may_isolate and self.isolates(current_site(CHANGES))):
                value = self.lender.serialize(value)  # a pickle of its own shares nothing
            changed = shared.find_changed()
            self.views.look_for_changes()
            containers = containers_in([value, *changed.values()])
            new = {
                next(self._counter): container
                for container in containers
                if id(container) not in shared.numbers
            }
            contents = {number: container.copy() for number, container in changed.items()}
            dropped = None if self._needs_reset else shared.drop_unused()
            data = self.lender.serialize((value, (new, contents, dropped)), shared=shared.numbers)
            shared.record(changed | new)
            if is_watched and containers:
                self.watch(value, current_site(CHANGES))
        self._needs_reset = False
        return data

    def _unpack_message(self, reply: dict[str, Any]) -> Any:
        """Return the value in a message, and apply its changes to the shared containers."""
        shared = self._shared
        reader = Reader(self._resolve_reference, shared)
        contents = {number: reader.value(content) for number, content in reply.get("changed", ())}
        value = reader.value(reply.get("value"))
        changed = {number: shared[number] for number in contents}
        for number, container in changed.items():
            if type(contents[number]) is not type(container):
                raise TypeError("a container cannot change its type")
            fill(container, contents[number])
        for view, base in reader.bases.items():  # changing a view changes its base
            if base in self._sites:
                self._sites[view] = self._sites[base]
        self.rules.wanted.update(self._sites[number] for number in changed if number in self._sites)
        shared.record(changed | reader.new)
        self.views.note_changes_by_answer(changed.values())
        for number, other in reply.get("loose_views", ()):
            self.views.add(shared[number], shared[other])
        for view, base in reader.bases.items():
            if not shared[base].flags.c_contiguous:  # only its copy in the sandbox is contiguous
                self.views.add(shared[view], shared[base])
        if reader.has_aliases:
            expect_few_items([value, *(shared[number] for number in shared.numbers.values())])
        shared.drop(reply.get("dropped", ()))
        if shared.cost > COST_MAX:
            self.rules.doubts.add(current_site(TOO_MANY))
            self._needs_reset = True
            shared.cost = 0
        return value

    @contextmanager
    def _mark_busy(self) -> Iterator[None]:
        """Write or read a message. If that fails halfway, both sides start with an empty table."""
        was_busy = self._is_busy
        self._is_busy = True
        try:
            yield
        except BaseException:
            self._needs_reset = True
            raise
        finally:
            self._is_busy = was_busy

    def isolates(self, site: Site) -> bool:
        """Return True if this run ignores what the student's code does to the data of a site."""
        return self.rules.keeps_arguments and site in self.rules.isolated

    def watch(self, value: Any, site: Site) -> None:
        """Attribute to a site all changes that the student's code makes to a shared value."""
        for container in containers_in([value]):
            self._sites[self._shared.numbers.get(id(container), 0)] = site

    def _sync_notebook(self, arguments: tuple[Any, ...]) -> None:
        """Bring the notebook up to date with the names and files that the test has changed."""
        if not self._is_syncing:
            with self._mark_syncing():
                self.before(arguments)

    @contextmanager
    def _mark_syncing(self) -> Iterator[None]:
        was_syncing = self._is_syncing
        self._is_syncing = True
        try:
            yield
        finally:
            self._is_syncing = was_syncing

    def forget(self) -> None:
        """Send the test's last changes, and let go of its recent results."""
        self.views.end_test()
        self._recent_results.clear()
        self._sync_notebook(())
