"""What the lines of a script do to a Service; `kube.proxy.faults` declares the lines."""

from collections.abc import Iterable, Sequence
from functools import partial

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.customers.demand import read_demand
from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.setting_lines import read_affinity_s, read_mode
from k8sedu.kube.proxy.sim.cluster import ServiceCluster
from k8sedu.kube.proxy.sim.plan import PlannedEvent
from k8sedu.kube.proxy.sim.service import GATE, parse_pod_number
from k8sedu.kube.proxy.sim.settings import ProxyRunError
from k8sedu.sim.awaited_steps import put_last_step_first
from k8sedu.sim.faults import Fault
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.script_runner import RunningLine
from k8sedu.trace.script import Outcome

POLL_INTERVAL_US = 10_000
DRAIN_S = 30
"""How long a deleted Pod may take to finish its queue after `grace_ms`, before it is killed."""


class PodActions:
    """Creates, deletes and kills Pods, as a user of kubectl would."""

    def __init__(self, cluster: ServiceCluster) -> None:
        self.cluster = cluster
        self.connection = cluster.connect("kubectl")
        self.awaited = cluster.recording.awaited
        self._first_affinity_s = cluster.given.affinity_seconds
        self._connections: int | None = None
        """The number of the latest line `connections`."""
        self._surplus_uids: set[str] = set()
        """The Pods that `scale` has deleted, which a rollout must not replace."""
        self._old_uids: set[str] = set()
        """The Pods that the latest rollout has set out to replace."""

    def plan(self, events: Iterable[Fault | PlannedEvent]) -> None:
        """Schedule every line of the plan."""
        for event in events:
            self.cluster.schedule_line(event.at_us, partial(self.do, event))

    def do(self, event: Fault | PlannedEvent) -> None:
        """Execute one line."""
        fault = event if isinstance(event, Fault) else Fault.parse(str(event), SYSTEM)
        if self.cluster.chooser is not None:
            self.cluster.chooser.follow_line(fault)
        try:
            line = self.cluster.script.run(FAULTS, self, fault)
        except ProxyRunError as error:
            raise ProxyRunError.for_script(f"{fault.format(SYSTEM)!r}: {error}") from None
        if FAULTS[fault.kind].acts_on == ("Service",):
            line.update(targets=(self.cluster.service.name,))
        if fault.kind == "start":  # it may have removed an older Pod first
            put_last_step_first(line)

    def kill(self, name: str) -> Outcome | None:
        """Kill a Pod without a grace period."""
        pod = self._find_running_pod(name)
        if pod is None:
            return self._decline_line(name)
        if pod.status.phase == "Pending":  # only the Pod that it has replaced still has a process
            return refuse("starting")
        self.cluster.recording.record_pod_death(pod)
        self.cluster.kubelets.on[pod.spec.node_name].kill(pod)
        return None

    def terminate(self, name: str) -> Outcome | None:
        """Delete a Pod gracefully."""
        pod = self._find_running_pod(name)
        if pod is None and not self._is_gone(name):  # it is still starting
            pod = next((pod for pod in self.pods() if pod.name == name), None)
        if pod is None:
            return no_effect("gone")
        self.delete(pod)
        return no_effect("terminating") if pod.metadata.deletion_timestamp else None

    def set_readiness(self, name: str, *, is_ready: bool) -> Outcome | None:
        """Let a Pod's readiness probe pass or fail. The kubelet reports the change afterward."""
        pod = self._find_running_pod(name)
        if pod is None:
            return self._decline_line(name)
        self.cluster.open_gate(name, is_open=is_ready)
        if is_true(pod.status.conditions, GATE) == is_ready:
            return no_effect("probe_passes" if is_ready else "probe_fails")
        kind, opposite_kind = ("ready", "unready") if is_ready else ("unready", "ready")
        opposite_line = self.awaited.pop((opposite_kind, name), None)
        if pod.status.phase == "Running" and pod.metadata.deletion_timestamp:
            # Its kubelet reports no status before the containers have stopped.
            return no_effect("terminating")
        if pod.status.phase == "Running" and opposite_line:
            opposite_line.settle(no_effect("canceled"))
            return no_effect("canceled")
        self.awaited[kind, name] = self.cluster.script.line
        return None

    def roll_out(self) -> None:
        """Begin to replace every Pod."""
        self.cluster.call_next(partial(self._replace_pods, self.cluster.script.line))

    def _is_gone(self, name: str) -> bool:
        return bool(self.cluster.recording.pods[name].state == "dead")

    def _decline_line(self, name: str) -> Outcome:
        """Return the outcome of a line whose Pod has no process."""
        return no_effect("gone") if self._is_gone(name) else refuse("starting")

    def _find_running_pod(self, name: str) -> Pod | None:
        """Return a Pod if it has a process. A name that no Pod has had so far is an error."""
        running = {
            pod.name: pod
            for pod in self.pods()
            if pod.key in self.cluster.kubelets.on[pod.spec.node_name].runs
        }
        if name in self.cluster.nodes:
            raise ProxyRunError(
                f"{name} is a node, expected a Pod; only kube.simulate lets a Service lose a node"
            )
        if name not in self.cluster.recording.pods:
            names = ", ".join(running) or "none"
            raise ProxyRunError(f"{name} is not running at that time; running: {names}")
        return running.get(name)

    # -- settings ----------------------------------------------------------------------------------

    def set_rate(self, per_s: int) -> Outcome | None:
        """Set how many connections each client Pod opens per second."""
        cluster = self.cluster
        if per_s == cluster.given.requests_per_s:
            return no_effect("unchanged")
        cluster.given = cluster.given._replace(requests_per_s=per_s)
        for client in cluster.client_pods:
            client.set_rate(per_s)
        return None

    def send_customers(self, service: str, demand: str) -> Outcome:
        """Let customers call the Service."""
        own_service = self.cluster.service
        if service not in (own_service.name, own_service.key):
            raise ProxyRunError(f"there is no Service {service}, expected {own_service.name}")
        if self.cluster.protocol != "TCP":
            raise ProxyRunError(
                "the Service uses UDP, expected TCP, because customers open connections"
            )
        customers = read_demand(demand)
        if self._connections is not None:
            customers = customers._replace(connections=self._connections)
        return self.cluster.customers.begin(own_service.key, customers)

    def set_grace(self, grace_ms: int) -> Outcome | None:
        """Set how long a deleted Pod still serves. Pods that are terminating keep their time."""
        cluster = self.cluster
        if grace_ms == cluster.given.grace_ms:
            return no_effect("unchanged")
        cluster.given = cluster.given._replace(grace_ms=grace_ms)
        cluster.settings = cluster.settings._replace(stop_ms=grace_ms)
        for kubelet in cluster.kubelets.on.values():
            kubelet.change()
        return None

    def set_sync_period(self, period_ms: int) -> Outcome | None:
        """Set the minimum time between two syncs of a node."""
        cluster = self.cluster
        if period_ms == cluster.given.min_sync_ms:
            return no_effect("unchanged")
        cluster.given = cluster.given._replace(min_sync_ms=period_ms)
        for proxy in cluster.nodes.values():
            proxy.set_sync_period(period_ms)
        return None

    def set_affinity(self, affinity: str) -> Outcome | None:
        """Patch the `sessionAffinity` of the Service."""
        cluster = self.cluster
        seconds = read_affinity_s(affinity, self._first_affinity_s)
        if seconds == cluster.given.affinity_seconds:
            return no_effect("unchanged")
        cluster.given = cluster.given._replace(affinity_seconds=seconds)
        config = {"clientIP": {"timeoutSeconds": seconds}} if seconds else None
        patch = {"spec": {"sessionAffinity": affinity, "sessionAffinityConfig": config}}
        service = cluster.service
        self.connection.patch("services", service.name, patch, namespace=service.namespace)
        return None

    def set_connections(self, count: int) -> Outcome | None:
        """Set how many open connections the customers share, also those of later lines."""
        if count == self._connections:
            return no_effect("unchanged")
        self._connections = count
        for crowd in self.cluster.customers.crowds.values():
            crowd.share_connections(count)
        return None

    def set_mode(self, mode: str) -> Outcome | None:
        """Restart kube-proxy in another mode on every node."""
        cluster = self.cluster
        given = cluster.given._replace(**read_mode(mode))  # type: ignore[arg-type]  # two of its fields
        if given == cluster.given:
            return no_effect("unchanged")
        cluster.given = given
        for proxy in cluster.nodes.values():
            proxy.switch_mode()
        if cluster.chooser is None:  # a user's balancer does not use kube-proxy
            for service, crowd in cluster.customers.crowds.items():
                crowd.entrance = cluster.open_entrance(service)
        return None

    # -- Pods --------------------------------------------------------------------------------------

    def pods(self) -> list[Pod]:
        """Return the Pods that have not failed, sorted by the number in their name."""
        pods = (pod for pod in self._list_all_pods() if pod.status.phase != "Failed")
        return sorted(pods, key=lambda pod: parse_pod_number(pod.name))

    def _list_all_pods(self) -> list[Pod]:
        return list(self.connection.list("pods", namespace=self.cluster.service.namespace).items)

    def start(self, name: str) -> None:
        """Create a Pod, after removing the remains of an older one with the same name."""
        for old_pod in self._list_all_pods():
            if old_pod.name == name:
                self.delete(old_pod, grace_period_s=0)
        self.cluster.create_pod(name)
        self.awaited["ready", name] = self.cluster.script.line

    def delete(self, pod: Pod, **options: int) -> None:
        """Delete a Pod as kubectl does."""
        if options or not pod.metadata.deletion_timestamp:
            self.awaited["gone", pod.name] = self.cluster.script.line
            # The period also affects a Pod that `start` replaces, so it grows only for a queue.
            drain_s = DRAIN_S if self.cluster.customers.crowds else 0
            options.setdefault("grace_period_s", self.cluster.grace_s + drain_s)
        self.connection.delete(
            Pod, pod.name, namespace=pod.namespace, now_ms=self.cluster.now_ms, **options
        )

    def scale(self, count: int) -> Outcome | None:
        """Create or delete Pods until there are this many."""
        active_pods = self._list_active_pods()
        surge = self._list_surge()
        regular_pods = [pod for pod in active_pods if pod.name not in surge]
        # The extra Pod of a rollout does not count if it is about to take an old one's place.
        keeps_old_pod = any(pod.metadata.uid in self._old_uids for pod in regular_pods[:count])
        if keeps_old_pod:
            active_pods = regular_pods
        for pod in reversed(active_pods[count:]):
            self.delete(pod)
            self._surplus_uids.add(pod.metadata.uid)
        for _ in range(count - len(active_pods)):
            self.start(self.cluster.next_name())
        return no_effect("same_size") if count == len(active_pods) else None

    def _list_active_pods(self) -> list[Pod]:
        """Return the Pods that are neither deleted nor dead."""
        pods = [pod for pod in self.pods() if not pod.metadata.deletion_timestamp]
        # A Pod that has crashed at this instant still has the phase Running.
        return [pod for pod in pods if pod.status.phase != "Running" or not self._is_gone(pod.name)]

    def _list_surge(self) -> list[str]:
        """Return the new Pods for which rollouts are waiting."""
        lines = self.cluster.script.records
        return [
            line.outcomes[-1][1].values.pod for line in lines if line.reason == "new_pod_unready"
        ]

    def _replace_pods(self, line: RunningLine) -> None:
        """Replace every running Pod, one after another."""
        old_pods = [pod for pod in self._list_active_pods() if pod.status.phase == "Running"]
        if self._list_surge():
            line.settle(refuse("rolling"))
        elif old_pods:
            self._old_uids = {pod.metadata.uid for pod in old_pods}
            self._start_replacement(line, old_pods)
        else:
            line.settle(no_effect("no_pods"))

    def _start_replacement(self, line: RunningLine, old_pods: Sequence[Pod]) -> None:
        name = self.cluster.next_name()
        with line.acting():
            self.start(name)
        self._await_replacement(line, old_pods, name)

    def _await_replacement(self, line: RunningLine, old_pods: Sequence[Pod], name: str) -> None:
        """Delete the first of the old Pods as soon as the new Pod with this name is ready."""
        if self._is_gone(name):
            line.settle(refuse("new_pod_gone", pod=name))
            return
        line.settle(waiting("new_pod_unready", pod=name))
        pods = self._list_active_pods()
        if not any(pod.name == name and is_ready(pod) for pod in pods):
            poll = partial(self._await_replacement, line, old_pods, name)
            self.cluster.later(POLL_INTERVAL_US, poll)
            return
        active_uids = {pod.metadata.uid for pod in self._list_active_pods()}
        # Replacing a Pod that is gone would add one.
        old_pods = [pod for pod in old_pods if pod.metadata.uid in active_uids]
        remaining_pods = [pod for pod in old_pods[1:] if pod.metadata.uid not in self._surplus_uids]
        if old_pods and old_pods[0].metadata.uid in active_uids:
            with line.acting():
                self.delete(old_pods[0])
        if remaining_pods:
            self._start_replacement(line, remaining_pods)
        else:
            line.settle(Outcome())
