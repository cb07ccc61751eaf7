"""Warns where a Service's run may differ from a whole cluster with the same manifests.

The run has no scheduler and no workload controllers, and its Pods always start.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.dumps import REFERENCES, is_exported
from k8sedu.kube.api.matching.network_policy import NetworkPolicies
from k8sedu.kube.api.objects import ApiObject, Container, Node, Pod
from k8sedu.kube.api.pod_resources import pod_requests, whole
from k8sedu.kube.api.reader import warn
from k8sedu.kube.api.used_fields import Ignored, warn_about_ignored
from k8sedu.kube.controllers.services.pod_endpoints import ENDED, ZONE
from k8sedu.kube.controllers.services.topology_hints import AUTO, is_reported_down, read_preference
from k8sedu.kube.images.programs import behavior_of
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.registry import is_missing, known_server_behavior
from k8sedu.kube.proxy.backends import SERVICE_NAME
from k8sedu.kube.proxy.cluster import WORKLOADS, ProxyCluster
from k8sedu.kube.proxy.listening import is_listening
from k8sedu.kube.proxy.run_objects import RunObjects
from k8sedu.kube.proxy.sim.manifest_fields import list_fields
from k8sedu.kube.proxy.sim.settings import RunSettings
from k8sedu.kube.sim.pod_queues import read_cpu_limit
from k8sedu.kube.sim.queues import ONE_THREAD
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.sim.faults import Fault

STARTING_LINES = frozenset({"start", "scale", "rollout"})
CONTROLLER_LABELS = (
    "statefulset.kubernetes.io/pod-name",
    "apps.kubernetes.io/pod-index",
    "pod-template-hash",
    "controller-revision-hash",
)
"""The labels that a controller adds to the Pods of a template."""
POD_SECURITY = "pod-security.kubernetes.io/enforce"


class InputCheck:
    """Compares the manifests with what a run has taken from them."""

    def __init__(
        self,
        manifests: Sequence[ApiObject],
        cluster: ProxyCluster,
        objects: RunObjects,
        settings: RunSettings,
        script: Sequence[Fault],
    ) -> None:
        self.cluster = cluster
        self.service = objects.service
        self.target_port = objects.target_port
        self.settings = settings
        self.line_kinds = {line.kind for line in script}
        self.policies = NetworkPolicies(manifests)
        self.manifests = list(filter(self._concerns_service, manifests))
        self.workloads = [
            item for item in self.manifests if isinstance(item, WORKLOADS) and not item.controller
        ]
        self.pods = [cluster.pods[self.service.namespace, name] for name in objects.pods]
        self.new_pods = [pod for pod in self.pods if not is_exported(pod)]
        """The Pods that a cluster would still have to start."""
        self.adds_pods = bool(self.line_kinds & STARTING_LINES)

    def warn(self) -> None:
        """Issue one warning for the ignored fields, and one for the assumptions."""
        fields = list_fields(
            starts_pods=bool(self.new_pods) or self.adds_pods,
            has_outside_client=bool(self.settings.outside_per_s) or "customers" in self.line_kinds,
        )
        warn_about_ignored(
            [
                *fields.find_ignored(self.manifests),
                *self._find_ignored_values(),
                *self._find_ignored_neighbors(),
            ]
        )
        problems = (problem for pod in self.pods for problem in self._check_pod(pod))
        pod_problem = next(problems, "")
        assumptions = [
            pod_problem,
            self._check_speed(),
            self._check_placement(),
            self._check_controllers(),
        ]
        if clauses := ", and ".join(filter(None, assumptions)):
            # Without this option, a cluster makes the same assumptions about ports and probes.
            option = " with detailed_nodes=True" if pod_problem else ""
            warn(f"this run {clauses}; use kube.simulate{option} to run a whole cluster")
        policies = (
            policy for pod in self.pods for policy in self.policies.selecting(pod, "Ingress")
        )
        if name := min((policy.name for policy in policies), default=""):
            warn(
                f"this run ignores the NetworkPolicy {name}; `k8sedu kube route` applies it, and so"
                " does curl in kube.simulate"
            )
        if proxy := self._find_outdated_proxy():
            warn(
                f"{proxy} does not support {self._name_preference()}, unlike the default"
                " kube-proxy of service.simulate and kube.simulate"
            )

    def _concerns_service(self, item: ApiObject) -> bool:
        """Return whether an object can affect the Service, other than by taking room on a node."""
        service = self.service
        if item.NAMESPACED and (item.namespace or "default") != service.namespace:
            return False
        match item.kind:
            case "Service":
                return item.name == service.name
            case "Namespace":
                return item.name == service.namespace
            case "EndpointSlice":
                return item.labels.get(SERVICE_NAME) == service.name and not item.controller
            case "Endpoints" | "NetworkPolicy":
                return (
                    False  # a controller overwrites the first, and the second has its own warning
                )
            case "ReplicaSet" if item.controller:
                return False  # its Deployment has the current template
        labels = _read_pod_labels(item)
        return labels is None or service.spec.selector.items() <= labels.items()

    def _find_ignored_values(self) -> Iterator[Ignored]:
        for item in self.manifests:
            if isinstance(item, Node) and is_reported_down(item):
                yield Ignored(item.kind, item.name, "status.conditions")
            elif (
                isinstance(item, Pod) and item.status.phase == "Pending" and not item.status.pod_ip
            ):
                yield Ignored(item.kind, item.name)
            elif item.kind in {"StatefulSet", "DaemonSet"} and "rollout" in self.line_kinds:
                # These delete a Pod before they create its successor.
                yield Ignored(item.kind, item.name, "spec.updateStrategy")
            elif item.kind == "Namespace" and POD_SECURITY in item.labels and self.new_pods:
                yield Ignored(item.kind, item.name, f"the label {POD_SECURITY}")

    def _find_ignored_neighbors(self) -> Iterator[Ignored]:
        """Yield the other Pods that would keep the Service's Pods away from a node."""
        own_keys = {pod.key for pod in self.pods}
        for neighbor in self.cluster.pods.values():
            affinity = neighbor.spec.affinity
            if neighbor.key in own_keys or affinity is None or affinity.pod_anti_affinity is None:
                continue
            for (
                term
            ) in affinity.pod_anti_affinity.required_during_scheduling_ignored_during_execution:
                selector = selectors.of(term.label_selector)
                if any(selector.matches(pod.labels) for pod in self.new_pods):
                    yield Ignored(Pod.KIND, neighbor.name, "spec.affinity")

    # -- assumptions -------------------------------------------------------------------------------

    def _check_pod(self, pod: Pod) -> Iterator[str]:
        """Yield why a Pod might not answer in a cluster."""
        listens = f"assumes that {pod.name} listens on {self.target_port}"
        any_protocol = ""
        if is_listening(pod, self.target_port, any_protocol) is False:
            yield f"{listens}, which it does not declare"
        if is_exported(pod):
            return
        works = f"assumes that {pod.name} works"
        ports = set()
        for container in pod.spec.containers:
            behavior = behavior_of(container) or known_server_behavior(container) or Behavior()
            ports.add(behavior.port or self.target_port)
            if is_missing(container.image):
                yield f"{works}, although the image {container.image} does not exist"
            if behavior.command or behavior.runs != Behavior().runs:
                yield f"{works}, without running its command"
            if behavior.answers or not _probes_known_ports(container, self.target_port):
                yield f"{works}, without running its probes"
        if ports and self.target_port not in ports:
            yield f"{listens}, although its image uses {min(ports)}"
        present = {(item.kind, item.name) for item in self.manifests}
        for kind, name in _list_references(pod.spec.document()):
            if (kind, name) not in present:
                yield f"{works}, although the {kind} {name} is missing"

    def _check_speed(self) -> str:
        """Return the assumption about how fast the Pods serve customers."""
        slow_pods = [pod for pod in self.pods if read_cpu_limit(pod.spec) < ONE_THREAD]
        if slow_pods and "customers" in self.line_kinds:
            return f"ignores the CPU limit of {slow_pods[0].name}, which would slow down its queue"
        return ""

    def _check_placement(self) -> str:
        """Return the assumption about the Pods' nodes, if a scheduler might decide otherwise."""
        if node := self._find_overloaded_node():
            return f"ignores that the resources of {node} are too small for its Pods' requests"
        specs = [item.spec for item in self.manifests if isinstance(item, Pod)]
        if self.new_pods:
            templates = (item.spec.template for item in self.workloads if item.kind != "DaemonSet")
            specs += [template.spec for template in templates if template is not None]
        places_pods = self.adds_pods or not all(spec.node_name for spec in specs)
        policies = self.settings.internal_policy, self.settings.external_policy
        do_nodes_matter = read_preference(self.service) or "Local" in policies
        if specs and places_pods and do_nodes_matter and not self._would_spread_evenly():
            return "puts Pods without a nodeName on the nodes in turn, without a scheduler"
        return ""

    def _find_overloaded_node(self) -> str:
        requests_by_node = {pod.spec.node_name: Counter[str]() for pod in self.new_pods}
        for pod in self.cluster.pods.values():
            if pod.spec.node_name in requests_by_node and pod.status.phase not in ENDED:
                requests = whole(pod_requests(with_defaults(pod)))
                requests_by_node[pod.spec.node_name].update(requests, pods=1)
        for name, total in requests_by_node.items():
            if total - Counter(whole(self.cluster.nodes[name].status.allocatable)):
                return name
        return ""

    def _would_spread_evenly(self) -> bool:
        """Return whether a scheduler would also use the nodes in turn, in some order."""
        nodes = self.cluster.nodes.values()
        zone_sizes = Counter(node.labels.get(ZONE) for node in nodes)
        if None in zone_sizes and len(zone_sizes) > 1:
            return False  # the spreading score favors a node without a zone
        fills_all_nodes = len(self.pods) % len(nodes) == 0 and not self.adds_pods
        return (
            len(self.workloads) <= 1
            and len(self.pods) == len(self.cluster.pods)
            and len({node.status.allocatable for node in nodes}) == 1
            and len(set(zone_sizes.values())) == 1
            and (fills_all_nodes or len(zone_sizes) in {1, len(nodes)})
        )

    def _check_controllers(self) -> str:
        """Return what a workload's controller would do, although the run does not."""
        labels = [label for label in CONTROLLER_LABELS if label in self.service.spec.selector]
        if labels and not self.pods:
            return f"gives no Pod the label {labels[0]}"
        if not self.workloads:
            return ""
        workload = f"the {self.workloads[0].kind} {self.workloads[0].name}"
        if self.line_kinds & {"kill", "delete"} and not self.adds_pods:
            return f"does not replace the lost Pods of {workload}"
        replicas = [getattr(item.spec, "replicas", None) for item in self.workloads]
        if (
            None not in replicas
            and sum(filter(None, replicas)) != len(self.pods)
            and not self.new_pods
        ):
            return f"keeps the Pods of the dump, whatever spec.replicas of {workload} says"
        return ""

    # -- hints -------------------------------------------------------------------------------------

    def _find_outdated_proxy(self) -> str:
        """Return the name of a kube-proxy that is older than the Service's preference, or ""."""
        preference = read_preference(self.service)
        if not preference:
            return ""
        if self.settings.mode == "userspace":
            return "userspace mode"
        since = "1.34" if preference == "PreferSameNode" else "1.31"
        if preference == AUTO or self.settings.is_at_least(since):
            return ""
        return f"kube-proxy {self.settings.release}"

    def _name_preference(self) -> str:
        preference = read_preference(self.service)
        return preference if preference == AUTO else f"trafficDistribution {preference}"


