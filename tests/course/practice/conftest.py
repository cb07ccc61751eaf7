"""What all tests of practice sessions need."""

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Keep the student's times in a folder of the test, and use the built-in kubectl."""
    which = shutil.which
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path))
    monkeypatch.setattr("shutil.which", lambda name: None if name == "kubectl" else which(name))
    return tmp_path


@pytest.fixture
def typing() -> Callable[..., Callable[[str], str]]:
    """Return a function that turns lines into an `ask`. A function among them is called instead."""

    def ask_of(*lines: str | Callable[[], object]) -> Callable[[str], str]:
        rest = iter(lines)

        def ask(_prompt: str) -> str:
            for line in rest:
                if isinstance(line, str):
                    return line
                line()
            raise EOFError

        return ask

    return ask_of
