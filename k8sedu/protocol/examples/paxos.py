"""Paxos: a group of servers chooses one value, and never another.

A server that wants to propose a value picks a *ballot* higher than any it has seen.

1. It sends `prepare`. A server replies with a `promise` to ignore lower ballots, and reports the
   proposal that it has accepted, if any.
2. With promises from a majority, it sends `accept`. It must propose the reported value with the
   highest ballot, and may use its own value only if none was reported.

A value is *chosen* when a majority has accepted it in one ballot. Any two majorities share a
server, so every later ballot learns of that value and proposes it again.

Each client writes a value, and then reads from the next server. The details (one ballot for each
server, silence after the decision, no retries) are those of Stateright's model, so its published
count applies: 3 servers and 2 clients have 16,668 states.

Source: Lamport 2001, "Paxos Made Simple"; Stateright's `examples/paxos.rs`.
Left out: retries, and therefore progress; a log of many values (Multi-Paxos).
"""

from collections.abc import Callable
from typing import Any

from k8sedu import limits
from k8sedu.language import join_with_commas, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.notation import text_of
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, check_count
from k8sedu.protocol.wording import Caption
from k8sedu.trace import Frozen
from k8sedu.trace.linearizability import Operation, is_linearizable

type Ballot = tuple[int, str]
"""A round and the proposer's name, so that no two proposers use the same ballot."""
type Proposal = tuple[str, str]
"""A client and its value."""
type Accepted = tuple[Any, ...]
"""A ballot and its proposal, or the empty tuple, which sorts before all others.

For example, in `((1, "n1"), ("c1", "A"))`, `[1]` is the proposal and `[1][1]` its value.
"""


def _ignores_report(step: Frozen) -> bool:
    """Return whether a proposer has not adopted the latest proposal that the promises report."""
    latest = max(step.new.promises.values())
    return bool(latest and latest[1] != step.new.proposal)


def _completes_majority(step: Frozen) -> bool:
    """Return whether this step's server is the one whose acceptance makes a majority."""
    count = sum(node.get("accepted") == step.new.accepted for node in step.nodes)
    return bool(count == step.new.majority)


class Server(Node):
    """A proposer, an acceptor and a learner in one."""

    durable: tuple[str, ...] = ("ballot", "accepted", "decided", "proposal")

    def __init__(self, peers: list[str]) -> None:
        self.peers = peers
        self.majority = (len(peers) + 1) // 2 + 1
        self.ballot: Ballot = (0, "")
        self.accepted: Accepted = ()
        self.decided = False
        self.proposal: Proposal | None = None
        self.promises: dict[str, Accepted] = {}
        self.acceptors: set[str] = set()

    def on_write(self, client: str, value: str) -> None:
        """Phase 1a: start a new ballot."""
        if not self.decided and not self.proposal:
            self.ballot = (self.ballot[0] + 1, self.name)
            self.proposal = (client, value)
            self.promises = {self.name: self.accepted}
            self.send(self.peers, "prepare", self.ballot)

    def on_prepare(self, sender: str, ballot: Ballot) -> None:
        """Phase 1b: promise to ignore lower ballots, and report what was accepted."""
        if not self.decided and ballot > self.ballot:
            self.ballot = ballot
            self.send(sender, "promise", ballot, self.accepted)

    def on_promise(self, sender: str, ballot: Ballot, accepted: Accepted) -> None:
        """Phase 2a: with promises from a majority, propose a value."""
        if not self.decided and ballot == self.ballot and sender not in self.promises:
            self.promises[sender] = accepted
            if len(self.promises) == self.majority and self.name in self.promises:
                self.proposal = self.safe_proposal()
                self.accepted = (ballot, self.proposal)
                self.acceptors = {self.name}
                self.send(self.peers, "accept", ballot, self.proposal)

    def safe_proposal(self) -> Proposal | None:
        """Return the reported proposal with the highest ballot, or else this server's own."""
        latest = max(self.promises.values())
        return latest[1] if latest else self.proposal

    def on_accept(self, sender: str, ballot: Ballot, proposal: Proposal) -> None:
        """Phase 2b: accept a proposal, unless that breaks a promise."""
        if not self.decided and ballot >= self.ballot:
            self.ballot = ballot
            self.accepted = (ballot, proposal)
            self.send(sender, "accepted", ballot)

    def on_accepted(self, sender: str, ballot: Ballot) -> None:
        """Tell everyone when a majority has accepted the proposal."""
        if not self.decided and ballot == self.ballot and self.proposal:
            self.acceptors.add(sender)
            if len(self.acceptors) == self.majority:
                self.decided = True
                self.send(self.peers, "decided", ballot, self.proposal)
                self.send(self.proposal[0], "written")

    def on_decided(self, _sender: str, ballot: Ballot, proposal: Proposal) -> None:
        """Learn the chosen value."""
        if not self.decided:
            self.ballot = ballot
            self.accepted = (ballot, proposal)
            self.decided = True

    def on_read(self, client: str) -> None:
        """Answer with the chosen value, if this server knows it."""
        if self.decided:
            self.send(client, "value", self.accepted[1][1])

    COLORED_VALUES = ("A", "B", "C", "D")
    FORMATS = Frozen(
        ballot=lambda ballot: text_of(ballot) if ballot[0] else "–",
        proposal=lambda proposal: proposal[1],
        accepted=lambda accepted: f"{accepted[1][1]} {text_of(accepted[0])}",
        promises=lambda promises: text_of(set(promises)),
    )
    CAPTIONS = (
        Caption(
            "{name} starts ballot {ballot} for {proposal}",
            "{name} 为 {proposal} 发起提案 {ballot}",
            sends="prepare",
        ),
        Caption(
            "{name} promises ballot {ballot} and reports that it has accepted {accepted}",
            "{name} 对编号 {ballot} 作出承诺，并报告已接受 {accepted}",
            sends="promise",
            when=lambda step: step.new.accepted,
        ),
        Caption(
            "{name} promises ballot {ballot}", "{name} 对编号 {ballot} 作出承诺", sends="promise"
        ),
        Caption(
            "{name} proposes {proposal} despite the report",
            "{name} 不顾报告，提议 {proposal}",
            sends="accept",
            when=_ignores_report,
            mark="mistake",
        ),
        Caption(
            "{name} adopts {proposal} instead of {old.proposal}",
            "{name} 放弃 {old.proposal}，改为提议 {proposal}",
            sends="accept",
            sets="proposal",
            mark="outcome",
        ),
        Caption(
            "{name} has promises from {promises}, and proposes {proposal}",
            "{name} 得到 {promises} 的承诺，提议 {proposal}",
            sends="accept",
        ),
        Caption(
            "{name} accepts {got.proposal} despite its promise",
            "{name} 违背承诺，接受了 {got.proposal}",
            on="accept",
            sends="accepted",
            when=lambda step: step.got.ballot < step.old.ballot,
            mark="mistake",
        ),
        Caption(
            "A majority accepts: {got.proposal} is chosen",
            "多数派已接受：{got.proposal} 被选定",
            on="accept",
            sets="accepted",
            when=_completes_majority,
            mark="outcome",
        ),
        Caption("{name} accepts {accepted}", "{name} 接受 {accepted}", sends="accepted"),
        Caption(
            "{name} learns that {accepted} is chosen",
            "{name} 得知 {accepted} 已被选定",
            sets="decided",
        ),
        Caption(
            "{name} crashes and forgets its promise",
            "{name} 崩溃，忘记了承诺",
            on="crash",
            sets="ballot",
            mark="mistake",
        ),
    )


