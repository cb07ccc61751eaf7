"""Answer the requests of a test that runs outside the sandbox: look up a name, call a function,
read an attribute.

A request is one line: a verb, and its arguments as a pickle in base64. The pickle comes from the
trusted side. Each request gets one line of JSON as its reply (`tagged_values`). If the student's
code calls a function of the test, that reply is a question, and the request `resume` contains the
answer. So neither side needs threads or signals. Both kinds of messages also carry the changes to
`shared_containers`.

Nothing here has to resist the student's code, which can send any reply that it likes. The other
side is `k8sedu.homework.proxies.link`.
"""

import io
import json
import operator
import pickle
import sys
import warnings
from _thread import RLock
from binascii import a2b_base64
from collections.abc import Callable, Iterator
from contextlib import redirect_stdout, suppress
from importlib import import_module
from itertools import count
from typing import Any, Protocol

from k8sedu.homework.sandbox.inside import copies, jupyter
from k8sedu.homework.sandbox.inside.shared_containers import SharedContainers, fill
from k8sedu.homework.sandbox.inside.tagged_values import SharingWriter, Writer, data_of

WARNINGS_MAX = 20
PRINTED_MAX = 1_000_000
_dumps = json.JSONEncoder(allow_nan=False, separators=(",", ":")).encode
_ABSENT = object()


