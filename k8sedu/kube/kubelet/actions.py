"""The next steps for a Pod: the kubelet compares the desired state with the running containers.

At every sync it decides from scratch, based on what the runtime reports, and takes only the next
steps. For example, it starts one init container, and the next one in a later sync. A Pod that needs
a new sandbox starts from the beginning.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/kuberuntime_manager.go (computePodActions) and
kuberuntime_container.go (computeInitContainerActions).
Left out: ephemeral containers, resizing.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple, TypeAlias

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.kubelet.behavior import Answer, ProbeKind
from k8sedu.kube.kubelet.ephemeral import to_start
from k8sedu.kube.kubelet.killing import Order, Why, grace_of
from k8sedu.kube.kubelet.messages import FAILED_PROBE
from k8sedu.kube.kubelet.observed import ContainerRecord, Observed
from k8sedu.kube.kubelet.resizing import RESIZED, needs_restart
from k8sedu.kube.kubelet.restarts import is_restartable, restarts_after, should_start

Verdict: TypeAlias = Callable[[ProbeKind, str], Answer]
"""Returns the result of one kind of probe for a container ID, or None if it is not known yet.
"""


class Actions(NamedTuple):
    """The next steps for a Pod."""

    ends_pod: bool = False
    """Whether to stop all containers of the Pod, and its sandbox."""
    sandbox: int | None = None
    """The attempt number of the sandbox to create."""
    kill: tuple[Order, ...] = ()
    start: tuple[Container, ...] = ()
    """Containers to start, in this order; init containers come first."""


def next_actions(pod: Pod, seen: Observed, verdict: Verdict) -> Actions:
    """Return the next steps for a Pod.

    >>> pod = Pod.of(
    ...     {"spec": {"initContainers": [{"name": "setup"}], "containers": [{"name": "app"}]}}
    ... )
    >>> first = next_actions(pod, Observed(), lambda kind, container: None)
    >>> first.sandbox, [container.name for container in first.start]
    (0, ['setup'])
    """
    if seen.needs_sandbox:
        return _from_the_start(pod, seen)
    actions = _go_on(pod, seen, verdict)
    if actions.ends_pod or not pod.spec.ephemeral_containers:
        return actions
    return actions._replace(start=(*to_start(pod, seen), *actions.start))


def _go_on(pod: Pod, seen: Observed, verdict: Verdict) -> Actions:
    """Return the next steps for a Pod that has a working sandbox."""
    begun = _init_actions(pod, seen, verdict)
    if begun.ends_pod or not begun.is_done:
        return Actions(ends_pod=begun.ends_pod, kill=begun.kill, start=begun.start)
    kept = 0
    kill = list(begun.kill)
    start = []
    for container in pod.spec.containers:
        record = seen.find(container.name)
        if record is None or record.state != "running":
            if should_start(container, pod, seen):
                start.append(container)
            continue
        fault = _fault(container, record, verdict)
        if fault is None:
            kept += 1
            continue
        # A change of the spec, unlike a failed probe, restarts a container under any policy.
        again = is_restartable(container, pod) or fault.why == ""
        message = f"Container {container.name} {fault.text}"
        if again:
            start.append(container)
            if fault.text != RESIZED:
                message += ", will be restarted"
        kill.append(Order(record, container, grace_of(pod, container, fault.why), message))
    if not kept and not start:
        return Actions(ends_pod=True)
    return Actions(kill=tuple(kill), start=(*begun.start, *start))


def _from_the_start(pod: Pod, seen: Observed) -> Actions:
    """Return the next steps for a Pod without a working sandbox. If the Pod has run and its restart
    policy does not allow another run, it does not get a new sandbox.
    """
    attempt = seen.sandboxes[0].attempt + 1 if seen.sandboxes else 0
    if pod.spec.restart_policy == "Never" and attempt and seen.containers:
        return Actions(ends_pod=True)
    start = tuple(
        container
        for container in pod.spec.containers
        if not _has_done_its_work(container, pod, seen)
    )
    if not start and any(seen.find(container.name) for container in pod.spec.containers):
        return Actions(ends_pod=True)
    return Actions(ends_pod=True, sandbox=attempt, start=pod.spec.init_containers[:1] or start)


def _has_done_its_work(container: Container, pod: Pod, seen: Observed) -> bool:
    record = seen.find(container.name)
    policy = container.restart_policy or pod.spec.restart_policy
    return (
        policy == "OnFailure"
        and record is not None
        and record.state == "exited"
        and record.exit_code == 0
    )


class Fault(NamedTuple):
    """Why a running container has to be killed."""

    text: str
    why: Why = ""
    """The kind of probe that has failed, or an empty string if the spec has changed."""


def _fault(container: Container, record: ContainerRecord, verdict: Verdict) -> Fault | None:
    if record.image != container.image:
        return Fault("definition changed")
    if needs_restart(container, record):
        return Fault(RESIZED)
    if container.liveness_probe is not None and verdict("liveness", record.id) is False:
        return Fault(FAILED_PROBE.format(probe="liveness"), "liveness")
    if container.startup_probe is not None and verdict("startup", record.id) is False:
        return Fault(FAILED_PROBE.format(probe="startup"), "startup")
    return None


# -- init containers and sidecars ------------------------------------------------------------------


class InitContainerPlan(NamedTuple):
    """The next steps for the init containers, and whether the main containers may start."""

    is_done: bool = False
    ends_pod: bool = False
    kill: tuple[Order, ...] = ()
    start: tuple[Container, ...] = ()


def _init_actions(pod: Pod, seen: Observed, verdict: Verdict) -> InitContainerPlan:
    """Check the init containers from last to first. The last one that was started shows how far the
    initialization has progressed. Of the ones before it, only sidecars still matter.
    """
    containers = pod.spec.init_containers
    if not containers:
        return InitContainerPlan(is_done=True)
    is_done = is_past = any(seen.find_active(container.name) for container in pod.spec.containers)
    kill: list[Order] = []
    start: list[Container] = []
    for place, container in reversed(list(enumerate(containers))):
        record = seen.find_active(container.name)
        if record is None:
            if is_past and is_sidecar(container):
                start.append(container)
            continue
        if is_past and not is_sidecar(container):
            continue
        if _has_failed(container, pod, record):
            return InitContainerPlan(ends_pod=True)
        step = _look_at(container, pod, record, verdict)
        if step.is_done and place == len(containers) - 1:
            is_done = True
        elif step.is_done and not is_past:
            start.append(containers[place + 1])
        kill += step.kill
        start += step.start
        is_past = True
    return InitContainerPlan(
        is_done, kill=tuple(kill), start=tuple(reversed(start)) if is_past else containers[:1]
    )


def _has_failed(container: Container, pod: Pod, record: ContainerRecord) -> bool:
    if is_sidecar(container) or record.state != "exited" or record.exit_code == 0:
        return False
    return pod.metadata.deletion_timestamp is not None or not restarts_after(
        container, pod.spec, record.exit_code
    )


def _look_at(
    container: Container, pod: Pod, record: ContainerRecord, verdict: Verdict
) -> InitContainerPlan:
    """Return the next steps for an init container that was started, and whether that container is
    done.
    """
    if record.state == "created":
        return InitContainerPlan(start=(container,))
    if record.state == "exited":
        is_done = record.exit_code == 0 and not is_sidecar(container)
        return InitContainerPlan(is_done) if is_done else InitContainerPlan(start=(container,))
    if not is_sidecar(container):
        return InitContainerPlan()
    has_started = container.startup_probe is None or verdict("startup", record.id)
    fault = _fault(container, record, verdict)
    if fault is not None and (fault.why == "startup" or has_started):
        message = f"Init container {container.name} {fault.text}"
        order = Order(record, container, grace_of(pod, container, fault.why), message)
        return InitContainerPlan(bool(has_started), kill=(order,), start=(container,))
    return InitContainerPlan(bool(has_started))
