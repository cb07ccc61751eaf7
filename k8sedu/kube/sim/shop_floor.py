"""Reads a Service's Pods, its EndpointSlice and the customers' rules, without affecting the run."""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.customers.snapshots import PodShot, PodState, Way
from k8sedu.kube.kubelet.phase import FINISHED
from k8sedu.kube.kubelet.port_server import choose_server
from k8sedu.kube.proxy.backends import SERVICE_NAME
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.pod_queues import read_speed
from k8sedu.kube.sim.proxies import Proxies
from k8sedu.kube.sim.queues import Clock
from k8sedu.kube.sim.routing import link_failure
from k8sedu.trace import Frozen


class FloorReader:
    """Follows one Service, and remembers whose addresses its rules may still have."""

    def __init__(self, clock: Clock, kubelets: Kubelets, proxies: Proxies, service: str) -> None:
        self._clock = clock
        self._kubelets = kubelets
        self._proxies = proxies
        self._service = service
        self._owners: dict[str, Pod] = {}
        """Address → the Pod that has it, or that had it last."""
        self._closed_ms: dict[str, int] = {}
        """Pod → when its latest customer found the port closed."""

    def follow_arrival(self, pod: str, failure: str) -> None:
        """Note whether a port was open. Asking the runtime could add a warning to the run."""
        if failure == "port closed":
            self._closed_ms[pod] = self._clock.now_us // 1_000
        elif not failure:
            self._closed_ms.pop(pod, None)

    def _name_owner(self, ip: str) -> str:
        """Return the Pod that has or had an address, or else the address."""
        return self._owners[ip].name if ip in self._owners else ip

    def read_floor(self, way: Way, work_us: int) -> tuple[Any, ...]:
        """Return the fields of a `Floor`, for requests that need this much CPU time on average."""
        endpoint_by_ip = {endpoint.rpartition(":")[0]: endpoint for endpoint in way.endpoints}
        listed = dict(self._list_slice_entries())
        wanted = {ip for ip, (_, state) in listed.items() if state == "ready"}
        # Without a ready endpoint, kube-proxy falls back to terminating ones.
        wanted = wanted or {ip for ip, (_, state) in listed.items() if state == "terminating"}
        shots: dict[str, PodShot] = {}
        for pod in self._list_pods(endpoint_by_ip):
            shots[pod.name] = self._describe_pod(pod, way.node, work_us)
            self._owners[pod.status.pod_ip] = pod
        for ip in {**listed, **endpoint_by_ip}:
            # A new address can reach the rules before the cache of Pods has it.
            if owner := self._kubelets.pod_at(ip):
                self._owners[ip] = owner
            shot = shots.get(self._name_owner(ip)) or self._describe_dead_pod(ip)
            if ip in listed:
                endpoint, state = listed[ip]
                shot = shot._replace(endpoint=endpoint, listed=state)
            else:
                shot = shot._replace(endpoint=endpoint_by_ip[ip])
            if ip in endpoint_by_ip and shot.rule != "stale":
                is_current = ip in wanted and owner is not None
                shot = shot._replace(rule="current" if is_current else "stale")
            shots[shot.name] = shot
        return tuple(way), tuple(map(tuple, shots.values()))

    def _list_pods(self, endpoint_by_ip: Mapping[str, str]) -> Iterator[Pod]:
        services = self._proxies.list_services()
        service = next((service for service in services if service.key == self._service), None)
        for pod in self._kubelets.pods.cache:
            is_selected = service is not None and selects(service, pod)
            is_wanted = is_selected or pod.status.pod_ip in endpoint_by_ip
            if is_wanted and pod.status.phase not in FINISHED:
                yield pod

    def _list_slice_entries(self) -> Iterator[tuple[str, tuple[str, PodState]]]:
        """Yield each listed address with its endpoint and its state."""
        for endpoint_slice in self._proxies.list_slices():
            name = endpoint_slice.labels.get(SERVICE_NAME)
            if f"{endpoint_slice.namespace}/{name}" != self._service or not endpoint_slice.ports:
                continue
            for endpoint in endpoint_slice.endpoints:
                conditions = endpoint.conditions
                state: PodState = "terminating" if conditions.terminating else "not ready"
                state = state if conditions.ready is False else "ready"
                ip = endpoint.addresses[0]
                yield ip, (f"{ip}:{endpoint_slice.ports[0].port}", state)

    def _describe_dead_pod(self, ip: str) -> PodShot:
        image = self._owners[ip].spec.containers[0].image if ip in self._owners else ""
        node = self._kubelets.node_of(ip)
        return PodShot(self._name_owner(ip), node, "", "dead", "", "", "stopped", 0, image)

    def _describe_pod(self, pod: Pod, entry_node: str, work_us: int) -> PodShot:
        node = pod.spec.node_name
        restarts = sum(status.restart_count for status in pod.status.container_statuses)
        image = pod.spec.containers[0].image
        shot = PodShot(pod.name, node, "", _read_state(pod), "", "", "stopped", 0, image, restarts)
        kubelet = self._kubelets.on.get(node)
        if kubelet is None:
            return shot
        if failure := link_failure(self._kubelets, source=entry_node, target=node):
            return shot._replace(outage="node down" if failure == "node down" else "node cut off")
        worker = kubelet.workers.workers.get(pod.metadata.uid)
        if worker is None:
            return shot
        name = choose_server(worker)
        shot = shot._replace(findings=kubelet.findings.find_latest(pod.metadata.uid, name))
        container = worker.runtime.seen.find(name)
        if container is None:
            return shot
        statuses = (status for status in pod.status.container_statuses if status.name != name)
        restarts = container.restart_count + sum(status.restart_count for status in statuses)
        shot = shot._replace(restarts=max(restarts, shot.restarts))
        if container.state != "running":
            return shot
        probers = worker.syncer.probers.probers.values()
        failures: dict[str, int] = {
            prober.kind: prober.failures
            for prober in probers
            if prober.failures and prober.container.name == name
        }
        mean_us = read_speed(worker, container, is_hung=False).stretch(work_us)
        answer = worker.runtime.ask(container.id, "readiness", now_ms=self._clock.now_us // 1_000)
        is_closed = answer is False or self._closed_ms.get(pod.name, 0) > container.started_ms
        return shot._replace(
            outage="", mean_us=mean_us, failures=Frozen(failures), is_listening=not is_closed
        )


def _read_state(pod: Pod) -> PodState:
    if pod.metadata.deletion_timestamp:
        return "terminating"
    if is_ready(pod):
        return "ready"
    return "starting" if pod.status.phase == "Pending" else "not ready"
