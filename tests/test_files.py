"""Tests for reading text and writing complete files."""

from __future__ import annotations

from pathlib import Path

import pytest

from k8sedu.files import read_text, write_whole
from k8sedu.text_input import TextInputError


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

    def full(self: Path, content: bytes) -> int:
        with self.open("wb") as file:
            file.write(content[:1])
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(Path, "write_bytes", full)
    with pytest.raises(OSError, match="No space left") as caught:
        write_whole(path, "new")
    assert caught.value.filename == str(path)  # as printed by a terminal
    assert path.read_text() == "old"
    assert list(tmp_path.iterdir()) == [path]


def test_a_text_over_the_limit_is_refused_at_once(tmp_path: Path) -> None:
    """Only as much as the limit allows is read, and the error contains the limit."""
    path = tmp_path / "large.txt"
    with path.open("wb") as file:
        file.truncate(1 << 40)  # a sparse file, which uses no disk space
    with pytest.raises(TextInputError, match=r"large\.txt exceeds the limit of 1 MiB"):
        read_text(path, most_bytes=1 << 20)
