"""Tests for the kubelet of one node in a simulated cluster."""

import pytest

from k8sedu import kube
from k8sedu.kube.sim.kubelet import Kubelet
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.trace import Frozen

WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
"""
PROBED = """
apiVersion: v1
kind: Pod
metadata: {{name: {image}}}
spec:
  containers:
  - name: web
    image: {image}
    readinessProbe: {{httpGet: {{path: {path}, port: 80}}, periodSeconds: 1, failureThreshold: 1}}
"""


def test_a_probe_gets_the_page_that_exists_now() -> None:
    """A page that was moved away fails the probe until it is back, and a new page ends a 404."""
    page, other = "/usr/local/apache2/htdocs/index.html", "/usr/share/nginx/html/healthz"
    files = {
        "httpd.yaml": PROBED.format(image="httpd", path="/index.html"),
        "nginx.yaml": PROBED.format(image="nginx", path="/healthz"),
    }
    settings = Settings(nodes=1, requests_per_s=0, system_objects=True)
    live, ready = LiveCluster(settings, seed=0, files=files), []
    for line in (
        "apply -f httpd.yaml -f nginx.yaml",
        f"exec httpd -- mv {page} /tmp/",
        f"exec nginx -- touch {other}",
        f"exec httpd -- mv /tmp/index.html {page.rpartition('/')[0]}",
    ):
        live.type(line)
        live.go_on(until_us=live.now_us + 5_000_000)
        printed = live.ask("get pods --no-headers")
        assert printed is not None
        ready.append([line.split()[1] for line in printed.lines])
    assert ready == [["1/1", "0/1"], ["0/1", "0/1"], ["0/1", "1/1"], ["1/1", "1/1"]]


def test_a_frame_shows_the_containers_that_run_now(monkeypatch: pytest.MonkeyPatch) -> None:
    """A frame always has the current containers of a node, even after Pods are created or deleted,
    or a power cut.
    """
    frame, shown = Kubelet.frame, set()

    def checked(kubelet: Kubelet) -> Frozen:
        found = frame(kubelet)
        assert found.runs == kubelet.runs
        shown.add(len(found.runs))
        return found

    monkeypatch.setattr(Kubelet, "frame", checked)
    kube.simulate(
        WEB,
        nodes=2,
        duration_s=40,
        commands=["at 10s scale deployment/web --replicas=1"],
        faults=["at 20s crash node-1", "at 20s crash node-2", "at 30s start node-1"],
    )
    assert shown >= {0, 1, 2}
