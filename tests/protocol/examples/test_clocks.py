"""Lamport and vector clocks order the events of a run."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import clocks


@pytest.mark.parametrize("seed", range(3))
def test_vector_clocks_are_exactly_the_order_of_the_run(seed):
    """One vector is smaller than another if and only if the trace has a path between the events."""
    events = [step for step in protocol.simulate("clocks", seed=seed) if step.actor]
    causes = {0: set()}
    latest = dict.fromkeys(clocks.NAMES, 0)
    for step in events:
        direct = {latest[step.actor], step.detail.get("sent_in", 0)}
        causes[step.index] = direct.union(*(causes[index] for index in direct))
        latest[step.actor] = step.index
    vectors = {step.index: step.frame.nodes[step.actor].variables.vector for step in events}
    assert len(vectors) > 8
    for one, early in vectors.items():
        for other, late in vectors.items():
            assert clocks.happens_before(early, late) == (one in causes[other])


def test_a_lamport_clock_must_catch_up():
    """The clock condition holds in all runs, unless a process ignores the timestamp."""
    assert protocol.explore(clocks.system(events=1)).is_complete
    found = protocol.explore(clocks.system(process=clocks.IgnoresTimestamp)).counterexample
    assert len(found.events) == 2
