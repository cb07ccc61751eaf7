"""Run cells and calls, and write plain values. This is the trustworthy part of the process that
runs a student's code.

Before the first cell runs, this file stores all functions that it needs. Afterwards, no name can be
trusted: `len` may be a different function, and `json` may have changed. The worker does not have to
be safe against cheating, because its output is verified outside. It has to give honest students
*clear* messages, such as which line failed or which call took too long.

The notebook runs from top to bottom. A call is made as soon as the cell above its checks has run,
as in Jupyter. A cell that failed because of an undefined name runs again at the end, and so does a
call without a value, because students run cells in any order.

If the job has `led` cells, requests say when each cell runs, and tests use the notebook's objects
between the cells (`serving`).

Cells are plain Python, except for what `jupyter` adds, unless the job asks for `ipython`.
"""

import builtins
import json
import marshal
import math
import os
import signal
import sys
import time
import types
from binascii import a2b_base64
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.sandbox.inside import (
    FIGURES,
    GIVEN,
    JUDGE,
    batches,
    figures,
    ipython,
    jupyter,
    printing,
    run_queue,
    serving,
)
from k8sedu.homework.sandbox.inside.labelled_values import TooManyCellsError, labelled
from k8sedu.homework.sandbox.inside.partial_cells import run_skipping_failures
from k8sedu.homework.sandbox.inside.patience import BUSY_RATIO, PATIENCE_RATIO, USED_RATIO
from k8sedu.homework.sandbox.inside.plain_values import usual, whole

DEPTH_MAX = 60
RINGS_AGAIN_S = 0.5
"""The alarm rings again after this time, because the first interruption may end a `with` block that
waits for its threads.
"""

RECURSION_USUAL = 3_000
RECURSION_MOST = 250_000
"""Jupyter's recursion limit, and the highest one that a student's code can set. With a higher one,
endless recursion uses up the notebook's time and memory.
"""
ENVIRONMENT_ERRORS = (ImportError, NameError, EOFError, OSError)
"""The errors that a missing module, file, network or keyboard causes."""
EMPTY = ("", "pass")
"""Cells that are skipped. Most cells with checks, or with their import, arrive in this form."""
CHANGED = "it has changed a given name"
_BUILTIN = frozenset(name for name in dir(builtins) if not name.startswith("_"))
# Bound now, because a student's code may replace them.
_min = min
_set_recursion_limit = sys.setrecursionlimit
_type = type
_len = len
_repr = repr
_isinf = math.isinf
_isnan = math.isnan
_dumps = json.JSONEncoder(allow_nan=False).encode
_decode = json.JSONDecoder().raw_decode
_read = os.read
_write = os.write
_now_s = time.monotonic
_spent_s = time.process_time
_queued_s: Callable[[], float] = run_queue.queued_s
_marshal = marshal.dumps  # three times as fast as JSON
_unmarshal = marshal.loads
_setitimer = getattr(signal, "setitimer", lambda *_: None)
_ITIMER_REAL = getattr(signal, "ITIMER_REAL", 0)


class PlainValueError(K8sEduError, TypeError):
    """A value that is not made of plain values. This error becomes a reason, and never leaves this
    file.
    """


class _Alarm:
    """The alarm for one cell or call. It interrupts like Ctrl-C, so `except Exception` in a
    student's loop does not catch it.
    """

    def __init__(self) -> None:
        self.rang = False
        self.is_installed = False
        self.is_held = False
        self._cpu_deadline_s = 0.0
        self._clock_deadline_s = 0.0
        """The code is interrupted when it has used this processor time, or when the clock shows
        this time.
        """
        self._first_queued_s: float | None = None
        self._limit_s = 0.0
        self.wait_ratio = BUSY_RATIO
        self.overslept_s: float | None = None
        """The limit of the last timeout if the code was waiting; None if it was computing."""

    def listen(self) -> None:
        """Handle the alarm from now on, in this process and in its forks."""
        global _setitimer
        if not self.is_installed and hasattr(signal, "SIGALRM"):
            signal.signal(signal.SIGALRM, self.ring)
        elif not self.is_installed and os.name == "nt":
            from k8sedu.host.thread_timer import alarm_timer

            _setitimer = alarm_timer(self.ring).set
        self.is_installed = True

    def set(self, seconds: float) -> None:
        self.rang = False
        self._first_queued_s = None
        self._limit_s = seconds
        self._cpu_deadline_s = _spent_s() + USED_RATIO * seconds
        self._clock_deadline_s = _now_s() + self.wait_ratio * seconds
        _setitimer(_ITIMER_REAL, seconds, min(seconds, RINGS_AGAIN_S))

    def ring(self, _: int, frame: types.FrameType | None) -> None:
        """Interrupt the student's code, but not the functions that run it: an alarm may arrive late
        because the system frees memory. If other programs have used the processor, wait for the
        next alarm.
        """
        if self.is_held or (
            _spent_s() < self._cpu_deadline_s and self._read_clock_s() < self._clock_deadline_s
        ):
            return
        self.rang = True
        self.overslept_s = self._limit_s if _spent_s() < self._cpu_deadline_s else None
        if frame is None or frame.f_code not in _RUNNERS:
            raise KeyboardInterrupt

    def _read_clock_s(self) -> float:
        """Return the clock, which stands still while the code waits for a processor. That starts
        with the first alarm, so that quick calls do not pay for the measurement.
        """
        queued_s = _queued_s()
        if self._first_queued_s is None:
            self._first_queued_s = queued_s
        return _now_s() - (queued_s - self._first_queued_s)


