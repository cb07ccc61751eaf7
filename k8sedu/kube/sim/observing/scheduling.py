"""Observe the scheduler's decisions, and explain each while the scheduler's cache is the same."""

from typing import Any

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.object_history import Subject, Version
from k8sedu.kube.scheduler.explain.explanation import clear_node_name, explain, explain_decision
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.state.cluster import Cluster as SchedulerCache
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.scheduler_loop import PREEMPTION, SchedulerLoop, has_node

KINDS = ("Node", "PersistentVolume", "PersistentVolumeClaim", "StorageClass")


class SchedulingObserver(Observer):
    """Collects the attempts for one Pod, or for all."""

    def __init__(self, subject: Subject | None = None) -> None:
        self._uid = subject.in_etcd.latest.metadata.uid if subject else None
        self._attempts: dict[str, list[ObservedAttempt]] = {}
        self._objects: dict[str, dict[str, Any]] = {kind: {} for kind in (*KINDS, "Pod")}

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster, which provides the current time."""
        self.cluster = cluster

    def on_write(self, version: Version) -> None:
        """Keep the current objects."""
        by_key = self._objects.get(version.object.kind, {})
        by_key[version.object.key] = version.object
        if version.is_gone:
            del by_key[version.object.key]

    def on_decision(self, loop: SchedulerLoop, decision: Decision) -> None:
        """Add an attempt, or replace the last one if the result is the same."""
        uid = decision.cycle.pod.pod.metadata.uid
        if self._uid not in {None, uid}:
            return
        attempts = self._attempts.setdefault(uid, [])
        new = explain_decision(loop.framework, decision)
        old = attempts[-1].explanation if attempts else None
        is_same = old is not None and (old.node, old.message) == (new.node, new.message)
        waiting = tuple((entry.queue, entry.pod, entry.priority) for entry in loop.queue.entries())
        repeats = attempts.pop().repeats + 1 if is_same else 1
        attempt = ObservedAttempt(
            time_us=self.cluster.now_us,
            explanation=new,
            objects={kind: dict(self._objects[kind]) for kind in KINDS},
            preemption=decision.cycle.state.get(PREEMPTION),
            waiting=waiting,
            repeats=repeats,
        )
        attempts.append(attempt)

    def attempts_for(self, pod: Pod) -> list[ObservedAttempt]:
        """Return a Pod's attempts. If it has none, return one that only has the current nodes."""
        if pod.metadata.uid in self._attempts:
            return self._attempts[pod.metadata.uid]
        placed = filter(has_node, self._objects["Pod"].values())
        cache = SchedulerCache([*self._objects["Node"].values(), *placed])
        objects = {kind: dict(self._objects[kind]) for kind in KINDS}
        return [ObservedAttempt(self.cluster.now_us, explain(clear_node_name(pod), cache), objects)]
