"""The Chandy-Lamport snapshot is right if the channels keep their order, and only then."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import snapshot
from k8sedu.sim import Network


@pytest.mark.parametrize("size", [2, 3, 4])
@pytest.mark.parametrize("delay_ms", [2, 7, 22])
def test_the_snapshot_has_all_the_money(size, delay_ms):
    """With FIFO channels, the total is exact, and each channel carries one marker."""
    run = protocol.simulate(snapshot.system(size), network=Network(delay_ms=delay_ms))
    assert snapshot.total(node.variables for node in run[-1].frame.nodes.values()) == 100 * size
    kinds = [step.detail.message_kind for step in run.where("deliver")]
    assert kinds.count("marker") == size * (size - 1)


def test_a_payment_that_overtakes_the_marker_is_counted_twice():
    """The invariant notices a snapshot that is not a consistent cut."""
    moves = ["timeout p1 snapshot", "timeout p1 pay", "deliver money", "deliver all"]
    lab = protocol.lab("snapshot", moves=moves)
    assert snapshot.total(lab.nodes.values()) == 210
    assert lab.violation.name == "money_is_conserved"
