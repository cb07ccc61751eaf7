"""Queueing hints: which events may make a rejected Pod schedulable.

Each plugin decides for its own rejections. If a Pod lacks CPU, a deleted Pod, a large enough new
node or an existing node with more resources than before may help, but a removed taint does not.
Before 1.32 only the kind of the event counted, so any deleted Pod triggered a retry of every Pod
that lacked CPU. With hints, the plugin also checks the objects. For a plugin without hints, such as
one written in a notebook, every event triggers a retry: an unnecessary attempt costs little time, a
missed one costs five minutes.

Source: kubernetes 1.35, EventsToRegister and isSchedulableAfter… of the plugins in
pkg/scheduler/framework/plugins; KEP-4247.
Left out: for volumes and resource claims, hints check only the kind of the event.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.matching.node_affinity import matches_node
from k8sedu.kube.api.matching.taints import first_untolerated, tolerates
from k8sedu.kube.api.objects.affinity import PodAffinityTerm, Taint
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import pod_requests
from k8sedu.kube.scheduler.queue import events as on
from k8sedu.kube.scheduler.queue.events import ANYTHING, ClusterEvent

type Hint = Callable[[Pod, Any, Any], bool]
type Registered = Mapping[ClusterEvent, Hint]
"""Event → a function that returns whether the event may help a Pod. It is called with the Pod, the
old object (None if it was added) and the new object (None if it was deleted).
"""


def events_of(plugin: str) -> Registered | None:
    """Return the events that a plugin has registered; None for a plugin without hints, to which
    every event applies.
    """
    return REGISTERED.get(plugin)


def may_help(
    plugin: str, event: ClusterEvent, pod: Pod, old: Any, new: Any, *, by_kind: bool = False
) -> bool:
    """Return whether this event may resolve the plugin's rejection of the Pod.

    >>> from k8sedu.kube.scheduler.queue.events import NODE_TAINT
    >>> (
    ...     may_help("NodeResourcesFit", NODE_TAINT, Pod(), None, None),
    ...     may_help("MyPlugin", NODE_TAINT, Pod(), None, None),
    ... )
    (False, True)

    Args:
        plugin: the plugin that rejected the Pod.
        event: the event.
        pod: the waiting Pod.
        old: the object before; None if it was added.
        new: the object after; None if it was deleted.
        by_kind: check only the kind of the event, as before 1.32.
    """
    registered = events_of(plugin)
    if registered is None or event.resource == ANYTHING:
        return True
    hint = registered.get(event)
    return hint is not None and (by_kind or hint(pod, old, new))


# -- NodeResourcesFit, NodePorts -------------------------------------------------------------------


def _frees_resources(_pod: Pod, old: Pod | None, _new: Pod | None) -> bool:
    """Return whether a bound or nominated Pod was deleted."""
    # A nominated Pod has no node yet, but the filters have counted its requests.
    return old is not None and bool(old.spec.node_name or old.status.nominated_node_name)


def _fits_allocatable(pod: Pod, node: Node) -> bool:
    allocatable = node.status.allocatable
    return all(
        name in allocatable and amount <= allocatable[name]
        for name, amount in pod_requests(pod).items()
        if amount
    )


def _is_large_enough(pod: Pod, old: Node | None, new: Node) -> bool:
    """Return whether a new node would fit the Pod if it were empty, or an existing node now has
    more of a resource that the Pod requests.
    """
    if not _fits_allocatable(pod, new):
        return False
    if old is None:
        return True
    before = old.status.allocatable
    after = new.status.allocatable
    has_grown = any(name not in before or before[name] < after[name] for name in pod_requests(pod))
    # Every Pod needs one of the node's Pod slots, although it does not request one.
    return has_grown or before.get("pods") != after.get("pods")


def _is_update(_pod: Pod, old: Pod | None, new: Pod | None) -> bool:
    return old is not None and new is not None


def _host_ports(pod: Pod) -> set[tuple[str, int]]:
    return {
        (port.protocol, port.host_port)
        for container in pod.spec.containers
        for port in container.ports
        if port.host_port
    }


def _frees_ports(pod: Pod, old: Pod | None, _new: Pod | None) -> bool:
    return (
        old is not None and bool(old.spec.node_name) and bool(_host_ports(pod) & _host_ports(old))
    )


# -- TaintToleration, NodeUnschedulable ------------------------------------------------------------


def _is_tolerated(pod: Pod, node: Node) -> bool:
    return first_untolerated(pod.spec.tolerations, node.spec.taints) is None


def _is_tolerated_now(pod: Pod, old: Node | None, new: Node) -> bool:
    return _is_tolerated(pod, new) and (old is None or not _is_tolerated(pod, old))


def _is_own_change(pod: Pod, _old: Pod | None, new: Pod | None) -> bool:
    """Return whether the changed object is the Pod itself."""
    return new is not None and new.key == pod.key


CORDON = Taint(key="node.kubernetes.io/unschedulable", effect="NoSchedule")


def _is_schedulable_now(_pod: Pod, old: Node | None, new: Node) -> bool:
    return not new.spec.unschedulable and (old is None or old.spec.unschedulable)


def _tolerates_cordon_now(pod: Pod, old: Pod | None, new: Pod | None) -> bool:
    return (
        _is_own_change(pod, old, new)
        and new is not None
        and tolerates(new.spec.tolerations, CORDON)
    )


# -- NodeAffinity, NodeName ------------------------------------------------------------------------


def _matches_affinity_now(pod: Pod, old: Node | None, new: Node) -> bool:
    return matches_node(pod, new) and (old is None or not matches_node(pod, old))


def _is_named_node(pod: Pod, _old: Node | None, new: Node) -> bool:
    return new.name == pod.spec.node_name


# -- InterPodAffinity, PodTopologySpread -----------------------------------------------------------


def _required_terms(pod: Pod, *, anti: bool) -> tuple[PodAffinityTerm, ...]:
    affinity = pod.spec.affinity
    part = affinity and (affinity.pod_anti_affinity if anti else affinity.pod_affinity)
    return part.required_during_scheduling_ignored_during_execution if part else ()


def _may_select(term: PodAffinityTerm, owner: Pod, other: Pod | None) -> bool:
    """Return whether the owner's term may select this Pod. Namespace selectors are not evaluated
    and count as a match.
    """
    if other is None:
        return False
    if term.namespace_selector is None and other.namespace not in (
        term.namespaces or (owner.namespace,)
    ):
        return False
    return selectors.of(term.label_selector).matches(other.labels)


def _may_satisfy_affinity(pod: Pod, old: Pod | None, new: Pod | None) -> bool:
    """Return whether the change adds a Pod that the pending Pod's affinity selects, or removes a
    Pod that an anti-affinity term of either Pod kept apart from it.
    """
    affinity_terms = _required_terms(pod, anti=False)
    anti_affinity_terms = _required_terms(pod, anti=True)
    matched_before, matches_now = [
        bool(affinity_terms) and all(_may_select(term, pod, version) for term in affinity_terms)
        for version in (old, new)
    ]
    if matches_now and not matched_before:
        return True
    conflict_ended = any(
        _may_select(term, pod, old) and not _may_select(term, pod, new)
        for term in anti_affinity_terms
    )
    return conflict_ended or (
        new is None
        and old is not None
        and any(_may_select(term, old, pod) for term in _required_terms(old, anti=True))
    )


def _changes_topology(pod: Pod, old: Node | None, new: Node | None) -> bool:
    """Return whether a node has a new value for a topology key that the Pod uses."""
    keys = [term.topology_key for anti in (False, True) for term in _required_terms(pod, anti=anti)]
    keys += [constraint.topology_key for constraint in pod.spec.topology_spread_constraints]
    # The key then belongs to a default constraint or to another Pod's anti-affinity.
    if not keys:
        return old is None or new is None
    before = old.labels if old is not None else {}
    after = new.labels if new is not None else {}
    return any(before.get(key) != after.get(key) for key in keys)


def _changes_spread(pod: Pod, old: Pod | None, new: Pod | None) -> bool:
    """Return whether a Pod that counts for a spread constraint was added, removed or changed, or
    the pending Pod itself has changed.
    """
    if new is not None and new.key == pod.key:
        return True
    versions = [
        version
        for version in (old, new)
        if version is not None and version.namespace == pod.namespace
    ]
    constraints = pod.spec.topology_spread_constraints
    # The profile's default constraints have rejected the Pod. Their selector is not known here, so
    # any Pod in the namespace may count.
    if not constraints:
        return bool(versions)
    return any(
        selectors.of(constraint.label_selector).matches(version.labels)
        for constraint in constraints
        for version in versions
    )


# -- registered events -----------------------------------------------------------------------------


def _always_helps(*_: Any) -> bool:
    return True


def _never_helps(*_: Any) -> bool:
    return False


def _list_registrations() -> Iterator[tuple[str, dict[ClusterEvent, Hint]]]:
    assigned = (on.ASSIGNED_POD_ADD, on.ASSIGNED_POD_LABEL, on.ASSIGNED_POD_DELETE)
    claims = dict.fromkeys(
        (on.CLAIM_ADD, on.CLAIM_UPDATE, on.NODE_ADD, on.NODE_LABEL), _always_helps
    )
    yield "SchedulingGates", {on.POD_GATES_ELIMINATED: _is_own_change}
    yield (
        "NodeUnschedulable",
        {
            on.NODE_ADD: _is_schedulable_now,
            on.NODE_TAINT: _is_schedulable_now,
            on.POD_TOLERATION: _tolerates_cordon_now,
        },
    )
    yield "NodeName", {on.NODE_ADD: _is_named_node}
    yield (
        "TaintToleration",
        {
            on.NODE_ADD: _is_tolerated_now,
            on.NODE_TAINT: _is_tolerated_now,
            on.POD_TOLERATION: _is_own_change,
        },
    )
    yield "NodeAffinity", {on.NODE_ADD: _matches_affinity_now, on.NODE_LABEL: _matches_affinity_now}
    yield "NodePorts", {on.NODE_ADD: _always_helps, on.ASSIGNED_POD_DELETE: _frees_ports}
    yield (
        "NodeResourcesFit",
        {
            on.NODE_ADD: _is_large_enough,
            on.NODE_ALLOCATABLE: _is_large_enough,
            on.ASSIGNED_POD_DELETE: _frees_resources,
            on.ASSIGNED_POD_SCALE_DOWN: _is_update,
            on.POD_SCALE_DOWN: _is_own_change,
        },
    )
    for plugin in ("VolumeRestrictions", "NodeVolumeLimits", "VolumeBinding", "VolumeZone"):
        yield plugin, {**claims, on.ASSIGNED_POD_DELETE: _frees_resources}
    yield (
        "PodTopologySpread",
        {
            **dict.fromkeys((*assigned, on.POD_LABEL), _changes_spread),
            **dict.fromkeys(
                (on.NODE_ADD, on.NODE_DELETE, on.NODE_LABEL, on.NODE_TAINT), _changes_topology
            ),
        },
    )
    yield (
        "InterPodAffinity",
        {
            **dict.fromkeys((*assigned, on.POD_LABEL), _may_satisfy_affinity),
            **dict.fromkeys((on.NODE_ADD, on.NODE_LABEL), _changes_topology),
        },
    )
    # The plugins that rejected the Pod know best when enough victims are gone, so preemption leaves
    # the retry to their hints.
    yield "DefaultPreemption", {on.ASSIGNED_POD_DELETE: _never_helps}


REGISTERED: Mapping[str, Registered] = dict(_list_registrations())
"""Plugin → the events that it registers."""
