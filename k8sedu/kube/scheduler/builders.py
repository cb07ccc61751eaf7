"""Create nodes and Pods in one line each, for lessons, experiments and tests.

A manifest takes fifteen lines, and an experiment needs six nodes. The builders return the same
objects as a manifest, with the defaults of the API server: namespace, restart policy, and requests
if only limits are given. You can set any other field by its API name:
`pod("web", nodeSelector={"disk": "ssd"})`.

>>> nodes = [node(f"n{n}", zone="ab"[n % 2], cpu="4", memory="8Gi") for n in range(4)]
>>> web = pod("web", cpu="500m", memory="256Mi", labels={"app": "web"})
>>> (
...     nodes[1].labels["topology.kubernetes.io/zone"],
...     web.namespace,
...     str(web.spec.containers[0].resources.requests["cpu"]),
... )
('b', 'default', '500m')
"""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from k8sedu.errors import K8sEduError, warn_user
from k8sedu.kube.api import times
from k8sedu.kube.api.objects import Node, Pod, PodDisruptionBudget
from k8sedu.kube.api.schema.unknown import unknown_fields
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.loading.suggestions import did_you_mean, keywords
from k8sedu.sim.settings import SettingWarning, read_value
from k8sedu.trace.scalars import Amount, Duration, Integer, to_amount

ZONE = "topology.kubernetes.io/zone"
HOSTNAME = "kubernetes.io/hostname"
_TAINT = re.compile(
    r"(?P<key>[^=:\s]+)(?:=(?P<value>[^:\s]*))?:(?P<effect>NoSchedule|PreferNoSchedule|NoExecute)"
)
"""KEY[=VALUE]:EFFECT, as in `gpu=yes:NoSchedule`."""
_TOLERATION = re.compile(
    r"(?P<key>[^=:\s]*)(?:=(?P<value>[^:\s]*))?(?::(?P<effect>NoSchedule|PreferNoSchedule|NoExecute))?"
)
"""Like a taint, but every part is optional."""


__all__ = ["BuilderError", "budget", "node", "pod"]


class BuilderError(K8sEduError, ValueError):
    """Raised for a taint or toleration that is not in kubectl's format."""


def node(
    name: str,
    *,
    zone: str = "",
    cpu: Amount = "4",
    memory: Amount = "8Gi",
    pods: Integer = 110,
    labels: Mapping[str, str] | None = None,
    taints: Iterable[str] = (),
    resources: Mapping[str, Any] | None = None,
    unschedulable: bool = False,
) -> Node:
    """Return a node with its host name as a label, as a kubelet registers it.

    Args:
        name: the node's name.
        zone: the label `topology.kubernetes.io/zone`; none if empty.
        cpu: allocatable cores, as in a manifest: "4", "250m".
        memory: allocatable memory: "8Gi".
        pods: maximum number of Pods.
        labels: additional labels.
        taints: in the format of `kubectl taint`: "gpu=yes:NoSchedule", "flaky:PreferNoSchedule".
        resources: additional allocatable resources: {"nvidia.com/gpu": 2}.
        unschedulable: True for a cordoned node.

    Raises:
        BuilderError: a taint without key or effect.
    """
    all_labels = {HOSTNAME: name, **({ZONE: zone} if zone else {}), **(labels or {})}
    spec: dict[str, Any] = {
        "taints": [
            _parse_fields(_TAINT, text, "a taint such as 'gpu=yes:NoSchedule'") for text in taints
        ]
    }
    if unschedulable:
        spec["unschedulable"] = True
    amounts = {
        "cpu": to_amount(cpu),
        "memory": to_amount(memory),
        "pods": str(to_amount(pods)),
        **_read_extended(resources),
    }
    status = {"capacity": amounts, "allocatable": amounts}
    return Node.of(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": all_labels},
            "spec": spec,
            "status": status,
        }
    )


