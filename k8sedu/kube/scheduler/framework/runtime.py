"""The framework runs the plugins of a profile for each Pod.

    PreFilter → Filter until enough nodes are found (if there is only one, it is chosen)
              → PreScore → Score → Normalize → × weight → sum → the highest

A filter checks all nodes at once; the first plugin of the profile that rejects a node determines
its status. Score plugins rate the feasible nodes. Nothing here changes the cluster: the caller adds
the Pod to the table (`table.add_pod`), binds it, or evicts victims.

Source: kubernetes 1.35, pkg/scheduler/schedule_one.go, framework/runtime/framework.go.
"""

from collections.abc import Mapping, Sequence

import numpy as np

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.framework import ties
from k8sedu.kube.scheduler.framework.decision import Decision, Diagnosis, Filtered, Scored
from k8sedu.kube.scheduler.framework.ties import TieBreak
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.own_plugins import (
    apply_weights,
    validate_rejections,
    validate_scores,
)
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PostFiltered
from k8sedu.kube.scheduler.reasons import NO_NODE_FOR_ALL, NOT_CHOSEN_BY
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo, info_of
from k8sedu.kube.scheduler.state.table import NodeTable, Rows
from k8sedu.kube.scheduler.statuses import SUCCESS, Code, Ints, Rejection, Status

type Nominated = Mapping[str, Sequence[Pod]]
"""Node → the Pods nominated to it that are at least as important as the Pod to schedule."""


