"""Tests for `k8sedu practice`. The tasks themselves are tested in `tests/course/practice`."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main, practice


def test_an_exam_without_work_earns_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The end of the input submits the exam. Conditions that held from the start earn nothing."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path))
    monkeypatch.setattr(practice, "select_exam_tasks", lambda *_, **__: ("undo",))
    answer = CliRunner().invoke(main, ["practice", "--exam", "30m", "--seed", "1"], input="")
    assert answer.exit_code == 0, answer.output
    assert "Task 1 of 1, " in answer.output
    assert "Score: 0%. Pass mark: 66%. You did not pass." in answer.output


def test_tasks_without_their_programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """They are marked in the list, left out of exams, and say how to get the program."""
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path))
    monkeypatch.setattr("shutil.which", lambda name: None if name == "helm" else name)
    listed = CliRunner().invoke(main, ["practice"]).output
    marked = {line.split()[0] for line in listed.splitlines() if "[needs helm]" in line}
    assert marked == {"second-release", "lost-values"}
    assert "To get helm: " in listed

    started = CliRunner().invoke(main, ["practice", "lost-values"])
    assert started.exit_code != 0
    assert "needs helm, which is not installed. To get helm: " in started.output

    exams: list[tuple[str, ...]] = []
    monkeypatch.setattr(practice, "_run_exam", lambda chosen, *_: exams.append(chosen))
    CliRunner().invoke(main, ["practice", "--exam", "20h"])
    assert "one-base" in exams[0]
    assert marked.isdisjoint(exams[0])
