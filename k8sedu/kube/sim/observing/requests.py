"""Observe every request to a cluster's Services. The trace only has their numbers."""

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.proxy.service_states import Request
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.routing import Decision


class RequestObserver(Observer):
    """Collects the built-in clients' requests, each with the key of the Pod that it was sent to."""

    def __init__(self) -> None:
        self.requests: list[tuple[Request, str]] = []
        self._pod_by_ip: dict[str, str] = {}
        """Address → the Pod that has it, or last had it. Stale rules lead to Pods that are gone."""

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster."""
        self._cluster = cluster

    def on_write(self, version: Version) -> None:
        """Note the address of a running Pod."""
        pod = version.object
        if isinstance(pod, Pod) and pod.status.pod_ip and not pod.metadata.deletion_timestamp:
            self._pod_by_ip[pod.status.pod_ip] = pod.key

    def on_request(self, service: str, decision: Decision) -> None:
        """Keep the request."""
        endpoint = decision.endpoint
        request = Request(
            service,
            time_us=self._cluster.now_us,
            node=decision.client_node,
            endpoint=endpoint.text if endpoint else "",
            failure=decision.failure,
            is_counted=not decision.failure or service in self._cluster.clients.answered,
        )
        self.requests.append((request, self._pod_by_ip.get(endpoint.ip, "") if endpoint else ""))
