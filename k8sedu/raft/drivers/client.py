"""Clients of a group: each sends one request at a time, retries on other servers, and every answer
is recorded.

A request contains the client's name and a serial number, such as `c1:3 x+=1`, and keeps both when
it is sent again. The name and the number are the whole session. `linearizability` checks the
history of calls and answers.

Source: raft.pdf §8; thesis §6.3, §6.4.
Left out: clients that give up. A request without an answer stays open forever, which makes no
difference to the check.
"""

from k8sedu.raft.drivers.state_machine import Command
from k8sedu.trace.linearizability import Operation, is_linearizable


class Client:
    """A client, which is idle or waiting for the answer to its current request."""

    __slots__ = ("asked", "attempt", "command", "is_log_entry", "name", "position", "serial")

    def __init__(self, name: str) -> None:
        self.name = name
        self.serial = 0
        self.attempt = 0
        """Number of times the current request was sent."""
        self.command = ""
        """The pending request; empty when idle."""
        self.is_log_entry = True
        """False for a read through the read index, which never enters the log."""
        self.asked: dict[str, bool] = {}
        """The servers that received the request and could answer it."""
        self.position = 0
        """Position of the current request in the history."""

    @property
    def entry(self) -> str:
        """The request with its session, as stored in the log."""
        return f"{self.name}:{self.serial} {self.command}"


class ClientSessions:
    """All clients of a group, and the history of their requests and answers."""

    def __init__(self) -> None:
        self.clients: dict[str, Client] = {}
        self.operations: list[Operation] = []

    def begin(self, name: str, command: str, *, is_log_entry: bool, now: int) -> Client | None:
        """Start a new request; return None if the client is still waiting for the answer to its
        previous request.

        Raises:
            CommandError: the command is not valid.
        """
        parsed = Command.parse(command)
        client = self.clients.get(name)
        if client is None:
            client = self.clients[name] = Client(name)
        if client.command:
            return None
        client.serial += 1
        client.attempt = 0
        client.command = command
        client.is_log_entry = is_log_entry
        client.position = len(self.operations)
        self.operations.append(
            Operation(client=name, key=parsed.key, verb=parsed.verb, value=parsed.value, called=now)
        )
        return client

    def record_command(self, command: str, *, now: int) -> None:
        """Record a command without a client in the log: it may take effect at any time, without an
        answer.
        """
        parsed = Command.parse(command)
        self.operations.append(
            Operation(
                client="nobody", key=parsed.key, verb=parsed.verb, value=parsed.value, called=now
            )
        )

    def waiting(self, name: str) -> Client | None:
        """Return the client of that name if it is waiting for an answer."""
        client = self.clients.get(name)
        return client if client is not None and client.command else None

    def forget_server(self, server: str) -> None:
        """Forget the requests sent to a crashed server, which can no longer answer them."""
        for client in self.clients.values():
            client.asked.pop(server, None)

    def record_answer(
        self, name: str, *, server: str, serial: int, answer: str, now: int
    ) -> Operation | None:
        """Record a server's answer; return None if the client did not send the request to this
        server, or already has the answer.
        """
        client = self.waiting(name)
        if client is None or client.serial != serial or server not in client.asked:
            return None
        operation = self.operations[client.position]._replace(answered=now, answer=answer)
        self.operations[client.position] = operation
        client.command = ""
        client.asked.clear()
        return operation

    def explains(self, operation: Operation) -> bool:
        """Return whether some order of the requests still explains all answers for the operation's
        key.
        """
        return is_linearizable(other for other in self.operations if other.key == operation.key)
