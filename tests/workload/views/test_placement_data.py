"""The tables of Borg and kube-scheduler agree with the frames of generated runs."""

from functools import cache
from random import Random
from types import ModuleType

import pytest
from support.table_laws import SEEDS, draw_script, list_lasting_steps, read_rows

from k8sedu import borg, scheduler
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.resources import GIB

pytestmark = pytest.mark.parametrize("seed", SEEDS)


@cache
def simulate(model: ModuleType, seed: int) -> Trace:
    """Return a run in which random jobs compete for three machines."""
    rng = Random(seed)
    machines = [Machine(f"m{number}", Resources(4_000, 8 * GIB)) for number in (1, 2, 3)]
    jobs = [
        Job(
            f"job{number}",
            rng.choice(["ann", "bob"]),
            Resources(rng.choice([1_500, 3_000]), rng.randint(1, 4) * GIB),
            tasks=rng.randint(1, 2),
            priority=rng.choice([0, 110, 200]),
            arrival_ms=400 * number,
            duration_ms=rng.choice([None, 1_000]),
        )
        for number in range(5)
    ]
    script = draw_script(seed, ["crash m1", "restart m1", "crash m2"], range(6_000, 9_000, 1_000))
    return model.simulate(Workload.of(machines, jobs), script=script, seed=seed, duration="18s")


@pytest.mark.parametrize("model", [borg, scheduler])
def test_the_placements_are_those_of_every_frame(model: ModuleType, seed: int) -> None:
    """At each time, the rows that have started and not ended add up to each machine's use."""
    run = simulate(model, seed)
    rows = read_rows(run, "placements")
    for step in list_lasting_steps(run):
        present = [row for row in rows if row.end_ms is None or step.time_ms < row.end_ms]
        for name, machine in step.frame.machines.items():
            placed = [
                row for row in present if row.machine == name and row.start_ms <= step.time_ms
            ]
            assert sum(row.cpu_cores for row in placed) * 1_000 == machine.used.get("cpu", 0)
            assert sum(row.memory_gib for row in placed) * GIB == machine.used.get("memory", 0)
    tasks = {name: task for step in run for name, task in step.frame.tasks.items()}
    for row in rows:
        task = tasks[row.task]
        assert (row.job, row.user, row.priority) == (task.job, task.user, task.priority)
        left_queue_ms = row.start_ms or row.end_ms or run[-1].time_ms
        assert row.wait_ms == round(left_queue_ms - row.queued_ms, 3)
    # A frame also has terminating Pods, as `job/pod`.
    states = {name: tasks[name].state for name in tasks if name.partition("/")[2].isdigit()}
    # A Job replaces a preempted Pod only after a back-off, during which its task is pending.
    assert {row.task: row.outcome.replace("preempted", "pending") for row in rows} == states
    assert read_rows(run, "placements", only="job1") == [row for row in rows if row.job == "job1"]


@pytest.mark.parametrize("model", [borg, scheduler])
def test_the_scores_are_the_verdicts_of_the_frames(model: ModuleType, seed: int) -> None:
    """Each verdict has one row, although Borg repeats it at each preemption."""
    run = simulate(model, seed)
    decisions = [
        (step.time_ms, step.frame.verdicts)
        for step in run
        if step.frame.verdicts and step.kind != "preempt"
    ]
    assert [row[:6] for row in read_rows(run, "scores")] == [
        (time_ms, verdicts.task, machine, machine == verdicts.chosen, reason or None, score)
        for time_ms, verdicts in decisions
        for machine, (reason, score) in verdicts.machines.items()
    ]


def test_the_scores_of_the_plugins_add_up(seed: int) -> None:
    """Each row also names the Pod of its task, and that Pod's owner."""
    run = simulate(scheduler, seed)
    for row in read_rows(run, "scores"):
        assert sum(filter(None, row[6:-2])) == (row.score or 0)
        assert (
            run.at(round(row.time_ms * 1_000)).frame.more.pods[f"default/{row.pod}"].task
            == row.task
        )
        assert row.task.startswith(f"{row.owner}/")


def test_the_queues_are_those_of_every_frame(seed: int) -> None:
    """A Pod that is in its scheduling cycle counts as active."""
    run = simulate(scheduler, seed)
    rows = read_rows(run, "queue")
    for step in list_lasting_steps(run):
        state = step.frame.more
        waiting = [
            key for key, pod in state.pods.items() if not pod.node and key not in state.assumed
        ]
        queues = dict.fromkeys(waiting, "active") | {
            entry.pod: entry.queue for entry in state.queue
        }
        time_s = (step.time_us + 0.5) / 1e6
        current = [row for row in rows if 0 < time_s - row.from_s < row.seconds]
        assert sorted((f"default/{row.pod}", row.queue) for row in current) == sorted(
            queues.items()
        )
        attempts = {entry.pod: entry.attempts for entry in state.queue}
        for row in current:
            assert row.pod.startswith(f"{row.owner}-")
            assert row.attempts == attempts.get(f"default/{row.pod}", row.attempts)
