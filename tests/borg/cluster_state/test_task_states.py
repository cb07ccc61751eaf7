"""The life cycle of a task, and the master that follows it."""

import pytest

from k8sedu.borg.cluster_state.task_states import TransitionError, next_state
from k8sedu.borg.master.borgmaster import CellState, encode_change
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.resources import Resources


@pytest.mark.parametrize(
    ("line", "runs_again"),
    [
        (encode_change("place", task="web/1", machine="m1", victims=["web/0"]), True),
        (encode_change("fail", task="web/0", machine="m1"), True),
        (encode_change("lost", tasks=["web/0"], machine="m1"), True),
        (encode_change("down", machine="m1"), True),
        (encode_change("finish", tasks=["web/0", "web/0"], machine="m1"), False),
    ],
)
def test_only_a_finished_task_stays_dead(line: str, runs_again: bool) -> None:
    """A task that is evicted, fails or is lost becomes pending; a finished task does not."""
    state = CellState([Machine("m1", Resources.of(cpu="4"))])
    state.submit(Job("web", "ann", Resources.of(cpu="3"), tasks=2))
    state.apply(encode_change("place", task="web/0", machine="m1"))
    assert state.apply(line).tasks.count("web/0") == 1
    assert "web/0" not in state.books
    assert ("web/0" in state.pending) == runs_again


def test_an_impossible_event_names_the_possible_ones() -> None:
    """A pending task cannot be evicted."""
    with pytest.raises(TransitionError, match="possible events: schedule, update, kill"):
        next_state("pending", "evict")
