"""What a simulated cluster needs from its clients."""

from typing import Protocol

from k8sedu.etcd.watch_options import WatchOptions
from k8sedu.raft.sim.world import Receiver
from k8sedu.sim.script_runner import NO_LINE, RunningLine


class SimulatedClient(Receiver, Protocol):
    """A client: it runs the commands of a scenario, and it can crash."""

    name: str
    kind: str
    status: str
    deadline_us: int
    watch_options: WatchOptions
    sources: dict[str, RunningLine]

    def do(self, line: str, source: RunningLine = NO_LINE) -> None:
        """Run a command."""

    def crash(self) -> None:
        """Crash the client."""

    def restart(self) -> None:
        """Restart the client."""

    def pause(self) -> None:
        """Pause the client."""

    def resume(self) -> None:
        """Resume the client."""

    def waits_for(self, serial: str) -> bool:
        """Return whether the client still waits for the answer to this request."""
        ...
