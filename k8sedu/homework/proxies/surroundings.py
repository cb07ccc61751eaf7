"""What a test expects to share with the notebook: global names, patched modules, files, and the
seed of random numbers. Each exists on both sides, and only what the test means as an input goes in.

A *doubt* tells the grader that Jupyter might give another verdict.
"""

import builtins
import inspect
import io
import os
import random
import re
import sys
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, chdir, contextmanager, redirect_stderr, redirect_stdout, suppress
from pathlib import Path, PurePath
from types import ModuleType
from typing import Any
from warnings import catch_warnings, simplefilter

from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment.scopes import FILE, LiveTest
from k8sedu.homework.proxies import nose_tools
from k8sedu.homework.proxies.link import CHANGES, LARGE_CHANGED, TOO_LARGE, Link, Site, Stopped
from k8sedu.homework.proxies.proxies import is_proxy
from k8sedu.homework.sandbox.inside.copies import compute_checksum
from k8sedu.homework.sandbox.inside.shared_containers import containers_in, is_changeable
from k8sedu.homework.sandbox.inside.tagged_values import Writer

ABSENT: Any = object()
"""Stands for a name or an attribute that does not exist, because None is a valid value."""
RUNNABLE = re.compile(r".*\.(?:py[cdw]?|so|dll|dylib|pth|pkl|pickle|joblib|pt|sh)", re.IGNORECASE)
"""A student's file with such a name never leaves the sandbox, because loading it runs code."""
COMPARES = re.compile(r"assert|close|equal|approx|raises|^(?:eq_|ok_|check|earned)$")
"""Matches the names of tools that decide a test. A student's own version is never used."""
DATA_MAX = 100_000
"""A test uses its own copy of the instructor's data if that has more items."""
REPLACED = "uses your {!r}, although the student's notebook has another value for it"
PATCHED = (("builtins", "input"), ("builtins", "print"), ("builtins", "open"))


class _Fallback(dict[str, Any]):
    """The builtins of a test. A name that Python finds nowhere else is the student's."""

    link: Link
    undefined: frozenset[str] = frozenset()
    """The names that must not be fetched from the notebook, because they could decide the test."""

    def __missing__(self, name: str) -> Any:
        if name.startswith("__"):
            raise KeyError(name)
        if name in self.undefined:
            raise NameError(f"name {name!r} is not defined")
        return self.link.ask("name", name)


class _Globals(dict[str, Any]):
    """The names of the tests. `"f" in globals()` also finds those of the notebook.

    To look only at this side, call the base class: `dict.get(names, name)`.
    """

    link: Link

    def __contains__(self, name: object) -> bool:
        is_local = super().__contains__(name)
        return is_local or (not str(name).startswith("__") and name in self.link.ask("names"))

    def __missing__(self, name: str) -> Any:
        fallback = super().__getitem__("__builtins__")
        if name in fallback:
            raise KeyError(name)  # Python then looks in the builtins itself
        return fallback[name]

    def get(self, name: str, default: Any = None) -> Any:
        return self[name] if name in self else default


class _Main(ModuleType):
    """The module `__main__` of a test, for `mock.patch("__main__.f")`."""

    def __init__(self, around: Surroundings) -> None:
        super().__init__("__main__")
        vars(self)["_around"] = around

    def __getattr__(self, name: str) -> Any:
        try:
            return self._around.names[name]
        except KeyError, NameError:
            raise AttributeError(name) from None

    def __setattr__(self, name: str, value: Any) -> None:
        self._around.names[name] = value
        self._around.bind(name)

    def __delattr__(self, name: str) -> None:
        self._around.forget(name)

    def __dir__(self) -> list[str]:
        return list(self._around.names)


