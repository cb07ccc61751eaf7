"""Tests for `curl` in a Pod: it uses DNS and kube-proxy, and its error shows which of them
failed.
"""

from functools import cache

import pytest

from k8sedu.kube import simulate

SETS = """
{{apiVersion: v1, kind: Service, metadata: {{name: db, namespace: {0}}}, spec: {{
  clusterIP: None, selector: {{app: db}}, ports: [{{port: 80}}]}}}}
---
{{apiVersion: apps/v1, kind: StatefulSet, metadata: {{name: db, namespace: {0}}}, spec: {{
  serviceName: db, selector: {{matchLabels: {{app: db}}}},
  template: {{metadata: {{labels: {{app: db}}}}, spec: {{containers: [{{name: db, image: "{0}:1"}}]}}}}}}}}
---
"""
OTHERS = """
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 8080, targetPort: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: door}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: udp}, spec: {selector: {app: web}, ports: [{port: 80, protocol: UDP}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: empty}, spec: {clusterIP: None, selector: {app: none}, ports: [{port: 80}]}}
"""
ASKED = {
    "curl -s -m 2 http://web:8080/page": "web answers (web:1)",
    "wget -qO- --timeout=2 web.default.svc.cluster.local:8080": "web answers (web:1)",
    "curl db": "db-0 answers (default:1)",
    "curl db.shop": "db-0 answers (shop:1)",
    "curl db-0.db.shop": "db-0 answers (shop:1)",
    "curl web": "curl: (7) Failed to connect to web port 80 after 0 ms: Couldn't connect to server",
    "sh -c 'curl -s db > /tmp/page && cat /tmp/page'": "db-0 answers (default:1)",
    "curl 192.168.10.11:30080": "web answers (web:1)",
    "curl 192.168.10.12:30080": "web answers (web:1)",
    "curl udp": "curl: (7) Failed to connect to udp port 80",
    "sh -c 'nc -zu udp 80 && echo open'": "open",
    "curl empty": "curl: (6) Could not resolve host: empty",
    "wget nosuch": "wget: bad address 'nosuch'",
    "sh -c 'nslookup $(hostname -i) | grep -c door.default.svc.cluster.local'": "1",
    "curl -s": "curl: no URL specified",
}


@cache
def _answers() -> list[str]:
    """Return the output of all commands in one run."""
    lines = [
        "at 0s create namespace shop",
        *(f"at {15_000 + place}ms exec web -- {text}" for place, text in enumerate(ASKED)),
    ]
    manifests = {"all.yaml": "".join(map(SETS.format, ("default", "shop"))) + OTHERS}
    lines.insert(1, "at 1s apply -f all.yaml")
    trace = simulate(
        manifests,
        commands=lines,
        duration_s=16,
        nodes=2,
        etcd_members=0,
        requests_per_s=0,
        frames=False,
    )
    return ["\n".join(step.detail.lines) or step.detail.problem for step in trace.where("answer")][
        -len(ASKED) :
    ]


@pytest.mark.parametrize("command", ASKED)
def test_it_finds_what_the_cluster_knows(command: str) -> None:
    """A Service is found by all its names, and the Pods of a headless Service by theirs, each in
    its namespace.
    """
    assert _answers()[list(ASKED).index(command)].startswith(ASKED[command])
