"""A sync of a Pod, which carries out the next steps: it stops containers, creates the sandbox, and
starts containers one after another.

A step such as an image pull, a grace period or a postStart hook may take time. Meanwhile the
kubelet does nothing else for this Pod, so a slow postStart hook delays the next container. A
container that cannot be started does not affect the others, but an init container blocks all that
follow.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/kuberuntime_manager.go (SyncPod, doBackOff) and
kuberuntime_container.go (startContainer).
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from random import Random

from k8sedu.kube.api.errors import Missing
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.api.times import duration_text
from k8sedu.kube.controllers.runtime.backoff import Backoff
from k8sedu.kube.images.installed import start_problem
from k8sedu.kube.images.known_images.systems import image_variables, security_of
from k8sedu.kube.images.known_images.users import account_of
from k8sedu.kube.kubelet.actions import Actions
from k8sedu.kube.kubelet.configuration import MissingError, service_variables, variables
from k8sedu.kube.kubelet.container_status import Failure
from k8sedu.kube.kubelet.ephemeral import all_containers
from k8sedu.kube.kubelet.image_manager import ImageManager
from k8sedu.kube.kubelet.killing import Killing, KillOrder, grace_of, plan_termination_order
from k8sedu.kube.kubelet.messages import START_FAILED
from k8sedu.kube.kubelet.mounting import find_start_field, runtime_problem
from k8sedu.kube.kubelet.non_root import root_problem
from k8sedu.kube.kubelet.observed import Observed
from k8sedu.kube.kubelet.probe_findings import measure_throttling
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Finding, StopCause
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.start_errors import path_problem, sandbox_problem
from k8sedu.kube.kubelet.volumes import Site, expand_sub_paths
from k8sedu.trace import Frozen


@dataclass
class Outcome:
    """The result of a sync."""

    failures: dict[str, Failure | None] = field(default_factory=dict)
    """Container → why its start failed, or None if it succeeded."""
    has_failed: bool = False
    retry_ms: int | None = None
    """The time when the first back-off ends."""


class Sync:
    """One sync of a Pod.

    Args:
        pod: the desired state.
        seen: the state on which the decision was based.
        actions: the steps to carry out.
        runtime: the container runtime.
        backoff: the back-off of crashed containers.
        images: the manager that pulls images.
        random: the random generator that determines the order in which containers are stopped.
        now_ms: the time.
    """

    def __init__(
        self,
        pod: Pod,
        seen: Observed,
        actions: Actions,
        *,
        runtime: ContainerRuntime,
        backoff: Backoff,
        images: ImageManager,
        random: Random,
        now_ms: int,
    ) -> None:
        self.pod = pod
        self.seen = seen
        self.actions = actions
        self.runtime = runtime
        self.backoff = backoff
        self.images = images
        self.outcome = Outcome()
        cause: StopCause = "sandbox" if seen.needs_sandbox else "finished"
        self.kills = [kill_pod(pod, seen, cause=cause, now_ms=now_ms)] if actions.ends_pod else []
        """The stops that are in progress. The sync waits for them before it does anything else."""
        self.orders = shuffle_kill_orders(actions.kill, random)
        """The containers that remain to be stopped, one after another."""
        self.starts = list(actions.start)
        """The containers that remain to be started. The first stays until `_finish_start`."""
        self.is_begun = False
        self.has_sandbox = False
        """Whether the step that stops or creates the sandbox is done."""
        self.pulling: Container | None = None
        """The container whose image is being pulled."""
        self.hooked: Container | None = None
        """The container whose postStart hook is running."""
        self.until_ms: int | None = None
        """The time when the pull or the hook ends."""
        self.is_done = False

    @property
    def next_ms(self) -> int | None:
        """The time when the sync continues, unless that depends on the end of a container."""
        return self.kills[0].next_ms if self.kills else self.until_ms

    def step(self, now_ms: int) -> list[Call | ContainerEvent]:
        """Continue as far as possible. Return the actions taken."""
        performed: list[Call | ContainerEvent] = []
        while not self.is_done and self._take_step(now_ms, performed):
            pass
        return performed

    def _take_step(self, now_ms: int, performed: list[Call | ContainerEvent]) -> bool:
        """Take one step, and append its actions to `performed`. Return False if the sync has to
        wait. The order is: stop containers, prepare the sandbox, start containers.
        """
        if not self.is_begun:
            self.is_begun = True
            performed += self.images.check_secrets(self.pod) if self.starts else []
            # The first sandbox has the number 0, so any higher one is a replacement.
            if self.actions.sandbox:
                message = "Pod sandbox changed, it will be killed and re-created."
                performed.append(ContainerEvent("Normal", "SandboxChanged", "", message))
        if self.kills:
            performed += self.kills[0].step(self.runtime, now_ms)
            if self.kills[0].is_done:
                self.kills.pop(0)
                return True
            return False
        if self.orders:
            self.kills.append(Killing([self.orders.pop(0)], pod=self.pod, now_ms=now_ms))
            return True
        if not self.has_sandbox:
            self._prepare_sandbox(performed)
            return True
        if self.until_ms is not None:
            if self.until_ms > now_ms:
                return False
            self.until_ms = None
            self._resume_start(now_ms, performed)
        elif self.starts:
            self._begin_start(self.starts[0], now_ms, performed)
        else:
            self.is_done = True
        return True

    def _prepare_sandbox(self, performed: list[Call | ContainerEvent]) -> None:
        self.has_sandbox = True
        if self.actions.ends_pod:
            performed += [
                Call("StopPodSandbox", attempt) for attempt in self.runtime.stop_sandboxes()
            ]
        if self.actions.sandbox is None:
            return
        if self.runtime.has_network and (problem := sandbox_problem(self.pod)):
            performed.append(problem)
            self.outcome.has_failed = self.is_done = True
            return
        self._remove_init_containers(performed)
        performed.append(Call("RunPodSandbox", self.actions.sandbox))
        if not self.runtime.run_sandbox(self.actions.sandbox):
            message = "Failed to create pod sandbox: no network"
            performed.append(ContainerEvent("Warning", "FailedCreatePodSandBox", "", message))
            self.outcome.has_failed = self.is_done = True

    def _remove_init_containers(self, performed: list[Call | ContainerEvent]) -> None:
        """Remove the old init containers, because the Pod starts from the beginning in a new
        sandbox.
        """
        names = [container.name for container in self.pod.spec.init_containers]
        records = (record for record in self.seen.containers if record.name in names)
        for record in sorted(records, key=lambda record: names.index(record.name)):
            self.runtime.remove(record.id)
            performed.append(Call("RemoveContainer", record.name, record.restart_count))

    # -- starting a container ----------------------------------------------------------------------

    def _begin_start(
        self, container: Container, now_ms: int, performed: list[Call | ContainerEvent]
    ) -> None:
        """Start a container, unless it is in back-off or its image is missing."""
        until_ms = self._back_off(container, now_ms)
        if until_ms is not None:
            pod = f"{self.pod.name}_{self.pod.namespace or 'default'}({self.pod.metadata.uid})"
            wait_ms = self.backoff.wait_ms(backoff_key(container))
            facts = Frozen(wait_ms=wait_ms, until_ms=until_ms)
            performed.append(
                ContainerEvent(
                    "Warning",
                    "BackOff",
                    container.name,
                    f"Back-off restarting failed container {container.name} in pod {pod}",
                    finding=Finding("start", "back_off", facts),
                )
            )
            message = (
                f"back-off {duration_text(wait_ms)} restarting failed container={container.name}"
                f" pod={pod}"
            )
            self.outcome.retry_ms = min(until_ms, self.outcome.retry_ms or until_ms)
            self._finish_start(container, Failure("CrashLoopBackOff", message))
            return
        pull_actions, failure, is_pulling = self.images.need(container, now_ms)
        performed += pull_actions
        if is_pulling:
            self.pulling = container
            self.until_ms = now_ms + self.runtime.source(container.image).takes_ms
        elif failure is not None:
            self._fail_start(container, failure, performed)
        else:
            self._create_and_start(container, now_ms, performed)

    def _back_off(self, container: Container, now_ms: int) -> int | None:
        """Return the time when a crashed container may start again. If it may start now, return
        None and increase its next back-off.
        """
        runs = (record for record in self.seen.containers if record.name == container.name)
        crashed = next((record for record in runs if record.state == "exited"), None)
        if crashed is None:
            return None
        until_ms = self.backoff.until_ms(
            backoff_key(container), failed_ms=crashed.finished_ms, now_ms=now_ms
        )
        if until_ms is None:
            self.backoff.raise_(
                backoff_key(container), failed_ms=crashed.finished_ms, now_ms=now_ms
            )
        return until_ms

    def _resume_start(self, now_ms: int, performed: list[Call | ContainerEvent]) -> None:
        """Continue after a pull or a postStart hook."""
        if self.pulling is not None:
            container = self.pulling
            self.pulling = None
            event, failure = self.images.finish(container, now_ms)
            performed.append(event)
            if failure is not None:
                self._fail_start(container, failure, performed)
            else:
                self._create_and_start(container, now_ms, performed)
        elif self.hooked is not None:
            container = self.hooked
            self.hooked = None
            self._finish_post_start(container, now_ms, performed)

    def _create_and_start(
        self, container: Container, now_ms: int, performed: list[Call | ContainerEvent]
    ) -> None:
        if problem := root_problem(self.pod, container):
            is_root = security_of(self.pod, container).get("runAsUser") == 0
            field_path = "securityContext.runAsUser" if is_root else "securityContext.runAsNonRoot"
            self._fail_start(
                container, Failure("CreateContainerConfigError", problem), performed, field_path
            )
            return
        try:
            environment = self._build_environment(container)
            self.runtime.environments[container.name] = environment
            mounted = expand_sub_paths(container, environment)
        except MissingError as error:
            failure = Failure("CreateContainerConfigError", str(error))
            self._fail_start(container, failure, performed, error.field, error.missing)
            return
        previous_run = self.seen.find(container.name)
        restart_count = 0 if previous_run is None else previous_run.restart_count + 1
        container_id = self.runtime.create(container, restart_count=restart_count)
        performed += [
            Call("CreateContainer", container.name, restart_count),
            ContainerEvent("Normal", "Created", container.name, "Container created"),
        ]
        site = Site(self.pod, mounted, container_id)
        problem = path_problem(container) or start_problem(container)
        if problem := problem or runtime_problem(self.runtime.files, site):
            self.runtime.refuse(container_id, problem, now_ms=now_ms)
            field_path = find_start_field(self.runtime.files, site)
            self._fail_start(
                container, Failure("RunContainerError", problem), performed, field_path
            )
            return
        self.runtime.files.make_sub_paths(site)
        self.runtime.start(container_id, now_ms=now_ms)
        cpu = measure_throttling(self.runtime, container.name)
        throttling = Finding("cpu", "throttled", cpu) if cpu else None
        performed += [
            Call("StartContainer", container.name).add_finding(throttling),
            ContainerEvent("Normal", "Started", container.name, "Container started"),
        ]
        if (container.lifecycle or {}).get("postStart"):
            hook = self.runtime.begin_hook(container.name, "postStart", now_ms=now_ms)
            finding = Finding("start", "post_start", Frozen(takes_ms=hook.takes_ms))
            performed.append(Call("hook", container.name, "poststart").add_finding(finding))
            self.hooked = container
            self.until_ms = now_ms + hook.takes_ms
        else:
            self._finish_start(container, None)

    def _build_environment(self, container: Container) -> dict[str, str]:
        """Return the environment variables of a container. The Pod's sandbox must already have an
        address.
        """
        files = self.runtime.files
        pod = self.pod
        if container.env:
            # A variable can refer to the addresses, which the Pod's status may not have yet.
            pod_ip, host_ip = self.runtime.addresses
            pod = pod.evolve(status=pod.status.evolve(pod_ip=pod_ip, host_ip=host_ip))
        services = service_variables(files.services(pod))
        declared = variables(pod, container, files.known, services)
        defaults = {**services, "HOME": account_of(pod, container).home}
        return {
            **image_variables(container),
            **declared,
            **{name: text for name, text in defaults.items() if name not in declared},
        }

    def _finish_post_start(
        self, container: Container, now_ms: int, performed: list[Call | ContainerEvent]
    ) -> None:
        """Finish the start of a container after its postStart hook. If the hook has failed, stop
        the container.
        """
        if not self.runtime.hook(container.name, "postStart").fails:
            self._finish_start(container, None)
            return
        performed.append(
            ContainerEvent(
                type="Warning",
                reason="FailedPostStartHook",
                container=container.name,
                message="PostStartHook failed",
                field="lifecycle.postStart",
            )
        )
        record = self.runtime.seen.find(container.name)
        assert record is not None
        grace_s = grace_of(self.pod, container)
        order = KillOrder(record, container, grace_s, "FailedPostStartHook", "postStart")
        self.kills.append(Killing([order], pod=self.pod, now_ms=now_ms))
        self._finish_start(container, Failure("PostStartHookError", "PostStartHook failed"))

    def _fail_start(
        self,
        container: Container,
        failure: Failure,
        performed: list[Call | ContainerEvent],
        field_path: str = "",
        missing: Missing | None = None,
    ) -> None:
        is_refused = failure.reason in {"CreateContainerConfigError", "RunContainerError"}
        cause = failure.message if is_refused else failure.reason
        # The image manager has already given the reason for any other failure.
        finding = Finding("start", "refused", Frozen(message=cause)) if is_refused else None
        performed.append(
            ContainerEvent(
                type="Warning",
                reason="Failed",
                container=container.name,
                message=START_FAILED.format(cause=cause),
                field=field_path,
                missing=missing,
                finding=finding,
            )
        )
        self._finish_start(container, failure)

    def _finish_start(self, container: Container, failure: Failure | None) -> None:
        """Store the result of a start. An init container that could not be started blocks all
        others.
        """
        self.starts.pop(0)
        self.outcome.failures[container.name] = failure
        self.outcome.has_failed = self.outcome.has_failed or failure is not None
        if (
            failure is not None
            and container in self.pod.spec.init_containers
            and not is_sidecar(container)
        ):
            self.starts.clear()


def shuffle_kill_orders(orders: Iterable[KillOrder], random: Random) -> list[KillOrder]:
    """Shuffle the containers. A single container does not use a random number."""
    remaining = list(orders)
    shuffled = []
    while len(remaining) > 1:
        shuffled.append(remaining.pop(int(random.random() * len(remaining))))
    return shuffled + remaining


def kill_pod(
    pod: Pod, seen: Observed, *, grace_s: int | None = None, cause: StopCause = "", now_ms: int
) -> Killing:
    """Stop all running containers of a Pod."""
    specs = {container.name: container for container in all_containers(pod)}
    running = [(record, specs[record.name]) for record in seen.running if record.name in specs]
    kill_orders = [
        KillOrder(record, spec, grace_of(pod, spec) if grace_s is None else grace_s, cause=cause)
        for record, spec in running
    ]
    return Killing(
        sorted(kill_orders, key=lambda order: order.record.name),
        waits_for=plan_termination_order(pod),
        pod=pod,
        now_ms=now_ms,
    )


def backoff_key(container: Container) -> str:
    """Return the key of a container's back-off. It includes the image, so a new image starts
    without a back-off.
    """
    return f"{container.name} {container.image}"
