"""The cluster of a run: a variant of the one in `kube.sim`, with given nodes and Pods, and a
scheduler that records its steps.

The API server, the kubelets, the heartbeats and the controllers for nodes, taints and
PodDisruptionBudgets are the same as in `kube.sim`. Only the Pods of a workload differ: they are
created one by one with names that contain their task, so `web-0-2` is the second Pod of the task
`web/0`.

Left out: the loops of the workloads' controllers (see `replacements`), the kubelets' Events about
Pods, and the network.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cached_property, partial
from random import Random
from typing import TYPE_CHECKING, Any, cast

from k8sedu.kube.api import selectors, times
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.kinds import RESOURCES
from k8sedu.kube.api.objects import Node, Pod, PodDisruptionBudget
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.disruption import DisruptionController
from k8sedu.kube.controllers.nodes.node_lifecycle import (
    NodeLifecycleConfig,
    NodeLifecycleController,
)
from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.kubelet.admission import find_rejected
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.sim.inputs import (
    ArrivalBatch,
    Document,
    Inputs,
    PlannedPod,
    plan_added_pod,
)
from k8sedu.kube.scheduler.sim.orders import is_command
from k8sedu.kube.scheduler.sim.recording import Recording
from k8sedu.kube.scheduler.sim.replacements import owner_kind
from k8sedu.kube.scheduler.sim.scheduler import RecordedScheduler
from k8sedu.kube.scheduler.sim.settings import USER, RunError, Settings
from k8sedu.kube.scheduler.sim.task_pods import TaskPods
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.container_behavior import RUNS_MS
from k8sedu.kube.sim.controller_manager import ControllerFactory, ControllerManager
from k8sedu.kube.sim.settings import Settings as ClusterSettings
from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.outcomes import refuse
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome
from k8sedu.workload.pod_templates import name_job

if TYPE_CHECKING:
    from k8sedu.kube.kubectl import Kubectl

RETRY_US = 1_000_000
KINDS = {kind.KIND: kind for kind in RESOURCES.values()}


class ScheduleCluster(Cluster):
    """A cluster with a scheduler."""

    RECORDING = Recording
    PROGRAMS = (RecordedScheduler, ControllerManager)
    recording: Recording

    def __init__(self, inputs: Inputs, given: Settings, recorder: Recorder, *, seed: int) -> None:
        self.inputs = inputs
        self.given = given
        self.has_frames = recorder.frames
        self.readmitted: list[Pod] = []
        """The replacements to which admission has given another request or priority."""
        self.inadmissible: list[tuple[Pod, str]] = []
        """The Pods that run from the start although a kubelet would reject them, and why."""
        self.added_jobs: dict[str, Frozen] = {}
        self.added_pods: dict[str, Frozen] = {}
        """What the script has added to the parameters `jobs` and `pods`."""
        self.jobs_line: int | None = None
        """The number of the line `jobs` that is in effect."""
        settings = ClusterSettings(
            nodes=0,
            etcd_members=0,
            duration_ms=given.duration_ms,
            requests_per_s=0,
            request_ms=0,
            watch_ms=given.watch_ms,
            start_ms=given.start_ms,
            stop_ms=given.stop_ms,
            job_ms=given.duration_ms + 1,
            heartbeat_ms=given.heartbeat_ms,
            list_ms=1,
        )
        super().__init__(settings, recorder, seed=seed)
        for part in inputs.running:
            self.recording.runs_already(part)
        for entrance in inputs.entrances:
            self.later(entrance.at_ms * 1_000, partial(self._submit_arrival, entrance))
        self.admin = self.connect("kubectl")
        """The connection for the commands of the script."""

    @cached_property
    def admin_kubectl(self) -> Kubectl:
        """The client for commands. It loads on first use, because most runs have no command."""
        from k8sedu.kube.kubectl import Kubectl

        return Kubectl(cast(ApiServer, self.admin))

    def carry_out(self, kinds: Kinds, fault: Fault) -> Outcome:
        """Apply a line of the script. A command gets a step with its answer."""
        if not is_command(fault):
            return kinds.do(self, fault)
        try:
            outcome = kinds.do(self, fault)
        except ApiError as error:
            outcome = refuse("error", message=str(error))
        problem = outcome.values.get("message", "")
        self.recording.note("order", USER, order=kinds[fault.kind].words(fault), problem=problem)
        if outcome.reason == "error" and not self.api_servers.running:
            # The model's connections report an outage as a 503, which no server has sent.
            return refuse("no_apiserver", message=problem)
        return outcome

    @property
    def scheduler(self) -> RecordedScheduler:
        """The scheduler, even if it is not running."""
        return cast(RecordedScheduler, self.components[RecordedScheduler.name])

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return the controllers that a run needs."""
        config = NodeLifecycleConfig(self.given.monitor_ms, self.given.node_grace_ms)
        return {
            "node-lifecycle-controller": lambda server, events: NodeLifecycleController(
                server, events=events, config=config
            ),
            "taint-eviction-controller": CONTROLLERS["taint-eviction-controller"].make,
            "disruption-controller": lambda server, events: StandaloneDisruptionController(
                server, events=events, task_pods=self.recording.task_pods
            ),
        }

    def watch_delay(self, name: str, rng: Random) -> Callable[[], int]:  # noqa: ARG002 (the same for all clients)
        """Return the delay of watch events, which is the same for all clients."""
        return lambda: self.given.watch_ms * 1_000 if self.recording.has_begun else 0

    def kinds(self) -> tuple[type[ApiObject], ...]:
        """Return the kinds of all objects that exist at the start or are created later."""
        arriving = (item for entrance in self.inputs.entrances for item in entrance.objects)
        return tuple(
            KINDS[kind]
            for kind in dict.fromkeys(item["kind"] for item in (*self.inputs.objects, *arriving))
            if kind in KINDS
        )

    # -- creating objects --------------------------------------------------------------------------

    def create_initial_objects(self) -> None:
        """Create the nodes and the Pods that are already running."""
        created = [self._create_from_document(document) for document in self.inputs.objects]
        nodes = {item.name: item for item in created if isinstance(item, Node)}
        admitted: defaultdict[str, list[Pod]] = defaultdict(list)
        unchecked: defaultdict[str, list[Pod]] = defaultdict(list)
        start_times_ms = _shift_start_times(self.inputs.running)
        for part in self.inputs.running:
            pod = self._create_running_pod(part, start_times_ms.get(part.task, 0))
            # A kubelet checks a Pod only before it starts, and the node may have changed since.
            has_started = part.document.get("status", {}).get("phase") == "Running"
            pods_by_node = admitted if has_started else unchecked
            pods_by_node[pod.spec.node_name].append(pod)
        for name, pods in unchecked.items():
            self.inadmissible += find_rejected(pods, admitted[name], nodes[name])

    def settle(self) -> None:
        """Deliver all watch events before the run begins."""
        while self.env.peek() <= self.env.now:
            self.env.step()

    def _create_from_document(self, document: Document) -> Any:
        if document["kind"] == "Node":
            name = document["metadata"]["name"]
            created = self.kubelets.join(name, len(self.kubelets.on) + 1, document)
            # Nothing reads these Events, and they would be two of every five writes.
            self.kubelets.on[name].writes_pod_events = False
            self.kubelets.on[name].renew()  # set the Ready condition, which most manifests lack
            return created
        if document["kind"] == "Pod" and not has(self.given.release, "scheduling_gates"):
            spec = dict(document.get("spec", {}))
            spec.pop("schedulingGates", None)
            document = {**document, "spec": spec}
        if document.get("metadata", {}).get("ownerReferences"):
            owners = [*self._resolve_owners(document)]
            document = {**document, "metadata": {**document["metadata"], "ownerReferences": owners}}
        connection = self.connect("user")
        try:
            created = connection.create(document, now_ms=self.now_ms)
        except ApiError as error:
            if error.code >= 500:
                raise
            meta = document.get("metadata", {})
            # In a cluster, a controller retries, and the Pods of other workloads still run.
            can_continue = error.code == 403 or meta.get("ownerReferences")
            advice = "; use kube.simulate to see what a whole cluster does" if can_continue else ""
            raise RunError(
                f"the API server rejects the {document.get('kind', 'object')}"
                f" {meta.get('name', '')}: {error}{advice}"
            ) from error
        if document.get("status") and created.KIND in {"PersistentVolumeClaim", "PersistentVolume"}:
            # Set the status, as their controllers would.
            created = connection.update_status(
                created.evolve(status=type(created).of(document).status)
            )
        return created

    def _create_running_pod(self, part: PlannedPod, start_ms: int) -> Pod:
        """Create a Pod that is running from the start."""
        document = self.recording.task_pods.next_pod(part)
        pod = self._create_pod(document)
        if pod.spec.node_name not in self.kubelets.on:
            raise RunError(
                f"the Pod {pod.name} is assigned to the unknown node {pod.spec.node_name!r}"
            )
        started = times.to_text(start_ms)
        # Otherwise, the kubelet would report the present as the start time.
        pod = pod.evolve(status=pod.status.evolve(start_time=started))
        status = {
            "status": {
                "startTime": started,
                "conditions": [{"type": "PodScheduled", "status": "True"}],
            }
        }
        self.connect("user").patch(
            "pods", pod.name, status, namespace=pod.namespace, subresource="status"
        )
        self.kubelets.on[pod.spec.node_name].adopt(pod)
        return pod

    def _submit_arrival(self, arrival: ArrivalBatch) -> None:
        """Create objects as a user does, and retry while the API server does not respond."""
        if not self.api_servers.running:
            self.later(RETRY_US, partial(self._submit_arrival, arrival))
            return
        if arrival.job is not None:
            arrived_us = arrival.at_ms * 1_000
            is_late = self.now_us - arrived_us > RETRY_US
            detail = {"arrived_us": arrived_us} if is_late else {}
            self.recording.submit(arrival.job, **detail)
        for document in arrival.objects:
            self._create_from_document(document)
        for part in arrival.parts:
            self.create_pod(self.recording.task_pods.next_pod(part))

    def create_pod(self, document: Document) -> None:
        """Create a Pod, and retry while the API server does not respond."""
        if self.api_servers.running:
            self._create_pod(document)
        else:
            self.later(RETRY_US, partial(self.create_pod, document))

    def has_used_name(self, pod: Pod) -> bool:
        """Return whether a Pod or a job of the run has had this name, which tables rely on."""
        key = f"{pod.namespace or 'default'}/{pod.name}"
        job = name_job(key)
        has_job = job in self.recording.recorder.parameters.jobs or job in self.added_jobs
        return has_job or self.recording.task_pods.has(key)

    def add_pod(self, pod: Pod) -> None:
        """Create a Pod that is not among the inputs.

        Raises:
            RunError: the API server rejects the Pod, or its node does not exist.
        """
        node = pod.spec.node_name
        if node and node not in self.kubelets.on:
            raise RunError(f"the Pod {pod.name} is assigned to the unknown node {node!r}")
        task_pods = self.recording.task_pods
        part = plan_added_pod(pod, at_ms=self.now_ms, toleration_s=self.given.toleration_s)
        try:
            stored = self._create_pod(task_pods.next_pod(part))
        except RunError:
            task_pods.forget(part.task)
            raise
        part = part.apply_admission(stored)
        task_pods.parts[part.task] = part
        task_pods.reserve(stored.key)
        self.added_jobs |= part.describe_job()
        self.added_pods[part.task] = part.describe()
        self.recording.submit(part.job)
        if node:
            self.recording.place(stored, node, by="somebody else")

    def replace_pod(self, pod: Pod) -> bool:
        """Create the replacement of a Pod. Return whether the API server has responded."""
        if not self.api_servers.running:
            return False
        task_pods = self.recording.task_pods
        part = task_pods.parts[task_pods.task_of(pod.key)]
        keeps_name = owner_kind(pod) == "StatefulSet"
        if keeps_name and pod.key in self.recording.pods:
            # A StatefulSet deletes a failed Pod to free its name.
            self.connect("user").delete(Pod, pod.name, namespace=pod.namespace, now_ms=self.now_ms)
        replacement = self._create_pod(task_pods.next_pod(part, keeps_name=keeps_name))
        if not part.is_stored_as(replacement):
            self.readmitted.append(replacement)
        self.recording.replace(pod, part)
        return True

    def _create_pod(self, document: Document) -> Pod:
        metadata = document["metadata"]
        spec = _force_image_pulls(
            document["spec"], runs_to_completion=RUNS_MS in metadata.get("annotations", {})
        )
        pod: Pod = self._create_from_document({**document, "spec": spec})
        return pod

    def _resolve_owners(self, document: Document) -> Iterator[Document]:
        """Return the owner references with the UIDs that the API server has assigned. If an owner
        does not exist, its UID in the manifest or its name is used instead.
        """
        connection = self.connect("user")
        for owner in document["metadata"].get("ownerReferences", []):
            try:
                uid = connection.get(
                    owner["kind"],
                    owner["name"],
                    namespace=document["metadata"].get("namespace", "default"),
                ).metadata.uid
            except ApiError:
                uid = owner.get("uid") or owner["name"]
            yield {**owner, "uid": uid}


