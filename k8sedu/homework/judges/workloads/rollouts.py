"""The Deployment controller's arithmetic, applied to a student's numbers.

Tests compare the result with simulated clusters, in which the ReplicaSets go through the same
sizes.

>>> limits(10, "25%", "25%"), sizes(4, 5, 4)[:4]
([13, 8], [[4, 0], [4, 1], [3, 1], [3, 2]])

Source: `k8sedu.kube.controllers.deployments.rolling_arithmetic`.
"""

from k8sedu.kube.controllers.deployments.rolling_arithmetic import (
    Bounds,
    Sizes,
    bounds_of,
    next_sizes,
)


def limits(replicas: int, max_surge: int | str, max_unavailable: int | str) -> list[int]:
    """Return the maximum number of Pods during a rollout, and the minimum number of ready ones."""
    surge, unavailable = bounds_of(max_surge, max_unavailable, replicas)
    return [replicas + surge, max(0, replicas - unavailable)]


def sizes(replicas: int, most: int, least: int, *, saves_pods: bool = False) -> list[list[int]]:
    """Return the sizes [old, new] that both ReplicaSets pass through, if all new Pods become ready
    at the same time. A variant of the homework has a controller that saves Pods: it removes old
    ones before it adds new ones.
    """
    bounds = Bounds(most - replicas, replicas - least)
    current = Sizes(replicas, 0)
    ready = 0
    steps = [current]
    while current != (0, replicas):
        no_surge = bounds._replace(surge=sum(current) - replicas)  # without room for new Pods
        following = next_sizes(current, replicas, no_surge, ready=ready) if saves_pods else current
        if following == current:
            following = next_sizes(current, replicas, bounds, ready=ready)
        if following == current:
            ready = current.new  # the controller has to wait until the new Pods are ready
        else:
            steps.append(following)
        current = following
    return [list(sizes) for sizes in steps]
