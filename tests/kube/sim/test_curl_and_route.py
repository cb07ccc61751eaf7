"""Tests that a running cluster and `kube route` agree about NetworkPolicies and DNS.

Hosts outside the cluster are only modeled, so no test opens a connection.
"""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.images.inside import Output
from k8sedu.kube.lab.system_programs import install
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

APP = """
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec: {nodeName: node-1, containers: [{name: web, image: nginx, ports: [{containerPort: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}
---
apiVersion: v1
kind: Service
metadata: {name: away}
spec: {type: ExternalName, externalName: www.example.com}
---
apiVersion: v1
kind: Pod
metadata: {name: client, labels: {app: client}}
spec:
  nodeName: node-2
  hostAliases: [{ip: 203.0.113.5, hostnames: [partner]}]
  containers: [{name: c, image: busybox, command: [sleep, 1d]}]
---
apiVersion: v1
kind: Pod
metadata: {name: loner, labels: {app: client}}
spec: {dnsPolicy: Default, containers: [{name: c, image: busybox, command: [sleep, 1d]}]}
"""
DNS = "{ports: [{port: 53, protocol: UDP}]}"
WEB = "{to: [{podSelector: {matchLabels: {app: web}}}]}"
TARGETS = ("web", "www.example.com", "203.0.113.5", "away")
OPEN, SILENT, NO_NAME = "open", "timed out", "no such name"


def system(label: str) -> str:
    """Return a rule that selects kube-system by a label."""
    return f"{{to: [{{namespaceSelector: {{matchLabels: {{{label}: kube-system}}}}}}]}}"


def block(cidr: str, excepted: str = "", port: int = 80) -> str:
    """Return a rule for a TCP port of a network."""
    return (
        f"{{to: [{{ipBlock: {{cidr: {cidr}, except: [{excepted}]}}}}], ports: [{{port: {port}}}]}}"
    )


def egress(*rules: str) -> str:
    """Return a policy for the clients."""
    return (
        "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: guard}, spec:"
        " {podSelector: {matchLabels: {app: client}}, policyTypes: [Egress], egress:"
        f" [{', '.join(rules)}]}}}}"
    )


@pytest.fixture(scope="module", params=[True, False], ids=["CoreDNS", "small"])
def served(request: pytest.FixtureRequest) -> Iterator[ServedCluster]:
    """Return a cluster with the application, with or without Pods of CoreDNS."""
    settings = Settings(nodes=2, requests_per_s=0, system_objects=request.param)
    with ServedCluster(settings, token="", speed=20) as cluster:
        if request.param:
            install(cluster, metrics=False)
        cluster.live.files["app.yaml"] = APP
        cluster.do("apply -f app.yaml")
        ends_s = time.monotonic() + 300
        while not is_up(cluster) and time.monotonic() < ends_s:
            time.sleep(0.05)
        yield cluster


def is_up(served: ServedCluster) -> bool:
    """Return whether all Pods are ready and the Service responds."""
    with served.changed:
        served.catch_up()
        pods = served.live.cluster.connect("curl").list(Pod).items
        is_running = all(pod.status.phase == "Running" for pod in pods)
        return is_running and run(served, "client", "curl web").code == 0


def run(served: ServedCluster, pod: str, command: str) -> Output:
    """Return what a network tool prints in a Pod."""
    with served.changed:
        cluster = served.live.cluster
        source = cluster.connect("curl").get(Pod, pod, namespace="default")
        return cluster.curl.fetch(source, command.split())


def apply(served: ServedCluster, policy: str) -> None:
    """Create or replace the policy."""
    served.live.files["policy.yaml"] = policy
    served.do("apply -f policy.yaml")


def in_cluster(served: ServedCluster, pod: str, target: str) -> str:
    """Return how a request from a running Pod ends."""
    return {0: OPEN, 6: NO_NAME, 28: SILENT}[run(served, pod, f"curl -s {target}").code]


def by_route(path: Path, pod: str, target: str) -> str:
    """Return how a request ends according to `kube route`, which does not claim that a host outside
    the cluster responds.
    """
    words = ["kube", "route", str(path), "--from", f"pod/{pod}", "--to", f"http://{target}"]
    seen = json.loads(CliRunner().invoke(main, [*words, "--json"]).stdout)
    is_open = seen["client_sees"] in {"answered", "alias", "not known"}
    return OPEN if is_open else str(seen["client_sees"])


@pytest.mark.parametrize(
    ("pod", "rules", "expected"),
    [
        ("client", ["{}"], (OPEN, OPEN, OPEN)),
        ("client", [], (NO_NAME, NO_NAME, SILENT)),
        ("client", [DNS], (SILENT, SILENT, SILENT)),
        ("client", [WEB, "{ports: [{port: 53}]}"], (NO_NAME, NO_NAME, SILENT)),
        ("client", [WEB, system("name")], (NO_NAME, NO_NAME, SILENT)),
        ("client", [WEB, system("kubernetes.io/metadata.name")], (OPEN, SILENT, SILENT)),
        ("client", ["{to: [{ipBlock: {cidr: 10.96.0.10/32}}]}"], (NO_NAME, NO_NAME, SILENT)),
        ("client", ["{to: [{ipBlock: {cidr: 10.244.0.0/16}}]}"], (OPEN, SILENT, SILENT)),
        ("client", [DNS, block("0.0.0.0/0", "10.0.0.0/8")], (SILENT, OPEN, OPEN)),
        ("client", [DNS, block("0.0.0.0/0", "203.0.113.0/24")], (OPEN, OPEN, SILENT)),
        ("client", [DNS, block("0.0.0.0/0", port=443)], (SILENT, SILENT, SILENT)),
        ("loner", ["{}"], (NO_NAME, OPEN, OPEN)),
        ("loner", [system("kubernetes.io/metadata.name")], (NO_NAME, NO_NAME, SILENT)),
    ],
)
def test_both_agree(
    served: ServedCluster, tmp_path: Path, pod: str, rules: list[str], expected: tuple[str, ...]
) -> None:
    """A Service, a name on the internet, an outside address and an alias have the same results."""
    apply(served, egress(*rules))
    path = tmp_path / "all.yaml"
    path.write_text(f"{APP}---\n{egress(*rules)}", encoding="utf-8")
    wanted = [*expected, expected[1] if pod == "client" else NO_NAME]
    assert [in_cluster(served, pod, target) for target in TARGETS] == wanted
    assert [by_route(path, pod, target) for target in TARGETS] == wanted


