"""Ask PodTopologySpread what it counts on the nodes of a picture."""

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects import Node
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.pod_topology_spread import count_domains
from k8sedu.kube.scheduler.plugins.spread_constraints import Constraint, have_all_keys
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views.pod_rules import list_constraints


class NodeWithPods(NamedTuple):
    """A node with its Pods by name. Replicas may share their `PodInfo`."""

    node: Node
    pods: Mapping[str, PodInfo]


class SpreadCounts(NamedTuple):
    """The plugin's `DomainCounts`, with the domains that take part by name."""

    pods: dict[str, int]
    minimum: int
    self_match: int
    has_enough_domains: bool


class SpreadCounter:
    """Keeps a node table from one frame to the next, since few Pods change between them."""

    def __init__(self) -> None:
        self._nodes: list[Node] = []
        self._cluster = Cluster()
        self._pods: Counter[tuple[PodInfo, str]] = Counter()

    def count(
        self, pod: PodInfo, sites: Mapping[str, NodeWithPods]
    ) -> dict[Constraint, SpreadCounts]:
        """Return the counts for each of a Pod's own constraints."""
        self._update_table(sites)
        cycle = Cycle(pod, self._cluster, release=pod.release)
        constraints = list_constraints(pod)
        spreads = {}
        for constraint, is_hard in constraints:
            siblings = (other for other, is_other_hard in constraints if is_other_hard == is_hard)
            eligible = have_all_keys(cycle.everyone, siblings)
            counts = count_domains(cycle, constraint, cycle.everyone, eligible)
            codes = cycle.table.labels.values(constraint.topology_key).items()
            pods = {
                value: int(counts.pods[code]) for value, code in codes if counts.has_nodes[code]
            }
            spreads[constraint] = SpreadCounts(
                pods, counts.minimum, counts.self_match, counts.has_enough_domains
            )
        return spreads

    def _update_table(self, sites: Mapping[str, NodeWithPods]) -> None:
        nodes = [site.node for site in sites.values()]
        if nodes != self._nodes:
            self._nodes = nodes
            self._cluster = Cluster(nodes)
            self._pods = Counter()
        table = self._cluster.table
        pods = Counter((info, name) for name, site in sites.items() for info in site.pods.values())
        for info, name in (self._pods - pods).elements():
            table.neighbours.remove(info, table.row(name))
        for info, name in (pods - self._pods).elements():
            table.neighbours.add(info, table.row(name))
        self._pods = pods
