"""What differs between Linux, macOS and Windows, in one place.

| subject | the difference |
|---|---|
| Ctrl-C | on Windows, it does not interrupt a wait for a lock, a queue or a process |
| typed lines | on Windows, `select` accepts only sockets, and lines end with CR LF |
| redirected output | on Windows, it uses a code page |
| shell | `cmd.exe` does not know single quotes |
| files | Windows cannot flush a folder, and does not replace an open file |
| ports | on Windows, `SO_REUSEADDR` lets a second server listen on a port that is in use |
| processes | Windows has no process groups, and conda's Python has no `os.memfd_create` |

Where possible, a function does the same on every system, so that tests on one system cover the
others. Otherwise, it checks for the feature, not for the name of the system.

Source: Python documentation, "select", "signal", "msvcrt", "os"; CPython issue 80116; Microsoft,
"Using SO_REUSEADDR and SO_EXCLUSIVEADDRUSE".
Left out: access control lists on Windows, where a user's own folders are private by default;
`F_FULLFSYNC` on macOS, which also empties the disk's own cache.
"""

import codecs
import errno
import io
import locale
import os
import queue
import signal
import stat
import sys
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from importlib import import_module
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any, BinaryIO

if TYPE_CHECKING:
    import socket
    import subprocess

MAX_WAIT_S = 0.2
"""Maximum duration of a single wait in the main thread. Python may handle Ctrl-C only at the end of
a wait, and on Windows it always does.
"""
BINARY: int = getattr(os, "O_BINARY", 0)
"""The flag for `os.open` without which Windows translates line ends."""
OWNER_ONLY_FILE = 0o600
OWNER_ONLY_FOLDER = 0o700
REPLACE_PAUSES_S = (0.01, 0.05, 0.2, 0.5)
"""Pauses between the attempts to replace a file that another program has open."""

_UNSUPPORTED = {errno.EINVAL, errno.ENOSYS, errno.ENOTSUP, errno.EOPNOTSUPP, errno.ENOLCK}
"""Errors of network drives and of folders that are shared with a virtual machine."""


def _import_if_available(name: str) -> Any:
    """Return a module of the standard library, or None if this system does not have it."""
    try:
        return import_module(name)
    except ImportError:
        return None


def is_windows() -> bool:
    """Return whether this is Windows."""
    return sys.platform == "win32"


def system_family() -> str:
    """Return "windows", "macos", "ubuntu", "debian", "fedora" or "arch", or "" for other systems.
    A derived distribution counts as its parent: Linux Mint as Ubuntu, Rocky Linux as Fedora.
    """
    import platform

    if is_windows():
        return "windows"
    if sys.platform == "darwin":
        return "macos"
    try:
        release = platform.freedesktop_os_release()
    except OSError:
        return ""
    names = (release.get("ID", ""), *release.get("ID_LIKE", "").split())
    return next((name for name in names if name in {"ubuntu", "debian", "fedora", "arch"}), "")


def is_linux() -> bool:
    """Return whether this is Linux."""
    return sys.platform == "linux"


def is_root() -> bool:
    """Return whether this process runs as root. Windows has no such user."""
    return hasattr(os, "geteuid") and os.geteuid() == 0


# -- Ctrl-C ----------------------------------------------------------------------------------------


def on_stop(handler: Callable[..., object]) -> None:
    """Call the handler on Ctrl-C, on SIGTERM, and on the Ctrl-Break of Windows."""
    for number in _stop_signals():
        signal.signal(number, handler)


@contextmanager
def stop_handler(handler: Callable[..., object]) -> Iterator[None]:
    """Do what `on_stop` does, but only within the block."""
    previous_handlers = {number: signal.getsignal(number) for number in _stop_signals()}
    on_stop(handler)
    try:
        yield
    finally:
        for number, previous in previous_handlers.items():
            signal.signal(number, previous)


def _stop_signals() -> list[int]:
    names = ("SIGINT", "SIGTERM", "SIGBREAK")
    return [getattr(signal, name) for name in names if hasattr(signal, name)]


