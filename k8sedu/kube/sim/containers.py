"""Access to the containers of a cluster, for which the API server calls the kubelet on port 10250
of the node.

This is the only connection that the control plane opens to a node. Nodes open all others to the
control plane. So `kubectl exec` and `kubectl logs` fail for a disconnected node, while
`kubectl get pods` still shows the last known state.

Source: kubernetes 1.35, pkg/registry/core/pod/rest; Kubernetes documentation, "Communication
between Nodes and the Control Plane".
"""

import json
from typing import TYPE_CHECKING

from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.image_servers.servers import server_in
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.known_images.first_lines import first_lines
from k8sedu.kube.images.programs import is_prompt
from k8sedu.kube.kubelet import usage
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.ephemeral import all_containers
from k8sedu.kube.kubelet.metrics_server import MetricsServer
from k8sedu.kube.kubelet.registry import is_placeholder
from k8sedu.kube.sim.nodes import node_ip

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster
    from k8sedu.kube.sim.kubelet import Kubelet

OPEN_LINE = (
    "this simulation logs a line before it ends; a real log shows it only after a"
    " newline, or when the container exits"
)


class Containers:
    """The containers of a cluster, as `kubectl` accesses them."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self._output: Output | None = None

    @property
    def metrics(self) -> MetricsServer | None:
        """The data of metrics-server, or None if it is not running."""
        return self.cluster.metrics.server if self.cluster.metrics.works else None

    def _connect_to_kubelet(self, node: str, requested_kind: type[Node | Pod] = Pod) -> Kubelet:
        """Return the kubelet of a node. Like a real API server, report a missing node under the
        kind that the client has requested: `pods "node-9" not found`.

        Raises:
            ApiError: the kubelet does not respond.
        """
        kubelet = self.cluster.kubelets.on.get(node)
        if kubelet is None:
            raise NotFoundError.of(requested_kind, node)
        if not kubelet.can_speak:
            # A running machine refuses a connection to a stopped kubelet; any other is silent.
            reason = (
                "connect: connection refused"
                if kubelet.has_power and kubelet.is_reachable
                else "i/o timeout"
            )
            raise ApiError(
                f"error dialing backend: dial tcp {node_ip(kubelet.number)}:10250: {reason}"
            )
        return kubelet

    def execute(self, pod: Pod, container: str, words: list[str]) -> Output | None:
        """Run a command in a container. Return None if the container is not running."""
        kubelet = self._connect_to_kubelet(pod.spec.node_name)
        self._output = kubelet.execute(pod.metadata.uid, container, words)
        return self._output

    def take_output(self) -> Output | None:
        """Return the exact output of the last command, and forget the output afterwards."""
        output = self._output
        self._output = None
        return output

    def logs(self, pod: Pod, container_id: str) -> list[str] | None:
        """Return the logs of a container, or None if it was removed."""
        worker = self._connect_to_kubelet(pod.spec.node_name).workers.workers.get(pod.metadata.uid)
        if worker is None:
            return None
        return worker.runtime.logs(container_id, now_ms=self.cluster.now_ms)

    def timed_logs(self, pod: Pod, container_id: str) -> list[str] | None:
        """Return the logs of a container, with a timestamp for each line."""
        worker = self._connect_to_kubelet(pod.spec.node_name).workers.workers.get(pod.metadata.uid)
        if worker is None:
            return None
        return worker.runtime.timed_logs(container_id, now_ms=self.cluster.now_ms)

    def guesses(self, pod: Pod, container: str) -> list[str]:
        """Return what the simulation has assumed about a container and its log."""
        kubelet = self.cluster.kubelets.on.get(pod.spec.node_name)
        worker = kubelet.workers.workers.get(pod.metadata.uid) if kubelet is not None else None
        if worker is None or not worker.runtime.commands.guesses.is_on:
            return []
        worker.runtime.commands.catch_up(self.cluster.now_ms)
        guesses = worker.runtime.commands.guesses.list_reported(container)
        record = worker.runtime.seen.find(container)
        if record is not None and record.reason == "StartError":
            return guesses  # no program has run, so the real log is empty, too
        for spec in all_containers(pod):
            if spec.name == container:
                guesses += _describe_log_gaps(spec, worker.runtime.behavior(container))
        if (
            record
            and record.state == "running"
            and worker.runtime.commands.has_open_line(record.id)
        ):
            guesses.append(OPEN_LINE)
        return guesses

    def read_output(self, pod: Pod, container: str) -> tuple[str, int | None]:
        """Return what a container has printed, and for how long it has been running in
        milliseconds, or None if it is not running.
        """
        worker = self._connect_to_kubelet(pod.spec.node_name).workers.workers.get(pod.metadata.uid)
        name = container or pod.spec.containers[0].name
        record = worker.runtime.seen.find(name) if worker is not None else None
        if worker is None or record is None:
            return "", None
        lines = worker.runtime.logs(record.id, now_ms=self.cluster.now_ms) or []
        age_ms = self.cluster.now_ms - record.started_ms if record.state == "running" else None
        text = "".join(f"{line}\n" for line in lines)
        # A client counts the characters that it has seen, so the text may only grow at its end.
        if age_ms is not None and worker.runtime.commands.has_open_line(record.id):
            text = text.removesuffix("\n")
        return text, age_ms

    def page(self, pod: Pod) -> str:
        """Return the start page that a Pod serves."""
        return self.cluster.curl.page(pod)

    def read(self, node: str, path: str) -> str:
        """Return the kubelet's response for a path.

        Raises:
            NotFoundError: the kubelet does not serve this path.
        """
        kubelet = self._connect_to_kubelet(node, Node)
        now_ms = self.cluster.now_ms
        pods = kubelet.workers.eviction.runtimes
        if path == "stats/summary":
            return json.dumps(usage.summary(node, pods, now_ms), indent=1)
        if path == "metrics/cadvisor":
            return usage.metrics(pods, now_ms)
        raise NotFoundError("the server could not find the requested resource")


def _describe_log_gaps(spec: Container, behavior: Behavior) -> list[str]:
    """Return a notice if the real container's log may have lines that the simulated log lacks."""
    if is_prompt(spec):
        return ["this simulation leaves the session in an attached shell out of the log"]
    is_silent = not (behavior.command or behavior.prints)
    if is_silent and first_lines(spec) is None and not is_placeholder(spec.image):
        return [f'this simulation does not know what "{spec.image}" writes to its log']
    probes = (spec.startup_probe, spec.readiness_probe, spec.liveness_probe)
    is_probed = any(probe is not None and probe.http_get is not None for probe in probes)
    if is_probed and server_in(spec) is not None:
        return ["this simulation leaves the requests of probes out of the log"]
    return []
