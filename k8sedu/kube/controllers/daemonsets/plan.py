"""The changes that a DaemonSet makes on each node: it creates a Pod, deletes one, or replaces an
old one.

`plan_daemons` keeps one daemon on every matching node. `plan_daemon_update` replaces old daemons in
one of two ways. Without a surge, the old Pod is deleted first, and the node has no daemon until the
new one runs; `maxUnavailable` limits how many nodes are in this state at once. With `maxSurge`, the
new Pod is created first, and the node has two daemons for a while.

So a node does not always have exactly one daemon: during an update it may have none or two.

A node's `Fit` says whether a new daemon `runs` there, and whether an existing one `stays`.

Source: kubernetes 1.35, pkg/controller/daemon/daemon_controller.go (podsShouldBeOnNode,
updateDaemonSetStatus), update.go (rollingUpdate).
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import DaemonSet, DaemonSetStatus
from k8sedu.kube.controllers.daemonsets.pods import Fit
from k8sedu.kube.controllers.deployments.replica_status import available_in_ms
from k8sedu.kube.controllers.deployments.rolling_arithmetic import Bounds, rounded_up
from k8sedu.kube.controllers.runtime.controller_revisions import POD_REVISION
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.services.pod_endpoints import is_ready

UNWRITTEN = (
    "updated_number_scheduled",
    "number_available",
    "number_unavailable",
    "collision_count",
    "conditions",
)
"""Status fields that are omitted while they are 0."""
NOWHERE = Fit(runs=False, stays=False)


class Plan(NamedTuple):
    """Pods to create and delete."""

    create: tuple[str, ...] = ()
    """Nodes on which a Pod is created."""
    delete: tuple[Pod, ...] = ()


class Placement(NamedTuple):
    """Where the Pods of a DaemonSet are, and where they should be."""

    daemon_set: DaemonSet
    revision_hash: str
    """The revision hash of Pods with the current template."""
    fits: Mapping[str, Fit]
    """Node → whether the DaemonSet's Pods may run there, for every node in the cluster."""
    pods: Mapping[str, Sequence[Pod]]
    """Node → its daemons, the oldest first. Nodes without a daemon are left out."""
    now_ms: int = 0

    @property
    def wanted(self) -> int:
        """Return the number of nodes that should run a daemon."""
        return sum(fit.runs for fit in self.fits.values())

    def is_new(self, pod: Pod) -> bool:
        """Return whether a Pod has the current template."""
        return pod.labels.get(POD_REVISION) == self.revision_hash

    def is_available(self, pod: Pod) -> bool:
        """Return whether a Pod has been ready for at least `minReadySeconds`."""
        return available_in_ms(pod, self.daemon_set.spec.min_ready_seconds, self.now_ms) == 0


def group_daemons_by_node(pods: Iterable[tuple[str, Pod]]) -> dict[str, list[Pod]]:
    """Group Pods by node. On each node, scheduled Pods come first, then the oldest."""
    pods_by_node: dict[str, list[Pod]] = {}
    for node, pod in pods:
        # a deleted and finished Pod does not occupy its node
        if not (pod.metadata.deletion_timestamp and pod.status.phase in FINISHED):
            pods_by_node.setdefault(node, []).append(pod)
    for node_pods in pods_by_node.values():
        if len(node_pods) > 1:
            node_pods.sort(key=_age_order)
    return pods_by_node


def _age_order(pod: Pod) -> tuple[bool, str, str]:
    return not pod.spec.node_name, str(pod.metadata.creation_timestamp or ""), pod.name


def bounds_for(daemon_set: DaemonSet, nodes: int) -> Bounds:
    """Return how many nodes may have two daemons during an update, and how many may have none.
    Percentages are always rounded up, unlike those of a Deployment.

    >>> half = DaemonSet.of(
    ...     {
    ...         "spec": {
    ...             "updateStrategy": {
    ...                 "type": "RollingUpdate",
    ...                 "rollingUpdate": {"maxUnavailable": "50%"},
    ...             }
    ...         }
    ...     }
    ... )
    >>> bounds_for(half, 3)
    Bounds(surge=0, unavailable=2)
    """
    strategy = daemon_set.spec.update_strategy
    rolling = strategy.rolling_update if strategy.type == "RollingUpdate" else None
    surge = rounded_up(rolling.max_surge, nodes) if rolling else 0
    unavailable = rounded_up(rolling.max_unavailable, nodes) if rolling else 0
    if nodes > 0 and not surge and not unavailable:
        unavailable = 1  # otherwise the update could never replace a Pod
    return Bounds(surge, unavailable)


