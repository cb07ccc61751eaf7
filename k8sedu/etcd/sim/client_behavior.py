"""The behavior of simulated clients: write, watch, hold a lease, or increment a shared counter."""

from collections.abc import Callable
from random import Random
from typing import Any, Protocol

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.parameters import Clients


class Controlled(Protocol):
    """The parts of a client that its behavior uses."""

    name: str
    options: Clients
    random: Random
    serial: int
    epoch: int

    def think(self) -> None:
        """Wait a while, then run the next command of the behavior."""

    def do(self, line: str) -> None:
        """Run a command."""

    def keep(self, lease: int, ttl_s: int) -> None:
        """Keep a lease alive from now on."""


class Behavior:
    """A passive client, which only runs the commands of a scenario."""

    def __init__(self, client: Controlled) -> None:
        self.client = client

    def start(self) -> None:
        """Start the behavior."""

    def next(self) -> str:
        """Return the next command; empty for none."""
        return ""

    def answered(self, command: str, answer: dict[str, Any]) -> None:
        """Handle the response to a command, or its timeout."""

    def lost(self, lease: int) -> None:
        """Handle the loss of a lease that the client kept alive."""


class Writer(Behavior):
    """A client that puts, deletes and reads random keys."""

    def start(self) -> None:
        """Start with a pause."""
        self.client.think()

    def next(self) -> str:
        """Return a random command."""
        options = self.client.options
        random = self.client.random
        key = random.choice(options.keys)
        draw = random.random()
        if draw < options.reads_ratio:
            return words_of("get", key)
        draw -= options.reads_ratio
        if draw < options.deletes_ratio:
            return words_of("delete", key)
        draw -= options.deletes_ratio
        value = f"{self.client.name}-{self.client.serial + 1}"
        if draw < options.txns_ratio:
            second_key = random.choice(options.keys)
            second_put = f" and {words_of('put', second_key, value)}" if second_key != key else ""
            return (
                f"txn if {words_of('version', key, '>', 0)} then"
                f" {words_of('put', key, value)}{second_put} else {words_of('get', key)}"
            )
        return words_of("put", key, value)


class Watcher(Behavior):
    """A client that watches all keys with the prefix."""

    def start(self) -> None:
        """Start watching immediately, from the current revision."""
        self.client.do(words_of("watch", self.client.options.prefix, "prefix"))


class LeaseHolder(Behavior):
    """A client that holds a lease with attached keys, and requests a new lease if the old one is
    lost.
    """

    def __init__(self, client: Controlled) -> None:
        super().__init__(client)
        self.granted = 0
        self.lease = 0
        self.keys_left = 0

    def start(self) -> None:
        """Start with a pause."""
        self.client.think()

    def next(self) -> str:
        """Request the lease, put its keys, and then only keep it alive."""
        options = self.client.options
        if not self.lease:
            self.granted += 1
            # The digits of the ID show the client, how often it restarted, and its count of grants.
            client_number = int(self.client.name[1:])
            lease_id = client_number * 1000 + self.client.epoch * 100 + self.granted
            return words_of("grant", lease_id, options.ttl_s)
        if not self.keys_left:
            return ""
        self.keys_left -= 1
        key = f"{self.client.name}/{options.keys_per_lease - self.keys_left}"
        return words_of("put", key, "alive", "lease", self.lease)

    def answered(self, command: str, answer: dict[str, Any]) -> None:
        """Keep a granted lease alive."""
        words = command.split()
        if words[0] == "grant" and answer["ok"]:
            self.lease = int(words[1])
            self.keys_left = self.client.options.keys_per_lease
            self.client.keep(self.lease, self.client.options.ttl_s)

    def lost(self, lease: int) -> None:
        """Start again with a new lease."""
        if lease == self.lease:
            self.lease = self.keys_left = 0
            self.client.think()


class Counter(Behavior):
    """A client that repeatedly increments the first key, without overwriting the increments of
    other clients.

    The client reads the value and its `mod_revision`, and puts the next value if `mod_revision` is
    unchanged. Otherwise another client was faster, and this one reads again.
    """

    def __init__(self, client: Controlled) -> None:
        super().__init__(client)
        self.seen: tuple[int, int] | None = None
        """The value and `mod_revision` that the client last read; None if it must read again."""

    def start(self) -> None:
        """Start with a pause."""
        self.client.think()

    def next(self) -> str:
        """Return the command that reads the counter, or writes the next value."""
        key = self.client.options.keys[0]
        if self.seen is None:
            return words_of("get", key)
        value, revision = self.seen
        condition = words_of("mod", key, "=", revision)
        return (
            f"txn if {condition} then {words_of('put', key, value + 1)} else {words_of('get', key)}"
        )

    def answered(self, command: str, answer: dict[str, Any]) -> None:
        """Store the value that was read; a failed write also returns the current value."""
        if not answer["ok"] or (command.startswith("txn") and answer["succeeded"]):
            self.seen = None
            return
        rows: list[list[Any]] = answer["kvs"]
        _, value, revision, _ = rows[0] if rows else ("", "0", 0, 0)
        self.seen = (int(value) if value.isdecimal() else 0, revision)


BEHAVIORS: dict[str, Callable[[Controlled], Behavior]] = {
    "writer": Writer,
    "watcher": Watcher,
    "keeper": LeaseHolder,
    "counter": Counter,
    "guest": Behavior,
    "operator": Behavior,
}
"""All behaviors by name."""
