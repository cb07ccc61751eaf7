"""How the scheduler deletes the victims of a preemption. The preempting Pod waits until their grace
periods have ended.

Since 1.33 these requests are sent in parallel to the scheduling cycle, and the preempting Pod is
not retried until all of them have been sent, because its node would look unchanged. Earlier
releases stop scheduling while these requests are being sent.

Source: kubernetes 1.35, pkg/scheduler/framework/preemption/preemption.go (prepareCandidate,
prepareCandidateAsync); KEP-4832.
"""

from collections.abc import Generator, Iterable, Sequence
from typing import Any, Protocol

import simpy

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.preemption.evaluator import BY_SCHEDULER
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.queue.queued_pod import Move
from k8sedu.kube.scheduler.queue.scheduling_queue import SchedulingQueue
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.sim.scheduler_client import SchedulerClient


class PreemptingLoop(Protocol):
    """The parts of the scheduling loop that the evictor uses."""

    scheduler: SchedulerClient
    generation: int
    nominator: Nominator
    queue: SchedulingQueue

    def tell_moves(self, moves: Iterable[Move]) -> None:
        """Record that Pods moved between queues."""


class Evictor:
    """Sends the deletions of victims."""

    def __init__(self, loop: PreemptingLoop) -> None:
        self.loop = loop
        self.scheduler = loop.scheduler
        self._preemptor_uids: dict[str, None] = {}

    def is_busy_for(self, pod: Pod) -> bool:
        """Return whether deletions for this Pod are still being sent."""
        return pod.metadata.uid in self._preemptor_uids

    def make_room(self, pod: Pod, node: str, victims: Sequence[Pod]) -> Generator[simpy.Event, Any]:
        """Delete the victims, and clear the nominations of less important Pods to this node."""
        nomination = {
            "pod": pod.key,
            "node": node,
            "victims": tuple(victim.key for victim in victims),
        }
        self.scheduler.tell("nominate", nomination)
        if has(self.scheduler.settings.release, "async_preemption"):
            self._preemptor_uids[pod.metadata.uid] = None
            self.scheduler.env.process(self._evict_victims(pod, node, victims))
        else:
            yield from self._evict_victims(pod, node, victims)

    def _evict_victims(
        self, pod: Pod, node: str, victims: Sequence[Pod]
    ) -> Generator[simpy.Event, Any]:
        generation = self.loop.generation
        yield self.scheduler.env.timeout(self.scheduler.settings.bind_ms * 1_000)
        if generation != self.loop.generation:
            return
        for nominee in self.loop.nominator.below(pod, node):
            self.loop.nominator.delete(nominee)
            self.scheduler.tell("denominate", {"pod": nominee.key, "node": node, "by": pod.key})
            self.scheduler.try_to_patch(nominee, {"status": {"nominatedNodeName": ""}})
        try:
            for victim in victims:
                self._delete_victim(victim, pod)
        except ApiError:
            # The Pod is retried at once, and the scheduler selects the same or different victims.
            self._preemptor_uids.pop(pod.metadata.uid, None)
            self.loop.tell_moves(self.loop.queue.activate(pod))
        self._preemptor_uids.pop(pod.metadata.uid, None)

    def _delete_victim(self, victim: Pod, preemptor: Pod) -> None:
        current = self.scheduler.fetch_current_pod(victim)
        if current is None or current.metadata.deletion_timestamp:
            return  # the victim is already terminating, perhaps for a different reason
        message = "default-scheduler: preempting to accommodate a higher priority pod"
        condition = {
            "type": "DisruptionTarget",
            "status": "True",
            "reason": BY_SCHEDULER,
            "message": message,
        }
        self.scheduler.patch(current, {"status": {"conditions": [condition]}})
        self.scheduler.preempt(current, by=preemptor)
