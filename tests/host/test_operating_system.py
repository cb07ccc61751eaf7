"""Tests for the differences between systems. Each simulates the behavior of the other system."""

import errno
import io
import locale
import os
import socket
import stat
import subprocess
import sys
import threading
import types
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from k8sedu.host import operating_system as system

POSIX = pytest.mark.skipif(os.name == "nt", reason="Windows has no such permissions or signals")


def failing(number: int) -> Callable[..., Any]:
    """Return a function that raises the error with this number."""

    def fail(*_: object, **__: object) -> None:
        raise OSError(number, os.strerror(number))

    return fail


class Keyboard(io.RawIOBase):
    """A standard input that returns, or raises, the given pieces one by one."""

    def __init__(self, *pieces: bytes | OSError | None) -> None:
        self.pieces = list(pieces)

    def read(self, size: int = -1) -> bytes | None:
        """Return the next piece."""
        piece = self.pieces.pop(0) if self.pieces else b""
        if isinstance(piece, OSError):
            raise piece
        return piece


def typed(monkeypatch: pytest.MonkeyPatch, keyboard: Keyboard) -> list[str]:
    """Return the lines up to "quit"."""
    monkeypatch.setattr(sys, "stdin", types.SimpleNamespace(buffer=keyboard))
    monkeypatch.setattr(system.signal, "signal", lambda *_: None)
    monkeypatch.setattr(system, "MAX_WAIT_S", 0.001)
    over, lines = threading.Event(), []
    for line in system.input_lines(over):
        if line == "quit":
            over.set()
        else:
            lines.append(line)
    return lines


TEXT = "save 运行.json\r\nquit\r\nnever\r\n"


@pytest.mark.parametrize(
    "pieces",
    [
        [TEXT.encode()],
        [bytes([byte]) for byte in TEXT.encode("utf-8-sig")],
        [TEXT.encode("utf-16")],
        [TEXT.encode("gbk")],
        ["save 运行.json\nquit".encode()],
        [OSError(errno.EIO, "in the background"), None, TEXT.encode()],
    ],
    ids=["CR LF", "byte by byte", "UTF-16", "code page", "no last line end", "background job"],
)
def test_typed_lines_arrive_as_typed(monkeypatch: pytest.MonkeyPatch, pieces: list[Any]) -> None:
    """Line ends and encodings make no difference, and nothing after "quit" is run."""
    monkeypatch.setattr(locale, "getencoding", lambda: "gbk")
    assert typed(monkeypatch, Keyboard(*pieces)) == ["save 运行.json"]


def test_a_pipe_of_windows_is_read_only_when_it_has_bytes(monkeypatch: pytest.MonkeyPatch) -> None:
    """No read is pending while the pipe is empty."""
    keyboard = Keyboard(b"members\nquit\n")
    keyboard.fileno = lambda: 0
    unread = []

    def peek(handle: int) -> tuple[int, int]:
        unread.append(len(keyboard.pieces))
        return (13 if len(unread) >= 3 else 0, 0)

    fake = types.SimpleNamespace(PeekNamedPipe=peek, get_osfhandle=int)
    monkeypatch.setattr(system, "_import_if_available", lambda name: fake)
    monkeypatch.setattr(system, "is_windows", lambda: True)
    assert typed(monkeypatch, keyboard) == ["members"]
    assert unread[:3] == [1, 1, 1]


@pytest.mark.parametrize(
    ("environment", "written"),
    [({}, "é领".encode()), ({"PYTHONIOENCODING": "cp1252"}, b"\xe9\\u9886")],
)
def test_output_in_a_file_is_utf_8(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, environment: dict[str, str], written: bytes
) -> None:
    """Redirected output keeps every character, unless the user has chosen the encoding."""
    with (tmp_path / "out").open("w", encoding="cp1252") as file, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", file)
        patch.setattr(sys, "stderr", None)
        system.prepare_streams(environment)
        file.write("é领")
    assert (tmp_path / "out").read_bytes() == written


@pytest.mark.parametrize(
    ("encoding", "written"), [("cp1252", b"\\u2713\\udcff"), ("utf-8", b"\xe2\x9c\x93\xff")]
)
def test_a_pipe_takes_every_character(
    monkeypatch: pytest.MonkeyPatch, encoding: str, written: bytes
) -> None:
    """Windows gives each stream this handler. In UTF-8, the bytes of a file's name pass."""
    pipe = io.BytesIO()
    stream = io.TextIOWrapper(pipe, encoding, "surrogateescape", write_through=True)
    with monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", stream)
        patch.setattr(sys, "stderr", None)
        system.prepare_streams({})
    stream.write("✓\udcff")
    assert pipe.getvalue() == written


