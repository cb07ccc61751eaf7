"""Each broadcast keeps its own guarantee, and not the next stronger one."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import broadcast


def deliverers(run):
    """Return the processes that have delivered the message at any time."""
    nodes = (each for step in run for each in step.frame.nodes.items())
    return sorted({name for name, node in nodes if node.variables.get("delivered")})


@pytest.mark.parametrize(
    ("process", "after_one_copy", "after_no_copy", "messages"),
    [
        (broadcast.BestEffort, ["p1", "p2"], ["p1"], 2),
        (broadcast.Eager, ["p1", "p2", "p3"], ["p1"], 6),
        (broadcast.Uniform, ["p1", "p2", "p3"], [], 6),
    ],
)
def test_a_sender_crashes_halfway(process, after_one_copy, after_no_copy, messages):
    """Relaying gives agreement for n(n - 1) messages, and waiting makes the agreement uniform."""
    system = broadcast.system(3, process)
    one_copy = protocol.simulate(system, faults=["at 0 block p1 to p3", "at 60 crash p1"])
    no_copy = protocol.simulate(system, faults=["at 0 partition p1 | p2 p3", "at 60 crash p1"])
    assert deliverers(one_copy) == after_one_copy
    assert bool(one_copy[-1].detail.unmet) == ("p3" not in after_one_copy)
    assert deliverers(no_copy) == after_no_copy
    assert len(protocol.simulate(system).where("deliver")) == messages
