import json
from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main

WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: c, image: nginx, ports: [{containerPort: 80}]}]}
---
{kind: Pod, apiVersion: v1, metadata: {name: client, labels: {app: client}}, spec: {containers: [{name: c, image: busybox}]}}
"""


def service(name: str = "web", ports: str = "{port: 80}", **spec: str) -> str:
    """Return a Service for the Deployment `web` as a document."""
    found = {"selector": "{app: web}", "ports": f"[{ports}]"} | spec
    inside = ", ".join(f"{key}: {value}" for key, value in found.items())
    return (
        f"---\n{{kind: Service, apiVersion: v1, metadata: {{name: {name}}}, spec: {{{inside}}}}}\n"
    )


def policy(spec: str, name: str = "guard") -> str:
    """Return a NetworkPolicy as a document."""
    return (
        f"---\n{{kind: NetworkPolicy, apiVersion: networking.k8s.io/v1, metadata: {{name: {name}}},"
        f" spec: {spec}}}\n"
    )


Seen = Callable[..., tuple[int, str, str]]


@pytest.fixture
def seen(tmp_path: Path) -> Seen:
    """Return a function that sends a request and returns the exit code, what the client sees, and
    the reason.
    """

    def call(
        text: str, target: str = "http://web:80", *more: str, source: str = "pod/client"
    ) -> tuple[int, str, str]:
        path = tmp_path / "all.yaml"
        path.write_text(WEB + text, encoding="utf-8")
        result = CliRunner().invoke(
            main, ["kube", "route", str(path), "--from", source, "--to", target, "--json", *more]
        )
        assert result.stdout, result.stderr
        found = json.loads(result.stdout)
        assert (found["client_sees"] == "answered") == (found.get("answer") is not None)
        return result.exit_code, found["client_sees"], found["reason"]["en"]

    return call


@pytest.mark.parametrize("mode", ["iptables", "ipvs", "nftables", "userspace"])
def test_a_wrong_port(seen: Seen, mode: str) -> None:
    """A Service listens on its own port, not on that of its Pods, which never responds in any
    mode.
    """
    code, sees, why = seen(
        service(ports="{port: 8080, targetPort: 80}"), "http://web:80", "--mode", mode
    )
    assert (code, sees) == (1, "timed out" if mode in {"iptables", "userspace"} else "refused")
    if mode == "iptables":
        assert why.startswith(
            "default/web listens on 8080/TCP, not on 80/TCP; 80 is the port of its Pods"
        )
    assert seen(service(ports="{port: 8080, targetPort: 80}"), "http://web:8080", "--mode", mode)[
        :2
    ] == (0, "answered")


def test_another_protocol(seen: Seen) -> None:
    """A port is open for one protocol: a UDP request gets no response from a TCP Service, or from a
    Pod that declares TCP.
    """
    code, sees, why = seen(service(), "udp://web:80")
    assert (code, sees, "listens on 80/TCP, not on 80/UDP" in why) == (1, "timed out", True)
    code, sees, why = seen(service(ports="{port: 80, protocol: UDP}"), "udp://web:80")
    assert (
        code,
        sees,
        "no program listens on 80/UDP there: its containers declare none for UDP" in why,
    ) == (
        1,
        "refused",
        True,
    )


@pytest.mark.parametrize("target", ["http://web:80", "http://10.96.0.7:80", "http://10.244.1.2:80"])
def test_from_outside(seen: Seen, target: str) -> None:
    """From outside, the name of a Service cannot be resolved, and there is no route to a cluster IP
    or a Pod.
    """
    code, sees, why = seen(service(clusterIP="10.96.0.7"), target, source="world")
    assert (code, sees) == (1, "no such name" if "web" in target else "timed out")
    assert "outside the cluster" in why


def test_a_load_balancer_that_proxies(seen: Seen) -> None:
    """With `ipMode: Proxy`, packets go to the load balancer; with `VIP`, the node's rules handle
    them, even from inside.
    """
    text = (
        service(type="LoadBalancer")[:-2]
        + ", status: {loadBalancer: {ingress: [{ip: 198.51.100.7, ipMode: %s}]}}}\n"
    )
    assert seen(text % "VIP", "198.51.100.7:80")[:2] == (0, "answered")
    code, sees, why = seen(text % "Proxy", "198.51.100.7:80")
    assert (code, sees, "is the load balancer of default/web" in why) == (1, "not known", True)
    assert seen(text % "VIP", "198.51.100.7:81")[2].endswith(
        "not on 81/TCP: no rule matches the packet"
    )


def test_outside_there_is_no_namespace(seen: Seen) -> None:
    """From outside, a name refers to the only Service with it, in any namespace."""
    elsewhere = service("shop").replace("name: shop", "name: shop, namespace: ops")
    assert "ops/shop is of type ClusterIP" in seen(elsewhere, "http://shop", source="world")[2]


def test_doors_to_the_outside(seen: Seen) -> None:
    """For a request from outside, the message names the node port of a Service; one with a load
    balancer is accessible through it.
    """
    open_port = "{port: 80, nodePort: 30080}"
    why = seen(service(ports=open_port, type="NodePort"), source="world")[2]
    assert why.endswith("outside the cluster, use port 30080 of any node, such as node-1:30080")
    assert seen(service(ports=open_port, type="NodePort"), "node-1:30080", source="world")[:2] == (
        0,
        "answered",
    )
    assert seen(service(ports=open_port, type="LoadBalancer"), source="world")[:2] == (
        0,
        "answered",
    )


def test_a_wrong_target_port(seen: Seen) -> None:
    """If no container declares the target port, the connection is refused, and the message lists
    the declared ports.
    """
    code, sees, why = seen(service(ports="{port: 80, targetPort: 8080}"))
    assert (code, sees) == (1, "refused")
    assert why.startswith("the packet reaches Pod default/web-")
    assert "but no program listens on 8080/TCP there: its containers declare 80," in why


def test_undeclared_ports(seen: Seen) -> None:
    """If containers declare no ports, the connection succeeds, with a note about this
    assumption.
    """
    quiet = (
        "---\n{kind: Pod, apiVersion: v1, metadata: {name: q, labels: {app: q}}, spec: {containers:"
        " [{name: c}]}}\n"
    )
    code, sees, why = seen(
        quiet + service(selector="{app: q}", ports="{port: 80, targetPort: 8080}")
    )
    assert (code, sees) == (0, "answered")
    assert why.endswith("provided that a program listens on 8080: its containers declare no ports")


@pytest.mark.parametrize(
    ("spec", "told"),
    [
        ({"selector": "{app: nobody}"}, "no Pod in namespace default has the labels app=nobody"),
        ({"ports": "{port: 80, targetPort: http}"}, "its Pods have no port named http"),
        (
            {"selector": "{}"},
            "it has no selector, and there are no Endpoints or EndpointSlices for it",
        ),
    ],
)
def test_no_endpoints(seen: Seen, spec: dict[str, str], told: str) -> None:
    """A request to a Service without endpoints is rejected, and the message says why there are
    none.
    """
    code, sees, why = seen(service(**spec))
    assert (code, sees) == (1, "refused")
    assert why.startswith("default/web has no endpoints")
    assert told in why


def test_no_such_name(seen: Seen) -> None:
    """If the name does not exist, no packet is sent."""
    code, sees, why = seen(service(), "http://wbe:80")
    assert (code, sees) == (1, "no such name")
    assert (
        "the cluster's DNS has no record for 'wbe' (looked up from namespace default), expected one"
        " of web.default" in why
    )


@pytest.mark.parametrize(
    ("target", "code", "sees", "told"),
    [
        ("10.96.9.9:80", 1, "timed out", "is in the cluster IP range, but no Service has it"),
        (
            "10.244.1.99:80",
            1,
            "timed out",
            "is in the Pod address range, but no running Pod has it",
        ),
        ("node-1:30081", 1, "refused", "no program listens on 30081/TCP of node node-1"),
        ("node-1:10250", 1, "not known", "kubelet may listen there"),
        ("198.51.100.7:443", 1, "not known", "the manifests do not describe its destination"),
        ("10.244.2.2:80", 0, "answered", "and Pod default/web-1 answers"),
    ],
)
def test_addresses_without_a_service(
    seen: Seen, target: str, code: int, sees: str, told: str
) -> None:
    """If an address belongs to no Service, the result is its owner's response, no response, or that
    the manifests do not contain it.
    """
    found = seen(service(), target)
    assert (*found[:2], told in found[2]) == (code, sees, True), found


def test_ports_of_a_node(seen: Seen) -> None:
    """A Pod with the host network or a host port responds at the node's address."""
    ports = "containers: [{name: c, ports: [{containerPort: 9000, hostPort: %d}]}]"
    pods = "".join(
        f"---\n{{kind: Pod, apiVersion: v1, metadata: {{name: {name}}}, spec: {{nodeName: node-1,"
        f" {more}}}}}\n"
        for name, more in (("host", "hostNetwork: true, " + ports % 9000), ("door", ports % 9001))
    )
    assert (
        "Pod default/host listens on port 9000 of node node-1"
        in seen(service() + pods, "node-1:9000")[2]
    )
    assert (
        "Pod default/door listens on port 9001 of node node-1"
        in seen(service() + pods, "node-1:9001")[2]
    )


