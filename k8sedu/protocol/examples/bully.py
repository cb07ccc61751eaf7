"""The Bully election: the running node with the highest number becomes the leader.

A node that misses the leader challenges all higher nodes. If none of them answers, it declares
itself the leader. A node that answers holds its own election, so the highest one wins.

The algorithm takes silence for a crash. A slow or partitioned node is silent, too, and then there
are two leaders. Raft and Paxos avoid this by asking a majority.

Source: Garcia-Molina 1982, "Elections in a Distributed Computing System". Here the leader repeats
its announcement as a heartbeat.
"""

from k8sedu.language import join_with_and, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, make_node_names
from k8sedu.protocol.wording import Caption


class Member(Node):
    """A "follower", a "candidate" that waits for answers, or the "leader"."""

    def __init__(self, lower: list[str], higher: list[str]) -> None:
        self.lower = lower
        self.higher = higher
        self.role = "follower"
        self.leader: str | None = None

    def start(self) -> None:
        """Wait for a leader."""
        self.follow(None)

    def on_silence(self) -> None:
        """Challenge all higher nodes, because no leader has been heard for a while."""
        self.role = "candidate"
        self.leader = None
        self.cancel_timer("silence")
        self.send(self.higher, "election")
        self.set_timer("no_answer", 30)

    def on_election(self, sender: str) -> None:
        """Tell a lower node to give up, and take over its election."""
        self.send(sender, "alive")
        if self.role == "follower":
            self.on_silence()

    def on_alive(self, _sender: str) -> None:
        """Give up, because a higher node is running."""
        if self.role == "candidate":
            self.follow(None)

    def on_no_answer(self) -> None:
        """Win the election."""
        self.role = "leader"
        self.leader = self.name
        self.on_heartbeat()

    def on_heartbeat(self) -> None:
        """Tell all lower nodes who leads."""
        self.send(self.lower, "coordinator")
        self.set_timer("heartbeat", 100)

    def on_coordinator(self, sender: str) -> None:
        """Follow a higher node."""
        self.follow(sender)

    def follow(self, leader: str | None) -> None:
        """Become a follower, and wait for the next heartbeat."""
        self.role = "follower"
        self.leader = leader
        self.cancel_timer("no_answer")
        self.cancel_timer("heartbeat")
        self.set_timer("silence", 150, 300)

    CAPTIONS = (
        Caption(
            "{name} gets no answer and becomes the leader",
            "{name} 没有收到回复，成为领导者",
            on="no_answer",
            sets="role",
        ),
        Caption(
            "{name} challenges all higher nodes",
            "{name} 向编号更大的节点发起挑战",
            sends="election",
        ),
        Caption("{name} gives way to {sender}", "{name} 让位给 {sender}", on="alive", sets="role"),
        Caption("{name} follows {leader}", "{name} 跟随 {leader}", on="coordinator", sets="leader"),
    )


@in_chinese("所有正在运行的节点都跟随其中编号最大的那个。")
def highest_leads(world: World) -> None:
    """All running nodes follow the highest one of them."""
    running = [name for name in world.nodes if name not in world.down]
    others = [name for name in running if world.nodes[name].leader != running[-1]]
    assert not others, say(
        "{top} is not the leader for {who}",
        "{who} 不认为 {top} 是领导者",
        top=running[-1],
        who=join_with_and(others),
    )


@in_chinese("同一时刻至多有一个领导者。")
def one_leader(world: World) -> None:
    """At most one node leads at a time."""
    leaders = [name for name, node in world.nodes.items() if node.role == "leader"]
    assert len(leaders) < 2, say("{who} both lead", "{who} 都是领导者", who=join_with_and(leaders))


def system(size: int = 4, *, exclusive: bool = False) -> System:
    """Return the nodes n1, n2, …. With `exclusive`, also demand `one_leader`, which fails."""
    names = make_node_names("n", size)
    nodes = {
        name: Member(lower=names[:index], higher=names[index + 1 :])
        for index, name in enumerate(names)
    }
    return System(
        nodes,
        always=[one_leader] if exclusive else [],
        eventually=[highest_leads],
        may_crash=names,
        may_stay_down=size - 1,
    )
