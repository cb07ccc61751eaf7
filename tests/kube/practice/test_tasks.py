"""Tests for the practice tasks: the solution passes, and nothing else that people try does."""

from collections.abc import Callable
from typing import Any

import pytest
from recorded.practice_programs import marks_of

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.practice.attempt import State
from k8sedu.kube.practice.catalog import find, names, summary_of
from k8sedu.kube.practice.judge import draw, prepare_task_cluster
from k8sedu.kube.practice.rehearsal import work_of
from k8sedu.kube.practice.task import Task

SEEDS = range(4)


def tried(seeds: range, *, is_nightly: bool) -> list[Any]:
    """Return each task with several seeds."""
    marks = [pytest.mark.nightly] if is_nightly else []
    return [
        pytest.param(name, seed, id=f"{name}-{seed}", marks=marks + marks_of(name))
        for name in names()
        for seed in seeds
    ]


@pytest.mark.parametrize(
    ("name", "seed"),
    [
        *tried(SEEDS[:1], is_nightly=False)[::2],
        *tried(SEEDS[:1], is_nightly=True)[1::2],
        *tried(SEEDS[1:], is_nightly=True),
    ],
)
def test_the_solution_passes(name: str, seed: int, playable: Callable[[str, int], Task]) -> None:
    """A good session leads to a state in which every check holds."""
    task = playable(name, seed)
    verdict = work_of(task, task.solution, seed=seed).judged()
    assert [problem for _, problem in verdict.problems if problem is not None] == []


@pytest.mark.parametrize(("name", "seed"), tried(SEEDS[:2], is_nightly=True))
def test_tempting_solutions_fail(
    name: str, seed: int, playable: Callable[[str, int], Task]
) -> None:
    """Doing nothing does not pass, and each mistake fails for the announced reason."""
    task = playable(name, seed)
    assert not work_of(task, "", seed=seed).judged().holds
    assert len(task.mistakes) >= 2
    for mistake in task.mistakes:
        verdict = work_of(task, mistake.session, seed=seed).judged()
        assert mistake.fails, mistake.name.en
        assert set(mistake.fails) <= set(verdict.failed), mistake.name.en


@pytest.mark.parametrize("name", names())
def test_a_task_is_complete(name: str) -> None:
    """It has its texts in both languages, enough hints, and differs from seed to seed."""
    task = draw(find(name), 0)
    texts = [task.title, task.story, task.goal, task.lesson, *task.hints]
    assert all(text.en and text.zh for text in texts)
    assert len(task.hints) >= 2
    drawn = [draw(find(name), seed) for seed in range(8)]
    assert len({(task.goal, task.story) for task in drawn}) > 1


@pytest.mark.parametrize("seed", range(6))
def test_events_name_the_blinking_node(seed: int) -> None:
    """They are the only clue, so they must not depend on when the last heartbeat was sent."""
    task = draw(find("blinking-node"), seed)
    events = prepare_task_cluster(task, seed=seed).type(
        "get events --field-selector=reason=NodeNotReady"
    )
    named = {word for line in events.lines for word in line.split() if word.startswith("node/")}
    assert len(named) == 1
    assert f"cut off {named.pop().removeprefix('node/')} " in task.afterwards


MINUTES = {"a few": 2, "five": 5, "seven": 7, "ten": 10, "15": 15}
STATUSES = {"Completed", "ContainerCreating", "Evicted", "Init:0/1", "Pending", "Running"}


@pytest.mark.parametrize("name", [name for name in names() if not summary_of(name).programs])
def test_the_story_agrees_with_the_cluster(name: str) -> None:
    """The minutes that it counts have passed, and kubectl prints each status that it quotes."""
    task = draw(find(name), 1)
    story = task.story.en.lower()
    for word, minutes in MINUTES.items():
        if f"for {word} minutes" in story or f"{word} minutes ago" in story:
            assert task.begin_s >= 60 * minutes
    quoted = STATUSES & set(task.story.en.split("`")[1::2])
    if quoted:
        state = State(prepare_task_cluster(task, seed=1))
        pods = (Pod.of(pod) for _, pod in state.history("Pod") if pod)
        assert quoted <= {pod_cells(pod, 0).status for pod in pods}
