"""The Bully election picks the highest node, and is not safe in a partition."""

from k8sedu import protocol
from k8sedu.protocol.examples import bully


def test_the_bully_wins_but_a_partition_makes_two_leaders():
    """The highest running node takes over, also when it comes back."""
    faults = ["at 500 crash n4", "at 1000 restart n4"]
    run = protocol.simulate("bully", duration_ms=1_500, faults=faults)
    assert [run.at_ms(ms).frame.nodes.n1.variables.leader for ms in (499, 999, 1499)] == [
        "n4",
        "n3",
        "n4",
    ]
    assert protocol.search(bully.system(), steps=5_000).ok
    split = protocol.simulate(bully.system(exclusive=True), faults="at 0 partition n4")
    assert split[-1].detail.name == "one_leader"
