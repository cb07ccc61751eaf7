"""What a notebook finds in Jupyter besides plain Python: files beside it, `await` outside
functions, and a future statement that applies to all later cells.

Random numbers are an exception: here, they are the same in each run, so that grading again gives
the same marks. A student's own `random.seed(42)` counts.

Source: IPython's `interactiveshell`, which runs cells in an event loop.
Left out: tasks that continue between cells. They continue when the next cell awaits something.
"""

import ast
import builtins
import io
import os
import sys
import types
from binascii import a2b_base64
from collections.abc import Callable, Iterable, Mapping, Sequence
from importlib import import_module
from typing import Any

CO_COROUTINE = 0x80
CO_FUTURE_ANNOTATIONS = 0x1000000
"""Flags of compiled code, as in `inspect` and `__future__`."""

SEED = 0
NEED_LOOP = frozenset({"create_task", "ensure_future", "get_running_loop"})
"""Functions that work only while an event loop is running, as it always is in Jupyter."""

_flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT
_loop: Any = None


def prepare(
    files: Mapping[str, str], imports: Sequence[str], *, starts_programs: bool = False
) -> None:
    """Write the files beside the notebook into the current folder (their contents are in base64),
    and prepare the modules that the notebook imports.
    """
    for name, content in files.items():
        if "/" in name:
            os.makedirs(name.rpartition("/")[0], exist_ok=True)  # noqa: PTH103  # pathlib is slow to import
        with open(name, "wb") as file:  # noqa: PTH123  # as above
            file.write(a2b_base64(content))
    if files:
        _find_by_name(files)
    if "random" in imports or "numpy.random" in imports:
        random = import_module("random")
        random.seed(SEED)
    if "numpy.random" in imports:
        numpy = import_module("numpy.random")
        numpy.seed(SEED)
        numpy.bit_generator.randbits = random.Random(SEED).getrandbits  # for default_rng()
    if "google.colab" in imports:
        _add_colab(files)
    if starts_programs:
        _prepare_for_programs()
    else:
        _replace_processes_with_threads(imports)


class Judges:
    """Replaces the judges, with which students try out answers at home. Each of its functions
    returns a result that can only be printed.
    """

    def __getattr__(self, _: str) -> Callable[..., _Result]:
        return lambda *_, **__: _Result()


class _Result:
    """The result of a judge. A statement that calculates with it fails like one that needs a
    missing module, so the rest of its cell still runs.
    """

    def __repr__(self) -> str:
        return "None"

    def __bool__(self) -> bool:
        return False

    def _raise_unavailable(self, *_: Any) -> Any:
        raise ImportError("the functions of judge have no results when a notebook is graded")

    __getattr__ = __getitem__ = __iter__ = __len__ = __call__ = __round__ = __float__ = (
        _raise_unavailable
    )
    __lt__ = __le__ = __gt__ = __ge__ = __add__ = __radd__ = __sub__ = __rsub__ = _raise_unavailable


def _prepare_for_programs() -> None:
    """Prepare what other programs inherit. Python finds the same packages, and pip does not wait
    for the network. What they print is dropped, because too much of it would stop the notebook.
    """
    path = os.pathsep.join(filter(None, sys.path))
    os.environ.update(PYTHONPATH=path, PIP_NO_INDEX="1", SHELL="/bin/bash", LANG="C.UTF-8")
    devnull = os.open(os.devnull, os.O_WRONLY)
    for stream in (1, 2):
        os.dup2(devnull, stream)


def _replace_processes_with_threads(imports: Sequence[str]) -> None:
    """Let pools and processes run as threads, for a job that may not start processes."""
    if "multiprocessing" in imports:
        thread = import_module("threading").Thread
        module = import_module("multiprocessing")
        threaded = import_module("multiprocessing.dummy")
        if "fork" in module.get_all_start_methods():
            # With the default of Python 3.14, even a lock starts a process that tracks it.
            module.set_start_method("fork", force=True)
        vars(module).update(
            Pool=import_module("multiprocessing.pool").ThreadPool,
            Process=thread,
            Pipe=threaded.Pipe,
            Manager=lambda: _Manager(**vars(threaded)),
            get_context=lambda *_: module,
            set_start_method=lambda *_, **__: None,
        )
    if "concurrent.futures" in imports:
        futures = import_module("concurrent.futures")
        vars(futures).update(ProcessPoolExecutor=futures.ThreadPoolExecutor)


