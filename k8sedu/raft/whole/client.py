"""The clients of a Raft group. They are part of the task, and you do not change them."""

import re
from collections.abc import Callable, Sequence
from typing import Any

from k8sedu.protocol.node import Node

type Request = tuple[str, str, int]
"""A key, a verb and a value, such as `("x", "+=", 1)` or `("x", "?", 0)`."""

RETRY_MS = 100
SLOW_RETRY_MS = 2_000
QUICK_TRIES = 8
"""A client then backs off. Each retry may add an entry to the log, and a group that never commits
would otherwise be slow to search.
"""
_NOT_LEADER = r"(?i)(no|wrong).{0,6}leader|redirect"
"""Matches a result that turns the client away, such as "not leader" or `ErrWrongLeader`."""


class Client(Node):
    """Sends one request at a time to all servers, and retries until it gets an answer."""

    def __init__(self, servers: Sequence[str], requests: Sequence[Request]) -> None:
        self._servers = tuple(servers)
        self._requests = tuple(requests)
        self.number = 0
        self._tries = 0

    def start(self) -> None:
        """Begin the next request, if there is one."""
        self.number += 1
        self._tries = 0
        if self.number <= len(self._requests):
            self.called(*self._requests[self.number - 1])
            self.on_retry()

    def on_retry(self) -> None:
        """Send the current request, always with the same number."""
        self.send(self._servers, "request", self.number, *self._requests[self.number - 1])
        self._tries += 1
        self.set_timer("retry", RETRY_MS if self._tries < QUICK_TRIES else SLOW_RETRY_MS)

    def on_answer(self, _server: str, number: int, value: Any) -> None:
        """Take the first answer to the current request, and ignore all others."""
        is_current = number == self.number <= len(self._requests)
        if is_current and not re.search(_NOT_LEADER, repr(value)):
            self.returned(value)
            self.cancel_timer("retry")
            self.start()

    def __getattr__(self, name: str) -> Callable[..., None]:
        """Ignore any other message, such as "not_leader": the leader gets every request anyway."""
        if not name.startswith("on_"):
            raise AttributeError(name, name=name, obj=self)
        return lambda *_: None
