"""Tests for reading text and writing complete files."""

import io
import os
import stat
from pathlib import Path
from typing import Any

import pytest

from k8sedu.host import files
from k8sedu.host.files import read_text, write_whole
from k8sedu.text.decoding import TextInputError


def test_the_new_content_takes_the_place_of_the_old(tmp_path: Path) -> None:
    """Text is written in UTF-8 with plain line ends, without a temporary file next to it."""
    path = tmp_path / "a.txt"
    write_whole(path, "old")
    write_whole(path, "领导者\n")
    assert path.read_bytes() == "领导者\n".encode()
    assert list(tmp_path.iterdir()) == [path]


def test_a_failed_write_leaves_the_old_content(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If the disk is full, the old file is kept, and there is no incomplete one."""
    path = tmp_path / "a.txt"
    write_whole(path, "old")

    class Full(io.FileIO):
        def write(self, content: Any) -> int:
            super().write(content[:1])
            raise OSError(28, "No space left on device")

    monkeypatch.setattr(files, "open", Full, raising=False)
    with pytest.raises(OSError, match="No space left") as caught:
        write_whole(path, "new")
    assert caught.value.filename == str(path)  # as printed by a terminal
    assert path.read_text() == "old"
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.skipif(os.name != "posix", reason="Windows has no permission bits")
@pytest.mark.parametrize(
    ("before", "private", "after"),
    [
        (None, False, 0o666),
        (None, True, 0o600),
        (0o644, True, 0o600),
        (0o400, True, 0o400),
        (0o600, False, 0o600),
        (0o750, False, 0o750),
    ],
)
def test_permissions_are_never_widened(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, before: int | None, private: bool, after: int
) -> None:
    """Whatever the umask, others never get more than the final permissions, even for a moment."""
    path, seen = tmp_path / "a.txt", []
    if before is not None:
        path.touch()
        path.chmod(before)

    class Watched(io.FileIO):
        def write(self, content: Any) -> int:
            seen.append(os.fstat(self.fileno()).st_mode & 0o077)
            return super().write(content)

    monkeypatch.setattr(files, "open", Watched, raising=False)
    umask = os.umask(0)
    try:
        write_whole(path, "token", private=private)
    finally:
        os.umask(umask)
    assert stat.S_IMODE(path.stat().st_mode) == after
    assert [mode & ~after for mode in seen] == [0]


def test_a_text_over_the_limit_is_refused_at_once(tmp_path: Path) -> None:
    """Only as much as the limit allows is read, and the error contains the limit."""
    path = tmp_path / "large.txt"
    with path.open("wb") as file:
        # A sparse file uses no disk space, but Windows would write every byte.
        file.truncate(1 << 22 if os.name == "nt" else 1 << 40)
    with pytest.raises(TextInputError, match=r"large\.txt exceeds the limit of 1 MiB"):
        read_text(path, most_bytes=1 << 20)


def test_a_dash_is_standard_output(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    """No file with that name is created."""
    monkeypatch.chdir(tmp_path)
    write_whole(Path("-"), "grades")
    assert (capfd.readouterr().out, [*tmp_path.iterdir()]) == ("grades", [])
