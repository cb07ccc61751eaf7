"""The signals that a script catches with `trap`."""


class Signals:
    """The traps of one script.

    >>> signals = Signals()
    >>> signals.traps["TERM"] = "echo bye"
    >>> signals.catch("HUP"), signals.catch("TERM"), signals.take(), signals.take()
    (False, True, 'echo bye', None)
    """

    def __init__(self) -> None:
        self.traps: dict[str, str] = {}
        """Signal → the script to run when it arrives."""
        self.is_waiting = False
        """Whether the script is waiting for background commands, so that a signal wakes it."""
        self._caught: list[str] = []
        """Signals that arrived while a command was running."""

    @property
    def is_any_caught(self) -> bool:
        """Return whether a trap is waiting to run."""
        return bool(self._caught)

    def catch(self, name: str) -> bool:
        """Receive a signal. Return whether the script has a trap for it."""
        if name in self.traps:
            self._caught.append(name)
        return name in self.traps

    def take(self) -> str | None:
        """Return the script of the next trap whose signal has arrived."""
        return self.traps[self._caught.pop(0)] if self._caught else None