# -- one daemon for each node ----------------------------------------------------------------------


def plan_daemons(placement: Placement, *, held: Iterable[str] = ()) -> Plan:
    """Decide on which nodes to create a daemon, and which daemons to delete.

    >>> fits = {"n1": Fit(runs=True, stays=True), "n2": NOWHERE}
    >>> changes = plan_daemons(Placement(DaemonSet(), "a", fits, {"n2": [Pod()]}))
    >>> changes.create, len(changes.delete)
    (('n1',), 1)

    Args:
        placement: the DaemonSet's Pods and nodes.
        held: nodes on which a daemon failed too recently to be replaced now.
    """
    create = []
    delete = list(_find_pods_of_deleted_nodes(placement))
    backing_off = set(held)
    # Percentages are rounded up, so one node is enough to tell whether there is any surge.
    may_have_two = bounds_for(placement.daemon_set, 1).surge > 0
    for node, fit in placement.fits.items():
        pods = placement.pods.get(node, ())
        alive = [pod for pod in pods if not pod.metadata.deletion_timestamp]
        running = [pod for pod in alive if pod.status.phase not in FINISHED]
        if not fit.stays:
            delete += alive
            continue
        failed = [pod for pod in alive if pod.status.phase == "Failed"]
        if failed and node not in backing_off:
            delete.append(failed[0])
        delete += [pod for pod in alive if pod.status.phase == "Succeeded"]
        delete += _find_surplus_daemons(placement, running) if may_have_two else running[1:]
        # With a surge, a replacement need not wait until the previous Pod is gone.
        blocking = running if may_have_two else pods
        if fit.runs and not blocking:
            create.append(node)
    return Plan(tuple(create), tuple(delete))


def _find_pods_of_deleted_nodes(placement: Placement) -> Iterator[Pod]:
    """Return the Pods that are waiting for a deleted node. They never ran, so no other controller
    would delete them.
    """
    return (
        pod
        for node, pods in placement.pods.items()
        if node not in placement.fits
        for pod in pods
        if not pod.spec.node_name
    )


def _find_surplus_daemons(placement: Placement, running: Sequence[Pod]) -> list[Pod]:
    """Return the daemons to delete on one node. During a surge the node keeps two daemons, the
    oldest with the old template and the oldest with the new one, until the new one is available or
    the old one fails.
    """
    if len(running) <= 1:
        return []
    new = next((pod for pod in running if placement.is_new(pod)), None)
    old = next((pod for pod in running if not placement.is_new(pod)), None)
    surplus = [pod for pod in running if pod is not new and pod is not old]
    if new is not None and old is not None and (not is_ready(old) or placement.is_available(new)):
        surplus.append(old)
    return surplus


# -- rolling update --------------------------------------------------------------------------------


class Pair(NamedTuple):
    """The old and the new daemon of one node during an update."""

    new: Pod | None
    old: Pod | None


def plan_daemon_update(placement: Placement) -> Plan:
    """Return the next step of a rolling update. After old Pods are deleted, `plan_daemons` creates
    the new ones.

    Raises:
        NotFoundError: with a surge, an old Pod is on a deleted node; the update waits until the Pod
            is deleted.
    """
    is_done = all(placement.is_new(pod) for pods in placement.pods.values() for pod in pods)
    if is_done or placement.daemon_set.spec.update_strategy.type != "RollingUpdate":
        return Plan()
    surge, unavailable = bounds_for(placement.daemon_set, placement.wanted)
    return (
        _plan_with_surge(placement, surge) if surge else _plan_without_surge(placement, unavailable)
    )