class Surroundings:
    """The names and files of the tests of one run, kept in step with the notebook's."""

    def __init__(self, link: Link, names: Mapping[str, Any], given: Iterable[str]) -> None:
        self.link = link
        self._given_files = frozenset(given)
        self._given_folders = {
            name: {folder.as_posix() for folder in PurePath(name).parents[:-1]}
            for name in self._given_files
        }
        """A file of the assignment → the subfolders that contain it."""
        self.names = _Globals(names)
        self._fallback = _Fallback(vars(builtins))
        self.names.link = self._fallback.link = link
        self._fallback.update(self._make_builtins())
        self.names.update(__name__="__main__", __builtins__=self._fallback)
        self._live: LiveTest | None = None
        self._bound: dict[str, Any] = {}
        """A name that the test shares with the notebook → its value when last synchronized."""
        self._patches: dict[tuple[str, str], tuple[Any, Any]] = {}
        """(module, name) → its original value, and the value that the notebook has."""
        self._files: dict[str, bytes | None] = {}
        """A file → its content when last synchronized, or None if it did not exist."""
        self._is_seeded = False
        """True if the test has set a random seed that the notebook has not received yet."""
        self._large_data: set[str] = set()
        """The running test's data that is too large to be kept in step."""
        self._checksums: dict[str, set[int]] = {}
        """Name of such data → its checksums before each test, which may change its copy."""
        link.before = self._send_changes
        link.after = self._fetch_files

    def _make_builtins(self) -> dict[str, Any]:
        def make_evaluator(mode: str) -> Any:  # the text may be the student's
            return lambda source, *scopes: self.link.ask("evaluate", source, mode, *scopes)

        def list_names(*value: Any) -> list[str]:
            return dir(*value) if value else sorted({*self.names, *self.link.ask("names")})

        return {
            "__import__": self._import_module,
            "__forget__": self.forget,
            "__seeded__": lambda: setattr(self, "_is_seeded", True),
            "eval": make_evaluator("eval"),
            "exec": make_evaluator("exec"),
            "dir": list_names,
            "display": lambda *_, **__: None,
        }

    def _import_module(self, name: str, *arguments: Any, **options: Any) -> Any:
        """Import a module. Plots, and modules that the notebook writes, are in the sandbox."""
        if self._live and name.partition(".")[0] in self._live.modules:
            # The arguments of `__import__` after the name are globals, locals and fromlist.
            from_list = arguments[2] if len(arguments) > 2 else options.get("fromlist")
            return self.link.ask("import", name, tuple(from_list or ()))
        if name.partition(".")[0] == "nose":
            sys.modules.update(nose_tools.modules())
        return builtins.__import__(name, *arguments, **options)

    def prepare(self, live: LiveTest) -> None:
        """Run the instructor's code between the last test and this one. A name that it cannot bind
        here is the student's.
        """
        self._live = live
        for name in live.hiding:
            self._fallback.pop(name, None)
        for step in live.steps:
            try:
                if step.code is not None:
                    exec(step.code, self.names)  # the instructor's own code
                    continue
            except Exception:
                if step.is_import:  # or a student could supply the test's assertions
                    self.names.update(dict.fromkeys(step.names, FailedImport(step.source)))
                    continue
            # The step has no code or has failed, so its names are fetched from the notebook.
            for name in step.names:
                self.names.pop(name, None)

    @contextmanager
    def keep_in_sync(self, live: LiveTest) -> Iterator[None]:
        """Keep both sides in step while a test runs, and afterwards undo its patches of modules."""
        self._bound = {name: dict.get(self.names, name, ABSENT) for name in live.shared}
        self._patches = {
            key: (_read_module_attribute(key), _read_module_attribute(key))
            for key in (*PATCHED, *live.patched)
        }
        self._files = dict.fromkeys(live.files) | self._files
        try:
            self._fetch_files()
            with self.override(
                dict(self._find_missing_imports(live)) | dict(self._fetch_notebook_data(live))
            ):
                yield
        finally:
            self._fallback.undefined = frozenset()
            for (module, name), (original, _) in self._patches.items():
                _set_module_attribute(module, name, original)
            self.link.forget()
            self._compare_large_data(live)
            self._bound = {}
            self._patches = {}

    @contextmanager
    def override(self, values: Mapping[str, Any]) -> Iterator[None]:
        """Give some of the test's names other values for a while. `ABSENT` removes a name."""
        originals = {name: self.names.pop(name) for name in values}
        self.names.update({name: value for name, value in values.items() if value is not ABSENT})
        try:
            yield
        finally:
            self.names.update(originals)

    def _find_missing_imports(self, live: LiveTest) -> Iterator[tuple[str, Any]]:
        """Yield each import of the solution that the student's notebook lacks, with `ABSENT`.

        The test then uses the student's own value, unless it is a module or a comparing tool.
        """
        for name in sorted((live.imported.keys() & self.names.keys()) - live.direct):
            is_defined = False
            with suppress(Exception):
                if self.link.ask("has_imported", name, live.imported[name]) is True:
                    continue
                is_defined = True
            if type(self.names[name]) is ModuleType or COMPARES.search(name):
                self._fallback.undefined |= {name}
                if is_defined:
                    reason = f"does not trust the student's own {name!r} in place of your import"
                    self.link.rules.doubts.add(site_of(live, reason))
            yield name, ABSENT

    def _fetch_notebook_data(self, live: LiveTest) -> Iterator[tuple[str, Any]]:
        """Yield the notebook's own objects for the instructor's containers, so that a test notices
        aliases of them and changes to them. Each counts as an argument of the whole cell.
        """
        site = site_of(live, CHANGES)
        if live.direct or self.link.isolates(site):
            return
        for name in sorted(live.data & self.names.keys()):
            local_value = self.names[name]
            if _describe_data(local_value) is ABSENT:
                # The test keeps its own copy. Large data is compared by checksum afterwards.
                if is_changeable(local_value) and _count_items(local_value) > DATA_MAX:
                    self.link.rules.doubts.add(site_of(live, TOO_LARGE))
                    with suppress(TypeError, RecursionError):  # a table's cells may be lists
                        checksum = compute_checksum(local_value)
                        self._checksums.setdefault(name, set()).add(checksum)
                        self._large_data.add(name)
                continue
            try:
                notebook_value = self.link.ask("name", name)
            except Exception:  # its cell may need a file that only the grader has
                continue
            description = _describe_data(notebook_value)
            is_same = description == _describe_data(local_value)
            with suppress(ValueError, TypeError):  # sets have another order; arrays have no `==`
                is_same = is_same or (
                    description is not ABSENT and (local_value == notebook_value) is True
                )
            is_alike = type(local_value) is type(notebook_value) and description is not ABSENT
            # A test that may use strings as paths or commands must not get them from a student.
            if is_alike and is_changeable(local_value) and not live.uses_system:
                self.link.watch(notebook_value, site)
                if not is_same:
                    self.link.rules.wanted.add(site)
                yield name, notebook_value
            elif not is_same:
                self.link.rules.doubts.add(site_of(live, REPLACED.format(name)))

    def _compare_large_data(self, live: LiveTest) -> None:
        """Note the large data that has another content in the notebook."""
        while self._large_data:
            name = self._large_data.pop()
            failure = self.link.failure
            with suppress(Exception, Stopped):  # the notebook may lack the name
                if self.link.ask("checksum", name) not in self._checksums[name]:
                    self.link.rules.doubts.add(site_of(live, LARGE_CHANGED.format(name)))
            self.link.failure = failure  # this request is not part of the test

    def lend(self, live: LiveTest, wanted: frozenset[str]) -> None:
        """Give the notebook what later cells need from a test's visible part."""
        for name, source in live.definitions:
            if name in wanted:
                self.link.reply("evaluate", (source, "exec"))
        for name in sorted(live.lent & wanted):
            if dict.__contains__(self.names, name):
                with suppress(Exception):  # not every value can be sent
                    self.link.reply("bind", (name, self.names[name]), by_value=True)

    def bind(self, name: str) -> None:
        """Give a name in the notebook the value that it has in the test."""
        value = self._bound[name] = self.names[name]
        self.link.reply("bind", (name, value))
        if self._live and name in self._live.owned:  # the notebook may change it again
            del self.names[name]
            self._bound[name] = ABSENT

    def forget(self, name: str) -> None:
        """Delete a name on both sides."""
        is_local = self.names.pop(name, ABSENT) is not ABSENT
        self._bound[name] = ABSENT
        try:
            self.link.ask("bind", name)  # without a value, this deletes the name
        except NameError:
            if not is_local:
                raise

    def _send_changes(self, arguments: tuple[Any, ...]) -> None:
        """Send the names, patches, seed and files that have changed since the last request."""
        for name, last_sent in list(self._bound.items()):
            value = dict.get(self.names, name, ABSENT)
            is_input = not hasattr(builtins, name) or value is None or callable(value)
            if value is not last_sent and value is not ABSENT and is_input:
                self.bind(name)
        for key, (original, last_sent) in self._patches.items():
            value = _read_module_attribute(key)
            if value is not last_sent:
                self._patches[key] = original, value
                if value is original:
                    self.link.reply("patch", (*key, "restored", None))
                elif value is ABSENT:
                    self.link.reply("patch", (*key, "deleted", None))
                else:
                    self.link.reply("patch", (*key, "replaced", value))
        if self._is_seeded:
            self._is_seeded = False
            numpy = sys.modules.get("numpy.random")
            self.link.reply("seed", (random.getstate(), numpy and numpy.get_state()))
        self._send_files(arguments)

    def _send_files(self, arguments: tuple[Any, ...]) -> None:
        """Send the test's files, if a call or the notebook names them or their folder."""
        lists = (argument for argument in arguments if type(argument) in (list, tuple))
        items = (item for items in lists for item in items[: companion_files.FILES_MAX])
        paths = {
            str(argument)
            for argument in (*arguments, *items)
            if type(argument) is str or issubclass(type(argument), PurePath)
        }
        folders = {path.removeprefix("./").rstrip("/") for path in paths}
        in_folders = {name for name, parents in self._given_folders.items() if parents & folders}
        file_names = in_folders.union(filter(_is_file_name, paths))
        for name in sorted(file_names.union(self._live.inputs if self._live else ())):
            content = _read_file(name)
            if content != self._files.setdefault(name, None):
                self._files[name] = content
                self.link.reply("write", (name, content))

    def _fetch_files(self) -> None:
        """Copy the files that the student's code has written, if the test names them."""
        names = sorted(name for name in self._files.keys() - self._given_files)
        names = [name for name in names if not RUNNABLE.fullmatch(name)]
        if not names or not self._live or self._live.loads_code:
            return
        changed = self.link.ask("read", names)
        if type(changed) is not dict:
            return
        for name in names:
            content = changed.get(name, ABSENT)
            # A file that only the test has written may contain the expected result.
            may_overwrite = content is not ABSENT and _read_file(name) == self._files[name]
            if may_overwrite and (content is None or type(content) is bytes):
                self._files[name] = content
                Path(name).unlink(missing_ok=True)
                companion_files.write({} if content is None else {name: content}, Path())


