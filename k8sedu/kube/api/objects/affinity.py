"""Rules for the placement of a Pod: affinity, tolerations, topology spread.

Source: kubernetes, staging/src/k8s.io/api/core/v1/types.go (Affinity … TopologySpreadConstraint).
"""

from typing import Literal

from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.objects.meta import LabelSelector


class NodeSelectorRequirement(Value):
    """One condition on a node's label or field; Gt and Lt compare whole numbers."""

    key: str = ""
    operator: Literal["In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"] = "In"
    values: tuple[str, ...] = ()


class NodeSelectorTerm(Value):
    """Conditions that must all be true. A term without conditions matches no node."""

    match_expressions: tuple[NodeSelectorRequirement, ...] = ()
    match_fields: tuple[NodeSelectorRequirement, ...] = ()


class NodeSelector(Value):
    """Alternative terms, of which one must match."""

    node_selector_terms: tuple[NodeSelectorTerm, ...] = ()


class PreferredSchedulingTerm(Value):
    """A preference for nodes, with a weight from 1 to 100."""

    weight: int = 0
    preference: NodeSelectorTerm = NodeSelectorTerm()


class NodeAffinity(Value):
    """Required and preferred nodes for a Pod."""

    required_during_scheduling_ignored_during_execution: NodeSelector | None = None
    preferred_during_scheduling_ignored_during_execution: tuple[PreferredSchedulingTerm, ...] = ()


class PodAffinityTerm(Value):
    """Pods selected by their labels and namespaces, and the topology key that defines which nodes
    are near them.
    """

    label_selector: LabelSelector | None = None
    namespaces: tuple[str, ...] = ()
    topology_key: str = ""
    namespace_selector: LabelSelector | None = None
    match_label_keys: tuple[str, ...] = ()
    mismatch_label_keys: tuple[str, ...] = ()


class WeightedPodAffinityTerm(Value):
    """A preference for running near certain Pods, or away from them, with a weight from 1 to
    100.
    """

    weight: int = 0
    pod_affinity_term: PodAffinityTerm = PodAffinityTerm()


class PodAffinity(Value):
    """The Pods near which a Pod must or should run."""

    required_during_scheduling_ignored_during_execution: tuple[PodAffinityTerm, ...] = ()
    preferred_during_scheduling_ignored_during_execution: tuple[WeightedPodAffinityTerm, ...] = ()


class PodAntiAffinity(PodAffinity):
    """The Pods near which a Pod must not or should not run."""


class Affinity(Value):
    """All affinity rules of a Pod."""

    node_affinity: NodeAffinity | None = None
    pod_affinity: PodAffinity | None = None
    pod_anti_affinity: PodAntiAffinity | None = None


class Toleration(Value):
    """The taints that a Pod tolerates. A toleration without a key matches all taints, and one
    without an effect matches every effect.
    """

    key: str = ""
    operator: Literal["", "Exists", "Equal", "Lt", "Gt"] = ""
    value: str = ""
    effect: Literal["", "NoSchedule", "PreferNoSchedule", "NoExecute"] = ""
    toleration_seconds: int | None = None


class Taint(Value):
    """Keeps Pods off a node unless they tolerate the taint."""

    key: str = ""
    value: str = ""
    effect: Literal["NoSchedule", "PreferNoSchedule", "NoExecute"] = "NoSchedule"
    time_added: str | None = None

    def format_as_argument(self) -> str:
        """Return the taint as `kubectl taint` takes it, such as `gpu=yes:NoSchedule`."""
        value = f"={self.value}" if self.value else ""
        return f"{self.key}{value}:{self.effect}"


class TopologySpreadConstraint(Value):
    """How unevenly the selected Pods may be distributed over the values of a topology key."""

    max_skew: int = 0
    topology_key: str = ""
    when_unsatisfiable: Literal["DoNotSchedule", "ScheduleAnyway"] = "DoNotSchedule"
    label_selector: LabelSelector | None = None
    min_domains: int | None = None
    node_affinity_policy: Literal["Honor", "Ignore"] | None = None
    node_taints_policy: Literal["Honor", "Ignore"] | None = None
    match_label_keys: tuple[str, ...] = ()