class Client(Node):
    """Writes its value to one server, and then reads from another."""

    def __init__(self, value: str, *, writes_to: str, reads_from: str) -> None:
        self.value = value
        self.writes_to = writes_to
        self.reads_from = reads_from
        self.waits_for: str | None = "written"

    def start(self) -> None:
        """Write."""
        self.called("=", self.value)
        self.send(self.writes_to, "write", self.value)

    def on_written(self, _sender: str) -> None:
        """Read."""
        if self.waits_for == "written":
            self.returned(self.value)
            self.called("?", "")
            self.send(self.reads_from, "read")
            self.waits_for = "value"

    def on_value(self, _sender: str, value: str) -> None:
        """Note the answer."""
        if self.waits_for == "value":
            self.returned(value)
            self.waits_for = None


@in_chinese("至多有一个值被选定。")
def agreement(world: World) -> None:
    """At most one value is chosen."""
    servers = [node for node in world.nodes.values() if not isinstance(node, Client)]
    decisions = [(server.name, server.accepted[1][1]) for server in servers if server.decided]
    assert len({value for _, value in decisions}) <= 1, join_with_commas(
        say("{name} has decided on {value}", "{name} 认定的是 {value}", name=name, value=value)
        for name, value in decisions
    )


@in_chinese("客户端得到的回答与单个寄存器给出的一致。")
def linearizable(world: World) -> None:
    """The clients get the answers that a single register would give."""
    history = [
        Operation(
            client,
            key="x",
            verb=request[0],
            value=request[1],
            called=called,
            answered=returned,
            answer=answer or "",
        )
        for client, request, called, returned, answer in world.history
    ]
    assert is_linearizable(history), "; ".join(map(str, history))


# -- three classic bugs ----------------------------------------------------------------------------


class KeepsOwnValue(Server):
    """Proposes its own value although another one may already be chosen."""

    def safe_proposal(self) -> Proposal | None:
        """Ignore what the promises report."""
        return self.proposal


class BreaksPromise(Server):
    """Accepts a ballot that is lower than the one it has promised."""

    def on_accept(self, sender: str, ballot: Ballot, proposal: Proposal) -> None:
        """Accept every proposal."""
        if not self.decided:
            self.ballot = max(self.ballot, ballot)
            self.accepted = (ballot, proposal)
            self.send(sender, "accepted", ballot)


class ForgetsPromise(Server):
    """Does not write its promise to the disk. This bug needs a crash."""

    durable = ("accepted", "decided", "proposal")


BUGS: dict[str, type[Server]] = {
    "keeps-own-value": KeepsOwnValue,
    "breaks-promise": BreaksPromise,
    "forgets-promise": ForgetsPromise,
}
"""Servers with one bug each. `explore(system(server=bug), crashes=1)` finds it."""


def system(
    clients: int = 2, server: Callable[[list[str]], Node] = Server, *, servers: int = 3
) -> System:
    """Return the servers n1, n2, …, which may crash, and the clients c1, c2, …, which write A, B
    and so on.
    """
    check_count("clients", clients, least=1)
    check_count("servers", servers, least=2)
    limits.PROTOCOL_NODES.check("the number of nodes", servers + clients)
    names = [f"n{number}" for number in range(1, servers + 1)]
    nodes = {name: server([peer for peer in names if peer != name]) for name in names}
    for index in range(clients):
        letter = chr(ord("A") + index % 26)
        nodes[f"c{index + 1}"] = Client(
            letter,
            writes_to=names[index % servers],
            reads_from=names[(index + 1) % servers],
        )
    return System(nodes, always=[agreement, linearizable], may_crash=names)
