"""The probes of a Pod, and the effects of their results on its containers.

Source: kubernetes 1.35, pkg/kubelet/prober/prober_manager.go.
"""

from collections.abc import Iterable
from random import Random

from k8sedu.kube.api.objects.pod import ContainerStatus, Pod, PodStatus
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.kubelet.behavior import Answer, ProbeKind
from k8sedu.kube.kubelet.messages import PROBE_ERRORED, PROBE_FAILED
from k8sedu.kube.kubelet.phase import FINISHED
from k8sedu.kube.kubelet.probe_findings import PortLister, diagnose_probe, read_status
from k8sedu.kube.kubelet.probing import Asked, Prober, failure_text, misses_pod, probe_of
from k8sedu.kube.kubelet.records import ContainerEvent
from k8sedu.kube.kubelet.runtime import ContainerRuntime

KINDS: tuple[ProbeKind, ...] = ("startup", "readiness", "liveness")


class ProberManager:
    """The probes of one Pod.

    Args:
        runtime: the container runtime, which runs the probes.
        random: the random generator that determines which probe runs first if two are due at once.
        is_brief: whether to skip probes whose results are known and change nothing.
        known: containers that were running before this kubelet started; they keep their previous
            probe results until they are probed again.
    """

    def __init__(
        self,
        runtime: ContainerRuntime,
        random: Random,
        *,
        is_brief: bool = False,
        known: Iterable[ContainerStatus] = (),
    ) -> None:
        self.runtime = runtime
        self.random = random
        self.is_brief = is_brief
        running = {record.id for record in runtime.seen.running}
        self.known = {status.name: status for status in known if status.container_id in running}
        """Name → the earlier status of a container, until `add` hands it to the probers."""
        self.changes = 0
        """The number of times that a result has changed."""
        self.probers: dict[tuple[str, ProbeKind], Prober] = {}
        self.list_ports: PortLister = list
        """Returns the ports of the known servers in the Pod."""

    def add(self, pod: Pod, now_ms: int) -> None:
        """Start probing the containers of a Pod, unless they are already being probed."""
        probed_containers = (
            *pod.spec.containers,
            *(container for container in pod.spec.init_containers if is_sidecar(container)),
        )
        for container in probed_containers:
            for kind in KINDS:
                if probe_of(container, kind) is None:
                    continue
                if (container.name, kind) in self.probers:
                    # All probers are added together, so an earlier sync has added the rest, too.
                    return
                self.probers[container.name, kind] = Prober(
                    container, kind, now_ms=now_ms, known=self.known.get(container.name)
                )
        self.known = {}

    def stop(self) -> None:
        """Stop all probes."""
        self.probers.clear()

    def spare(self, pod: Pod) -> None:
        """For a terminating Pod, keep only the readiness probes of the main containers; its
        sidecars are probed as before.
        """
        main = {container.name for container in pod.spec.containers}
        self.probers = {
            (name, kind): prober
            for (name, kind), prober in self.probers.items()
            if name not in main or kind == "readiness"
        }

    def verdict(self, kind: ProbeKind, container_id: str) -> Answer:
        """Return the result of a container's probes, or None if it is not known yet."""
        for prober in self.probers.values():
            if prober.kind == kind and prober.container_id == container_id:
                return prober.result
        return None

    def of(self, status: ContainerStatus) -> tuple[bool, bool]:
        """Return whether a container has started, and whether it is ready. If its readiness probe
        has not succeeded, run that probe at once.
        """
        if status.state.running is None:
            return False, False
        if status.name in self.known:
            return bool(self.known[status.name].started), self.known[status.name].ready
        startup = self.probers.get((status.name, "startup"))
        if startup is not None:
            # Until the prober has seen this run of the container, the status decides.
            is_same_run = startup.container_id == status.container_id
            has_started = startup.result if is_same_run else status.started
            if not has_started:
                return False, False
        readiness = self.probers.get((status.name, "readiness"))
        if readiness is None or (
            readiness.container_id == status.container_id and readiness.result
        ):
            return True, True
        readiness.trigger()
        return True, False

    @property
    def next_ms(self) -> int | None:
        """The time when the next probe is due, or when one times out."""
        return min([prober.next_ms for prober in self.probers.values()], default=None)

    def step(
        self, pod: Pod, status: PodStatus, now_ms: int
    ) -> tuple[list[Asked | ContainerEvent], Prober | None]:
        """Run one of the probes that are due. Return the actions taken, and the probe if its result
        has changed.
        """
        due = [prober for prober in self.probers.values() if prober.next_ms <= now_ms]
        if not due:
            return [], None
        # Real probes run concurrently, so a startup probe may come before or after the others.
        is_first = due[0].kind != "startup" or len(due) == 1 or self.random.random() < 0.5
        prober = due[0] if is_first else due[-1]
        actions: list[Asked | ContainerEvent] = []
        if prober.is_waiting:
            # The probe was sent earlier, and has now timed out.
            changed = self._record_result(prober, pod, answer=None, actions=actions)
        else:
            prober.wake(now_ms, self.random)
            changed = self._run_probe(prober, pod, status, now_ms, actions)
        if not changed:
            return actions, None
        self.changes += 1
        return actions, prober

    def stir(self, now_ms: int) -> None:
        """Discard predicted results, because something has changed."""
        if self.is_brief:
            for prober in self.probers.values():
                # A probe that has been sent has no predicted result, but a deadline.
                if not prober.is_waiting:
                    prober.stir(now_ms)

    def _run_probe(
        self,
        prober: Prober,
        pod: Pod,
        status: PodStatus,
        now_ms: int,
        actions: list[Asked | ContainerEvent],
    ) -> bool:
        """Run one probe if its container can be probed. Return whether the result has changed."""
        container = prober.find(status)
        if container is None or status.phase in FINISHED:
            return False
        changed = prober.track_container(container)
        if prober.is_over(pod, container):
            del self.probers[prober.container.name, prober.kind]
            return changed
        if not prober.may_ask(container, self.runtime.started_ms(prober.container_id), now_ms):
            return changed
        if misses_pod(pod, prober.probe):
            attempt = Asked(prober.kind, prober.container.name, answer=False)
        else:
            attempt = prober.ask(self.runtime, now_ms)
        if not attempt.answer:
            prober.finding = diagnose_probe(
                prober,
                pod,
                self.runtime,
                answer=attempt.answer,
                list_ports=self.list_ports,
                now_ms=now_ms,
            )
        if prober.error:  # an error is not a result and changes nothing
            problem = PROBE_ERRORED.format(probe=prober.kind.capitalize(), cause=prober.error)
            field = prober.find_field(pod, is_refused=True)
            actions.append(
                ContainerEvent(
                    type="Warning",
                    reason="Unhealthy",
                    container=prober.container.name,
                    message=problem,
                    field=field,
                    finding=prober.finding,
                )
            )
            return changed
        may_skip = self.is_brief and not self.runtime.queues.is_under_load
        if may_skip and attempt.answer and prober.result and prober.kind != "startup":
            # Another success changes nothing, so skip ahead to when the answer may differ.
            prober.count_result(answer=True)
            prober.skip_until(
                self.runtime.next_answer_ms(
                    prober.container_id, prober.kind, port=prober.port, now_ms=now_ms
                )
            )
            return changed
        actions.append(attempt)
        if attempt.answer is None:  # the result is counted when the probe times out
            return changed
        return self._record_result(prober, pod, answer=attempt.answer, actions=actions) or changed

    def _record_result(
        self, prober: Prober, pod: Pod, *, answer: Answer, actions: list[Asked | ContainerEvent]
    ) -> bool:
        """Count a result, with an event if it is a failure. Return whether the verdict changes."""
        if not answer:
            is_refused = self.runtime.find_responder(prober.container_id, prober.port) is None
            is_refused = is_refused or misses_pod(pod, prober.probe)
            failure_kind = {"is_late": answer is None, "is_refused": is_refused}
            # An early probe can come before the Pod's status has the address.
            address = pod.status.pod_ip or self.runtime.addresses[0]
            text = failure_text(
                prober.probe,
                address,
                **failure_kind,
                status=read_status(prober, self.runtime),
                said=prober.said,
                port=prober.port,
            )
            finding = prober.finding
            is_last = prober.failures + 1 >= prober.probe.failure_threshold
            if finding is not None and is_last and prober.kind != "readiness":
                finding = finding._replace(facts=finding.facts.evolve(is_fatal=True))
            actions.append(
                ContainerEvent(
                    type="Warning",
                    reason="Unhealthy",
                    container=prober.container.name,
                    message=PROBE_FAILED.format(probe=prober.kind.capitalize(), cause=text),
                    field=prober.find_field(pod, **failure_kind),
                    failures=prober.failures + 1,
                    finding=finding,
                )
            )
        return prober.count_result(bool(answer))
