"""Tests for Borg beside kube-scheduler: the same rows show where the two differ."""

from __future__ import annotations

import pytest
from house.laws import broken, said

from k8sedu import borg
from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.views import beside_borg_film
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.views.film import ScheduleError


@pytest.fixture(scope="module")
def runs() -> tuple[Trace, Trace]:
    """Return the runs of one workload in which web/0 needs the room of a batch task."""
    three = Resources.of(cpu="3")
    machines = [Machine(name, Resources.of(cpu="4", memory="8Gi")) for name in ("m1", "m2")]
    jobs = [Job("batch", "eve", three, 2, 110), Job("web", "ann", three, 1, 200, 2_000)]
    workload = Workload.of(machines, jobs)
    return borg.simulate(workload, duration_ms=4_000), scheduler.simulate(
        workload, duration_ms=4_000
    )


def test_what_is_feasible_in_borg_fails_the_filter(runs: tuple[Trace, Trace]) -> None:
    """Both halves show the task that preempts, at the same stage."""
    film = beside_borg_film(*runs)
    assert broken(film) == []
    texts = said(film.frames[1])
    assert texts["Borg/machine/m1/verdict"] == "feasible, by preempting 1 batch task"
    assert texts["kube-scheduler/node/m1/verdict"] == "needs 3 cores, 1 free"
    texts = said(film.frames[-1])
    assert texts["Borg/title"].startswith("web/0 gets machine")
    assert texts["kube-scheduler/title"] == "web-0 waits for its victims to end"


def test_another_task_can_be_chosen(runs: tuple[Trace, Trace]) -> None:
    """A task with room is placed by both."""
    texts = said(beside_borg_film(*runs, task="batch/1").frames[-1])
    assert texts["kube-scheduler/title"].startswith("batch-1 is assumed on")


def test_the_last_caption_says_who_preempts(runs: tuple[Trace, Trace]) -> None:
    """Victims are mentioned only for a scheduler that has chosen some."""
    workload = borg.small_cell.workload(web_priority=200)
    unequal = [system.simulate(workload, duration_ms=6_000) for system in (borg, scheduler)]
    for pair, task, start in (
        (runs, "web/0", "In Borg, a victim is queued again; in Kubernetes, it is deleted"),
        (runs, "batch/1", "Neither scheduler preempts"),
        (unequal, "web/0", "Only Borg preempts"),
    ):
        assert beside_borg_film(*pair, task=task).frames[-1].scene.caption.en.startswith(start)


def test_runs_that_cannot_be_compared_are_refused(runs: tuple[Trace, Trace]) -> None:
    """Each mistake gives one sentence."""
    with pytest.raises(ScheduleError, match=r"expected a trace from borg\.simulate"):
        beside_borg_film(*reversed(runs))
    with pytest.raises(ScheduleError, match="two different workloads"):
        beside_borg_film(borg.simulate(duration_ms=100), runs[1])
    with pytest.raises(ScheduleError, match="got the task 'db/0'"):
        beside_borg_film(*runs, task="db/0")
