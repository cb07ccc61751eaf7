"""Schedule a list of Pods, or find the victims of a preemption, with one call in a notebook.

`place` schedules a queue of Pods as the scheduler does, but without time. It visits the nodes
round-robin over the zones, and stops when it has found enough feasible ones. The next search starts
after the last visited node. Each Pod is added to its node before the next one is scheduled.

Source: kubernetes 1.35, pkg/scheduler/schedule_one.go (schedulingCycle, assume).
Left out: queues, backoff and binding, which need time (`sim`); a Pod that fits nowhere is not
retried.
"""

from collections.abc import Iterable

import numpy as np

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.framework.sampling import Rotation, num_feasible_nodes_to_find
from k8sedu.kube.scheduler.plugins.default_preemption import DefaultPreemption
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.node_tree import NodeTree
from k8sedu.kube.scheduler.state.table import NodeTable, Rows


class AttemptError(K8sEduError, ValueError):
    """Raised if no preemption is possible: the Pod fits on a node, or preemption is disabled in the
    profile.
    """


def place(pods: Iterable[Pod], cluster: Cluster, profile: Profile | None = None) -> list[Decision]:
    """Schedule Pods one after another. Each Pod is added to its node before the next one is
    scheduled.

    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> cluster = Cluster([node("n1"), node("n2")])
    >>> [
    ...     decision.node
    ...     for decision in place([pod(f"web-{n}", cpu="2500m") for n in range(3)], cluster)
    ... ]
    ['n1', 'n2', '']

    Args:
        pods: the Pods, in the order of the queue.
        cluster: the cluster; the Pods are added to it.
        profile: the default profile if none is given.
    """
    framework = Framework(profile, cluster)
    rotation = Rotation()
    order = visiting_order(cluster.table)
    nodes_to_find = num_feasible_nodes_to_find(
        len(order), framework.profile.percentage_of_nodes_to_score or 0
    )
    decisions = []
    for pod in pods:
        decision = framework.schedule(
            pod, start=rotation.begin(len(order)), want=nodes_to_find, order=order
        )
        rotation.advance(decision.advance, nodes=len(order))
        if decision.node:
            cluster.add(pod.evolve(spec=pod.spec.evolve(node_name=decision.node)))
        decisions.append(decision)
    return decisions


def visiting_order(table: NodeTable) -> Rows:
    """Return the rows of a table in the order in which the scheduler visits them: round-robin over
    the zones.
    """
    tree = NodeTree()
    for name in table.names:
        tree.add(table.node(name))
    return np.array([table.row(name) for name in tree.order()], dtype=np.intp)


def find_victims(pod: Pod, cluster: Cluster, profile: Profile | None = None) -> Preemption:
    """Find the victims for a Pod that fits on no node, with every step of the search. The cluster
    does not change.

    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> full = Cluster([node("n1"), pod("batch", cpu="4", node="n1")])
    >>> found = find_victims(pod("web", cpu="1", priority=9), full)
    >>> found.nominated_node, [victim.name for victim in found.victims]
    ('n1', ['batch'])

    Raises:
        AttemptError: the Pod fits on a node, or the profile has no DefaultPreemption.
    """
    framework = Framework(profile, cluster)
    decision = framework.schedule(pod)
    if decision.node:
        raise AttemptError(f"{decision.pod} fits on {decision.node}, so it needs no preemption")
    framework.post_filter(decision)
    preemption = decision.cycle.state.get(DefaultPreemption.NAME)
    if not isinstance(preemption, Preemption):
        raise AttemptError(
            f"the profile {framework.profile.name} cannot preempt: the DefaultPreemption plugin is"
            " not enabled"
        )
    return preemption