def _read_pod_labels(item: Any) -> Mapping[str, str] | None:
    """Return the labels of a Pod, or of the Pods that an object creates; otherwise None."""
    if item.kind == "CronJob":
        item = item.spec.job_template.spec.template
    elif isinstance(item, WORKLOADS) or item.kind == "Job":
        item = item.spec.template
    elif item.kind != "Pod":
        return None
    return item.metadata.labels if item is not None else {}


def _probes_known_ports(container: Container, target_port: int) -> bool:
    """Return whether each probe only calls the Service's target port or a declared port."""
    known_ports: set[int | str] = {target_port}
    for port in container.ports:
        known_ports |= {port.name, port.container_port}
    probes = container.readiness_probe, container.liveness_probe, container.startup_probe
    actions = (probe.http_get or probe.tcp_socket or probe.grpc for probe in probes if probe)
    return all(action is not None and action.port in known_ports for action in actions)


def _list_references(value: object) -> Iterator[tuple[str, str]]:
    """Yield the kind and name of each ConfigMap and Secret that a part of a Pod requires."""
    if isinstance(value, list):
        for child in value:
            yield from _list_references(child)
    elif isinstance(value, dict):
        for key, child in value.items():
            if key in REFERENCES and isinstance(child, dict) and not child.get("optional"):
                yield REFERENCES[key], child.get("secretName") or child.get("name", "")
            yield from _list_references(child)
