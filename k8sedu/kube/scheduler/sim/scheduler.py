"""The scheduler of a run: the one from `kube.sim`, with its internal steps recorded in the
trace.
"""

from collections.abc import Generator, Mapping
from typing import Any, Protocol

import simpy

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.scheduler import invariants
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.sim.recording import Recording
from k8sedu.kube.scheduler.sim.settings import SCHEDULER, Settings
from k8sedu.kube.scheduler.statuses import SUCCESS, Status
from k8sedu.kube.sim.scheduler import Scheduler
from k8sedu.kube.sim.scheduler_client import SchedulerContext
from k8sedu.kube.sim.settings import SchedulerSettings


class RecordedSchedulerContext(SchedulerContext, Protocol):
    """The parts of the cluster that a recorded scheduler uses."""

    given: Settings
    has_frames: bool
    recording: Recording

    def kinds(self) -> tuple[type[ApiObject], ...]:
        """Return the kinds of all objects of the run."""


class RecordedScheduler(Scheduler):
    """A scheduler whose loop is recorded."""

    cluster: RecordedSchedulerContext

    def __init__(self, cluster: RecordedSchedulerContext) -> None:
        super().__init__(cluster)
        self.watched = tuple(dict.fromkeys((*self.watched, *cluster.kinds())))

    def configured(self) -> SchedulerSettings:
        """Return the configuration from the settings of the run."""
        return self.cluster.given.of_scheduler

    def bind_volumes(self, pod: Pod, decision: Decision) -> Generator[simpy.Event, Any, Status]:  # noqa: ARG002 (as in every cluster)
        """Do nothing: these runs have no volumes."""
        yield from ()
        return SUCCESS

    def preempt(self, victim: Pod, *, by: Pod) -> None:
        """Delete a victim. Raise ApiError if the API server rejects this."""
        self.cluster.recording.preempting[victim.metadata.uid] = by.key
        super().preempt(victim, by=by)

    def bound(self, pod: Pod, decision: Decision) -> None:
        """Record a binding that the API server has stored."""
        self.cluster.recording.place(pod, decision.node, score=decision.totals.get(decision.node))

    def refused(self, pod: Pod, decision: Decision, *, message: str, **more: Any) -> None:
        """Record that the Pod currently fits on no node."""
        self.cluster.recording.refuse(pod, decision, message=message, **more)

    def tell(self, kind: str, detail: Mapping[str, Any]) -> None:
        """Record an internal step of the loop."""
        self.cluster.recording.note(kind, SCHEDULER, **detail)

    def consider(self, decision: Decision) -> None:
        """Add the filter result of every node to the next step of the trace."""
        self.cluster.recording.consider(decision)

    def chose(self, pod: Pod, node: str) -> None:
        """Check that the Pod has no scheduling gate, and takes no resources reserved for a
        higher-priority nominated Pod.
        """
        if self.cluster.has_frames:
            invariants.check_placement(self.loop.cluster.table, self.loop.nominator, pod, node)
