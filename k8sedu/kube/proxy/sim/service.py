"""The Service of a run with its Pods and nodes, as the API server gets them."""

from k8sedu.kube.api.objects import Node, Pod, Service
from k8sedu.kube.api.reader import AMOUNTS
from k8sedu.kube.proxy.example_service import ADDRESS
from k8sedu.kube.proxy.packet import Protocol
from k8sedu.kube.proxy.run_objects import EXAMPLE, RunObjects
from k8sedu.kube.validation.defaults import with_defaults

GATE = "k8sedu/is-asked"
"""The readiness gate with which a user can make a Pod ready or not ready."""


def web_service(
    protocol: Protocol = "TCP",
    *,
    affinity_seconds: int = 0,
    internal_policy: str = "Cluster",
    external_policy: str = "",
    objects: RunObjects = EXAMPLE,
) -> Service:
    """Return the Service of a run, with its address and with these settings. With an
    `external_policy`, it has a NodePort.
    """
    document = objects.service.document()
    spec = document["spec"]
    first_port, *other_ports = spec["ports"]
    first_port["protocol"] = protocol
    # With another protocol, the first port may equal a later one, as with DNS.
    other_ports = [
        port
        for port in other_ports
        if (port["port"], port.get("protocol", "TCP")) != (first_port["port"], protocol)
    ]
    spec["ports"] = [first_port, *other_ports]
    spec["clusterIP"] = ADDRESS
    spec["internalTrafficPolicy"] = internal_policy
    if external_policy:
        first_port["nodePort"] = objects.node_port
        spec["type"] = "LoadBalancer" if objects.has_load_balancer else "NodePort"
        spec["externalTrafficPolicy"] = external_policy
    elif objects.service.spec.type == "ClusterIP":
        first_port.pop("nodePort", None)
    spec.pop("sessionAffinityConfig", None)
    spec["sessionAffinity"] = "ClientIP" if affinity_seconds else "None"
    if affinity_seconds:
        spec["sessionAffinityConfig"] = {"clientIP": {"timeoutSeconds": affinity_seconds}}
    return with_defaults(Service.of(document))


def make_room(node: Node) -> Node:
    """Return a node whose kubelet admits the Pods of a run, which no scheduler has placed."""
    document = node.document()
    size = {**AMOUNTS, **document.get("status", {}).get("allocatable", {}), "pods": AMOUNTS["pods"]}
    return Node.of({**document, "spec": {}, "status": {"allocatable": size}})


def web_pod(name: str, node: str, *, grace_s: int = 30, service: Service = EXAMPLE.service) -> Pod:
    """Return one of the Service's Pods, on the given node. The Pod is ready while its readiness
    gate is true, and it is not restarted after it has died.
    """
    spec = {
        "nodeName": node,
        "containers": [{"name": "web", "image": "web"}],
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": max(1, grace_s),
        "readinessGates": [{"conditionType": GATE}],
    }
    metadata = {"name": name, "namespace": service.namespace, "labels": service.spec.selector}
    return Pod.of({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})


def parse_pod_number(name: str) -> int:
    """Return the number at the end of a Pod's name, or 0."""
    suffix = name.rpartition("-")[2]
    return int(suffix) if suffix.isdecimal() else 0
