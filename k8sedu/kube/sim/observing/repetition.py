"""Simulate a stored run again, with observers.

A trace has neither etcd's log nor the scheduler's scores, because storing them would slow down
every run. But a run is deterministic, so a picture can repeat it and look more closely.
"""

from bisect import bisect_right
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import AlreadyExistsError, ApiError, NotFoundError, TooManyRequestsError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.capacity import RUNS_AT_MOST, Capacity
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.object_history import FailedChange, ObjectHistories, Version
from k8sedu.kube.apiserver.rbac import Access, Attributes, rule_allows, user_of_pod
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.proxy.service_states import Request, Snapshot
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.lines import LINES, SYSTEM
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.observing.kubelets import KubeletObserver
from k8sedu.kube.sim.observing.scheduling import SchedulingObserver
from k8sedu.kube.sim.observing.services import read_state
from k8sedu.kube.sim.proxy_release import read_stored_settings
from k8sedu.kube.sim.routing import Decision
from k8sedu.kube.sim.settings import Settings
from k8sedu.limits import LAB_REPLICAS
from k8sedu.sim.faults import read_faults
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.sim.reruns import Call


class RepetitionError(K8sEduError, ValueError):
    """Raised if the parameters of a run do not lead to the same steps again."""


class ObjectObserver(KubeletObserver):
    """Collects the histories from which `only=` chooses, and what the components have refused."""

    def __init__(self) -> None:
        self.histories = ObjectHistories()
        self.requests: dict[tuple[str, str], Request] = {}
        """Service and node → the latest request of that node's client."""
        self._command = ""
        self._scheduling = SchedulingObserver()
        self._rejected: set[str] = set()

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster."""
        super().attach(cluster)
        self._scheduling.attach(cluster)

    def on_decision(self, loop: Any, decision: Any) -> None:
        """Keep an attempt. To save time, skip those of Pods that get a node at once."""
        pod = decision.cycle.pod.pod
        if not decision.node:
            self._rejected.add(pod.metadata.uid)
        # A Pod with a claim can wait for its volume after the decision.
        has_claim = any(volume.persistent_volume_claim for volume in pod.spec.volumes)
        if has_claim or pod.metadata.uid in self._rejected:
            self._scheduling.on_decision(loop, decision)

    def find_attempt(self, pod: Pod) -> ObservedAttempt:
        """Return the scheduler's last attempt for a Pod that has no node."""
        return self._scheduling.attempts_for(pod)[-1]

    def on_write(self, version: Version) -> None:
        """Keep the version."""
        super().on_write(version)
        self._scheduling.on_write(version)
        self.histories.add(version)

    def on_refusal(self, sent: Any, error: ApiError) -> None:
        """Keep the error for the owner. A StatefulSet does not own its claims."""
        metadata = plain(sent).get("metadata", {})
        owners = [owner.get("uid") for owner in metadata.get("ownerReferences", ())]
        key = owners[0] if owners else f"{metadata.get('namespace')}/{metadata.get('name')}"
        self.histories.refusals[key] = error

    def on_step(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:  # noqa: ARG002 (as every observer)
        """Keep the latest command."""
        if kind == "command":
            self._command = detail["text"]

    def on_change(self, request: ApiRequest, error: ApiError | None) -> None:
        """Keep a failure until another command changes the same object."""
        resource, namespace, name, _ = request.place
        if request.verb == "create" and not name:
            name = request.body["metadata"].get("name", "")
        key = resource.kind, namespace or "default", name
        failed = self.histories.failed_changes
        if error is None:
            failed.pop(key, None)
            return
        # `apply` looks for an object before it creates it, and `drain` repeats an eviction.
        is_absent = isinstance(error, NotFoundError) and request.verb != "create"
        if is_absent or isinstance(error, AlreadyExistsError | TooManyRequestsError):
            return
        if key in failed and request.verb == "get":
            return  # an outage must not hide that the object is invalid
        etcd = self.cluster.etcd
        members = {member: etcd.works(member) for member in etcd.names} if etcd else {}
        failed[key] = FailedChange(self.cluster.now_us, self._command, error, members)

    def on_request(self, service: str, decision: Decision) -> None:
        """Note whether the Service works."""
        node = decision.client_node
        request = Request(
            service,
            time_us=self.cluster.now_us,
            node=node,
            endpoint="",
            failure=decision.failure,
            is_counted=True,
        )
        self.requests[service, node] = request

    def take_snapshot(self) -> Snapshot:
        """Return the cluster as it is now."""
        objects = map(self.histories.list_objects, ("Service", "EndpointSlice", "Pod"))
        step = Step(
            index=0, time_us=self.cluster.now_us, kind="end", actor="", detail=Frozen(), frame=None
        )
        return Snapshot(step, read_state(self.cluster, *objects), 0)

    def is_running(self, program: str) -> bool:
        """Return whether a program of the control plane runs, or for "etcd" has a leader."""
        cluster = self.cluster
        if program == "etcd":
            return cluster.etcd is None or bool(cluster.etcd.leader)
        if program == "kube-apiserver":
            return bool(cluster.api_servers.running)
        return cluster.components[program].works

    def find_writer(self, kind: str, namespace: str) -> str:
        """Return the image of a program that we do not run, and that may write this core kind."""
        server = next(iter(self.cluster.api_servers.running.values()), None)
        has_bindings = {"RoleBinding", "ClusterRoleBinding"} & self.histories.by_kind.keys()
        if server is None or not has_bindings:
            return ""
        access = Access(server, Catalog())
        writes = [Attributes(verb, "", f"{kind.lower()}s") for verb in ("create", "patch")]
        for pod in (history.latest for history in self.histories.by_kind["Pod"].values()):
            statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
            images = [status.image for status in statuses if status.container_id]
            with suppress(ApiError):  # etcd may be down
                rules = access.rules(user_of_pod(pod), namespace) if images else ()
                if any(rule_allows(rule, write) for rule in rules for write in writes):
                    return str(images[0])
        return ""


class _Comparison(Observer):
    """Ends a repetition at the first step that the stored run does not have."""

    def __init__(self, run: Trace) -> None:
        self.steps = (step for step in run if step.kind not in {"end", "violation"})

    def attach(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def on_step(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        step = next(self.steps, None)
        repeated = (self.cluster.now_us, kind, actor, detail)
        if step is None or (step.time_us, step.kind, step.actor, step.detail) != repeated:
            raise _make_mismatch_error(self.cluster.now_us)


def cut_run(run: Trace, time_us: int) -> Trace:
    """Return a run up to and including a time, so that a repetition can stop there."""
    if time_us >= run.duration_us:
        return run
    steps = run.steps[: bisect_right(run.steps, time_us, key=lambda step: step.time_us)]
    # A run ends before the events of its last instant.
    end = Step(len(steps), time_us + 1, "end", "", Frozen(), steps[-1].frame)
    past = replace(run, steps=(*steps, end))
    return past.forked_from(past, at_us=0, resumption=run.resumption)


def repeat(
    run: Trace,
    observers: Sequence[Observer] = (),
    *,
    controllers: Controller | Iterable[Controller] = (),
    replica_quota: int | None = None,
) -> Trace:
    """Simulate a run of `kube.simulate` or of a lab again, and compare every step. Return the run
    with the record that its script has left this time. A run does not store the last two arguments.

    Raises:
        RepetitionError: the run has another source, or an input that it does not store.
    """
    parameters = read_stored_settings(run.parameters)
    if parameters.keys() - set(Settings._fields) != {"files", "lines", "without"}:
        raise RepetitionError(
            "this view repeats the run, which is possible only for runs of kube.simulate and"
            " kube.lab; play() without a view shows this one"
        )
    comparison = _Comparison(run)
    is_limited = any(RUNS_AT_MOST in step.detail.message for step in run.where("refused"))
    settings = Settings.thaw(parameters)
    capacity = Capacity(replica_quota or LAB_REPLICAS.most) if is_limited else None
    live = LiveCluster(
        settings,
        seed=run.seed,
        files=parameters["files"],
        without=parameters["without"],
        frames=run[-1].kind == "violation",  # invariants are checked on frames
        capacity=capacity,
        controllers=controllers,
        observers=(comparison, *observers),
    )
    # Only `end` comes before the other events of its instant.
    end_us = run.duration_us if run[-1].kind == "end" else run.duration_us + 1
    lines = read_faults(parameters["lines"], SYSTEM)
    with live.cluster.recording.recorder.running(end_us, lambda: live.now_us):
        live.go_on([line for line in lines if line.at_us <= end_us], until_us=end_us)
    if (missing := next(comparison.steps, None)) is not None:
        raise _make_mismatch_error(missing.time_us)
    return replace(run, script=live.cluster.script.collect_script(LINES, lines))


def observe_run(run: Trace, *observers: Observer) -> None:
    """Repeat a run. Unless it was loaded from a file, it still has the user's own controllers."""
    inputs = run.resumption.keywords if isinstance(run.resumption, Call) else {}
    controllers = inputs.get("controllers", ())
    repeat(run, observers, controllers=controllers, replica_quota=inputs.get("replica_quota"))


def _make_mismatch_error(time_us: int) -> RepetitionError:
    return RepetitionError(
        f"this view repeats the run, but the repetition differs at {time_us / 1e6:g} s, as it"
        " does for runs with controllers= or replica_quota=, from a served cluster, or from another"
        " release; play() without a view still shows the run"
    )
