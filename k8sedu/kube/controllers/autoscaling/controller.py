"""The horizontal Pod autoscaler: every 15 seconds it compares metrics with their targets and
adjusts the number of replicas.

It does not create Pods. It writes `replicas` into a Deployment, a ReplicaSet or a StatefulSet,
whose controller does the rest. It runs only on a timer, so the response to a rise in load takes
until the next measurement, the next sync, and the start of the new Pods.

Source: kubernetes 1.35, pkg/controller/podautoscaler/horizontal.go.
"""

from collections.abc import Iterator
from functools import partial
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.kinds import KINDS_BY_ALIAS, SCALABLE, group
from k8sedu.kube.api.objects import HorizontalPodAutoscaler, LabelSelector, Pod
from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscalerStatus, ScaleTarget
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.autoscaling.behavior import Memory, record_scale_event
from k8sedu.kube.controllers.autoscaling.decision import (
    ABLE,
    Decision,
    decide_replicas,
    tolerance_of,
    with_autoscaler_condition,
)
from k8sedu.kube.controllers.autoscaling.metrics import (
    MetricsQuery,
    MetricsRecommendation,
    recommended_replicas,
)
from k8sedu.kube.controllers.autoscaling.replicas import CPUInitialization, Workload
from k8sedu.kube.controllers.autoscaling.sync_decision import record_scaling_decision
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.metrics import MetricsClient
from k8sedu.kube.controllers.services.selected_pods import namespace_index
from k8sedu.trace import Frozen

REPLICAS = "f:replicas"
"""The name of the field `replicas` in the list of fields that a client manages."""


class Options(NamedTuple):
    """The flags of the controller manager that apply to autoscalers."""

    sync_ms: int = 15_000
    tolerance: float = 0.1
    cpu_initialization: CPUInitialization = CPUInitialization()


class Scale(NamedTuple):
    """The scale subresource of the target."""

    found: Any
    """The target, such as a Deployment."""
    replicas: int
    """The desired number of Pods, from the target's spec."""
    counted: int
    """The current number of Pods, from the target's status."""
    selector: selectors.Selector


