"""The Pods of one node, with a worker for each.

Other files manage what the Pods share: which Pods are admitted (`allocation_manager`), when the
memory is full (`memory`), and which Pods are evicted (`eviction_monitor`).

The simulation drives this class. It reads `next_ms`, calls `step` at that time, and handles the
returned actions.

Source: kubernetes 1.35, pkg/kubelet/pod_workers.go and kubelet.go (HandlePodAdditions,
HandlePodUpdates).
Left out: the resources that the system itself uses.
"""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import NamedTuple

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.known_images.http import HttpRequest, HttpResponse
from k8sedu.kube.kubelet.admission import failed_predicate, unsupported_setting
from k8sedu.kube.kubelet.allocation_manager import AllocationManager
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.configuration import lookup_empty_object
from k8sedu.kube.kubelet.disk import NodeDisk
from k8sedu.kube.kubelet.eviction import EvictionManager
from k8sedu.kube.kubelet.eviction_monitor import EvictionMonitor
from k8sedu.kube.kubelet.image_gc import ImageRecords
from k8sedu.kube.kubelet.memory import NodeMemory
from k8sedu.kube.kubelet.messages import FAILED_PREDICATES, NODE_HAD_CONDITION
from k8sedu.kube.kubelet.phase import FINISHED
from k8sedu.kube.kubelet.pleg import LIST_MS
from k8sedu.kube.kubelet.port_server import is_reachable, list_open_ports, page_status, respond
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Reported
from k8sedu.kube.kubelet.resizing import resize_event, undo_resize
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.server import Fetch, execute, view_inside_container
from k8sedu.kube.kubelet.thresholds import EvictionSettings
from k8sedu.kube.kubelet.volumes import Files
from k8sedu.kube.kubelet.work_queue import WorkQueue
from k8sedu.kube.kubelet.worker import RESYNC_MS, KubeletAction, PodWorker


class PodWorkerAction(NamedTuple):
    """The kubelet's actions for one Pod."""

    uid: str
    done: KubeletAction


