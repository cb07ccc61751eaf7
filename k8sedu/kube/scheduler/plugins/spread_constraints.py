"""The constraints of PodTopologySpread, from the Pod or from the profile.

A Pod without constraints is still spread over hosts and zones, as a preference, if it belongs to a
Service, ReplicaSet, StatefulSet or ReplicationController. Their selectors define which Pods count.

A *domain* is the set of nodes with one value of a topology key, such as a zone. `Truth`, `Ints` and
`Codes` are arrays of booleans, of counts, and of the numbers that stand for a label's values.

Source: kubernetes 1.35, plugins/podtopologyspread/{common,plugin}.go, plugins/helper/spread.go.
"""

from collections.abc import Iterable, Mapping
from typing import Any, Literal, NamedTuple

import numpy as np

from k8sedu.kube.api import selectors
from k8sedu.kube.api.fields import FieldError, Value
from k8sedu.kube.api.objects.affinity import TopologySpreadConstraint
from k8sedu.kube.api.selectors import Requirement, Selector
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.labels import Codes
from k8sedu.kube.scheduler.state.neighbors import Condition, PodQuery
from k8sedu.kube.scheduler.state.node_match import matches_required, tolerated_rows
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.terms import narrow_selector, selector_of
from k8sedu.kube.scheduler.statuses import Ints, Truth

HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"

SYSTEM_DEFAULTS = (
    TopologySpreadConstraint(
        topology_key=HOSTNAME, when_unsatisfiable="ScheduleAnyway", max_skew=3
    ),
    TopologySpreadConstraint(topology_key=ZONE, when_unsatisfiable="ScheduleAnyway", max_skew=5),
)
"""The default constraints for Pods without their own."""


class PodTopologySpreadArgs(Value):
    """The default constraints: listed in the profile (`List`), or built into Kubernetes
    (`System`).
    """

    api_version: str = ""
    kind: Literal["", "PodTopologySpreadArgs"] = ""
    default_constraints: tuple[TopologySpreadConstraint, ...] = ()
    defaulting_type: Literal["System", "List"] = "System"


def check_defaults(args: PodTopologySpreadArgs) -> None:
    """Check the default constraints of a profile.

    Raises:
        FieldError: constraints together with the system defaults, a skew below 1, a missing
            topology key, or a selector.
    """
    if args.defaulting_type == "System" and args.default_constraints:
        raise FieldError(
            "defaultConstraints", args.default_constraints, "none, or defaultingType: List"
        )
    for index, constraint in enumerate(args.default_constraints):
        path = f"defaultConstraints[{index}]"
        if constraint.max_skew < 1:
            raise FieldError(f"{path}.maxSkew", constraint.max_skew, "1 or more")
        if not constraint.topology_key:
            raise FieldError(f"{path}.topologyKey", "", "the key of a label")
        if constraint.label_selector is not None:
            raise FieldError(
                f"{path}.labelSelector",
                constraint.label_selector.document(),
                "none: it is determined for each pod",
            )


class Constraint(NamedTuple):
    """One constraint of a Pod, prepared for counting."""

    topology_key: str
    max_skew: int
    selector: Selector
    min_domains: int
    honors_affinity: bool
    honors_taints: bool

    def query(self, namespace: str) -> PodQuery:
        """Return the condition for the Pods that count: they match the selector, are in the Pod's
        namespace, and are not terminating.
        """
        return PodQuery((Condition(self.selector, (namespace,)),), counts_terminating=False)


def constraints_of(
    cycle: Cycle, args: PodTopologySpreadArgs, action: str
) -> tuple[Constraint, ...]:
    """Return the constraints of a Pod for this action: `DoNotSchedule` or `ScheduleAnyway`."""
    pod = cycle.pod
    release = cycle.release
    pod_constraints = pod.spec.topology_spread_constraints
    # Any constraint of the Pod replaces all defaults, including those for the other action.
    if pod_constraints:
        return tuple(
            read_constraint(constraint, pod.labels, release)
            for constraint in pod_constraints
            if constraint.when_unsatisfiable == action
        )
    defaults = SYSTEM_DEFAULTS if args.defaulting_type == "System" else args.default_constraints
    constraints = [constraint for constraint in defaults if constraint.when_unsatisfiable == action]
    selector = default_selector(cycle.cluster, pod) if constraints else Selector()
    if not selector.requirements and not selector.selects_nothing:
        # The Pod has no Service or owner, so there are no Pods to spread it among.
        return ()
    return tuple(
        read_constraint(constraint, pod.labels, release)._replace(selector=selector)
        for constraint in constraints
    )


