"""Call a user's policy, such as a scorer or a balancer, and report a mistake with its line.

A policy is a plain function that a model calls thousands of times in a run. Only the user's own
lines count toward the limit that stops an endless loop, so libraries run almost at full speed.

Left out: stopping a loop inside a built-in function, or a loop that catches every error.
"""

import inspect
import linecache
from collections.abc import Callable, Sequence
from functools import partial
from traceback import walk_tb
from types import CodeType, FrameType
from typing import Any

from k8sedu.errors import is_library_code
from k8sedu.host.endless_loops import EndlessLoopError, LineLimit
from k8sedu.host.user_functions import name_function, unwrap_function
from k8sedu.limits import POLICY_LINES
from k8sedu.loading.suggestions import expected
from k8sedu.sim.settings import SimulationError
from k8sedu.trace.frozen import short

_SUSPENDS = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR


class PolicyError(SimulationError):
    """Raised for a mistake in a user's scorer or balancer. Its sentence names the line."""


class Policy:
    """A user's function, as a model calls it.

    >>> def choose(pods, rng):
    ...     return pods[2]
    >>> Policy(choose, "balancer", ("pods", "rng")).call(["a", "b"], None)  # doctest: +ELLIPSIS
    Traceback (most recent call last):
    k8sedu.sim.policies.PolicyError: the balancer choose fails in line 2 (`return pods[2]`) with ...

    Args:
        function: the user's function.
        role: the setting that takes the function, such as "scorer".
        parameters: the names of the arguments that the model passes.

    Raises:
        PolicyError: the function cannot be called with these arguments.
    """

    def __init__(self, function: Callable[..., Any], role: str, parameters: Sequence[str]) -> None:
        wanted = f"a function with the arguments ({', '.join(parameters)})"
        if not callable(function):
            raise PolicyError(f"{role} is {short(function)}, expected {wanted}.")
        self.function = function
        self.name = name_function(function)
        self._subject = f"the {role} {self.name}"
        self._code: CodeType | None = getattr(unwrap_function(function), "__code__", None)
        self._limit = _OwnLineLimit(self._code)
        self._check_definition(parameters, wanted)

    def call(self, *arguments: Any) -> Any:
        """Return the function's result.

        Raises:
            PolicyError: the function raises an error, or does not return.
        """
        self._limit.outermost = None
        try:
            return self._limit.call(partial(self.function, *arguments))
        except EndlessLoopError as stop:
            raise PolicyError(
                f"{self._subject} is still running{self._locate_error(stop)} after {POLICY_LINES};"
                f" {POLICY_LINES.advice}."
            ) from None
        except MemoryError:
            raise  # the run's memory guard reports it
        except (Exception, SystemExit) as error:
            raise PolicyError(
                f"{self._subject} fails{self._locate_error(error)} with {_describe_error(error)}"
            ) from error

    def refuse_result(self, result: object, wanted: str) -> PolicyError:
        """Return the error for a result of the last call that is not what the model wants."""
        frame = self._limit.outermost
        place = _format_line(frame.f_code, frame.f_lineno) if frame else self._locate_definition()
        advice = "; end every path with `return`" if result is None else ""
        return PolicyError(
            f"{self._subject} returns {_shorten(result)}{place}, expected {wanted}{advice}."
        )

    def _check_definition(self, parameters: Sequence[str], wanted: str) -> None:
        subject = f"{self._subject}{self._locate_definition()}"
        if self._code is not None and self._code.co_flags & _SUSPENDS:
            raise PolicyError(f"{subject} uses `yield` or `async`, expected a plain `return`.")
        try:
            signature = inspect.signature(self.function, follow_wrapped=False)
        except ValueError:
            return  # some built-in functions do not declare their parameters
        try:
            signature.bind(*parameters)
        except TypeError:
            names = ", ".join(signature.parameters)
            raise PolicyError(f"{subject} takes ({names}), expected {wanted}.") from None

    def _locate_definition(self) -> str:
        return _format_line(self._code, self._code.co_firstlineno) if self._code else ""

    def _locate_error(self, error: BaseException) -> str:
        """Return the last of the user's own lines that an error has passed through."""
        for frame, line_number in reversed(list(walk_tb(error.__traceback__))):
            if self._limit.counts(frame):
                # A jump has no line.
                return _format_line(frame.f_code, line_number or frame.f_code.co_firstlineno)
        return ""


class _OwnLineLimit(LineLimit):
    """Counts only the user's own lines."""

    def __init__(self, code: CodeType | None) -> None:
        super().__init__(POLICY_LINES.most)
        self.outermost: FrameType | None = None
        """The user's first frame of a call. After the call, it is at the line of the `return`."""
        # The function's own file counts even if it is a part of an installed package.
        self._counts_file = {code.co_filename: True} if code else {}

    def counts(self, frame: FrameType) -> bool:
        """Return whether a frame runs the user's own code."""
        file = frame.f_code.co_filename
        if file not in self._counts_file:
            self._counts_file[file] = not is_library_code(frame)
        return self._counts_file[file]

    def _watch(self, frame: FrameType, event: str, argument: Any) -> Any:
        if event == "call":
            if not self.counts(frame):
                return None
            self.outermost = self.outermost or frame
        return LineLimit._watch(self, frame, event, argument)


def _format_line(code: CodeType, number: int) -> str:
    text = linecache.getline(code.co_filename, number).strip()
    return f" in line {number} (`{text}`)" if text else f" in line {number}"


def _shorten(value: object) -> str:
    return " ".join(short(value).split())  # an array or a table prints several lines


def _describe_error(error: BaseException) -> str:
    """Return an error as the end of a sentence. A misspelled field gets a suggestion."""
    text = f"{type(error).__name__}: {error}".removesuffix(": ").removesuffix(".")
    if isinstance(error, AttributeError) and hasattr(error.obj, "_fields"):
        text += expected(error.name, error.obj._fields)
    return text if text.endswith("?") else f"{text}."
