"""A rolling update of a Deployment: how many Pods the old ReplicaSet keeps, and how many the new
one gets.

During an update there may be a few more Pods than desired (`maxSurge`), and a few may be
unavailable (`maxUnavailable`). The new ReplicaSet grows to the first limit, and the old one shrinks
to the second; then both wait until new Pods are ready. So an update whose Pods never become ready
stops by itself, with most of the old Pods in service.

Source: kubernetes, pkg/controller/deployment/rolling.go, util/deployment_util.go
(ResolveFenceposts, NewRSNewReplicas).
Left out: old pods that are not ready, which are deleted first, and scaling during an update.
"""

from typing import NamedTuple

from k8sedu.kube.api.objects.meta import IntOrString
from k8sedu.kube.api.objects.workloads import DeploymentSpec, RollingUpdateDeployment


class Bounds(NamedTuple):
    """How many Pods may exist beyond the desired number, and how many may be unavailable."""

    surge: int
    unavailable: int


class Sizes(NamedTuple):
    """The desired sizes of the old ReplicaSets and of the new one."""

    old: int
    new: int


def bounds_of(
    max_surge: IntOrString | None, max_unavailable: IntOrString | None, wanted: int
) -> Bounds:
    """Return both bounds as numbers of Pods. `maxSurge` is rounded up, `maxUnavailable` is rounded
    down. If both are 0, one Pod may be unavailable; otherwise the update could not start.

    >>> bounds_of("25%", "25%", 10), bounds_of("0%", "0%", 10)
    (Bounds(surge=3, unavailable=2), Bounds(surge=0, unavailable=1))
    """
    surge = rounded_up(max_surge, wanted)
    unavailable = rounded_down(max_unavailable, wanted)
    return Bounds(surge, unavailable if surge or unavailable else 1)


def rounded_up(value: IntOrString | None, whole: int) -> int:
    """Convert a number or a percentage of `whole` to a number, rounding up.

    >>> rounded_up("25%", 10), rounded_up(2, 10)
    (3, 2)
    """
    return -(-_to_hundredths(value, whole) // 100)


def rounded_down(value: IntOrString | None, whole: int) -> int:
    """Convert a number or a percentage of `whole` to a number, rounding down.

    >>> rounded_down("25%", 10), rounded_down(2, 10)
    (2, 2)
    """
    return _to_hundredths(value, whole) // 100


def _to_hundredths(value: IntOrString | None, total: int) -> int:
    """Return a number or a percentage of the whole, times 100."""
    return int(value.removesuffix("%")) * total if isinstance(value, str) else 100 * (value or 0)


def next_sizes(now: Sizes, wanted: int, bounds: Bounds, *, ready: int) -> Sizes:
    """Return the sizes after one sync: the new ReplicaSet grows if it may; otherwise the old one
    shrinks if it may.

    Args:
        now: the current sizes; all old Pods are available.
        wanted: the desired number of Pods.
        bounds: how far the update may deviate from the desired number.
        ready: how many new Pods are available.
    """
    headroom = wanted + bounds.surge - now.old - now.new
    new_size = min(wanted, now.new + max(0, headroom))
    if new_size != now.new:
        return now._replace(new=new_size)
    spare = now.old + ready - (wanted - bounds.unavailable)
    return now._replace(old=now.old - min(now.old, max(0, spare)))


def first_wave(spec: DeploymentSpec, now: Sizes, *, ready: int = 0) -> Sizes:
    """Return the sizes that an update reaches before another Pod becomes ready.

    >>> first_wave(
    ...     DeploymentSpec.of(
    ...         {
    ...             "replicas": 10,
    ...             "strategy": {"rollingUpdate": {"maxSurge": 3, "maxUnavailable": 2}},
    ...         }
    ...     ),
    ...     Sizes(10, 0),
    ... )
    Sizes(old=8, new=5)
    """
    desired = spec.replicas
    if spec.strategy.type == "Recreate":
        return Sizes(0, desired)
    rolling = spec.strategy.rolling_update or RollingUpdateDeployment()
    bounds = bounds_of(rolling.max_surge, rolling.max_unavailable, desired)
    after_sync = next_sizes(now, desired, bounds, ready=ready)
    while after_sync != now:
        now = after_sync
        after_sync = next_sizes(after_sync, desired, bounds, ready=ready)
    return now
