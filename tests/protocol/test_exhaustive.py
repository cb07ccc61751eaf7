from typing import Any

import pytest

from k8sedu.protocol import (
    CodeError,
    Crash,
    Deliver,
    Node,
    Run,
    System,
    Timeout,
    explore,
    replay,
    search,
)
from k8sedu.protocol.data import frozen


class _Gossip(Node):
    """Sends equal messages, also to itself, and forgets a part of its variables in a crash."""

    durable = ("rounds",)

    def __init__(self) -> None:
        self.rounds = 0
        self.heard = 0

    def start(self) -> None:
        if not self.rounds:
            self.set_timer("talk", 10)

    def on_talk(self) -> None:
        self.rounds += 1
        self.send(["a", "b", "b"], "news")

    def on_news(self, sender: str) -> None:
        self.heard = (self.heard + 1) % 3


def gossip(**settings: Any) -> System:
    return System({"a": _Gossip(), "b": _Gossip()}, may_crash=["b"], **settings)


def crashes_of(run: Run) -> int:
    return sum(isinstance(event, Crash) for event in run.events)


def plain_count(system: System, *, duplicates: bool, crashes: int) -> int:
    """Count the states by copying runs, without the tables of the real search."""

    def key(run: Run) -> Any:
        links = [message[:3] for message in (run.sent if duplicates else run.in_flight)]
        nodes = [vars(node) for node in run.nodes.values()]
        return frozen([nodes, run.timers, set(links) if duplicates else sorted(links)])

    runs = [replay(system, [])]
    seen = {(key(runs[0]), 0)}
    for run in runs:
        events = [Deliver(message) for message in (run.sent if duplicates else run.in_flight)]
        events += [Timeout(name, timer) for name in run.nodes for timer in run.timers[name]]
        for event in events + [Crash("b")] * (crashes_of(run) < crashes):
            new = run.copy()
            new.play(event)
            if key(new) != key(run) and (key(new), crashes_of(new)) not in seen:
                seen.add((key(new), crashes_of(new)))
                runs.append(new)
    return len(seen)


@pytest.mark.parametrize("duplicates", [False, True])
@pytest.mark.parametrize("crashes", [0, 1, 2])
def test_it_reaches_the_states_that_runs_reach(duplicates: bool, crashes: int) -> None:
    """The arithmetic on states agrees with events on live nodes."""
    result = explore(gossip(), duplicates=duplicates, crashes=crashes)
    assert result.is_complete
    assert result.states == plain_count(gossip(), duplicates=duplicates, crashes=crashes)


def test_the_counterexample_is_a_shortest_run() -> None:
    """With duplicates, one message arrives twice."""
    system = gossip(always=[lambda world: world.nodes["a"].heard < 2])
    assert len(explore(system).counterexample.events) == 4
    assert len(explore(system, duplicates=True).counterexample.events) == 3


def test_an_invariant_can_remember_the_past() -> None:
    """No single state is wrong, only the step from one to another."""

    def never_falls(world: Any) -> None:
        assert world.nodes["b"].heard >= world.past.get("heard", 0)
        world.past["heard"] = world.nodes["b"].heard

    found = explore(gossip(always=[never_falls]), crashes=1).counterexample
    assert [type(event) for event in found.events] == [Timeout, Deliver, Crash]


def test_the_first_state_is_checked() -> None:
    """Its counterexample has no events."""
    assert explore(gossip(always=[lambda _: False])).counterexample.events == ()


def test_an_unfinished_search_claims_no_proof() -> None:
    """It ends at the limit on states, or at the limit on the length of a run."""

    class Clock(_Gossip):
        def on_talk(self) -> None:
            self.rounds += 1
            self.set_timer("talk", 10)

    endless = System({"a": Clock()}, always=[bool])
    for result in (explore(gossip(always=[bool]), states_max=5), explore(endless)):
        assert result.ok
        assert not result.is_complete
        assert result.sentence.en.endswith("states, but there are more.")


def test_a_search_that_checks_nothing_claims_no_proof() -> None:
    """The system has no invariant, or nothing ever happens in it."""
    for result in (explore(gossip(eventually=[bool])), search(gossip(), steps=50)):
        assert str(result).startswith("The system has no invariant")
    assert "only its initial state" in str(explore(System({"a": Node()}, always=[bool])))


def test_a_proof_names_what_it_leaves_out() -> None:
    """Only the rules and faults that the system declares are listed."""
    text = str(explore(gossip(always=[bool], eventually=[bool])))
    assert all(gap in text for gap in ("progress conditions", "crashes=1", "duplicates=True"))
    assert explore(gossip(), crashes=1, duplicates=True).unchecked == ()
    assert explore(gossip(reliable=True, restarts=False)).unchecked == ()


def test_fifo_links_have_no_duplicates() -> None:
    """The two settings contradict each other."""
    with pytest.raises(CodeError, match="at most once"):
        explore(gossip(fifo=True), duplicates=True)