class Notebook(Protocol):
    """What the requests need from the worker."""

    names: dict[str, Any]
    cells: list[dict[str, Any]]

    def lead(self, verb: str, *arguments: Any) -> Any:
        """Run a cell, or make a call that returns a plain value."""

    def timed(self, action: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        """Return the result of an action, or the limit that it exceeded."""

    def hold(self, *, is_held: bool) -> None:
        """Keep the alarm from interrupting a message."""


class _Printed(io.StringIO):
    """What the student's code prints during a request, up to a limit."""

    def write(self, text: str) -> int:
        return super().write(text) if self.tell() < PRINTED_MAX else len(text)

    def take_text(self) -> str:
        text = self.getvalue()
        self.seek(0)
        self.truncate()
        return text


class Server:
    """The objects that a test refers to by number, and the verbs of its requests."""

    def __init__(
        self, notebook: Notebook, lines: Iterator[bytes], write: Callable[[bytes], None]
    ) -> None:
        self._notebook = notebook
        self._lines = lines
        self._write = write
        self._objects: dict[int, Any] = {}
        self._numbers: dict[int, int] = {}
        """ID of an object → its number. IDs differ from run to run, and numbers do not."""
        self._borrowed: dict[int, Borrowed] = {}
        self._originals: dict[tuple[str, str], Any] = {}
        self._files: dict[str, bytes | None] = {}
        self._classes: list[Any] = []
        """The descriptions of new classes, for the next reply."""
        self._printed = _Printed()
        self._lock = RLock()
        self._depth = 0
        self._shared = SharedContainers()
        self._counter = count(1)
        self._copies = copies.LibraryObjects(self._is_known)
        self._is_memory_inspected = False
        self._is_sharing = False
        """False if the test wants plain copies, because it is still reading another reply."""
        self._reply_extras: dict[str, Any] = {}
        """Further entries for the next reply."""

    def answer(self, line: bytes) -> None:
        """Carry out one request, and write its reply."""
        verb, _, data = line.partition(b" ")
        if verb == b"lead":
            report = self._notebook.lead(*self._load_arguments(data))
            changes = self._describe_result(None) if self._shared.numbers else {}
            self._send_reply({"report": report} | changes)
        elif self._depth:  # the time limit of the outer request applies
            self._send_reply(self._run_request(verb.decode(), data))
        else:
            with redirect_stdout(self._printed):
                reply = self._notebook.timed(lambda: self._run_request(verb.decode(), data))
            self._send_reply(reply)

    def ask(self, number: int, verb: str, *arguments: Any, **options: Any) -> Any:
        """Use an object of the test. Until the result arrives, the test may send other requests."""
        with self._lock:
            question = self._describe_result((number, verb, arguments, options))
            self._depth += 1
            try:
                has_failed, value = self._ask_and_wait(question)
            finally:
                self._depth -= 1
        if has_failed:
            raise value
        return value

    def _ask_and_wait(self, question: Any) -> Any:
        """Send a question to the test, and serve its requests until the answer arrives."""
        self._notebook.hold(is_held=True)
        try:
            self._send_reply(question | {"asks": True})
            for line in self._lines:
                if line.startswith(b"resume "):
                    return self._load_arguments(line.partition(b" ")[2])
                self._notebook.hold(is_held=False)
                self.answer(line)
                self._notebook.hold(is_held=True)
        finally:
            self._notebook.hold(is_held=False)
        raise EOFError("the test has ended")

    def _send_reply(self, reply: dict[str, Any]) -> None:
        self._notebook.hold(is_held=True)
        reply |= {"classes": self._classes, "printed": self._printed.take_text()}
        if "asks" not in reply:
            reply |= self._reply_extras
            self._reply_extras = {}
        self._classes = []
        self._write(_dumps(reply).encode() + b"\n")
        self._notebook.hold(is_held=self._depth > 0)

    def _run_request(self, verb: str, data: bytes) -> dict[str, Any]:
        try:
            handler = getattr(self, f"_do_{verb}")
            # No variable may hold the arguments, or `drop_unused` would count its references.
            return self._describe_result(handler(*self._load_arguments(data)))
        except KeyboardInterrupt, MemoryError:
            raise  # the worker reports the limit
        except BaseException as error:  # a student's code may raise anything
            reply = self._describe_result((error, error.__cause__))
            return reply | {"raised": True, "where": lines_of(error)}

    def _describe_result(self, value: Any) -> dict[str, Any]:
        """Describe a result, and what has happened to the shared containers."""
        if not self._is_sharing:
            return {"value": Writer(self._describe_reference).tagged(value)}
        changed = self._shared.find_changed()
        shared_numbers = self._shared.numbers
        writer = SharingWriter(self._describe_reference, shared_numbers, self._counter)
        contents = [
            [number, writer.describe_content(container)] for number, container in changed.items()
        ]
        described = writer.tagged(value)
        views = []
        if writer.new and "numpy" in sys.modules:
            older = {number: self._shared[number] for number in shared_numbers.values()}
            views = copies.find_loose_views(
                writer.new, older, counts_lazy_copies=self._is_memory_inspected
            )
            del older  # or `drop_unused` would count its references
        self._shared.record(changed | writer.new)
        dropped = self._shared.drop_unused()
        return {"changed": contents, "value": described, "dropped": dropped, "loose_views": views}

    # -- objects -----------------------------------------------------------------------------------

    def _load_arguments(self, data: bytes) -> Any:
        """Return the arguments of a request, and apply the test's changes."""
        try:
            arguments, update = _RequestUnpickler(a2b_base64(data), self._resolve_reference).load()
            if type(arguments) is bytes:
                arguments = _RequestUnpickler(arguments, self._resolve_reference).load()
            self._is_sharing = update is not None
            new, contents, dropped = update or ({}, {}, ())
            for number, content in contents.items():
                fill(self._shared[number], content)
        except BaseException:
            self._reply_extras["dropped"] = (
                None  # the two tables may differ now, so both are emptied
            )
            self._is_sharing = False
            self._shared.drop()
            raise
        self._shared.record({number: self._shared[number] for number in contents})
        self._shared.drop(dropped)
        self._shared.record(new)
        return arguments

    def _resolve_reference(self, kind: str, key: Any) -> Any:
        """Return the object that a request refers to instead of containing it."""
        if kind == "module":
            return import_module(key)
        if kind == "nan":
            return import_module(key).nan
        if kind == "borrowed":
            return self._borrowed.setdefault(key, Borrowed(self, key))
        return self._shared[key] if kind == "shared" else self._objects[key]

    def _register_object(self, value: Any) -> int:
        number = self._numbers.setdefault(id(value), len(self._numbers))
        self._objects[number] = value
        return number

    def _describe_reference(self, value: Any) -> list[Any]:
        """Describe an object that stays here."""
        if isinstance(value, Exception) and ORIGINAL in vars(value):
            return ["original", vars(value)[ORIGINAL]]
        if type(value) is Borrowed:
            return ["borrowed", vars(value)[NUMBER]]
        if isinstance(value, type):
            return ["class", self._register_class(value)]
        numbers = [self._register_object(value), self._register_class(type(value))]
        if isinstance(value, BaseException):
            return [
                "error",
                *numbers,
                Writer(self._describe_reference).tagged(_stringify_errors(value.args)),
                _format_error(value),
            ]
        return ["object", *numbers]

    def _register_class(self, kind: type) -> int:
        """Return the number of a class. The next reply describes it if it is new."""
        if id(kind) not in self._numbers:
            parents = [self._register_class(parent) for parent in kind.__bases__]
            names = [str(kind.__module__), kind.__name__, str(kind.__doc__ or "")[:2_000]]
            self._classes.append(
                [self._register_object(kind), *names, parents, list_special_methods(kind)]
            )
        return self._numbers[id(kind)]

    # -- verbs -------------------------------------------------------------------------------------

    def _do_name(self, name: str) -> Any:
        if name not in self._notebook.names:
            raise NameError(f"name {name!r} is not defined")
        return self._notebook.names[name]

    def _do_names(self) -> list[str]:
        return list(self._notebook.names)

    def _do_bind(self, name: str, *value: Any) -> None:
        """Bind a global name, or without a value, delete it."""
        if value:
            self._notebook.names[name] = value[0]
        else:
            self._do_name(name)
            del self._notebook.names[name]

    def _do_builtin(self, name: str, *arguments: Any) -> Any:
        """Apply a builtin function, or a function of the module `operator`."""
        module = operator if name.startswith("__") else sys.modules["builtins"]
        return getattr(module, name)(*arguments)

    def _do_special(self, value: Any, name: str, *arguments: Any) -> Any:
        return getattr(type(value), name)(value, *arguments)

    def _do_data(self, value: Any) -> Any:
        return data_of(value)

    def _do_equals_anything(self, value: Any) -> bool:
        with suppress(Exception):  # an honest `__eq__` may expect its own class
            return bool(value == _ABSENT)
        return False

    def _do_call(self, function: Any, arguments: Any, options: dict[str, Any]) -> Any:
        self._copies.drop_unused()
        self._copies.watch((*arguments, *options.values()))
        value = None
        try:
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("default", DeprecationWarning)
                value = function(*arguments, **options)
                if hasattr(type(value), "__await__"):
                    value = jupyter.wait(value)
        finally:
            if self._copies.were_used(value):
                self._reply_extras["has_used_copy"] = True
        reported = caught[:WARNINGS_MAX]
        self._reply_extras["warnings"] = [
            [self._register_class(warning.category), str(warning.message)] for warning in reported
        ]
        return value

    def _is_known(self, value: Any) -> bool:
        return id(value) in self._numbers or id(value) in self._shared.numbers

    def _do_inspect_memory(self) -> None:
        self._is_memory_inspected = True

    def _do_checksum(self, name: str) -> int:
        return copies.compute_checksum(self._do_name(name))

    def _do_has_imported(self, name: str, source: str) -> bool:
        """Return True if a name has the value that this import gives it."""
        value = self._do_name(name)
        names: dict[str, Any] = {}
        exec(source, names)
        return value is names[name]

    def _do_import(self, name: str, names: Any) -> Any:
        return __import__(name, fromlist=names)

    def _do_evaluate(self, source: str, mode: str, *scopes: Any) -> Any:
        return eval(compile(source, "<test>", mode), *scopes or (self._notebook.names,))

    def _do_source(self, value: Any) -> str:
        """Return the source of a function or a class in the notebook."""
        import ast

        code = getattr(getattr(value, "__func__", value), "__code__", None)
        for cell in reversed(self._notebook.cells):
            if code is None or code.co_filename == f"<{cell['id']}>":
                with suppress(SyntaxError):
                    for node in ast.walk(ast.parse(cell["source"])):
                        if hasattr(node, "body") and getattr(node, "name", "") == value.__name__:
                            return f"{ast.get_source_segment(cell['source'], node, padded=True)}\n"
        raise OSError("could not get source code")

    def _do_patch(self, module: str, name: str, state: str, value: Any) -> None:
        """Replace, delete or restore an attribute of a module."""
        names = vars(import_module(module))
        original = self._originals.setdefault((module, name), names.get(name, _ABSENT))
        value = {"replaced": value, "deleted": _ABSENT, "restored": original}[state]
        if value is _ABSENT:
            names.pop(name, None)
        else:
            names[name] = value

    def _do_seed(self, python_state: Any, numpy_state: Any) -> None:
        import_module("random").setstate(python_state)
        if numpy_state is not None and "numpy" in sys.modules:
            import_module("numpy.random").set_state(numpy_state)

    def _do_write(self, name: str, content: bytes | None) -> None:
        """Write a file of the test's, or without content, delete it."""
        path = import_module("pathlib").Path(name)
        self._files[name] = content
        if content is None:
            path.unlink(missing_ok=True)
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)

    def _do_read(self, names: list[str]) -> dict[str, bytes | None]:
        """Return those of the files that have changed since the test last saw them."""
        paths = {name: import_module("pathlib").Path(name) for name in names}
        contents = {
            name: path.read_bytes() if path.is_file() else None for name, path in paths.items()
        }
        changed = {name: data for name, data in contents.items() if data != self._files.get(name)}
        self._files |= changed
        return changed


