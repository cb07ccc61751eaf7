"""Multi-Paxos and Raft with the same five servers, timers and client, to compare their elections.

A Raft server votes only for a candidate whose log is up to date. A Multi-Paxos server supports any
candidate with a higher ballot, and sends its log along, so the winner catches up before it leads.

Ballots are integers, and no two servers share one: of five servers, n1 has 1, 6, 11 and so on.

>>> faults = ["at 1 timeout n1", "at 140 crash n1", "at 150 timeout n4"]
>>> [name for _, name in leaders(simulate("paxos", faults))]
['n1', 'n4']

Source: Lamport 2001, "Paxos Made Simple", section 3; Howard and Mortier 2020, "Paxos vs Raft".
Left out: a state machine, and holes in the log, because every message carries the whole log.
"""

from collections.abc import Sequence
from typing import Any

from k8sedu import protocol
from k8sedu.course import reference_raft
from k8sedu.language import say
from k8sedu.protocol.errors import refusal
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System
from k8sedu.protocol.wording import Caption
from k8sedu.raft.whole import rules, stages
from k8sedu.raft.whole.client import Client, Request
from k8sedu.trace import Trace

type Entry = tuple[int, tuple[Any, ...]]
"""The ballot in which a command was accepted, and the command."""

REQUESTS = {"c1": [("x", "+=", 1)]}
TITLES = {"paxos": "Multi-Paxos", "raft": "Raft"}


class MultiPaxos(Node):
    """Runs phase 1 once for all slots of the log, and then phase 2 for each command."""

    durable = ("ballot", "log")

    def __init__(self, peers: list[str]) -> None:
        self.peers = peers
        self.majority = (len(peers) + 1) // 2 + 1
        self.ballot = 0
        self.log: list[Entry] = []
        self.role = "follower"
        self.commit_index = 0
        self.promises: dict[str, list[Entry]] = {}
        self.accepted: dict[str, int] = {}

    def start(self) -> None:
        """Wait for a leader."""
        self.set_timer("election_timeout", 150, 300)

    def follow(self, ballot: int) -> None:
        """Promise to ignore all lower ballots."""
        self.ballot = ballot
        self.role = "follower"
        self.cancel_timer("heartbeat")
        self.start()

    def on_election_timeout(self) -> None:
        """Phase 1a: begin this server's next ballot."""
        names = sorted([self.name, *self.peers])
        # The next higher ballot that belongs to this server.
        self.ballot += 1 + (names.index(self.name) - self.ballot) % len(names)
        self.role = "candidate"
        self.promises = {self.name: list(self.log)}
        self.send(self.peers, "prepare", self.ballot)
        self.start()

    def on_prepare(self, candidate: str, ballot: int) -> None:
        """Phase 1b: support any higher ballot, whatever the candidate's log contains."""
        if ballot > self.ballot:
            self.follow(ballot)
            self.send(candidate, "promise", ballot, self.log)

    def on_promise(self, sender: str, ballot: int, log: list[Entry]) -> None:
        """Phase 2a: with a majority, propose the latest reported command of each slot."""
        if self.role == "candidate" and ballot == self.ballot:
            self.promises[sender] = log
            if len(self.promises) >= self.majority:
                self.log = [(ballot, command) for _, command in self.latest_entries()]
                self.role = "leader"
                self.accepted = dict.fromkeys(self.peers, 0)
                self.cancel_timer("election_timeout")
                self.on_heartbeat()

    def latest_entries(self) -> list[Entry]:
        """Return the reported entry with the highest ballot for each slot."""
        logs = self.promises.values()
        slots = range(max(map(len, logs)))
        return [max(log[slot] for log in logs if slot < len(log)) for slot in slots]

    def on_heartbeat(self) -> None:
        """Ask the others to accept the log."""
        self.send(self.peers, "accept", self.ballot, self.log, self.commit_index)
        self.set_timer("heartbeat", 50)

    def on_accept(self, leader: str, ballot: int, log: list[Entry], chosen: int) -> None:
        """Phase 2b: accept these slots, unless that breaks a promise."""
        if ballot >= self.ballot:
            self.follow(ballot)
            self.log[: len(log)] = log
            self.commit_index = max(self.commit_index, chosen)
        self.send(leader, "accepted", self.ballot, len(log) if ballot == self.ballot else 0)

    def on_accepted(self, sender: str, ballot: int, slots: int) -> None:
        """Answer the requests that a majority has accepted."""
        if ballot > self.ballot:
            self.follow(ballot)
        elif self.role == "leader" and ballot == self.ballot:
            self.accepted[sender] = max(self.accepted[sender], slots)
            chosen = sorted([len(self.log), *self.accepted.values()])[-self.majority]
            for _, (client, number, *_request) in self.log[self.commit_index : chosen]:
                self.send(client, "answer", number, "ok")
            self.commit_index = max(self.commit_index, chosen)

    def on_request(self, client: str, number: int, key: str, verb: str, value: int) -> None:
        """Propose a command for the next free slot."""
        if self.role == "leader":
            self.log.append((self.ballot, (client, number, key, verb, value)))
            self.on_heartbeat()

    CAPTIONS = (
        Caption(
            "{name} times out and starts ballot {ballot}",
            "{name} 超时，发起提案 {ballot}",
            sends="prepare",
        ),
        Caption(
            "{name} promises ballot {ballot} and sends its log to {sender}",
            "{name} 对编号 {ballot} 作出承诺，并把日志发给 {sender}",
            sends="promise",
        ),
        Caption(
            "{name} has a majority, adopts the reported entries and leads",
            "{name} 得到多数派支持，采用报告的条目，成为领导者",
            on="promise",
            sets="role",
        ),
        Caption(
            "{name} counts the promise of {sender}", "{name} 记下 {sender} 的承诺", sets="promises"
        ),
        Caption(
            "{name} accepts entries in ballot {ballot}",
            "{name} 以编号 {ballot} 接受条目",
            sets="log",
        ),
    )


