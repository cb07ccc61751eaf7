"""Manifests of a Service, its Pods and nodes in zones."""

from typing import Any

Document = dict[str, Any]
ZONE = "topology.kubernetes.io/zone"
LABELS = {"app": "web"}
PREFERENCES = ("PreferClose", "PreferSameZone", "PreferSameNode", "Auto")


def build_object(kind: str, name: str, labels: Document = LABELS, **fields: Any) -> Document:
    """Return an object of the core API."""
    return {
        "apiVersion": "v1",
        "kind": kind,
        "metadata": {"name": name, "labels": labels},
        **fields,
    }


def build_node(name: str, zone: str, cpu: int = 4) -> Document:
    """Return a node. The zone "-" stands for none."""
    status = {"allocatable": {"cpu": str(cpu), "memory": "8Gi", "pods": "110"}}
    return build_object("Node", name, {} if zone == "-" else {ZONE: zone}, status=status)


def build_service(preference: str = "", **spec: Any) -> Document:
    """Return the Service `web`, with one of the `PREFERENCES` or with none."""
    service = build_object(
        "Service", "web", spec={"selector": LABELS, "ports": [{"port": 80}], **spec}
    )
    if preference == "Auto":
        service["metadata"]["annotations"] = {"service.kubernetes.io/topology-mode": "Auto"}
    elif preference:
        service["spec"]["trafficDistribution"] = preference
    return service


def build_pod(name: str, container: Document | None = None, **spec: Any) -> Document:
    """Return a Pod of the Service."""
    containers = [{"name": "web", "image": "nginx", **(container or {})}]
    return build_object("Pod", name, spec={"containers": containers, **spec})


def build_deployment(replicas: int, pod: Document | None = None, **spec: Any) -> Document:
    """Return a Deployment with this Pod as its template."""
    template = {"metadata": {"labels": LABELS}, "spec": (pod or build_pod(""))["spec"]}
    spec |= {"replicas": replicas, "selector": {"matchLabels": LABELS}, "template": template}
    return build_object("Deployment", "web", apiVersion="apps/v1", spec=spec)


def build_cluster(preference: str, zones: str, hosts: str, **spec: Any) -> list[Document]:
    """Return the Service, a node per letter of `zones`, and a Pod per digit of `hosts`."""
    nodes = [build_node(f"node-{number}", zone) for number, zone in enumerate(zones, 1)]
    pods = [
        build_pod(f"web-{number}", nodeName=f"node-{host}") for number, host in enumerate(hosts, 1)
    ]
    return [build_service(preference, **spec), *nodes, *pods]
