"""Multi-Paxos is correct, and its elections differ from Raft's as the lesson on Paxos says."""

import pytest

from k8sedu import protocol
from k8sedu.course import failover

FAULTS = ["at 1 timeout n1", "at 50 block n1 to n5", "at 140 crash n1", "at 150 timeout n5"]
REQUESTS = {"c1": [("x", "+=", 1), ("x", "+=", 2)], "c2": [("y", "+=", 1)]}


class KeepsOwnLog(failover.MultiPaxos):
    """Ignores the entries in the promises."""

    def latest_entries(self):
        """Return only this server's entries."""
        return self.log


def test_the_search_breaks_multi_paxos_only_without_its_first_phase():
    """The invariant is strong enough to notice a leader that does not catch up."""
    assert protocol.search(failover.paxos_group(REQUESTS, 3), steps=15_000, unkind=False).ok
    broken = failover.paxos_group(REQUESTS, 3, KeepsOwnLog)
    found = protocol.find_violation(broken, steps=15_000, unkind=False)
    assert found.violation.name == "agreement"


@pytest.mark.parametrize(("algorithm", "wins", "term"), [("paxos", True, 5), ("raft", False, 1)])
def test_a_server_that_is_behind_wins_only_in_paxos(algorithm, wins, term):
    """The write survives in both. Paxos proposes it again, whereas Raft keeps its term."""
    run = failover.simulate(algorithm, FAULTS)
    command = ("c1", 1, "x", "+=", 1)
    before = run.where("crash")[0].frame.nodes
    assert "answer" in before.c1.calls[0]
    assert (1, command) not in before.n5.variables.log
    assert (failover.leaders(run)[-1][1] == "n5") == wins
    assert run[-1].frame.nodes.n5.variables.log[-1] == (term, command)


def test_the_higher_of_two_ballots_prevails():
    """Two simultaneous candidates need no second timeout."""
    run = failover.simulate("paxos", ["at 1 timeout n1", "at 1 timeout n2"], duration_ms=100)
    assert failover.leaders(run)[-1][1] == "n2"


@pytest.mark.parametrize("algorithm", ["paxos", "raft"])
@pytest.mark.parametrize(("down", "is_answered"), [(2, True), (3, False)])
def test_five_servers_tolerate_two_failures(algorithm, down, is_answered):
    """A leader without a majority commits nothing."""
    crashes = [f"at 50 crash n{5 - number}" for number in range(down)]
    run = failover.simulate(algorithm, ["at 20 timeout n1", *crashes], duration_ms=300)
    assert ("answer" in run[-1].frame.nodes.c1.calls[0]) == is_answered


def test_an_unknown_algorithm_is_one_sentence():
    """The error names both algorithms."""
    with pytest.raises(protocol.CodeError, match='expected "paxos" or "raft"'):
        failover.simulate("zab", [])
