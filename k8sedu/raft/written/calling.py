"""Call a student's function, and explain errors in its code in one sentence.

The code can be wrong in any way: it may never return, return nothing, raise an exception, or change
a message. None of this may block the notebook or show a traceback through the model.

A function is called only once in each situation, so its answers form a table. With this table, the
same runs can be repeated without the function. Homework is graded in this way.

Left out: an endless loop inside one of Python's own functions, such as `sum(itertools.count())`.
"""

import linecache
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, redirect_stdout
from functools import partial
from inspect import CO_ASYNC_GENERATOR, CO_COROUTINE, CO_GENERATOR
from io import StringIO
from traceback import walk_tb
from types import FrameType
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.host.endless_loops import EndlessLoopError, LineLimit, StoppedError, Watchdog
from k8sedu.host.user_functions import unwrap_function
from k8sedu.language import Words
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.written.failed_call import FailedCall
from k8sedu.raft.written.server import (
    BEFORE_FIRST,
    NAMES,
    AppendRequest,
    Decision,
    Request,
    Server,
    Situation,
    State,
    VoteRequest,
)
from k8sedu.text.spelling import nearest

LINES_MAX = 100_000
"""Steps of Python that one call may execute; a correct function needs a few hundred."""
PRINTED_MAX = 2_000
"""Characters that are kept of what one call prints."""


class CodeError(K8sEduError, ValueError):
    """A function gives no valid answer; `words` explains why in one sentence."""

    def __init__(self, words: Words) -> None:
        super().__init__(words.in_())
        self.words = words
        self.call: FailedCall | None = None
        """The call that failed; None if the function cannot be called."""


class _StepLimit(LineLimit):
    """Counts the lines in the student's own module, so an `import` in a function is free."""

    def __init__(self, function: Any) -> None:
        super().__init__(LINES_MAX, allows_debugger=False)
        self._student_globals = getattr(unwrap_function(function), "__globals__", None)

    def _watch(self, frame: FrameType, event: str, argument: Any) -> Any:
        if event == "call" and frame.f_globals is not self._student_globals:
            return None
        return super()._watch(frame, event, argument)


class Functions:
    """The two functions that a student writes, and the answers that they have given.

    >>> def refuse(server, request):
    ...     return False
    >>> functions = Functions(refuse, refuse)
    >>> state, request = State("n2", 1, None, (), 0), VoteRequest(1, "n1", 0, 0)
    >>> functions.decide(state, request).accepts
    False

    Args:
        on_request_vote: answers a vote request.
        on_append_entries: answers a message with entries.
        first: the place of the first entry in `server.log`; with 0, there is no placeholder.

    Raises:
        CodeError: an argument is not a function with two arguments.
    """

    def __init__(self, on_request_vote: Any, on_append_entries: Any, *, first: int = 1) -> None:
        self.by_request: dict[type, Callable[[Server, Any], Any]] = {
            VoteRequest: _check_function(on_request_vote, "on_request_vote"),
            AppendRequest: _check_function(on_append_entries, "on_append_entries"),
        }
        self.answers: dict[Situation, Decision] = {}
        self.printed: dict[Situation, str] = {}
        """What each call has printed. Thousands of calls must not flood a notebook."""
        self._first = first
        self._watchdogs = {
            kind: Watchdog(_find_source_file(function))
            for kind, function in self.by_request.items()
        }

    @contextmanager
    def guard_against_loops(self) -> Iterator[None]:
        """Return a context that also stops the loops that counting cannot stop: those that sleep,
        and those that catch every error.
        """
        with ExitStack() as stack:
            for watchdog in self._watchdogs.values():
                stack.enter_context(watchdog.on_duty())
            yield

    def show_printed(self, call: FailedCall) -> None:
        """Print what the function has printed in this call."""
        sys.stdout.write(self.printed.get((call.state, call.request), ""))

    def decide(self, state: State, request: Request) -> Decision:
        """Return the function's answer in this situation.

        Raises:
            CodeError: the code of the function is wrong.
        """
        decision = self.answers.get((state, request))
        if decision is None:
            decision = self.answers[state, request] = self.call(state, request)
        return decision

    def call(self, state: State, request: Request) -> Decision:
        """Call the function, and check what it returns and what it has changed.

        Raises:
            CodeError: the code of the function is wrong.
        """
        try:
            server, reply = self._call_with_limits(state, request)
            return decision_of(state, request, server, reply, first=self._first)
        except CodeError as error:
            error.call = FailedCall(state, request, None)
            raise

    def _call_with_limits(self, state: State, request: Request) -> tuple[Server, Any]:
        """Call the function within its limits, and turn whatever it raises into a sentence."""
        kind = type(request)
        output = StringIO()
        function = self.by_request[kind]
        name = NAMES[kind]
        try:
            with self._watchdogs[kind].run(), redirect_stdout(output):
                return self._call_on_fresh_server(function, state, request)
        except CodeError:
            raise
        except (EndlessLoopError, StoppedError) as error:
            raise _make_endless_loop_error(name, function, error) from None
        except (Exception, SystemExit) as error:
            raise _explain_exception(name, function, error) from error
        finally:
            self.printed[state, request] = output.getvalue()[:PRINTED_MAX]

    def _call_on_fresh_server(
        self, function: Any, state: State, request: Request
    ) -> tuple[Server, Any]:
        """Return the server as the function leaves it, and the reply."""
        kind = type(request)
        limit = _StepLimit(function)
        request_copy = _copy_request(request)
        server = Server(state)
        del server.log[: 1 - self._first]  # removes the placeholder if indexes count from 0
        reply = limit.call(partial(function, server, request_copy))
        # The list is the receiver's own copy, so a function may use it up.
        sent_entries = getattr(request, "entries", ())
        if any(entry not in sent_entries for entry in getattr(request_copy, "entries", ())):
            raise _make_changed_request_error(NAMES[kind])
        return server, reply


