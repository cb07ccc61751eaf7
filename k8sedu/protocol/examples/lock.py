"""A distributed lock, and why it needs fencing tokens.

A lock service gives the lock away as a *lease*, so that a crashed client cannot keep it forever.
But a client that is merely slow does not know that its lease has expired, and it writes while
another client holds the lock. So each grant has a growing number, the *fencing token*, and the
storage rejects a write whose token is lower than one that it has seen. In etcd, the revision of the
lock's key can serve as the token.

Source: Burrows 2006, "The Chubby lock service", section 2.4, where the token is a *sequencer*.
Left out: renewing a lease, and releasing the lock early.
"""

from k8sedu.language import say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System
from k8sedu.protocol.wording import Caption


class Lock(Node):
    """Grants the lock to one client after the other, each for 200 ms."""

    def __init__(self) -> None:
        self.holder: str | None = None
        self.token = 0
        self.queue: list[str] = []

    def on_acquire(self, client: str) -> None:
        """Grant the lock, or let the client wait for it."""
        self.queue.append(client)
        if self.holder is None:
            self.on_lease()

    def on_lease(self) -> None:
        """Take the lock from its holder, and grant it to the next client."""
        self.holder = self.queue.pop(0) if self.queue else None
        if self.holder is not None:
            self.token += 1
            self.send(self.holder, "granted", self.token)
            self.set_timer("lease", 200)

    CAPTIONS = (
        Caption(
            "The lease of {old.holder} expires, and {holder} gets token {token}",
            "{old.holder} 的租约到期，{holder} 得到令牌 {token}",
            on="lease",
            mark="outcome",
            sets="token",
        ),
        Caption("{holder} is granted token {token}", "{holder} 获得令牌 {token}", sets="token"),
        Caption("{sender} must wait for {holder}", "{sender} 必须等待 {holder}", sets="queue"),
    )


class Client(Node):
    """Takes the lock, works for a while, and then writes its value."""

    def __init__(self, value: str) -> None:
        self.state = "waiting"
        self.value = value
        self.token: int | None = None

    def start(self) -> None:
        """Ask for the lock."""
        self.send("lock", "acquire")

    def on_granted(self, _sender: str, token: int) -> None:
        """Begin to work."""
        self.state = "working"
        self.token = token
        self.set_timer("work", 50)

    def on_work(self) -> None:
        """Write, in the belief that the lease is still valid."""
        self.state = "writing"
        self.send("storage", "write", self.value, self.token)

    def on_result(self, _sender: str, outcome: str) -> None:
        """Learn whether the value was "written" or "rejected"."""
        self.state = outcome


class Storage(Node):
    """Holds one value, with the token of the write that stored it."""

    def __init__(self, *, fencing: bool) -> None:
        self.fencing = fencing
        self.value: str | None = None
        self.token = 0

    def on_write(self, client: str, value: str, token: int) -> None:
        """Store a value. With fencing, reject it if a later holder of the lock has written."""
        if self.fencing and token < self.token:
            self.send(client, "result", "rejected")
            return
        self.value = value
        self.token = token
        self.send(client, "result", "written")

    CAPTIONS = (
        Caption(
            "{name} stores {value} with token {token}",
            "{name} 保存 {value}，令牌为 {token}",
            sets="value",
        ),
        Caption(
            "{name} rejects the stale token {got.token}",
            "{name} 拒绝过期的令牌 {got.token}",
            on="write",
            mark="outcome",
            when=lambda step: step.got.token < step.new.token,
        ),
    )


@in_chinese("先前的持锁者不会覆盖后来的持锁者写入的值。")
def no_stale_write(world: World) -> None:
    """An earlier holder of the lock never overwrites the value of a later one."""
    token = world.nodes["storage"].token
    newest = world.past["newest"] = max(token, world.past.get("newest", 0))
    assert token == newest, say(
        "storage accepted a write with token {token} after one with token {newest}",
        "storage 先接受了令牌为 {newest} 的写入，又接受了令牌为 {token} 的写入",
        token=token,
        newest=newest,
    )


def system(*, fencing: bool = True) -> System:
    """Return the lock service, the clients c1 and c2, and the storage."""
    nodes = {
        "lock": Lock(),
        "c1": Client("tea"),
        "c2": Client("coffee"),
        "storage": Storage(fencing=fencing),
    }
    return System(nodes, always=[no_stale_write])