@pytest.mark.parametrize(
    ("peer", "expected"),
    [
        ("{podSelector: {}}", [OPEN, SILENT, SILENT]),
        ("{ipBlock: {cidr: 192.168.10.12/32}}", [SILENT, OPEN, OPEN]),
    ],
)
def test_a_node_port_hides_the_client(
    served: ServedCluster, tmp_path: Path, peer: str, expected: list[str]
) -> None:
    """For both, an ingress policy sees the client's node instead of the client."""
    policy = (
        "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: guard}, spec:"
        " {podSelector: {matchLabels: {app: web}}, policyTypes: [Ingress], ingress:"
        f" [{{from: [{peer}]}}]}}}}"
    )
    apply(served, policy)
    path = tmp_path / "all.yaml"
    path.write_text(f"{APP}---\n{policy}", encoding="utf-8")
    targets = ("web", "192.168.10.11:30080", "192.168.10.12:30080")
    assert [in_cluster(served, "client", target) for target in targets] == expected
    assert [by_route(path, "client", target) for target in targets] == expected


def test_a_host_alias_needs_no_dns(served: ServedCluster, tmp_path: Path) -> None:
    """Both look in `/etc/hosts` first. A small cluster knows only DNS."""
    policy = egress(block("203.0.113.0/24"))
    apply(served, policy)
    path = tmp_path / "all.yaml"
    path.write_text(f"{APP}---\n{policy}", encoding="utf-8")
    assert by_route(path, "client", "partner") == OPEN
    is_served = served.live.cluster.settings.system_objects
    assert in_cluster(served, "client", "partner") == (OPEN if is_served else NO_NAME)


def test_an_assumed_address_is_announced(served: ServedCluster, tmp_path: Path) -> None:
    """If an ipBlock names public addresses, neither claims to know the result for a name."""
    policy = egress(DNS, block("93.184.0.0/16"))
    apply(served, policy)
    for command in ("curl example.com", "nc -z example.com 80", "nslookup example.com"):
        assert "its address is assumed to be 198.51.100.7" in run(served, "client", command).error
    assert "assumed" not in run(served, "client", "curl example.com:81").error
    path = tmp_path / "all.yaml"
    path.write_text(f"{APP}---\n{policy}", encoding="utf-8")
    words = ["kube", "route", str(path), "--from", "pod/client", "--to", "http://example.com"]
    assert "pass the address instead" in CliRunner().invoke(main, words).output


def test_the_api_server_needs_an_egress_rule(served: ServedCluster) -> None:
    """The rule must name the port behind the Service `kubernetes`."""
    for port, code in ((443, 1), (6443, 0)):
        apply(served, egress(block("192.168.10.10/32", port=port)))
        assert run(served, "client", "nc -z 10.96.0.1 443").code == code


def test_a_mistyped_name_does_not_exist(served: ServedCluster) -> None:
    """Neither a wrong zone nor a malformed address counts as a host outside the cluster."""
    apply(served, egress("{}"))
    for host in ("web.default.svc.local", "web.default.svc.cluster", "999.1.1.1"):
        assert run(served, "client", f"curl {host}").code != 0


@pytest.mark.parametrize(
    ("name", "searches", "expected"),
    [
        ("bare", "", [NO_NAME, NO_NAME, OPEN]),
        ("wide", "svc.cluster.local", [NO_NAME, OPEN, OPEN]),
        ("near", "default.svc.cluster.local", [OPEN, NO_NAME, OPEN]),
    ],
)
def test_a_pod_without_a_dns_policy_has_only_its_own_search_domains(
    served: ServedCluster, tmp_path: Path, name: str, searches: str, expected: list[str]
) -> None:
    """With `dnsPolicy: None`, the domains of its namespace are not tried."""
    pod = (
        f"{{apiVersion: v1, kind: Pod, metadata: {{name: {name}}}, spec: {{dnsPolicy: None,"
        f" dnsConfig: {{nameservers: [10.96.0.10], searches: [{searches}]}},"
        " containers: [{name: c, image: busybox, command: [sleep, 1d]}]}}"
    )
    apply(served, f"{pod}\n---\n{egress('{}')}")
    served.do("delete networkpolicy guard")
    served.skip(15)
    path = tmp_path / "all.yaml"
    path.write_text(f"{APP}---\n{pod}", encoding="utf-8")
    targets = ("web", "web.default", "web.default.svc.cluster.local")
    assert [in_cluster(served, name, target) for target in targets] == expected
    assert [by_route(path, name, target) for target in targets] == expected


def test_curl_writes_out_000_without_a_response(served: ServedCluster) -> None:
    """Scripts compare the status even if the request fails."""
    apply(served, egress(DNS))
    form = "-s -m 2 -o /dev/null -w %{http_code}/%{time_total}"
    assert run(served, "client", f"curl {form} nowhere")[:3] == ("000/0.002", "", 6)
    assert run(served, "client", f"curl {form} web")[:3] == ("000/2.002", "", 28)
