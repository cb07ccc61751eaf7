"""A counter that every replica can increment on its own: a conflict-free replicated data type.

Each replica counts its own increments in its own position of a vector, and sends the whole vector
to the others. Merging takes the larger count in each position, so neither the order of the messages
nor a duplicate changes the result.

Source: Shapiro, Preguiça, Baquero and Zawirski 2011 (the state-based grow-only counter).
Left out: decrements, and the periodic resending that makes up for lost messages.
"""

from collections.abc import Callable

from k8sedu.language import say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System
from k8sedu.protocol.wording import Caption

NAMES = ("r1", "r2")
LIKES = 2
"""The number of increments at each replica."""
type Counts = tuple[int, ...]


class Replica(Node):
    """Counts likes. The value of the counter is the sum of `counts`."""

    def __init__(self) -> None:
        self.counts: Counts = (0,) * len(NAMES)
        self.likes = 0

    def start(self) -> None:
        """Wait for the next like, if one is left."""
        if self.likes < LIKES:
            self.set_timer("like", 10, 40)

    def on_like(self) -> None:
        """Count a like without waiting for any other replica."""
        self.likes += 1
        pairs = zip(NAMES, self.counts, strict=True)
        self.counts = tuple(count + 1 if name == self.name else count for name, count in pairs)
        self.send([name for name in NAMES if name != self.name], "state", self.counts)
        self.start()

    def on_state(self, _sender: str, counts: Counts) -> None:
        """Merge another replica's state into this one."""
        self.counts = tuple(self.merge(self.counts, counts))

    def merge(self, mine: Counts, theirs: Counts) -> Counts:
        """Return the larger count in each position."""
        return tuple(map(max, mine, theirs, strict=False))

    CAPTIONS = (
        Caption("{name} counts a like: {counts}", "{name} 记下一个赞：{counts}", sets="likes"),
        Caption(
            "{name} merges {got.counts} into {old.counts} and gets {counts}",
            "{name} 把 {got.counts} 并入 {old.counts}，得到 {counts}",
            on="state",
        ),
    )


@in_chinese("每个赞既不会丢失，也不会重复计数。")
def counts_once(world: World) -> None:
    """No like is lost or counted twice."""
    likes = sum(node.likes for node in world.nodes.values())
    for name, node in world.nodes.items():
        value = sum(node.counts)
        least = max(node.likes, world.past.get(name, 0))
        world.past[name] = value
        assert value >= least, say(
            "{name} counts {value} after it has seen {least}",
            "{name} 已经见过 {least} 个赞，却只数到 {value} 个",
            name=name,
            value=value,
            least=least,
        )
        assert value <= likes, say(
            "{name} counts {value}, but the true total is {likes}",
            "{name} 数到了 {value} 个赞，实际却只有 {likes} 个",
            name=name,
            value=value,
            likes=likes,
        )


@in_chinese("每个副本最终都数到所有的赞。")
def converges(world: World) -> None:
    """Every replica ends up counting all likes."""
    for name, node in world.nodes.items():
        assert sum(node.counts) == LIKES * len(NAMES), say(
            "{name} stays at {value}", "{name} 停在 {value}", name=name, value=sum(node.counts)
        )


def system(replica: Callable[[], Node] = Replica) -> System:
    """Return the replicas r1 and r2, each of which receives two likes."""
    nodes = {name: replica() for name in NAMES}
    return System(nodes, always=[counts_once], eventually=[converges], reliable=True)
