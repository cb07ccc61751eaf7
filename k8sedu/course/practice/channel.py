"""The channel from the commands in the student's shell to the practice session.

The session listens on the loopback address, and answers only requests that begin with its secret.
The secret is in a file that only the student can read. `client` is the other end.
"""

import json
import secrets
import socket
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from k8sedu.course.practice.client import ADDRESS_FILE
from k8sedu.host.files import MAX_FILE_BYTES, write_whole
from k8sedu.text.json_input import loads

MOVE = 200
"""The exit code after which the files in `startup` enter the current task's folder."""
LEAVE = 201
"""The exit code after which the files in `startup` end the shell."""
WAIT_S = 0.1
REQUEST_TIMEOUT_S = 5.0
"""How long a client may take to send its request."""


class Command(NamedTuple):
    """A command that was typed in the shell, with its working folder and its standard input."""

    words: tuple[str, ...]
    folder: Path = Path()
    stdin: str = ""


class Reply(NamedTuple):
    """The output and the exit code of a command. If the command is still running, `then` is the
    request for more output.
    """

    out: str = ""
    err: str = ""
    code: int = 0
    then: tuple[str, ...] = ()


class Channel:
    """The session's end of the channel. It writes its address and its secret into `folder`."""

    def __init__(self, folder: Path) -> None:
        self._secret = secrets.token_hex(24)
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._listener.settimeout(WAIT_S)
        port = self._listener.getsockname()[1]
        write_whole(folder / ADDRESS_FILE, f"{port} {self._secret}\n", private=True)

    def serve_one(self, answer: Callable[[Command], Reply]) -> None:
        """Answer the next command, if one arrives within a moment."""
        try:
            connection, _ = self._listener.accept()
        except TimeoutError, ConnectionError:
            return
        with connection:
            command = self._read_command(connection)
            if command is not None:
                reply = json.dumps(answer(command)._asdict())
                with suppress(OSError):  # the student has pressed Ctrl-C
                    connection.sendall(reply.encode())

    def _read_command(self, connection: socket.socket) -> Command | None:
        """Return the command, or None if the request is incomplete or lacks the secret."""
        connection.settimeout(REQUEST_TIMEOUT_S)
        with suppress(OSError, ValueError), connection.makefile("rb") as stream:
            if secrets.compare_digest(stream.read(len(self._secret)), self._secret.encode()):
                request = loads(stream.readline(MAX_FILE_BYTES).decode())
                return Command(tuple(request["words"]), Path(request["folder"]), request["stdin"])
        return None

    def close(self) -> None:
        """Stop listening."""
        self._listener.close()
