import pytest

from k8sedu.kube.api import manifest
from k8sedu.kube.proxy.cluster import ClusterError, ProxyCluster

WEB = """
{kind: Service, apiVersion: v1, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
"""


def cluster(*texts: str) -> ProxyCluster:
    return ProxyCluster(manifest.load("---\n".join(f"{text}\n" for text in ("", *texts))))


def workload(kind: str, **more: object) -> str:
    extra = "".join(f"  {name}: {value}\n" for name, value in more.items())
    template = (
        "  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image:"
        " nginx}]}}\n"
    )
    return (
        f"kind: {kind}\napiVersion: apps/v1\nmetadata: {{name: w}}\nspec:\n  selector:"
        f" {{matchLabels: {{app: web}}}}\n{template}{extra}"
    )


NODES = """kind: Node
apiVersion: v1
metadata: {name: a, labels: {topology.kubernetes.io/zone: z1}}
spec: {podCIDR: 10.42.0.0/24}
status: {addresses: [{type: InternalIP, address: 172.18.0.3}]}
---
kind: Node
apiVersion: v1
metadata: {name: b}
spec: {podCIDR: 10.42.1.0/24}
"""


@pytest.mark.parametrize(
    ("text", "names"),
    [
        (workload("Deployment", replicas=2), ["w-1", "w-2"]),
        (workload("Deployment"), ["w-1"]),
        (workload("StatefulSet", replicas=2, serviceName="w"), ["w-0", "w-1"]),
        (workload("DaemonSet"), ["w-1", "w-2"]),
        (workload("ReplicaSet", replicas=0), []),
    ],
)
def test_pods_of_workloads(text: str, names: list[str]) -> None:
    """Every kind of workload gets the Pods that it would create: by replicas, one per node, or
    numbered from 0 or 1.
    """
    found = cluster(text, WEB)
    assert [pod.name for pod in found.pods.values()] == names
    assert sum(len(piece.endpoints) for piece in found.slices) == len(names)


def test_real_nodes() -> None:
    """Nodes with their addresses and networks are read from the manifests if they are there;
    endpoints get the zone of their node.
    """
    found = cluster(NODES, workload("Deployment", replicas=2), WEB)
    assert [(pod.spec.node_name, pod.status.pod_ip) for pod in found.pods.values()] == [
        ("a", "10.42.0.2"),
        ("b", "10.42.1.2"),
    ]
    assert (found.settings("a").node_ip, found.settings("a").local_value) == (
        "172.18.0.3",
        "10.42.0.0/16",
    )
    assert [endpoint.zone for piece in found.slices for endpoint in piece.endpoints] == ["z1", None]
    with pytest.raises(ClusterError, match="node c is not in the manifests, expected one of: a, b"):
        found.settings("c")


def test_a_dump_of_a_cluster() -> None:
    """Pods in a dump are used with their addresses and states, instead of those that their
    Deployment would create.
    """
    pod = (
        "kind: Pod\napiVersion: v1\nmetadata: {name: w-7d9c-x, labels: {app: web}}\nspec:"
        " {nodeName: n9, containers: [{name: c}]}\n"
    )
    status = (
        "status: {phase: Running, podIP: 10.1.2.3, hostIP: 10.0.0.9, conditions: [{type: Ready,"
        " status: 'False'}]}\n"
    )
    found = cluster(workload("Deployment", replicas=3), pod + status, WEB)
    assert [pod.name for pod in found.pods.values()] == ["w-7d9c-x"]
    assert [
        (machine.name, machine.ip, machine.pod_cidr) for machine in found.machines.values()
    ] == [("n9", "10.0.0.9", "10.1.2.0/24")]
    assert [
        endpoint.conditions.ready for piece in found.slices for endpoint in piece.endpoints
    ] == [False]
    assert found.pod_at("10.1.2.3") is not None


