"""Tests that the clients of a simulated cluster go where the rules of kube-proxy lead."""

import json
from collections import defaultdict
from itertools import product
from random import Random
from typing import Any

import pytest

from k8sedu.cli.kube.route.request import Files, RouteOptions, request_of
from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.kube.sim.clients import Clients
from k8sedu.kube.sim.curl import ConnectionResult
from k8sedu.kube.sim.curl_errors import REFUSED, SILENT
from k8sedu.kube.sim.nodes import node_ip
from k8sedu.kube.sim.routing import Decision
from k8sedu.kube.views.cluster.captions import sentence

NODES = (1, 2, 3)
ADDRESS = "10.96.0.7"
EXTERNAL_IP = "198.51.100.1"
BALANCER_IP = "198.51.100.2"
POLICIES = ("Cluster", "Local")
SERVICES = [
    *product(["ClusterIP"], POLICIES, [""], ("None", "ClientIP")),
    *product(("NodePort", "LoadBalancer"), POLICIES, POLICIES, ("None", "ClientIP")),
]
ONLY_PODS = """{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: pods},
  spec: {podSelector: {matchLabels: {app: web}}, ingress: [{from: [{podSelector: {}}]}]}}"""
TRIES = 30


@pytest.fixture
def decisions(monkeypatch: pytest.MonkeyPatch) -> dict[str, list[Decision]]:
    """Node → the decisions about the requests of its built-in client."""
    by_node: dict[str, list[Decision]] = defaultdict(list)
    count = Clients.count

    def observe(clients: Clients, service: str, decision: Decision, *, because: int) -> None:
        by_node[decision.client_node].append(decision)
        count(clients, service, decision, because=because)

    monkeypatch.setattr(Clients, "count", observe)
    return by_node


def pod_text(app: str, number: int, node: int) -> str:
    """Return the manifest of a Pod on a node."""
    return f"""{{apiVersion: v1, kind: Pod,
      metadata: {{name: {app}-{number}, labels: {{app: {app}}}}},
      spec: {{nodeName: node-{node},
        containers: [{{name: c, image: "{app}:1", ports: [{{containerPort: 80}}]}}]}}}}"""


def start(homes: list[int], *more: str, target: int = 80, **spec: Any) -> LiveCluster:
    """Return a cluster with a Service, its Pods on the nodes `homes`, and a client on each node."""
    port = {"port": 80, "targetPort": target}
    if spec.get("type", "ClusterIP") != "ClusterIP":
        port["nodePort"] = 30080
    spec |= {"clusterIP": ADDRESS, "selector": {"app": "web"}, "ports": [port]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec}
    texts = [pod_text("web", number, node) for number, node in enumerate(homes, 1)]
    texts += [pod_text("client", node, node) for node in NODES]
    files = {"all.yaml": "\n---\n".join([*texts, json.dumps(service), *more])}
    live = LiveCluster(Settings(etcd_members=0, requests_per_s=10), seed=1, files=files)
    advance(live, 6, "image web:1 listens on 80", "apply -f all.yaml")
    return live


def advance(live: LiveCluster, seconds: int, *lines: str) -> None:
    """Run some lines now, and let time pass."""
    timed = [f"at {live.now_us // 1_000_000}s {line}" for line in lines]
    live.go_on(timed, until_us=live.now_us + seconds * 1_000_000)


def name_result(reached: ConnectionResult) -> str:
    """Return the address of the Pod that answers, or the error in the words of `kube route`."""
    if reached.pod is not None:
        return reached.pod.status.pod_ip
    return {REFUSED: "refused", SILENT: "timed out"}[reached.problem]


def by_curl(live: LiveCluster, node: int, ip: str = ADDRESS, port: int = 80) -> set[str]:
    """Return the results of many connections from a node's client Pod, or from outside for 0."""
    server = live.cluster.connect("curl")
    source = server.get(Pod, f"client-{node}", namespace="default") if node else None
    return {name_result(live.cluster.curl.reach(source, ip, port)) for _ in range(TRIES)}


def by_route(live: LiveCluster, node: int, ip: str = ADDRESS, port: int = 80) -> set[str]:
    """Return the possible results according to `kube route`, given the cluster's objects."""
    server = live.cluster.connect("curl")
    kinds = ("nodes", "pods", "services", "endpointslices", "networkpolicies")
    objects = tuple(item for kind in kinds for item in server.list(kind).items)
    source = f"pod/client-{node}" if node else "world"
    options = RouteOptions(
        source, f"{ip}:{port}", "iptables", "", "enforced", (), (), "", None, 10, 0, explain=False
    )
    return {
        branches[0].walk.arrived.destination if seen.client == "answered" else seen.client
        for seen, branches, *_ in request_of(Files(objects, {}, {}, ()), options).outcomes()
    }


def results_of(decisions: list[Decision]) -> set[str]:
    """Return the results of a built-in client's last requests in the words of `kube route`."""
    words = {"no endpoints": "refused", "port closed": "refused"}
    return {
        words.get(each.failure, "timed out") if each.failure else each.endpoint.ip
        for each in decisions[-TRIES:]
    }


