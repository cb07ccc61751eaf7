"""The Chandy-Lamport snapshot: count the money in a bank while its branches keep paying each other.

A marker separates the messages that a branch sent before it saved its balance from those that it
sent afterward. That works only if a channel keeps its messages in order. Without `fifo=True`, the
search reorders messages, and finds a snapshot with the wrong total.

Source: Chandy and Lamport 1985, "Distributed Snapshots".
Left out: collecting the saved states in one place, and several snapshots at once.
"""

from collections.abc import Iterable

from k8sedu.language import join_with_and, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, make_node_names
from k8sedu.protocol.wording import Caption

BALANCE = 100


class Branch(Node):
    """Pays one amount to the next branch, and takes part in one snapshot."""

    def __init__(self, peers: list[str], amount: int, initiator: str) -> None:
        self.peers = peers
        self.amount = amount
        self.initiator = initiator
        self.balance = BALANCE
        self.saved: int | None = None
        self.in_transit = 0
        self.recording: list[str] = []

    def start(self) -> None:
        """Plan the payment. The initiator also plans the snapshot."""
        self.set_timer("pay", self.amount)
        if self.name == self.initiator:
            self.set_timer("snapshot", 15)

    def on_pay(self) -> None:
        """Send money to the next branch."""
        self.balance -= self.amount
        self.send(self.peers[0], "money", self.amount)

    def on_money(self, sender: str, amount: int) -> None:
        """Book the money, and record it if it was sent before the sender's marker."""
        self.balance += amount
        if sender in self.recording:
            self.in_transit += amount

    def on_snapshot(self) -> None:
        """Save the balance, send the markers, and record all incoming channels."""
        self.saved = self.balance
        self.recording = list(self.peers)
        self.send(self.peers, "marker")

    def on_marker(self, sender: str) -> None:
        """Join the snapshot if this is the first marker, and stop recording its channel."""
        if self.saved is None:
            self.on_snapshot()
        self.recording = [peer for peer in self.recording if peer != sender]

    CAPTIONS = (
        Caption("{name} pays {amount} coins", "{name} 汇出 {amount} 枚硬币", sends="money"),
        Caption(
            "{name} records {got.amount} coins as in transit",
            "{name} 把 {got.amount} 枚硬币记为在途",
            sets="in_transit",
        ),
        Caption(
            "{name} receives {got.amount} coins", "{name} 收到 {got.amount} 枚硬币", on="money"
        ),
        Caption(
            "{name} saves its balance of {saved} and sends markers",
            "{name} 保存余额 {saved}，并发出标记",
            sets="saved",
        ),
        Caption(
            "{name} stops recording the channel from {sender}",
            "{name} 停止记录来自 {sender} 的信道",
            sets="recording",
        ),
    )


def total(branches: Iterable[Branch]) -> int | None:
    """Return the money in the snapshot, or None while the snapshot is incomplete."""
    money = 0
    for branch in branches:
        if branch.saved is None or branch.recording:
            return None
        money += branch.saved + branch.in_transit
    return money


@in_chinese("快照中的钱与银行实际拥有的一样多。")
def money_is_conserved(world: World) -> None:
    """The snapshot has as much money as the bank."""
    counted = total(world.nodes.values())
    actual = BALANCE * len(world.nodes)
    assert counted in (None, actual), say(
        "{who} count {counted} instead of {actual}",
        "{who} 数出了 {counted}，而不是 {actual}",
        who=join_with_and(list(world.nodes)),
        counted=counted,
        actual=actual,
    )


def system(size: int = 2, *, audited: bool = True, fifo: bool = False) -> System:
    """Return the branches p1, p2, …, which pay 10, 20, … to the next one. If the bank is
    `audited`, p1 starts a snapshot. With `fifo`, each channel keeps its messages in order.
    """
    initiator = "p1" if audited else ""
    names = make_node_names("p", size, least=2)
    nodes = {
        name: Branch(names[index + 1 :] + names[:index], 10 * (index + 1), initiator)
        for index, name in enumerate(names)
    }
    return System(nodes, always=[money_is_conserved], reliable=True, fifo=fifo)