def test_an_export_of_everything() -> None:
    """`kubectl get all` prints a Deployment, its ReplicaSet and their Pods; these Pods count once,
    and an ended one is replaced.
    """
    owner = "{apiVersion: apps/v1, kind: Deployment, name: w, controller: true}"
    replica_set = workload("ReplicaSet").replace(
        "metadata: {name: w}", f"metadata: {{name: w-7d9c, ownerReferences: [{owner}]}}"
    )
    assert [pod.name for pod in cluster(workload("Deployment"), replica_set).pods.values()] == [
        "w-1"
    ]
    meta = "metadata: {name: w-7d9c-x, labels: {app: web}}"
    pod = (
        f"{{kind: Pod, apiVersion: v1, {meta}, spec: {{containers: [{{name: c}}]}}, status:"
        " {phase: Running}}"
    )
    running = cluster(workload("Deployment"), replica_set, pod)
    assert [(pod.name, pod.status.pod_ip) for pod in running.pods.values()] == [
        ("w-7d9c-x", "10.244.1.2")
    ]
    failed = cluster(workload("Deployment"), replica_set, pod.replace("Running", "Failed"))
    assert [pod.name for pod in failed.pods.values()] == ["w-7d9c-x", "w-1"]


def test_endpoints_by_hand() -> None:
    """Manual Endpoints are used for a Service without a selector, or if its Pods were not
    exported.
    """
    subsets = "[{addresses: [{ip: 192.0.2.42}], ports: [{port: 9376}]}]"
    endpoints = f"{{kind: Endpoints, apiVersion: v1, metadata: {{name: web}}, subsets: {subsets}}}"
    for service in (WEB, WEB.replace("selector: {app: web}, ", "")):
        found = cluster(service, endpoints)
        assert [(each.endpoints[0].addresses, each.ports[0].port) for each in found.slices] == [
            (("192.0.2.42",), 9376)
        ]
    assert [
        each.endpoints[0].addresses
        for each in cluster(WEB, endpoints, workload("Deployment")).slices
    ] == [("10.244.1.2",)]


def test_slices_that_are_brought() -> None:
    """A slice in the manifests is used unchanged, and no other slice is created for it."""
    piece = """kind: EndpointSlice
apiVersion: discovery.k8s.io/v1
metadata: {name: mine, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints: [{addresses: [192.0.2.7]}]
ports: [{name: "", port: 80}]
"""
    (brought,) = cluster(piece, WEB, workload("Deployment")).slices
    assert (brought.name, brought.ports[0].protocol) == ("mine", "TCP")


def test_addresses_of_services() -> None:
    """A Service keeps its existing address, even outside the range; others get a unique one from
    the range.
    """
    chosen = (
        "{kind: Service, apiVersion: v1, metadata: {name: a}, spec: {clusterIP: 10.43.0.1, ports:"
        " [{port: 80}]}}"
    )
    found = cluster(chosen, WEB, WEB.replace("name: web", "name: other"))
    ips = [service.spec.cluster_ip for service in found.services.values()]
    assert ips[0] == "10.43.0.1"
    assert len(set(ips)) == 3
    assert all(ip.startswith("10.43.") for ip in ips)


def test_a_pod_on_no_node() -> None:
    """A Pod on a missing node is rejected, and the error lists the existing nodes."""
    pod = (
        "kind: Pod\napiVersion: v1\nmetadata: {name: lost}\nspec: {nodeName: c, containers: [{name:"
        " c}]}\n"
    )
    with pytest.raises(
        ClusterError,
        match="pod default/lost is on node c, which is not in the manifests, expected one of: a, b",
    ):
        cluster(NODES, pod)


def test_a_node_uses_its_internal_ipv4_address() -> None:
    """That address and the Pod network of any node are inside the cluster."""
    others = "[{type: Hostname, address: a}, {type: InternalIP, address: 'fd00::3'}, "
    model = cluster(NODES.replace("[", others))
    assert model.machine("a").ip == "172.18.0.3"
    addresses = ("172.18.0.3", "10.42.1.77", "10.42.2.1")
    assert [model.is_inside(ip) for ip in addresses] == [True, True, False]
