"""Overlapping quorums find a completed write, and a write-back makes the reads linearizable."""

from k8sedu import protocol
from k8sedu.protocol.examples import register


def test_one_read_needs_only_overlapping_quorums():
    """A single read is right if R + W > N, and can be stale otherwise."""
    assert protocol.explore(register.system(reads=1)).is_complete
    assert not protocol.explore(register.system(reads=1, read_quorum=1)).ok


def test_a_second_read_can_go_back_in_time():
    """Without a write-back, the reader can see the new value and then the old one."""
    lab = protocol.lab(protocol.explore(register.system()))
    assert [call.answer for call in lab.trace[-1].frame.nodes.reader.calls] == ["new", "old"]


def test_a_write_back_closes_the_gap():
    """A search that finds the anomaly without the write-back finds nothing with it."""
    assert not protocol.search(register.system(), steps=5_000).ok
    assert protocol.search(register.system(write_back=True), steps=5_000).ok
    run = protocol.simulate(register.system(write_back=True), faults=["at 0 crash r1"])
    assert [call.answer for call in run[-1].frame.nodes.reader.calls] == ["new", "new"]
