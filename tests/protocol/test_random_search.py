import os
import subprocess
import sys
from typing import Any

import pytest

from k8sedu.language import using_language
from k8sedu.protocol import (
    Calm,
    Counterexample,
    Crash,
    Deliver,
    Node,
    System,
    Timeout,
    find_violation,
    replay,
    search,
    shrink,
)
from k8sedu.protocol.examples import paxos


class _Candidate(Node):
    """Elects a leader once, without terms. Its vote is not durable."""

    def __init__(self, peers: list[str]) -> None:
        self.peers = peers
        self.voted_for: str | None = None
        self.votes: set[str] = set()

    def start(self) -> None:
        self.set_timer("stand", 100, 200)

    def on_stand(self) -> None:
        if self.voted_for in (None, self.name):
            self.voted_for = self.name
            self.votes.add(self.name)
            self.send(self.peers, "ask")
            self.start()

    def on_ask(self, sender: str) -> None:
        if self.voted_for in (None, sender):
            self.voted_for = sender
            self.send(sender, "vote")

    def on_vote(self, sender: str) -> None:
        self.votes.add(sender)


def leaders(world: Any) -> list[str]:
    return [name for name, node in world.nodes.items() if 2 * len(node.votes) > len(world.nodes)]


def one_leader(world: Any) -> None:
    """At most one node ever leads."""
    for name in leaders(world):
        assert world.past.setdefault("leader", name) == name


def election(size: int = 3, **settings: Any) -> System:
    names = [f"n{number}" for number in range(1, size + 1)]
    nodes = {name: _Candidate([peer for peer in names if peer != name]) for name in names}
    return System(nodes, **{"always": [one_leader], "may_crash": names} | settings)


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("sketch", [None, lambda world: len(leaders(world))])
def test_a_shrunk_run_needs_each_of_its_events(seed: int, sketch: Any) -> None:
    """The bug needs a crash, and shrinking keeps the same violation."""
    found = find_violation(election(sketch=sketch), seed=seed)
    events = shrink(found).events
    assert len(events) <= min(len(found.events), 8)
    assert any(isinstance(event, Crash) for event in events)
    assert replay(found.system, events).violation == found.violation
    for index in range(len(events)):
        assert replay(found.system, events[:index] + events[index + 1 :]).violation is None


def test_without_restarts_the_same_protocol_is_safe() -> None:
    """Notes in `world.past` do not leak from one run into another."""
    system = election(restarts=False, sketch=lambda world: len(leaders(world)))
    assert str(search(system, steps=4_000)) == "A random search of 4,000 steps found no violation."


def test_the_counterexample_has_the_smallest_group() -> None:
    """The bug is found in a large group first."""
    systems = [election(4)] * 30 + [election(3)]
    assert len(find_violation(*systems).system.names) == 4
    assert len(search(*systems).system.names) == 3


def test_a_split_vote_is_a_lack_of_progress() -> None:
    """Shrinking also makes the timeouts fair and brings nodes back, where that is possible."""
    system = election(always=[], eventually=[lambda world: bool(leaders(world))], restarts=False)
    found = search(system).counterexample
    assert found.violation.kind == "progress"
    assert isinstance(found.events[-1], Calm)
    assert not found.is_unkind
    assert "the network becomes calm\nThe network is calm, but" in str(found)


def test_only_unkind_timeouts_starve_a_node() -> None:
    """With fair timeouts, each of two rivals wins a race sooner or later."""

    class Rival(Node):
        def __init__(self, other: str) -> None:
            self.other = other
            self.has_won = False

        def start(self) -> None:
            self.set_timer("race", 1_000, 9_000)

        def on_race(self) -> None:
            self.has_won = True
            self.send([self.name, self.other], "again")

        def on_again(self, sender: str) -> None:
            self.start()

    def both_win(world: Any) -> bool:
        return all(node.has_won for node in world.nodes.values())

    nodes = {"a": Rival("b"), "b": Rival("a")}
    system = System(nodes, eventually=[both_win], may_crash=nodes, reliable=True)
    assert all(replay(system, [Calm(seed=seed)]).violation is None for seed in range(0, 10, 2))
    assert replay(system, [Calm(seed=1)]).violation.name == "both_win"


