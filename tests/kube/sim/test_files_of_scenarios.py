"""A scenario starts with the manifests that it names, as `objects=` does in Python."""

import pytest

from k8sedu import kube, service

LAB = """
apiVersion: v1
kind: Node
metadata: {name: alpha}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
"""
SERVICE = """
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: web}, ports: [{port: 80}]}
"""


def write_scenario(folder, text):
    (folder / "lab.yaml").write_text(LAB)
    (folder / "svc.yaml").write_text(SERVICE)
    path = folder / "a.scenario"
    path.write_text(text)
    return path


@pytest.mark.parametrize("setting", ["objects", "manifests"])
def test_a_cluster_starts_with_its_nodes_and_applies_a_file_later(tmp_path, setting):
    """The Pods run on the user's Node, and the later file takes effect at its time."""
    text = f"system kube\n{setting} lab.yaml\nduration 8s\nat 6s apply -f svc.yaml"
    run = kube.run_scenario(write_scenario(tmp_path, text))
    pods = run[-1].frame.pods.values()
    assert [(pod.node, pod.phase) for pod in pods] == [("alpha", "Running")] * 2
    has_service = {step.time_ms >= 6_000 for step in run if "shop" in str(step.frame.services)}
    assert has_service == {True}


@pytest.mark.parametrize("names", ["lab.yaml svc.yaml", "lab.yaml, svc.yaml"])
def test_a_service_has_the_run_of_the_same_objects_in_python(tmp_path, names):
    """Names are separated by spaces or by commas."""
    text = f"system service\nobjects {names}\nseed 3\nduration 2s\nat 1s scale 3"
    run = service.run_scenario(write_scenario(tmp_path, text))
    expected = service.simulate("at 1s scale 3", objects=[LAB, SERVICE], seed=3, duration="2s")
    assert run.digest() == expected.digest()
