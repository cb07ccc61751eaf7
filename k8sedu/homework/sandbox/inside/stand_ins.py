"""Replacements for parts of the standard library that need something that the sandbox lacks.

- Each thread reserves 8 MB for its stack, so about a hundred would use up the memory limit. When
  there are many, further ones get smaller stacks.
- `multiprocessing.Manager` listens on a socket. Here it uses named pipes in the scratch folder.
- Locks and shared values are files in /dev/shm. Here they are in memory or in the scratch folder.
- With Landlock, /tmp belongs to the machine. Paths in it lead to the scratch folder instead.

A module is changed when it is imported. None of this protects anything. Each Python that a job
starts runs this file, too, so it imports nothing of k8sedu.

Left out: programs other than Python that choose a path in /tmp by themselves and ignore TMPDIR.
"""

import builtins
import io
import os
import re
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from typing import Any

FEW_THREADS = 16
SMALL_STACK_BYTES = 384 * 1024
NAME_BYTES = 16
TEMPORARY = r"(?<![\w./-])(?:/tmp|/dev/shm)(?![\w.-])([^\s'\"]*)"
WITH_PATHS = {
    "open": 1, "stat": 1, "lstat": 1, "access": 1, "mkdir": 1, "rmdir": 1, "remove": 1, "unlink": 1,
    "listdir": 1, "scandir": 1, "chdir": 1, "chmod": 1, "utime": 1, "mkfifo": 1, "listxattr": 1,
    "rename": 2, "replace": 2, "link": 2, "symlink": 2,
}  # fmt: skip
"""Functions of `os` → the number of their arguments that are paths."""


class _ImportPatcher:
    """A finder for `sys.meta_path` that changes modules directly after their import."""

    def __init__(self) -> None:
        self._waiting: dict[str, Callable[[Any], None]] = {}

    def add(self, name: str, change: Callable[[Any], None]) -> None:
        """Change a module now, or when it is imported."""
        if name in sys.modules:
            change(sys.modules[name])
            return
        self._waiting[name] = change
        if self not in sys.meta_path:
            sys.meta_path.insert(0, self)

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        """Return the usual way to load a module, with the change as its last step."""
        spec: Any = PathFinder.find_spec(name, path, target) if name in self._waiting else None
        if spec is not None and spec.origin.startswith(os.__file__.removesuffix("os.py")):
            load = spec.loader.exec_module

            def load_and_change(module: Any) -> None:
                load(module)
                self._waiting[name](module)

            spec.loader.exec_module = load_and_change
        return spec  # type: ignore[no-any-return]  # the loader's method is replaced


_patcher = _ImportPatcher()
_semaphores: list[Any] = []
"""The locks with their memory. The C library must never close one, because it did not open it."""


def allow_many_threads() -> None:
    """Let a thousand threads fit into the memory limit."""
    _patcher.add("threading", _use_small_stacks)


def install() -> None:
    """Replace everything that a sandbox on Linux lacks."""
    allow_many_threads()
    _patcher.add("multiprocessing.context", _always_fork)
    _patcher.add("multiprocessing.connection", _use_named_pipes)
    _patcher.add("multiprocessing.synchronize", _use_unnamed_locks)
    _patcher.add("multiprocessing.heap", lambda heap: heap.Arena._dir_candidates.clear())
    _patcher.add("multiprocessing.shared_memory", _use_files_for_shared_memory)


def _use_small_stacks(threading: Any) -> None:
    start = threading.Thread.start

    @wraps(start)
    def start_small(thread: Any) -> None:
        if threading.active_count() == FEW_THREADS:
            previous_bytes = threading.stack_size(SMALL_STACK_BYTES)
            # A size that the notebook has chosen is restored; the default is 0.
            threading.stack_size(previous_bytes or SMALL_STACK_BYTES)
        start(thread)

    threading.Thread.start = start_small


def _always_fork(context: Any) -> None:
    """The other start methods need sockets, or locks with names."""
    fork = context._concrete_contexts["fork"]
    context._concrete_contexts.update(spawn=fork, forkserver=fork)
    context._default_context._default_context = fork


def _use_unnamed_locks(synchronize: Any) -> None:
    lock_class = synchronize._multiprocessing.SemLock
    ctypes = import_module("ctypes")

    def create_lock(kind: int, value: int, max_value: int, *_: Any) -> Any:
        memory = import_module("mmap").mmap(-1, 64)
        address = ctypes.addressof(ctypes.c_char.from_buffer(memory))
        ctypes.CDLL(None).sem_init(ctypes.c_void_p(address), 1, value)
        semaphore = lock_class._rebuild(address, kind, max_value, None)
        _semaphores.append((semaphore, memory))
        return semaphore

    synchronize._multiprocessing = type(sys)("_multiprocessing")
    synchronize._multiprocessing.SemLock = create_lock


def _use_files_for_shared_memory(shared_memory: Any) -> None:
    posix_shm = shared_memory._posixshmem
    posix_shm.shm_open = lambda name, flags, mode=0o777: os.open(
        _make_scratch_path(name), flags, mode
    )
    posix_shm.shm_unlink = lambda name: os.unlink(_make_scratch_path(name))  # noqa: PTH108  # pathlib would slow down each fork


