"""Scenario files of the scheduler: one line per node, Pod or event.

    # A high-priority Pod preempts a lower-priority one, and waits for it to terminate.
    system scheduler
    title.en Preemption
    duration 12s
    node.n1 cpu=4 zone=a
    pod.low cpu=3 priority=1 node=n1
    pod.high at_ms=1000 cpu=2 priority=9

    at 9s crash n1
    at 9.5s taint n1 gpu=yes:NoSchedule

A node has cpu, memory, pods, zone, taints (separated by /) and label. A Pod has cpu, memory, node
(it is running there from the start), at_ms (the time of its creation), priority, tolerations,
gates, app (a label), runs_ms (how long it runs), grace_s, policy (`Never`), and owned (a controller
replaces it). Instead, `objects shop.yaml` names manifests in the scenario's folder. Without either,
`machines`, `jobs` and `users` generate a workload. All other lines are settings of `simulate`.
"""

import re
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.sim.settings import RunError
from k8sedu.kube.sim.container_behavior import RUNS_MS
from k8sedu.sim.scenario import Scenario, settings_of
from k8sedu.sim.seeds import stream
from k8sedu.workload.arrivals import Mix, make

SYSTEM = "kube.scheduler"
NODE_FIELDS = ("cpu", "memory", "pods", "zone", "taints", "label")
POD_FIELDS = (
    "cpu",
    "memory",
    "node",
    "at_ms",
    "priority",
    "tolerations",
    "gates",
    "app",
    "runs_ms",
    "grace_s",
    "policy",
    "owned",
)


class ScenarioArguments(NamedTuple):
    """The arguments for `simulate`."""

    seed: int
    settings: dict[str, Any]


def read_scenario_arguments(scenario: Scenario) -> ScenarioArguments:
    """Return the arguments for a scenario.

    Raises:
        RunError: the scenario is for a different system, or a node or Pod has an unknown field.
    """
    if scenario.system != SYSTEM:
        raise RunError(
            f"scenario {scenario.name!r} is for the system {scenario.system!r}, expected {SYSTEM}"
        )
    parameters = settings_of(scenario)
    nodes = parameters.pop("node", {})
    pods = parameters.pop("pod", {})
    seed = parameters.pop("seed", 0)
    sizes = {
        name: parameters.pop(name) for name in ("machines", "jobs", "users") if name in parameters
    }
    if "objects" in parameters:
        if nodes or pods or sizes:
            raise RunError(
                f"scenario {scenario.name!r} has objects and also lines for nodes, Pods or a"
                " workload, expected only one of them"
            )
        return ScenarioArguments(seed, parameters)
    if not nodes:
        rng = stream(seed, "workload")
        mix = Mix(**{"machines": 6, "jobs": 18, "users": 3, **sizes})
        return ScenarioArguments(seed, {"workload": make(rng, mix), **parameters})
    return ScenarioArguments(seed, {**_build_objects(nodes, pods), **parameters})


def _build_objects(nodes: Mapping[str, object], pods: Mapping[str, object]) -> dict[str, Any]:
    """Return the arguments `objects` and `arrivals` for the lines that describe nodes and Pods."""
    pod_fields = {
        name: parse_line_fields(f"pod.{name}", text, POD_FIELDS) for name, text in pods.items()
    }
    arrival_ms = {
        name: int(fields.pop("at_ms")) for name, fields in pod_fields.items() if "at_ms" in fields
    }
    initial_pods = [
        _build_pod(name, fields) for name, fields in pod_fields.items() if name not in arrival_ms
    ]
    all_nodes = [
        _build_node(name, parse_line_fields(f"node.{name}", text, NODE_FIELDS))
        for name, text in nodes.items()
    ]
    arrivals = [(at_ms, _build_pod(name, pod_fields[name])) for name, at_ms in arrival_ms.items()]
    return {"objects": [*all_nodes, *initial_pods], "arrivals": arrivals}


def parse_line_fields(where: str, text: object, allowed: tuple[str, ...]) -> dict[str, str]:
    """Return the fields of one line.

    >>> parse_line_fields("node.n1", "cpu=4 zone=a", NODE_FIELDS)
    {'cpu': '4', 'zone': 'a'}

    Raises:
        RunError: a field is unknown or has no value.
    """
    assignments = (part.partition("=") for part in str(text).split())
    options = {name: value for name, _, value in assignments}
    for name, value in options.items():
        if re.search(r"\d{19}", value):  # the scheduler computes with 64 bits
            raise RunError(f"{where} has {name}={value[:30]}, expected at most 18 digits")
        if name not in allowed or not value:
            raise RunError(f"{where} has {name + '=' + value!r}, expected {'=…, '.join(allowed)}=…")
    return options


def _build_node(name: str, fields: dict[str, str]) -> Node:
    labels = {}
    if "label" in fields:
        key, _, value = fields.pop("label").partition("=")
        labels[key] = value
    taints = fields.pop("taints").split("/") if "taints" in fields else ()
    options: dict[str, Any] = dict(fields)
    if "pods" in fields:
        options["pods"] = int(fields["pods"])
    return builders.node(name, labels=labels, taints=taints, **options)


SPEC: Mapping[str, Callable[[str], dict[str, Any]]] = {
    "priority": lambda text: {"priority": int(text)},
    "gates": lambda text: {"schedulingGates": [{"name": gate} for gate in text.split("/")]},
    "grace_s": lambda text: {"terminationGracePeriodSeconds": int(text)},
    "policy": lambda text: {"preemptionPolicy": text},
}
"""Field of a Pod's line → a function that returns the corresponding part of the spec."""


def _build_pod(name: str, fields: Mapping[str, str]) -> Pod:
    spec = {
        key: value
        for field, to_spec in SPEC.items()
        if field in fields
        for key, value in to_spec(fields[field]).items()
    }
    labels = {"app": fields["app"]} if "app" in fields else {}
    tolerations = fields["tolerations"].split("/") if "tolerations" in fields else ()
    options: dict[str, Any] = {field: fields.get(field, "") for field in ("cpu", "memory", "node")}
    pod = builders.pod(name, labels=labels, tolerations=tolerations, **options, **spec)
    meta = pod.metadata.evolve(
        annotations={RUNS_MS: fields["runs_ms"]} if "runs_ms" in fields else {}
    )
    if fields.get("owned"):
        owner = {
            "apiVersion": "apps/v1",
            "kind": "ReplicaSet",
            "name": name,
            "uid": name,
            "controller": True,
        }
        meta = Pod.of({"metadata": {**meta.document(), "ownerReferences": [owner]}}).metadata
    return pod.evolve(metadata=meta)
