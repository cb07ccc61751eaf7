"""The interfaces between the cluster and its programs.

A component is started and stopped like a process: when it restarts, it has lost its state and lists
all objects from the API server again. It communicates only with the API server, and is notified of
changes a few milliseconds after they were written.

A component uses only the members of `ComponentContext`, so you can read its code without reading
the code of the cluster. Only the models of machines and networks use other parts of the cluster.
"""

from collections.abc import Callable, Collection, Iterable
from random import Random
from typing import Any, Protocol

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.sim.connection import Connection, Journal
from k8sedu.kube.sim.settings import Settings
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome


class Listener:
    """A watch client, and the delay before it is notified."""

    def __init__(
        self, hear: Callable[[], None], delay_us: Callable[[], int], name: str = ""
    ) -> None:
        self.hear = hear
        """The callback that notifies the client."""
        self.delay_us = delay_us
        self.name = name
        self.is_told = False
        """Whether a notification is already scheduled."""


class ErrorHandler(Protocol):
    """Keeps a cluster running after an error in k8sedu itself; see `supervisor`."""

    def note(self, error: Exception, part: str, about: ApiObject | None = None) -> None:
        """Report an error that the part handles itself."""

    def failed(self, error: Exception, action: Callable[[], object] | None = None) -> None:
        """Restart the process that has raised an error, and repeat its interrupted action."""


class Terminal(Protocol):
    """The programs with which a user reaches the cluster; see `kubectl_user`."""

    @property
    def namespace(self) -> str:
        """The namespace of a command that names none."""
        ...

    def run_command(self, text: str) -> tuple[object, Outcome]:
        """Run a command. Return its first output, and the outcome of its line."""
        ...

    def run_request(self, request: Any) -> tuple[object, Outcome]:
        """Send an HTTP request. Return the response, and the outcome of its line."""
        ...


class ComponentContext(Protocol):
    """The parts of the cluster that a component uses."""

    settings: Settings
    seed: int
    clock_ms: int | None
    """How far the clock of external clients is ahead, or None if the cluster is not served."""

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        ...

    @property
    def now_ms(self) -> int:
        """The simulated time in milliseconds."""
        ...

    @property
    def recording(self) -> Journal:
        """The steps of the run."""
        ...

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Call `action` after a delay."""

    def survives(self, error: Exception, part: str, about: ApiObject | None = None) -> bool:
        """Report a bug in k8sedu, and return whether the cluster can keep running."""
        ...

    def connect(self, name: str, *, node: str = "") -> Connection:
        """Return a new connection to the API server."""
        ...

    def listen(
        self, name: str, hear: Callable[[], None], kinds: Iterable[type[ApiObject]], rng: Random
    ) -> Listener:
        """Call `hear` a few milliseconds after each write of an object of these kinds."""
        ...

    def forget(self, gone: Collection[Listener]) -> None:
        """Stop notifying these listeners."""


class Component(Protocol):
    """A program that runs in the cluster."""

    name: str
    """The name of the component's process, such as `kube-scheduler` or `etcd-1`."""
    works: bool
    """Whether the process is running."""

    def start(self) -> None:
        """Start with no state."""

    def stop(self) -> None:
        """Stop immediately, as with `kill -9`."""

    def sync_caches(self) -> None:
        """Process all pending watch events."""

    def frame(self) -> Frozen:
        """Return the state of the component for pictures."""
        ...
