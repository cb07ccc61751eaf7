import json
from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main

CLUSTER = """
apiVersion: v1
kind: Node
metadata: {name: n1}
spec: {podCIDR: 10.244.1.0/24}
status: {addresses: [{type: InternalIP, address: 192.168.10.11}, {type: ExternalIP, address: 198.51.100.11}]}
---
{apiVersion: v1, kind: Node, metadata: {name: n2}, spec: {podCIDR: 10.244.2.0/24},
 status: {addresses: [{type: InternalIP, address: 192.168.10.12}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: client, labels: {app: client}}, spec: {nodeName: n1, containers: [{name: c}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: {nodeName: n2, containers:
  [{name: c, ports: [{name: http, containerPort: 8080}]}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, externalTrafficPolicy: Local, selector: {app: web},
  ports: [{port: 80, targetPort: http, nodePort: 30080}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: head}, spec: {clusterIP: None, selector: {app: web}, ports: [{name: http, port: 80,
  targetPort: http}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {type: ExternalName, externalName: db.example.com}}
---
{apiVersion: v1, kind: Service, metadata: {name: same}, spec: {type: ExternalName, externalName: web.default.svc.cluster.local}}
---
{apiVersion: v1, kind: Service, metadata: {name: digits}, spec: {type: ExternalName, externalName: 192.0.2.5}}
"""

Seen = Callable[..., tuple[int, str, str]]


@pytest.fixture
def seen(tmp_path: Path) -> Seen:
    """Return a function that sends a request and returns the exit code, what the client sees, and
    the reason.
    """

    def call(source: str, target: str, *more: str, text: str = CLUSTER) -> tuple[int, str, str]:
        path = tmp_path / "all.yaml"
        path.write_text(text, encoding="utf-8")
        result = CliRunner().invoke(
            main, ["kube", "route", str(path), "--from", source, "--to", target, "--json", *more]
        )
        assert result.stdout, result.stderr
        found = json.loads(result.stdout)
        return result.exit_code, found["client_sees"], found["reason"]["en"]

    return call


@pytest.mark.parametrize(
    ("source", "target", "seen_as", "told"),
    [
        (
            "pod/client",
            "http://db",
            (1, "alias"),
            (
                "default/db is an alias (CNAME) for db.example.com: the client connects to that"
                " host at port"
            ),
        ),
        ("pod/client", "db", (1, "alias"), "connects to that host directly, not through a Service"),
        ("pod/client", "http://same", (0, "answered"), "10.244.2.2:8080 answers for default/web"),
        ("pod/client", "http://digits", (1, "no such name"), "has no record for 'digits'"),
        (
            "world",
            "http://db",
            (1, "no such name"),
            "default/db is of type ExternalName, and clients outside",
        ),
        (
            "pod/client",
            "https://example.com",
            (1, "not known"),
            "forwards the query to external nameservers",
        ),
        (
            "pod/client",
            "https://kubernetes.default",
            (1, "not known"),
            "every cluster has the Service default/kubernetes, served by the API server",
        ),
        (
            "pod/client",
            "10.96.0.1:443",
            (1, "not known"),
            "every cluster has the Service default/kubernetes, served by the API server",
        ),
        (
            "pod/client",
            "http://web.shpo",
            (1, "no such name"),
            "expected one of web.default",
        ),
        ("pod/client", "http://WEB", (0, "answered"), "answers for default/web"),
        ("pod/client", "10-244-2-2.default.pod:8080", (0, "answered"), "Pod default/web answers"),
        ("pod/client", "head:http", (0, "answered"), "10.244.2.2:8080"),
        (
            "pod/client",
            "http://head",
            (1, "refused"),
            "the Service is headless, so no rule translates its port to the targetPort",
        ),
    ],
)
def test_names(seen: Seen, source: str, target: str, seen_as: tuple[int, str], told: str) -> None:
    """The cluster's DNS returns an address, an alias, nothing, or the result of an external
    server.
    """
    found = seen(source, target)
    assert (found[:2], told in found[2]) == (seen_as, True), found


@pytest.mark.parametrize(
    ("source", "target", "sees", "told"),
    [
        ("node/n1", "localhost:30080", "answered", "answers for default/web"),
        ("node/n1", "localhost:99", "refused", "no program listens on 99"),
        ("pod/web", "localhost:8080", "answered", "localhost is Pod default/web itself"),
        (
            "pod/web",
            "127.0.0.1:30080",
            "refused",
            "localhost is Pod default/web itself, and no program listens on 30080/TCP there",
        ),
        ("world", "localhost:80", "not known", "not part of the cluster"),
    ],
)
def test_localhost(seen: Seen, source: str, target: str, sees: str, told: str) -> None:
    """The loopback address refers to the client itself: a node with its node ports, a Pod, or a
    machine outside.
    """
    found = seen(source, target)
    assert (found[1], told in found[2]) == (sees, True), found


@pytest.mark.parametrize("mode", ["ipvs", "nftables"])
def test_node_ports_at_localhost(seen: Seen, mode: str) -> None:
    """Only iptables mode opens node ports on the loopback address."""
    code, sees, why = seen("node/n2", "localhost:30080", "--mode", mode)
    assert (code, sees, "not on localhost" in why) == (1, "refused", True)


def test_a_port_of_another_node(seen: Seen) -> None:
    """The policy of the target node counts, not that of the client's: with the policy Local, a node
    without endpoints drops the packet.
    """
    assert seen("pod/client", "n2:30080")[:2] == (0, "answered")
    assert seen("node/n1", "n2:30080")[:2] == (0, "answered")
    assert seen("pod/web", "n1:30080")[:2] == (1, "timed out")
    assert seen("world", "198.51.100.11:30080")[:2] == (1, "timed out")
    assert seen("world", "198.51.100.11:30081")[2].startswith(
        "no program listens on 30081/TCP of node n1"
    )


def test_a_load_balancer_that_is_pending(seen: Seen) -> None:
    """Without a load balancer, the Service of a dump is pending; one in a manifest gets an
    address.
    """
    written = CLUSTER.replace("type: NodePort, externalTrafficPolicy: Local", "type: LoadBalancer")
    assert seen("world", "http://web", text=written)[:2] == (0, "answered")
    exported = written.replace(
        "metadata: {name: web}, spec: {type", "metadata: {name: web, uid: 7f1c}, spec: {type"
    )
    code, sees, why = seen("world", "http://web", text=exported)
    assert (code, sees, "EXTERNAL-IP <pending>" in why) == (1, "no such name", True)


def test_each_connection_to_a_headless_service(tmp_path: Path) -> None:
    """DNS returns the addresses of all Pods, and each connection uses one of them."""
    second = CLUSTER.replace(
        "metadata: {name: web, labels: {app: web}}", "metadata: {name: web2, labels: {app: web}}"
    )
    path = tmp_path / "all.yaml"
    path.write_text(CLUSTER + "---" + second.split("---")[3], encoding="utf-8")
    call = [
        "kube",
        "route",
        str(path),
        "--from",
        "pod/client",
        "--to",
        "head:8080",
        "--json",
        "--count",
        "40",
    ]
    counts = json.loads(CliRunner().invoke(main, call).stdout)["counts"]
    assert sum(counts.values()) == 40
    assert set(counts) == {"10.244.2.2:8080", "10.244.2.3:8080"}