def _copy_request(request: Request) -> Request:
    """Return a request as it comes from a network: its terms and names are equal to the server's,
    but they are other objects. A function that compares them with `is` must fail here, too.
    """
    # A round trip through text creates an equal object with a new identity.
    term = int(str(request.term))
    if isinstance(request, VoteRequest):
        name = request.candidate_id.encode().decode()
        last_term = int(str(request.last_log_term))
        return request._replace(term=term, candidate_id=name, last_log_term=last_term)
    entries = [entry._replace(term=int(str(entry.term))) for entry in request.entries]
    prev_log_term = int(str(request.prev_log_term))
    return request._replace(term=term, prev_log_term=prev_log_term, entries=entries)


def _find_source_file(function: Any) -> str:
    code = getattr(unwrap_function(function), "__code__", None)
    return "" if code is None else str(code.co_filename)


def _check_function(function: Any, name: str) -> Callable[[Server, Any], Any]:
    if not callable(function):
        raise _make_error(
            name,
            f"is {function!r}, expected a function with the arguments server and request.",
            f"是 {function!r}，应为带 server 和 request 两个参数的函数。",
        )
    code = getattr(function, "__code__", None)
    if code is not None and code.co_flags & (CO_GENERATOR | CO_COROUTINE | CO_ASYNC_GENERATOR):
        raise _make_error(
            name,
            "contains yield or async; it must return True or False.",
            "含有 yield 或 async；它应当返回 True 或 False。",
        )
    return function  # type: ignore[no-any-return]  # its arguments are checked by calling it


# -- error reports ---------------------------------------------------------------------------------


def _make_error(name: str, english: str, chinese: str) -> CodeError:
    return CodeError(Words(f"`{name}` {english}", f"`{name}` {chinese}"))


def _make_endless_loop_error(name: str, function: Any, error: BaseException) -> CodeError:
    location = _describe_location(function, error)
    limit = Words(f"{LINES_MAX:,} steps", f"执行了 {LINES_MAX:,} 步")
    if isinstance(error, StoppedError):
        limit = Words("several seconds", "过了好几秒")
    return _make_error(
        name,
        f"does not finish: it is still in {location.en} after {limit.en}.",
        f"没有结束：{limit.zh}，还停在{location.zh}。",
    )


def _explain_exception(name: str, function: Any, error: BaseException) -> CodeError:
    # If the traceback never enters the student's code, the call itself has failed.
    if isinstance(error, TypeError) and not _list_student_lines(function, error):
        return _make_error(
            name,
            "cannot be called with two arguments, server and request.",
            "不能用 server 和 request 两个参数调用。",
        )
    owner = getattr(error, "obj", None)
    missing = getattr(error, "name", "")
    # These are Python's messages for an assignment to a read-only field.
    if "set attribute" in str(error) or "has no setter" in str(error):
        return _make_changed_request_error(name)
    location = _describe_location(function, error)
    if isinstance(error, AttributeError) and isinstance(
        owner, Server | VoteRequest | AppendRequest
    ):
        return _make_attribute_error(name, owner, str(missing), location)
    reason = type(error).__name__
    if str(error):
        reason += f": {error}"
    return _make_error(
        name, f"fails in {location.en} with {reason}.", f"在{location.zh}出错停止：{reason}。"
    )


