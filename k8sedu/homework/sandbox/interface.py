"""What every kind of sandbox offers: it starts a worker, and carries bytes to it and back.

Verifying these bytes is the same for all kinds, and happens in `talk`.
"""

from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple, Protocol

from k8sedu.homework.sandbox.job import Limits


class Needs(NamedTuple):
    """What a sandbox has to know about a job."""

    imports: list[str]
    """The packages that are worth importing in advance."""
    starts_programs: bool


class Exit(NamedTuple):
    """How a worker has ended."""

    status: dict[str, Any] | None
    """Its code (`exit`), its processor time (`cpu_ms`), and the limit for which it was `killed`:
    "time", "memory", "processes", "files" or "". It may have `queued_ms`, the time for which it has
    waited for a processor, `causes`, the sandbox's own sentences
    about what it has refused, and `errors`, its additions to `causes.CAUSES`. None if the sandbox
    itself has crashed.
    """
    output: bytes
    is_cut: bool
    """True if it wrote more than allowed."""


class Running(Protocol):
    """The worker of one job. It is stopped when it exceeds a limit."""

    def send(self, data: bytes) -> None:
        """Send bytes to the worker, without waiting until it reads them."""

    def hang_up(self) -> None:
        """Tell the worker that nothing more follows."""

    def receive(self, seconds: float | None = None, /) -> bytes:
        """Return the next bytes of the results, or none if the worker has ended. Stop it if it is
        silent for this time.
        """

    def stop_when(self, is_overdue: Callable[[], bool], /) -> None:
        """Let `receive` call this function regularly, and stop the worker if it returns True."""

    def list_threads(self) -> set[Path]:
        """Return the folders in /proc for the job's threads, if the system has them."""

    def finish(self) -> Exit:
        """Stop the worker if it still runs, and clean up."""


class Sandbox(Protocol):
    """A sandbox, which runs one job at a time. No job can affect the next one."""

    def start(self, text: bytes, limits: Limits, needs: Needs, /) -> Running:
        """Start a worker for a job in the format of `host.encode`.

        Raises:
            SandboxError: this kind does not work here; the message names the cause and the remedy.
        """

    def close(self) -> None:
        """Stop all processes of the sandbox."""