class _Manager(types.SimpleNamespace):
    """Replaces `multiprocessing.Manager`. Threads share ordinary lists and dicts."""

    def __enter__(self) -> _Manager:
        return self

    def __exit__(self, *_: object) -> None:
        pass


def _add_colab(files: Iterable[str]) -> None:
    """Add the module with which notebooks in Google Colab read files. An upload returns all files
    beside the notebook.
    """

    def upload() -> dict[str, bytes]:
        return {name.rpartition("/")[2]: _read_bytes(name) for name in files}

    def do_nothing(*_: Any, **__: Any) -> None:
        pass

    try:
        google = import_module("google")
    except ImportError:
        google = sys.modules["google"] = types.ModuleType("google")
    colab: Any = types.ModuleType("google.colab")
    colab.files = types.SimpleNamespace(upload=upload, download=do_nothing)
    colab.drive = types.SimpleNamespace(mount=do_nothing, flush_and_unmount=do_nothing)
    sys.modules["google.colab"] = colab
    google.colab = colab  # type: ignore[attr-defined]  # as an import does


def _read_bytes(name: str) -> bytes:
    with open(name, "rb") as file:  # noqa: PTH123  # pathlib is slow to import
        return file.read()


def _find_by_name(files: Iterable[str]) -> None:
    """Let `open` find these files even if the code constructs the path that they had on the
    student's computer.
    """
    folder = os.getcwd()  # noqa: PTH109  # as above
    path_by_name = {name.rpartition("/")[2].casefold(): f"{folder}/{name}" for name in files}
    real_exists = os.path.exists
    real_open = io.open

    def to_local_path(path: Any) -> Any:
        if not isinstance(path, str | os.PathLike) or real_exists(path):
            return path
        name = str(os.fspath(path)).replace("\\", "/").rpartition("/")[2]
        return path_by_name.get(name.casefold(), path)

    def open_by_name(file: Any, mode: str = "r", *arguments: Any, **options: Any) -> Any:
        return real_open(to_local_path(file) if "r" in mode else file, mode, *arguments, **options)

    builtins.open = io.open = open_by_name
    os.path.exists = lambda path: real_exists(to_local_path(path))


def find_new_modules() -> None:
    """Let `import` find a module that a cell has just written."""
    finder: Any = sys.path_importer_cache.get(os.getcwd())  # noqa: PTH109  # as above
    if finder is not None:
        finder.invalidate_caches()


def compiled(source: str | ast.Module, name: str) -> types.CodeType:
    """Compile a cell. `from __future__ import annotations` applies to all later cells, too."""
    global _flags
    code: types.CodeType = compile(source, name, "exec", flags=_flags, dont_inherit=True)
    _flags |= code.co_flags & CO_FUTURE_ANNOTATIONS
    return code


def run(code: types.CodeType, names: dict[str, Any]) -> None:
    """Run a cell, in an event loop if it awaits something or creates a task."""
    if code.co_flags & CO_COROUTINE or not NEED_LOOP.isdisjoint(code.co_names):
        wait(_run_in_loop(code, names))
    else:
        exec(code, names)  # running this code is the purpose of the sandbox


async def _run_in_loop(code: types.CodeType, names: dict[str, Any]) -> None:
    result = eval(code, names)  # as above
    if code.co_flags & CO_COROUTINE:
        await result


def wait(awaitable: Any) -> Any:
    """Return the result of a coroutine or a task."""
    global _loop
    asyncio = import_module("asyncio")
    if _loop is None or _loop.is_closed():
        _loop = asyncio.new_event_loop()
        asyncio.set_event_loop(_loop)
    task = asyncio.ensure_future(awaitable, loop=_loop)
    try:
        return _loop.run_until_complete(task)
    finally:
        task.cancel()
