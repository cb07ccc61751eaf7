from random import Random
from typing import Any

from k8sedu.protocol import Deliver, Node, Run, System, replay
from k8sedu.protocol.pauses import Pauser

SERVERS = ("a", "b")


class _Counter(Node):
    """Notes the newest request, and tells the other server that it is alive."""

    def __init__(self) -> None:
        self.newest = 0

    def on_ask(self, client: str, number: int) -> None:
        self.newest = max(self.newest, number)
        self.send([name for name in SERVERS if name != self.name], "alive")
        self.send(client, "answer", number)

    def on_alive(self, sender: str) -> None:
        pass


class _Client(Node):
    def __init__(self) -> None:
        self.number = 0

    def start(self) -> None:
        self.number += 1
        self.called(self.number)
        self.send(SERVERS, "ask", self.number)

    def on_answer(self, sender: str, number: int) -> None:
        if number == self.number:
            self.returned(sender)
            self.start()


def nobody_skips(world: Any) -> None:
    """No server skips two requests."""
    for name in SERVERS:
        newest = world.nodes[name].newest
        assert newest <= world.past.get(name, 0) + 2, f"{name} skips to {newest}"
        world.past[name] = newest


def paused(seed: int, **settings: Any) -> Run:
    nodes = {"a": _Counter(), "b": _Counter(), "client": _Client()}
    run = Run(System(nodes, may_crash=SERVERS, **settings))
    run.start()
    return Pauser(run, Random(seed)).pause_and_wake()


def test_a_server_wakes_to_the_newest_request() -> None:
    """It has missed the others, and the run that comes back violates the rule again."""
    for seed in range(5):
        run = paused(seed, always=[nobody_skips])
        assert run.violation is not None
        assert replay(run.system, run.events).violation == run.violation


def test_a_pause_duplicates_no_message() -> None:
    """So it also suits a reliable network, although the server wakes several times."""
    for seed in range(5):
        run = paused(seed, always=[nobody_skips], reliable=True)
        messages = [event.message for event in run.events if isinstance(event, Deliver)]
        assert len(messages) == len(set(messages)) > 5
