"""Measure reading a cluster's dumps, compared with parsers that do not interpret the text:
`yaml.CSafeLoader` and `json.loads`.

The nodes look like those of managed clusters: they have labels and annotations of several owners,
conditions, managed fields, and many common images. Garbage collection is disabled for both sides,
because it would dominate the result.
"""

import json
import tracemalloc
from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

import pytest
import yaml
from timing.clocks import cpu_s, in_units
from timing.goals import Expect

from k8sedu.kube.api import manifest
from k8sedu.kube.scheduler.config.configuration import load as configured
from k8sedu.kube.scheduler.dry_run.plan import Plan

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(600),
    pytest.mark.usefixtures("collector_asleep"),
]

FEW, MANY = 100, 1_000
DEPLOYMENTS = 1_000
ZONE = "topology.kubernetes.io/zone"
CONDITIONS = ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready")


IN_SMALL: dict[str, Any] = {"FEW": 1, "MANY": 3, "DEPLOYMENTS": 3}


def owned(names: list[str], manager: str, at: str) -> dict[str, Any]:
    """Return the managed fields of one owner."""
    fields = {"f:metadata": {"f:labels": {".": {}, **{f"f:{name}": {} for name in names}}}}
    return {
        "apiVersion": "v1",
        "fieldsType": "FieldsV1",
        "fieldsV1": fields,
        "manager": manager,
        "operation": "Update",
        "time": at,
    }


def node(rng: Random, number: int) -> dict[str, Any]:
    """Return a node as printed by `kubectl get -o yaml --show-managed-fields`."""
    name, zone, at = (
        f"node-{number:05}.internal",
        f"region-1{'abc'[number % 3]}",
        f"2026-01-31T12:{number % 60:02}:{number * 7 % 60:02}Z",
    )
    labels = {
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "linux",
        ZONE: zone,
        "pool": f"p{number % 7}",
    }
    heard = {"lastHeartbeatTime": at, "lastTransitionTime": "2026-01-01T08:00:00Z"}
    conditions = [
        {
            **heard,
            "type": each,
            "status": str(each == "Ready"),
            "reason": f"Kubelet{each}",
            "message": f"kubelet reports {each}",
        }
        for each in CONDITIONS
    ]
    images = [
        {
            "names": [
                f"registry.example.com/app-{image}@sha256:{image:064x}",
                f"registry.example.com/app-{image}:v1",
            ],
            "sizeBytes": 1_000_000 * (image + 1),
        }
        for image in rng.sample(range(200), 20)
    ]
    amounts = {
        "cpu": "32",
        "memory": "130045312Ki",
        "pods": "110",
        "ephemeral-storage": "104845292Ki",
    }
    metadata = {
        "name": name,
        "uid": f"{rng.getrandbits(128):032x}",
        "resourceVersion": str(number),
        "creationTimestamp": "2026-01-01T08:00:00Z",
        "labels": labels,
        "annotations": {
            "csi.volume.kubernetes.io/nodeid": json.dumps({"csi.example.com": "x" * 300})
        },
        "managedFields": [
            owned([*labels], manager, at) for manager in ("kubelet", "kube-controller-manager")
        ],
    }
    status = {
        "allocatable": amounts,
        "capacity": amounts,
        "conditions": conditions,
        "images": images,
    }
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": metadata,
        "spec": {"podCIDR": f"10.{number >> 8}.{number & 255}.0/24"},
        "status": status,
    }


def dump(nodes: int) -> dict[str, Any]:
    """Return the output of `kubectl get nodes`."""
    rng = Random(1)
    items = [node(rng, number) for number in range(nodes)]
    return {"apiVersion": "v1", "items": items, "kind": "List", "metadata": {"resourceVersion": ""}}


def as_yaml(documents: list[Any]) -> str:
    """Return the documents as YAML without anchors."""
    dumper: Any = type("Dumper", (yaml.CSafeDumper,), {"ignore_aliases": lambda *_: True})
    text: str = yaml.dump_all(documents, Dumper=dumper, width=10_000)
    return text