@pytest.mark.parametrize(
    ("platform", "folder"),
    [("win32", "local"), ("darwin", "Application Support"), ("linux", "share")],
)
def test_each_system_has_its_folder_for_data(
    monkeypatch: pytest.MonkeyPatch, platform: str, folder: str
) -> None:
    """An empty variable counts as unset."""
    monkeypatch.setattr(sys, "platform", platform)
    assert system.data_folder({"LOCALAPPDATA": "local", "XDG_DATA_HOME": ""}).name == folder


@POSIX
def test_a_private_folder_leaves_existing_ones_alone(tmp_path: Path) -> None:
    """`--data .` does not change who may read the current folder."""
    tmp_path.chmod(0o755)
    system.make_private_folder(tmp_path / "a" / "b")
    system.make_private_folder(tmp_path)
    folders = (tmp_path, tmp_path / "a", tmp_path / "a" / "b")
    assert [stat.S_IMODE(folder.stat().st_mode) for folder in folders] == [0o755, 0o700, 0o700]


@POSIX
def test_only_a_real_failure_to_flush_is_an_error(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """A shared folder or Windows cannot flush a folder, which is not a failure of the disk."""
    monkeypatch.setattr(os, "fsync", failing(errno.EINVAL))
    system.sync_folder(tmp_path)
    monkeypatch.setattr(os, "fsync", failing(errno.EIO))
    with pytest.raises(OSError, match="Input/output"):
        system.sync_folder(tmp_path)
    with monkeypatch.context() as patch:
        patch.setattr(os, "open", failing(errno.EACCES))
        system.sync_folder(tmp_path)


def test_a_lock_lasts_until_its_file_is_closed(tmp_path: Path) -> None:
    """A second lock fails, even in the same process."""
    with system.lock_file(tmp_path / "lock"), pytest.raises(TimeoutError):
        system.lock_file(tmp_path / "lock")
    system.lock_file(tmp_path / "lock").close()


@POSIX
def test_a_drive_without_locks_is_not_in_use(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """A server starts on a network drive that has no locks."""
    monkeypatch.setattr("fcntl.flock", failing(errno.ENOLCK))
    with system.lock_file(tmp_path / "lock"), system.lock_file(tmp_path / "lock"):
        assert (tmp_path / "lock").exists()


@pytest.mark.parametrize(("refusals", "content"), [(2, b"new"), (99, b"old")])
def test_a_file_is_replaced_after_a_virus_scanner_has_closed_it(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, refusals: int, content: bytes
) -> None:
    """If the file stays open, the error is raised and the old content is kept."""
    (tmp_path / "new").write_bytes(b"new")
    (tmp_path / "old").write_bytes(b"old")
    attempts = [*[failing(errno.EACCES)] * refusals, Path.replace]

    def replace(source: Path, target: Path) -> None:
        attempts.pop(0)(source, target)

    monkeypatch.setattr(Path, "replace", replace)
    monkeypatch.setattr(system, "REPLACE_PAUSES_S", (0, 0, 0))
    if content == b"old":
        with pytest.raises(PermissionError):
            system.replace_file(tmp_path / "new", tmp_path / "old")
    else:
        system.replace_file(tmp_path / "new", tmp_path / "old")
    assert (tmp_path / "old").read_bytes() == content


@POSIX
def test_an_anonymous_file_needs_no_memfd(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without `os.memfd_create`, the file still has its content, and no name."""
    monkeypatch.delattr(os, "memfd_create", raising=False)
    with os.fdopen(system.anonymous_file(b"job" * 100_000), "rb") as file:
        assert (file.read(), os.fstat(file.fileno()).st_nlink) == (b"job" * 100_000, 0)


def test_windows_reserves_a_port_exclusively(monkeypatch: pytest.MonkeyPatch) -> None:
    """SO_REUSEADDR is not set where it would let a second server take the port."""
    options = []
    monkeypatch.setattr(socket, "SO_EXCLUSIVEADDRUSE", -5, raising=False)
    system.reserve_port(types.SimpleNamespace(setsockopt=lambda *given: options.append(given)))
    assert options == [(socket.SOL_SOCKET, -5, 1)]


def test_a_process_is_killed_without_process_groups(monkeypatch: pytest.MonkeyPatch) -> None:
    """A wait ends at its time limit, and the process can then be killed."""
    monkeypatch.delattr(os, "killpg", raising=False)
    with subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE) as process:
        assert system.wait_for(process, 0.01) is None
        system.kill_group(process)
        assert process.returncode not in (None, 0)
