"""Clients: they think, send a request, wait, and retry if there is no answer.

A client sends its requests to the server that it considers the leader. If that server is not the
leader, it replies with the leader's name. If it does not reply, the client tries a server at
random, with the *same* serial number, so that the request takes effect at most once. The server
must be chosen at random: a follower that is cut off together with the old leader would send the
client back to it again and again.

The trace contains requests and answers as `client_request` and `client_reply` steps, which the
linearizability check reads.

Source: raft.pdf §8; thesis §6.2 (finding the leader).
"""

from random import Random
from typing import TYPE_CHECKING

from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.parameters import Clients
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen

if TYPE_CHECKING:
    from k8sedu.raft.sim.world import World


class Client:
    """One client of the group."""

    def __init__(self, name: str, world: World, settings: Clients, generator: Random) -> None:
        self.name = name
        self.world = world
        self.settings = settings
        self.random = generator
        self.servers = tuple(world.servers)
        self.target_rng = stream(world.seed, "server", name)
        """A separate random stream to choose the next server, so that retries do not change the
        client's requests.
        """
        self.target = self.random.choice(self.servers)
        self.serial = 0
        self.command = ""
        self.attempt = 0
        self.frame: Frozen | None = None

    def start(self) -> None:
        """Start with the think time before the first request."""
        settings = self.settings
        think_us = int(self.random.uniform(settings.think_ms_min, settings.think_ms_max) * 1000)
        self.world.after(think_us, self._start_request)

    def receive(self, message: Message, number: int) -> None:
        """Handle a reply: finish the request, or send it to the server that the reply names."""
        serial, _, text = message.context.partition(" ")
        if not self.command or int(serial) != self.serial:
            # A retried request can be answered twice; this one is already complete.
            return
        if message.reject:
            self.target = text if text and text != self.target else self._next_server()
            # Wait at least 1 ms, so that the client does not flood a group without a leader.
            backoff_us = int(self.settings.think_ms_min * 1000) + 1_000
            self.world.after(backoff_us, self._retry_request, (self.serial, self.attempt))
            return
        command = self.command
        self.command = ""
        # The answer to a follower read does not reveal which server leads.
        if not self.reads_anywhere(command):
            self.target = message.sender
        self._invalidate_frame()
        self.world.record(
            "client_reply",
            self.name,
            message=number,
            serial=self.serial,
            command=command,
            answer=text,
        )
        self.start()

    def reads_anywhere(self, command: str) -> bool:
        """Return whether any server may answer the command, not only the leader."""
        return self.settings.follower_reads and command.endswith("?")

    def take_frame(self) -> Frozen:
        """Return the client's state as a frozen value."""
        status = "waiting" if self.command else "idle"
        self.frame = Frozen(
            {
                "status": status,
                "request": self.command,
                "session": self.name,
                "serial": self.serial,
                "leader": self.target,
            }
        )
        return self.frame

    def _start_request(self, _: object) -> None:
        self.serial += 1
        self.command = self._next_command()
        self.attempt = 0
        self._send_request()

    def _is_pending(self, serial_and_attempt: tuple[int, int]) -> bool:
        """Return whether a timer's attempt is the latest one, and still unanswered."""
        return bool(self.command) and serial_and_attempt == (self.serial, self.attempt)

    def _retry_request(self, serial_and_attempt: tuple[int, int]) -> None:
        if self._is_pending(serial_and_attempt):
            self._send_request()

    def _on_timeout(self, serial_and_attempt: tuple[int, int]) -> None:
        if self._is_pending(serial_and_attempt):
            self.target = self._next_server()
            self._send_request()

    def _send_request(self) -> None:
        self.attempt += 1
        if self.reads_anywhere(self.command):
            self.target = self.target_rng.choice(self.servers)
        self._invalidate_frame()
        world = self.world
        request = f"{self.name}:{self.serial} {self.command}"
        world.send([Message("client_request", self.name, self.target, context=request)])
        world.record(
            "client_request",
            self.name,
            serial=self.serial,
            command=self.command,
            to=self.target,
            attempt=self.attempt,
        )
        world.after(
            int(self.settings.retry_ms * 1000), self._on_timeout, (self.serial, self.attempt)
        )

    def _invalidate_frame(self) -> None:
        self.frame = None
        self.world.touch_clients()

    def _next_server(self) -> str:
        """Choose a different server at random."""
        others = [name for name in self.servers if name != self.target]
        return self.target_rng.choice(others) if others else self.target

    def _next_command(self) -> str:
        key = self.random.choice(self.settings.keys)
        draw = self.random.random()
        if draw < self.settings.reads_ratio:
            return f"{key}?"
        if draw < self.settings.reads_ratio + self.settings.adds_ratio:
            return f"{key}+=1"
        return f"{key}={self.random.randrange(10)}"
