"""The steps in which the kubelet stops containers: preStop hook, SIGTERM, grace period, SIGKILL.

All containers of a Pod stop at the same time, each through the same steps. The grace period covers
all of these steps, so the time that the preStop hook takes is subtracted from the rest. Sidecars
keep running until the main containers have terminated, and then stop in reverse order, each with
the remaining time. Every container gets at least two seconds between SIGTERM and SIGKILL.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/kuberuntime_container.go (killContainer) and
kuberuntime_termination_order.go.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Literal, NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod, Probe
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Finding, StopCause
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.trace import Frozen

MIN_GRACE_S = 2
DRAINING_CAUSES = ("deleted", "evicted", "deadline")
"""The stops in which a container finishes its requests. A restart loses them."""
type FailedProbeKind = Literal["", "liveness", "startup"]
"""The probe because of which a container is stopped; empty for any other reason."""


def grace_of(pod: Pod, container: Container, why: FailedProbeKind = "") -> int:
    """Return the grace period of a container in seconds: the one set by the deletion, otherwise
    that of the failed probe, otherwise that of the Pod.

    >>> probe = {"terminationGracePeriodSeconds": 5}
    >>> pod = Pod.of(
    ...     {
    ...         "spec": {
    ...             "terminationGracePeriodSeconds": 30,
    ...             "containers": [{"name": "a", "livenessProbe": probe}],
    ...         }
    ...     }
    ... )
    >>> grace_of(pod, pod.spec.containers[0]), grace_of(pod, pod.spec.containers[0], "liveness")
    (30, 5)
    """
    if pod.metadata.deletion_grace_period_seconds is not None:
        return pod.metadata.deletion_grace_period_seconds
    probe: Probe | None = getattr(container, f"{why}_probe") if why else None
    if probe is not None and probe.termination_grace_period_seconds is not None:
        return probe.termination_grace_period_seconds
    return pod.spec.termination_grace_period_seconds


class KillOrder(NamedTuple):
    """A container to stop, with its grace period in seconds and the message for its event."""

    record: ContainerRecord
    container: Container
    grace_s: int
    message: str = ""
    cause: StopCause = ""


@dataclass
class Victim:
    """A container that is being stopped."""

    order: KillOrder
    grace_s: int
    """What remains of the grace period."""
    stage: Literal["hook", "turn", "stop", "gone"] = "hook"
    """The container runs its preStop hook, waits for its turn, has received SIGTERM, or is gone."""
    since_ms: int = 0
    """The time when the current stage began."""
    until_ms: int | None = None
    """The latest time at which the current stage ends."""
    hook_ends_ms: int | None = None
    """The time when the preStop hook ends, which may be after the container was stopped."""
    is_hook_too_slow: bool = False

    def note(self, runtime: ContainerRuntime, **facts: object) -> Finding | None:
        """Return a finding about this stop, unless the container has already ended."""
        if not runtime.is_running(self.order.record.id):
            return None
        return Finding("stop", self.order.cause, Frozen(facts))


class Killing:
    """Stops several containers at once.

    Args:
        orders: the containers to stop.
        waits_for: container → the containers that have to terminate before it is stopped.
        pod: their Pod, whose settings the findings name.
        now_ms: the time.
    """

    def __init__(
        self,
        orders: Iterable[KillOrder],
        *,
        waits_for: Mapping[str, Collection[str]] | None = None,
        pod: Pod | None = None,
        now_ms: int,
    ) -> None:
        self.victims = [Victim(order, order.grace_s, since_ms=now_ms) for order in orders]
        self.waits_for = waits_for or {}
        self._pod = pod or Pod()
        self._has_begun = False

    @property
    def is_done(self) -> bool:
        """Return whether all containers have terminated."""
        return all(victim.stage == "gone" for victim in self.victims)

    @property
    def next_ms(self) -> int | None:
        """The time when the next stage begins, unless that depends on the end of a container."""
        return min(
            (victim.until_ms for victim in self.victims if victim.until_ms is not None),
            default=None,
        )

    def step(self, runtime: ContainerRuntime, now_ms: int) -> list[Call | ContainerEvent]:
        """Advance every container as far as possible at this time. Return the actions taken."""
        actions: list[Call | ContainerEvent] = []
        if not self._has_begun:
            self._has_begun = True
            for victim in self.victims:
                actions += self._start_pre_stop(victim, runtime, now_ms)
        # The end of one container can make it another's turn, so repeat until nothing changes.
        while any(self._advance_stage(victim, runtime, now_ms, actions) for victim in self.victims):
            pass
        return actions

    def _start_pre_stop(
        self, victim: Victim, runtime: ContainerRuntime, now_ms: int
    ) -> list[Call | ContainerEvent]:
        """Report the stop, and start the preStop hook."""
        name = victim.order.record.name
        message = victim.order.message or f"Stopping container {name}"
        calls = []
        lifecycle = victim.order.container.lifecycle or {}
        hook = (lifecycle.get("preStop") or {}) if victim.grace_s > 0 else {}
        takes_ms = 0
        if "sleep" in hook:
            takes_ms = 1000 * hook["sleep"]["seconds"]
        elif hook:
            takes_ms = runtime.begin_hook(name, "preStop", now_ms=now_ms).takes_ms
            calls.append(Call("hook", name, "prestop"))
            victim.hook_ends_ms = now_ms + takes_ms
        victim.is_hook_too_slow = takes_ms > 1000 * victim.grace_s
        victim.until_ms = now_ms + min(takes_ms, 1000 * victim.grace_s)
        finding = victim.note(
            runtime,
            image=victim.order.record.image,
            grace_s=victim.grace_s,
            pod_grace_s=self._pod.spec.termination_grace_period_seconds,
            has_hook=bool(hook),
            hook_ms=takes_ms,
            waits_for=tuple(self._list_predecessors(victim)),
        )
        cause = victim.order.cause
        event = ContainerEvent("Normal", "Killing", name, message, cause=cause, finding=finding)
        return [event, *calls]

    def _advance_stage(
        self,
        victim: Victim,
        runtime: ContainerRuntime,
        now_ms: int,
        actions: list[Call | ContainerEvent],
    ) -> bool:
        """Advance to the next stage if the current one is over, and return whether it was. Append
        the calls and events to `actions`.
        """
        if victim.hook_ends_ms is not None:
            self._watch_hook(victim, runtime, now_ms, actions)
        if victim.stage == "stop" and not runtime.is_running(victim.order.record.id):
            victim.stage = "gone"
            victim.until_ms = None
            return True
        is_over = victim.until_ms is not None and victim.until_ms <= now_ms
        if victim.stage == "hook" and is_over:
            self._deduct_from_grace(victim, now_ms)
            victim.stage = "turn"
            victim.until_ms = now_ms + 1000 * max(victim.grace_s, 0)
            return True
        if victim.stage == "turn" and (is_over or not self._list_predecessors(victim)):
            self._deduct_from_grace(victim, now_ms)
            victim.stage = "stop"
            victim.until_ms = None
            actions.append(self._send_sigterm(victim, runtime, now_ms))
            return True
        return False

    def _send_sigterm(self, victim: Victim, runtime: ContainerRuntime, now_ms: int) -> Call:
        record = victim.order.record
        grace_s = max(victim.grace_s, MIN_GRACE_S)
        finding = victim.note(
            runtime,
            sigterm_ms=now_ms,
            left_s=grace_s,
            is_overtime=victim.grace_s < MIN_GRACE_S,
            is_hook_cut_off=victim.is_hook_too_slow,
            # A script that has started no other program gets the signal itself.
            is_script=not runtime.commands.may_listen(record.id),
            stops_after_ms=runtime.behavior(record.name).stops_after_ms,
        )
        drains = victim.order.cause in DRAINING_CAUSES
        runtime.stop(record.id, grace_ms=1000 * grace_s, now_ms=now_ms, drains=drains)
        return Call("StopContainer", record.name, grace_s).add_finding(finding)

    def _deduct_from_grace(self, victim: Victim, now_ms: int) -> None:
        """Subtract the whole seconds that a stage took from the grace period."""
        victim.grace_s -= (now_ms - victim.since_ms) // 1000
        victim.since_ms = now_ms

    def _watch_hook(
        self,
        victim: Victim,
        runtime: ContainerRuntime,
        now_ms: int,
        actions: list[Call | ContainerEvent],
    ) -> None:
        """Check whether the preStop hook has ended. The hook fails if it returns an error, or if
        the container terminates before the hook ends.
        """
        assert victim.hook_ends_ms is not None
        name = victim.order.record.name
        is_interrupted = (
            not runtime.is_running(victim.order.record.id) and now_ms < victim.hook_ends_ms
        )
        if is_interrupted or victim.hook_ends_ms <= now_ms:
            victim.hook_ends_ms = None
            if victim.stage == "hook":
                victim.until_ms = now_ms
            if is_interrupted or runtime.hook(name, "preStop").fails:
                event = ContainerEvent("Warning", "FailedPreStopHook", name, "PreStopHook failed")
                actions.append(event._replace(finding=victim.note(runtime, has_hook_failed=True)))

    def _list_predecessors(self, victim: Victim) -> list[str]:
        """Return the containers that still have to terminate before this one is stopped."""
        predecessors = self.waits_for.get(victim.order.record.name, ())
        return [
            other.order.record.name
            for other in self.victims
            if other.stage != "gone" and other.order.record.name in predecessors
        ]


def plan_termination_order(pod: Pod) -> dict[str, set[str]]:
    """Return for each container the ones that have to terminate before it. Sidecars wait for the
    main containers, and for the sidecars that were started after them.

    >>> sidecars = [{"name": name, "restartPolicy": "Always"} for name in ("proxy", "logs")]
    >>> pod = Pod.of({"spec": {"initContainers": sidecars, "containers": [{"name": "app"}]}})
    >>> {name: sorted(before) for name, before in plan_termination_order(pod).items()}
    {'logs': ['app'], 'proxy': ['app', 'logs']}
    """
    predecessors = {container.name for container in pod.spec.containers}
    waits_for = {}
    for container in reversed(pod.spec.init_containers):
        if is_sidecar(container):
            waits_for[container.name] = set(predecessors)
            predecessors.add(container.name)
    return waits_for