class FailedImport:
    """Stands for something that the grader could not import. Any use of it fails the test."""

    def __init__(self, source: str) -> None:
        vars(self)["_source"] = source

    def __getattr__(self, _: str) -> Any:
        return self()

    def __call__(self, *_: Any, **__: Any) -> Any:
        """Fail with the import that is missing."""
        raise ImportError(f"{vars(self)['_source']!r} fails in the grader")


def site_of(live: LiveTest, operation: str) -> Site:
    """Return an operation with a whole test cell as its place."""
    return Site(((live.whole.co_filename, 1),), operation)


def _describe_data(value: Any) -> Any:
    """Return a description to compare; `ABSENT` if the value is large, or not only data."""
    if is_proxy(value) or _count_items(value) > DATA_MAX:
        return ABSENT

    def refuse(_: Any) -> list[Any]:
        raise TypeError

    try:
        return Writer(refuse).tagged(value)
    except TypeError:
        return ABSENT


def _count_items(value: Any) -> int:
    return sum(
        container.size if hasattr(container, "size") else len(container)
        for container in containers_in([value])
    )


def _is_file_name(text: str) -> bool:
    return len(text) < 200 and FILE.fullmatch(text) is not None


def _read_file(name: str) -> bytes | None:
    """Return a file's content. The test may have replaced `open`."""
    if not Path(name).is_file():
        return None
    with io.FileIO(name) as file:
        return file.readall()


