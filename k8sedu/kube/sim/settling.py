"""Decide when a cluster has settled: when a longer run would not change the fate of any Pod.

A cluster is never silent, because leases are renewed and failing containers restart forever. So
the run waits only for what can still change: a start, a probe's result, a retry or a first Job.
"""

from collections import defaultdict
from typing import Any

from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver.object_history import Version, is_ready
from k8sedu.kube.images.programs import behavior_of
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.observer import Observer

LIMIT_MS = 660_000
"""How long a run waits after its last line: enough for a CronJob that is due every ten minutes."""
QUIET_MS = 10_000
"""The time in which the cluster reacts to a change."""
AUTOSCALER_S = 30
"""An autoscaler needs this much longer, because it waits for two scrapes of the metrics."""
WATCHED_MS = 60_000
"""The minimum time to watch a Pod that has a problem, or runs a script that may cause one."""
CHECK_EVERY_US = 5_000_000


class Settling(Observer):
    """Watches a run, and continues it until it has settled."""

    def __init__(self) -> None:
        self._objects: defaultdict[str, dict[str, Any]] = defaultdict(dict)
        """Kind → UID → the latest version."""
        self._first_jobs: dict[str, str] = {}
        """The UID of a CronJob → that of its first Job."""
        self._repeated_jobs: set[str] = set()
        """The UIDs of the second and later Jobs of CronJobs, which show nothing new."""
        self._pods_with_failed_probe: set[str] = set()
        """The UIDs of the Pods with a failed probe."""
        self._started_ms: dict[tuple[str, str], int] = {}
        """The UID of a Pod and the name of a container → when it first ran."""
        self._succeeded: set[str] = set()
        """The UIDs of the Pods that have been ready or have completed."""
        self._progress_ms = 0
        """When the latest Pod became ready for the first time, or completed its Job."""

    def continue_run(self, live: LiveCluster, *, limit_us: int) -> None:
        """Simulate until the cluster has settled, or up to the limit."""
        while live.now_us < limit_us and not live.is_over:
            if not self._expects_changes(live.now_us // 1_000, limit_us // 1_000):
                return
            live.go_on(until_us=min(live.now_us + CHECK_EVERY_US, limit_us))

    def on_write(self, version: Version) -> None:
        """Keep the latest version of an object, and note the progress that it shows."""
        api_object = version.object
        uid = api_object.metadata.uid
        kind = api_object.BUILT_IN
        if version.is_gone:
            self._objects[kind].pop(uid, None)
            return
        self._objects[kind][uid] = api_object
        if kind == "Event" and api_object.reason == "Unhealthy":
            self._pods_with_failed_probe.add(api_object.involved_object.uid)
        elif kind == "Job" and api_object.controller:
            if self._first_jobs.setdefault(api_object.controller.uid, uid) != uid:
                self._repeated_jobs.add(uid)
        elif kind == "Pod" and not self._is_repetition(api_object):
            self._note_progress(api_object, version.time_us // 1_000)

    def _note_progress(self, pod: Any, now_ms: int) -> None:
        uid = pod.metadata.uid
        for status in _list_statuses(pod):
            if status.container_id:
                self._started_ms.setdefault((uid, status.name), now_ms)
        # The Pod of a Job is ready for a moment even if it then fails.
        is_serving = is_ready(pod) and not _belongs_to_job(pod)
        if (is_serving or pod.status.phase == "Succeeded") and uid not in self._succeeded:
            self._succeeded.add(uid)
            self._progress_ms = now_ms

    def _is_repetition(self, pod: Any) -> bool:
        """Return whether a Pod belongs to the second or a later Job of a CronJob."""
        return pod.controller is not None and pod.controller.uid in self._repeated_jobs

    def _expects_changes(self, now_ms: int, limit_ms: int) -> bool:
        # A rollout continues only after a Pod has been ready for minReadySeconds.
        pauses_s = [
            workload.spec.min_ready_seconds
            for kind in ("Deployment", "StatefulSet", "DaemonSet")
            for workload in self._objects[kind].values()
        ]
        if self._objects["HorizontalPodAutoscaler"]:
            pauses_s.append(AUTOSCALER_S)
        if now_ms < self._progress_ms + max(pauses_s, default=0) * 1_000 + QUIET_MS:
            return True
        for cron_job in self._objects["CronJob"].values():
            # Most runs have no CronJob, and do not load its controller.
            from k8sedu.kube.controllers.jobs.cronjob import find_first_due_ms

            due_ms = find_first_due_ms(cron_job)
            # Wait for the first Job only if it is due within the limit.
            if due_ms is not None and now_ms < due_ms + QUIET_MS <= limit_ms:
                return True
        return any(self._may_change(pod, now_ms) for pod in self._objects["Pod"].values())

    def _may_change(self, pod: Any, now_ms: int) -> bool:
        if pod.status.phase == "Succeeded":
            return False
        created_ms = to_ms(pod.metadata.creation_timestamp)
        if pod.status.phase != "Failed" and now_ms < created_ms + QUIET_MS:
            return True
        if self._is_repetition(pod):
            return False
        if _runs_task(pod):
            return True
        has_restarted = any(status.restart_count for status in _list_statuses(pod))
        is_failing = has_restarted or not is_ready(pod)
        # Another Pod's start may cure this one at its next retry. A backoff doubles, so that
        # retry comes before the time has doubled.
        if is_failing and now_ms < max(WATCHED_MS, 2 * (self._progress_ms + QUIET_MS)):
            return True
        if pod.status.phase == "Failed":
            return False
        is_suspect = is_failing or pod.metadata.uid in self._pods_with_failed_probe
        return self._awaits_probe_or_script(pod, now_ms, is_suspect=is_suspect)

    def _awaits_probe_or_script(self, pod: Any, now_ms: int, *, is_suspect: bool) -> bool:
        """Return whether a container's probes or its script still need time to show a failure. A
        Pod is suspect if it is failing, or if one of its probes has failed.
        """
        created_ms = to_ms(pod.metadata.creation_timestamp)
        for container in (*filter(is_sidecar, pod.spec.init_containers), *pod.spec.containers):
            started_ms = self._started_ms.get((pod.metadata.uid, container.name))
            if started_ms is None:
                continue
            if now_ms < started_ms + _count_probing_ms(pod, container, is_suspect=is_suspect):
                return True
            if now_ms < created_ms + WATCHED_MS and behavior_of(container) is not None:
                return True
        return False


def _list_statuses(pod: Any) -> tuple[Any, ...]:
    return (*pod.status.init_container_statuses, *pod.status.container_statuses)


def _belongs_to_job(pod: Any) -> bool:
    return pod.controller is not None and pod.controller.kind == "Job"


def _runs_task(pod: Any) -> bool:
    """Return whether a container that is meant to finish is in its first attempt."""
    tasks = {container.name for container in pod.spec.init_containers if not is_sidecar(container)}
    if _belongs_to_job(pod):
        tasks.update(container.name for container in pod.spec.containers)
    return any(
        status.name in tasks and status.state.running is not None and not status.restart_count
        for status in _list_statuses(pod)
    )


def _count_probing_ms(pod: Any, container: Any, *, is_suspect: bool) -> int:
    """Return how long after its start a container's probes have all run once. In a suspect Pod,
    they also get the time to reach their thresholds, and to restart the container.
    """
    probes = (container.startup_probe, container.readiness_probe, container.liveness_probe)
    waits_s: list[int] = []
    for probe in probes:
        if probe is not None:
            attempts = max(probe.failure_threshold, probe.success_threshold) if is_suspect else 1
            attempt_s = probe.period_seconds + probe.timeout_seconds
            waits_s.append(probe.initial_delay_seconds + attempts * attempt_s)
    if not is_suspect or not waits_s:
        return max(waits_s, default=0) * 1_000
    grace_s: int = pod.spec.termination_grace_period_seconds or 0
    return (sum(waits_s) + grace_s) * 1_000 + QUIET_MS
