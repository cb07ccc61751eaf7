"""Tests for checkpoints: which one a run resumes from, and how many are kept."""

from k8sedu.sim.checkpoints import MAX_CHECKPOINTS, Checkpoints
from k8sedu.sim.faults import Fault
from k8sedu.sim.saved_state import Accesses


def test_a_run_resumes_only_where_it_had_the_same_faults() -> None:
    """Faults at the time of a checkpoint or later do not matter."""
    crash, other = Fault.parse("at 15 crash n1"), Fault.parse("at 10 crash n2")
    world, checkpoints = [0], Checkpoints(Accesses())
    for time_us in (10_000, 20_000, 30_000):
        world[0] = time_us
        checkpoints.take(world, time_us, faults=[crash])
    assert checkpoints.resume(29_999, faults=[crash]) == ([20_000], 20_000)
    assert checkpoints.resume(30_000, faults=[other, crash]) == ([10_000], 10_000)


def test_few_are_kept_and_most_of_them_are_recent() -> None:
    """Memory is bounded, and stepping back a little costs little."""
    checkpoints = Checkpoints(Accesses())
    for time_us in range(1, 501):
        checkpoints.take([], time_us, faults=())
    assert len(checkpoints) == MAX_CHECKPOINTS
    for back_us in (0, 2, 5, 20, 100):
        _, from_us = checkpoints.resume(500 - back_us, faults=())
        assert 500 - from_us <= 5 * back_us


def test_a_state_that_cannot_be_saved_gives_no_checkpoint() -> None:
    """The run then starts from time 0."""
    checkpoints = Checkpoints(Accesses())
    checkpoints.take([iter("ab")], 10, faults=())
    assert checkpoints.resume(10, faults=()) == (None, 0)
