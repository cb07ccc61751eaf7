"""Ricart-Agrawala lets every process in, one at a time, unless one of them crashes."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import mutex


def test_the_processes_exclude_each_other_in_any_order_of_messages():
    """The algorithm is safe and live without FIFO channels."""
    assert protocol.explore(mutex.system(3)).is_complete
    assert protocol.search(mutex.system(3), steps=2_000).ok


@pytest.mark.parametrize("size", [2, 4])
def test_an_entry_costs_two_messages_per_peer(size):
    """Each of the n entries takes 2(n - 1) messages."""
    assert len(protocol.simulate(mutex.system(size)).where("deliver")) == size * 2 * (size - 1)


def test_one_crash_blocks_everyone():
    """A majority is not enough."""
    nodes = protocol.simulate(mutex.system(3), faults=["at 0 crash p3"])[-1].frame.nodes
    assert nodes.p1.variables.state == nodes.p2.variables.state == "waiting"
