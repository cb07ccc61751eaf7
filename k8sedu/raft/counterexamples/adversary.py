"""An adversary, which chooses random faults that cause as much trouble as possible.

Purely random actions rarely violate an invariant: even an election needs four messages in the right
order. So the adversary plays *rounds*, as in the proofs of the paper. In each round, only some
servers can reach each other. One of them times out, receives commands and sends messages; some of
these arrive late, twice or never, and servers crash. Between the rounds the adversary delivers,
drops and duplicates individual messages in any order, because some bugs show up only there.

Everything the adversary does is an action from `schedule`, chosen with one random stream, so the
seed and the number of a schedule are enough to repeat it. The adversary refers to messages by
number, which is fast; `search` replaces the numbers with names before it leaves out actions.

Source: the shape of the counterexamples in raft.pdf §5.4 (Figure 8) and thesis ch. 4; Jepsen's
nemesis for the kinds of faults.
Left out: data corruption on disk, and servers that lie.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Sequence
from random import Random
from typing import Any, NamedTuple

from k8sedu.raft.algorithm.messages import MESSAGE_NAMES, Message, new
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.drivers.schedule import Action


class Flavour(NamedTuple):
    """The style of an adversary: the weights of its moves within a round."""

    name: str
    moves: dict[str, int]
    exchange: tuple[int, ...] = (1, 2, 3, 4, 6, 40, 40, 40)
    """Numbers of messages to deliver in one move, all equally likely."""
    moves_max: int = 5
    """Maximum number of moves in a round."""
    hush: float = 0.5
    """Probability that a side stops delivering messages after an election."""
    uses_spares: bool = False
    clears: float = 0.7
    """Probability that most messages are lost after a round; the others arrive late."""


_ALWAYS = {
    "elect": 8,
    "submit": 8,
    "speak": 6,
    "beat": 2,
    "crash": 3,
    "restart": 3,
    "meddle": 2,
    "wait": 1,
}

FLAVOURS = (
    Flavour("elections", {**_ALWAYS, "elect": 12, "crash": 6, "restart": 4}, moves_max=3, hush=0.7),
    Flavour(
        "coups",
        {"elect": 10, "speak": 4, "submit": 2, "restart": 2, "crash": 1},
        (2, 3, 4, 4, 5, 6),
        moves_max=2,
        hush=0.9,
    ),
    Flavour("clients", {"elect": 8, "submit": 14, "speak": 6, "beat": 4, "meddle": 2}),
    Flavour(
        "membership",
        {"elect": 8, "change": 8, "submit": 5, "speak": 4, "beat": 2, "transfer": 1},
        (3, 4, 4, 5, 6, 8, 40, 40),
        moves_max=3,
        hush=0.6,
        uses_spares=True,
    ),
    Flavour(
        "membership and crashes",
        {**_ALWAYS, "change": 8, "submit": 5, "transfer": 1},
        moves_max=3,
        hush=0.6,
        uses_spares=True,
    ),
    Flavour("snapshots", {**_ALWAYS, "compact": 6, "beat": 4, "transfer": 1}),
)
"""Each schedule has one flavour, because a mixture of all faults finds fewer violations."""

LATE = (
    Flavour(
        "late votes",
        {"elect": 10, "submit": 5, "speak": 4, "beat": 2, "meddle": 4, "crash": 1, "restart": 1},
        (1, 2, 2, 3, 4, 6, 40),
        moves_max=3,
        clears=0.1,
    ),
    Flavour(
        "late entries",
        {"elect": 10, "echo": 8, "meddle": 2},
        (2, 3, 4, 5, 6, 40),
        moves_max=3,
        clears=0.1,
    ),
)
"""For rules about old messages: hardly any message is lost, but many arrive late. These flavours
are used only if such a rule is switched off, so that all other searches keep their results.
"""

REPLICATION = ("append_entries", "append_entries_reply")
VOTING = ("pre_vote", "pre_vote_reply", "request_vote", "request_vote_reply")

CHANGES = (
    "add {new}",
    "add {new}",
    "remove {old}",
    "remove {old}",
    "learner {new}",
    "learner {old}",
    "joint: add {new}",
    "add {new}, remove {old}",
    "leave joint",
)
"""Membership changes: `new` is a server outside the leader's configuration, `old` a member other
than the leader.
"""


class Adversary:
    """An adversary that plays one schedule against a group."""

    def __init__(self, group: Group, random: Random, flavour: Flavour) -> None:
        self.group, self.random, self._bits = group, random, random.getrandbits
        self._flavour = flavour
        self._moves: list[Callable[[Adversary, list[str]], None]] = []
        """Each move, repeated according to its weight, so that a uniform choice respects the
        weights.
        """
        for move, weight in flavour.moves.items():
            self._moves += [getattr(Adversary, f"_{move}")] * weight
        self._names = group.names
        self._written = 0
        voters = group.nodes[self._names[0]].membership.voters
        self._rivals = random.sample(voters, min(2, len(voters)))
        self._rival = self._names[0]

    def play(self, *, steps: int) -> None:
        """Act until an invariant is violated or `steps` actions have been carried out."""
        while self.group.violation is None and len(self.group.actions) < steps:
            self._round()

    def _round(self) -> None:
        """Play one round, in which only some servers reach each other."""
        random = self.random
        self._rival, side = self._sides()
        count = 1 + self._below(self._flavour.moves_max)
        for move in [self._one(self._moves) for _ in range(count)]:
            move(self, side)
            if self.group.violation is not None:
                return
        if random.random() < self._flavour.clears:
            self._clear_the_air()

    def _sides(self) -> tuple[str, list[str]]:
        """Choose the leading server of a round, and the servers that reach each other: any subset,
        or one of two rivals with servers that are cut off from the other rival.
        """
        random = self.random
        if random.random() < 0.4:
            side = self._some(self._names, smallest=1)
            return self._one(side), side
        rival = self._one(self._rivals)
        others = [name for name in self._names if name not in self._rivals]
        side = [rival, *self._some(others, smallest=1)] if others else [rival]
        return rival, side

    # -- moves -------------------------------------------------------------------------------------

    def _elect(self, side: list[str]) -> None:
        """Start an election; often, the side stops delivering messages once the votes are
        counted.
        """
        name = self._rival if self.random.random() < 0.7 else self._one(side)
        if name in self.group.nodes:
            self._stand(name, side)
            self._exchange(
                side, kinds=VOTING if self.random.random() < self._flavour.hush else MESSAGE_NAMES
            )

    def _stand(self, name: str, side: list[str]) -> None:
        """Make a server's election timer expire, usually until its term is higher than the terms of
        all servers that it can reach.
        """
        nodes = self.group.nodes
        newest = (
            max(nodes[other].term for other in side if other in nodes)
            if self.random.random() < 0.7
            else 0
        )
        for _ in range(4):
            if not self._do("timeout", name) or nodes[name].term > newest:
                return

    def _submit(self, side: list[str]) -> None:
        leaders = self._leaders(side)
        name = self._one(leaders) if leaders and self.random.random() < 0.9 else self._one(side)
        client = self._one(("c1", "c2", "c3"))
        waits = self.group.clientele.waiting(client) is not None
        luck = self.random.random()
        if waits:
            self._do("retry", name, client)
        elif luck < 0.3:
            self._do("read", name, f"{client} x")
        elif luck < 0.6:
            self._do("request", name, f"{client} x+=1")
        else:
            self._written += 1
            self._do("request", name, f"{client} x={self._written}")
        self._exchange(side)

    def _echo(self, side: list[str]) -> None:
        """Submit two commands at once, and deliver the message with the first command twice."""
        for leader in self._leaders(side)[:1]:
            earlier = set(self.group.messages)
            for _ in range(2):
                self._written += 1
                self._do("propose", leader, f"x={self._written}")
            sent = [number for number in self.group.messages if number not in earlier]
            if sent:
                self._do("duplicate", text=str(self._one(sent)))
            self._exchange(side, kinds=REPLICATION)

    def _speak(self, side: list[str]) -> None:
        self._exchange(side)

    def _beat(self, side: list[str]) -> None:
        for name in side:
            self._do("heartbeat", name)
        self._exchange(side)

    def _crash(self, side: list[str]) -> None:
        name = self._one(side)
        if self._do("crash", name) and self.random.random() < 0.6:
            self._do("restart", name)

    def _restart(self, _side: list[str]) -> None:
        for name in self._names:
            if name not in self.group.nodes and self.random.random() < 0.7:
                self._do("restart", name)

    def _wait(self, side: list[str]) -> None:
        for name in side:
            self._do("wait", name)

    def _compact(self, side: list[str]) -> None:
        self._do("compact", self._one(side))

    def _transfer(self, side: list[str]) -> None:
        if self.group.leader is not None and self._do(
            "transfer", self.group.leader, self._one(side)
        ):
            self._exchange(side)

    def _change(self, side: list[str]) -> None:
        for leader in self._leaders(side):
            members = self.group.nodes[leader].membership.members
            new = [name for name in self._names if name not in members] or self._names
            old = [name for name in members if name != leader] or self._names
            for _ in range(1 + self._below(2)):
                self._do(
                    "change",
                    leader,
                    self._one(CHANGES).format(new=self._one(new), old=self._one(old)),
                )
        self._exchange(side)

    def _meddle(self, _side: list[str]) -> None:
        """Deliver, drop and duplicate individual messages in random order."""
        for _ in range(1 + self._below(5)):
            numbers = tuple(self.group.messages)
            if not numbers or self.group.violation is not None:
                return
            kind = self.random.choices(("deliver", "duplicate", "drop"), (6, 2, 2))[0]
            self._do(kind, text=str(self._one(numbers)))

    # -- messages ----------------------------------------------------------------------------------

    def _exchange(self, side: list[str], *, kinds: Container[str] = MESSAGE_NAMES) -> None:
        """Deliver messages within one side of the partition: usually all, sometimes only a few."""
        random = self.random
        group = self.group
        amounts = self._flavour.exchange
        left = amounts[self._below(len(amounts))]
        mixes = random.random() < 0.3
        receivers = [name for name in side if name in group.nodes]
        fresh: Iterable[tuple[int, Message]] = group.messages.items()
        passing: list[int] = []
        while left and group.violation is None:
            for number, message in fresh:
                if (
                    message.receiver in receivers
                    and message.sender in side
                    and message.kind in kinds
                ):
                    passing.append(number)
            if not passing:
                return
            number = passing.pop(int(random.random() * len(passing)) if mixes else 0)
            first = group.next_number
            fresh = enumerate(group.deliver(number), first)
            left -= 1

    def _clear_the_air(self) -> None:
        """Lose most of the messages in flight."""
        random = self.random.random
        group = self.group
        for number in tuple(group.messages):
            if random() < 0.85:
                group.lose(number)

    def _leaders(self, side: list[str]) -> list[str]:
        nodes = self.group.nodes
        return [name for name in side if name in nodes and nodes[name].role == "leader"]

    # -- random choices ----------------------------------------------------------------------------

    def _do(self, kind: str, node: str = "", text: str = "") -> bool:
        return self.group.do(new(Action, (kind, node, text)))

    def _one(self, things: Sequence[Any]) -> Any:
        return things[int(self.random.random() * len(things))]

    def _some(self, names: Sequence[str], *, smallest: int) -> list[str]:
        """Return a random subset of the servers, in their usual order."""
        count = smallest + self._below(len(names) + 1 - smallest)
        pool = list(names)
        chosen = []
        for last in range(len(names) - 1, len(names) - 1 - count, -1):
            place = self._below(last + 1)
            chosen.append(pool[place])
            pool[place] = pool[last]
        return [name for name in names if name in chosen]

    def _below(self, limit: int) -> int:
        """Return a random whole number from 0 to limit - 1, in a third of the time that `randrange`
        takes.
        """
        bits = limit.bit_length()
        number = self._bits(bits)
        while number >= limit:
            number = self._bits(bits)
        return number