def _make_scratch_path(name: Any) -> str:
    """Return a path in the scratch folder for the address of a socket or of shared memory."""
    file_name = re.sub(r"\W", "-", name if isinstance(name, str) else f"port {name[1]}")
    return f"{import_module('tempfile').gettempdir()}/.{file_name[-100:]}"


def _use_named_pipes(connection: Any) -> None:
    class Duplex(connection.Connection):  # type: ignore[misc]  # the module is imported late
        """A connection that reads from one pipe and writes to another."""

        def __init__(self, incoming: int, outgoing: int) -> None:
            super().__init__(incoming)
            self._outgoing = connection.Connection(outgoing)

        def _send(self, data: bytes) -> None:
            self._outgoing._send(data)

        def _close(self) -> None:
            self._outgoing.close()
            super()._close()

    connection.SocketListener = lambda address, *_: _Listener(address, Duplex)
    connection.SocketClient = lambda address: Duplex(*_connect_client(_make_scratch_path(address)))


class _Listener:
    """A named pipe to which each client writes the name of its own two pipes."""

    def __init__(self, address: Any, connection: Callable[[int, int], Any]) -> None:
        self._address = address
        self._last_accepted = None
        self._connection = connection
        self._path = _make_scratch_path(address)
        os.mkfifo(self._path)
        self._descriptor = os.open(self._path, os.O_RDWR)

    def accept(self) -> Any:
        """Wait for a client, and return the connection to it."""
        path = f"{self._path}.{os.read(self._descriptor, NAME_BYTES).decode()}"
        incoming = os.open(f"{path}.up", os.O_RDONLY)
        return self._connection(incoming, os.open(f"{path}.down", os.O_WRONLY))

    def close(self) -> None:
        """Stop listening."""
        os.close(self._descriptor)
        with suppress(FileNotFoundError):
            os.unlink(self._path)  # noqa: PTH108  # as above


def _connect_client(listener: str) -> tuple[int, int]:
    """Return a client's descriptors for reading and for writing."""
    try:
        listener_pipe = os.open(listener, os.O_WRONLY | os.O_NONBLOCK)
    except OSError:
        raise ConnectionRefusedError("nothing listens at this address") from None
    name = os.urandom(NAME_BYTES // 2).hex()
    to_server = f"{listener}.{name}.up"
    to_client = f"{listener}.{name}.down"
    for path in (to_server, to_client):
        os.mkfifo(path)
    os.write(listener_pipe, name.encode())
    os.close(listener_pipe)
    outgoing = os.open(to_server, os.O_WRONLY)
    incoming = os.open(to_client, os.O_RDONLY)
    for path in (to_server, to_client):
        os.unlink(path)  # noqa: PTH108  # as above
    return incoming, outgoing


def redirect(job: bytes, folder: str, kept: Sequence[str]) -> None:
    """Let paths in /tmp and /dev/shm lead to a folder, except those below it or below the `kept`
    ones. This happens only if the job or a module beside it may have such a path.
    """
    if not any(word in job for word in (b"/tmp", b"/dev/shm", b'.py": ')):
        return

    def redirect_match(match: re.Match[str]) -> str:
        return match[0] if match[0].startswith((folder, *kept)) else folder + match[1]

    def redirect_paths(text: Any) -> Any:
        if isinstance(text, list | tuple):
            return list(map(redirect_paths, text))
        plain = os.fspath(text) if isinstance(text, os.PathLike) else text
        redirected = re.sub(TEMPORARY, redirect_match, plain) if isinstance(plain, str) else plain
        return text if redirected == plain else redirected

    builtins.open = io.open = _wrap_with_conversion(io.open, redirect_paths, 1)
    for name, count in (WITH_PATHS | {"system": 1}).items():
        original = getattr(os, name)
        setattr(os, name, _wrap_with_conversion(original, redirect_paths, count))
        for group in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks):
            if original in group:
                group.add(getattr(os, name))

    def patch_function(owner: Any, name: str, count: int) -> None:
        setattr(owner, name, _wrap_with_conversion(getattr(owner, name), redirect_paths, count))

    _patcher.add("sqlite3", lambda sqlite3: patch_function(sqlite3, "connect", 1))
    _patcher.add("subprocess", lambda subprocess: patch_function(subprocess.Popen, "__init__", 2))
    if shells := sys.modules.get("IPython.core.interactiveshell"):
        run = shells.InteractiveShell.run_cell_magic
        shells.InteractiveShell.run_cell_magic = lambda shell, magic, line, cell: run(
            shell, magic, line, redirect_paths(cell) if magic in ("bash", "sh", "script") else cell
        )


def _wrap_with_conversion(function: Any, convert: Callable[[Any], Any], count: int) -> Any:
    """Return a function that converts its first arguments."""

    @wraps(function)
    def wrapper(*arguments: Any, **options: Any) -> Any:
        return function(*map(convert, arguments[:count]), *arguments[count:], **options)

    return wrapper
