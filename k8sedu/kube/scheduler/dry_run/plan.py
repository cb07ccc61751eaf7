"""A plan: the node that the scheduler would choose for each Pod in a cluster, without simulating
time.

The input is the output of `kubectl get -o yaml`, or manifests. Pods with a node are running. The
other Pods are scheduled by priority, then in the order of the input, and each one takes its
resources before the next one is scheduled. Nothing that takes time happens: victims of a preemption
never terminate, so the preempting Pod is reported with its victims and stays pending, and its
nominated node stays reserved. Volumes are provisioned immediately.

Source: kubernetes 1.35, pkg/scheduler/schedule_one.go; what comes before it is in `creation`.
"""

import hashlib
import json
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from k8sedu.kube.api.errors import InvalidError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.matching.volume_claims import is_bound
from k8sedu.kube.api.names import LETTERS, MAX_PREFIX_LENGTH
from k8sedu.kube.api.objects import (
    ApiObject,
    Node,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PriorityClass,
)
from k8sedu.kube.controllers.storage.volumes import ClaimEvent, VolumeController
from k8sedu.kube.scheduler.attempts import visiting_order
from k8sedu.kube.scheduler.config.configuration import Configuration
from k8sedu.kube.scheduler.dry_run.creation import Creation, is_stored
from k8sedu.kube.scheduler.dry_run.expansion import resolve_priority
from k8sedu.kube.scheduler.dry_run.given_node import (
    ALREADY_ON_NODE,
    SET_BY_NODE_NAME,
    kubelet_refusal,
    lacking_volume,
    missing_node,
)
from k8sedu.kube.scheduler.dry_run.missing_objects import remark_on_missing_kind
from k8sedu.kube.scheduler.dry_run.oversized import remark_on_size
from k8sedu.kube.scheduler.dry_run.unfit_volumes import remark_on_volumes
from k8sedu.kube.scheduler.explain.explanation import Explanation, explain_with
from k8sedu.kube.scheduler.explain.results import Contribution
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.framework.sampling import Rotation, num_feasible_nodes_to_find
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.queue.queued_pod import QueuedPod, priority_sort
from k8sedu.kube.scheduler.reasons import VOLUME_GONE
from k8sedu.kube.scheduler.state.cluster import FINISHED, Cluster
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.table import Rows
from k8sedu.kube.scheduler.state.volumes import uses_of
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of
from k8sedu.language import Words
from k8sedu.releases import KUBERNETES

NOT_BOUND = 'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded'
"""A node was chosen, but the requested volume was not provisioned within ten minutes."""

CLAIMS_DEVICES = Words(
    "not decided: spec.resourceClaims requests devices (DRA), which this model does not support",
    "未作判断：spec.resourceClaims 请求设备（DRA），本模型不支持",
)


class Placement(NamedTuple):
    """The result for one Pod."""

    pod: Pod
    node: str
    """The chosen node; empty if the Pod is pending."""
    message: str
    """The message of the Pod's event if it is pending; otherwise empty."""
    score: int | None = None
    """The total score of the chosen node; None if there was no choice."""
    contributors: tuple[Contribution, ...] = ()
    """The plugins that favor this node most, compared with the average of the feasible nodes."""
    nominated_node: str = ""
    """The node to which the Pod is nominated until the victims have terminated."""
    victims: tuple[str, ...] = ()
    explanation: Explanation | None = None
    """Every filter result and score, if requested."""
    remark: Words | None = None
    """A hint: what chose the node if it was not the scheduler, or a possible cause of the
    message.
    """


def default_and_validate(api_object: ApiObject) -> ApiObject:
    """Return an object as the API server would store it: with defaults, and validated.

    Raises:
        InvalidError: the object is invalid; the error lists every invalid field.
    """
    if not api_object.KIND:
        return api_object  # a kind without a model
    defaulted = with_defaults(_generate_name(api_object))
    problems = problems_of(defaulted)
    if problems:
        raise InvalidError.of(type(defaulted), defaulted.name, problems)
    return defaulted


