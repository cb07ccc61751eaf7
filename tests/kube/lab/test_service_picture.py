"""The picture of a Service in a cluster has the numbers of the run, and says why it fails."""

import re

import pytest
from support.picture_laws import broken, said
from support.run_laws import check_lines, check_pauses, slides_of

from k8sedu import kube
from k8sedu.kube.apiserver.object_history import SubjectError
from k8sedu.kube.lab.following import find_subject, routing_animation
from k8sedu.kube.lab.service_picture import draw_live_service
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.stage.scenes.scene import walk
from k8sedu.trace import Trace

MANIFEST = """
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app.kubernetes.io/name: checkout}}
  template:
    metadata: {labels: {app.kubernetes.io/name: checkout}}
    spec:
      containers:
      - name: app
        image: shop:1
        ports: [{name: http, containerPort: 9898}, {name: grpc, containerPort: 9999}]
        resources: {requests: {cpu: 100m}}
        readinessProbe: {httpGet: {port: http}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: checkout}
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: "checkout"}
  ports: [{name: web, port: 80, targetPort: http}, {name: rpc, port: 81, targetPort: grpc}]
"""
CASES = {
    "selector": ('"checkout"', "chekout", "", "name=chekout, but the Pods have .*name=checkout"),
    "namespace": ("{namespace: shop, ", "{", "", "namespace default, but the Pods are in shop"),
    "undeclared": ("Port: http", "Port: 8080", "", "sends to 8080, but .* declares 9898, 9999"),
    "closed": (
        "Port: http",
        "Port: 8080",
        "at 0s image shop:1 listens on 9898",
        "listens on 9898",
    ),
    "second port": ("Port: grpc", "Port: rpc", "", "named “rpc”; the Pods declare http, grpc"),
    "probe": ("periodSeconds: 1", "initialDelaySeconds: 99", "", "waiting for its readiness.*: 99"),
    "failing probe": ("{port: http}", "{port: htp}", "", "not pass its readiness probe"),
    "protocol": ("Port: http", "Port: http, protocol: UDP", "", "uses UDP, but .* http is TCP"),
    "pending": ("100m", "100", "", "Pending.*Insufficient cpu"),
    "down": ("ClusterIP", "LoadBalancer", "at 6s crash node-1", "node-1 is down, but still listed"),
    "headless": ("type: ClusterIP", "clusterIP: None", "", "no ClusterIP and no rule"),
    "local": (
        "type: ClusterIP",
        "internalTrafficPolicy: Local",
        "at 5s scale deployment/checkout -n shop --replicas=1",
        "internalTrafficPolicy is Local",
    ),
    "deleted": ("", "", "at 6s delete service checkout -n shop", "does not exist"),
}
"""Name → a text of the manifest, its replacement, a line of the script, and the ending."""


def simulate_case(name: str) -> Trace:
    """Run the manifest with one change."""
    old, new, line, _ = CASES[name]
    return kube.simulate(MANIFEST.replace(old, new), faults=line or (), duration_s=10)


@pytest.mark.parametrize("name", CASES)
def test_the_last_picture_names_the_cause(name: str) -> None:
    """Each form ends with the cause, and the addresses and counts are those of the run."""
    run = simulate_case(name)
    film = routing_animation(run)
    for frames in (film.frames, film.phone, film.lecture.frames):
        assert re.search(CASES[name][-1], frames[-1].scene.caption.en)
    assert broken(film, most=1, lines=2) == []
    check_lines(film, [(step.time_us, "") for step in run if step.kind in {"fault", "command"}])
    check_pauses(film)
    last = run[-1].frame
    service = last.services.get("shop/checkout")
    if service is None or name in {"second port", "protocol"}:  # the run lists all ports
        return
    texts = said(film.frames[-1])
    signs = {key.replace("/lost", "/sign") for key in texts if re.match("others/.*/lost", key)}
    shapes = walk(film.frames[-1].scene.shapes)
    assert not any(each.id in signs and each.fill == "green" for each in shapes)
    ready = {key.split("/")[1].split(":")[0] for key, text in texts.items() if text == "ready"}
    assert ready == {last.pods[key].ip for key in service.endpoints}

    def total(pattern: str) -> int:
        return sum(int(text.split()[0]) for key, text in texts.items() if re.match(pattern, key))

    assert total("pod/.*/(client|others|all)$") == service.answered
    assert total(".*/lost$") == service.lost


def test_options_choose_the_port_the_node_and_the_period() -> None:
    """A run without requests has no counts, and a period before a crash ends well."""
    run = kube.simulate(MANIFEST, faults="at 6s crash node-1", duration_s=7, requests_per_s=0)
    film = run.play("routing", only="deployment/checkout", port="rpc", node="node-3", end="5s").film
    texts = said(film.frames[-1])
    assert (texts["service/port"], texts["node/name"]) == ("81 → grpc, +1", "node-3")
    assert "client/sent" not in texts
    assert slides_of(film)[-1][0] == 5_000_000
    assert film.frames[-1].scene.title.en == "One stable address leads to 3 ready Pods"
    with pytest.raises(SubjectError, match="no port 82, expected one of 80, 81"):
        run.play("routing", port=82)
    with pytest.raises(SubjectError, match="did you mean 'web'"):
        run.play("routing", port="webb")


@pytest.mark.parametrize(
    ("selector", "delay", "ending"),
    [("chekout", 99, "matches no Pod"), ("pay", 0, "wrong selector.* selects pay.*but not ch")],
)
def test_a_healthy_neighbor_is_not_blamed(selector: str, delay: int, ending: str) -> None:
    """It may still wait for its first probe, or be selected by mistake."""
    pay = MANIFEST.partition("---")[2].replace("checkout", "pay")
    pay = pay.replace("periodSeconds", f"initialDelaySeconds: {delay}, periodSeconds")
    run = kube.simulate(MANIFEST.replace('"checkout"', selector) + "---" + pay, duration_s=5)
    assert find_subject(run, None).in_etcd.latest.name.startswith("checkout")
    assert re.search(ending, routing_animation(run).frames[-1].scene.caption.en)


def test_a_switch_to_other_pods_is_no_fault() -> None:
    """The ending still says that the followed Pod is left out."""
    green = MANIFEST.split("---")[1].replace("checkout", "green")
    run = kube.simulate(MANIFEST.replace('"checkout"', "green") + "---" + green, duration_s=5)
    scene = routing_animation(run, only="deployment/checkout").frames[-1].scene
    assert "3 ready Pods" in scene.title.en
    assert "does not select checkout" in scene.caption.en


def test_follow_ends_with_the_broken_service() -> None:
    """Of two Services, the default is the one with a wrong port, although it loses no request."""
    second = MANIFEST.rpartition("---")[2].replace("name: checkout}", "name: pay}")
    run = kube.simulate(f"{MANIFEST}---{second.replace('Port: http', 'Port: 80')}", duration_s=5)
    assert "wrong targetPort" in run.follow().film.frames[-1].scene.caption.en


def test_drawing_a_live_cluster_does_not_change_it() -> None:
    """The picture names the cause, and the run continues as it would have without it."""
    clusters = [LiveCluster(Settings(), seed=0, files={"shop.yaml": MANIFEST}) for _ in range(2)]
    for live in clusters:
        live.go_on(["at 0s apply shop.yaml", "at 5s crash node-2"], until_us=6_000_000)
    assert "node-2 is down" in draw_live_service(clusters[0].cluster, "shop/checkout").title.en
    for live in clusters:
        live.go_on(until_us=8_000_000)
    assert list(clusters[0].finish()) == list(clusters[1].finish())
