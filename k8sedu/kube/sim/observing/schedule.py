"""Observe where all Pods of a cluster go. `scheduling` looks more closely at a single Pod."""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.scheduler.explain.cluster_schedule import Refusal, ScheduleState, ScoredAttempt
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.scheduler import Scheduler
from k8sedu.kube.sim.scheduler_loop import SchedulerLoop


class PlacementObserver(Observer):
    """Collects the writes of the objects that a schedule shows, and the failed attempts."""

    def __init__(self) -> None:
        self.versions: list[Version] = []
        self.refusals: dict[str, Refusal] = {}
        """UID of a Pod → its last failed attempt."""
        self.preemptors: dict[str, str] = {}
        """UID of a victim → the key of the Pod that needs its room."""

    def on_write(self, version: Version) -> None:
        """Keep the version."""
        if version.object.kind in {"Node", "Pod", "ReplicaSet", "PodDisruptionBudget"}:
            self.versions.append(version)

    def on_decision(self, loop: SchedulerLoop, decision: Decision) -> None:
        """Keep the reasons and the victims of a failed attempt."""
        if decision.node:
            return
        reasons = {name: status.reasons for name, status in decision.diagnosis.rejected.items()}
        uid = decision.cycle.pod.pod.metadata.uid
        self.refusals[uid] = Refusal(loop.scheduler.now_us, reasons, decision.message)
        for victim in decision.post_filtered.victims if decision.post_filtered else ():
            self.preemptors.setdefault(victim.metadata.uid, decision.pod)


class MomentObserver(PlacementObserver):
    """Takes the `state` after the step with this index."""

    state: ScheduleState

    def __init__(self, index: int) -> None:
        super().__init__()
        self._index = index

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster."""
        self._cluster = cluster

    def on_decision(self, loop: SchedulerLoop, decision: Decision) -> None:
        """Forget a failed attempt once a node is chosen. The Pod may still wait for a volume."""
        super().on_decision(loop, decision)
        if decision.node:
            self.refusals.pop(decision.cycle.pod.pod.metadata.uid, None)

    def on_step(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:  # noqa: ARG002 (as every observer)
        """Take the state if this is the step."""
        cluster = self._cluster
        if cluster.recording.steps_taken - 1 == self._index:
            self.state = ScheduleState(
                nodes=self._collect_stored("Node"),
                pods=self._collect_stored("Pod"),
                replica_sets=self._collect_stored("ReplicaSet"),
                machines=cluster.kubelets.frame(),
                refusals=dict(self.refusals),
                has_scheduler=cluster.components[Scheduler.name].works,
                has_api_server=bool(cluster.api_servers.running),
                budgets=tuple(self._collect_stored("PodDisruptionBudget").values()),
            )

    def _collect_stored(self, kind: str) -> dict[str, Any]:
        latest = {write.object.key: write for write in self.versions if write.object.kind == kind}
        return {key: write.object for key, write in latest.items() if not write.is_gone}


class ScoreObserver(Observer):
    """Collects the results of every scheduling cycle."""

    def __init__(self) -> None:
        self.attempts: list[ScoredAttempt] = []

    def on_decision(self, loop: SchedulerLoop, decision: Decision) -> None:
        """Keep the verdict on each examined node."""
        attempt = ScoredAttempt(
            time_us=loop.scheduler.now_us,
            pod=decision.cycle.pod.pod,
            chosen=decision.node,
            verdicts=decision.collect_verdicts(decision.diagnosis.everyone.names),
            scores=decision.weigh_scores(),
        )
        self.attempts.append(attempt)