def _generate_name(api_object: ApiObject) -> ApiObject:
    """Return an object with the name that the server generates from `generateName`. The five
    characters at the end depend only on the object.
    """
    metadata = api_object.metadata
    if metadata.name or not metadata.generate_name:
        return api_object
    digest = hashlib.sha256(json.dumps(plain(api_object), sort_keys=True).encode()).digest()
    suffix = "".join(LETTERS[byte % len(LETTERS)] for byte in digest[:5])
    return api_object.evolve(
        metadata=metadata.evolve(name=metadata.generate_name[:MAX_PREFIX_LENGTH] + suffix)
    )


class Plan:
    """A cluster, and the Pods to schedule in it.

    >>> from k8sedu.kube.scheduler.config.configuration import load
    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> plan = Plan(
    ...     [node("n1", cpu="2")],
    ...     [pod("a", cpu="1"), pod("b", cpu="2", priority=5)],
    ...     load("kind: KubeSchedulerConfiguration"),
    ... )
    >>> [(found.pod.name, found.node) for found in plan.run()]
    [('b', 'n1'), ('a', '')]

    Args:
        there: the objects of the cluster: nodes, running and pending Pods, Services, budgets,
            classes, …
        wanted: the Pods to schedule, and workloads, which are replaced by their Pods; other objects
            are added to the cluster.
        configuration: the profiles of the scheduler.
        release: the release of Kubernetes.
        pending: also schedule the pending Pods of the cluster.
        are_stored: `wanted` was already processed by `default_and_validate`.
    """

    def __init__(
        self,
        there: Iterable[ApiObject],
        wanted: Iterable[ApiObject],
        configuration: Configuration,
        *,
        release: str = KUBERNETES,
        pending: bool = False,
        are_stored: bool = False,
    ) -> None:
        created = Creation(there, wanted if are_stored else map(default_and_validate, wanted))
        # The kinds in the input tell whether a missing object may just not have been exported.
        dumped_objects = created.there or created.others
        rejected_objects = [refusal.found for refusal in created.refused]
        self._dumped_kinds = {type(item) for item in (*dumped_objects, *rejected_objects)}
        self.refused = tuple(
            refusal._replace(
                remark=remark_on_missing_kind(refusal.missing_kind, self._dumped_kinds)
            )
            for refusal in created.refused
        )
        """The rejected objects; the plan does not include their Pods."""
        self.idle = tuple(created.idle)
        """Workloads without Pods, and the reasons."""
        self.cluster, self._volumes = self._build_cluster(created, release)
        new_pending: list[ApiObject] = [item for item in created.pods if _is_pending_pod(item)]
        existing_pending = [item for item in created.there if _is_pending_pod(item)]
        self.ignored = 0 if pending else len(existing_pending)
        """The number of pending Pods that the plan ignores."""
        classes = {
            priority_class.name: priority_class
            for priority_class in created.known.all(PriorityClass)
        }
        to_schedule = [*existing_pending, *new_pending] if pending else new_pending
        # Admission has set the priority of new Pods, but Pods from a dump have bypassed it here.
        self.pods = [
            resolve_priority(item, classes) if is_stored(item) else item
            for item in to_schedule
            if isinstance(item, Pod)
        ]
        self.pods.sort(key=lambda pod: priority_sort(QueuedPod(pod, now_ms=0)))
        self.given = [
            pod for pod in created.pods if pod.spec.node_name and pod.status.phase not in FINISHED
        ]
        """Pods that already have a node; the scheduler ignores them."""
        self.configuration = configuration
        self._frameworks = {
            profile.name: Framework(profile, self.cluster) for profile in configuration.profiles
        }
        self._nominator = Nominator()
        self._rotation = Rotation()

    def _build_cluster(self, created: Creation, release: str) -> tuple[Cluster, VolumeController]:
        """Add the running Pods, and volumes for the claims that are bound before scheduling."""
        objects = [*created.there, *created.others]
        volumes = VolumeController(
            created.known, [item for item in objects if isinstance(item, Node)]
        )
        self._events: dict[str, ClaimEvent] = {}
        """Key of an unbound claim → the event that says why it is not bound."""
        unbound_claims = [
            item
            for item in objects
            if isinstance(item, PersistentVolumeClaim) and not is_bound(item)
        ]
        for claim in unbound_claims:
            synced = volumes.settle(claim, provisions=not is_stored(claim))
            objects.append(synced.claim)
            if synced.volume:
                objects.append(synced.volume)
            if synced.event is not None:
                self._events[claim.key] = synced.event
        return Cluster([*objects, *filter(is_stored, created.pods)], release=release), volumes

    def run(self, *, explain: bool = False) -> Iterator[Placement]:
        """Schedule the Pods one after another. Each costs O(nodes); with explanations, every
        filter runs on every node.
        """
        yield from map(self._check_assigned_pod, self.given)
        order = visiting_order(self.cluster.table)
        for pod in self.pods:
            framework = self._frameworks.get(pod.spec.scheduler_name)
            if framework is None:
                names = ", ".join(self._frameworks)
                yield Placement(
                    pod,
                    "",
                    f"no profile is named {pod.spec.scheduler_name!r}, so no scheduler handles"
                    f" this Pod; available: {names}",
                )
                continue
            info = PodInfo(pod, framework.profile.release)
            gate = framework.pre_enqueue(info)
            if pod.spec.resource_claims:
                yield Placement(pod, "", "", remark=CLAIMS_DEVICES)
            elif gate.is_success:
                yield self._schedule_pod(framework, info, order, explain=explain)
            else:
                yield Placement(pod, "", gate.message)

    def _check_assigned_pod(self, pod: Pod) -> Placement:
        """Return the result for a Pod that was created with a node or is already running."""
        name = pod.spec.node_name
        table = self.cluster.table
        if name not in table:
            return Placement(pod, "", "", remark=missing_node(name))
        if is_stored(pod):
            return Placement(pod, name, "", remark=ALREADY_ON_NODE)
        if problem := kubelet_refusal(table, pod) or lacking_volume(self.cluster, pod):
            return Placement(pod, "", problem, remark=self._find_hint(pod) or SET_BY_NODE_NAME)
        self.cluster.add(pod)
        return Placement(pod, name, "", remark=SET_BY_NODE_NAME)

    def _schedule_pod(
        self, framework: Framework, info: PodInfo, order: Rows, *, explain: bool
    ) -> Placement:
        """Run one scheduling cycle. Later Pods see this Pod on its node, or its nomination."""
        pod = info.pod
        percentage = (
            framework.profile.percentage_of_nodes_to_score
            or self.configuration.percentage_of_nodes_to_score
        )
        # The search starts where the previous one ended, and stops at `want` feasible nodes.
        node_count = len(order)
        search = {
            "start": self._rotation.begin(node_count),
            "want": num_feasible_nodes_to_find(node_count, percentage),
            "order": order,
            "nominated": self._nominator.for_pod(pod),
        }
        explanation = explain_with(framework, info, **search) if explain else None
        decision: Decision = framework.schedule(info, **search)  # type: ignore[arg-type]  # its own arguments
        self._rotation.advance(decision.advance, nodes=node_count)
        if decision.node and (not pod.spec.volumes or self._bind_volumes(framework, decision)):
            self.cluster.place(info, decision.node)
            return Placement(
                pod,
                decision.node,
                message="",
                score=decision.score,
                contributors=contributors_of(decision),
                explanation=explanation,
            )
        if decision.node:  # a node fits, but a volume could not be provisioned
            return Placement(
                pod, "", NOT_BOUND, explanation=explanation, remark=self._find_hint(pod)
            )
        message = decision.message
        preemption = decision.post_filtered
        victims = (
            tuple(victim.key for victim in preemption.victims) if preemption is not None else ()
        )
        node = preemption.nominated_node if preemption is not None else ""
        self._nominator.add(pod, node)
        remark = self._find_hint(pod, decision.diagnosis.counts())
        return Placement(
            pod,
            "",
            message,
            nominated_node=node,
            victims=victims,
            explanation=explanation,
            remark=remark,
        )

    def _bind_volumes(self, framework: Framework, decision: Decision) -> bool:
        """Bind the claims that waited for the Pod's node, and provision volumes. Return False if a
        volume cannot be provisioned.
        """
        cycle = decision.cycle
        if all(
            use.claim is None or is_bound(use.claim) for use in uses_of(self.cluster, cycle.pod)
        ):
            return True
        for point in ("reserve", "pre_bind"):
            framework.run(point, cycle, decision.node)
        waiting = [
            use.claim
            for use in uses_of(self.cluster, cycle.pod)
            if use.claim is not None and not is_bound(use.claim)
        ]
        for synced in map(self._volumes.settle, waiting):
            if synced.volume is None:
                framework.unreserve(cycle, decision.node)
                if synced.event is not None:
                    self._events[synced.claim.key] = synced.event
                return False
            self.cluster.update(synced.claim)
            self.cluster.update(synced.volume)
            self._events.pop(synced.claim.key, None)
        return True

    def _find_hint(self, pod: Pod, reasons: Collection[str] = ()) -> Words | None:
        """Return a hint for a pending Pod: the event of a claim, a request larger than any node, or
        a kind missing from the dump. `reasons` contains the reasons of the filters, if they
        rejected the Pod.
        """
        info = PodInfo(pod, self.cluster.release)
        uses = tuple(uses_of(self.cluster, info)) if pod.spec.volumes else ()
        missing_kind: type[ApiObject] | None = None
        if any(use.claim is None for use in uses):
            missing_kind = PersistentVolumeClaim
        elif VOLUME_GONE in reasons:
            missing_kind = PersistentVolume
        remark = remark_on_missing_kind(missing_kind, self._dumped_kinds) or remark_on_size(
            self.cluster.table, info, reasons
        )
        if remark is not None:
            return remark
        claims = [use.claim for use in uses if use.claim and not is_bound(use.claim)]
        return next(filter(None, map(self._remark_on_claim, claims)), None)

    def _remark_on_claim(self, claim: PersistentVolumeClaim) -> Words | None:
        """Return why a claim is not bound: its event, and why the closest volume does not match."""
        event = self._events.get(claim.key)
        mismatch = remark_on_volumes(claim, self.cluster.all("PersistentVolume"))
        # WaitForFirstConsumer is the normal state of such a claim, so the mismatch says more.
        if event is None or (mismatch is not None and event.reason == "WaitForFirstConsumer"):
            return mismatch
        if missing_kind_hint := remark_on_missing_kind(event.missing_kind, self._dumped_kinds):
            return missing_kind_hint
        message = f"persistentvolumeclaim {claim.key}: {event.message}"
        return (
            Words(f"{message}; {mismatch.en}", f"{message}；{mismatch.zh}")
            if mismatch
            else Words(message, message)
        )


def contributors_of(decision: Decision, top: int = 3) -> tuple[Contribution, ...]:
    """Return the plugins that favor the chosen node most; empty if the nodes were not scored.
    O(plugins × feasible nodes)
    """
    scored = decision.scores
    if scored is None:
        return ()
    # `weighted` has a row per plugin and a column per feasible node; `place` is the chosen column.
    scores = scored.weighted[:, decision.place].tolist()
    sums = scored.weighted.sum(axis=1).tolist()
    plugin_names = scored.normalized.keys()
    node_count = len(decision.rows)
    contributions = [
        Contribution(name, score, total / node_count)
        for name, score, total in zip(plugin_names, scores, sums, strict=True)
    ]
    favorable = [contribution for contribution in contributions if contribution.difference > 0]
    favorable.sort(key=lambda contribution: -contribution.difference)
    return tuple(favorable[:top])


def _is_pending_pod(api_object: ApiObject) -> bool:
    """Return whether the Pod is pending and not being deleted."""
    if not isinstance(api_object, Pod) or api_object.metadata.deletion_timestamp:
        return False
    return not api_object.spec.node_name and api_object.status.phase not in FINISHED