class HorizontalPodAutoscalerController:
    """Syncs every autoscaler periodically. One sync costs O(Pods of the namespace).

    Args:
        server: the API server.
        metrics: the source of the metrics.
        events: the recorder of Events; by default, no events are recorded.
        options: the controller's flags, such as the sync period and the tolerance.
    """

    def __init__(
        self,
        server: ApiServer,
        metrics: MetricsClient,
        *,
        events: EventRecorder | None = None,
        options: Options | None = None,
    ) -> None:
        self.server = server
        self.metrics = metrics
        self.events = events
        self.options = options or Options()
        self.autoscalers = Informer(
            server, HorizontalPodAutoscaler, indexes={"namespace": namespace_index}
        )
        self.pods = Informer(server, Pod, indexes={"namespace": namespace_index})
        self.loop = Loop(self.sync, self.autoscalers, self.pods)
        self.autoscalers.handlers.append(self._on_change)
        self.memories: dict[str, Memory] = {}
        self._selectors: dict[str, selectors.Selector] = {}
        """Autoscaler → the selector of the Pods that it scales, as of its last sync."""

    def run(self, *, now_ms: int) -> list[str]:
        """Sync the autoscalers that are due now. Return what was scaled."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[HorizontalPodAutoscaler]) -> None:
        """Queue a new autoscaler after the usual period. A change does not trigger an earlier
        sync.
        """
        key = change.object.key
        if change.new is None:
            self.memories.pop(key, None)
            self._selectors.pop(key, None)
        elif change.old is None:
            self.loop.queue.add_after(key, self.options.sync_ms, now_ms=self.loop.now_ms)

    # -- reading -----------------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Sync one autoscaler, and queue it again after the usual period, whatever the result."""
        autoscaler = self.autoscalers.cache.get(key)
        if autoscaler is None:
            return
        self.loop.queue.add_after(key, self.options.sync_ms, now_ms=now_ms)
        try:
            scale = self._read_scale(autoscaler)
        except ApiError as error:
            facts = Frozen(message=str(error))
            self.loop.report(autoscaler, partial(SyncDecision, "waits", "no_target", 0, 0, facts))
            self._record_event(autoscaler, "FailedGetScale", str(error), now_ms)
            message = f"the HPA controller was unable to get the target's current scale: {error}"
            conditions = with_autoscaler_condition(
                autoscaler.status.conditions,
                ABLE,
                "FailedGetScale",
                message,
                now_ms=now_ms,
                status="False",
            )
            self._write_status(autoscaler, autoscaler.status.evolve(conditions=conditions), now_ms)
            return
        decision = decide_replicas(
            autoscaler,
            scale.replicas,
            lambda: self._recommend_replicas(autoscaler, scale, now_ms),
            self.memories.get(key, Memory()),
            now_ms=now_ms,
        )
        self.memories[key] = decision.memory
        self.loop.report(
            autoscaler, partial(record_scaling_decision, autoscaler, scale.replicas, decision)
        )
        for event in decision.recommendation.events:
            self._record_event(autoscaler, *event, now_ms)
        yield from self._apply_decision(autoscaler, scale, decision, now_ms)

    def _read_scale(self, autoscaler: HorizontalPodAutoscaler) -> Scale:
        """Read the scale of the target.

        Raises:
            ApiError: the target does not exist, or its kind has no scale subresource.
        """
        target = autoscaler.spec.scale_target_ref
        cls = KINDS_BY_ALIAS.get(target.kind.lower())
        if (
            cls is None
            or target.kind not in {cls.KIND, cls.KIND.lower()}
            or group(cls) != target.api_version.rpartition("/")[0]
        ):
            raise NotFoundError(_describe_unknown_kind(target))
        if cls not in SCALABLE:
            raise NotFoundError("the server could not find the requested resource")
        workload: Any = self.server.get(cls, target.name, namespace=autoscaler.namespace)
        spec_selector = workload.spec.selector
        selector = (
            selectors.of(spec_selector)
            if isinstance(spec_selector, LabelSelector | None)
            else selectors.of_labels(spec_selector)
        )
        return Scale(
            workload,
            1 if workload.spec.replicas is None else workload.spec.replicas,
            workload.status.replicas,
            selector,
        )

    def _recommend_replicas(
        self, autoscaler: HorizontalPodAutoscaler, scale: Scale, now_ms: int
    ) -> MetricsRecommendation:
        """Return the number of replicas that the metrics recommend, or an error if several
        autoscalers scale the same Pods.
        """
        self._selectors[autoscaler.key] = scale.selector
        pods = tuple(
            pod
            for pod in self.pods.cache.by("namespace", autoscaler.namespace)
            if scale.selector.matches(pod.labels)
        )
        conflicting = self._find_conflicting_autoscalers(autoscaler, pods)
        if conflicting:
            message = (
                f"pods by selector {scale.selector} are controlled by multiple HPAs:"
                f" [{' '.join(conflicting)}]"
            )
            return MetricsRecommendation(
                None,
                ("AmbiguousSelector", message),
                events=(("AmbiguousSelector", message),),
                error=message,
            )
        tolerance = tolerance_of(autoscaler.spec.behavior, self.options.tolerance)
        workload = Workload(
            pods, scale.replicas, scale.counted, now_ms, tolerance, self.options.cpu_initialization
        )
        return recommended_replicas(
            autoscaler.spec.metrics,
            MetricsQuery(self.metrics, autoscaler.namespace, str(scale.selector), workload),
        )

    def _find_conflicting_autoscalers(
        self, stored: HorizontalPodAutoscaler, pods: tuple[Pod, ...]
    ) -> list[str]:
        """Return all autoscalers that scale these Pods if there is more than one, because they
        would undo each other's changes.
        """
        synced_keys = [
            autoscaler.key
            for autoscaler in self.autoscalers.cache.by("namespace", stored.namespace)
            if autoscaler.key in self._selectors
        ]
        if len(synced_keys) < 2:
            return []
        matching_keys = [
            key
            for key in synced_keys
            if any(self._selectors[key].matches(pod.labels) for pod in pods)
        ]
        if len(matching_keys) < 2:
            return []
        names = [key.partition("/")[2] for key in sorted(matching_keys)]
        # Go prints the key of an autoscaler as `{name namespace}`.
        return [f"{{{name} {stored.namespace}}}" for name in names]

    # -- writing -----------------------------------------------------------------------------------

    def _apply_decision(
        self, autoscaler: HorizontalPodAutoscaler, scale: Scale, decision: Decision, now_ms: int
    ) -> Iterator[str]:
        """Change the number of replicas if necessary, and update the conditions."""
        before = scale.replicas
        after = decision.replicas
        conditions = decision.conditions
        scaled_at = autoscaler.status.last_scale_time
        desired = autoscaler.status.desired_replicas if after is None else after
        if after is not None and after != before:
            try:
                self.server.patch(
                    type(scale.found),
                    scale.found.name,
                    {"spec": {"replicas": after}, **_build_ownership_patch(scale.found)},
                    namespace=autoscaler.namespace,
                    subresource="scale",
                )
            except ApiError as error:
                self._record_event(
                    autoscaler,
                    "FailedRescale",
                    f"New size: {after}; reason: {decision.reason}; error: {error}",
                    now_ms,
                )
                message = f"the HPA controller was unable to update the target scale: {error}"
                conditions = with_autoscaler_condition(
                    conditions, ABLE, "FailedUpdateScale", message, now_ms=now_ms, status="False"
                )
                desired = autoscaler.status.desired_replicas
            else:
                yield f"scale {scale.found.name} {before} {after}"
                self.memories[autoscaler.key] = record_scale_event(
                    decision.memory,
                    autoscaler.spec.behavior,
                    before=before,
                    after=after,
                    now_ms=now_ms,
                )
                self._record_event(
                    autoscaler,
                    "SuccessfulRescale",
                    f"New size: {after}; reason: {decision.reason}",
                    now_ms,
                )
                message = f"the HPA controller was able to update the target scale to {after}"
                conditions = with_autoscaler_condition(
                    conditions, ABLE, "SucceededRescale", message, now_ms=now_ms
                )
                scaled_at = to_text(now_ms)
        status = HorizontalPodAutoscalerStatus(
            current_replicas=before,
            desired_replicas=desired,
            conditions=conditions,
            current_metrics=decision.recommendation.status,
        )
        if scaled_at:
            status = status.evolve(last_scale_time=scaled_at)
        self._write_status(autoscaler, status, now_ms)
        if after is None:
            self._record_event(
                autoscaler, "FailedComputeMetricsReplicas", decision.recommendation.error, now_ms
            )

    def _record_event(
        self, autoscaler: HorizontalPodAutoscaler, reason: str, message: str, now_ms: int
    ) -> None:
        if self.events is not None:
            is_normal = reason == "SuccessfulRescale"
            self.events.write(
                autoscaler,
                reason,
                message,
                type="Normal" if is_normal else "Warning",
                now_ms=now_ms,
            )

    def _write_status(
        self,
        autoscaler: HorizontalPodAutoscaler,
        status: HorizontalPodAutoscalerStatus,
        now_ms: int,
    ) -> None:
        """Write the status if it has changed."""
        if status != autoscaler.status:
            try:
                self.server.update_status(autoscaler.evolve(status=status))
            except ApiError as error:
                self._record_event(autoscaler, "FailedUpdateStatus", str(error), now_ms)