def test_multiplying_messages_are_a_violation(monkeypatch: pytest.MonkeyPatch) -> None:
    """A calm phase ends although its messages do not."""
    monkeypatch.setattr("k8sedu.protocol.calm.EVENTS_MAX", 1_000)

    class Echo(Node):
        def start(self) -> None:
            self.send(self.name, "echo")

        def on_echo(self, sender: str) -> None:
            self.send([sender, sender], "echo")

    system = System({"a": Echo()}, eventually=[lambda _: True], reliable=True)
    assert replay(system, [Calm()]).violation.kind == "storm"
    assert "a sends echo to a 2,001 times" in replay(system, [Calm()]).violation.sentence.en


@pytest.mark.parametrize("reliable", [False, True])
def test_only_an_unreliable_network_duplicates(reliable: bool) -> None:
    """One message is sent, and the receiver counts how often it arrives."""

    class Once(Node):
        def __init__(self) -> None:
            self.count = 0

        def start(self) -> None:
            self.send(self.name, "add")

        def on_add(self, sender: str) -> None:
            self.count += 1

    rules = [lambda world: world.nodes["a"].count <= 1]
    assert search(System({"a": Once()}, always=rules, reliable=reliable), steps=500).ok == reliable


def test_a_counterexample_reads_in_chinese() -> None:
    """The events and the sentence follow the chosen language."""
    result = search(paxos.system(server=paxos.KeepsOwnValue))
    with using_language("zh"):
        lines = str(result).splitlines()
    assert all("收到" in line for line in lines[:-1])
    assert lines[-1].startswith("不变式“至多有一个值被选定”被违反：")


def test_an_invariant_that_breaks_in_a_calm_phase_gets_plain_events() -> None:
    """Shrinking leaves out most of what happens in the phase."""
    system = election(always=[lambda world: not leaders(world)], eventually=[lambda _: True])
    run = replay(system, [Calm()])
    events = shrink(Counterexample(system, tuple(run.events), run.violation)).events
    assert [type(event) for event in events] == [Timeout, Deliver, Deliver]


PROGRAM = """
from k8sedu import protocol
from k8sedu.protocol.examples import paxos
system = paxos.system(server=lambda peers: paxos.BreaksPromise(set(peers)), servers=4)
for result in protocol.search(system), protocol.explore(system, states_max=2_000):
    print(result, result.steps, result.states)
"""


def test_the_same_code_gets_the_same_verdict_in_every_process() -> None:
    """The peers are a set, whose order differs between the processes."""
    outputs = {
        subprocess.check_output(
            [sys.executable, "-c", PROGRAM], env=os.environ | {"PYTHONHASHSEED": seed}
        )
        for seed in ("1", "2")
    }
    (output,) = outputs
    assert b"is violated" in output


def test_a_calm_phase_does_not_repeat_calls_that_change_nothing(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """The run is the same as a recorded one, which calls every handler."""

    class Pinger(Node):
        def __init__(self) -> None:
            self.pings = 0

        def start(self) -> None:
            self.set_timer("beat", 50)

        def on_beat(self) -> None:
            self.send(self.name, "ping", self.pings)
            self.start()

        def on_ping(self, sender: str, pings: int) -> None:
            print("ping")  # noqa: T201 (counts the calls)
            self.pings = min(pings + 1, 3)

    system = System({"a": Pinger()}, eventually=[lambda world: world.nodes["a"].pings == 3])
    quick = replay(system, [Calm()])
    assert capsys.readouterr().out.count("ping") == 4
    recorded = replay(system, [Calm()], record=True)
    assert sum(step.printed == "ping\n" for step in recorded.steps) > 20
    assert (quick.calm_events, quick.sent) == (recorded.calm_events, recorded.sent)
