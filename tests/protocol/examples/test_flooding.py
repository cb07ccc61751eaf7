"""Flooding needs one round more than there are crashes."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import flooding


@pytest.mark.parametrize("crashes", [1, 2, 3])
def test_f_rounds_are_too_few_and_one_more_is_enough(crashes):
    """The two survivors of the worst crashes disagree after f rounds, and agree after f + 1."""
    size = crashes + 2
    faults = flooding.worst_crashes(size, crashes)
    for rounds, expected in ((crashes, [1, 2]), (crashes + 1, [1, 1])):
        nodes = protocol.simulate(flooding.system(size, rounds), faults=faults)[-1].frame.nodes
        survivors = [node for node in nodes.values() if node.status == "up"]
        assert [node.variables.decision for node in survivors] == expected
