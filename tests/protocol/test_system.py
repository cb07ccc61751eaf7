"""Both searches, shrinking and simulations keep the order of FIFO links."""

from functools import partial
from itertools import combinations
from typing import Any

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import snapshot
from k8sedu.sim.network import Network

WORD = "aa-ba"
SEARCHES = [protocol.explore, partial(protocol.search, steps=6_000)]


class Speller(protocol.Node):
    """Sends a word letter by letter. It notes a request, so that some runs have a pause."""

    def start(self) -> None:
        """Send the letters."""
        self.called("spell")
        for letter in WORD:
            self.send("reader", "letter", letter)

    def on_done(self, _: str) -> None:
        """Take the answer."""
        self.returned(None)
        self.called("wait")


class Reader(protocol.Node):
    """Collects the letters of each sender."""

    def __init__(self) -> None:
        self.words = {"p": "", "q": ""}

    def on_letter(self, sender: str, letter: str) -> None:
        """Ignore a hyphen, which must not block its link."""
        self.words[sender] += letter.strip("-")
        if letter == "b":
            self.send(sender, "done")


def spelling(rule: Any, *, reliable: bool) -> protocol.System:
    """Return a system whose invariant gets the letters that have arrived from p."""
    nodes = {"p": Speller(), "q": Speller(), "reader": Reader()}
    always = [lambda world: rule(world.nodes["reader"].words["p"])]
    return protocol.System(nodes, always=always, reliable=reliable, fifo=True)


@pytest.mark.parametrize("search", SEARCHES)
@pytest.mark.parametrize("reliable", [True, False])
def test_a_fifo_link_delivers_exactly_what_its_order_allows(search: Any, reliable: bool) -> None:
    """A reliable link delivers every prefix, and an unreliable one every subsequence."""
    seen: set[str] = set()
    assert search(spelling(seen.add, reliable=reliable)).ok
    words = {"".join(letters) for size in range(5) for letters in combinations("aaba", size)}
    assert seen == {word for word in words if not reliable or "aaba".startswith(word)}


@pytest.mark.parametrize("search", SEARCHES)
@pytest.mark.parametrize(("reliable", "events"), [(True, 4), (False, 1)])
def test_a_counterexample_keeps_the_order(search: Any, reliable: bool, events: int) -> None:
    """Shrinking may lose a message only on an unreliable link, and the lab repeats the run."""
    result = search(spelling(lambda word: "b" not in word, reliable=reliable))
    assert len(result.counterexample.events) == events
    assert protocol.lab(result).violation == result.counterexample.violation


def test_a_simulation_keeps_the_order() -> None:
    """A fast message waits for the slow ones before it."""
    system = spelling("aaba".startswith, reliable=True)
    run = protocol.simulate(system, network=Network(delay_ms=(1, 100)))
    assert dict(run[-1].frame.nodes.reader.variables.words) == {"p": "aaba", "q": "aaba"}


def test_a_snapshot_is_correct_on_fifo_links() -> None:
    """Chandy and Lamport assume them."""
    assert protocol.explore(snapshot.system(3, fifo=True)).is_complete
    assert not protocol.explore(snapshot.system(3)).ok
