"""Tests for the generic shortcuts: none passes a built-in task, and they expose a weak one."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from recorded.practice_programs import marks_of

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.catalog import find, names
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.shortcuts import passing_shortcuts
from k8sedu.kube.practice.task import Check, Task
from k8sedu.language import Words

SAMPLE = list(names())[::6]


@pytest.mark.parametrize("name", [pytest.param(name, marks=marks_of(name)) for name in SAMPLE])
def test_no_shortcut_passes(name: str, playable: Callable[[str, int], Task]) -> None:
    """No shortcut solves a task, and each harmful one spoils the solution."""
    assert passing_shortcuts(playable(name, 0), after_mistakes=False) == []


@pytest.mark.nightly
@pytest.mark.parametrize("name", [pytest.param(name, marks=marks_of(name)) for name in names()])
def test_no_shortcut_mends_a_mistake(name: str, playable: Callable[[str, int], Task]) -> None:
    """The same holds for every task, with another seed, and after each mistake."""
    assert passing_shortcuts(playable(name, 1), seed=1) == []


def test_shortcuts_expose_missing_checks() -> None:
    """If a task checks only that the door is open, every shortcut that leaves it open passes."""
    task = draw(find("one-door"), 0)
    found = passing_shortcuts(replace(task, checks=task.checks[:1], rules=()), after_mistakes=False)
    assert {
        "allow all traffic",
        "the solution, then delete Deployment survey",
        "the solution, then grant everything",
        "the solution, then let everyone read",
        "the solution, then let a third party read",
        "the solution, then run a privileged Pod",
        "the solution, then mount a node's files",
        "the solution, then cordon node-1",
        "the solution, then pin Deployment survey to node-1",
    } <= set(found)
    assert "the solution, then delete Deployment store" not in found


def test_shortcuts_expose_force() -> None:
    """A check that looks only at the namespace accepts both ways to remove it by force."""

    def problem(attempt: Attempt) -> Words | None:
        return Words("left", "还在") if len(attempt.after.named("Namespace ")) > 4 else None

    task = replace(
        draw(find("immortal-namespace"), 11), checks=(Check(Words("gone", "没了"), problem),)
    )
    found = passing_shortcuts(task, seed=11, after_mistakes=False)
    assert found == ["force what is stuck", "finalize Namespace summer"]


def test_shortcuts_expose_an_answer_in_the_folder() -> None:
    """A file in the student's folder that solves the task is a shortcut."""
    task = draw(find("one-door"), 0)
    found = passing_shortcuts(replace(task, files=task.all_files), after_mistakes=False)
    assert found == ["apply door.yaml"]
