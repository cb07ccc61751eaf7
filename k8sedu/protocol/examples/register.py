"""A replicated variable without a leader: clients write to one quorum and read from another.

Overlapping quorums let a read find the last completed write. That is not yet linearizable: a read
can see a write that is still in progress, and a later read can miss it. With `write_back`, a reader
stores its result on a write quorum before it returns, which closes that gap.

Source: Gifford 1979, "Weighted Voting for Replicated Data"; Attiya, Bar-Noy and Dolev 1995.
Left out: several writers, which first have to ask a quorum for the latest version; retransmission.
"""

from k8sedu.language import say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, check_count, make_node_names
from k8sedu.protocol.wording import Caption
from k8sedu.trace.linearizability import Operation, is_linearizable

type Version = tuple[int, str]
"""The number of a write, and its value."""
OLD = (0, "old")
NEW = (1, "new")


class Replica(Node):
    """Keeps the newest version that it has received."""

    def __init__(self) -> None:
        self.version: Version = OLD

    def on_store(self, client: str, number: int, version: Version) -> None:
        """Keep the newer version."""
        self.version = max(self.version, version)
        self.send(client, "stored", number)

    def on_query(self, client: str, number: int) -> None:
        """Report the version."""
        self.send(client, "value", number, self.version)

    CAPTIONS = (
        Caption("{name} stores version {version}", "{name} 保存版本 {version}", sets="version"),
        Caption("{name} reports version {version}", "{name} 报告版本 {version}", sends="value"),
    )


class Client(Node):
    """Talks to all replicas, and waits for a quorum. Each round of messages has a number."""

    def __init__(self, replicas: list[str], write_quorum: int) -> None:
        self.replicas = replicas
        self.write_quorum = write_quorum
        self._round = 0
        self._replied: set[str] = set()
        self._newest = OLD

    def next_round(self) -> int:
        """Return the number of a new round, after which older replies are ignored."""
        self._round += 1
        self._replied = set()
        return self._round

    def completes(self, sender: str, number: int, quorum: int) -> bool:
        """Count a reply, and return whether it completes the quorum of the current round."""
        if number == self._round:
            self._replied.add(sender)
        return number == self._round and len(self._replied) == quorum

    def on_stored(self, sender: str, number: int) -> None:
        """Finish the operation once a write quorum has the version."""
        if self.completes(sender, number, self.write_quorum):
            self.finish()

    def finish(self) -> None:
        """Return the value to the application."""
        self.next_round()
        self.returned(self._newest[1])


class Writer(Client):
    """Writes the new value once."""

    def start(self) -> None:
        """Plan the write."""
        self.set_timer("write", 10)

    def on_write(self) -> None:
        """Send the new version to all replicas."""
        self.called("write", NEW[1])
        self._newest = NEW
        self.send(self.replicas, "store", self.next_round(), NEW)


class Reader(Client):
    """Reads a few times in a row, and remembers nothing from one read to the next."""

    def __init__(
        self, replicas: list[str], quorums: tuple[int, int], reads: int, *, write_back: bool
    ) -> None:
        super().__init__(replicas, quorums[1])
        self.read_quorum = quorums[0]
        self.write_back = write_back
        self._reads_left = reads

    def start(self) -> None:
        """Plan the next read, if one is left."""
        if self._reads_left:
            self.set_timer("read", 100)

    def on_read(self) -> None:
        """Ask all replicas for their versions."""
        self.called("read")
        self._reads_left -= 1
        self._newest = OLD
        self.send(self.replicas, "query", self.next_round())

    def on_value(self, sender: str, number: int, version: Version) -> None:
        """Take the newest version in a read quorum."""
        if number == self._round:
            self._newest = max(self._newest, version)
        if not self.completes(sender, number, self.read_quorum):
            return
        if self.write_back:
            self.send(self.replicas, "store", self.next_round(), self._newest)
        else:
            self.finish()

    def finish(self) -> None:
        """Return the value, and plan the next read."""
        super().finish()
        self.start()

    CAPTIONS = (
        Caption("{name} asks all replicas", "{name} 询问所有副本", sends="query"),
        Caption("{name} writes {_newest} back", "{name} 写回 {_newest}", sends="store"),
    )


@in_chinese("读写的结果是线性一致的。")
def linearizable(world: World) -> None:
    """The reads and writes are linearizable."""
    # The initial value counts as a write that finished before the run began.
    operations = [Operation("", "x", "=", OLD[1], called=-2, answered=-1, answer=OLD[1])]
    for call in world.history:
        verb, value = ("=", NEW[1]) if call.request[0] == "write" else ("?", "")
        times = call.called, call.returned
        operations.append(Operation(call.client, "x", verb, value, *times, call.answer or ""))
    assert is_linearizable(operations), say(
        "reader gets the old value after an operation has returned the new one",
        "已有操作返回了新值，reader 却又读到旧值",
    )


def system(
    size: int = 3,
    *,
    read_quorum: int = 2,
    write_quorum: int = 2,
    reads: int = 2,
    write_back: bool = False,
) -> System:
    """Return a writer, the replicas r1, r2, …, and a reader."""
    check_count("read_quorum", read_quorum, least=1)
    check_count("write_quorum", write_quorum, least=1)
    check_count("reads", reads)
    replicas = make_node_names("r", size)
    nodes = {
        "writer": Writer(replicas, write_quorum),
        **{name: Replica() for name in replicas},
        "reader": Reader(replicas, (read_quorum, write_quorum), reads, write_back=write_back),
    }
    return System(nodes, always=[linearizable], reliable=True)