def _pair_daemons(placement: Placement) -> Iterator[tuple[str, Pair | None]]:
    """Yield each node with its new and its old daemon, or with None if the node has several new or
    several old daemons. In that case `plan_daemons` must delete the surplus first.
    """
    nodes = (
        *placement.pods,
        *(node for node, fit in placement.fits.items() if fit.runs and node not in placement.pods),
    )
    for node in nodes:
        alive = [pod for pod in placement.pods.get(node, ()) if not pod.metadata.deletion_timestamp]
        new = [pod for pod in alive if placement.is_new(pod)]
        old = [pod for pod in alive if not placement.is_new(pod)]
        if len(new) > 1 or len(old) > 1:
            yield node, None
        else:
            yield node, Pair(new[0] if new else None, old[0] if old else None)


def _plan_without_surge(placement: Placement, max_unavailable: int) -> Plan:
    """Plan an update without a surge: delete unavailable old daemons at once, others within
    `maxUnavailable`.
    """
    unavailable_old = []
    available_old = []
    unavailable_nodes = 0
    for _, pair in _pair_daemons(placement):
        if pair is None or (pair.new is None) == (pair.old is None):
            # The node has no daemon, or more than one.
            unavailable_nodes += 1
        elif pair.old is None:
            if pair.new is not None and not placement.is_available(pair.new):
                unavailable_nodes += 1
        elif placement.is_available(pair.old):
            available_old.append(pair.old)
        else:
            unavailable_old.append(pair.old)
            unavailable_nodes += 1
    return Plan(
        delete=(*unavailable_old, *available_old[: max(0, max_unavailable - unavailable_nodes)])
    )


def _plan_with_surge(placement: Placement, max_surge: int) -> Plan:
    """Plan an update with a surge: create new daemons next to old ones, and delete each old one
    when the new one is available.
    """
    delete: list[Pod] = []
    # Available old daemons on nodes that no longer match.
    misscheduled: list[Pod] = []
    create: list[str] = []
    # Nodes that get their new daemon only as far as `max_surge` allows.
    candidates: list[str] = []
    # The numbers of nodes with an extra daemon, and of nodes with an available one.
    surging = served = 0
    for node, pair in _pair_daemons(placement):
        if pair is None:
            surging += 1
            continue
        daemon = pair.old or pair.new
        if daemon is not None and placement.is_available(daemon):
            served += 1
        if pair.old is None:
            continue
        if pair.new is not None:
            if placement.is_available(pair.new):
                delete.append(pair.old)
            else:
                surging += 1
        elif _look_up_fit(placement, node).runs:
            if placement.is_available(pair.old):
                candidates.append(node)
            else:
                # The old daemon is not available anyway, so the limit does not apply.
                create.append(node)
        elif placement.is_available(pair.old):
            misscheduled.append(pair.old)
        else:
            delete.append(pair.old)
    # where daemons move to other nodes, create the new Pods before deleting the old ones
    delete += misscheduled[: max(0, served - placement.wanted)]
    return Plan((*create, *candidates[: max(0, max_surge - surging)]), tuple(delete))


def _look_up_fit(placement: Placement, node: str) -> Fit:
    if node not in placement.fits:
        raise NotFoundError.of(Node, node)
    return placement.fits[node]


# -- the status ------------------------------------------------------------------------------------


def compute_daemon_set_status(placement: Placement) -> DaemonSetStatus:
    """Return the status of a DaemonSet with its Pod counts. If a node has two daemons, the older
    one counts.
    """
    status = placement.daemon_set.status
    matching_nodes = [node for node, fit in placement.fits.items() if fit.runs]
    daemons = [placement.pods[node][0] for node in matching_nodes if node in placement.pods]
    available = sum(map(placement.is_available, daemons))
    misscheduled = sum(
        node in placement.pods for node, fit in placement.fits.items() if not fit.runs
    )
    ready = sum(map(is_ready, daemons))
    updated = sum(map(placement.is_new, daemons))
    counts = DaemonSetStatus(
        current_number_scheduled=len(daemons),
        desired_number_scheduled=len(matching_nodes),
        number_misscheduled=misscheduled,
        number_ready=ready,
        updated_number_scheduled=updated,
        number_available=available,
        number_unavailable=len(matching_nodes) - available,
        observed_generation=status.observed_generation,
        collision_count=status.collision_count,
        conditions=status.conditions,
    )
    return counts.without(*(name for name in UNWRITTEN if not getattr(counts, name)))
