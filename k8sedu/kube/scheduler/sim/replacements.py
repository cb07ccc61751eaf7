"""When an owner replaces a Pod. The rules are those of `kube.controllers`:

- A ReplicaSet counts only active Pods, so it creates a replacement when the deletion *begins*.
- A StatefulSet reuses the name, so it waits until the Pod is gone, and by default until all Pods
  with lower ordinals are available.
- A DaemonSet waits until the Pod has terminated, and until the node suits the Pod.
- A Job counts the Pod as failed, and waits for its backoff.

A *task* is one replica of a workload. It stays the same while one Pod replaces another. A *scope*
is what shares a backoff and a failure limit: a whole Job, or the task of one of its indexes.

The controllers' loops do not run here, because a script needs predictable names, and a dump of Pods
lacks their owners.

Left out: all other work of these controllers, such as scaling, updates, the later completions of a
Job, and deleting the Pods of a failed Job.
"""

from collections import Counter
from collections.abc import Callable, Mapping
from typing import Protocol, cast

from k8sedu.kube.api.objects import ApiObject, DaemonSet, Job, Node, Pod, StatefulSet
from k8sedu.kube.controllers.daemonsets.pods import fit, node_of
from k8sedu.kube.controllers.deployments.replica_status import available_in_ms
from k8sedu.kube.controllers.deployments.replicaset import is_active, is_leaving
from k8sedu.kube.controllers.jobs.failures import (
    Failures,
    apply_pod_failure_policy,
    update_failure_streak,
    wait_ms,
)
from k8sedu.kube.controllers.jobs.indexes import has_per_index_limit
from k8sedu.kube.controllers.jobs.plan import has_failed
from k8sedu.kube.controllers.statefulsets.pods import ordinal_of, ordinals_of
from k8sedu.kube.scheduler.sim.settings import Settings

RETRY_MS = 1_000


