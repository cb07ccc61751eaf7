"""Tests for the Borgmaster's state: the same log lines give the same cell, outdated assignments
have no effect, and a dump is complete.
"""

import json
from random import Random

import pytest

from k8sedu.borg.master.borgmaster import CHANGES, CellState, ChangeError, encode_change
from k8sedu.borg.master.checkpoint import Checkpoint
from k8sedu.trace import Frozen
from k8sedu.workload import Job, Machine, Resources

MACHINES = [
    Machine(f"m{number}", Resources.of(cpu="4", memory="8Gi"), Frozen(zone="a"))
    for number in range(1, 4)
]
WEB = Job(
    "web",
    "ann",
    Resources.of(cpu="3", memory="1Gi"),
    tasks=3,
    priority=200,
    constraints=Frozen(zone="a"),
)
BATCH = Job(
    "batch", "bob", Resources.of(cpu="2", memory="1Gi"), tasks=4, priority=100, duration_ms=5_000
)


def cell() -> CellState:
    """Return three machines and two pending jobs."""
    state = CellState(MACHINES)
    state.submit(WEB)
    state.submit(BATCH)
    return state


def place(state: CellState, task: str, machine: str, *victims: str) -> str:
    """Try to place a task, and return the reason for a failure, or ""."""
    return state.apply(
        encode_change("place", task=task, machine=machine, victims=list(victims))
    ).refused


@pytest.mark.parametrize("seed", range(5))
def test_replicas_that_apply_the_same_lines_agree(seed: int) -> None:
    """This includes a replica that starts later with a snapshot, and holds even if some lines were
    rejected.
    """
    rng, first = Random(seed), cell()
    lines, snapshots = [], [first.dump()]
    tasks = [*WEB.task_names, *BATCH.task_names]
    for _ in range(80):
        lines.append(_any_change(rng, tasks))
        first.apply(lines[-1])
        first.check()
        snapshots.append(first.dump())
    for count in (0, 17, 80):
        assert Checkpoint(snapshots[count], tuple(lines[count:])).replay().dump() == snapshots[-1]
    assert Checkpoint(snapshots[0], tuple(lines)).replay(30).dump() == snapshots[30]


def _any_change(rng: Random, tasks: list[str]) -> str:
    task, machine = rng.choice(tasks), rng.choice(MACHINES).name
    return rng.choice(
        [
            encode_change("place", task=task, machine=machine),
            encode_change("place", task=task, machine=machine, victims=[rng.choice(tasks)]),
            encode_change("finish", tasks=[task]),
            encode_change("fail", task=task, machine=machine),
            encode_change("down", machine=machine),
            encode_change("up", machine=machine),
            encode_change("lost", tasks=[task], machine=machine),
        ]
    )


def test_a_stale_assignment_is_refused_and_changes_nothing() -> None:
    """The cases are a task that is already placed, a machine that is down or full, a missing
    victim, a pair that crashed, and an unknown task.
    """
    state = cell()
    assert place(state, "web/0", "m1") == ""
    state.apply(encode_change("down", machine="m3"))
    state.apply(encode_change("fail", task="web/1", machine="m2"))
    stale = [
        ("web/0", "m2"),
        ("web/1", "m3"),
        ("web/1", "m1"),
        ("web/1", "m2"),
        ("nobody/0", "m1"),
        ("web/1", "m9"),
    ]
    before = json.loads(state.dump())
    assert [place(state, *each) for each in stale] == [
        "web/0 runs on m1 already",
        "m3 is down",
        "no room for web/1 on m1: too little cpu",
        "web/1 has crashed on m2 before",
        "nobody/0 does not wait any more",
        "m9 is down",
    ]
    assert place(state, "web/1", "m1", "batch/0") == "batch/0 does not run on m1 any more"
    after = json.loads(state.dump())
    assert {**after, "changes": 0} == {**before, "changes": 0}


