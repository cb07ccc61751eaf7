from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from k8sedu.web.live.bytecode import archive, compiled, unpacked
from k8sedu.web.live.pyodide import PyodideError


def test_without_node_modules_stay_source(monkeypatch: pytest.MonkeyPatch) -> None:
    """Then the page starts more slowly, and has the same functions."""
    monkeypatch.setattr(shutil, "which", lambda _: None)
    assert compiled({}, {"a.py": b"1"}) == {}


def test_a_node_that_cannot_run_pyodide_leaves_source(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If an old Node.js fails, the site is built without bytecode."""
    node = tmp_path / "node"
    node.write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
    node.chmod(0o755)
    monkeypatch.setattr(shutil, "which", lambda _: str(node))
    assert compiled({}, {"a.py": b"1"}) == {}


def test_a_busy_computer_gets_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise, a site would keep Python without bytecode, and each page would start slowly."""

    def run(*_: object, timeout: float, **__: object) -> None:
        raise subprocess.TimeoutExpired("node", timeout)

    monkeypatch.setattr(shutil, "which", lambda _: "node")
    monkeypatch.setattr(subprocess, "run", run)
    with pytest.raises(PyodideError, match="took more than 600 s"):
        compiled({}, {})


def test_an_archive_gives_back_its_files() -> None:
    """The same files always give the same bytes."""
    found = {"k8sedu/raft/algorithm/log.py": b"1", "numpy/core.so": b"\0"}
    assert unpacked(archive(found)) == found
    assert archive(found) == archive(dict(found))
