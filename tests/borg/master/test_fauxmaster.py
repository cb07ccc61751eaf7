"""Tests for Fauxmaster: it uses the real scheduling code, and queries change nothing."""

from k8sedu.borg.master.borgmaster import CellState
from k8sedu.borg.master.checkpoint import Checkpoint
from k8sedu.borg.master.fauxmaster import Fauxmaster
from k8sedu.borg.sim import simulate
from k8sedu.workload import Job, Machine, Resources

FOUR = Resources.of(cpu="4", memory="8Gi")


def faux(*jobs: Job, machines: int = 2) -> Fauxmaster:
    """Return a cell with these pending jobs."""
    state = CellState([Machine(f"m{number}", FOUR) for number in range(1, machines + 1)])
    for job in jobs:
        state.submit(job)
    return Fauxmaster(Checkpoint(state.dump(), ()))


def batch(tasks: int) -> Job:
    """Return tasks with one core each."""
    return Job("batch", "ann", Resources.of(cpu="1", memory="1Gi"), tasks=tasks, priority=100)


def test_all_pending_tasks_are_scheduled_and_the_stubs_obey() -> None:
    """Tasks that fit are placed and running, and the others are listed."""
    asked = faux(batch(10))
    answer = asked.schedule_all_pending()
    assert (len(answer.placed), answer.refused, answer.evicted) == (8, ("batch/8", "batch/9"), ())
    asked.check()
    assert sum(len(borglet.running) for borglet in asked.borglets.values()) == 8


def test_capacity_is_counted_without_touching_the_cell() -> None:
    """Two machines with four cores each have space for two tasks with three cores, and then for
    none.
    """
    asked, before = faux(), faux().state.dump()
    big = Job("big", "ann", Resources.of(cpu="3", memory="1Gi"))
    assert (asked.how_many_fit(big), asked.how_many_fit(big)) == (2, 2)
    assert asked.state.dump() == before
    asked.submit(big._replace(tasks=2))
    asked.schedule_all_pending()
    assert asked.how_many_fit(big) == 0


def test_one_is_told_whom_a_job_would_push_out() -> None:
    """A production job would evict batch tasks, but the query does not do it."""
    asked = faux(batch(8))
    asked.schedule_all_pending()
    before = asked.state.dump()
    victims = asked.would_evict(
        Job("web", "bob", Resources.of(cpu="2", memory="1Gi"), priority=200)
    )
    assert len(victims) == 2
    assert all(victim.startswith("batch/") for victim in victims)
    assert (
        asked.would_evict(Job("more", "bob", Resources.of(cpu="2", memory="1Gi"), priority=100))
        == ()
    )
    assert asked.state.dump() == before


def test_a_checkpoint_of_a_run_goes_on_at_the_desk() -> None:
    """Tasks that were pending at that time of the run are scheduled in the next pass."""
    trace = simulate(seed=5, duration_ms=10_000, frames=False)
    asked = Fauxmaster(Checkpoint.of(trace))
    waiting = list(asked.state.pending)
    answer = asked.schedule_all_pending()
    assert sorted([*(task for task, _ in answer.placed), *answer.refused]) == sorted(
        [*waiting, *answer.evicted]
    )
    asked.check()


def test_a_question_ignores_other_pending_tasks() -> None:
    """They take none of the eight cores, and are not counted."""
    half = Job("half", "bob", Resources.of(cpu="2", memory="1Gi"))
    assert faux(batch(3)).how_many_fit(half, most=9) == 4


def test_the_victims_of_every_task_are_stopped() -> None:
    """Two production tasks of one core each evict two batch tasks."""
    master = faux(batch(4), machines=1)
    master.schedule_all_pending()
    master.submit(batch(2)._replace(name="web", priority=200))
    assert sorted(master.schedule_all_pending().evicted) == ["batch/2", "batch/3"]
    assert sorted(master.borglets["m1"].running) == ["batch/0", "batch/1", "web/0", "web/1"]
