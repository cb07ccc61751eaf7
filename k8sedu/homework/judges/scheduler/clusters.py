"""Convert nodes and Pods from plain values to the API objects that they represent.

The arguments of a student's function must be JSON, so a node is a dict: CPU in millicores, memory
in MiB, and the requests of its Pods. But the model schedules API objects.

>>> nodes = [
...     {
...         "name": "n1",
...         "allocatable": {"cpu": 4000, "memory": 8192, "pods": 10},
...         "requested": {"cpu": 3500, "memory": 0, "pods": 2},
...     }
... ]
>>> reasons({"requests": {"cpu": 600}}, nodes[0]), reasons({"requests": {"cpu": 500}}, nodes[0])
(['Insufficient cpu'], [])
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.kube import scheduler
from k8sedu.kube.api.objects import Node, Pod, Toleration
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.messages import fit_error

type PlainNode = Mapping[str, Any]
"""`name`, `allocatable` and `requested` (each with `cpu` in millicores, `memory` in MiB, `pods`),
and optionally `labels`, `unschedulable`, `taints` (dicts with `key`, `value`, `effect`), and
`running`: labels of Pods that run there without requests.
"""

type PlainPod = Mapping[str, Any]
"""`requests` (`cpu`, `memory`), and optionally `nodeSelector` and `tolerations` as in a
manifest.
"""


def cluster(nodes: Sequence[PlainNode]) -> scheduler.Cluster:
    """Return the scheduler's view of these nodes and of the Pods that run there."""
    return scheduler.Cluster(
        [
            api_object
            for node in nodes
            for api_object in (_build_node(node), *_build_running_pods(node))
        ]
    )


def pod(asked: PlainPod) -> Pod:
    """Create a Pod with these requests."""
    built = builders.pod(
        "asked",
        **_format_quantities(asked.get("requests", {})),
        nodeSelector=dict(asked.get("nodeSelector", {})),
    )
    tolerations = tuple(Toleration.of(toleration) for toleration in asked.get("tolerations", ()))
    return built.evolve(spec=built.spec.evolve(tolerations=tolerations))


def reasons(asked: PlainPod, node: PlainNode) -> list[str]:
    """Return why kube-scheduler rejects this node for the Pod: the reasons of the first plugin that
    rejects it. The result is empty if the node is feasible.
    """
    decision = scheduler.schedule(pod(asked), cluster([node]))
    status = decision.diagnosis.statuses().get(node["name"])
    return list(status.reasons) if status else []


def message(given: Mapping[str, Sequence[str]]) -> str:
    """Return the message of the FailedScheduling event after every node was rejected for these
    reasons.

    >>> message({"n1": ["Insufficient cpu"], "n2": ["Insufficient cpu", "Insufficient memory"]})
    '0/2 nodes are available: 1 Insufficient memory, 2 Insufficient cpu.'
    """
    return fit_error(len(given), given)


def allowed(
    counts: Mapping[str, int],
    max_skew: int,
    matches_itself: bool,  # noqa: FBT001 (as students write it)
    min_domains: int,
) -> list[str]:
    """Return the zones that a constraint with DoNotSchedule allows for the next Pod, given the
    number of matching Pods in each.

    >>> (
    ...     allowed({"a": 3, "b": 1, "c": 2}, 1, True, 1),
    ...     allowed({"a": 3, "b": 1, "c": 2}, 1, False, 1),
    ... )
    (['b'], ['b', 'c'])
    """
    nodes = [
        {
            **_build_empty_node(zone),
            "labels": {builders.ZONE: zone},
            "running": [{"app": "web"}] * count,
        }
        for zone, count in counts.items()
    ]
    constraint = {
        "maxSkew": max_skew,
        "topologyKey": builders.ZONE,
        "whenUnsatisfiable": "DoNotSchedule",
        "minDomains": min_domains,
        "labelSelector": {"matchLabels": {"app": "web"}},
    }
    new_pod = builders.pod(
        "asked",
        labels={"app": "web" if matches_itself else "other"},
        topologySpreadConstraints=[constraint],
    )
    return sorted(scheduler.schedule(new_pod, cluster(nodes)).feasible)


def _build_empty_node(name: str) -> dict[str, Any]:
    return {
        "name": name,
        "allocatable": {"cpu": 64_000, "memory": 65_536, "pods": 200},
        "requested": {"cpu": 0, "memory": 0, "pods": 0},
    }


def _build_node(node: PlainNode) -> Node:
    amounts = node["allocatable"]
    taints = [
        f"{taint['key']}={taint.get('value', '')}:{taint['effect']}"
        for taint in node.get("taints", [])
    ]
    return builders.node(
        node["name"],
        **_format_quantities(amounts),
        pods=amounts["pods"],
        labels=node.get("labels", {}),
        taints=taints,
        unschedulable=node.get("unschedulable", False),
    )


def _build_running_pods(node: PlainNode) -> Iterator[Pod]:
    """Yield the Pods on a node: one that requests all used resources, others that only count toward
    the number of Pods, and those with labels.
    """
    requested = node["requested"]
    name = node["name"]
    min_pods = 1 if requested["cpu"] or requested["memory"] else 0
    for number in range(max(requested["pods"], min_pods)):
        yield builders.pod(
            f"held-{name}-{number}",
            node=name,
            **(_format_quantities(requested) if number == 0 else {}),
        )
    for number, labels in enumerate(node.get("running", ())):
        yield builders.pod(f"labelled-{name}-{number}", node=name, labels=labels)


def _format_quantities(amounts: Mapping[str, int]) -> dict[str, Any]:
    units = {"cpu": "m", "memory": "Mi"}
    return {name: f"{amounts[name]}{unit}" for name, unit in units.items() if amounts.get(name)}