# -- NetworkPolicy ---------------------------------------------------------------------------------


def test_a_default_deny(seen: Seen) -> None:
    """If a policy allows no client, the request times out with a network plugin that supports
    policies, and succeeds without one.
    """
    deny = service() + policy("{podSelector: {}, policyTypes: [Ingress]}")
    code, sees, why = seen(deny)
    assert (code, sees) == (1, "timed out")
    assert why.startswith("NetworkPolicy default/guard allows no client to reach pod default/web-")
    code, sees, why = seen(deny, "http://web:80", "--network-policy", "ignored")
    assert (
        code,
        sees,
        "default/guard denies it, but the network plugin is assumed not to" in why,
    ) == (
        0,
        "answered",
        True,
    )


def test_who_may_come_in(seen: Seen) -> None:
    """The client's labels and the Pod's port are compared, not the Service's port."""
    for labels, port, sees in (
        ("client", 80, "answered"),
        ("other", 80, "timed out"),
        ("client", 8080, "timed out"),
    ):
        rule = (
            f"{{from: [{{podSelector: {{matchLabels: {{app: {labels}}}}}}}], ports: [{{port:"
            f" {port}}}]}}"
        )
        guarded = policy(f"{{podSelector: {{matchLabels: {{app: web}}}}, ingress: [{rule}]}}")
        assert (
            seen(service(ports="{port: 8080, targetPort: 80}") + guarded, "http://web:8080")[1]
            == sees
        ), (labels, port)


