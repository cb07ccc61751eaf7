"""Tests for `k8sedu practice`. The tasks themselves are tested in `tests/course/practice`."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from k8sedu.cli import main, practice


def test_an_exam_ends_when_its_time_is_up(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each task is solved after 20 minutes, so in 30 minutes only the first one counts, and the
    third one does not begin.
    """
    now_s, begun = [0.0], list[str]()

    class TaskTerminal:
        has_quit = False

        def __init__(self, name: str, *_: object, **_options: object) -> None:
            begun.append(name)

        def run(self) -> SimpleNamespace:
            now_s[0] += 20 * 60
            return SimpleNamespace(holds=True)

    monkeypatch.setattr(practice, "time", SimpleNamespace(monotonic=lambda: now_s[0]))
    monkeypatch.setattr(practice, "TaskTerminal", TaskTerminal)
    monkeypatch.setattr(practice, "drawn", lambda *_, **__: ("undo", "undo", "undo"))
    answer = CliRunner().invoke(main, ["practice", "--exam", "30m", "--seed", "1"])
    assert answer.exit_code == 0, answer.output
    assert begun == ["undo", "undo"]
    assert "Task 2 of 3, 10:00 left" in answer.output
    assert answer.output.count("Time is up.") == 1
    assert answer.output.splitlines()[-1].startswith("1/3  ")
