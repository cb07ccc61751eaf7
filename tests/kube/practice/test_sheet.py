"""Tests for the solution that a student reads."""

from pathlib import Path

import pytest

from k8sedu.kube.practice import served
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.sheet import solution_commands

SEED = 1


@pytest.mark.parametrize("late_s", [0, 47, 175])
@pytest.mark.parametrize("name", ["invoiced-twice", "one-export", "released-not-lost"])
def test_a_solution_names_the_objects_of_the_served_cluster(
    name: str, late_s: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The names of Jobs depend on the clock, and those of volumes on earlier requests."""
    clock_ms = served.clock_ahead_ms() // 3_600_000 * 3_600_000 + 1_000 * late_s
    monkeypatch.setattr(served, "clock_ahead_ms", lambda _: clock_ms)
    task = draw(find(name), SEED)
    with served.ServedTask(task, seed=SEED, folder=tmp_path, is_paused=True) as cluster:
        for command in solution_commands(task, seed=SEED, clock_ms=cluster.work().clock_ms):
            with cluster.changed:
                result = cluster.live.type(command.removeprefix("kubectl "))
            assert not result.exit, (command, result.problem)
