"""The state machine above the log: a small key-value store, with sessions that make retries safe.

A client without an answer sends its request again, perhaps to another server, so the log may
contain it twice. Each request therefore contains the client's name and a serial number; the machine
stores the last answer per client, and does not execute a serial number twice.

Commands are short strings: `x=4` sets, `x+=1` adds, `x?` reads. In the log they are prefixed with
the session, `c1:3 x=4`.

Source: raft.pdf §8; thesis §6.3.
Left out: session expiry.
"""

import json
import re
from functools import lru_cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError

_COMMAND = re.compile(
    r"(?:(?P<client>[^\s:]+):(?P<serial>\d+) )?(?P<key>\w+)(?:(?P<verb>\+=|=)(?P<value>.*)|\?)",
    re.DOTALL,
)


class CommandError(K8sEduError, ValueError):
    """The command is not valid."""


class Command(NamedTuple):
    """A parsed command.

    >>> Command.parse("c1:3 x+=1")
    Command(key='x', verb='+=', value='1', client='c1', serial=3)
    """

    key: str
    verb: str
    value: str = ""
    client: str = ""
    serial: int = 0

    @classmethod
    @lru_cache(maxsize=4096)  # all servers of a group parse the same commands
    def parse(cls, text: str) -> Command:
        """Parse `x=4`, `x+=1` or `x?`, with or without a session before it.

        Raises:
            CommandError: the text is not a command, or adds something other than a whole number.
        """
        match = _COMMAND.fullmatch(text)
        if not match:
            raise CommandError(
                f"invalid command {text!r}, expected 'key=value', 'key+=number' or 'key?'."
            )
        verb = match["verb"] or "?"
        value = match["value"] or ""
        if verb == "+=" and not re.fullmatch(r"-?\d+", value):
            raise CommandError(f"invalid command {text!r}, expected a whole number after '+='.")
        return cls(match["key"], verb, value, match["client"] or "", int(match["serial"] or 0))

    @property
    def is_read(self) -> bool:
        """Whether the command is a read, such as `x?`."""
        return self.verb == "?"


class Machine:
    """A replicated key-value store of strings.

    >>> machine = Machine()
    >>> machine.apply("c1:1 x=4"), machine.apply("c1:2 x+=1"), machine.apply("c1:2 x+=1")
    ('4', '5', '5')
    """

    __slots__ = ("remembers_sessions", "sessions", "values")

    def __init__(self, *, remembers_sessions: bool = True) -> None:
        self.values: dict[str, str] = {}
        self.sessions: dict[str, tuple[int, str]] = {}
        self.remembers_sessions = remembers_sessions

    def apply(self, text: str) -> str:
        """Execute a command once and return its answer; for a repeated serial number, return the
        old answer.
        """
        command = Command.parse(text)
        if not command.client:
            return self._execute_command(command)
        serial, answer = self.sessions.get(command.client, (0, ""))
        if command.serial > serial or not self.remembers_sessions:
            answer = self._execute_command(command)
            self.sessions[command.client] = (command.serial, answer)
        return answer

    def read(self, key: str) -> str:
        """Return the value of a key; empty if it was never set."""
        return self.values.get(key, "")

    def _execute_command(self, command: Command) -> str:
        old = self.values.get(command.key, "")
        if command.is_read:
            return old
        value = (
            str(_parse_int_or_zero(old) + int(command.value))
            if command.verb == "+="
            else command.value
        )
        self.values[command.key] = value
        return value

    def dump(self) -> str:
        """Return the whole state as a string, for a snapshot."""
        return json.dumps({"values": self.values, "sessions": self.sessions}, sort_keys=True)

    def load(self, text: str) -> None:
        """Load the state from a snapshot; an empty string means an empty machine."""
        state = json.loads(text) if text else {"values": {}, "sessions": {}}
        self.values = dict(state["values"])
        self.sessions = {
            client: (serial, answer) for client, (serial, answer) in state["sessions"].items()
        }


def _parse_int_or_zero(text: str) -> int:
    return int(text) if text.removeprefix("-").isdecimal() else 0