def block_ctrl_c(*, is_blocked: bool) -> bool:
    """Block or unblock Ctrl-C for this thread and for the processes that it starts. Return whether
    Ctrl-C was blocked before. Windows cannot block signals.
    """
    if not hasattr(signal, "pthread_sigmask"):
        return False
    how = signal.SIG_BLOCK if is_blocked else signal.SIG_UNBLOCK
    return signal.SIGINT in signal.pthread_sigmask(how, {signal.SIGINT})


class StopEvent(threading.Event):
    """An event that a signal handler may set while the main thread waits for it.

    It uses no lock: on Windows, the handler would not run during a wait for a lock, and on any
    system, the handler could interrupt the thread that holds the lock.

    >>> over = StopEvent()
    >>> over.wait(0.01), over.set(), over.wait()
    (False, None, True)
    """

    _is_set = False

    def is_set(self) -> bool:
        """Return whether the event is set."""
        return self._is_set

    def set(self) -> None:
        """Set the event."""
        self._is_set = True

    def clear(self) -> None:
        """Reset the event."""
        self._is_set = False

    def wait(self, timeout: float | None = None) -> bool:
        """Wait until the event is set or the time is up. Return whether the event is set."""
        deadline_s = time.monotonic() + (float("inf") if timeout is None else timeout)
        while not self._is_set and (remaining_s := deadline_s - time.monotonic()) > 0:
            time.sleep(min(remaining_s, MAX_WAIT_S))
        return self._is_set


# -- terminal --------------------------------------------------------------------------------------


def input_lines(over: threading.Event) -> Iterator[str]:
    """Yield the lines of the standard input until `over` is set, even if the input ends earlier.
    Only the main thread may call this function.
    """
    if hasattr(signal, "SIGTTIN"):  # a terminal stops a background process that reads from it
        signal.signal(signal.SIGTTIN, signal.SIG_IGN)
    lines: queue.Queue[str] = queue.Queue(maxsize=1)

    def read() -> None:
        for line in piped_lines():
            lines.put(line)

    threading.Thread(target=read, name="standard input", daemon=True).start()
    while not over.is_set():
        try:
            line = lines.get(timeout=MAX_WAIT_S)
        except queue.Empty:
            continue
        yield line


def piped_lines() -> Iterator[str]:
    """Yield the lines of the standard input until it ends. A daemon thread may wait for them."""
    return _decode_lines(_read_input_chunks())


def _read_input_chunks() -> Iterator[bytes]:
    """Yield the bytes of the standard input as they arrive."""
    stream = getattr(sys.stdin, "buffer", None)
    # Python aborts at exit if a thread still waits in a buffered stream and holds its lock.
    stream = getattr(stream, "raw", stream)
    while stream is not None:
        try:
            _await_pipe(stream)
            chunk = stream.read(4096)
        except (OSError, ValueError) as error:
            if getattr(error, "errno", None) != errno.EIO:
                return
            chunk = None  # a background job can read again after `fg`
        if chunk is None:
            time.sleep(MAX_WAIT_S)
        elif chunk:
            yield chunk
        else:
            return


def _await_pipe(stream: IO[bytes]) -> None:
    """On Windows, wait until a pipe has bytes. A pending read would block all other uses of the
    pipe, and some libraries inspect the standard input when they are loaded.
    """
    winapi = _import_if_available("_winapi") if is_windows() else None
    if winapi is None:
        return
    with suppress(OSError):  # not a pipe, or the pipe has ended
        handle = _import_if_available("msvcrt").get_osfhandle(stream.fileno())
        while not winapi.PeekNamedPipe(handle)[0]:
            time.sleep(MAX_WAIT_S)


def _decode_lines(chunks: Iterator[bytes]) -> Iterator[str]:
    r"""Yield the lines in these bytes. PowerShell may send a byte order mark, or UTF-16.

    >>> list(_decode_lines(iter([b"\xef\xbb\xbfget no", b"des\r\nquit"])))
    ['get nodes', 'quit']
    """
    decoder = None
    unfinished = ""
    for chunk in chunks:
        if decoder is None and chunk.startswith(codecs.BOM_UTF16_LE):
            decoder = codecs.getincrementaldecoder("utf-16")("replace")
        elif decoder is None:
            decoder = codecs.getincrementaldecoder("utf-8-sig")("surrogateescape")
        *complete, unfinished = (unfinished + decoder.decode(chunk)).split("\n")
        yield from map(_clean_line, complete)
    if unfinished:
        yield _clean_line(unfinished)