class _RequestUnpickler(pickle.Unpickler):
    """Reads a request, in which some objects are only numbers."""

    def __init__(self, data: bytes, resolve_reference: Callable[[str, Any], Any]) -> None:
        super().__init__(io.BytesIO(data))
        self._resolve_reference = resolve_reference

    def persistent_load(self, pid: Any) -> Any:
        return self._resolve_reference(*pid)


SERVER = "_k8sedu_server"
NUMBER = "_k8sedu_number"
ORIGINAL = "_k8sedu_original"
"""An attribute of an error that stands for one of the test: the number of that error."""
BORROWED = (
    *("__call__", "__iter__", "__next__", "__len__", "__getitem__", "__setitem__", "__bool__"),
    *("__contains__", "__enter__", "__exit__", "__eq__", "__lt__", "__le__", "__gt__", "__ge__"),
    *(
        "__delitem__",
        "__add__",
        "__sub__",
        "__mul__",
        "__truediv__",
        "__neg__",
        "__or__",
        "__and__",
        "__str__",
        "__repr__",
    ),
)
"""What a student's code can do with an object of the test, besides using its public attributes."""
EVENT_STATE = ("_ok", "_value", "_defused")
"""The private attributes of an event, which SimPy's own classes use in the sandbox, too."""


class Borrowed:
    """A function or an object of the test, such as a mock. It stays outside, with everything that
    it refers to.
    """

    def __init__(self, server: Server, number: int) -> None:
        vars(self).update({SERVER: server, NUMBER: number, "__name__": "function"})

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") and name not in EVENT_STATE:
            raise AttributeError(name)
        return _make_forwarding_method("getattr")(self, name)

    def __setattr__(self, name: str, value: Any) -> None:
        _make_forwarding_method("setattr")(self, name, value)

    def __hash__(self) -> int:
        return hash(vars(self)[NUMBER])


