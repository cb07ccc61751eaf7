"""A repaired Service must reach the right Pods, and no others, on a port that they listen on."""

import pytest

from k8sedu.homework.judges.services.repairs import answers, selects_only

POD = """\
apiVersion: v1
kind: Pod
metadata: {name: NAME, labels: {LABELS, team: shop}}
spec: {containers: [{name: main, image: nginx, ports: [{name: http, containerPort: 8080}]}]}
"""
LABELS = {"old": "app: web", "new": "app: web, track: canary", "db": "app: db"}
PODS = "---\n".join(POD.replace("NAME", name).replace("LABELS", LABELS[name]) for name in LABELS)
SERVICE = """\
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {clusterIP: 10.96.0.7, selector: {app: web}, ports: [{port: 80, targetPort: http}]}
"""
BROKEN = SERVICE.replace("app: web", "app: wbe")
GOAL = {"all_of": ["web", "web/canary"], "none_of": ["db"]}


@pytest.mark.parametrize(
    ("selector", "fault"),
    [("app: web", ""), ("track: canary", "never reaches old"), ("team: shop", "reaches db, too")],
)
def test_the_selector_must_match_exactly_the_wanted_pods(selector, fault):
    """With `ignores_port`, a wrong port does not change this verdict."""
    answer = SERVICE.replace("app: web", selector)
    assert answers(BROKEN, PODS, **GOAL).fault(answer) == fault
    lenient = answers(BROKEN, PODS, **GOAL, ignores_port=True)
    assert lenient.fault(answer.replace("http", "https")) == fault


def test_every_connection_needs_a_response():
    """There is none from a closed port, or without endpoints."""
    closed = answers(BROKEN, PODS).fault(SERVICE.replace("http", "80"))
    assert closed == "sends packets to new:80, old:80, where no program listens"
    judge = answers(BROKEN, PODS, modes=["ipvs"], ignores_port=True)
    fault = judge.fault(SERVICE.replace("app: web", "app: none"))
    assert fault.startswith("gets no response in mode ipvs")


def test_the_port_of_the_clients_must_stay():
    """Only the target port may change."""
    assert selects_only(SERVICE).fault(SERVICE.replace("http", "8080")) == ""
    assert selects_only(SERVICE).fault(SERVICE.replace("80", "8080")).startswith("changes")