@in_chinese("日志的每个位置至多有一条命令被选定。")
def agreement(world: World) -> None:
    """At most one command is chosen for each slot of the log."""
    for name, node in world.nodes.items():
        if isinstance(node, MultiPaxos):
            for slot, (_, command) in enumerate(node.log[: node.commit_index], 1):
                assert world.past.setdefault(slot, command) == command, say(
                    "{name} has another command in slot {slot}",
                    "{name} 在位置 {slot} 上的命令与之前选定的不同",
                    name=name,
                    slot=slot,
                )


def paxos_group(
    requests: dict[str, Sequence[Request]], size: int = 5, server: type[Node] = MultiPaxos
) -> System:
    """Return the Multi-Paxos servers n1, n2, …, and clients with these requests."""
    names = [f"n{number}" for number in range(1, size + 1)]
    server_class: Any = server
    nodes = {name: server_class([peer for peer in names if peer != name]) for name in names}
    return System(
        nodes
        | {name: Client(names, client_requests) for name, client_requests in requests.items()},
        always=[agreement],
        eventually=[rules.requests_are_answered],
        may_crash=names,
        may_stay_down=(size - 1) // 2,
    )


def simulate(
    algorithm: str, faults: Sequence[str], *, seed: int = 0, duration_ms: float = 500
) -> Trace:
    """Run five servers of "paxos" or "raft", and a client that writes once after 100 ms.

    Raises:
        CodeError: the algorithm is unknown.
    """
    if algorithm == "paxos":
        system = paxos_group(dict(REQUESTS))
    elif algorithm == "raft":
        stage = stages.STAGES["persistence"]._replace(requests=REQUESTS)
        system = stages.group(reference_raft.Server, stage, size=5)
    else:
        raise refusal(
            'the algorithm is {got!r:.60}, expected "paxos" or "raft"',
            '算法是 {got!r:.60}，应为 "paxos" 或 "raft"',
            got=algorithm,
        )
    return protocol.simulate(
        system,
        seed=seed,
        duration_ms=duration_ms,
        faults=faults,
        title=TITLES[algorithm],
    )


def leaders(run: Trace) -> list[tuple[int, str]]:
    """Return the time in microseconds and the winner of each election."""
    elections = []
    previous_leaders: set[str] = set()
    for step in run:
        nodes = step.expect_frame().nodes.items()
        current_leaders = {name for name, node in nodes if node.variables.get("role") == "leader"}
        elections += [(step.time_us, name) for name in sorted(current_leaders - previous_leaders)]
        previous_leaders = current_leaders
    return elections
