"""An adversary, which chooses random faults that cause as much trouble as possible.

Purely random actions rarely violate an invariant: even an election needs four messages in the right
order. So the adversary plays *rounds*, as in the proofs of the paper. In each round, only some
servers can reach each other. One of them times out, receives commands and sends messages; some of
these arrive late, twice or never, and servers crash. Between the rounds the adversary delivers,
drops and duplicates individual messages in any order, because some bugs show up only there.

The servers that reach each other are the round's *side*. Two servers, the *rivals*, lead most sides
and are then kept apart, so that their logs diverge. A *flavour* gives weights to the moves. Among
these, "speak" delivers messages, "beat" sends heartbeats, "echo" duplicates entries, and "meddle"
picks on single messages.

Everything the adversary does is an action from `schedule`, chosen with one random stream, so the
seed and the number of a schedule are enough to repeat it. The adversary refers to messages by
number, which is fast; `search` replaces the numbers with names before it leaves out actions.

Source: the shape of the counterexamples in raft.pdf §5.4 (Figure 8) and thesis ch. 4; Jepsen's
nemesis for the kinds of faults.
Left out: data corruption on disk, and servers that lie.
"""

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
    """The name of each move → its weight; `Adversary._play_NAME` makes the move."""
    exchange: tuple[int, ...] = (1, 2, 3, 4, 6, 40, 40, 40)
    """Numbers of messages to deliver in one move, all equally likely."""
    moves_max: int = 5
    """Maximum number of moves in a round."""
    hush: float = 0.5
    """Probability that a side stops delivering messages after an election."""
    uses_spares: bool = False
    clears: float = 0.7
    """Probability that most messages are lost after a round; the others arrive late."""


_BASE_WEIGHTS = {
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
    Flavour(
        "elections", {**_BASE_WEIGHTS, "elect": 12, "crash": 6, "restart": 4}, moves_max=3, hush=0.7
    ),
    Flavour(
        "coups",
        {"elect": 10, "speak": 4, "submit": 2, "restart": 2, "crash": 1},
        exchange=(2, 3, 4, 4, 5, 6),
        moves_max=2,
        hush=0.9,
    ),
    Flavour("clients", {"elect": 8, "submit": 14, "speak": 6, "beat": 4, "meddle": 2}),
    Flavour(
        "membership",
        {"elect": 8, "change": 8, "submit": 5, "speak": 4, "beat": 2, "transfer": 1},
        exchange=(3, 4, 4, 5, 6, 8, 40, 40),
        moves_max=3,
        hush=0.6,
        uses_spares=True,
    ),
    Flavour(
        "membership and crashes",
        {**_BASE_WEIGHTS, "change": 8, "submit": 5, "transfer": 1},
        moves_max=3,
        hush=0.6,
        uses_spares=True,
    ),
    Flavour("snapshots", {**_BASE_WEIGHTS, "compact": 6, "beat": 4, "transfer": 1}),
)
"""Each schedule has one flavour, because a mixture of all faults finds fewer violations."""

