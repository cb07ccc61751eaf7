"""Keeps a served cluster running when k8sedu itself has an error.

A simulated run ends at the first error, so that it is noticed. A served cluster has to keep running
for its users, so only the part with the error fails: the API server responds with an internal
error, a controller or the scheduler retries the object later, and a kubelet restarts the Pod. An
error anywhere else restarts the process that raised it, as a crash would. Each error is reported in
the server's window and in an event.

Source: Kubernetes documentation, "Pod Lifecycle" (the back-off doubles from one crash to the next,
up to five minutes, and is reset after ten minutes without a crash).
"""

import re
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, cast

from k8sedu.kube.api.objects import Namespace, Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.sim.fault_targets import targets
from k8sedu.kube.sim.faults import FAULTS
from k8sedu.kube.sim.invariants import Violation
from k8sedu.kube.sim.kubelet import Kubelet
from k8sedu.kube.sim.proxies import Proxy
from k8sedu.kube.sim.scheduler_loop import SchedulerLoop
from k8sedu.kube.sim.worker import Worker
from k8sedu.sim.faults import Fault
from k8sedu.trace import Frozen

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster

FIRST_US = 1_000_000
"""The initial back-off."""
LONGEST_US = 300_000_000
"""The maximum back-off."""
BACK_OFF_RESET_US = 600_000_000
"""The time without a crash after which the back-off is reset."""


class Supervisor:
    """Restarts the parts of a cluster that fail.

    Args:
        cluster: the cluster.
        report: a function that prints a sentence in the server's window.
    """

    def __init__(self, cluster: Cluster, report: Callable[[str], None]) -> None:
        self.cluster = cluster
        self.report = report
        self._back_offs: dict[str, tuple[int, int]] = {}
        """Part → its last back-off, and the time of its last crash."""
        self._is_writing_event = False
        self._violations: set[tuple[str, str]] = set()
        cluster.supervisor = self
        cluster.recording.alarm = self.warn

    def warn(self, violation: Violation) -> None:
        """Report a violated invariant, unless the same invariant was already reported."""
        if (violation.name, violation.message) not in self._violations:
            self._violations.add((violation.name, violation.message))
            self.report(
                f"a rule of the simulation is violated, and the cluster continues:"
                f" {violation.message}"
            )

    def note(self, error: Exception, part: str, about: ApiObject | None = None) -> None:
        """Report an error, and the part in which it was raised, in the server's window and in an
        event.
        """
        message = f"{part} had an error and tries again: {describe_internal_error(error)}"
        self.report(message)
        if self._is_writing_event:  # the event itself cannot be written
            return
        self._is_writing_event = True
        with suppress(Exception):  # the window has the message
            self._write_event(part, about, message)
        self._is_writing_event = False

    def failed(self, error: Exception, action: Callable[[], object] | None = None) -> None:
        """Restart the process that has raised an error, and repeat its interrupted action."""
        if isinstance(error.__cause__, type(error)):  # simpy raises a copy of a process's error
            error = error.__cause__
        part = self._find_failed_component(error)
        delay_us = self._back_off(part)
        self.note(error, part or "the simulation")
        if part in targets(self.cluster):
            try:
                self._restart_component(part, delay_us)
            except Exception as restart_error:
                self.report(f"{part} cannot be restarted: {describe_internal_error(restart_error)}")
        if action is not None:
            self.cluster.later(delay_us, action)

    def _back_off(self, part: str) -> int:
        """Record a crash of this part, and return the delay before its restart."""
        now_us = self.cluster.now_us
        last_delay_us, last_crash_us = self._back_offs.get(part, (0, 0))
        should_reset = not last_delay_us or now_us - last_crash_us > BACK_OFF_RESET_US
        delay_us = FIRST_US if should_reset else min(2 * last_delay_us, LONGEST_US)
        self._back_offs[part] = delay_us, now_us
        return delay_us

    def _find_failed_component(self, error: Exception) -> str:
        """Return the process or controller whose code was running, from the traceback."""
        frames = (frame for frame, _ in traceback.walk_tb(error.__traceback__))
        names = (self._name_component(frame.f_locals.get("self")) for frame in frames)
        return next(filter(None, names), "")

    def _name_component(self, owner: object) -> str:
        """Return the component that this `self` of a stack frame belongs to; empty if none."""
        if isinstance(owner, Worker):
            return owner.connection.name
        if isinstance(owner, Kubelet | Proxy):
            return f"{'kubelet' if isinstance(owner, Kubelet) else 'kube-proxy'}/{owner.name}"
        program = owner.scheduler if isinstance(owner, SchedulerLoop) else owner
        names = (name for name, part in self.cluster.components.items() if part is program)
        return next(names, "")

    def _restart_component(self, part: str, delay_us: int) -> None:
        fault = Fault("stop", self.cluster.now_us, Frozen(target=part, until_us=None))
        FAULTS.do(self.cluster, fault)
        start = fault._replace(kind="start", arguments=Frozen(target=part))
        self.cluster.later(delay_us, partial(FAULTS.do, self.cluster, start))

    def _write_event(self, part: str, subject: ApiObject | None, message: str) -> None:
        """Write an event about an object, a node, or the namespace of the control plane."""
        connection = self.cluster.connect("k8sedu")
        node = part.partition("/")[2]
        if subject is None:
            kind, name = (Node, node) if node else (Namespace, "kube-system")
            subject = connection.get(kind, name)
        recorder = EventRecorder(cast(ApiServer, connection), part)
        recorder.write(
            subject, "InternalError", message, type="Warning", now_ms=self.cluster.now_ms
        )


def describe_internal_error(error: Exception) -> str:
    """Return the description of an error, with the line of code that raised it.

    >>> try:
    ...     {}["web"]
    ... except KeyError as error:
    ...     describe_internal_error(error).partition(" in ")[0]
    "KeyError: 'web'"
    """
    location = ""
    if frames := traceback.extract_tb(error.__traceback__):
        file_name = re.split(r"[\\/]", frames[-1].filename)[-1]
        location = f" in {file_name}, line {frames[-1].lineno}"
    return f"{type(error).__name__}: {error}{location}"
