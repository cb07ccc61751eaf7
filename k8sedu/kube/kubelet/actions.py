"""The next steps for a Pod: the kubelet compares the desired state with the running containers.

At every sync it decides from scratch, based on what the runtime reports, and takes only the next
steps. For example, it starts one init container, and the next one in a later sync. A Pod that needs
a new sandbox starts from the beginning.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/kuberuntime_manager.go (computePodActions) and
kuberuntime_container.go (computeInitContainerActions).
Left out: ephemeral containers, resizing.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.kubelet.behavior import Answer, ProbeKind
from k8sedu.kube.kubelet.ephemeral import to_start
from k8sedu.kube.kubelet.killing import FailedProbeKind, KillOrder, grace_of
from k8sedu.kube.kubelet.messages import FAILED_PROBE
from k8sedu.kube.kubelet.observed import ContainerRecord, Observed
from k8sedu.kube.kubelet.resizing import RESIZED, needs_restart
from k8sedu.kube.kubelet.restarts import is_restartable, restarts_after, should_start

type Verdict = Callable[[ProbeKind, str], Answer]
"""Returns the result of one kind of probe for a container ID, or None if it is not known yet.
"""


class Actions(NamedTuple):
    """The next steps for a Pod."""

    ends_pod: bool = False
    """Whether to stop all containers of the Pod, and its sandbox."""
    sandbox: int | None = None
    """The attempt number of the sandbox to create, counted from 0, or None to create none."""
    kill: tuple[KillOrder, ...] = ()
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
        return _plan_new_sandbox(pod, seen)
    actions = _plan_in_sandbox(pod, seen, verdict)
    if actions.ends_pod or not pod.spec.ephemeral_containers:
        return actions
    return actions._replace(start=(*to_start(pod, seen), *actions.start))


def _plan_in_sandbox(pod: Pod, observed: Observed, verdict: Verdict) -> Actions:
    """Return the next steps for a Pod that has a working sandbox."""
    init_plan = _plan_init_containers(pod, observed, verdict)
    if init_plan.ends_pod or not init_plan.is_done:
        return Actions(ends_pod=init_plan.ends_pod, kill=init_plan.kill, start=init_plan.start)
    healthy_count = 0
    kill = list(init_plan.kill)
    start = []
    for container in pod.spec.containers:
        record = observed.find(container.name)
        if record is None or record.state != "running":
            if should_start(container, pod, observed):
                start.append(container)
            continue
        fault = _find_kill_reason(container, record, verdict)
        if fault is None:
            healthy_count += 1
            continue
        # A change of the spec, unlike a failed probe, restarts a container under any policy.
        will_restart = is_restartable(container, pod) or fault.why == ""
        message = f"Container {container.name} {fault.text}"
        if will_restart:
            start.append(container)
            if fault.text != RESIZED:
                message += ", will be restarted"
        grace_s = grace_of(pod, container, fault.why)
        kill.append(KillOrder(record, container, grace_s, message, fault.why or "changed"))
    if not healthy_count and not start:
        # Nothing keeps running and nothing restarts, so the Pod has finished.
        return Actions(ends_pod=True)
    return Actions(kill=tuple(kill), start=(*init_plan.start, *start))


def _plan_new_sandbox(pod: Pod, observed: Observed) -> Actions:
    """Return the next steps for a Pod without a working sandbox. If the Pod has run and its restart
    policy does not allow another run, it does not get a new sandbox.
    """
    # The newest sandbox comes first.
    attempt = observed.sandboxes[0].attempt + 1 if observed.sandboxes else 0
    if pod.spec.restart_policy == "Never" and attempt and observed.containers:
        return Actions(ends_pod=True)
    start = tuple(
        container
        for container in pod.spec.containers
        if not _has_completed(container, pod, observed)
    )
    if not start and any(observed.find(container.name) for container in pod.spec.containers):
        return Actions(ends_pod=True)
    # Stop what is left of the old sandbox, and begin again with the first init container, if any.
    return Actions(ends_pod=True, sandbox=attempt, start=pod.spec.init_containers[:1] or start)


def _has_completed(container: Container, pod: Pod, observed: Observed) -> bool:
    record = observed.find(container.name)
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
    why: FailedProbeKind = ""
    """The kind of probe that has failed, or an empty string if the spec has changed."""


def _find_kill_reason(
    container: Container, record: ContainerRecord, verdict: Verdict
) -> Fault | None:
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
    kill: tuple[KillOrder, ...] = ()
    start: tuple[Container, ...] = ()


def _plan_init_containers(pod: Pod, observed: Observed, verdict: Verdict) -> InitContainerPlan:
    """Check the init containers from last to first. The last one that was started shows how far the
    initialization has progressed. Of the ones before it, only sidecars still matter.
    """
    containers = pod.spec.init_containers
    if not containers:
        return InitContainerPlan(is_done=True)
    # Once a main container has been created in this sandbox, the initialization is over.
    is_done = later_has_started = any(
        observed.find_active(container.name) for container in pod.spec.containers
    )
    kill: list[KillOrder] = []
    start: list[Container] = []
    for index, container in reversed(list(enumerate(containers))):
        record = observed.find_active(container.name)
        if record is None:
            # A sidecar whose turn has passed must keep running, so replace a missing one.
            if later_has_started and is_sidecar(container):
                start.append(container)
            continue
        if later_has_started and not is_sidecar(container):
            continue
        if _has_failed(container, pod, record):
            return InitContainerPlan(ends_pod=True)
        step = _plan_started_init_container(container, pod, record, verdict)
        if step.is_done and index == len(containers) - 1:
            is_done = True
        elif step.is_done and not later_has_started:
            # This is the furthest container so far, so it is the next one's turn.
            start.append(containers[index + 1])
        kill += step.kill
        start += step.start
        later_has_started = True
    # `start` was collected backward. If no container has started at all, the first one begins.
    return InitContainerPlan(
        is_done,
        kill=tuple(kill),
        start=tuple(reversed(start)) if later_has_started else containers[:1],
    )


def _has_failed(container: Container, pod: Pod, record: ContainerRecord) -> bool:
    if is_sidecar(container) or record.state != "exited" or record.exit_code == 0:
        return False
    return pod.metadata.deletion_timestamp is not None or not restarts_after(
        container, pod.spec, record.exit_code
    )


def _plan_started_init_container(
    container: Container, pod: Pod, record: ContainerRecord, verdict: Verdict
) -> InitContainerPlan:
    """Return the next steps for an init container that was started, and whether that container is
    done: an ordinary one when it has succeeded, and a sidecar when it has started.
    """
    if record.state == "created":
        return InitContainerPlan(start=(container,))
    if record.state == "exited":
        is_done = record.exit_code == 0 and not is_sidecar(container)
        return InitContainerPlan(is_done) if is_done else InitContainerPlan(start=(container,))
    if not is_sidecar(container):
        return InitContainerPlan()
    has_started = container.startup_probe is None or verdict("startup", record.id)
    fault = _find_kill_reason(container, record, verdict)
    # Until a sidecar has started, only its startup probe can have it killed.
    if fault is not None and (fault.why == "startup" or has_started):
        message = f"Init container {container.name} {fault.text}"
        grace_s = grace_of(pod, container, fault.why)
        order = KillOrder(record, container, grace_s, message, fault.why or "changed")
        return InitContainerPlan(bool(has_started), kill=(order,), start=(container,))
    return InitContainerPlan(bool(has_started))