def _clean_line(line: str) -> str:
    """Return a line without its CR. A line that is not UTF-8 is in the system's code page."""
    data = line.removesuffix("\r").encode(errors="surrogateescape")
    try:
        return data.decode()
    except UnicodeDecodeError:
        return data.decode(locale.getencoding(), errors="replace")


def prepare_streams(environment: Mapping[str, str]) -> None:
    """Make the standard streams accept every character.

    Output that is redirected to a file becomes UTF-8, like all files that k8sedu writes. A pipe
    keeps its code page, which the program at the other end expects, and gets escapes for the
    characters that the code page lacks.
    """
    for stream in (sys.stdout, sys.stderr):
        if not isinstance(stream, io.TextIOWrapper):
            continue
        is_redirected = _is_file(stream) and not environment.get("PYTHONIOENCODING")
        encoding = "utf-8" if is_redirected else stream.encoding
        # On Windows, every stream has "surrogateescape", which is as strict about other characters.
        lacks_characters = codecs.lookup(encoding).name != "utf-8"
        may_fail = stream.errors == "strict" or (
            stream.errors == "surrogateescape" and lacks_characters
        )
        errors = "backslashreplace" if may_fail else stream.errors
        stream.reconfigure(encoding=encoding, errors=errors)


def _is_file(stream: IO[str]) -> bool:
    try:
        return stat.S_ISREG(os.fstat(stream.fileno()).st_mode)
    except OSError, ValueError:
        return False


# -- files -----------------------------------------------------------------------------------------


def data_folder(environment: Mapping[str, str]) -> Path:
    """Return the folder in which applications store a user's data. Unlike platformdirs, a Mac
    ignores `XDG_DATA_HOME`, or the user's existing files would no longer be found.
    """
    if is_windows():
        return Path(environment.get("LOCALAPPDATA") or Path.home())
    if sys.platform == "darwin":
        return Path.home() / "Library" / "Application Support"
    return Path(environment.get("XDG_DATA_HOME") or Path.home() / ".local" / "share")


def cache_folder(environment: Mapping[str, str]) -> Path:
    """Return the folder in which applications store what they can download or build again."""
    if configured := environment.get("XDG_CACHE_HOME"):
        return Path(configured)
    if is_windows():
        return data_folder(environment)
    return Path.home() / ("Library/Caches" if sys.platform == "darwin" else ".cache")


def make_private_folder(folder: Path) -> None:
    """Create a folder and its missing parents, accessible only to their owner. Folders that
    already exist keep their permissions.
    """
    missing = [path for path in (folder, *folder.parents) if not path.exists()]
    for path in reversed(missing):
        path.mkdir(mode=OWNER_ONLY_FOLDER, exist_ok=True)
    folder.mkdir(exist_ok=True)  # raises an error if a file has this name


def open_private(path: Path, *, append: bool = False) -> BinaryIO:
    """Open a file for writing. A new file is readable only by its owner from the start."""

    def opener(name: str, flags: int) -> int:
        return os.open(name, flags | BINARY, OWNER_ONLY_FILE)

    return open(path, "ab" if append else "wb", opener=opener)


def restrict_to_owner(path: Path) -> None:
    """Keep other users out of a file, or out of a folder and the files directly in it."""
    files = [child for child in path.iterdir() if child.is_file()] if path.is_dir() else []
    for target in (path, *files):
        with suppress(OSError):  # a USB stick has no permissions
            target.chmod(stat.S_IMODE(target.stat().st_mode) & stat.S_IRWXU)


def sync_folder(folder: Path) -> None:
    """Flush the file names in a folder, without which a renamed file could be lost."""
    try:
        descriptor = os.open(folder, os.O_RDONLY)
    except PermissionError:  # Windows cannot open a folder; NTFS journals a rename by itself
        return
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno not in {*_UNSUPPORTED, errno.EBADF}:
            raise
    finally:
        os.close(descriptor)