class Framework:
    """Schedules Pods on a cluster with the plugins of a profile.

    >>> from k8sedu.kube.api.objects import Node
    >>> nodes = [
    ...     Node.of(
    ...         {
    ...             "metadata": {"name": name},
    ...             "status": {"allocatable": {"cpu": cpu, "memory": "8Gi", "pods": "110"}},
    ...         }
    ...     )
    ...     for name, cpu in (("small", "1"), ("middle", "4"), ("large", "16"))
    ... ]
    >>> web = Pod.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "2"}}}]},
    ...     }
    ... )
    >>> decision = Framework(default_profile(), Cluster(nodes)).schedule(web)
    >>> decision.node, decision.feasible, decision.diagnosis.statuses()["small"].reasons
    ('large', ('middle', 'large'), ('Insufficient cpu',))

    Args:
        profile: the plugins; the default profile if none is given.
        cluster: the state of the cluster.
        table: nodes and Pods; the cluster's own table by default.
    """

    def __init__(
        self, profile: Profile | None, cluster: Cluster, table: NodeTable | None = None
    ) -> None:
        self.profile = profile or default_profile(cluster.release)
        self.cluster = cluster
        self.table = cluster.table if table is None else table
        self.plugins: dict[str, Plugin] = {
            name: plugin(self.profile.args.get(name, {}), self.profile.release)
            for name, plugin in self.profile.plugins.items()
        }
        self._plugins_by_point: dict[str, tuple[Plugin, ...]] = {}

    def at(self, point: str) -> tuple[Plugin, ...]:
        """Return the plugins of an extension point, in order."""
        if point not in self._plugins_by_point:
            self._plugins_by_point[point] = tuple(
                self.plugins[name] for name in self.profile.at(point)
            )
        return self._plugins_by_point[point]

    def cycle(self, pod: Pod | PodInfo) -> Cycle:
        """Start a scheduling cycle for a Pod."""
        return Cycle(pod, self.cluster, self.table, self.profile.release)

    # -- one Pod -----------------------------------------------------------------------------------

    def schedule(
        self,
        pod: Pod | PodInfo,
        *,
        start: int = 0,
        want: int = 0,
        order: Rows | None = None,
        nominated: Nominated | None = None,
        tie_break: TieBreak = ties.first,
    ) -> Decision:
        """Find the best node for a Pod. The cluster does not change.

        Args:
            pod: the Pod.
            start: the position in the order at which the search starts.
            want: stop after this number of feasible nodes; 0 for all.
            order: the rows of the table in the order of the search; by default the order in which
                the nodes were added.
            nominated: nominated Pods, which count as if they were on their nodes.
            tie_break: the choice among nodes with the highest score.
        """
        cycle = self.cycle(pod)
        diagnosis = self.pre_filter(cycle)
        if not diagnosis.pre_filter.is_success:
            decision = Decision(cycle, diagnosis)
        else:
            # After a preemption, the nominated node is probably the only one that fits, so trying
            # it first saves the search.
            decision = self._try_nominated_node(
                cycle, diagnosis, nominated
            ) or self._find_feasible_nodes(
                cycle, diagnosis, start=start, want=want, order=order, nominated=nominated
            )
        decision.framework = self
        decision.nominated = nominated or {}
        if len(decision.rows):
            self._select_node(decision, tie_break)
        return decision

    def pre_enqueue(self, pod: Pod | PodInfo) -> Status:
        """Return Success if the Pod may enter the queue, otherwise the first rejection."""
        info = info_of(pod, self.profile.release)
        for plugin in self.at("pre_enqueue"):
            status = plugin.pre_enqueue(info)
            if not status.is_success:
                return status
        return SUCCESS

    def pre_filter(self, cycle: Cycle) -> Diagnosis:
        """Run the PreFilter plugins: they may reject the Pod, restrict the nodes, or skip their
        filter.
        """
        names: tuple[str, ...] | None = None
        narrowed_by: list[str] = []
        for plugin in self.at("pre_filter"):
            status, allowed = plugin.pre_filter(cycle)
            if status.is_skip:
                cycle.skipped_filters.add(plugin.name)
            elif not status.is_success:
                return Diagnosis(cycle.everyone, status._replace(plugin=plugin.name))
            if allowed is not None:
                narrowed_by.append(plugin.name)
                names = (
                    allowed if names is None else tuple(name for name in names if name in allowed)
                )
                if not names:
                    return Diagnosis(cycle.everyone, _no_nodes_left_status(narrowed_by))
        return Diagnosis(cycle.everyone, names=names, narrowed_by=tuple(narrowed_by))

    # -- filters -----------------------------------------------------------------------------------

    def filter(self, cycle: Cycle, nodes: Nodes, nominated: Nominated | None = None) -> Filtered:
        """Run all filters on these nodes."""
        filtered = Filtered(nodes, self._run_filters(cycle, nodes))
        for name, pods in (nominated or {}).items():
            self._filter_with_nominated_pods(cycle, filtered, name, pods)
        return filtered

    def _run_filters(self, cycle: Cycle, nodes: Nodes) -> list[tuple[str, Sequence[Rejection]]]:
        return [
            (plugin.name, rejections)
            for plugin in self._active_filters(cycle)
            if (rejections := self.rejections(plugin, cycle, nodes))
        ]

    def _active_filters(self, cycle: Cycle) -> list[Plugin]:
        skipped = cycle.skipped_filters
        return [plugin for plugin in self.at("filter") if plugin.name not in skipped]

    @staticmethod
    def rejections(plugin: Plugin, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Run a single filter on these nodes."""
        return validate_rejections(plugin.name, plugin.filter(cycle, nodes), nodes)

    def _filter_with_nominated_pods(
        self, cycle: Cycle, filtered: Filtered, name: str, pods: Sequence[Pod]
    ) -> None:
        """Run the filters again with the nominated Pods of a node. A node must pass with and
        without them, since they may never arrive.
        """
        others = [pod for pod in pods if info_of(pod, cycle.release).key != cycle.pod.key]
        if not others or name not in self.table:
            return
        for index in np.flatnonzero(filtered.nodes.rows == self.table.row(name)):
            with self.table.trial() as trial:
                for pod in others:
                    trial.add_pod(pod, name)
                status = self.passes(cycle, name)
            if not status.is_success:
                filtered.override(int(index), status)

    def passes(self, cycle: Cycle, node_name: str) -> Status:
        """Run the filters on one node, with the Pods that the current trial has added or
        removed.
        """
        nodes = Nodes(self.table, np.array([self.table.row(node_name)]))
        for plugin in self._active_filters(cycle):
            rejections = self.rejections(plugin, cycle, nodes)
            status = Filtered(nodes, [(plugin.name, rejections)]).status(0)
            if not status.is_success:
                return status
        return SUCCESS

    def _try_nominated_node(
        self, cycle: Cycle, diagnosis: Diagnosis, nominated: Nominated | None
    ) -> Decision | None:
        """Try the nominated node first, and choose it if the Pod fits."""
        name = cycle.pod.pod.status.nominated_node_name
        if (
            not name
            or name not in self.table
            or (diagnosis.names is not None and name not in diagnosis.names)
        ):
            return None
        nodes = Nodes(self.table, np.array([self.table.row(name)]))
        filtered = self.filter(
            cycle, nodes, {name: nominated[name]} if nominated and name in nominated else None
        )
        if not filtered.passes[0]:
            return None
        diagnosis.filtered = filtered
        return Decision(cycle, diagnosis, evaluated=1, rows=nodes.rows)

    def _find_feasible_nodes(
        self,
        cycle: Cycle,
        diagnosis: Diagnosis,
        *,
        start: int,
        want: int,
        order: Rows | None,
        nominated: Nominated | None,
    ) -> Decision:
        """Filter the nodes in order until there are enough feasible ones."""
        nodes = cycle.everyone if diagnosis.names is None else self._nodes_by_name(diagnosis.names)
        # One pass over the columns filters all nodes. The lines below then find the node at which
        # the real scheduler, which filters node by node, would have stopped.
        filtered = self.filter(cycle, nodes, nominated)
        diagnosis.filtered = filtered
        if diagnosis.names is None and (order is not None or start):
            visited = _rotate_rows(self.table.rows if order is None else order, start)
            passes = np.zeros(self.table.size, dtype=bool)
            passes[nodes.rows] = filtered.passes
            feasible = np.flatnonzero(passes[visited])
        else:
            visited = nodes.rows
            feasible = np.flatnonzero(filtered.passes)
        evaluated = len(visited)
        if 0 < want < len(feasible):
            feasible = feasible[:want]
            evaluated = int(feasible[-1]) + 1
        return Decision(
            cycle, diagnosis, evaluated=evaluated, advance=evaluated, rows=visited[feasible]
        )

    def _nodes_by_name(self, names: Sequence[str]) -> Nodes:
        # The names come from the Pod's spec, so a node may not exist.
        rows = [self.table.row(name) for name in names if name in self.table]
        return Nodes(self.table, np.array(rows, dtype=np.intp))

    # -- scores ------------------------------------------------------------------------------------

    def _select_node(self, decision: Decision, tie_break: TieBreak) -> None:
        # Scores only rank nodes and never reject one, so a single node needs none.
        if len(decision.rows) == 1:
            decision.node = self.table.name_of(int(decision.rows[0]))
            return
        decision.scores = self.score(decision.cycle, Nodes(self.table, decision.rows))
        total = decision.scores.total
        decision.total = total
        # These two rules need no node names, which take longer to look up than the choice takes.
        if tie_break is ties.first:
            decision.place = int(total.argmax())
        elif tie_break is ties.heap_order:
            decision.place = ties.top_of_heap(total)
        else:
            decision.place = tie_break(decision.feasible, total.tolist())
        decision.node = self.table.name_of(int(decision.rows[decision.place]))

    def score(self, cycle: Cycle, nodes: Nodes) -> Scored:
        """Run the score plugins on these nodes. Return raw scores, and scores normalized to
        0…100.
        """
        raw: dict[str, Ints] = {}
        normalized: dict[str, Ints] = {}
        cycle.skipped_scores = {
            plugin.name for plugin in self.at("pre_score") if plugin.pre_score(cycle, nodes).is_skip
        }
        for plugin in self.at("score"):
            if plugin.name not in cycle.skipped_scores:
                scores = validate_scores(plugin.name, plugin.score(cycle, nodes), nodes)
                raw[plugin.name] = scores
                if type(plugin).has("normalize"):
                    scores = validate_scores(
                        plugin.name, plugin.normalize(cycle, nodes, scores), nodes
                    )
                normalized[plugin.name] = scores
        weights = {name: self.profile.weight(name) for name in normalized}
        skipped = tuple(
            plugin.name for plugin in self.at("score") if plugin.name in cycle.skipped_scores
        )
        return Scored(
            nodes=nodes,
            raw=raw,
            normalized=normalized,
            weights=weights,
            skipped=skipped,
            weighted=apply_weights(normalized, weights, nodes),
        )

    # -- after the choice --------------------------------------------------------------------------

    def post_filter(self, decision: Decision) -> PostFiltered:
        """Run the PostFilter plugins until one nominates a node. If none does, return the reasons
        of all.
        """
        if decision.post_filtered is None:
            decision.post_filtered = self._run_post_filters(decision)
        return decision.post_filtered

    def _run_post_filters(self, decision: Decision) -> PostFiltered:
        reasons: list[str] = []
        rejected_by = ""
        for plugin in self.at("post_filter"):
            result = plugin.post_filter(decision.cycle, decision)
            # "Unresolvable" means that no other PostFilter plugin can help either.
            if result.status.is_success or result.status.code in {Code.UNRESOLVABLE, Code.ERROR}:
                return result
            reasons += result.status.reasons
            rejected_by = rejected_by or plugin.name
        return PostFiltered(Status(Code.UNSCHEDULABLE, tuple(reasons), rejected_by))

    def run(self, point: str, cycle: Cycle, node_name: str) -> Status:
        """Run an extension point that follows the choice: `reserve`, `permit`, `pre_bind`, `bind`,
        `post_bind`. Stop at the first rejection.

        `permit` returns Wait if one plugin does; at `bind` the first plugin that does not skip
        binds the Pod.
        """
        result = SUCCESS
        for plugin in self.at(point):
            status: Status = getattr(plugin, point)(cycle, node_name)
            if status.is_skip:
                continue
            if status.code is Code.WAIT:
                # The remaining plugins still run, because a rejection overrides the wait.
                result = status._replace(plugin=plugin.name)
            elif not status.is_success:
                return status._replace(plugin=plugin.name)
            elif point == "bind":
                return status
        return result

    def unreserve(self, cycle: Cycle, node_name: str) -> None:
        """Call `unreserve` on the plugins in reverse order."""
        for plugin in reversed(self.at("reserve")):
            plugin.unreserve(cycle, node_name)


def schedule(pod: Pod | PodInfo, cluster: Cluster, profile: Profile | None = None) -> Decision:
    """Find the best node for a Pod among all nodes. The cluster does not change."""
    return Framework(profile, cluster).schedule(pod)


def _rotate_rows(rows: Rows, start: int) -> Rows:
    offset = start % len(rows) if len(rows) else 0
    return np.concatenate((rows[offset:], rows[:offset])) if offset else rows


def _no_nodes_left_status(narrowed_by: Sequence[str]) -> Status:
    if len(narrowed_by) == 1:
        return Status(Code.UNRESOLVABLE, (NOT_CHOSEN_BY.format(plugins=narrowed_by[0]),))
    return Status(
        Code.UNRESOLVABLE,
        (NO_NODE_FOR_ALL.format(plugins=" ".join(narrowed_by)),),
    )
