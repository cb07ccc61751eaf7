"""kube-scheduler: the program around the scheduling loop. Its informers watch the cluster, and it
binds Pods through the API server.

`kube.scheduler` makes the decisions, and `scheduler_loop` adds their timing. `scheduler_client`
sends the requests and reports. This module handles the watches.
"""

from collections import Counter
from itertools import repeat
from typing import Any, cast

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import (
    CSINode,
    Namespace,
    Node,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    ReplicaSet,
    ReplicationController,
    Service,
    StatefulSet,
    StorageClass,
)
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.sim.component import Listener
from k8sedu.kube.sim.scheduler_client import SchedulerClient, SchedulerContext
from k8sedu.kube.sim.scheduler_loop import SchedulerLoop
from k8sedu.kube.sim.worker import RETRY_US
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.sharing import Shared

KINDS: tuple[type[ApiObject], ...] = (
    Node,
    Pod,
    Namespace,
    Service,
    ReplicaSet,
    PodDisruptionBudget,
    StorageClass,
    CSINode,
    PersistentVolume,
    PersistentVolumeClaim,
)
"""The watched kinds. Nodes come before the Pods on them."""
OTHER_OWNERS = (StatefulSet, ReplicationController)
"""Their Pods are spread by default, like those of a ReplicaSet. A change to one of them requeues no
Pod, so it is enough to read it with the next event of another kind.
"""
LEADING_PLUGIN = "leading plugin"
"""A key in the state of a scheduling cycle."""


def _map_pods_to_reasons(keys: tuple[str, ...], reasons: tuple[str, ...]) -> Frozen:
    return Frozen(zip(keys, reasons, strict=True))


def summarize_choice(decision: Decision) -> Frozen:
    """Return why a node has won: how many nodes were `feasible`, how many `ties` had the highest
    score, the `plugin` that gave it the largest lead over the second, and why the filters rejected
    the others.
    """
    rejections: Counter[str] = Counter()
    if (filtered := decision.diagnosis.filtered) is not None:
        for place in (~filtered.passes).nonzero()[0].tolist():
            rejections.update(filtered.status(place).reasons)
    ties = 1 if decision.total is None else int((decision.total == decision.score).sum())
    return Frozen(
        feasible=len(decision.rows),
        ties=ties,
        plugin=decision.cycle.state.get(LEADING_PLUGIN, ""),
        rejections=tuple(sorted(rejections.items())),
        is_nominated=not decision.advance,
    )


class Scheduler(SchedulerClient):
    """The program that runs a `SchedulerLoop`."""

    def __init__(self, cluster: SchedulerContext) -> None:
        super().__init__(cluster)
        self.watched = KINDS
        self._listener: Listener | None = None
        self._waiting = Shared(_map_pods_to_reasons)
        self.loop = SchedulerLoop(self)

    def start(self) -> None:
        """List all objects and start scheduling."""
        self.works = True
        server: Any = self.connection
        kinds = dict.fromkeys((*self.watched, *OTHER_OWNERS))
        self.informers = {kind: Informer(cast(ApiServer, server), kind) for kind in kinds}
        for informer in self.informers.values():
            informer.handlers += [self.connection.hear, self.loop.hear]
        self._listener = self.cluster.listen(
            self.name, self.sync_caches, self.watched, stream(self.seed, self.name)
        )
        self.loop.start()
        self.sync_caches()
        self.loop.wake()

    def stop(self) -> None:
        """Stop and lose all state."""
        self.works = False
        if self._listener is not None:
            self.cluster.forget((self._listener,))
        self.loop.stop()

    def sync_caches(self) -> None:
        """Process all pending watch events."""
        if not self.works:
            return
        try:
            for informer in self.informers.values():
                informer.run(now_ms=self.now_ms)
        except ApiError:
            self.cluster.later(RETRY_US, self.sync_caches)

    def consider(self, decision: Decision) -> None:
        """Note which plugin favors the best node most, before the loop drops the scores."""
        if decision.total is not None and (scores := decision.scores) and scores.normalized:
            second, best = decision.total.argsort(kind="stable")[-2:]
            leads = scores.weighted[:, best] - scores.weighted[:, second]
            decision.cycle.state[LEADING_PLUGIN] = list(scores.normalized)[leads.argmax()]

    def frame(self) -> Frozen:
        """Return the Pods that are waiting for a node, and the reasons. The frame of a binding also
        has the `choice` of its node.
        """
        keys = tuple(self.loop.queue.pod_keys())
        reasons = tuple(map(self.loop.messages.get, keys, repeat("")))
        frame = Frozen(works=self.works, waiting=self._waiting.get("", keys, reasons))
        return frame.evolve(choice=summarize_choice(self.binding)) if self.binding else frame