def test_victims_make_room_and_wait_again() -> None:
    """One log line moves all victims, so no replica ever sees half of a preemption."""
    state = cell()
    for index in range(2):
        assert place(state, f"batch/{index}", "m1") == ""
    outcome = state.apply(
        encode_change("place", task="web/0", machine="m1", victims=["batch/0", "batch/1"])
    )
    assert (outcome.refused, outcome.tasks) == ("", ("web/0", "batch/0", "batch/1"))
    assert [placed.task for placed in state.books.on("m1")] == ["web/0"]
    assert list(state.pending)[-2:] == ["batch/0", "batch/1"]


def test_a_job_is_submitted_once() -> None:
    """If a client repeats a submission because the response was lost, there is still only one
    job.
    """
    state = cell()
    assert (
        state.apply(encode_change("submit", job=json.loads(state.dump())["jobs"][0])).refused
        == "the job web is there already"
    )
    assert len(state.pending) == 7


def test_the_tasks_of_a_lost_machine_wait_again_and_it_returns_empty() -> None:
    """The tasks of a failed machine are lost, not finished, so they are scheduled again."""
    state = cell()
    place(state, "web/0", "m1")
    assert state.apply(encode_change("down", machine="m1")).tasks == ("web/0",)
    assert "web/0" in state.pending
    state.apply(encode_change("up", machine="m1"))
    assert place(state, "web/1", "m1") == ""


def test_an_end_counts_once_and_only_where_the_task_runs() -> None:
    """A second report of the same end, or one about an earlier attempt on a different machine,
    changes nothing.
    """
    state = cell()
    place(state, "batch/0", "m1")
    assert state.apply(encode_change("lost", tasks=["batch/0"], machine="m2")).tasks == ()
    assert state.apply(encode_change("finish", tasks=["batch/0"])).tasks == ("batch/0",)
    assert state.apply(encode_change("finish", tasks=["batch/0"])).tasks == ()
    assert "batch/0" not in state.pending


def test_a_crash_is_remembered_as_a_pair() -> None:
    """The task may run on a different machine, and other tasks may run on this one."""
    state = cell()
    place(state, "web/0", "m1")
    assert state.apply(encode_change("fail", task="web/0", machine="m1")).tasks == ("web/0",)
    assert place(state, "web/0", "m1") == "web/0 has crashed on m1 before"
    assert (place(state, "web/1", "m1"), place(state, "web/0", "m2")) == ("", "")


def test_the_size_of_a_state_is_machines_and_tasks() -> None:
    """The time until a new master works depends on the number of machines and tasks."""
    state = cell()
    assert state.objects == 3 + 7
    place(state, "web/0", "m1")
    assert state.objects == 3 + 7
    state.apply(encode_change("finish", tasks=["web/0"]))
    assert state.objects == 3 + 6


def test_a_line_that_is_no_change_is_refused() -> None:
    """The error lists the valid lines."""
    with pytest.raises(
        ChangeError, match=f"unknown change 'dance', expected one of {', '.join(CHANGES)}"
    ):
        CellState([]).apply(encode_change("dance"))


def test_with_reclamation_only_production_is_held_to_its_limits() -> None:
    """Batch tasks can use resources that others do not need; production tasks never depend on
    this.
    """
    crowded = CellState(MACHINES, overcommit=True)
    crowded.submit(WEB)
    crowded.submit(BATCH)
    assert (
        place(crowded, "web/0", "m1"),
        place(crowded, "batch/0", "m1"),
        place(crowded, "batch/1", "m1"),
    ) == ("", "", "")
    assert place(crowded, "web/1", "m1") == "no room for web/1 on m1: too little cpu"
    crowded.check()


def test_a_master_may_be_told_to_forget_crashes() -> None:
    """Without this memory, the same task would crash on the same machine again and again."""
    forgetful = CellState(MACHINES, avoids_crashed_pairs=False)
    forgetful.submit(WEB)
    place(forgetful, "web/0", "m1")
    forgetful.apply(encode_change("fail", task="web/0", machine="m1"))
    assert place(forgetful, "web/0", "m1") == ""