_alarm = _Alarm()


class _NamespaceHistory:
    """The names that a notebook has defined, and their values after certain cells."""

    def __init__(
        self,
        names: dict[str, Any],
        checkpoint_cells: list[int],
        given: dict[str, Any],
        *,
        restores: bool,
    ) -> None:
        self.names = names
        self.checkpoint_cells = checkpoint_cells
        self.packed_given = _marshal(given)
        self.restored_cell = -1  # as in a call's `after`, -1 is the end of the notebook
        self.names_after_cell: dict[int, dict[str, Any]] = {}
        self.final_names: dict[str, Any] = {}
        self.restores = restores
        self.original = self._copy_given()
        names[GIVEN] = self._copy_given
        if not restores:
            names.update(self._copy_given())

    def _copy_given(self) -> dict[str, Any]:
        return {
            name: _unpack_argument(value) for name, value in _unmarshal(self.packed_given).items()
        }

    def restore_given(self) -> None:
        """Restore the given names, because an experiment may have changed them."""
        if self.restores:
            self.names.update(self._copy_given())

    def has_changed(self) -> bool:
        """Return True if the notebook has changed the value of a given name."""
        try:
            return any(self.names.get(name) != value for name, value in self.original.items())
        except BaseException:  # comparing tables does not return one truth value
            return True

    def save_checkpoint(self, index: int) -> None:
        if index in self.checkpoint_cells:
            self.names_after_cell[index] = self.names.copy()

    def finish(self) -> None:
        """Keep the names after the last cell, without those that hide a builtin such as `len`."""
        self.final_names = {
            name: value for name, value in self.names.items() if name not in _BUILTIN
        }

    def restore_checkpoint(self, after: int) -> None:
        """Restore the names as they were after a cell. Names that were first bound after that cell
        are kept.
        """
        if after != self.restored_cell:
            for name in _BUILTIN.intersection(self.names):
                del self.names[name]
            self.names.update(self.final_names)
            if after >= 0:
                self.names.update(self.names_after_cell[after])
            self.restored_cell = after


def run(job: dict[str, Any], write: Callable[[bytes], None], *, more: int = -1) -> None:
    """Run a job: the cells with their calls, then the lines from the descriptor `more`, if any.
    Each is a list of further calls, or a request. Each is answered before the next one starts.
    """
    word = job["word"]  # a random token by which the trusted side recognizes our lines
    lines = list[str]()

    def report(**fields: Any) -> None:
        lines.append(_dumps({"word": word, **fields}) + "\n")
        # Each write wakes the reader, so results wait for the next "start" or "end" line.
        if fields["kind"] in ("start", "end"):
            write("".join(lines).encode())
            lines.clear()

    _alarm.listen()
    _set_recursion_limit(RECURSION_USUAL)
    sys.setrecursionlimit = lambda depth: _set_recursion_limit(min(depth, RECURSION_MOST))
    starts_programs = job["starts_programs"]
    jupyter.prepare(job["files"], job["imports"], starts_programs=starts_programs)
    if starts_programs:
        write = _guard_against_forks(write)
    module = types.ModuleType("__main__")
    names = vars(module)
    names.update({FIGURES: figures.drawn, JUDGE: jupyter.Judges()}, exit=sys.exit, quit=sys.exit)
    figures.keep_backend()
    figures.keep_shown()
    sys.modules["__main__"] = module
    printing.begin(job["limits"]["output_bytes"])
    notebook = _Notebook(job, names, report)
    if job["needs_ipython"]:
        notebook.shell = ipython.Shell(module, starts_programs=starts_programs)
    notebook.run_cells()
    notebook.run_again()
    notebook.states.finish()
    notebook.make_calls(notebook.waiting)
    requests = _read_lines(more)
    server = serving.Server(notebook, requests, write)
    for line in requests:
        if line.startswith(b"["):
            notebook.make_calls(dict(enumerate(decoded(line))))
        else:
            server.answer(line)


