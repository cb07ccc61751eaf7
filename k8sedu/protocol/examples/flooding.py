"""Consensus in a synchronous system: flood all values for some rounds, and decide on the smallest.

With at most f crashes, one of f + 1 rounds has no crash. After that round, all running processes
know the same values. The algorithm relies on every message arriving within its round, so only a
simulation can run it: a search fires timers at any moment, and breaks it without any crash.

Source: Lynch 1996, "Distributed Algorithms", section 6.2 (FloodSet).
"""

from k8sedu.protocol.node import Node
from k8sedu.protocol.system import System, check_count, make_node_names
from k8sedu.protocol.wording import Caption

ROUND_MS = 100


class Process(Node):
    """Sends all values that it knows in every round."""

    def __init__(self, peers: list[str], value: int, rounds: int) -> None:
        self.peers = peers
        self.known = {value}
        self.rounds_left = rounds
        self.decision: int | None = None

    def start(self) -> None:
        """Wait for the first round."""
        self.set_timer("round", ROUND_MS)

    def on_round(self) -> None:
        """Begin the next round, or decide after the last one."""
        if not self.rounds_left:
            self.decision = min(self.known)
            return
        self.rounds_left -= 1
        self.send(self.peers, "values", self.known)
        self.set_timer("round", ROUND_MS)

    def on_values(self, _sender: str, values: set[int]) -> None:
        """Learn the sender's values."""
        self.known |= values

    CAPTIONS = (
        Caption(
            "{name} decides on {decision}",
            "{name} 决定 {decision}",
            sets="decision",
            mark="outcome",
        ),
        Caption("{name} broadcasts {known}", "{name} 广播 {known}", sends="values"),
        Caption("{name} now knows {known}", "{name} 现在知道 {known}", sets="known"),
    )


def system(size: int = 4, rounds: int = 3) -> System:
    """Return the processes p1, p2, …, which propose the values 1, 2, …."""
    check_count("rounds", rounds, least=1)
    names = make_node_names("p", size)
    nodes = {
        name: Process([peer for peer in names if peer != name], value, rounds)
        for value, name in enumerate(names, start=1)
    }
    return System(nodes, reliable=True)


def worst_crashes(size: int, crashes: int) -> list[str]:
    """Return faults in which one process crashes per round, and only the next one hears from it.

    >>> worst_crashes(3, 1)
    ['at 99 block p1 to p3', 'at 150 crash p1']
    """
    faults = []
    for number in range(1, crashes + 1):
        start_ms = number * ROUND_MS
        later = range(number + 2, size + 1)
        faults += [f"at {start_ms - 1} block p{number} to p{other}" for other in later]
        faults.append(f"at {start_ms + ROUND_MS // 2} crash p{number}")
    return faults
