"""Ricart-Agrawala mutual exclusion: a process enters once every other process has permitted it.

A request carries a Lamport time and the name of its sender, so all processes order any two requests
in the same way. A process defers its permission while it is inside, or while its own request is the
earlier one.

Source: Ricart and Agrawala 1981, "An Optimal Algorithm for Mutual Exclusion in Computer Networks".
Left out: crashes, which block the algorithm. Each process enters only once.
"""

from collections.abc import Callable

from k8sedu.language import join_with_and, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, make_node_names
from k8sedu.protocol.wording import Caption

type Stamp = tuple[int, str]


class Process(Node):
    """Is "idle", "waiting" for permissions, "inside" the critical section, or "done"."""

    def __init__(self, peers: list[str]) -> None:
        self.peers = peers
        self.state = "idle"
        self.clock = 0
        self.stamp: Stamp | None = None
        self.missing: list[str] = []
        self.deferred: list[str] = []

    def start(self) -> None:
        """Wait for a random time before asking."""
        self.set_timer("want", 10, 20)

    def on_want(self) -> None:
        """Ask all other processes for permission."""
        self.state = "waiting"
        self.clock += 1
        self.stamp = self.clock, self.name
        self.missing = list(self.peers)
        self.send(self.peers, "request", self.stamp)

    def on_request(self, sender: str, stamp: Stamp) -> None:
        """Permit the sender to enter, now or later."""
        self.clock = max(self.clock, stamp[0])
        if self.defers(stamp):
            self.deferred.append(sender)
        else:
            self.send(sender, "ok")

    def defers(self, theirs: Stamp) -> bool:
        """Return whether this process goes first."""
        is_earlier = self.stamp is not None and self.stamp < theirs
        return self.state == "inside" or (self.state == "waiting" and is_earlier)

    def on_ok(self, sender: str) -> None:
        """Enter with the last permission."""
        self.missing = [peer for peer in self.missing if peer != sender]
        if self.state == "waiting" and not self.missing:
            self.state = "inside"
            self.set_timer("leave", 30)

    def on_leave(self) -> None:
        """Leave, and send the deferred permissions."""
        self.state = "done"
        self.send(self.deferred, "ok")
        self.deferred = []

    CAPTIONS = (
        Caption(
            "{name} asks to enter, with stamp {stamp}",
            "{name} 请求进入，时间戳为 {stamp}",
            sends="request",
        ),
        Caption(
            "{name} lets {sender} go ahead", "{name} 允许 {sender} 进入", on="request", sends="ok"
        ),
        Caption(
            "{name} makes {sender} wait", "{name} 让 {sender} 等待", on="request", sets="deferred"
        ),
        Caption("{name} enters the critical section", "{name} 进入临界区", on="ok", sets="state"),
        Caption(
            "{name} still waits for {missing}", "{name} 仍在等待 {missing}", on="ok", sets="missing"
        ),
        Caption("{name} leaves the critical section", "{name} 离开临界区", on="leave"),
    )


@in_chinese("同一时刻至多有一个进程在临界区内。")
def exclusive(world: World) -> None:
    """At most one process is in the critical section."""
    inside = [name for name, node in world.nodes.items() if node.state == "inside"]
    assert len(inside) < 2, say(
        "{who} are both inside", "{who} 都在临界区内", who=join_with_and(inside)
    )


@in_chinese("每个进程都能轮到。")
def all_enter(world: World) -> None:
    """Every process gets its turn."""
    waiting = [name for name, node in world.nodes.items() if node.state != "done"]
    assert not waiting, say(
        "no turn comes for {who}", "始终轮不到 {who}", who=join_with_and(waiting)
    )


def system(size: int = 2, process: Callable[[list[str]], Node] = Process) -> System:
    """Return the processes p1, p2, …, each of which wants to enter once."""
    names = make_node_names("p", size, least=2)
    nodes = {name: process([peer for peer in names if peer != name]) for name in names}
    return System(nodes, always=[exclusive], eventually=[all_enter], reliable=True)