def decoded(text: bytes) -> Any:
    """Return the job or the calls that the trusted side has sent."""
    return _decode(text.decode())[0]


def _guard_against_forks(write: Callable[[bytes], None]) -> Callable[[bytes], None]:
    """Return a function that writes in this process. It ends a copy that a cell has forked, which
    would otherwise run the rest of the notebook a second time.
    """
    worker_pid = os.getpid()
    current_pid = os.getpid
    exit_now = os._exit
    return lambda line: write(line) if current_pid() == worker_pid else exit_now(0)


class _Notebook:
    """A student's notebook while it runs."""

    def __init__(
        self, job: dict[str, Any], names: dict[str, Any], report: Callable[..., None]
    ) -> None:
        self.cells = job["cells"]
        self.limits = job["limits"]
        self.report = report
        self.names = names
        restores = job["restores_given"]
        self.states = _NamespaceHistory(names, job["kept"], job["given"], restores=restores)
        self.waiting: dict[int, dict[str, Any]] = dict(enumerate(job["calls"]))
        """The calls that have not returned a value yet."""
        self.shell: ipython.Shell | None = None
        self._cells_with_name_errors: list[int] = []
        """The cells that failed because a name was not defined."""
        self._slow_functions: set[str] = set()
        """The functions that have timed out."""
        self._has_slow_experiment = False
        """True after a timeout in a cell with its own, shorter limit: a student's experiment."""
        self._max_s = math.inf
        """A shorter limit that the trusted side has set for the next cells and calls."""
        self._on_demand_cells: list[dict[str, Any]] = job.get("led", [])

    def lead(self, verb: str, *arguments: Any) -> Any:
        """Obey a request of the trusted side, and return the report.

        "cell" runs one of the `led` cells, "call" makes a call, and "plain" converts a value.
        "alarm" sets the time limit, and "overslept" asks about the last timeout.
        """
        self.cells = self._on_demand_cells
        self.report = lambda **_: None
        if verb == "alarm":
            limit_s, _alarm.wait_ratio = arguments
            self._max_s = limit_s or math.inf
            return None
        if verb == "overslept":
            return _alarm.overslept_s
        if verb == "plain":
            # Read the value like a variable, so that it gets the limits and errors of a call.
            value, is_labelled = arguments
            call = {"name": "", "arguments": None, "is_labelled": is_labelled}
            return _make_call(call, {"": value}, self.limits["call_s"], self.limits["value_bytes"])
        return self._run_cell(*arguments) if verb == "cell" else self._make_call(0, *arguments)

    def timed(self, action: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        """Return the reply to a test's request, or the limit that the request has exceeded."""
        seconds = _min(self.limits["cell_s"], self._max_s)
        try:
            _alarm.set(seconds)
            return action()
        except BaseException as error:  # a student's code may raise anything
            _setitimer(_ITIMER_REAL, 0)
            return {"stopped": _explain_failure(error, seconds)}
        finally:
            _setitimer(_ITIMER_REAL, 0)

    def hold(self, *, is_held: bool) -> None:
        """Keep the alarm from interrupting a message, or allow it again."""
        _alarm.is_held = is_held

    def run_cells(self) -> None:
        """Run all cells from top to bottom, and make each call after the cell in its `after`."""
        for index, cell in enumerate(self.cells):
            status, message = self._run_cell(index) if cell["source"] not in EMPTY else ("ok", "")
            # The message begins with Python's own name for the exception.
            if status == "error" and message.startswith("NameError"):
                self._cells_with_name_errors.append(index)
            else:
                self.report(kind="cell", index=index, status=status, says=message)
            self.states.save_checkpoint(index)
            due_calls = [number for number, call in self.waiting.items() if call["after"] == index]
            for number in due_calls:
                result = self._make_call(number, self.waiting[number])
                if result.get("reason") not in ("no name", "error"):
                    self.report(kind="call", index=number, **result)
                    del self.waiting[number]

    def run_again(self) -> None:
        """Run the cells that failed because of an undefined name again, until no further cell
        succeeds.
        """
        reports: dict[int, tuple[str, str]] = {}
        failing = self._cells_with_name_errors
        while failing:
            still_failing = []
            for index in failing:
                status, message = self._run_cell(index)
                reports[index] = (status, message)
                # The message begins with Python's own name for the exception.
                if message.startswith("NameError"):
                    still_failing.append(index)
            failing = still_failing if _len(still_failing) < _len(failing) else []
        for index, (status, message) in reports.items():
            self.report(kind="cell", index=index, status=status, says=message)

    def make_calls(self, calls: dict[int, dict[str, Any]]) -> None:
        """Make these calls, each with the names as they were after the cell in its `after`. At the
        end, report that the list is complete.
        """
        for index, call in calls.items():
            printing.flush()
            self.states.restore_checkpoint(call["after"])
            self.report(kind="call", index=index, **self._make_call(index, call))
        printing.flush()
        self.report(kind="end")

    def _run_cell(self, index: int) -> tuple[str, str]:
        cell = self.cells[index]
        self.report(kind="start", what="cell", index=index)
        self.states.restore_given()
        # After one timeout, further experiments get less time. 0 stands for the usual limit.
        cell_limit_s = cell["seconds"] * (PATIENCE_RATIO if self._has_slow_experiment else 1)
        seconds = _min(cell_limit_s or self.limits["cell_s"], self._max_s)
        status, message = _run_cell(cell, self.names, seconds, self.shell)
        if status == "time" and cell_limit_s > 0:
            self._has_slow_experiment = True
        if status == "ok" and self.states.has_changed():
            return status, CHANGED
        return status, message

    def _make_call(self, index: int, call: dict[str, Any]) -> dict[str, Any]:
        self.report(kind="start", what="call", index=index)
        self.states.restore_given()
        seconds = self.limits["call_s"] * (
            PATIENCE_RATIO if call["name"] in self._slow_functions else 1
        )
        result = _make_call(
            call, self.names, _min(seconds, self._max_s), self.limits["value_bytes"]
        )
        if result.get("reason") == "time" and not self._on_demand_cells:
            self._slow_functions.add(call["name"])
        return result


def _read_lines(descriptor: int) -> Iterator[bytes]:
    """Yield the lines from the trusted side, each as soon as it is complete."""
    parts: list[bytes] = []
    while descriptor >= 0 and (data := _read(descriptor, 65_536)):
        *line_ends, unfinished = data.split(b"\n")
        for end in line_ends:
            line = b"".join((*parts, end))
            parts = []
            yield line
        parts.append(unfinished)
    if last := b"".join(parts):
        yield last


def _run_cell(
    cell: dict[str, Any], names: dict[str, Any], seconds: float, shell: ipython.Shell | None
) -> tuple[str, str]:
    """Run one cell. Return its status and, after an error, the message with the lines in the
    cell.
    """
    source = cell["source"]
    name = f"<{cell['id']}>"
    try:
        if shell is None:
            code = jupyter.compiled(source, name)
        else:
            source, code = shell.compiled(source, name, cell["number"])
    except (SyntaxError, ValueError, RecursionError, MemoryError, OverflowError) as error:
        return "error", _format_error(error)
    try:
        if "import" in source:
            jupyter.find_new_modules()
        _alarm.set(seconds)
        # A program may print something else here than at home, which can cause any error.
        reads_programs = "getoutput(" in source or "subprocess" in source
        skippable = (Exception,) if cell["ran_at_home"] or reads_programs else ENVIRONMENT_ERRORS
        run_skipping_failures(code, source, names, skippable)
    except BaseException as error:  # a student's code may raise anything
        _setitimer(_ITIMER_REAL, 0)
        if isinstance(error, MemoryError):
            return "memory", "MemoryError"
        if isinstance(error, SystemExit | KeyboardInterrupt):
            if _alarm.rang:
                return "time", f"longer than {seconds:g} s"
            return "exited", _format_error(error)
        return "error", _format_error(error) + serving.lines_of(error)
    finally:
        _setitimer(_ITIMER_REAL, 0)
    return "ok", ""


def _make_call(
    call: dict[str, Any], names: dict[str, Any], seconds: float, value_bytes: int
) -> dict[str, Any]:
    """Make one call. Return its result as plain values, or the reason why there is none."""
    name = call["name"]
    arguments = call["arguments"]
    if name not in names:
        return {"reason": "no name", "says": name}
    try:
        _alarm.set(seconds)
        target = names[name]
        if arguments is not None:
            if not callable(target):
                return {"reason": "no function", "says": name}
            if arguments and _type(arguments[0]) is dict and batches.BATCH in arguments[0]:
                target = batches.call_each(target, _unpack_argument(arguments[0]), plain)
            else:
                target = target(*map(_unpack_argument, arguments))
        if hasattr(_type(target), "__await__"):
            target = jupyter.wait(target)
        value = plain(target, is_labelled=call["is_labelled"])
        text = _dumps(value)
    except BaseException as error:  # a student's code may raise anything
        _setitimer(_ITIMER_REAL, 0)
        return _explain_failure(error, seconds)
    finally:
        _setitimer(_ITIMER_REAL, 0)
    if _len(text) > value_bytes:
        return {
            "reason": "too large",
            "says": f"{_len(text)} bytes as JSON, expected at most {value_bytes}",
        }
    return {"value": value}


_RUNNERS = (_run_cell.__code__, _make_call.__code__, _Notebook.timed.__code__)
"""The functions that run a student's code, and handle its interruption."""


def _unpack_argument(value: Any) -> Any:
    """Return an argument or a parameter as it was before it was packed for the sandbox."""
    if _type(value) is dict and "$pickle" in value:
        return import_module("pickle").loads(a2b_base64(value["$pickle"]))
    return value


def _explain_failure(error: BaseException, seconds: float) -> dict[str, Any]:
    """Return the reason why a call that raised an error has no value."""
    if isinstance(error, PlainValueError):
        return {"reason": "no plain value", "says": error.args[0]}
    if isinstance(error, TooManyCellsError):
        return {"reason": "too large", "says": f"it {error}"}
    if isinstance(error, MemoryError | RecursionError):
        return {
            "reason": "memory" if _type(error) is MemoryError else "error",
            "says": _format_error(error),
        }
    if _alarm.rang:
        return {"reason": "time", "says": f"longer than {seconds:g} s"}
    return {"reason": "error", "says": _format_error(error) + serving.lines_of(error)}


def plain(value: Any, room: int = DEPTH_MAX, *, is_labelled: bool = False) -> Any:
    """Return the value converted to exact types: tuples become lists, and instances of subclasses
    become plain ones. With `is_labelled`, tables keep their labels. `room` is the remaining depth.
    """
    if is_labelled:
        value = labelled(value)
    kind = _type(value)
    if value is None or kind is bool or kind is int or kind is str:
        return value
    if kind is float:
        if _isinf(value) or _isnan(value):
            raise PlainValueError(f"{value!r} is not a number that can be compared")
        return whole(value)
    if room == 0:
        raise PlainValueError(f"nested deeper than {DEPTH_MAX} levels")
    if kind is list or kind is tuple:
        return [plain(item, room - 1, is_labelled=is_labelled) for item in value]
    if kind is dict:
        _expect_strings(value)
        return {key: plain(item, room - 1, is_labelled=is_labelled) for key, item in value.items()}
    simpler = usual(value)
    if simpler is not value:
        return plain(simpler, room - 1, is_labelled=is_labelled)
    raise PlainValueError(f"a value of the type {kind.__module__}.{kind.__qualname__}"[:120])


def _expect_strings(keys: Iterable[Any]) -> None:
    for key in keys:
        if _type(key) is not str:
            raise PlainValueError(
                f"a dict with the key {_repr(key)[:60]}, expected strings as keys"
            )


def _format_error(error: BaseException) -> str:
    """Return an error message in Python's format, even if its own `__str__` fails."""
    try:
        text = str(error)
    except BaseException:  # a student's own class may have a faulty `__str__`
        text = "?"
    return f"{_type(error).__name__}: {text}"[:1_000]


def writer(descriptor: int) -> Callable[[bytes], None]:
    """Return a function that writes whole lines to a descriptor."""

    def write(line: bytes) -> None:
        while line:
            line = line[_write(descriptor, line) :]

    return write
