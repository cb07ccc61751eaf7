"""What the tests of practice tasks need."""

from collections.abc import Callable
from pathlib import Path

import pytest
from recorded.practice_programs import with_programs

from k8sedu.kube.practice.rehearsal import set_up
from k8sedu.kube.practice.task import Task


@pytest.fixture
def playable(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[str, int], Task]:
    """Return a function that sets up a task for a seed, with its programs on the PATH."""
    return lambda name, seed: set_up(with_programs(name, seed, tmp_path, monkeypatch), seed=seed)