def read_constraint(
    spec: TopologySpreadConstraint, labels: Mapping[str, str], release: str
) -> Constraint:
    """Return a constraint of a Pod with these labels, as a release understands it."""
    selector = selector_of(spec.label_selector)
    if has(release, "spread_label_keys"):
        selector = narrow_selector(selector, spec.match_label_keys, labels)
    has_inclusion_policies = has(release, "node_inclusion")
    has_min_domains = has(release, "min_domains")
    return Constraint(
        topology_key=spec.topology_key,
        max_skew=spec.max_skew,
        selector=selector,
        min_domains=(spec.min_domains or 1) if has_min_domains else 1,
        # The defaults differ: node affinity is honored, but taints are ignored.
        honors_affinity=not (has_inclusion_policies and spec.node_affinity_policy == "Ignore"),
        honors_taints=has_inclusion_policies and spec.node_taints_policy == "Honor",
    )


def default_selector(cluster: Cluster, pod: PodInfo) -> Selector:
    """Return the selector of a Pod's Services and its owner; empty if there are none."""
    owner = pod.pod.controller
    selector: Selector = cluster.remember(
        ("default selector", pod.namespace, pod.labels, owner),
        lambda: _compute_default_selector(cluster, pod),
    )
    return selector


def _compute_default_selector(cluster: Cluster, pod: PodInfo) -> Selector:
    labels: dict[str, str] = {}
    for service in cluster.all("Service"):
        service_selector = service.spec.selector
        if (
            service.namespace == pod.namespace
            and service_selector
            and selectors.of_labels(service_selector).matches(pod.labels)
        ):
            labels.update(service_selector)
    owner = pod.pod.controller
    owner_object: Any = owner and cluster.get(owner.kind, f"{pod.namespace}/{owner.name}")
    if owner_object is None or owner is None:
        return _selector_from_labels(labels)
    if owner.kind == "ReplicationController":
        # Like a Service, it has plain labels as its selector.
        return _selector_from_labels({**labels, **owner_object.spec.selector})
    if owner.kind not in {"ReplicaSet", "StatefulSet"} or not owner.api_version.startswith("apps/"):
        return _selector_from_labels(labels)
    owner_selector = selector_of(owner_object.spec.selector)
    return (
        _selector_from_labels(labels)
        if owner_selector.selects_nothing
        else Selector((*_selector_from_labels(labels).requirements, *owner_selector.requirements))
    )


def _selector_from_labels(labels: Mapping[str, str]) -> Selector:
    return Selector(
        tuple(Requirement(key, "In", (value,)) for key, value in sorted(labels.items()))
    )


# -- counting --------------------------------------------------------------------------------------


def included_nodes(cycle: Cycle, constraint: Constraint, everyone: Nodes) -> Truth:
    """Return the nodes that count for a constraint. By default these are the nodes that the Pod's
    node affinity allows.
    """
    is_included = np.ones(len(everyone), dtype=bool)
    if constraint.honors_affinity and (cycle.pod.spec.node_selector or cycle.pod.spec.affinity):
        is_included &= everyone.pick(matches_required(cycle.table, cycle.pod.spec))
    if constraint.honors_taints:
        is_included &= everyone.pick(tolerated_rows(cycle.table, cycle.pod.spec.tolerations))
    return is_included


def have_all_keys(nodes: Nodes, constraints: Iterable[Constraint]) -> Truth:
    """Return the nodes that have every topology key."""
    has_keys = np.ones(len(nodes), dtype=bool)
    for constraint in constraints:
        has_keys &= nodes.has_label(constraint.topology_key)
    return has_keys


def count_matching_pods(cycle: Cycle, constraint: Constraint, nodes: Nodes) -> Ints:
    """Return the number of matching Pods on each node. An empty selector matches no Pod here, as in
    the real scheduler.
    """
    if not constraint.selector.requirements:
        return np.zeros(len(nodes), dtype=np.int64)
    return nodes.pick(cycle.table.neighbours.count(constraint.query(cycle.pod.namespace)))


def per_domain(domains: Codes, counts: Ints, size: int) -> Ints:
    """Return the number of Pods per domain; the last element is for nodes without the label."""
    if not counts.any():  # fast path: no Pod matches yet
        return np.zeros(size + 1, dtype=np.int64)
    # `bincount` takes no negative numbers, so the code -1 of a missing label is shifted to 0.
    missing_first = np.bincount(domains + 1, weights=counts, minlength=size + 1).astype(np.int64)
    return np.concatenate((missing_first[1:], missing_first[:1]))