def test_a_client_that_may_ask_nobody(seen: Seen) -> None:
    """If egress is denied, the name cannot be resolved, because the DNS server is not accessible
    either; with an address, the packet is dropped.
    """
    closed = service(clusterIP="10.96.0.7") + policy(
        "{podSelector: {matchLabels: {app: client}}, policyTypes: [Egress]}"
    )
    code, sees, why = seen(closed)
    assert (code, sees, "not even the DNS server on port 53" in why) == (1, "no such name", True)
    code, sees, why = seen(closed, "http://10.96.0.7:80")
    assert (code, sees, "does not allow pod default/client to reach anything" in why) == (
        1,
        "timed out",
        True,
    )


def test_egress_that_names_the_dns(seen: Seen) -> None:
    """A rule must match the DNS server by labels that it has; the next rules decide about the
    request itself.
    """
    server = (
        "{to: [{namespaceSelector: {matchLabels: {name: kube-system}}}], ports: [{port: 53,"
        " protocol: UDP}]}"
    )
    labeled = (
        "---\n{kind: Namespace, apiVersion: v1, metadata: {name: kube-system, labels: {name:"
        " kube-system}}}\n"
    )
    for label, sees in (("web", "answered"), ("db", "timed out")):
        rules = f"[{server}, {{to: [{{podSelector: {{matchLabels: {{app: {label}}}}}}}]}}]"
        guarded = policy(
            f"{{podSelector: {{matchLabels: {{app: client}}}}, egress: {rules}, policyTypes:"
            " [Egress]}"
        )
        assert seen(service() + guarded + labeled)[1] == sees
        _, without_label, reason = seen(service() + guarded)
        assert without_label == "no such name"
        assert "the only label of that namespace is kubernetes.io/metadata.name" in reason


# -- exports ---------------------------------------------------------------------------------------


def test_a_finished_pod(seen: Seen) -> None:
    """A Pod that has ended has no address, so the Pod that uses it now responds."""
    spec = "spec: {nodeName: n1, containers: [{name: c}]}"
    found = "".join(
        f"---\n{{kind: Pod, apiVersion: v1, metadata: {{name: {name}}}, {spec}, status: {{phase:"
        f" {phase}, podIP: 10.8.0.7}}}}\n"
        for name, phase in (("job", "Succeeded"), ("live", "Running"))
    )
    assert "and Pod default/live answers" in seen(found, "10.8.0.7:80", source="10.8.0.9")[2]