@pytest.mark.parametrize("seed", range(len(SERVICES)))
def test_the_cluster_agrees_with_kube_route(seed: int, decisions: Any) -> None:
    """Every client gets the same endpoints or the same error at every address of a Service."""
    rng = Random(seed)
    kind, internal, external, affinity = SERVICES[seed % len(SERVICES)]
    spec = {"type": kind, "internalTrafficPolicy": internal, "sessionAffinity": affinity}
    targets = []
    if external:
        spec |= {"externalTrafficPolicy": external, "externalIPs": [EXTERNAL_IP]}
        targets = [(EXTERNAL_IP, 80), *((node_ip(node), 30080) for node in NODES)]
    if kind == "LoadBalancer":
        spec["loadBalancerSourceRanges"] = rng.choice([[], ["10.244.1.0/24"]])
        targets.append((BALANCER_IP, 80))
    homes = rng.choices(NODES, k=rng.choice([0, 1, 2, 2, 3, 3, 3]))
    live = start(homes, *rng.choice([[], [ONLY_PODS]]), target=rng.choice([80] * 7 + [81]), **spec)
    if kind == "LoadBalancer":
        status = {"status": {"loadBalancer": {"ingress": [{"ip": BALANCER_IP}]}}}
        live.cluster.connect("kubectl").patch(Service, "web", status, subresource="status")
    advance(live, 4)
    requests = [*product(NODES, [(ADDRESS, 80)]), *product((0, rng.choice(NODES)), targets)]
    results = [(node, to, by_curl(live, node, *to)) for node, to in requests]
    results += [(node, (ADDRESS, 80), results_of(decisions[f"node-{node}"])) for node in NODES]
    if affinity == "ClientIP":
        assert all(len(result) == len(by_route(live, n, *to)) == 1 for n, to, result in results)
        # The two draw different first endpoints, so compare with all that the rules allow.
        advance(live, 1, """patch service web -p '{"spec":{"sessionAffinity":"None"}}'""")
    for node, to, result in results:
        expected = by_route(live, node, *to)
        assert result <= expected if affinity == "ClientIP" else result == expected, (node, to)


def test_clients_stay_in_their_zone(decisions: Any) -> None:
    """With topology-aware routing, each node uses the endpoints whose hints name its zone."""
    live = start([1, 2, 3])
    zones = [f"label node node-{node} topology.kubernetes.io/zone=z{node}" for node in NODES]
    advance(live, 1, *zones)
    advance(live, 6, "annotate service web service.kubernetes.io/topology-mode=Auto")
    assert len(by_route(live, 2)) == 1
    assert by_route(live, 2) == by_curl(live, 2) == results_of(decisions["node-2"])


def test_affinity_ends_with_its_timeout_or_its_endpoint(decisions: Any) -> None:
    """A client that pauses may get another Pod, and a Pod that returns has lost its clients."""
    config = {"clientIP": {"timeoutSeconds": 1}}
    live = start([1, 2, 3], sessionAffinity="ClientIP", sessionAffinityConfig=config)
    visited: set[str] = set()
    for _ in range(8):
        (ip,) = by_curl(live, 1)
        visited.add(ip)
        advance(live, 2)
    assert len(visited) > 1
    assert len(results_of(decisions["node-1"])) == 1
    live = start([1], sessionAffinity="ClientIP")
    advance(live, 2, "label pod web-1 app-")
    decisions.clear()
    advance(live, 2, "label pod web-1 app=web")
    assert [each.is_sticky for each in decisions["node-1"] if each.endpoint][:2] == [False, True]


def test_a_node_that_is_cut_off_reaches_only_itself(decisions: Any) -> None:
    """Its clients get answers from its own Pod, and all other clients from the other Pod."""
    live = start([1, 2], type="NodePort")
    near, far = sorted(by_curl(live, 1))
    advance(live, 4, "cut off node-1", "requests to web: 10/s")
    assert by_curl(live, 1) == results_of(decisions["node-1"]) == {near, "timed out"}
    assert by_curl(live, 3) == results_of(decisions["node-3"]) == {far, "timed out"}
    assert by_curl(live, 2, node_ip(1), 30080) == {"timed out"}
    for target in ((far, 80), (node_ip(2), 30080), ("10.96.0.1", 443), (EXTERNAL_IP, 80)):
        assert by_curl(live, 1, *target) == {"timed out"}
    advance(live, 70)
    load = live.trace().where("traffic")[-1].detail
    assert (load.pods, load.dead) == (1, 0)


def test_a_loss_names_its_cause() -> None:
    """If only the client is cut off, neither the cause nor the caption blames a Pod."""
    live = start([2])
    advance(live, 4)
    advance(live, 1, "cut off node-1")
    trace = live.trace()
    lost = trace.where("lost")[-1]
    assert trace[lost.detail.because].actor == "node-1"
    assert "node-1 is cut off" in sentence(trace, lost.index).en
    trace = start([2], type="NodePort", internalTrafficPolicy="Local").trace()
    assert "list no Pod" in sentence(trace, trace.where("lost")[-1].index).en


@pytest.mark.parametrize(("target", "pods"), [(80, 1), (81, 0)])
def test_clients_outside_need_no_pod_on_the_first_node(target: int, pods: int) -> None:
    """Load, the API server's proxy and a published node port find a Pod whose port is open."""
    local = {"internalTrafficPolicy": "Local", "externalTrafficPolicy": "Local"}
    live = start([3], target=target, type="NodePort", **local)
    advance(live, 6, "requests to web: 10/s")
    assert live.trace().where("traffic")[-1].detail.pods == pods
    curl = live.cluster.curl
    for reached in (curl.reach_node_port(30080), curl.reach_endpoint(ADDRESS, 80)):
        assert reached.problem == ("" if pods else REFUSED)
