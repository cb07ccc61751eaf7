"""VolumeBinding: a Pod can only run on nodes that can access its volumes, or where they can be
provisioned.

Source: kubernetes 1.35, plugins/volumebinding/{volume_binding,binder}.go.
Left out: free storage (CSIStorageCapacity), and the score by capacity, which is off by default.
Provisioning a volume is the provisioner's task: the claim gets the annotation that triggers it, and
stays unbound.
"""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar, Literal, NamedTuple

import numpy as np

from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.matching.volume_claims import (
    NO_PROVISIONER,
    SELECTED_NODE,
    bound_to,
    could_bind,
    reserve_volume,
    sort_by_size,
)
from k8sedu.kube.api.objects.affinity import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import (
    CLAIM_AWAITED,
    CLAIM_DELETED,
    CLAIM_LOST,
    CLAIM_MISSING,
    CLAIM_UNBOUND,
    NOTHING_TO_BIND,
    VOLUME_CONFLICT,
    VOLUME_ELSEWHERE,
    VOLUME_GONE,
)
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.node_match import all_rows, matches_selector
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.volumes import Claims, Use, claims_of, class_of, uses_of, volume_of
from k8sedu.kube.scheduler.statuses import SKIP, SUCCESS, Code, Ints, Rejection, Status, Truth


class VolumeBindingArgs(Value):
    """The timeout of a binding, and the shape of the score, which is off by default."""

    api_version: str = ""
    kind: Literal["", "VolumeBindingArgs"] = ""
    bind_timeout_seconds: int | None = None
    shape: tuple[Any, ...] = ()


class Verdict(NamedTuple):
    """For each row: whether its node can access the bound volumes, whether these volumes exist, and
    whether all other claims can get a volume.
    """

    bound_reachable: Truth
    bound_exist: Truth
    others_found: Truth


class VolumeBinding(Plugin):
    """Rejects nodes that cannot access the Pod's volumes, and nodes where an unbound claim has no
    matching volume and none can be provisioned.
    """

    NAME: ClassVar[str] = "VolumeBinding"
    ARGS = VolumeBindingArgs

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Reject the Pod if a claim is missing, or if a claim with immediate binding is not
        bound.
        """
        uses = list(uses_of(cycle.cluster, cycle.pod))
        if not uses:
            return PreFiltered(SKIP)
        problem = next((text for use in uses if (text := problem_of(use))), "")
        if not problem:
            claims = claims_of(cycle.cluster, cycle.pod)
            # The volume controller binds these claims, and their volumes may restrict the nodes.
            problem = CLAIM_UNBOUND if claims.immediate else ""
            cycle.state[self.name] = claims
        return (
            PreFiltered(Status(Code.UNRESOLVABLE, (problem,), self.name))
            if problem
            else PreFiltered()
        )

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes in this order of reasons: volume not accessible, no volume to bind, volume
        deleted.
        """
        binding = verdict(cycle, cycle.state[self.name])
        unreachable = conflict_reason(self.release)
        reasons = {
            unreachable: binding.bound_reachable,
            NOTHING_TO_BIND: binding.others_found,
            VOLUME_GONE: binding.bound_exist,
        }
        return [
            Rejection(~nodes.pick(passes), Code.UNRESOLVABLE, reason)
            for reason, passes in reasons.items()
        ]

    # -- after the choice --------------------------------------------------------------------------

    def reserve(self, cycle: Cycle, node_name: str) -> Status:
        """Assign a volume to each claim, so that the next Pod cannot use it."""
        claims: Claims | None = cycle.state.get(self.name)
        to_bind = claims.to_bind if claims else ()
        volume_by_claim: Mapping[str, str] | None = {}
        if claims:
            volume_by_claim = bindings(
                cycle, to_bind, cycle.table.row(node_name), candidates(cycle, to_bind)
            )
        if volume_by_claim is None:
            return Status(Code.UNSCHEDULABLE, (NOTHING_TO_BIND,), self.name)
        originals: list[tuple[PersistentVolumeClaim, PersistentVolume | None]] = []
        cycle.state[f"{self.name}/before"] = originals
        for claim in to_bind:
            volume = cycle.cluster.get("PersistentVolume", volume_by_claim[claim.name])
            originals.append((claim, volume))
            cycle.cluster.update(
                with_selected_node(claim, node_name)
                if volume is None
                else reserve_volume(volume, claim)
            )
        return SUCCESS

    @classmethod
    def reserved(cls, cycle: Cycle) -> list[tuple[PersistentVolumeClaim, PersistentVolume | None]]:
        """Return the claims that waited for this Pod, each with its volume; None if the volume has
        to be provisioned.
        """
        reserved_pairs: list[tuple[PersistentVolumeClaim, PersistentVolume | None]] = (
            cycle.state.get(f"{cls.NAME}/before", [])
        )
        return reserved_pairs

    def unreserve(self, cycle: Cycle, node_name: str) -> None:  # noqa: ARG002 (all plugins are called alike)
        """Release the assigned volumes, and withdraw the requests for new ones."""
        for claim, volume in cycle.state.pop(f"{self.name}/before", []):
            cycle.cluster.update(claim if volume is None else volume)

    def pre_bind(self, cycle: Cycle, node_name: str) -> Status:  # noqa: ARG002 (all plugins are called alike)
        """Bind the claims and their volumes."""
        for claim, volume in self.reserved(cycle):
            if volume is not None:
                reserved_volume = reserve_volume(volume, claim)
                cycle.cluster.update(
                    reserved_volume.evolve(status=reserved_volume.status.evolve(phase="Bound"))
                )
                cycle.cluster.update(bound_to(claim, volume.name))
        return SUCCESS

    def pre_score(self, cycle: Cycle, nodes: Nodes) -> Status:  # noqa: ARG002 (all plugins are called alike)
        """Skip the score, since scoring by capacity is off by default."""
        return SKIP

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:  # noqa: ARG002 (all scores are called alike)
        """Return equal scores. This is never called, since `pre_score` returns Skip."""
        return np.zeros(len(nodes), dtype=np.int64)