class PodWorkers:
    """Manages all Pods of a node.

    >>> from k8sedu.kube.kubelet.behavior_language import read_scenario
    >>> workers = PodWorkers(read_scenario("app: leaks 50Mi/s"), Random(1), memory="2Gi")
    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web", "uid": "1"},
    ...         "spec": {"containers": [{"name": "app", "image": "app:v1"}]},
    ...     }
    ... )
    >>> workers.update(pod, now_ms=0)
    []
    >>> while workers.next_ms is not None and (now_ms := workers.next_ms) < 60_000:
    ...     for happening in workers.step(now_ms):
    ...         if isinstance(happening.done, Reported) and happening.done.status.reason:
    ...             print(now_ms, happening.done.status.phase, happening.done.status.reason)
    40000 Failed Evicted

    Args:
        scenario: the behavior of containers and images.
        random: the random generator of the workers.
        memory: the node's memory; empty for no limit.
        settings: the eviction settings.
        host_ip: the address of the node.
        list_ms: the offset within each second at which the kubelet lists the containers.
        is_brief: whether to skip probes that change nothing.
        list_every_ms: the time between two such lists.
        files: the files that containers write and read; shared by the nodes of a cluster.
        disk: the size of the disk; empty for no limit.
        most_wait_ms: the longest wait for the next sync after a failure; see `PodWorker`.
    """

    def __init__(
        self,
        scenario: Scenario,
        random: Random,
        *,
        memory: str = "",
        settings: EvictionSettings | None = None,
        host_ip: str = "",
        list_ms: int = 0,
        is_brief: bool = True,
        list_every_ms: int = LIST_MS,
        files: Files | None = None,
        disk: str = "",
        most_wait_ms: int = RESYNC_MS,
    ) -> None:
        self.scenario = scenario
        self.random = random
        self.files = files or Files(lookup_empty_object)
        self.fetch: Fetch | None = None
        """Sends the requests of `curl`; None if the node runs without a cluster."""
        self.workers: dict[str, PodWorker] = {}
        self.failed: Callable[[str, Exception], None] | None = None
        """Called with the UID of a Pod if its worker has an error. Without it, the error is raised.
        """
        self.changes = 0
        """A counter that increases when a Pod is added or removed, or when the runtime reports a
        change. While it stays the same, the running containers are the same.
        """
        self._new_worker = partial(
            PodWorker,
            host_ip=host_ip,
            list_ms=list_ms,
            compare_ms=list_ms,
            list_every_ms=list_every_ms,
            is_brief=is_brief,
            most_wait_ms=most_wait_ms,
        )
        self._queue = WorkQueue()
        self.allocation = AllocationManager(self.workers)
        self.memory = NodeMemory(Quantity(memory or "0"), self.workers)
        size = Quantity(disk or "0")
        self.disk = NodeDisk(size.value, ImageRecords(set()))
        self.disk.images.learn(scenario.images)
        capacity = {
            "memory.available": self.memory.capacity,
            "nodefs.available": size,
            "imagefs.available": size,
        }
        self.eviction = EvictionMonitor(
            EvictionManager(settings, capacity=capacity),
            memory=self.memory,
            disk=self.disk,
            workers=self.workers,
        )

    @property
    def conditions(self) -> tuple[str, ...]:
        """The pressure that the node is under, such as `MemoryPressure`."""
        return self.eviction.manager.conditions

    # -- Pods are created, changed and deleted -----------------------------------------------------

    def update(
        self, pod: Pod, *, now_ms: int, pod_ip: str = "", node: Node | None = None
    ) -> list[PodWorkerAction]:
        """Accept a new or changed Pod from the API server. If the kubelet rejects a new Pod, return
        the rejection.

        Args:
            pod: the object.
            now_ms: the time.
            pod_ip: the address of its sandbox, if the Pod is new.
            node: the node, whose labels and taints must suit a new Pod.
        """
        uid = pod.metadata.uid
        if uid in self.workers:
            return self._update_running_pod(pod, now_ms)
        if pod.metadata.deletion_timestamp is None:
            if pod.status.phase in FINISHED:
                return []
            if rejection := self._check_admission(pod, node):
                return [PodWorkerAction(uid, action) for action in rejection]
        self.adopt(pod, self.new_runtime(uid), now_ms=now_ms, pod_ip=pod_ip)
        return []

    def _check_admission(
        self, pod: Pod, node: Node | None
    ) -> tuple[ContainerEvent, Reported] | None:
        """Return why a new Pod is rejected, or None if it is admitted."""
        if not self.eviction.manager.admits(pod):
            return refusal(
                "Evicted", NODE_HAD_CONDITION.format(conditions=" ".join(self.conditions))
            )
        if unsupported := unsupported_setting(pod, node):
            return refusal(unsupported.reason, unsupported.message)
        missing = self.allocation.insufficient(pod)
        if missing is not None:
            return refusal(missing.reason, missing.message)
        reason = failed_predicate(pod, node, is_port_taken=self.allocation.has_port_conflict(pod))
        return refusal(reason, FAILED_PREDICATES[reason]) if reason else None

    def _update_running_pod(self, pod: Pod, now_ms: int) -> list[PodWorkerAction]:
        """Update a running Pod. If the Pod requests more than the node has left, the Pod is not
        resized, and its status shows this.
        """
        uid = pod.metadata.uid
        worker = self.workers[uid]
        actions: list[PodWorkerAction] = []
        refused = self.allocation.resize(pod)
        if refused is not None:
            if worker.hold_size(refused.condition):
                event = resize_event(pod, refused.reason.lower(), error=refused.message)
                actions.append(PodWorkerAction(uid, event))
            pod = undo_resize(pod, worker.pod)
        worker.update(pod)
        self._schedule_worker(uid, now_ms)
        return actions

    def new_runtime(self, uid: str) -> ContainerRuntime:
        """Create a container runtime for one Pod, with the images and files of the node."""
        return ContainerRuntime(
            self.scenario.behaviors,
            images=self.scenario.images,
            present=self.disk.images.present,
            uid=uid,
            files=self.files,
        )

    def adopt(self, pod: Pod, runtime: ContainerRuntime, *, now_ms: int, pod_ip: str = "") -> None:
        """Manage a Pod whose containers may already be running, as a kubelet does after its own
        restart.
        """
        uid = pod.metadata.uid
        self._queue.add(uid)
        self.allocation.allocate(pod)
        random = Random(self.random.getrandbits(64))
        worker = self._new_worker(pod, runtime, random, now_ms=now_ms, pod_ip=pod_ip)
        self.workers[uid] = worker
        runtime.changed = self._note_change
        self._note_change()
        runtime.commands.look = lambda container, _: view_inside_container(
            worker, container.name, self.fetch
        )
        runtime.listens = lambda port: is_reachable(worker, port, now_ms=0)
        runtime.page_status = partial(page_status, worker)
        worker.syncer.probers.list_ports = partial(list_open_ports, worker)
        if pod.metadata.deletion_timestamp is not None:
            worker.leave()
        self._schedule_worker(uid, now_ms)

    def forget(self, uid: str, *, now_ms: int) -> None:
        """Forget a Pod whose object has been removed from the API server."""
        if uid in self.workers:
            self.workers[uid].forget()
            self._schedule_worker(uid, now_ms)

    def restart(self, *, now_ms: int) -> None:
        """Restart the kubelet itself. Its back-offs and probe results are lost, and the containers
        keep running.
        """
        self.eviction.restart()
        for uid in [uid for uid, worker in self.workers.items() if worker.stage != "finished"]:
            self.restart_worker(uid, now_ms=now_ms)

    def restart_worker(self, uid: str, *, now_ms: int) -> None:
        """Restart the worker of one Pod, whose containers keep running."""
        worker = self.workers[uid]
        self.adopt(worker.pod, worker.runtime, now_ms=now_ms, pod_ip=worker.pod_ip)

    # -- user actions on containers ----------------------------------------------------------------

    def kill(self, uid: str, *, now_ms: int, container: str = "") -> None:
        """Kill all processes of a Pod or of one container."""
        runtime = self.workers[uid].runtime
        for record in runtime.seen.running:
            if container in {"", record.name}:
                runtime.kill(record.name, now_ms=now_ms)
        self._schedule_worker(uid, now_ms)

    def execute(
        self, uid: str, container: str, words: list[str], *, now_ms: int, fetch: Fetch | None = None
    ) -> Output:
        """Run a command in a running container. `fetch` replaces the node's own network."""
        output = execute(
            self.workers[uid], container, words, now_ms=now_ms, fetch=fetch or self.fetch
        )
        self.workers[uid].stir(now_ms)
        self._schedule_worker(uid, now_ms)
        return output

    def respond(
        self, uid: str, port: int, request: HttpRequest, *, now_ms: int
    ) -> HttpResponse | None:
        """Return a Pod's response to a request, or None if no container listens on the port."""
        response = respond(self.workers[uid], port, request, self.fetch, now_ms=now_ms)
        self.workers[uid].stir(now_ms)
        self._schedule_worker(uid, now_ms)
        return response

    def report_guesses(self, uid: str, *, now_ms: int) -> None:
        """Wake the worker of a Pod, so that it writes the events about new guesses."""
        self._schedule_worker(uid, now_ms)

    def wake(self, uid: str, *, now_ms: int) -> None:
        """Wake the worker of a Pod, because requests have changed its probes or its end."""
        if uid in self.workers:
            self.workers[uid].stir(now_ms)
            self._schedule_worker(uid, now_ms)

    def lose_sandbox(self, uid: str, *, now_ms: int) -> None:
        """End the pause container of a Pod."""
        self.workers[uid].runtime.lose_sandbox()
        self._schedule_worker(uid, now_ms)

    def change_container(
        self, uid: str, container: str, behavior: Behavior, *, now_ms: int
    ) -> None:
        """Change the behavior of one container from now on."""
        self.workers[uid].runtime.change(container, behavior)
        self.workers[uid].stir(now_ms)
        self._schedule_worker(uid, now_ms)
        self._plan_resources(now_ms)

    def change(self, scenario: Scenario, *, now_ms: int) -> None:
        """Change the behavior of containers from now on. A run that is in progress still ends at
        the time that was planned.
        """
        self.scenario = scenario
        self.disk.images.learn(scenario.images)
        for uid, worker in list(self.workers.items()):
            worker.runtime.behaviors = dict(scenario.behaviors)
            worker.runtime.images = dict(scenario.images)
            worker.stir(now_ms)
            self._schedule_worker(uid, now_ms)
        self._plan_resources(now_ms)

    # -- time --------------------------------------------------------------------------------------

    @property
    def next_ms(self) -> int | None:
        """The time of the next step, or None if it depends on an outside event."""
        due = (self._queue.next_ms, self.eviction.next_ms, self.memory.next_ms)
        return min((time_ms for time_ms in due if time_ms is not None), default=None)

    def step(self, now_ms: int) -> list[PodWorkerAction]:
        """Do everything that is due. Return the actions in order."""
        actions: list[PodWorkerAction] = []
        if self.memory.next_ms is not None and self.memory.next_ms <= now_ms:
            killed_uid = self.memory.kill(now_ms)
            if killed_uid is not None:
                self._schedule_worker(killed_uid, now_ms)
        if self.eviction.next_ms is not None and self.eviction.next_ms <= now_ms:
            actions += self._evict_pods(now_ms)
        while (uid := self._queue.take(now_ms)) is not None:
            try:
                actions += [
                    PodWorkerAction(uid, action) for action in self.workers[uid].step(now_ms)
                ]
                self._schedule_worker(uid, now_ms)
            except Exception as error:
                if self.failed is None:
                    raise
                self.failed(uid, error)
        calls = [(uid, action) for uid, action in actions if isinstance(action, Call)]
        for uid, call in calls:
            if call.name == "exit" and uid in self.workers:
                worker = self.workers[uid]
                self.disk.keep(worker.pod, worker.runtime, str(call.about), now_ms)
        if calls:
            self._plan_resources(now_ms)
        return actions

    def _evict_pods(self, now_ms: int) -> list[PodWorkerAction]:
        """Evict Pods if the node runs short of resources or if they exceed their limits."""
        actions = []
        for pod, grace_s, message in self.eviction.synchronize(now_ms):
            uid = pod.metadata.uid
            actions.append(PodWorkerAction(uid, self.workers[uid].evict(message, grace_s=grace_s)))
            self._schedule_worker(uid, now_ms)
        self._plan_resources(now_ms)
        return actions

    def _note_change(self) -> None:
        self.changes += 1

    def _schedule_worker(self, uid: str, now_ms: int) -> None:
        """Update the time when a worker is due next. Remove the worker of a deleted Pod when the
        worker is done.
        """
        worker = self.workers[uid]
        due_ms = worker.next_ms
        if due_ms is not None:
            self._queue.put(uid, max(due_ms, now_ms))
            return
        self._retire_worker(uid)

    def release_gone(self, uid: str) -> None:
        """Remove the worker of a Pod that is gone, without waiting for its next list."""
        if uid in self.workers and self.workers[uid].stage == "finished":
            self._retire_worker(uid)

    def _retire_worker(self, uid: str) -> None:
        worker = self.workers[uid]
        if self._queue.remove(uid) and worker.stage == "finished":
            self.files.drop("pod", uid)
            self.disk.drop(uid)
        if worker.sync.is_gone:
            del self.workers[uid]
            self._queue.drop(uid)
            self._note_change()
            self.allocation.release(uid)

    def _plan_resources(self, now_ms: int) -> None:
        """Recompute when the memory will be full, and when the kubelet next checks memory and disk.
        Call this after containers have started, terminated or changed.
        """
        if self.memory.capacity or self.disk.capacity:
            self.memory.plan(now_ms)
            self.eviction.plan(now_ms)


def refusal(reason: str, message: str) -> tuple[ContainerEvent, Reported]:
    """Return the status of a Pod that the kubelet rejects.

    >>> refusal("Evicted", "The node had condition: [MemoryPressure]. ")[1].status.message
    'Pod was rejected: The node had condition: [MemoryPressure]. '
    """
    status = PodStatus(phase="Failed", reason=reason, message=f"Pod was rejected: {message}")
    return ContainerEvent("Warning", reason, "", message), Reported(status)
