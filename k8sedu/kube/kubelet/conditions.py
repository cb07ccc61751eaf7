"""The Pod conditions that the kubelet sets. They show whether the Pod has a sandbox, whether its
init containers are done, and whether all containers are ready.

`Ready` decides whether a Service sends requests to the Pod. It requires `ContainersReady`, and also
the conditions that the Pod lists as readiness gates, which other components set.

Source: kubernetes 1.35, pkg/kubelet/status/generate.go.
"""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Container, ContainerStatus, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.kubelet.observed import Observed
from k8sedu.kube.kubelet.phase import FINISHED

KUBELET_CONDITION_TYPES = (
    "PodReadyToStartContainers",
    "Initialized",
    "Ready",
    "ContainersReady",
    "PodScheduled",
)
"""The conditions that the kubelet sets. It does not change any others."""
REASONS = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}


@lru_cache(maxsize=1024)
def _shared_condition(**fields: Any) -> Condition:
    """Return the condition with these fields. Most Pods have the same conditions, so they share
    them, and the API server does not need to parse them again.
    """
    return Condition.of(Condition(**fields).document())


def conditions_of(
    pod: Pod, seen: Observed, statuses: Mapping[str, ContainerStatus], phase: str
) -> tuple[Condition, ...]:
    """Return the kubelet's conditions, without the times at which they changed."""
    ready = containers_ready(pod, statuses, phase)
    sandbox = _shared_condition(
        type="PodReadyToStartContainers", status="False" if seen.needs_sandbox else "True"
    )
    return (
        sandbox,
        _build_initialized_condition(pod, statuses, phase),
        pod_ready(pod, ready),
        ready,
        _shared_condition(type="PodScheduled", status="True"),
    )


def containers_ready(pod: Pod, statuses: Mapping[str, ContainerStatus], phase: str) -> Condition:
    """Return the condition ContainersReady, which is true if all containers and sidecars are
    ready.
    """
    if phase in FINISHED:
        return _shared_condition(type="ContainersReady", status="False", reason=REASONS[phase])
    names = [container.name for container in pod.spec.init_containers if is_sidecar(container)]
    names += [container.name for container in pod.spec.containers]
    unready = [name for name in names if not statuses[name].ready]
    if not unready:
        return _shared_condition(type="ContainersReady", status="True")
    message = f"containers with unready status: [{' '.join(unready)}]"
    return _shared_condition(
        type="ContainersReady", status="False", reason="ContainersNotReady", message=message
    )


def pod_ready(pod: Pod, containers: Condition) -> Condition:
    """Return the condition Ready, which is true if the Pod may receive requests."""
    if containers.status != "True":
        return _shared_condition(**vars(containers) | {"type": "Ready"})
    statuses = {condition.type: condition.status for condition in pod.status.conditions}
    missing = [
        _describe_unmet_gate(gate.condition_type, statuses)
        for gate in pod.spec.readiness_gates
        if statuses.get(gate.condition_type) != "True"
    ]
    if not missing:
        return _shared_condition(type="Ready", status="True")
    return _shared_condition(
        type="Ready", status="False", reason="ReadinessGatesNotReady", message=", ".join(missing)
    )


def _describe_unmet_gate(gate: str, statuses: Mapping[str, str]) -> str:
    if gate not in statuses:
        return f'corresponding condition of pod readiness gate "{gate}" does not exist.'
    return f'the status of pod readiness gate "{gate}" is not "True", but {statuses[gate]}'


def _build_initialized_condition(
    pod: Pod, statuses: Mapping[str, ContainerStatus], phase: str
) -> Condition:
    """Return the condition Initialized, which is true if the init containers are done and the
    sidecars have started. It stays true once a main container has started.
    """
    if phase == "Succeeded":
        return _shared_condition(type="Initialized", status="True", reason="PodCompleted")
    if any(_has_started(statuses[container.name]) for container in pod.spec.containers):
        return _shared_condition(type="Initialized", status="True")
    incomplete = [
        container.name
        for container in pod.spec.init_containers
        if not _is_init_complete(statuses[container.name], container)
    ]
    if not incomplete:
        return _shared_condition(type="Initialized", status="True")
    message = f"containers with incomplete status: [{' '.join(incomplete)}]"
    return _shared_condition(
        type="Initialized", status="False", reason="ContainersNotInitialized", message=message
    )


def _is_init_complete(status: ContainerStatus, container: Container) -> bool:
    return bool(status.started if is_sidecar(container) else status.ready)


def _has_started(status: ContainerStatus) -> bool:
    return bool(
        status.started
        or status.state.running
        or status.state.terminated
        or status.last_state.terminated
    )


def stamp_transition_times(
    conditions: Iterable[Condition], previous: Iterable[Condition], now: str
) -> tuple[Condition, ...]:
    """Return the conditions, each with the time at which its status last changed."""
    previous_by_type = {condition.type: condition for condition in previous}
    stamped = []
    for condition in conditions:
        old = previous_by_type.get(condition.type)
        changed_at = (
            old.last_transition_time if old is not None and old.status == condition.status else now
        )
        stamped.append(_shared_condition(**vars(condition) | {"last_transition_time": changed_at}))
    return tuple(stamped)
