"""The messages from a client that arrive while a command is still printing."""

import threading
from collections.abc import Callable, Iterator
from queue import SimpleQueue

from k8sedu.errors import K8sEduError

INTERRUPT = b"\x03"
"""The byte that a terminal sends for Ctrl-C."""


class Inbox[Message]:
    r"""Reads messages in a thread of its own, so that Ctrl-C can interrupt a command.

    >>> inbox = Inbox(iter([b"a", b"\x03"]), typed=lambda message: message)
    >>> inbox.wait(5), list(inbox)
    (True, [b'a', b'\x03'])

    Args:
        messages: the messages; reading the next one may block.
        typed: returns the keystrokes in a message.
    """

    def __init__(self, messages: Iterator[Message], typed: Callable[[Message], bytes]) -> None:
        self._queue: SimpleQueue[Message | None] = SimpleQueue()
        self._is_interrupted = threading.Event()
        self.is_closed = False
        self._messages = messages
        self._extract_keystrokes = typed
        threading.Thread(target=self._read_messages, name="k8sedu-kube-inbox", daemon=True).start()

    def _read_messages(self) -> None:
        try:
            for message in self._messages:
                self._queue.put(message)
                if INTERRUPT in self._extract_keystrokes(message):
                    self._is_interrupted.set()
        except OSError, K8sEduError, ValueError:  # the client has disconnected
            pass
        self.is_closed = True
        self._queue.put(None)
        self._is_interrupted.set()

    def __iter__(self) -> Iterator[Message]:
        while (message := self._queue.get()) is not None:
            yield message

    def wait(self, seconds: float) -> bool:
        """Wait for some time. Return True immediately if the client sends Ctrl-C or disconnects."""
        if not self._is_interrupted.wait(seconds):
            return False
        if not self.is_closed:
            self._is_interrupted.clear()
        return True
