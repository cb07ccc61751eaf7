"""The kubelet of one node: `kube.kubelet` manages the Pods, and this module adds the clock and the
connection to the API server.

The class `Kubelet` contains the actual state of its node, which it reports to the API server later.
If a node crashes, its containers are lost without a report. If only the kubelet stops, its
containers keep running, but are not managed.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.api.reader import AMOUNTS, DISK
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.known_images.http import HttpRequest, HttpResponse
from k8sedu.kube.kubelet.admission import resources_occupied_by
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.ephemeral import images_of
from k8sedu.kube.kubelet.pod_workers import PodWorkerAction, PodWorkers
from k8sedu.kube.kubelet.port_server import is_open, is_private, respond_to_text
from k8sedu.kube.kubelet.probing import Asked
from k8sedu.kube.kubelet.records import ContainerEvent, Released, Reported
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.server import Fetch
from k8sedu.kube.kubelet.static_pods import is_mirror
from k8sedu.kube.kubelet.worker import RESYNC_MS, RETRY_MS, KubeletAction, PodWorker
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.container_behavior import add_scenario_probes, set_behaviors
from k8sedu.kube.sim.disks import Disks
from k8sedu.kube.sim.earlier_runs import has_earlier_runs, resume
from k8sedu.kube.sim.finding_record import FindingRecord
from k8sedu.kube.sim.node_status import NodeStatusReporter
from k8sedu.kube.sim.nodes import node_ip
from k8sedu.kube.sim.pod_addresses import PodAddresses
from k8sedu.kube.sim.pod_queues import NodeQueues
from k8sedu.kube.sim.pod_reporter import PodReporter
from k8sedu.kube.sim.static_pods import StaticPods
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.sharing import Shared

WORKER_BACKOFF_US = 10_000_000
"""The delay before a Pod's worker is restarted after an error."""


class ProbeWitness(Protocol):
    """The customers, among whose requests a probe may have to wait."""

    def follow_probe(self, pod: Pod, asked: Asked) -> None:
        """Note that a kubelet has sent a probe."""


class KubeletContext(ComponentContext, Protocol):
    """The parts of the cluster that a kubelet uses."""

    scenario: Scenario
    """The behavior of containers."""
    own_nodes: tuple[Node, ...]

    @property
    def customers(self) -> ProbeWitness:
        """The customers of all Services."""
        ...