class OwnerContext(Protocol):
    """The parts of the cluster that the owners use."""

    given: Settings

    @property
    def now_ms(self) -> int:
        """Simulated time."""

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Do something after a delay."""

    def replace_pod(self, pod: Pod) -> bool:
        """Create the replacement of a Pod. Return whether the API server has responded."""


class Replacements:
    """Follows the writes to the API server, and replaces lost Pods when their owners would."""

    def __init__(
        self, cluster: OwnerContext, pods: Mapping[str, Pod], nodes: Mapping[str, Node]
    ) -> None:
        self._cluster = cluster
        self._pods = pods
        self._nodes = nodes
        self._owners: dict[tuple[str, str], ApiObject] = {}
        self._awaiting_replacement: dict[str, Pod] = {}
        """Task → its last Pod, which is no longer active."""
        self._counted_uids: set[str] = set()
        """The UIDs of the Pods whose end a Job has counted."""
        self._backoffs: dict[str, Failures] = {}
        """Scope → its failures since the last success."""
        self._failure_counts: Counter[str] = Counter()
        """Scope → the number of failures that count toward its limit."""
        self._closed: set[str] = set()
        """The Jobs and indexes that get no further Pod."""

    def notice(self, written: ApiObject) -> None:
        """Note any write, since it may be what an owner waits for."""
        if isinstance(written, Job | StatefulSet):
            self._owners[written.KIND, written.key] = written
        elif isinstance(written, Pod | Node):
            for task, pod in self._awaiting_replacement.items():
                if owner_kind(pod) in {StatefulSet.KIND, DaemonSet.KIND}:
                    self._sync_later(task, self._cluster.given.watch_ms)

    def notice_pod(self, task: str, pod: Pod, *, is_gone: bool) -> None:
        """Note a write to the newest Pod of a task that has an owner."""
        if is_active(pod) and not is_gone:
            return
        if owner_kind(pod) == Job.KIND:
            self._count_end(task, pod, is_gone=is_gone)
        # A Pod that has succeeded by itself has done its work, and needs no replacement.
        if pod.status.phase != "Succeeded" or pod.metadata.deletion_timestamp:
            self._awaiting_replacement[task] = pod
            self._sync_later(task, self._cluster.given.watch_ms)

    def _sync_later(self, task: str, delay_ms: int) -> None:
        self._cluster.later(delay_ms * 1_000, lambda: self._replace_when_due(task))

    def _replace_when_due(self, task: str) -> None:
        pod = self._awaiting_replacement.get(task)
        if pod is None or (delay_ms := self._find_delay_ms(task, pod)) is None:
            return
        if delay_ms:
            self._sync_later(task, delay_ms)
        elif self._cluster.replace_pod(pod):
            del self._awaiting_replacement[task]
        else:
            self._sync_later(task, RETRY_MS)

    def _find_delay_ms(self, task: str, pod: Pod) -> int | None:
        """Return how long the owner still waits; None if it waits for another write."""
        match owner_kind(pod):
            case StatefulSet.KIND:
                return self._find_stateful_set_delay_ms(pod)
            case DaemonSet.KIND:
                is_terminating = pod.key in self._pods and is_leaving(pod)
                node = self._nodes.get(node_of(pod))
                return 0 if node and fit(pod, node).runs and not is_terminating else None
            case Job.KIND:
                scope = self._find_scope(task, pod)
                if pod.metadata.uid not in self._counted_uids or {task, scope} & self._closed:
                    return None
                return wait_ms(self._backoffs[scope], now_ms=self._cluster.now_ms)
        return 0

    def _find_stateful_set_delay_ms(self, pod: Pod) -> int | None:
        if pod.key in self._pods and pod.metadata.deletion_timestamp:
            return None
        owner = self._find_owner(StatefulSet, pod)
        # An owner without a name is the stand-in for a StatefulSet that the run lacks.
        if not owner.name or owner.spec.pod_management_policy == "Parallel":
            return 0
        for ordinal in range(ordinals_of(owner).start, ordinal_of(pod)):
            earlier = self._pods.get(f"{owner.key}-{ordinal}")
            if earlier is None or not is_active(earlier):
                return None
            has_claim = any(volume.persistent_volume_claim for volume in earlier.spec.volumes)
            if has_claim and earlier.spec.node_name:
                continue  # these runs provide no volumes, so the Pod would never become ready
            delay_ms = available_in_ms(earlier, owner.spec.min_ready_seconds, self._cluster.now_ms)
            if delay_ms != 0:
                return delay_ms
        return 0

    def _count_end(self, task: str, pod: Pod, *, is_gone: bool) -> None:
        """Count a Job's Pod once, as soon as it has succeeded or failed."""
        job = self._find_owner(Job, pod)
        has_succeeded = pod.status.phase == "Succeeded"
        has_ended = has_succeeded or is_gone or has_failed(pod, job)
        if not has_ended or pod.metadata.uid in self._counted_uids:
            return
        self._counted_uids.add(pod.metadata.uid)
        scope = self._find_scope(task, pod)
        backoff = self._backoffs.get(scope, Failures())
        if has_succeeded:
            self._backoffs[scope] = update_failure_streak(backoff, [pod], [])
            self._closed.add(task)
            return
        self._backoffs[scope] = update_failure_streak(backoff, [], [pod])
        verdict = apply_pod_failure_policy(job.spec.pod_failure_policy, pod)
        if verdict.counts:
            self._failure_counts[scope] += 1
        limit = (
            job.spec.backoff_limit_per_index if has_per_index_limit(job) else job.spec.backoff_limit
        )
        # The policy's action FailJob sets `message`, and FailIndex sets `gives_up`.
        if verdict.message or verdict.gives_up or self._failure_counts[scope] > (limit or 0):
            self._closed.add(scope)

    def _find_scope(self, task: str, pod: Pod) -> str:
        """Return what shares a backoff and a limit: one index, or the whole Job."""
        return task if has_per_index_limit(self._find_owner(Job, pod)) else _owner_key(pod)

    def _find_owner[Owner: ApiObject](self, kind: type[Owner], pod: Pod) -> Owner:
        """Return the owner of a Pod, or one with the default settings if the run lacks it."""
        return cast(Owner, self._owners.get((kind.KIND, _owner_key(pod))) or kind())


def owner_kind(pod: Pod) -> str:
    """Return the kind of a Pod's controller; "" for a bare Pod."""
    return pod.controller.kind if pod.controller else ""


def _owner_key(pod: Pod) -> str:
    return f"{pod.namespace}/{pod.controller.name}" if pod.controller else ""
