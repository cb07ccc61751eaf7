"""Tests for objects as users write them: dicts, Nodes without labels, and finished Pods."""

from datetime import UTC, datetime
from typing import Any

import numpy as np
import pytest

from k8sedu import borg, kube, scheduler
from k8sedu.errors import K8sEduError
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim.inputs import document_of


def write_node(name: str) -> dict[str, Any]:
    """Return a Node without labels, with the values that NumPy and PyYAML put into dicts."""
    metadata = {"name": name, "creationTimestamp": datetime(2026, 1, 1, tzinfo=UTC)}
    status = {"allocatable": {"cpu": np.int64(4), "memory": "8Gi", "pods": 9}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status}


@pytest.mark.parametrize(("model", "kind"), [(scheduler, "place"), (kube, "bind")])
def test_anti_affinity_works_on_nodes_without_labels(model: Any, kind: str) -> None:
    """The kubelet adds the hostname label, so two nodes take only two of three Pods."""
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"a": "b"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    pods = [document_of(pod(name, labels={"a": "b"}, affinity=affinity)) for name in "xyz"]
    run = model.simulate(objects=[write_node("a"), write_node("b"), pods], duration="3s")
    assert len(run.where(kind)) == 2


@pytest.mark.parametrize(("phase", "fits"), [("Succeeded", 1), ("Failed", 1), ("Running", 0)])
def test_a_finished_pod_holds_no_resources(phase: str, fits: int) -> None:
    """A new Pod gets the room of one that has ended."""
    old = document_of(pod("old", cpu="3", node="a")) | {"status": {"phase": phase}}
    run = scheduler.simulate(objects=[node("a"), old, pod("new", cpu="3")], duration="1s")
    assert len(run.where("assume")) == fits


@pytest.mark.parametrize(("model", "kind"), [(scheduler, "place"), (borg, "place"), (kube, "bind")])
def test_one_dict_is_a_manifest(model: Any, kind: str) -> None:
    """A dict needs no list around it."""
    run = model.simulate(objects=document_of(pod("web", cpu="1")), nodes=2, duration="3s")
    assert len(run.where(kind)) == 1


@pytest.mark.parametrize("document", [{"metadata": {}}, {"kind": {1, 2}}, {(1, 2): 3}])
def test_a_dict_that_is_not_a_manifest(document: Any) -> None:
    """The user gets an error in one sentence."""
    with pytest.raises(K8sEduError):
        scheduler.simulate(objects=[document])
