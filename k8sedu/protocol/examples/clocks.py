"""Lamport clocks and vector clocks: ordering events without a shared clock.

An event *happens before* another one if it can have caused it: it is earlier on the same node, or a
chain of messages leads from one to the other. A *Lamport clock* is one counter, and an event always
has a smaller number than the events that it happens before. The reverse is not true. A *vector
clock* has a counter for each node, and so also shows when two events are *concurrent*.

Source: Lamport 1978, "Time, Clocks, and the Ordering of Events"; Fidge 1988; Mattern 1989.
Left out: crashes.
"""

from collections.abc import Callable, Sequence
from itertools import permutations

from k8sedu.language import say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System
from k8sedu.protocol.wording import Caption

NAMES = ("p1", "p2", "p3")


class Process(Node):
    """Sends a few messages to the next process, and stamps each event with both clocks."""

    def __init__(self, events: int) -> None:
        self.lamport = 0
        self.vector = (0,) * len(NAMES)
        self.events = events

    def start(self) -> None:
        """Wait for a random time before the next message."""
        if self.vector[NAMES.index(self.name)] < self.events:
            self.set_timer("work", 5, 40)

    def on_work(self) -> None:
        """Send a message that carries both clocks."""
        self.tick()
        following = NAMES[(NAMES.index(self.name) + 1) % len(NAMES)]
        self.send(following, "hello", self.lamport, self.vector)
        self.start()

    def on_hello(self, _sender: str, lamport: int, vector: tuple[int, ...]) -> None:
        """Catch up with the sender's clocks, and then count this event."""
        self.lamport = max(self.lamport, lamport)
        self.vector = tuple(map(max, self.vector, vector, strict=False))
        self.tick()

    def tick(self) -> None:
        """Count one event of this process."""
        self.lamport += 1
        counts = zip(NAMES, self.vector, strict=True)
        self.vector = tuple(count + 1 if name == self.name else count for name, count in counts)

    CAPTIONS = (
        Caption(
            "{name} sends at time {lamport}", "{name} 在时刻 {lamport} 发送消息", sends="hello"
        ),
        Caption(
            "{name} receives timestamp {got.lamport}, and its clock goes from {old.lamport} to {lamport}",
            "{name} 收到时间戳 {got.lamport}，时钟从 {old.lamport} 变为 {lamport}",
            on="hello",
        ),
    )


class IgnoresTimestamp(Process):
    """Does not catch up with the sender's Lamport clock."""

    def on_hello(self, sender: str, _lamport: int, vector: tuple[int, ...]) -> None:
        """Treat the message as if its Lamport time were 0."""
        super().on_hello(sender, 0, vector)


BUGS: dict[str, type[Process]] = {"ignores-timestamp": IgnoresTimestamp}


def happens_before(one: Sequence[int], other: Sequence[int]) -> bool:
    """Return whether the event with one vector time can have caused the event with the other.

    >>> happens_before((1, 0, 0), (1, 1, 0)), happens_before((1, 0, 0), (0, 2, 0))
    (True, False)
    """
    return one != other and all(mine <= theirs for mine, theirs in zip(one, other, strict=True))


@in_chinese("先发生的事件，其 Lamport 时间更小。")
def clock_condition(world: World) -> None:
    """An event that happens before another one has a smaller Lamport time."""
    for name, node in world.nodes.items():
        if node.lamport:
            world.past[node.vector] = name, node.lamport
    for first, second in permutations(world.past, 2):
        first_node, first_time = world.past[first]
        second_node, second_time = world.past[second]
        assert first_time < second_time or not happens_before(first, second), say(
            "{first} at {one} happens before {second} at {other}, but their Lamport times are "
            "{early} and {late}",
            "{one} 的事件 {first} 先于 {other} 的事件 {second}，但它们的 Lamport 时间是 {early} 和 {late}",
            first=first,
            second=second,
            one=first_node,
            other=second_node,
            early=first_time,
            late=second_time,
        )


def system(events: int = 3, process: Callable[[int], Node] = Process) -> System:
    """Return p1, p2 and p3. Each sends messages until it has had this many events."""
    return System({name: process(events) for name in NAMES}, always=[clock_condition])