class StandaloneDisruptionController(DisruptionController):
    """Expects one Pod for each task that a PodDisruptionBudget selects. That equals the replicas of
    their owners, which are often missing in a run.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        events: EventRecorder | None = None,
        task_pods: TaskPods | None = None,
    ) -> None:
        super().__init__(server, events=events)
        self._task_pods = task_pods

    def _count_expected_pods(self, budget: PodDisruptionBudget, pods: Any, now_ms: int) -> int:  # noqa: ARG002 (as in the base class)
        if self._task_pods is None:
            return len(pods)
        selector = selectors.of(budget.spec.selector)
        count = 0
        for task, key in self._task_pods:
            labels = self._task_pods.parts[task].document["metadata"].get("labels", {})
            if key.startswith(f"{budget.namespace}/") and selector.matches(labels):
                count += 1
        return count


def _force_image_pulls(spec: Document, *, runs_to_completion: bool) -> Document:
    """Return the spec of a Pod that pulls its images at every start, so that each start takes the
    same time. With `runs_to_completion`, containers that succeed are not restarted.
    """
    containers = [
        {**container, "imagePullPolicy": "Always"} for container in spec.get("containers", ())
    ]
    return {
        **spec,
        **({"containers": containers} if containers else {}),
        **({"restartPolicy": "OnFailure"} if runs_to_completion else {}),
    }


def _shift_start_times(running: Iterable[PlannedPod]) -> dict[str, int]:
    """Return the start times that the manifests give, by task, shifted so that the latest is 0.

    Preemption compares them, and a Pod that starts during the run must be the youngest.
    """
    times_ms = {
        part.task: times.to_ms(text)
        for part in running
        if (text := part.document.get("status", {}).get("startTime"))
    }
    latest_ms = max(times_ms.values(), default=0)
    return {task: time_ms - latest_ms for task, time_ms in times_ms.items()}