def _make_attribute_error(
    name: str, owner: Server | Request, missing: str, location: Words
) -> CodeError:
    argument = "server" if isinstance(owner, Server) else "request"
    fields = Server.__slots__ if isinstance(owner, Server) else owner._fields
    if similar := nearest(missing, fields):
        advice = Words(f"Did you mean {argument}.{similar}?", f"是不是想写 {argument}.{similar}？")
    else:
        advice = Words(f"It has {', '.join(fields)}.", f"可用的有 {'、'.join(fields)}。")
    english = f"uses {argument}.{missing} in {location.en}, which does not exist. {advice.en}"
    chinese = f"在{location.zh}用到了不存在的 {argument}.{missing}。{advice.zh}"
    return _make_error(name, english, chinese)


def _list_student_lines(function: Any, error: BaseException) -> list[int]:
    """Return the lines in the student's own code that the error's traceback contains."""
    return [
        number or frame.f_code.co_firstlineno  # a jump has no line
        for frame, number in walk_tb(error.__traceback__)
        if frame.f_code.co_filename == _find_source_file(function)
    ]


def _describe_location(function: Any, error: BaseException) -> Words:
    """Describe the line in which the function stopped."""
    lines = _list_student_lines(function, error)
    if not lines:
        return Words("its code", "它的代码里")
    number = lines[-1]
    text = linecache.getline(_find_source_file(function), number).strip()
    if not text:
        return Words(f"line {number}", f"第 {number} 行")
    return Words(f"line {number} (`{text}`)", f"第 {number} 行（`{text}`）")


def _make_changed_request_error(name: str) -> CodeError:
    return _make_error(
        name,
        "changes the request. A message belongs to its sender: change only the server.",
        "改动了 request。消息属于发送方：只能改 server。",
    )


def decision_of(
    state: State, request: Request, server: Server, reply: Any, *, first: int = 1
) -> Decision:
    """Return the reply and the changed server as a value.

    Raises:
        CodeError: one of them is not valid.
    """
    name = NAMES[type(request)]
    if reply is None:
        raise _make_error(
            name,
            "returns nothing instead of True or False. Does every path end with a return"
            " statement?",
            "没有返回值，应当返回 True 或 False。是不是有的分支漏了 return？",
        )
    if type(reply) is not bool:
        raise _make_error(
            name,
            f"returns {reply!r} instead of True or False.",
            f"返回了 {reply!r}，应当返回 True 或 False。",
        )
    if server.current_term != state.current_term or server.name != state.name:
        raise _make_error(
            name,
            "changes the term or the name of the server. It is already in the right term when your"
            " function is called.",
            "改动了 server 的任期或名字。调用你的函数时，它已经在正确的任期里。",
        )
    if server.voted_for is not None and type(server.voted_for) is not str:
        raise _make_field_error(
            name, "voted_for", server.voted_for, Words("None or a name", "None 或节点名")
        )
    if type(server.commit_index) is not int:
        raise _make_field_error(
            name, "commit_index", server.commit_index, Words("a number", "一个整数")
        )
    if server.commit_index < 0:
        raise _make_error(
            name,
            f"lowers commit_index from {state.commit_index} to {server.commit_index}. What is"
            " committed stays committed.",
            f"把 commit_index 从 {state.commit_index} 降到 {server.commit_index}。提交过的不能收回。",
        )
    return Decision(
        reply, server.voted_for, _check_log(name, server.log, first), server.commit_index
    )


def _make_field_error(name: str, field: str, value: Any, expected: Words) -> CodeError:
    return _make_error(
        name,
        f"leaves server.{field} as {value!r}, but it must be {expected.en}.",
        f"把 server.{field} 改成了 {value!r}，应为{expected.zh}。",
    )


def _check_log(name: str, log: Any, first: int) -> tuple[Entry, ...]:
    """Check and return the log; an entry in the wrong place gets the index of that place."""
    if type(log) is not list or not all(map(_is_entry, log)):
        bad_value = (
            log if type(log) is not list else next(entry for entry in log if not _is_entry(entry))
        )
        raise _make_field_error(
            name, "log", bad_value, Words("a list of entries", "由条目组成的列表")
        )
    # `first` is also the number of placeholders: 1 or 0.
    if log[:first] != [BEFORE_FIRST] * first:
        raise _make_error(
            name,
            "removes log[0], the placeholder before the first entry. The first entry is log[1].",
            "删掉了 log[0]，也就是第一个条目之前的占位。第一个条目是 log[1]。",
        )
    return tuple(
        entry if entry.index == index else entry._replace(index=index)
        for index, entry in enumerate(log[first:], 1)
    )


def _is_entry(value: Any) -> bool:
    return type(value) is Entry and type(value.term) is int