def lock_file(path: Path) -> ExitStack:
    """Lock a file until the result is closed or the process ends. A file system without locks
    gives no protection.

    Raises:
        TimeoutError: the file is already locked.
    """
    from filelock import FileLock

    held = ExitStack()
    # Without `preserve_lock_file`, a marker file could replace the lock, and outlive a crash.
    lock = FileLock(path, 0, OWNER_ONLY_FILE, thread_local=False, preserve_lock_file=True)
    try:
        held.enter_context(lock)
    except OSError as error:
        if error.errno not in _UNSUPPORTED:
            raise
    return held


def replace_file(source: Path, target: Path) -> None:
    """Rename a closed file, atomically replacing the target.

    Windows refuses while any program has one of the two files open. Virus scanners open every new
    file for a moment, so this function tries several times.
    """
    for pause_s in REPLACE_PAUSES_S:
        try:
            source.replace(target)
        except PermissionError:
            time.sleep(pause_s)
        else:
            return
    source.replace(target)


def is_held_open(path: Path) -> bool:
    """Return whether a file cannot be replaced, because a program on Windows has it open."""
    if not is_windows():
        return False
    try:
        replace_file(path, path)
    except PermissionError:
        return True
    return False


def try_remove(path: Path) -> bool:
    """Delete a file. Return False if it must stay for now, because Windows does not delete a file
    that any program has open.
    """
    try:
        path.unlink(missing_ok=True)
    except PermissionError:
        return False
    return True


def anonymous_file(content: bytes) -> int:
    """Return the descriptor of a new file without a name, ready for reading the content."""
    if hasattr(os, "memfd_create"):
        descriptor = os.memfd_create("k8sedu")
    else:  # the Pythons of conda and uv are built for a C library without this function
        import tempfile

        with tempfile.TemporaryFile() as temporary:
            descriptor = os.dup(temporary.fileno())
    try:
        with open(descriptor, "wb", closefd=False) as file:
            file.write(content)
        os.lseek(descriptor, 0, os.SEEK_SET)
    except BaseException:
        os.close(descriptor)
        raise
    return descriptor


# -- ports and processes ---------------------------------------------------------------------------


def reserve_port(listener: socket.socket) -> None:
    """Prepare a socket for `bind`, so that a restarted server gets its port back at once, but a
    second server cannot take the port.
    """
    import socket

    option = getattr(socket, "SO_EXCLUSIVEADDRUSE", socket.SO_REUSEADDR)
    listener.setsockopt(socket.SOL_SOCKET, option, 1)


def can_fork() -> bool:
    """Return whether a process may copy itself. On macOS, the copy may crash."""
    return is_linux() and hasattr(os, "fork")


def usable_cpus() -> int:
    """Return the number of CPUs that this process may use."""
    return os.process_cpu_count() or 1


def wait_for(process: subprocess.Popen[bytes], timeout_s: float = float("inf")) -> int | None:
    """Return the exit code of a process, or None if the time is up. Ctrl-C interrupts the wait."""
    import subprocess

    deadline_s = time.monotonic() + timeout_s
    while (remaining_s := deadline_s - time.monotonic()) > 0:
        with suppress(subprocess.TimeoutExpired):
            return process.wait(min(remaining_s, MAX_WAIT_S))
    return process.poll()


def end_process(process: subprocess.Popen[bytes], grace_s: float) -> None:
    """Let a process clean up after Ctrl-C, and kill it if that takes too long."""
    # On Windows, `terminate` would kill it at once, and the console has already sent it Ctrl-C.
    if not is_windows():
        process.terminate()
    if wait_for(process, grace_s) is None:
        process.kill()
        process.wait()


def has_process_groups() -> bool:
    """Return whether a process can start a session of its own. Windows has none."""
    return hasattr(os, "killpg")


def kill_process(pid: int) -> None:
    """Kill a process, if it still runs. On Windows, every signal does that."""
    with suppress(ProcessLookupError, PermissionError):
        os.kill(pid, getattr(signal, "SIGKILL", signal.SIGTERM))


def kill_group(process: subprocess.Popen[bytes]) -> None:
    """Kill a process that was started in a new session, with its process group if the system has
    such groups.
    """
    # macOS reports a missing permission if all processes of the group have already exited.
    with suppress(ProcessLookupError, PermissionError):
        if has_process_groups():
            os.killpg(process.pid, signal.SIGKILL)
        else:
            process.kill()
    process.wait()
