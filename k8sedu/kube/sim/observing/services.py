"""Observes the Services of a cluster: their objects, the rules of each node, and the requests."""

from bisect import bisect_left
from collections.abc import Iterable, Mapping
from copy import copy
from typing import Any

from k8sedu.kube.api.objects import EndpointSlice, Pod, Service
from k8sedu.kube.apiserver.object_history import Subject, Version
from k8sedu.kube.proxy.service_states import ClusterState, NodeState, Request, Snapshot
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.nodes import proxy_settings
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.routing import NO_NODE, Decision, link_failure
from k8sedu.trace import Frozen, Step

BURST_US = 200_000
"""Changes of one kind that follow each other within this time are one snapshot."""
QUIET_US = 2_000_000
"""The least time between two snapshots in which only the counts differ."""


class ServiceObserver(Observer):
    """Takes a snapshot after each change, and keeps the requests to one Service or to all."""

    def __init__(self, subject: Subject | None = None) -> None:
        self.key = subject.service.latest.key if subject and subject.service else None
        self.objects: dict[str, dict[str, Any]] = {"Service": {}, "EndpointSlice": {}, "Pod": {}}
        self.requests: list[Request] = []
        self.calls: list[Request] = []
        """The requests of `curl` and `wget`, in a cluster without built-in clients."""
        self.snapshots: list[Snapshot] = []
        self.has_policies = False
        self._seen: set[tuple[str, str]] = set()
        """The pairs of a Service and a failure that have had a snapshot since the last line."""
        self._answered: set[str] = set()
        """The Services that have answered once. Failures before that are not counted."""

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster."""
        self.cluster = cluster

    def on_write(self, version: Version) -> None:
        """Keep the latest version of the objects that routing depends on."""
        self.has_policies |= version.object.kind == "NetworkPolicy"
        # An object of any other kind goes into a throwaway dictionary.
        by_key = self.objects.get(version.object.kind, {})
        by_key[version.object.key] = version.object
        if version.is_gone:
            del by_key[version.object.key]

    def on_step(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        """Take a snapshot after a line of the script, a sync, or a write of these objects."""
        if kind in {"start", "command", "fault"} or (kind == "answer" and detail.get("problem")):
            self._seen.clear()
            # Snapshots have their own numbers, but the script's record uses those of the run.
            run_index = self.cluster.recording.steps_taken - 1
            self.snapshots.append(
                self.take_snapshot(kind, actor, {**detail, "run_index": run_index})
            )
        if "revision" in detail:
            # A write is named after the kind of its object, such as "Pod".
            kind = detail["object"].partition("/")[0]
        if kind == "synced" or kind in self.objects:
            last = self.snapshots[-1].step
            if last.kind == kind and self.cluster.now_us - last.time_us < BURST_US:
                self.snapshots.pop()
            self.snapshots.append(self.take_snapshot(kind, actor, {}))

    def on_request(self, service: str, decision: Decision) -> None:
        """Keep the request. Take a snapshot for a new outcome, and ever more rarely otherwise."""
        if self.key not in {None, service}:
            return
        now_us = self.cluster.now_us
        endpoint = decision.endpoint.text if decision.endpoint else ""
        if not decision.failure:
            self._answered.add(service)
        is_counted = service in self._answered
        self.requests.append(
            Request(
                service,
                time_us=now_us,
                node=decision.client_node,
                endpoint=endpoint,
                failure=decision.failure,
                is_counted=is_counted,
            )
        )
        is_due = now_us - self.snapshots[-1].step.time_us > max(QUIET_US, now_us // 10)
        if is_due or (service, decision.failure) not in self._seen:
            self._seen.add((service, decision.failure))
            self.snapshots.append(self.take_snapshot("request", decision.client_node, {}))

    def on_call(self, service: str, decision: Decision) -> None:
        """Keep the request, unless it would be lost among those of the built-in clients."""
        if self.cluster.settings.requests_per_s:
            return
        endpoint = decision.endpoint.text if decision.endpoint else ""
        now_us = self.cluster.now_us
        node = decision.client_node
        self.calls.append(
            Request(
                service,
                time_us=now_us,
                node=node,
                endpoint=endpoint,
                failure=decision.failure,
                is_counted=True,
            )
        )

    def copy_since(self, time_us: int) -> ServiceObserver:
        """Return a copy that begins with the state at a time, and counts only later requests."""
        first = bisect_left(self.snapshots, time_us, 1, key=lambda snapshot: snapshot.step.time_us)
        skipped = bisect_left(self.requests, time_us, key=lambda request: request.time_us)
        opening = Step(
            index=0, time_us=time_us, kind="start", actor="", detail=Frozen(), frame=None
        )
        recent = copy(self)
        # Counting begins at a Service's first answer, so keep the answers just before this time.
        lead_in_start = bisect_left(
            self.requests, time_us - QUIET_US, key=lambda request: request.time_us
        )
        answers = [
            request for request in self.requests[lead_in_start:skipped] if not request.failure
        ]
        recent.requests = [*answers, *self.requests[skipped:]]
        # A snapshot has the number of requests before it, which must not include the dropped ones.
        skipped -= len(answers)
        recent.snapshots = [Snapshot(opening, self.snapshots[first - 1].state, len(answers))]
        for index, (step, state, count) in enumerate(self.snapshots[first:], 1):
            recent.snapshots.append(Snapshot(step._replace(index=index), state, count - skipped))
        return recent

    def take_snapshot(self, kind: str, actor: str, detail: Mapping[str, Any]) -> Snapshot:
        """Return the cluster as it is now."""
        step = Step(
            index=len(self.snapshots),
            time_us=self.cluster.now_us,
            kind=kind,
            actor=actor,
            detail=Frozen(detail),
            # The label of a fault depends on whether its machine is on.
            frame=Frozen(nodes=self.cluster.kubelets.frame()) if kind == "fault" else None,
        )
        state = read_state(self.cluster, *(by_key.values() for by_key in self.objects.values()))
        return Snapshot(step, state, len(self.requests))


def read_current_state(cluster: Cluster) -> ClusterState:
    """Return the state of a cluster that has no observer. The objects come from the caches of the
    nodes, because a request to the API server could change the run.
    """
    services, slices = cluster.proxies.informers
    return read_state(cluster, services.cache, slices.cache, cluster.kubelets.pods.cache)


def find_waiting_pods(cluster: Cluster) -> dict[str, tuple[str, int]]:
    """Return the Pods that merely wait for a probe: UID → its kind and its initial delay."""
    waiting: dict[str, tuple[str, int]] = {}
    for kubelet in cluster.kubelets.on.values():
        if not (kubelet.has_power and kubelet.works and kubelet.is_reachable):
            continue
        for uid, worker in kubelet.workers.workers.items():
            probers = worker.syncer.probers.probers.values()
            unmet = [
                prober for prober in probers if prober.kind != "liveness" and not prober.result
            ]
            if unmet and not any(prober.is_failing for prober in probers):
                slowest = max(unmet, key=lambda prober: prober.probe.initial_delay_seconds)
                waiting[uid] = slowest.kind, slowest.probe.initial_delay_seconds
    return waiting


def read_state(
    cluster: Cluster,
    services: Iterable[Service],
    slices: Iterable[EndpointSlice],
    pods: Iterable[Pod],
) -> ClusterState:
    """Return these objects together with the current state of the nodes."""
    nodes = {}
    ports = {}
    for name, kubelet in cluster.kubelets.on.items():
        failure = link_failure(cluster.kubelets, source=NO_NODE, target=name)
        if proxy := cluster.proxies.on.get(name):
            # Each sync creates a new table, so this one needs no copy.
            nodes[name] = NodeState(proxy.tracker.settings, proxy.routes.to, failure, proxy.works)
        else:
            settings = proxy_settings(name, kubelet.number, cluster.settings.release)
            nodes[name] = NodeState(settings, {}, failure, has_proxy=True)
        for uid, worker in kubelet.workers.workers.items():
            behaviors = (
                worker.runtime.behavior(container.name) for container in worker.runtime.seen.running
            )
            if pod_ports := tuple(behavior.port for behavior in behaviors if behavior.port):
                ports[uid] = pod_ports
    by_key = {service.key: service for service in services}
    return ClusterState(
        services=by_key,
        slices=tuple(slices),
        pods=tuple(pods),
        nodes=nodes,
        ports=ports,
        waiting=find_waiting_pods(cluster),
    )