def _make_forwarding_method(verb: str) -> Callable[..., Any]:
    def method(self: Borrowed, /, *arguments: Any, **options: Any) -> Any:
        return vars(self)[SERVER].ask(vars(self)[NUMBER], verb, *arguments, **options)

    return method


for _verb in BORROWED:
    setattr(Borrowed, _verb, _make_forwarding_method(_verb))


def list_special_methods(kind: type) -> list[str]:
    """Return the names of a class's special methods, other than those that it has from `object`.
    One that the notebook itself defines is listed twice: as "__eq__" and as "own __eq__".
    """
    names = {
        name
        for base in kind.__mro__[:-1]
        for name, method in vars(base).items()
        if name.startswith("__") and method is not None
    }
    notebook_methods = (vars(base) for base in kind.__mro__ if base.__module__ == "__main__")
    names |= {f"own {name}" for methods in notebook_methods for name in names.intersection(methods)}
    return sorted(names)


def lines_of(error: BaseException) -> str:
    """Return the position of an error: the last three lines in cells."""
    lines = []
    trace = error.__traceback__
    while trace is not None:
        file = trace.tb_frame.f_code.co_filename
        if file.startswith("<") and file.endswith(">") and not file.startswith("<frozen "):
            lines.append(f"{file[1:-1]}, line {trace.tb_lineno}")
        trace = trace.tb_next
    return f" ({' → '.join(lines[-3:])})" if lines else ""


def _stringify_errors(arguments: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return the arguments of an error without other errors, which may contain this one."""
    return tuple(
        _format_error(argument) if isinstance(argument, BaseException) else argument
        for argument in arguments
    )


def _format_error(error: BaseException) -> str:
    try:
        return str(error)[:10_000]
    except Exception:  # a student's own class may have a faulty `__str__`
        return "?"