def pod(
    name: str,
    *,
    cpu: Amount = "",
    memory: Amount = "",
    node: str = "",
    labels: Mapping[str, str] | None = None,
    resources: Mapping[str, Any] | None = None,
    tolerations: Iterable[str] = (),
    started_ms: Duration | None = None,
    namespace: str = "default",
    **spec: Any,
) -> Pod:
    """Return a Pod with one container and the defaults of the API server. Its UID is its name, so
    runs are reproducible.

    Args:
        name: the Pod's name.
        cpu: requested cores; none if empty.
        memory: requested memory; none if empty.
        node: the node on which the Pod runs; empty for a pending Pod.
        labels: the Pod's labels.
        resources: additional requests: {"nvidia.com/gpu": 1}.
        tolerations: "gpu=yes:NoSchedule"; "gpu" tolerates every value of the key, "" every taint.
        started_ms: the start time; preemption prefers victims that started later.
        namespace: the Pod's namespace; any other than the default is also part of the UID.
        spec: any field of the Pod's spec: `priority=100`, `nodeSelector={…}` or
            `node_selector={…}`. An unknown field gets a warning.

    Raises:
        BuilderError: an invalid toleration.
    """
    requests = {
        name: to_amount(amount) for name, amount in (("cpu", cpu), ("memory", memory)) if amount
    }
    requests |= _read_extended(resources)
    container = {
        "name": "main",
        "image": f"{name.partition('-')[0]}:1",
        # The API server requires an extended resource's limit to equal its request.
        "resources": {"requests": requests, "limits": _read_extended(resources)},
    }
    parsed_tolerations = [_parse_toleration(text) for text in tolerations]
    metadata = {
        "name": name,
        "namespace": namespace,
        "uid": name if namespace == "default" else f"{namespace}.{name}",
        "labels": dict(labels or {}),
    }
    pod_spec: dict[str, Any] = {"containers": [container], "tolerations": parsed_tolerations}
    if node:
        pod_spec["nodeName"] = node
    pod_spec |= _read_spec(spec)
    status = {"phase": "Running" if node else "Pending"}
    if started_ms is not None:
        status["startTime"] = times.to_text(read_value("started_ms", started_ms))
    document = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": pod_spec,
        "status": status,
    }
    return with_defaults(Pod.of(document))


def budget(name: str, labels: Mapping[str, str], *, allowed: int) -> PodDisruptionBudget:
    """Return a PodDisruptionBudget for the Pods with these labels.

    >>> budget("keep-web", {"app": "web"}, allowed=1).status.disruptions_allowed
    1
    """
    return PodDisruptionBudget.of(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"maxUnavailable": allowed, "selector": {"matchLabels": dict(labels)}},
            "status": {"disruptionsAllowed": allowed},
        }
    )


def _read_spec(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return keywords as fields of a Pod's spec, and warn about those that the API lacks."""
    # node_selector becomes nodeSelector.
    spec = {
        re.sub("_([a-z])", lambda match: match[1].upper(), name): read_value(name, to_amount(value))
        for name, value in fields.items()
    }
    if not spec:
        return spec
    for field in unknown_fields({"apiVersion": "v1", "kind": "Pod", "spec": spec}):
        name = field.path.removeprefix("spec.")
        hint = did_you_mean(name, keywords(pod)) or field.hint
        warn_user(f"{name} has no effect, because a Pod has no such field{hint}", SettingWarning)
    return spec


def _read_extended(resources: Mapping[str, Any] | None) -> dict[str, str]:
    """Return the amounts of extended resources, such as nvidia.com/gpu, as strings."""
    return {key: str(to_amount(value)) for key, value in (resources or {}).items()}


def _parse_toleration(text: str) -> dict[str, str]:
    parts = _parse_fields(
        _TOLERATION, text, "a toleration such as 'gpu=yes:NoSchedule', 'gpu' or ''"
    )
    return {**parts, "operator": "Equal" if "value" in parts else "Exists"}


def _parse_fields(pattern: re.Pattern[str], text: str, expected: str) -> dict[str, str]:
    match = pattern.fullmatch(text)
    if match is None:
        raise BuilderError(f"got {text!r}, expected {expected}")
    return {name: value for name, value in match.groupdict().items() if value}
