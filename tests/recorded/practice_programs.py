"""Give a test the real programs that a practice task needs."""

import os
from pathlib import Path

import pytest
from support.needs import path_of

from k8sedu.kube.practice.catalog import find, summary_of
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.task import Task


def marks_of(name: str) -> list[pytest.MarkDecorator]:
    """Return the marks for a test that plays a task."""
    return [pytest.mark.needs(program) for program in summary_of(name).programs]


def with_programs(name: str, seed: int, folder: Path, monkeypatch: pytest.MonkeyPatch) -> Task:
    """Return a task, and put its programs on the PATH."""
    task = draw(find(name), seed)
    programs = folder / "programs"
    programs.mkdir(exist_ok=True)
    for program in task.programs:
        if not (programs / program).exists():
            (programs / program).symlink_to(path_of(program))
    monkeypatch.setenv("PATH", str(programs), prepend=os.pathsep)
    return task