def _describe_unknown_kind(target: ScaleTarget) -> str:
    """Return the API server's message about an unknown kind.

    >>> _describe_unknown_kind(ScaleTarget(api_version="apps/v1", kind="Deploy", name="web"))
    'no matches for kind "Deploy" in group "apps"'
    """
    return f'no matches for kind "{target.kind}" in group "{target.api_version.rpartition("/")[0]}"'


def _build_ownership_patch(target: ApiObject) -> dict[str, Any]:
    """Return the change that makes the controller manager the field manager of `replicas`, so that
    a client that applies a different number gets a conflict. The change is empty if there are no
    field managers.

    >>> kubectl = {"manager": "kubectl", "fieldsV1": {"f:spec": {"f:replicas": {}, "f:paused": {}}}}
    >>> web = ApiObject.of({"metadata": {"name": "web", "managedFields": [kubectl]}})
    >>> owners = _build_ownership_patch(web)["metadata"]["managedFields"]
    >>> [(owner["manager"], owner["fieldsV1"]) for owner in owners]
    [('kubectl', {'f:spec': {'f:paused': {}}}),
    ('kube-controller-manager', {'f:spec': {'f:replicas': {}}})]
    """
    if not target.metadata.managed_fields:
        return {}
    owners = []
    for entry in plain(target.metadata.managed_fields):
        fields = entry.get("fieldsV1") or {}
        spec = {name: part for name, part in fields.get("f:spec", {}).items() if name != REPLICAS}
        owned = {name: part for name, part in fields.items() if name != "f:spec"}
        if spec:
            owned["f:spec"] = spec
        if owned:
            owners.append({**entry, "fieldsV1": owned})
    controller_entry = {
        "manager": "kube-controller-manager",
        "operation": "Update",
        "apiVersion": target.API_VERSION,
        "fieldsType": "FieldsV1",
        "fieldsV1": {"f:spec": {REPLICAS: {}}},
        "subresource": "scale",
    }
    return {"metadata": {"managedFields": [*owners, controller_entry]}}