def peak_bytes(action: Callable[[], object]) -> int:
    """Return the peak memory of an action."""
    tracemalloc.start()
    try:
        kept = action()
        peak = tracemalloc.get_traced_memory()[1]
        del kept
    finally:
        tracemalloc.stop()
    return peak


def bare_yaml(text: str) -> Any:
    """Return plain data, read by PyYAML's fast loader."""
    return list(yaml.load_all(text, Loader=yaml.CSafeLoader))


def test_a_dump_in_yaml_takes_less_than_the_bare_loader(expect: Expect) -> None:
    """Reading objects and checking all types takes two thirds of the time of `yaml.CSafeLoader` and
    a third of its memory.
    """
    text = as_yaml([dump(MANY)])
    expect(
        lambda: cpu_s(manifest.load, text) / cpu_s(bare_yaml, text),
        {"reading a YAML dump / CSafeLoader": 0.67},
        turns=3,
    )
    small = as_yaml([dump(FEW)])
    expect(
        lambda: peak_bytes(partial(manifest.load, small)) / peak_bytes(partial(bare_yaml, small)),
        {"memory for a YAML dump / CSafeLoader's": 0.34},
    )


def test_a_dump_in_json_takes_a_few_bare_loads(expect: Expect) -> None:
    """Reading and checking objects takes a few times as long as `json.loads`, which checks
    nothing.
    """
    text = json.dumps(dump(MANY), indent=4)
    expect(
        lambda: cpu_s(manifest.load, text) / cpu_s(json.loads, text),
        {"reading a JSON dump / json.loads": 4.5},
        turns=7,
    )


@pytest.mark.parametrize("form", ["yaml", "json"])
def test_ten_times_the_nodes_take_ten_times_as_long(expect: Expect, form: str) -> None:
    """The time is proportional to the number of nodes, with a tolerance of a quarter for CPU
    caches. One large text is compared with ten small ones, whose objects are all kept, so that both
    measurements take equally long and need the same memory.
    """
    large, *small = (
        as_yaml([dump(nodes)]) if form == "yaml" else json.dumps(dump(nodes), indent=4)
        for nodes in (MANY, *[FEW] * 10)
    )

    def measure() -> float:
        ten = in_units(lambda: [manifest.load(text) for text in small])
        return in_units(partial(manifest.load, large)) / ten

    expect(measure, {f"a {form.upper()} dump of 1,000 nodes / ten of 100": 1.25}, turns=5)


def deployment(number: int) -> dict[str, Any]:
    """Return a different Deployment with one Pod."""
    labels = {"app": f"app-{number}"}
    requests = {"cpu": f"{100 * (1 + number % 5)}m", "memory": f"{128 * (1 + number % 4)}Mi"}
    container = {
        "name": "main",
        "image": f"registry.example.com/app-{number % 200}:v1",
        "resources": {"requests": requests},
    }
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": f"app-{number}"},
        "spec": spec,
    }


def test_a_thousand_deployments_take_a_few_bare_loads(expect: Expect) -> None:
    """Reading a thousand Deployments and placing their Pods on 1,000 nodes takes at most ten times
    as long as CSafeLoader needs to read the text.
    """
    there, text = (
        manifest.load(json.dumps(dump(MANY))),
        as_yaml([deployment(number) for number in range(DEPLOYMENTS)]),
    )
    settings = configured("kind: KubeSchedulerConfiguration")

    def placed() -> int:
        return sum(bool(found.node) for found in Plan(there, manifest.load(text), settings).run())

    assert placed() == DEPLOYMENTS
    expect(
        lambda: cpu_s(placed) / cpu_s(bare_yaml, text),
        {"reading and placing 1,000 Deployments / CSafeLoader": 10},
        turns=3,
    )