def _read_module_attribute(key: tuple[str, str]) -> Any:
    module, name = key
    if module not in sys.modules:
        with suppress(ImportError):
            __import__(module)
    return getattr(sys.modules.get(module), "__dict__", {}).get(name, ABSENT)


def _set_module_attribute(module: str, name: str, value: Any) -> None:
    names = getattr(sys.modules.get(module), "__dict__", {})
    if value is ABSENT:
        names.pop(name, None)
    else:
        names[name] = value


class _NullWriter(io.TextIOBase):
    """Drops what tests print."""

    def write(self, text: str) -> int:
        return len(text)


@contextmanager
def isolate_tests(files: Mapping[str, bytes]) -> Iterator[str]:
    """Give the tests of one run a folder of their own, and yield the folder.
    Nothing of them remains for the next student.
    """
    path = [*sys.path]
    modules = {*sys.modules}
    variables = dict(os.environ)
    with ExitStack() as stack:
        temporary = tempfile.TemporaryDirectory(prefix="k8sedu-", ignore_cleanup_errors=True)
        folder = stack.enter_context(temporary)
        companion_files.write(files, Path(folder))
        for manager in (
            chdir(folder),
            redirect_stdout(_NullWriter()),
            redirect_stderr(_NullWriter()),
        ):
            stack.enter_context(manager)
        stack.enter_context(catch_warnings())
        simplefilter("ignore")
        sys.path.insert(0, folder)
        os.environ["NBGRADER_EXECUTION"] = "autograde"
        try:
            yield folder
        finally:
            sys.path[:] = path
            for name in os.environ.keys() - variables.keys():
                del os.environ[name]
            os.environ.update(variables)
            for name in sorted({*sys.modules} - modules):
                file = getattr(sys.modules[name], "__dict__", {}).get("__file__") or ""
                if file.startswith(folder) or name in nose_tools.NAMES:
                    del sys.modules[name]


@contextmanager
def as_notebook(around: Surroundings) -> Iterator[None]:
    """Let `__main__` and `inspect` refer to the student's notebook."""
    main = sys.modules["__main__"]
    read_local_source = inspect.getsourcelines

    def read_source(value: Any) -> tuple[list[str], int]:
        if not is_proxy(value):
            return read_local_source(value)
        # Python would open the file that the student's object names.
        return str(around.link.ask("source", value)).splitlines(keepends=True), 1

    sys.modules["__main__"] = _Main(around)
    inspect.getsourcelines = read_source  # type: ignore[assignment]  # the same signature
    try:
        yield
    finally:
        sys.modules["__main__"] = main
        inspect.getsourcelines = read_local_source
