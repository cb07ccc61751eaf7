"""Replays the Services in `conformance/k8s/service_packets`.

Each line there is a Service with the EndpointSlices of the real controller, and with the answers to
real packets through kube-proxy, on four nodes made of network namespaces. A case with `then`
changes its objects while a connection is open.

A Pod is written as the number of its node, followed by letters: u is unready, t terminating, x
both, f failed, and h on the host network. Its port `http` is 9090 with p, absent with n, UDP with
q, and a sidecar's with s.
"""

import json
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from random import Random
from typing import Any

import click

from k8sedu.cli.kube.route.input_files import read
from k8sedu.cli.kube.route.request import RouteOptions, request_of
from k8sedu.kube import proxy

Document = dict[str, Any]
ZONES = {1: "a", 2: "a", 3: "b", 4: "c"}
CONNECTIONS = 20
"""Enough to reach every endpoint of these Services with seed 0."""
CHANGE_INTERVAL_MS = 6_000


def build_object(kind: str, metadata: Document, **fields: Document) -> Document:
    """Return an object of the core API."""
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, **fields}


def build_node(number: int) -> Document:
    """Return one of the four nodes."""
    status = {
        "addresses": [{"type": "InternalIP", "address": f"192.168.10.{10 + number}"}],
        "allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"},
        "conditions": [{"type": "Ready", "status": "True"}],
    }
    metadata = {"name": f"node-{number}", "labels": {"topology.kubernetes.io/zone": ZONES[number]}}
    return build_object("Node", metadata, spec={"podCIDR": f"10.244.{number}.0/24"}, status=status)


def build_pod(app: str, word: str, *, index: int, host: int, protocol: str = "TCP") -> Document:
    """Return the Pod that a word such as `2u` describes. `host` is the end of its address."""
    node = int(word[0])
    flags = set(word[1:])
    port = {
        "name": "other" if "n" in flags else "http",
        "containerPort": 9090 if "p" in flags else 8080,
        "protocol": "UDP" if "q" in flags else protocol,
    }
    container = {"name": "c", "image": "web:1", "ports": [port]}
    spec = {"nodeName": f"node-{node}", "containers": [container], "hostNetwork": "h" in flags}
    if "s" in flags:
        spec["initContainers"] = [{**container, "restartPolicy": "Always"}]
        spec["containers"] = [{"name": "m", "image": "web:1"}]
    metadata = {"name": f"{app}-{index}", "labels": {"app": app}}
    if not flags.isdisjoint("tx"):
        metadata["deletionTimestamp"] = "2030-01-01T00:00:00Z"
    status = {
        "phase": "Failed" if "f" in flags else "Running",
        "podIP": f"192.168.10.{10 + node}" if "h" in flags else f"10.244.{node}.{host}",
        "conditions": [{"type": "Ready", "status": str(flags.isdisjoint("uxf"))}],
    }
    return build_object("Pod", metadata, spec=spec, status=status)


def build_service(case: Document) -> Document:
    """Return the Service of a case. Its number determines its addresses."""
    number = case["number"]
    port = {
        "name": "web",
        "port": 80,
        "protocol": case.get("protocol", "TCP"),
        "targetPort": case.get("target", 8080),
    }
    spec = {
        "selector": {"app": case["name"]},
        "clusterIP": f"10.96.1.{number}",
        "ports": [port],
        **case["spec"],
    }
    if "type" in spec and spec.get("allocateLoadBalancerNodePorts", True):
        port["nodePort"] = 30_000 + number
    status = {}
    if spec.get("type") == "LoadBalancer":
        status["loadBalancer"] = {"ingress": [{"ip": f"198.51.100.{number}", "ipMode": "VIP"}]}
        if spec.get("externalTrafficPolicy") == "Local":
            spec["healthCheckNodePort"] = 31_000 + number
    metadata = {key: case[key] for key in ("name", "annotations", "labels") if key in case}
    return build_object("Service", metadata, spec=spec, status=status)


def read_case(case: Document, folder: Path) -> Any:
    """Write the manifests of a case, and read them as `k8sedu kube route` does."""
    items = [*map(build_node, ZONES), build_service(case)]
    items += [build_pod("client", str(node), index=node, host=9) for node in ZONES]
    protocol = case.get("protocol", "TCP")
    pod_counts: Counter[str] = Counter()
    for index, word in enumerate(case["pods"].split(), 1):
        pod_counts[word[0]] += 1
        host = 1 + pod_counts[word[0]]
        items.append(build_pod(case["name"], word, index=index, host=host, protocol=protocol))
    path = folder / "case.json"
    path.write_text(
        json.dumps({"apiVersion": "v1", "kind": "List", "items": items}), encoding="utf-8"
    )
    with click.Context(click.Command("route")):
        return read((path,), validate="strict")


def index_endpoints(slices: Iterable[Document]) -> dict[str, list[Any]]:
    """Return address → ports, conditions, zone and hints, whatever slice has the endpoint."""
    endpoints = {}
    for endpoint_slice in slices:
        ports = [port["port"] for port in endpoint_slice.get("ports") or ()]
        for endpoint in endpoint_slice.get("endpoints") or ():
            facts = map(endpoint.get, ("conditions", "zone", "hints"))
            endpoints[endpoint["addresses"][0]] = [ports, *facts]
    return endpoints


def describe_walk(walk: proxy.Walk) -> str:
    """Return the outcome of a packet in the words of the recording."""
    if walk.outcome == "delivered" and walk.is_answered:
        return f"{walk.endpoint} from {walk.arrived.source}"
    return "refused" if walk.outcome in {"rejected", "refused"} else "timed out"


def replay_request(case: Document, files: Any, request: list[Any]) -> list[str]:
    """Return the distinct answers that `k8sedu kube route` gives with the default release."""
    _, source, node, ip, port = request
    target = f"{case.get('protocol', 'TCP').lower()}://{ip}:{port}"
    options = RouteOptions(
        source,
        target,
        case["mode"],
        f"node-{node}",
        "enforced",
        (),
        (),
        "",
        release=None,
        count=CONNECTIONS,
        seed=0,
        explain=False,
    )
    answers = {
        describe_walk(branches[0].walk) if seen.client == "answered" else seen.client
        for seen, branches, *_ in request_of(files, options).outcomes()
    }
    return sorted(answers)


def replay_changes(case: Document, folder: Path) -> Iterator[Document]:
    """Yield the answers on the open connection and on new ones, at first and after each change."""
    mode = case["mode"]
    rng = Random(0)
    node = None
    address = f"10.96.1.{case['number']}"
    for step, change in enumerate([{}, *case["then"]]):
        now_ms = CHANGE_INTERVAL_MS * step
        cluster = proxy.ProxyCluster(read_case(case | change, folder).objects)
        node = node or cluster.node("node-1", [mode])
        node.put(*cluster.services.values(), *cluster.slices)
        node.sync(now_ms=now_ms)
        first_port = 40_000 + CONNECTIONS * step
        answers = []
        for port in (30_000, *range(first_port, first_port + CONNECTIONS)):
            packet = proxy.Packet("10.244.1.9", port, address, 80, case.get("protocol", "TCP"))
            answers.append(describe_walk(proxy.route(packet, node, mode, rng=rng, now_ms=now_ms)))
        yield {"open": answers[0], "new": sorted(set(answers[1:]))}