class Kubelet:
    """The actual state of one node.

    Args:
        cluster: the time, the API server, and the behavior of containers.
        name: the name of the node.
        number: the number of the node, which determines its addresses.
        disks: the volumes of all nodes.
        fetch: the function that runs `curl` in a container.
    """

    def __init__(
        self, cluster: KubeletContext, name: str, number: int, *, disks: Disks, fetch: Fetch
    ) -> None:
        self.cluster = cluster
        self.name = name
        self.number = number
        self.disks = disks
        self.has_power = True
        self.is_reachable = True
        self.works = True
        """Whether the kubelet's process is running."""
        self.pods: dict[str, Pod] = {}
        """UID → the latest version of each Pod on this node."""
        self._removed: dict[str, None] = {}
        """The UIDs of Pods that are no longer in the API server, until their workers are done."""
        self.addresses = PodAddresses(number)
        self.pod_names: dict[str, str] = {}
        """Address → the last Pod that has got it. A stale rule still points at that Pod."""
        self.connection = cluster.connect(f"kubelet/{name}", node=name)
        host = name if cluster.settings.has_detailed_nodes else ""
        self.reporter = PodReporter(cluster, self.connection, self.pods, host=host)
        self.writes_pod_events = True
        self.node_status = NodeStatusReporter(cluster, self.connection, name)
        rng = stream(cluster.seed, "kubelet", name)
        list_ms = cluster.settings.list_ms
        self.workers = PodWorkers(
            cluster.scenario,
            rng,
            memory=AMOUNTS["memory"],
            disk=DISK,
            host_ip=node_ip(number),
            list_ms=rng.randrange(list_ms),
            list_every_ms=list_ms,
            files=disks.files,
            most_wait_ms=RETRY_MS if cluster.settings.has_detailed_nodes else RESYNC_MS,
        )
        self.workers.fetch = fetch
        self.workers.failed = self._restart_worker
        self.static = StaticPods(self)
        self.findings = FindingRecord()
        self.queues = NodeQueues(self, cluster)
        self._planned_ms: int | None = None
        """The next time at which the workers run."""
        self._frame = Shared(self._build_frame)

    @property
    def can_speak(self) -> bool:
        """Whether the kubelet is running and can reach the API server."""
        return self.has_power and self.works and self.is_reachable

    @property
    def runs(self) -> tuple[str, ...]:
        """The keys (`namespace/name`) of the Pods whose containers run here."""
        return tuple([pod.key for pod in self.running])

    @property
    def running(self) -> list[Pod]:
        """The Pods whose containers run here."""
        return [
            self.pods[uid]
            for uid, worker in self.workers.workers.items()
            if worker.runtime.seen.running
        ]

    def serves(self, ip: str, port: int = 0) -> bool:
        """Return whether a container responds to other machines at this address."""
        return self.is_reachable and self.serves_locally(ip, port)

    def serves_locally(self, ip: str, port: int = 0) -> bool:
        """Return whether a container responds at this address. If a port is given and every
        container is described as listening on a different port, none responds.
        """
        worker = self.workers.workers.get(self.addresses.owners.get(ip, ""))
        if worker is None or not self.has_power:
            return False
        serves = worker.server.serves(port, now_ms=self.cluster.now_ms)
        self._report_guesses(worker)
        return serves

    def _report_guesses(self, worker: PodWorker) -> None:
        """Schedule the events about what was just assumed about a Pod's ports."""
        if worker.runtime.commands.guesses.pending:
            self.workers.report_guesses(worker.pod.metadata.uid, now_ms=self.cluster.now_ms)
            self._schedule_workers()

    @property
    def version(self) -> tuple[bool, bool, bool, int]:
        """A value that changes whenever the frame may have changed."""
        changes = self.workers.changes + self.findings.changes
        return self.has_power, self.is_reachable, self.works, changes

    def frame(self) -> Frozen:
        """Return the actual state of the node."""
        return self._frame.get(self.name, *self.version)

    def _build_frame(self, has_power: bool, is_reachable: bool, works: bool, _: int) -> Frozen:  # noqa: FBT001 (the parts of a frame)
        return Frozen(
            has_power=has_power,
            is_reachable=is_reachable,
            works=works,
            runs=self.runs,
            findings=self.findings.frame(self.pods),
        )

    # -- changes in the API ------------------------------------------------------------------------

    def handle_pod(self, pod: Pod) -> None:
        """Handle a new or changed Pod of this node."""
        uid = pod.metadata.uid
        is_new = pod.metadata.uid not in self.workers.workers
        if not self.can_speak:
            return
        if is_new and (pod.status.phase in FINISHED or uid in self.pods):
            # A rejected Pod has no worker that would complete its deletion.
            if pod.status.phase in FINISHED and pod.metadata.deletion_grace_period_seconds:
                self.reporter.remove(pod)
            return
        if is_mirror(pod):
            self.static.see(pod)
        else:
            self.run(pod)

    def run(self, pod: Pod) -> None:
        """Start or update a Pod."""
        uid = pod.metadata.uid
        is_new = pod.metadata.uid not in self.workers.workers
        has_new_image = not is_new and images_of(self.pods[uid]) != images_of(pod)
        # A mirror Pod represents its static Pod, so it is not replaced.
        if uid not in self.pods or not is_mirror(self.pods[uid]):
            self.pods[uid] = pod
        node = self._read_node() if is_new else None
        if node is not None:
            self._refresh_allocatable(pod, node)
        ip = self._allocate_address(pod) if is_new else ""
        probed_pod = add_scenario_probes(pod, self.cluster.scenario)
        now_ms = self.cluster.now_ms
        actions = []
        if is_new and has_earlier_runs(pod):
            resume(self.workers, probed_pod, now_ms=now_ms, pod_ip=ip)
        else:
            actions = self.workers.update(probed_pod, now_ms=now_ms, pod_ip=ip, node=node)
        if uid not in self.workers.workers:  # admission rejected the Pod
            self._release_resources(uid)
        elif is_new or has_new_image or pod.spec.ephemeral_containers:
            self._set_behaviors(self.workers.workers[uid].runtime, pod)
        self._report_actions(actions)

    def _allocate_address(self, pod: Pod) -> str:
        """Allocate an address. Finished Pods give up theirs when there is no other."""
        if self.addresses.is_full:
            for uid, worker in self.workers.workers.items():
                if worker.stage == "finished":
                    self.addresses.release(uid)
        ip = self.addresses.allocate(pod.metadata.uid, earlier=pod.status.pod_ip)
        self.pod_names[ip] = pod.name
        return ip

    def _read_node(self) -> Node | None:
        """Return the node's object, or None if the API server does not provide it. A real kubelet
        has the object in its cache, so this does not count as a request.
        """
        try:
            node: Node = self.connection.server.get(Node, self.name)
        except ApiError:
            return None
        return node

    def _refresh_allocatable(self, pod: Pod, node: Node) -> None:
        """Read the node's resources again if a Pod requests one that the node did not have when it
        was registered, such as a device.
        """
        allocatable = self.workers.allocation.allocatable
        if allocatable is not None and any(
            name not in allocatable for name in resources_occupied_by(pod)
        ):
            self.workers.allocation.allocatable = whole(node.status.allocatable)

    def forget(self, pod: Pod) -> None:
        """Handle a Pod that was removed from the API server."""
        if is_mirror(pod):
            self.static.forget(pod)
            return
        self._removed[pod.metadata.uid] = None
        self.workers.forget(pod.metadata.uid, now_ms=self.cluster.now_ms)
        self._release_resources(pod.metadata.uid)
        self._schedule_workers()
        self._drop_removed()

    def _drop_removed(self) -> None:
        """Drop the removed Pods whose workers are done."""
        for uid in [uid for uid in self._removed if uid not in self.workers.workers]:
            del self._removed[uid]
            self.pods.pop(uid, None)
            self.findings.drop(uid)

    def adopt(self, pod: Pod) -> None:
        """Add a Pod whose containers are already running when the cluster starts."""
        uid = pod.metadata.uid
        now_ms = self.cluster.now_ms
        self.pods[uid] = pod
        runtime = self.workers.new_runtime(uid)
        self._set_behaviors(runtime, pod)
        runtime.run_sandbox(0)
        for container in pod.spec.containers:
            runtime.start(runtime.create(container, restart_count=0), now_ms=now_ms)
        ip = self.addresses.allocate(uid)
        self.pod_names[ip] = pod.name
        self.workers.adopt(pod, runtime, now_ms=now_ms, pod_ip=ip)
        self._report_actions(self.workers.step(now_ms))

    def kill(self, pod: Pod) -> None:
        """Kill all processes of a Pod at once."""
        self.workers.kill(pod.metadata.uid, now_ms=self.cluster.now_ms)
        self._report_actions(self.workers.step(self.cluster.now_ms))

    def change(self) -> None:
        """Apply the new behavior after the scenario has changed how containers behave."""
        self.workers.change(self.cluster.scenario, now_ms=self.cluster.now_ms)
        for uid, worker in self.workers.workers.items():
            self._set_behaviors(worker.runtime, self.pods[uid])
        self._schedule_workers()

    def execute(self, uid: str, container: str, words: list[str]) -> Output | None:
        """Run a command in a container. Return None if the container is not running."""
        worker = self.workers.workers.get(uid)
        if worker is None:
            return None
        if all(record.name != container for record in worker.runtime.seen.running):
            return None
        result = self.workers.execute(uid, container, words, now_ms=self.cluster.now_ms)
        self._schedule_workers()
        return result

    def respond(self, uid: str, port: int, request: HttpRequest) -> HttpResponse | None:
        """Return a Pod's response to a request, or None if no container listens on the port."""
        response = self.workers.respond(uid, port, request, now_ms=self.cluster.now_ms)
        self._schedule_workers()
        return response

    def listens(self, uid: str, port: int) -> bool:
        """Return whether a container of a Pod listens on a port."""
        worker = self.workers.workers.get(uid)
        if worker is None:
            return False
        listens = is_open(worker, port, now_ms=self.cluster.now_ms)
        self._report_guesses(worker)
        return listens

    def listens_privately(self, uid: str, port: int) -> bool:
        """Return whether a container of a Pod listens on a port only at a loopback address."""
        worker = self.workers.workers.get(uid)
        return worker is not None and is_private(worker, port, now_ms=self.cluster.now_ms)

    def converse(
        self, uid: str, port: int, text: str, *, client: str, is_udp: bool = False
    ) -> str | None:
        """Return a Pod's response to plain text on a port, or None if it does not respond."""
        response = respond_to_text(
            self.workers.workers[uid],
            port,
            text,
            self.workers.fetch,
            client=client,
            is_udp=is_udp,
            now_ms=self.cluster.now_ms,
        )
        self._report_guesses(self.workers.workers[uid])
        return response

    def _set_behaviors(self, runtime: ContainerRuntime, pod: Pod) -> None:
        """Set the behavior of a Pod's containers in its runtime, and how long their images take to
        pull.
        """
        set_behaviors(runtime, pod, self.cluster.scenario, self.cluster.settings)
        runtime.queues.follow_runtime()

    # -- time --------------------------------------------------------------------------------------

    def wake_worker(self, uid: str) -> None:
        """Let the worker of a Pod notice what its requests have changed."""
        self.workers.wake(uid, now_ms=self.cluster.now_ms)
        self._schedule_workers()

    def _schedule_workers(self) -> None:
        """Schedule the workers for the next time at which they have something to do."""
        due_ms = self.workers.next_ms
        if due_ms is not None and (self._planned_ms is None or due_ms < self._planned_ms):
            self._planned_ms = due_ms
            delay_us = max(0, due_ms * 1_000 - self.cluster.now_us)
            self.cluster.later(delay_us, lambda: self._run_workers(due_ms))

    def _run_workers(self, due_ms: int) -> None:
        if self._planned_ms != due_ms:  # an earlier run has replaced this one
            return
        self._planned_ms = None
        if not (self.has_power and self.works):
            return
        old_conditions = self.workers.conditions
        actions = self.workers.step(self.cluster.now_ms)
        if self.workers.conditions != old_conditions:
            # A real kubelet may report the pressure up to ten seconds later, and rejects Pods in
            # the meantime.
            self.renew()
            self.node_status.write_events(old_conditions, self.workers.conditions)
        self._report_actions(actions)
        self._drop_removed()

    def _report_actions(self, actions: Sequence[PodWorkerAction]) -> None:
        """Report the workers' actions to the API server."""
        self.queues.follow_actions(actions)
        for uid, action in actions:
            self.note_finding(uid, action)
            if isinstance(action, Reported):
                self.reporter.send_status(uid, action.status)
            elif isinstance(action, ContainerEvent) and self.writes_pod_events:
                self.reporter.write_event(uid, action)
            elif isinstance(action, Released):
                self._release_resources(uid)
                self.reporter.remove(self.pods[uid])
            elif isinstance(action, Asked) and uid in self.pods:
                self.cluster.customers.follow_probe(self.pods[uid], action)
        self._schedule_workers()

    def note_finding(self, uid: str, action: KubeletAction) -> None:
        """Keep what an action says about a Pod, if the run keeps reasons in its frames."""
        if self.cluster.recording.decisions is not None:
            self.findings.follow(uid, action, self.cluster.now_ms)

    def resend_status(self, uid: str) -> None:
        """Send the status of a Pod again, even if it has not changed."""
        if uid in self.workers.workers:
            self.reporter.send_status(uid, self.workers.workers[uid].pod.status)

    def register(self, document: Mapping[str, Any]) -> Node:
        """Create the node in the API server."""
        node = self.node_status.register(document)
        self.workers.allocation.allocatable = whole(node.status.allocatable)
        return node

    def renew(self) -> None:
        """Send a heartbeat and the status of the node."""
        if self.can_speak:
            self.node_status.renew(
                self.workers.conditions, self.disks.list_volumes_in_use(self.name)
            )

    def _release_resources(self, uid: str) -> None:
        """Release the volumes and the address of a Pod."""
        self.disks.unmount(self.name, uid)
        self.addresses.release(uid)

    def _restart_worker(self, uid: str, error: Exception) -> None:
        """Kill the containers of a Pod whose worker had an error, and restart this worker."""
        if not self.cluster.survives(error, f"kubelet/{self.name}", self.pods[uid]):
            raise error
        self.workers.workers[uid].runtime.lose_power(self.cluster.now_ms)

        def restart() -> None:
            if uid in self.workers.workers:
                self.workers.restart_worker(uid, now_ms=self.cluster.now_ms)
                self._schedule_workers()

        self.cluster.later(WORKER_BACKOFF_US, restart)

    # -- failing -----------------------------------------------------------------------------------

    def lose_power(self) -> None:
        """Turn off the machine. Its containers are lost."""
        self.has_power = False
        self.findings.clear(self.cluster.now_ms)
        self.workers.files.lose_power(set(self.workers.workers))
        for worker in self.workers.workers.values():
            worker.runtime.lose_power(self.cluster.now_ms)

    def restart_process(self) -> None:
        """Restart the kubelet. It has lost its state, but resumes managing running containers."""
        self.workers.restart(now_ms=self.cluster.now_ms)
        self._schedule_workers()
