"""If the runtime cannot be built, the error names the remedy, and nothing half built remains."""

import os
from pathlib import Path

import pytest

from k8sedu.homework.sandbox import SandboxError
from k8sedu.homework.sandbox.webassembly import deno, runtime


@pytest.fixture(autouse=True)
def empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a machine with Deno, but without npm."""
    monkeypatch.setattr(deno, "find_deno", lambda: "deno")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv(runtime.VARIABLE, raising=False)


def test_without_npm(tmp_path: Path) -> None:
    """A folder with Pyodide is the other way."""
    with pytest.raises(SandboxError, match=r"needs npm .*, or set K8SEDU_PYODIDE to a folder"):
        runtime.runtime()
    assert list((tmp_path / "k8sedu" / "webassembly").iterdir()) == []


def test_a_folder_without_pyodide(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The error names the first missing file."""
    monkeypatch.setenv(runtime.VARIABLE, str(tmp_path))
    with pytest.raises(SandboxError, match=r"has no pyodide\.mjs"):
        runtime.runtime()


def test_only_unused_folders_are_deleted(tmp_path: Path) -> None:
    """The folder that the next one builds on stays, however long ago it was last used."""
    for name in ("python-old", "models-old", "python-now"):
        (tmp_path / name).mkdir()
        os.utime(tmp_path / name, (0, 0))
    for name in ("python-now", "models-now"):
        runtime._build_once(tmp_path / name, lambda _: None)
    assert sorted(path.name for path in tmp_path.iterdir()) == ["models-now", "python-now"]


def test_a_cache_that_cannot_be_written(tmp_path: Path) -> None:
    """The error says how to choose another one."""
    (tmp_path / "k8sedu").touch()
    with pytest.raises(SandboxError, match=r"cannot write to .*; set XDG_CACHE_HOME"):
        runtime.runtime()
