import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import paxos


def test_the_number_of_states_is_the_published_one() -> None:
    """The count is that of Stateright's `paxos.rs`, for three servers and two clients."""
    result = protocol.explore(paxos.system())
    assert (result.states, result.is_complete, result.ok) == (16_668, True, True)


@pytest.mark.parametrize(
    ("bug", "crashes", "events"),
    [("keeps-own-value", 0, 10), ("breaks-promise", 0, 10), ("forgets-promise", 1, 11)],
)
def test_each_classic_bug_chooses_two_values(bug: str, crashes: int, events: int) -> None:
    """The correct server survives the same events."""
    found = protocol.explore(paxos.system(server=paxos.BUGS[bug]), crashes=crashes).counterexample
    assert (found.violation.name, len(found.events)) == ("agreement", events)
    assert protocol.replay(paxos.system(), found.events).violation is None


def test_a_read_before_the_decision_is_not_linearizable() -> None:
    """The history shows a bug that the servers' variables do not."""

    class Hasty(paxos.Server):
        def on_read(self, client: str) -> None:
            self.send(client, "value", self.accepted[1][1] if self.accepted else "")

    result = protocol.explore(paxos.system(1, Hasty))
    assert result.sentence.en.endswith("is violated: c1: x=A → A; c1: x? → nothing.")


def test_random_faults_do_not_break_it() -> None:
    """Duplicates, crashes and a third proposer are harmless, with three servers and with five."""
    assert protocol.search(paxos.system(3), paxos.system(3, servers=5), steps=8_000).ok


@pytest.mark.parametrize(("duplicates", "crashes"), [(False, 2), (True, 1)])
def test_no_crash_breaks_it(duplicates: bool, crashes: int) -> None:
    """The durable variables are enough, in every reachable state."""
    assert protocol.explore(paxos.system(), duplicates=duplicates, crashes=crashes).is_complete
