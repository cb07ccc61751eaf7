"""Ordered broadcast: a process holds a message back until it may deliver it.

p1 posts `Q1` and `Q2`, and p2 posts the answer `A1` as soon as it has delivered `Q1`. In *causal
order*, no process delivers `A1` or `Q2` before `Q1`. `A1` and `Q2` can be concurrent, and then the
processes may deliver them in different orders.

Each message carries a vector that counts the messages that its sender had delivered from each
process, including this one.

Source: Birman, Schiper and Stephenson 1991, "Lightweight Causal and Atomic Group Multicast".
Left out: crashes and lost messages, which the reliable broadcast below this layer handles.
"""

from collections.abc import Callable

from k8sedu.language import join_with_and, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System
from k8sedu.protocol.wording import Caption
from k8sedu.trace import Frozen

NAMES = ("p1", "p2", "p3")
SENDERS = {"Q1": "p1", "Q2": "p1", "A1": "p2"}
type Vector = tuple[int, ...]


class Process(Node):
    """Delivers messages in causal order."""

    def __init__(self) -> None:
        self.delivered: list[str] = []
        self.seen: Vector = (0,) * len(NAMES)
        self.held: dict[str, tuple[int, Vector]] = {}

    def start(self) -> None:
        """Let p1 ask its first question."""
        if self.name == "p1":
            self.set_timer("ask", 10)

    def on_ask(self) -> None:
        """Post the next question."""
        if self.delivered:
            self.post("Q2")
        else:
            self.post("Q1")
            self.set_timer("ask", 10)

    def post(self, text: str) -> None:
        """Deliver a message locally, and send it to the others with its vector."""
        self.deliver(NAMES.index(self.name), text)
        self.send([name for name in NAMES if name != self.name], "message", text, self.seen)

    def on_message(self, sender: str, text: str, stamp: Vector) -> None:
        """Hold the message back, and deliver all messages that are ready."""
        self.held[text] = NAMES.index(sender), stamp
        while ready := [message for message, held in self.held.items() if self.is_ready(*held)]:
            origin, _ = self.held.pop(ready[0])
            self.deliver(origin, ready[0])
            if (self.name, ready[0]) == ("p2", "Q1"):
                self.post("A1")

    def deliver(self, origin: int, text: str) -> None:
        """Hand a message to the application, and count it."""
        self.delivered.append(text)
        seen = list(self.seen)
        seen[origin] += 1
        self.seen = tuple(seen)

    def is_ready(self, sender: int, stamp: Vector) -> bool:
        """Return whether this is the sender's next message, and its other causes are delivered."""
        others = (index for index in range(len(NAMES)) if index != sender)
        is_next = stamp[sender] == self.seen[sender] + 1
        return is_next and all(stamp[index] <= self.seen[index] for index in others)

    FORMATS = Frozen(held=lambda held: ", ".join(held) or "–")
    CAPTIONS = (
        Caption(
            "{name} has now delivered {delivered}", "{name} 现已交付 {delivered}", sets="delivered"
        ),
        Caption("{name} holds {got.text} back", "{name} 暂存 {got.text}", sets="held"),
    )


class Fifo(Process):
    """Keeps only the order of each sender's own messages."""

    def is_ready(self, sender: int, stamp: Vector) -> bool:
        """Return whether this is the sender's next message."""
        return stamp[sender] == self.seen[sender] + 1


BUGS: dict[str, type[Process]] = {"fifo": Fifo}


@in_chinese("每条消息都在它的起因之后交付。")
def causal_order(world: World) -> None:
    """Every message is delivered after its causes."""
    for name, node in world.nodes.items():
        for index, text in enumerate(node.delivered):
            delivered_by_sender = world.nodes[SENDERS[text]].delivered
            causes = delivered_by_sender[: delivered_by_sender.index(text)]
            missing = [cause for cause in causes if cause not in node.delivered[:index]]
            assert not missing, say(
                "{name} delivers {text} before {cause}",
                "{name} 在 {cause} 之前交付了 {text}",
                name=name,
                text=text,
                cause=missing[0],
            )


@in_chinese("每个进程都交付每条消息。")
def all_delivered(world: World) -> None:
    """Every process delivers every message."""
    waiting = [name for name, node in world.nodes.items() if len(node.delivered) < len(SENDERS)]
    assert not waiting, say(
        "a message is still missing at {who}", "{who} 仍有消息没有交付", who=join_with_and(waiting)
    )


def system(process: Callable[[], Node] = Process) -> System:
    """Return p1, which asks, p2, which answers, and p3, which only listens."""
    nodes = {name: process() for name in NAMES}
    return System(nodes, always=[causal_order], eventually=[all_delivered], reliable=True)