def with_selected_node(claim: PersistentVolumeClaim, node_name: str) -> PersistentVolumeClaim:
    """Return the claim with the annotation that requests a volume for this node."""
    annotations = {**claim.metadata.annotations, SELECTED_NODE: node_name}
    return claim.evolve(metadata=claim.metadata.evolve(annotations=annotations))


def conflict_reason(release: str) -> str:
    """Return the message of a release for a volume that a node cannot access."""
    if has(release, "volume_affinity_reason"):
        return VOLUME_ELSEWHERE
    return VOLUME_CONFLICT


def problem_of(use: Use) -> str:
    """Return the reason why a claim prevents scheduling on any node; "" if there is none."""
    if use.claim is None:
        missing = CLAIM_AWAITED if use.is_ephemeral else CLAIM_MISSING
        return missing.format(claim=use.claim_name)
    if use.claim.status.phase == "Lost":
        return CLAIM_LOST.format(claim=use.claim_name, volume=use.claim.spec.volume_name)
    is_deleted = use.claim.metadata.deletion_timestamp
    return CLAIM_DELETED.format(claim=use.claim_name) if is_deleted else ""


def verdict(cycle: Cycle, claims: Claims) -> Verdict:
    """Check on which nodes the Pod's claims can be satisfied."""
    reachable = all_rows(cycle.table)
    exist = all_rows(cycle.table)
    available = all_rows(cycle.table)
    for claim in claims.bound:
        volume = volume_of(cycle.cluster, claim)
        if volume is None:
            exist[:] = False
        else:
            reachable &= accessible_rows(cycle, volume)
    free = candidates(cycle, claims.to_bind)
    if free:
        for row in cycle.table.rows.tolist():
            available[row] = bindings(cycle, claims.to_bind, row, free) is not None
    else:
        for claim in claims.to_bind:
            available &= provisionable_rows(cycle, claim)
    return Verdict(bound_reachable=reachable, bound_exist=exist, others_found=available)


def accessible_rows(cycle: Cycle, volume: PersistentVolume) -> Truth:
    """Return the rows that can access a volume."""
    affinity = volume.spec.node_affinity
    required = affinity.required if affinity else None
    is_reachable: Truth = cycle.table.remember(
        ("volume", required), lambda: matches_selector(cycle.table, required)
    )
    return is_reachable


def candidates(cycle: Cycle, claims: Sequence[PersistentVolumeClaim]) -> list[PersistentVolume]:
    """Return the volumes that match any of the claims, the smallest first. O(volumes × claims)"""
    volumes = cycle.cluster.all("PersistentVolume") if claims else ()
    return sort_by_size(
        volume for volume in volumes if any(could_bind(claim, volume) for claim in claims)
    )


def bindings(
    cycle: Cycle,
    claims: Sequence[PersistentVolumeClaim],
    row: int,
    free: Sequence[PersistentVolume],
) -> Mapping[str, str] | None:
    """Return claim → its volume on this node, "" if one has to be provisioned; None if a claim
    cannot be satisfied.

    A volume that is reserved for the claim comes first, then the smallest matching one. Two claims
    never get the same volume.
    """
    volume_by_claim: dict[str, str] = {}
    accessible = [volume for volume in free if accessible_rows(cycle, volume)[row]]
    for claim in claims:
        fitting = [
            volume
            for volume in accessible
            if volume.name not in volume_by_claim.values() and could_bind(claim, volume)
        ]
        volume = min(fitting, key=lambda volume: volume.spec.claim_ref is None, default=None)
        # A claim with a selected node is being provisioned, so it takes no existing volume.
        if volume is not None and SELECTED_NODE not in claim.metadata.annotations:
            volume_by_claim[claim.name] = volume.name
        elif provisionable_rows(cycle, claim)[row]:
            volume_by_claim[claim.name] = ""
        else:
            return None
    return volume_by_claim


def provisionable_rows(cycle: Cycle, claim: PersistentVolumeClaim) -> Truth:
    """Return the rows on which a volume can be provisioned for a claim. If provisioning has
    started, this is only the selected node.
    """
    storage = class_of(cycle.cluster, claim)
    if storage is None or storage.provisioner in {"", NO_PROVISIONER}:
        return ~all_rows(cycle.table)
    can_provision = all_rows(cycle.table)
    if storage.allowed_topologies:
        allowed = topologies(storage.allowed_topologies)
        can_provision = cycle.table.remember(
            ("topologies", allowed), lambda: matches_selector(cycle.table, allowed)
        )
    selected = claim.metadata.annotations.get(SELECTED_NODE)
    if selected is None:
        return can_provision
    passes = np.zeros(len(can_provision), dtype=bool)
    if selected in cycle.table:
        passes[cycle.table.row(selected)] = can_provision[cycle.table.row(selected)]
    return passes


def topologies(allowed: Sequence[Mapping[str, Any]]) -> NodeSelector:
    """Return the `allowedTopologies` of a storage class as a node selector."""
    terms = []
    for term in allowed:
        requirements = tuple(
            NodeSelectorRequirement(
                key=expression["key"], operator="In", values=tuple(expression["values"])
            )
            for expression in term.get("matchLabelExpressions", ())
        )
        terms.append(NodeSelectorTerm(match_expressions=requirements))
    return NodeSelector(node_selector_terms=tuple(terms))
