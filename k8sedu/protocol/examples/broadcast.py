"""Reliable broadcast: one process posts a message, and all running processes deliver it or none.

A process *receives* a message from the network, and *delivers* it to its application. The three
classes differ in what they do in between. `BestEffort` does nothing, so a sender that crashes
halfway leaves the others in disagreement. `Eager` relays the message. `Uniform` also waits until a
majority holds it, so that even a process that crashes has delivered nothing that the others miss.

Source: Hadzilacos and Toueg 1994; Cachin, Guerraoui and Rodrigues 2011, sections 3.2 to 3.4.
Left out: retransmission, and more than one message.
"""

from collections.abc import Callable

from k8sedu.language import join_with_and, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, make_node_names
from k8sedu.protocol.wording import Caption


class Uniform(Node):
    """Relays the message, and delivers it once a majority is known to hold it."""

    def __init__(self, names: list[str]) -> None:
        self.names = names
        self.holders: set[str] = set()
        self.delivered: list[str] = []

    def start(self) -> None:
        """Let the first process post the message."""
        if self.name == self.names[0]:
            self.set_timer("post", 10)

    def on_post(self) -> None:
        """Broadcast the message."""
        self.on_message(self.name, "m")

    def on_message(self, sender: str, text: str) -> None:
        """Relay a new message. Each copy also shows that its sender holds the message."""
        if not self.holders:
            self.relay(sender, text)
        self.holders |= {sender, self.name}
        if not self.delivered and self.may_deliver(len(self.holders), len(self.names)):
            self.delivered.append(text)

    def relay(self, _sender: str, text: str) -> None:
        """Send the message to all other processes."""
        self.send([name for name in self.names if name != self.name], "message", text)

    def may_deliver(self, holders: int, size: int) -> bool:
        """Return whether one of the holders survives if any minority crashes."""
        return holders > size / 2

    CAPTIONS = (
        Caption("{name} delivers the message", "{name} 交付消息", sets="delivered", mark="outcome"),
        Caption(
            "{name} knows that {holders} hold the message",
            "{name} 得知 {holders} 持有消息",
            sets="holders",
        ),
    )


class Eager(Uniform):
    """Relays the message, and delivers it at once."""

    def may_deliver(self, holders: int, size: int) -> bool:  # noqa: ARG002 - an override
        """Never wait."""
        return True


class BestEffort(Eager):
    """Leaves all sending to the process that posts the message."""

    def relay(self, sender: str, text: str) -> None:
        """Send only the process's own message."""
        if sender == self.name:
            super().relay(sender, text)


BUGS: dict[str, type[Uniform]] = {"eager": Eager, "best-effort": BestEffort}


@in_chinese("只要有一个正在运行的进程交付了消息，所有正在运行的进程都会交付它。")
def agreement(world: World) -> None:
    """If one running process delivers the message, all running processes do."""
    running = [name for name in world.nodes if name not in world.down]
    waiting = [name for name in running if not world.nodes[name].delivered]
    assert waiting in ([], running), say(
        "the message never reaches {who}", "消息始终没有到达 {who}", who=join_with_and(waiting)
    )


def system(size: int = 3, process: Callable[[list[str]], Node] = Uniform) -> System:
    """Return the processes p1, p2, …, of which p1 posts a message."""
    names = make_node_names("p", size)
    return System({name: process(names) for name in names}, eventually=[agreement], reliable=True)