LATE_MESSAGE_FLAVORS = (
    Flavour(
        "late votes",
        {"elect": 10, "submit": 5, "speak": 4, "beat": 2, "meddle": 4, "crash": 1, "restart": 1},
        exchange=(1, 2, 2, 3, 4, 6, 40),
        moves_max=3,
        clears=0.1,
    ),
    Flavour(
        "late entries",
        {"elect": 10, "echo": 8, "meddle": 2},
        exchange=(2, 3, 4, 5, 6, 40),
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
        self.group = group
        self.random = random
        self._draw_bits = random.getrandbits
        self._flavor = flavour
        self._moves: list[Callable[[Adversary, list[str]], None]] = []
        """Each move, repeated according to its weight, so that a uniform choice respects the
        weights.
        """
        for move, weight in flavour.moves.items():
            self._moves += [getattr(Adversary, f"_play_{move}")] * weight
        self._names = group.names
        self._last_written_value = 0
        voters = group.nodes[self._names[0]].membership.voters
        self._rivals = random.sample(voters, min(2, len(voters)))
        self._favorite = self._names[0]
        """The server that most likely starts this round's elections."""

    def play(self, *, steps: int) -> None:
        """Act until an invariant is violated or `steps` actions have been carried out."""
        while self.group.violation is None and len(self.group.actions) < steps:
            self._play_round()

    def _play_round(self) -> None:
        """Play one round, in which only some servers reach each other."""
        random = self.random
        self._favorite, side = self._choose_side()
        count = 1 + self._draw_below(self._flavor.moves_max)
        for move in [self._choose_one(self._moves) for _ in range(count)]:
            move(self, side)
            if self.group.violation is not None:
                return
        if random.random() < self._flavor.clears:
            self._lose_most_messages()

    def _choose_side(self) -> tuple[str, list[str]]:
        """Choose the leading server of a round, and the servers that reach each other: any subset,
        or one of two rivals with servers that are cut off from the other rival.
        """
        random = self.random
        if random.random() < 0.4:
            side = self._choose_subset(self._names, min_size=1)
            return self._choose_one(side), side
        rival = self._choose_one(self._rivals)
        others = [name for name in self._names if name not in self._rivals]
        side = [rival, *self._choose_subset(others, min_size=1)] if others else [rival]
        return rival, side

    # -- moves -------------------------------------------------------------------------------------

    def _play_elect(self, side: list[str]) -> None:
        """Start an election; often, the side stops delivering messages once the votes are
        counted.
        """
        name = self._favorite if self.random.random() < 0.7 else self._choose_one(side)
        if name in self.group.nodes:
            self._expire_election_timer(name, side)
            stops_after_votes = self.random.random() < self._flavor.hush
            self._exchange_messages(side, kinds=VOTING if stops_after_votes else MESSAGE_NAMES)

    def _expire_election_timer(self, name: str, side: list[str]) -> None:
        """Make a server's election timer expire, usually until its term is higher than the terms of
        all servers that it can reach.
        """
        nodes = self.group.nodes
        term_to_exceed = (
            max(nodes[other].term for other in side if other in nodes)
            if self.random.random() < 0.7
            else 0
        )
        for _ in range(4):
            if not self._do_action("timeout", name) or nodes[name].term > term_to_exceed:
                return

    def _play_submit(self, side: list[str]) -> None:
        """Let a client retry its pending request, or send a new one, usually to a leader."""
        leaders = self._find_leaders(side)
        name = (
            self._choose_one(leaders)
            if leaders and self.random.random() < 0.9
            else self._choose_one(side)
        )
        client = self._choose_one(("c1", "c2", "c3"))
        is_waiting = self.group.clientele.waiting(client) is not None
        draw = self.random.random()
        if is_waiting:
            self._do_action("retry", name, client)
        elif draw < 0.3:
            self._do_action("read", name, f"{client} x")
        elif draw < 0.6:
            self._do_action("request", name, f"{client} x+=1")
        else:
            self._last_written_value += 1
            self._do_action("request", name, f"{client} x={self._last_written_value}")
        self._exchange_messages(side)

    def _play_echo(self, side: list[str]) -> None:
        """Submit two commands at once, and duplicate one of the messages that they cause."""
        leaders = self._find_leaders(side)
        if not leaders:
            return
        old_numbers = set(self.group.messages)
        for _ in range(2):
            self._last_written_value += 1
            self._do_action("propose", leaders[0], f"x={self._last_written_value}")
        new_numbers = [number for number in self.group.messages if number not in old_numbers]
        if new_numbers:
            self._do_action("duplicate", text=str(self._choose_one(new_numbers)))
        self._exchange_messages(side, kinds=REPLICATION)

    def _play_speak(self, side: list[str]) -> None:
        """Only deliver messages that are already in flight."""
        self._exchange_messages(side)

    def _play_beat(self, side: list[str]) -> None:
        for name in side:
            self._do_action("heartbeat", name)
        self._exchange_messages(side)

    def _play_crash(self, side: list[str]) -> None:
        name = self._choose_one(side)
        if self._do_action("crash", name) and self.random.random() < 0.6:
            self._do_action("restart", name)

    def _play_restart(self, _side: list[str]) -> None:
        # `group.nodes` has only the servers that are up.
        for name in self._names:
            if name not in self.group.nodes and self.random.random() < 0.7:
                self._do_action("restart", name)

    def _play_wait(self, side: list[str]) -> None:
        """Advance each election timer until just before it expires."""
        for name in side:
            self._do_action("wait", name)

    def _play_compact(self, side: list[str]) -> None:
        self._do_action("compact", self._choose_one(side))

    def _play_transfer(self, side: list[str]) -> None:
        leader = self.group.leader
        if leader is not None and self._do_action("transfer", leader, self._choose_one(side)):
            self._exchange_messages(side)

    def _play_change(self, side: list[str]) -> None:
        for leader in self._find_leaders(side):
            members = self.group.nodes[leader].membership.members
            outsiders = [name for name in self._names if name not in members] or self._names
            other_members = [name for name in members if name != leader] or self._names
            for _ in range(1 + self._draw_below(2)):
                change = self._choose_one(CHANGES).format(
                    new=self._choose_one(outsiders), old=self._choose_one(other_members)
                )
                self._do_action("change", leader, change)
        self._exchange_messages(side)

    def _play_meddle(self, _side: list[str]) -> None:
        """Deliver, drop and duplicate individual messages in random order."""
        for _ in range(1 + self._draw_below(5)):
            numbers = tuple(self.group.messages)
            if not numbers or self.group.violation is not None:
                return
            kind = self.random.choices(("deliver", "duplicate", "drop"), (6, 2, 2))[0]
            self._do_action(kind, text=str(self._choose_one(numbers)))

    # -- messages ----------------------------------------------------------------------------------

    def _exchange_messages(self, side: list[str], *, kinds: Container[str] = MESSAGE_NAMES) -> None:
        """Deliver messages within one side of the partition: usually all, sometimes only a few."""
        random = self.random
        group = self.group
        amounts = self._flavor.exchange
        remaining = amounts[self._draw_below(len(amounts))]
        is_shuffled = random.random() < 0.3
        receivers = [name for name in side if name in group.nodes]
        unexamined: Iterable[tuple[int, Message]] = group.messages.items()
        deliverable: list[int] = []
        while remaining and group.violation is None:
            for number, message in unexamined:
                if (
                    message.receiver in receivers
                    and message.sender in side
                    and message.kind in kinds
                ):
                    deliverable.append(number)
            if not deliverable:
                return
            number = deliverable.pop(int(random.random() * len(deliverable)) if is_shuffled else 0)
            # The next pass only needs to examine the messages that this delivery causes.
            first_new_number = group.next_number
            unexamined = enumerate(group.deliver(number), first_new_number)
            remaining -= 1

    def _lose_most_messages(self) -> None:
        """Lose most of the messages in flight."""
        random = self.random.random
        group = self.group
        for number in tuple(group.messages):
            if random() < 0.85:
                group.lose(number)

    def _find_leaders(self, side: list[str]) -> list[str]:
        nodes = self.group.nodes
        return [name for name in side if name in nodes and nodes[name].role == "leader"]

    # -- random choices ----------------------------------------------------------------------------

    def _do_action(self, kind: str, node: str = "", text: str = "") -> bool:
        """Carry out an action, and return whether it was possible."""
        # `new` builds the named tuple faster than `Action(...)` does.
        return self.group.do(new(Action, (kind, node, text)))

    def _choose_one(self, options: Sequence[Any]) -> Any:
        return options[int(self.random.random() * len(options))]

    def _choose_subset(self, names: Sequence[str], *, min_size: int) -> list[str]:
        """Return a random subset of the servers, in their usual order."""
        count = min_size + self._draw_below(len(names) + 1 - min_size)
        pool = list(names)
        chosen = []
        # A partial Fisher-Yates shuffle: the last unchosen name fills the gap of each chosen one.
        for last in range(len(names) - 1, len(names) - 1 - count, -1):
            index = self._draw_below(last + 1)
            chosen.append(pool[index])
            pool[index] = pool[last]
        return [name for name in names if name in chosen]

    def _draw_below(self, limit: int) -> int:
        """Return a random whole number from 0 to limit - 1, in a third of the time that `randrange`
        takes.
        """
        bits = limit.bit_length()
        number = self._draw_bits(bits)
        while number >= limit:
            number = self._draw_bits(bits)
        return number
