"""NodeResourcesFit: whether a node has enough free resources, and how full it would be.

The filter compares the Pod's requests with the allocatable resources minus the requests of the
node's Pods. It does not look at actual usage. The score uses one of three strategies for the
resources in the profile.

Source: kubernetes 1.35, plugins/noderesources/{fit,resource_allocation}.go,
apis/config/v1/defaults.go.
"""

from collections.abc import Iterator, Sequence
from typing import ClassVar, Literal

import numpy as np

from k8sedu.kube.api.fields import FieldError, Value
from k8sedu.kube.scheduler.plugins import allocation
from k8sedu.kube.scheduler.plugins.allocation import Point, Share
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.reasons import INSUFFICIENT, TOO_MANY_PODS
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.statuses import Code, Ints, Rejection, SchedulerError

NATIVE = ("cpu", "memory", "ephemeral-storage")


class ResourceSpec(Value):
    """A resource to score, with its weight (1 to 100)."""

    name: str = ""
    weight: int = 1


class ShapePoint(Value):
    """A point of a shape: utilization 0 to 100, score 0 to 10."""

    utilization: int = 0
    score: int = 0


class RequestedToCapacityRatioParam(Value):
    """The shape that maps utilization to a score."""

    shape: tuple[ShapePoint, ...] = ()


CPU_AND_MEMORY = (ResourceSpec(name="cpu", weight=1), ResourceSpec(name="memory", weight=1))


class ScoringStrategy(Value):
    """The formula, and the resources to score."""

    type: Literal["LeastAllocated", "MostAllocated", "RequestedToCapacityRatio"] = "LeastAllocated"
    resources: tuple[ResourceSpec, ...] = CPU_AND_MEMORY
    requested_to_capacity_ratio: RequestedToCapacityRatioParam | None = None


class NodeResourcesFitArgs(Value):
    """The resources that the filter ignores, and the scoring strategy."""

    api_version: str = ""
    kind: Literal["", "NodeResourcesFitArgs"] = ""
    ignored_resources: tuple[str, ...] = ()
    ignored_resource_groups: tuple[str, ...] = ()
    scoring_strategy: ScoringStrategy = ScoringStrategy()


class NodeResourcesFit(Plugin):
    """Rejects nodes without enough free resources; scores the others by their utilization."""

    NAME: ClassVar[str] = "NodeResourcesFit"
    ARGS = NodeResourcesFitArgs

    def check_args(self) -> None:
        """Check that weights are from 1 to 100, and that the shape is valid."""
        strategy = self.args.scoring_strategy
        check_weights(strategy.resources, "scoringStrategy.resources")
        if strategy.type == "RequestedToCapacityRatio":
            shape_of(strategy)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes with too few free resources. Each insufficient resource is a separate
        reason.
        """
        full = np.asarray(nodes.pod_count + 1 > nodes.allocatable("pods"))
        rejections = [Rejection(full, Code.UNSCHEDULABLE, TOO_MANY_PODS)] if full.any() else []
        for resource, request in self._requests_to_check(cycle.pod):
            rejections += self._check_resource(nodes, resource, request)
        return rejections

    def _requests_to_check(self, pod: PodInfo) -> Iterator[tuple[str, int]]:
        """Yield the requests of the Pod in the order in which the filter compares them."""
        requests = pod.requests
        for resource in (*NATIVE, *(name for name in requests if name not in NATIVE)):
            request = requests.get(resource, 0)
            # A Pod that requests none of a resource fits even where that resource is overcommitted.
            if request > 0 and not self._is_ignored(resource):
                yield resource, request

    def _is_ignored(self, resource: str) -> bool:
        """Return whether the filter ignores this resource, because another program manages it."""
        args = self.args
        if not args.ignored_resources and not args.ignored_resource_groups:
            return False
        prefix, slash, _ = resource.partition("/")
        is_extended = (
            bool(slash) and prefix != "kubernetes.io" and not prefix.endswith(".kubernetes.io")
        )
        return is_extended and (
            resource in args.ignored_resources or prefix in args.ignored_resource_groups
        )

    def _check_resource(self, nodes: Nodes, resource: str, request: int) -> list[Rejection]:
        allocatable = nodes.allocatable(resource)
        insufficient = request > allocatable - nodes.requested(resource)
        reason = INSUFFICIENT.format(resource=resource)
        if not insufficient.any():
            return []
        if not has(self.release, "unresolvable_fit"):
            return [Rejection(insufficient, Code.UNSCHEDULABLE, reason)]
        # A node that is too small even when empty is unresolvable, so preemption skips it.
        too_small = request > allocatable
        return [
            Rejection(too_small, Code.UNRESOLVABLE, reason),
            Rejection(insufficient & ~too_small, Code.UNSCHEDULABLE, reason),
        ]

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the score of the profile's strategy."""
        strategy = self.args.scoring_strategy
        shares = shares_of(strategy.resources, cycle.pod, nodes, guesses=True)
        if not shares:
            return np.zeros(len(nodes), dtype=np.int64)
        if strategy.type == "RequestedToCapacityRatio":
            return allocation.rounded_mean(shares, allocation.along_shape(shape_of(strategy)))
        formula = (
            allocation.least_allocated
            if strategy.type == "LeastAllocated"
            else allocation.most_allocated
        )
        return allocation.weighted_mean(shares, formula)


def check_weights(resources: Sequence[ResourceSpec], path: str, max_weight: int = 100) -> None:
    """Check the weights of resources.

    Raises:
        FieldError: a weight is too small or too large.
    """
    for index, spec in enumerate(resources):
        if not 1 <= spec.weight <= max_weight:
            raise FieldError(
                f"{path}[{index}].weight",
                spec.weight,
                f"1 to {max_weight}" if max_weight > 1 else "1: this plugin does not use weights",
            )


def shares_of(
    resources: Sequence[ResourceSpec], pod: PodInfo, nodes: Nodes, *, guesses: bool
) -> list[Share]:
    """Return the allocatable amount of each resource, and the amount that would be requested with
    the new Pod.

    Devices that the Pod does not request are left out: they must not attract Pods to nodes without
    devices, or repel them.

    Args:
        resources: the resources with their weights.
        pod: the Pod.
        nodes: the nodes.
        guesses: use 100m and 200 MB for containers without requests.
    """
    if not resources:
        raise SchedulerError("a scoring strategy needs at least one resource")
    request = pod.amounts.scored if guesses else pod.requests
    shares = []
    for spec in resources:
        amount = request.get(spec.name, 0)
        if amount or spec.name in NATIVE:
            requested = (
                nodes.nonzero_requested(spec.name) if guesses else nodes.requested(spec.name)
            )
            shares.append(
                Share(nodes.allocatable(spec.name), requested + amount, spec.weight, amount)
            )
    return shares


def shape_of(strategy: ScoringStrategy) -> list[Point]:
    """Return the points of a shape.

    Raises:
        FieldError: there is no shape, a point is out of range, or the utilizations do not increase.
    """
    param = strategy.requested_to_capacity_ratio
    points = [Point(point.utilization, point.score) for point in (param.shape if param else ())]
    path = "scoringStrategy.requestedToCapacityRatio.shape"
    if not points:
        raise FieldError(path, [], "one or more points {utilization, score}")
    for index, (x, y) in enumerate(points):
        if not 0 <= x <= 100 or (index and x <= points[index - 1].utilization):
            raise FieldError(
                f"{path}[{index}].utilization", x, "0 to 100, increasing from point to point"
            )
        if not 0 <= y <= 10:
            raise FieldError(f"{path}[{index}].score", y, "0 to 10")
    return points
