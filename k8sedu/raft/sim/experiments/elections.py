"""Run one election after another, as fast as Python can, with real servers, a queue of messages,
and nothing else.

The experiments of the papers need one number from each of thousands of runs. So there is no trace,
client or disk here: only the servers that are up (the same `Node` as everywhere), their timers, and
the messages in flight. A tick is one microsecond. Crashed servers are simply absent, and messages
to them are lost.

Time jumps from one event to the next. If a timer and a message are due in the same microsecond, the
timer comes first, as in AvailSim.

Source: thesis §9 (ongardie/dissertation, leaderelection/); ongardie/availsim sim.rs.
Left out: SimPy. Five timers and a heap need no processes, and a plain loop is three times as fast.
"""

import heapq
from collections.abc import Callable, Mapping
from random import Random

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import HardState, Ready
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.papers.curves import Curve

ELECTIONS_ONLY = Rules.without("no_op_on_election")
"""New leaders do not write an empty entry in these experiments, because the papers' logs keep their
lengths across elections.
"""


class Group:
    """The servers of one trial, and the messages between them.

    `delay_us` returns the delay of a message, or None to drop it.

    >>> nodes = {
    ...     name: create_server(name, ("n1", "n2", "n3"), Config(), Random(name))
    ...     for name in ("n1", "n2", "n3")
    ... }
    >>> group = Group(nodes, delay_us=lambda message: 10)
    >>> while group.advance()[0].role != "leader":
    ...     pass
    >>> 150 < group.now_us < 330
    True
    """

    __slots__ = ("_delay_us", "_inflight", "_sent", "_timers_us", "nodes", "now_us")

    def __init__(
        self, nodes: Mapping[str, Node], *, delay_us: Callable[[Message], int | None]
    ) -> None:
        self.nodes = nodes
        self.now_us = 0
        self._delay_us = delay_us
        self._inflight: list[tuple[int, int, Message]] = []
        """A heap of (time of arrival, sequence number, message)."""
        self._sent = 0
        self._timers_us = {name: node.due_ticks() for name, node in nodes.items()}

    def advance(self) -> tuple[Node, Ready]:
        """Advance to the next timer or message; return the server that acted, and its Ready.

        Complexity: O(n) for n servers, O(log m) for m messages in flight.
        """
        timers_us = self._timers_us
        due_us = min(timers_us.values())
        if self._inflight and self._inflight[0][0] < due_us:
            due_us, _, message = heapq.heappop(self._inflight)
            node = self.nodes[message.receiver]
            # No timer is due before this message, so only the clock has to catch up.
            node.now_ticks = due_us
            ready = node.step(message)
        else:
            due_name = next(name for name, timer_us in timers_us.items() if timer_us == due_us)
            node = self.nodes[due_name]
            ready = node.tick(due_us - node.now_ticks)
        self.now_us = due_us
        timers_us[node.id] = due_us + node.due_ticks()
        for message in ready.messages:
            if message.receiver in timers_us:
                self._send_message(message)
        return node, ready

    def _send_message(self, message: Message) -> None:
        delay_us = self._delay_us(message)
        if delay_us is not None:
            self._sent += 1
            heapq.heappush(self._inflight, (self.now_us + delay_us, self._sent, message))


def create_server(
    name: str,
    voters: tuple[str, ...],
    config: Config,
    generator: Random,
    *,
    log_length: int = 0,
    term: int = 0,
) -> Node:
    """Create a follower with a new timer and a log of the given length; elections compare only the
    end of logs.
    """
    storage = Storage(Snapshot(index=0, term=0, voters=voters))
    storage.entries = [Entry(term, index) for index in range(1, log_length + 1)]
    storage.hard_state = HardState(term)
    return Node(name, storage=storage, config=config, rules=ELECTIONS_ONLY, generator=generator)


def curves_of(times_ms: Mapping[str, list[float | None]]) -> dict[str, Curve]:
    """Return one curve per name; None is a trial without a leader."""
    finished = {
        name: [time_ms for time_ms in times if time_ms is not None]
        for name, times in times_ms.items()
    }
    return {
        name: Curve.measured(name, finished[name], unfinished=len(times) - len(finished[name]))
        for name, times in times_ms.items()
    }


def server_names(size: int) -> tuple[str, ...]:
    """Return the names of the servers: n1, n2, …"""
    return tuple(f"n{number}" for number in range(1, size + 1))
