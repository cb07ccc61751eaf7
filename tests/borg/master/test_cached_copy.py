"""Tests for the scheduler's copy of the cell: after a refresh, it equals the master's state,
whatever it contained before.
"""

from random import Random

import pytest

from k8sedu.borg.master.borgmaster import CellState, encode_change
from k8sedu.borg.master.cached_copy import CachedCopy
from k8sedu.borg.scheduling.feasibility import why_not
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.scheduler import Scheduler
from k8sedu.workload import Job, Machine, Resources

MACHINES = [Machine(f"m{number}", Resources.of(cpu="4", memory="8Gi")) for number in range(1, 4)]
WEB = Job("web", "ann", Resources.of(cpu="2", memory="1Gi"), tasks=4, priority=200)
BATCH = Job("batch", "bob", Resources.of(cpu="1", memory="1Gi"), tasks=6, priority=100)


def cell(**options: bool) -> CellState:
    """Return two pending jobs."""
    state = CellState(MACHINES, **options)
    state.submit(WEB)
    state.submit(BATCH)
    return state


def agrees(copy: CachedCopy, state: CellState) -> None:
    """Every task in the copy is on the same machine as in the master's state."""
    copy.cell.check()
    copy.queue.check()
    assert {task.name: copy.cell.where(task) for task in copy.cell.running()} == {
        one.task: one.machine for one in state.books.placed()
    }
    assert sorted(task.name for task in copy.queue) == sorted(state.pending)
    assert [bool(up) for up in copy.cell.up] == [
        state.books.is_up(name) for name in copy.cell.names
    ]


@pytest.mark.parametrize("seed", range(6))
def test_a_refresh_of_what_was_touched_is_enough(seed: int) -> None:
    """After random changes of both, refreshing only the changed tasks and machines gives the same
    copy as creating it again.
    """
    rng, state = Random(seed), cell()
    copy = CachedCopy(state, PendingQueue())
    names = [*WEB.task_names, *BATCH.task_names]
    for _ in range(60):
        task, machine = rng.choice(names), rng.choice(MACHINES).name
        line = rng.choice(
            [
                encode_change("place", task=task, machine=machine),
                encode_change("finish", tasks=[task], machine=machine),
                encode_change("lost", tasks=[task], machine=machine),
                encode_change("down", machine=machine),
                encode_change("up", machine=machine),
                encode_change("fail", task=task, machine=machine),
            ]
        )
        believed = (
            list(Scheduler(copy.cell, rng=rng).schedule(copy.queue).placed)
            if rng.random() < 0.3
            else []
        )
        outcome = state.apply(line)
        touched = [
            task,
            *outcome.tasks,
            *(
                name
                for one in believed
                for name in (one.task.name, *(victim.name for victim in one.victims))
            ),
        ]
        copy.refresh(state, touched, [machine])
        agrees(copy, state)


def test_an_unreachable_machine_and_a_crashed_pair_are_constraints() -> None:
    """Such machines are infeasible for the affected task, with a reason, and feasible again when
    they respond.
    """
    state = cell()
    state.apply(encode_change("place", task="web/0", machine="m1"))
    state.apply(encode_change("fail", task="web/0", machine="m1"))
    copy = CachedCopy(state, PendingQueue())
    copy.mark_unreachable("m2", on=True)
    scheduler = Scheduler(copy.cell, rng=Random(0))
    reasons = {
        name: [why_not(scheduler.group(copy.task(state, name).requirement), at) for at in range(3)]
        for name in ("web/0", "web/1")
    }
    assert reasons == {
        "web/0": ["is not crashed!=web/0", "is not unreachable!=yes", ""],
        "web/1": ["", "is not unreachable!=yes", ""],
    }
    copy.mark_unreachable("m2", on=False)
    assert scheduler.decide(copy.task(state, "web/0")) is not None
    assert [
        why_not(scheduler.group(copy.task(state, "web/1").requirement), at) for at in range(3)
    ] == ["", "", ""]


def test_a_crash_that_comes_later_is_learned() -> None:
    """After a crash, the pending task has a new constraint that excludes this machine."""
    state = cell()
    copy = CachedCopy(state, PendingQueue())
    state.apply(encode_change("place", task="web/0", machine="m1"))
    copy.refresh(state, ["web/0"])
    for machine in ("m1", "m2"):
        state.apply(encode_change("place", task="web/0", machine=machine))
        state.apply(encode_change("fail", task="web/0", machine=machine))
        copy.refresh(state, ["web/0"], [machine])
        agrees(copy, state)
    decision = Scheduler(copy.cell, rng=Random(0)).decide(copy.task(state, "web/0"))
    assert decision is not None
    assert decision.machine == "m3"


def test_a_copy_of_a_cell_that_lends_is_made_although_the_limits_do_not_fit() -> None:
    """If reclamation has placed more tasks than the limits allow, the copy still contains them,
    with their reservations.
    """
    state = cell(overcommit=True)
    for index in range(2):
        state.apply(encode_change("place", task=f"web/{index}", machine="m1"))
    state.apply(encode_change("place", task="batch/0", machine="m1"))
    copy = CachedCopy(state, PendingQueue(), reservations={"web/0": (1_000, 0, 0, 0, 0)})
    agrees(copy, state)
    assert copy.cell.reservation(copy.task(state, "web/0"))[0] == 1_000
    copy.reserve({"web/0": (500, 0, 0, 0, 0), "nobody/0": (1, 0, 0, 0, 0)})
    assert copy.cell.reservation(copy.task(state, "web/0"))[0] == 500


def test_an_estimate_waits_for_its_task() -> None:
    """It applies as soon as the copy learns that the task is placed."""
    state = cell()
    copy = CachedCopy(state, PendingQueue())
    copy.reserve({"web/0": (500, 0, 0, 0, 0)})
    state.apply(encode_change("place", task="web/0", machine="m1"))
    copy.refresh(state, ["web/0"])
    assert copy.cell.reservation(copy.task(state, "web/0"))[0] == 500


def test_a_task_that_has_crashed_everywhere_fits_nowhere() -> None:
    """Each crash excludes one more machine."""
    state = cell()
    copy = CachedCopy(state, PendingQueue())
    for machine in ("m1", "m2", "m3"):
        state.apply(encode_change("place", task="web/0", machine=machine))
        state.apply(encode_change("fail", task="web/0", machine=machine))
        copy.refresh(state, ["web/0"], [machine])
    assert Scheduler(copy.cell, rng=Random(0)).decide(copy.task(state, "web/0")) is None
