"""Tests for downloads in an environment without pip."""

import os
import shutil
import subprocess
from importlib.util import find_spec
from pathlib import Path

import pytest
from support.needs import path_of

from k8sedu.web.live import pip_command as module
from k8sedu.web.live.pip_command import index_variables, pip_command


@pytest.fixture(autouse=True)
def without_pip(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Hide pip, all programs, and the settings of uv."""
    monkeypatch.setattr(
        module, "find_spec", lambda name: None if name == "pip" else find_spec(name)
    )
    for name in [name for name in os.environ if name.startswith("UV")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def test_the_pip_that_comes_with_python_runs() -> None:
    """It runs from its archive, so nothing is installed."""
    command = pip_command()
    if not command:
        pytest.skip("this Python was packaged without pip")
    done = subprocess.run([*command, "--version"], capture_output=True, text=True, check=True)
    assert ".whl" in done.stdout


def test_uv_provides_pip_as_a_last_resort(monkeypatch: pytest.MonkeyPatch) -> None:
    """Debian's Python may have no copy of pip."""
    monkeypatch.setattr(module, "find_spec", lambda _: None)
    assert pip_command() == ()
    monkeypatch.setattr(shutil, "which", {"uv": "/bin/uv"}.get)
    assert pip_command()[:3] == ("/bin/uv", "tool", "run")


def test_the_variable_of_uv_applies_without_uv(monkeypatch: pytest.MonkeyPatch) -> None:
    """The program itself may be outside the PATH."""
    assert index_variables() == {}
    monkeypatch.setenv("UV_DEFAULT_INDEX", "https://mirror.test/simple")
    assert index_variables() == {"PIP_INDEX_URL": "https://mirror.test/simple"}


@pytest.mark.needs("uv")
def test_the_settings_of_uv_apply(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """The real uv reads its uv.toml."""
    monkeypatch.setenv("UV", path_of("uv"))
    (tmp_path / "uv.toml").write_text(
        '[[index]]\nurl = "https://more.test/simple"\n'
        '[[index]]\nurl = "https://mirror.test/simple"\ndefault = true\n'
    )
    assert index_variables() == {
        "PIP_INDEX_URL": "https://mirror.test/simple",
        "PIP_EXTRA_INDEX_URL": "https://more.test/simple",
    }
