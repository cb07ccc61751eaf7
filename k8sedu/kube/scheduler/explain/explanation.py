"""Why a Pod is placed on its node: every filter result and score of a scheduling cycle.

The scheduler stops at the first filter that rejects a node, and computes no scores if only one node
is left. An explanation runs every filter on every node, and scores the feasible nodes even if there
is only one. The chosen node is always the one that `Framework.schedule` returns.

Source: none for the format; `annotations` uses the format of the kube-scheduler-simulator.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.explain.annotations import annotations_of
from k8sedu.kube.scheduler.explain.results import PerNode, Results
from k8sedu.kube.scheduler.explain.text import text_of
from k8sedu.kube.scheduler.framework.decision import Decision, Filtered
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.plugins.node_resources_fit import NodeResourcesFit
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.statuses import SUCCESS, Ints, SchedulerError, Status
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.trace import Trace

ZONES = ("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone")


class Explanation(Results):
    """All results for one Pod, with their formats: rows, JSON, text and annotations.

    `k8sedu.kube.scheduler.explain.results.Results` describes the fields.
    """

    __slots__ = ()

    def rows(self) -> list[dict[str, Any]]:
        """Return one row per node, plugin and extension point, for a DataFrame: result, raw score,
        normalized score, weight, weighted score.
        """
        return [*self._filter_rows(), *self._score_rows()]

    def _filter_rows(self) -> Iterator[dict[str, Any]]:
        for plugin, statuses in self.filters.items():
            for node in self.nodes:
                status = statuses.get(node, SUCCESS)
                yield {
                    "node": node,
                    "point": "filter",
                    "plugin": plugin,
                    "verdict": str(status.code),
                    "reason": status.message,
                }

    def _score_rows(self) -> Iterator[dict[str, Any]]:
        for plugin, scores in self.raw.items():
            for node, raw in scores.items():
                row = {
                    "node": node,
                    "point": "score",
                    "plugin": plugin,
                    "raw": raw,
                    "normalized": self.normalized[plugin][node],
                }
                yield {
                    **row,
                    "weight": self.weights[plugin],
                    "weighted": self.weighted[plugin][node],
                }

    def document(self) -> dict[str, Any]:
        """Return all results as plain data, for JSON."""
        summary = {
            "pod": self.pod.key,
            "node": self.node,
            "message": self.message,
            "profile": self.profile_name,
            "release": self.release,
        }
        filters = {plugin: _statuses_to_data(statuses) for plugin, statuses in self.filters.items()}
        node_names = None if self.node_names is None else list(self.node_names)
        filtering = {
            "preFilter": self.pre_filter.document(),
            "nodeNames": node_names,
            "skippedFilters": list(self.skipped_filters),
            "skippedScores": list(self.skipped_scores),
            "verdicts": _statuses_to_data(self.verdicts),
            "filters": filters,
            "feasible": list(self.feasible),
        }
        scoring = {
            "raw": _scores_to_data(self.raw),
            "normalized": _scores_to_data(self.normalized),
            "weights": dict(self.weights),
            "weighted": _scores_to_data(self.weighted),
            "totals": dict(self.totals),
            "winners": list(self.winners),
            "scored": self.was_scored,
        }
        return {
            **summary,
            **filtering,
            **scoring,
            "nominatedNode": self.nominated_node,
            "preEnqueue": self.pre_enqueue.document(),
        }

    def text(self, language: str | None = None, *, nodes: int = 6) -> str:
        """Return a table for the terminal.

        Args:
            language: "en" or "zh"; the current language by default.
            nodes: maximum number of nodes with scores; the best come first.
        """
        return text_of(self, language, nodes=nodes)

    def annotations(self) -> dict[str, str]:
        """Return the results as annotations of the kube-scheduler-simulator."""
        return annotations_of(self)

    def __repr__(self) -> str:
        return self.text()


def _statuses_to_data(statuses: Mapping[str, Status]) -> dict[str, dict[str, object]]:
    return {node: status.document() for node, status in statuses.items()}


def _scores_to_data(by_plugin: PerNode) -> dict[str, dict[str, int]]:
    return {plugin: dict(scores) for plugin, scores in by_plugin.items()}


@suggests_keywords
def explain(
    pod: Pod | PodInfo, cluster: Cluster, profile: Profile | None = None, **search: Any
) -> Explanation:
    """Explain why a Pod is placed on its node, or why no node fits. The cluster does not change.

    A running Pod is explained as if it were scheduled now.

    Args:
        pod: the Pod.
        cluster: the cluster.
        profile: the default profile if none is given.
        search: arguments of `Framework.schedule`: `start`, `want`, `order`, `nominated`,
            `tie_break`.

    >>> from k8sedu.kube.api.objects import Node
    >>> nodes = [
    ...     Node.of(
    ...         {
    ...             "metadata": {"name": name},
    ...             "status": {"allocatable": {"cpu": cpu, "memory": "8Gi", "pods": "9"}},
    ...         }
    ...     )
    ...     for name, cpu in (("small", "1"), ("large", "4"))
    ... ]
    >>> found = explain(
    ...     Pod.of({"metadata": {"name": "web"}, "spec": {"containers": [{"name": "c"}]}}),
    ...     Cluster(nodes),
    ... )
    >>> (
    ...     found.node,
    ...     found.totals["small"],
    ...     found.weighted["NodeResourcesFit"]["small"],
    ...     found.contributors()[0].plugin,
    ... )
    ('large', 393, 93, 'NodeResourcesFit')
    """
    if any(isinstance(argument, Trace) for argument in (pod, cluster)):
        raise SchedulerError(
            "got a run, expected a Pod and a Cluster; to ask a run, call run.explain(name)"
        )
    framework = Framework(profile, cluster)
    table = framework.table
    key = framework.cycle(pod).pod.key
    if not table.has_pod(key):
        return explain_with(framework, pod, **search)
    with table.trial() as trial:
        trial.remove_pod(key)
        return explain_with(framework, clear_node_name(pod), **search)


def clear_node_name(pod: Pod | PodInfo) -> Pod:
    """Return the Pod without its node."""
    api_pod = pod.pod if isinstance(pod, PodInfo) else pod
    return api_pod.evolve(spec=api_pod.spec.without("node_name"))


def explain_with(framework: Framework, pod: Pod | PodInfo, **search: Any) -> Explanation:
    """Explain the decision of an existing framework."""
    return explain_decision(framework, framework.schedule(pod, **search))


def explain_decision(framework: Framework, decision: Decision) -> Explanation:
    """Explain a decision that has just been made, without breaking its ties again."""
    gate_status = framework.pre_enqueue(decision.cycle.pod)
    scores = _collect_scores(framework, decision)
    cycle = decision.cycle
    diagnosis = decision.diagnosis
    profile = framework.profile
    nodes = cycle.everyone
    # Reading the message runs preemption, which sets `post_filtered`.
    message = decision.message if gate_status.is_success else gate_status.message
    nominated_node = decision.post_filtered.nominated_node if decision.post_filtered else ""
    skipped_filters = tuple(name for name in profile.filters if name in cycle.skipped_filters)
    residents = {name: framework.table.infos_on(name) for name in nodes.names}
    taints = {node.name: node.spec.taints for node in nodes.objects if node.spec.taints}
    return Explanation(
        pod=cycle.pod,
        node=decision.node if gate_status.is_success else "",
        message=message,
        pre_enqueue=gate_status,
        profile_name=profile.name,
        release=cycle.release,
        nodes=nodes.names,
        verdicts=_collect_verdicts(decision),
        filters=_run_filters_separately(framework, decision),
        skipped_filters=skipped_filters,
        pre_filter=diagnosis.pre_filter,
        node_names=diagnosis.names,
        feasible=decision.feasible,
        was_scored=decision.scored,
        usage=_collect_usage(nodes, cycle.pod),
        residents=residents,
        strategy=_read_scoring_strategy(framework),
        zones=_read_zones(nodes),
        taints=taints,
        node_objects=dict(zip(nodes.names, nodes.objects, strict=True)),
        pre_filters=profile.at("pre_filter"),
        pre_scores=profile.at("pre_score"),
        nominated_node=nominated_node,
        **scores,
    )


def _collect_verdicts(decision: Decision) -> dict[str, Status]:
    rejected = decision.diagnosis.rejected
    return {name: rejected.get(name, SUCCESS) for name in decision.cycle.everyone.names}


def _run_filters_separately(
    framework: Framework, decision: Decision
) -> dict[str, dict[str, Status]]:
    """Return plugin → node → the result of this plugin alone. A plugin that rejects the Pod at
    PreFilter rejects all nodes.
    """
    cycle = framework.cycle(decision.cycle.pod)
    all_nodes = decision.cycle.everyone
    by_plugin: dict[str, dict[str, Status]] = {}
    for plugin in framework.at("filter"):
        pre_filter_status = (
            plugin.pre_filter(cycle).status if type(plugin).has("pre_filter") else SUCCESS
        )
        if pre_filter_status.is_skip:
            continue
        if pre_filter_status.is_success:
            filtered = Filtered(
                all_nodes, [(plugin.name, framework.rejections(plugin, cycle, all_nodes))]
            )
            by_plugin[plugin.name] = {
                **dict.fromkeys(all_nodes.names, SUCCESS),
                **filtered.statuses(),
            }
        else:
            by_plugin[plugin.name] = dict.fromkeys(all_nodes.names, pre_filter_status)
    return by_plugin


def _collect_scores(framework: Framework, decision: Decision) -> dict[str, Any]:
    """Return the scores of the feasible nodes, even if there is only one."""
    empty: dict[str, Any] = {
        "raw": {},
        "normalized": {},
        "weighted": {},
        "weights": {},
        "skipped_scores": (),
        "totals": {},
    }
    if not len(decision.rows):
        return empty
    scored = decision.scores or framework.score(
        decision.cycle, Nodes(framework.table, decision.rows)
    )
    names = decision.feasible

    def key_by_node(columns: Mapping[str, Ints]) -> dict[str, dict[str, int]]:
        return {
            plugin: dict(zip(names, column.tolist(), strict=True))
            for plugin, column in columns.items()
        }

    weighted = {
        plugin: column * scored.weights[plugin] for plugin, column in scored.normalized.items()
    }
    totals = dict(zip(names, scored.total.tolist(), strict=True))
    return {
        "raw": key_by_node(scored.raw),
        "normalized": key_by_node(scored.normalized),
        "weighted": key_by_node(weighted),
        "weights": scored.weights,
        "skipped_scores": scored.skipped,
        "totals": totals,
    }


def _collect_usage(nodes: Nodes, pod: PodInfo) -> dict[str, dict[str, tuple[int, int]]]:
    columns = {
        name: (nodes.requested(name).tolist(), nodes.allocatable(name).tolist())
        for name in dict.fromkeys(("cpu", "memory", *pod.requests))
    }
    columns["pods"] = (nodes.pod_count.tolist(), nodes.allocatable("pods").tolist())
    return {
        node: {
            resource: (requested[index], allocatable[index])
            for resource, (requested, allocatable) in columns.items()
        }
        for index, node in enumerate(nodes.names)
    }


def _read_scoring_strategy(framework: Framework) -> str:
    plugin = framework.plugins.get(NodeResourcesFit.NAME)
    return plugin.args.scoring_strategy.type if isinstance(plugin, NodeResourcesFit) else ""


def _read_zones(nodes: Nodes) -> dict[str, str]:
    return {
        node.name: next((node.labels[key] for key in ZONES if key in node.labels), "")
        for node in nodes.objects
    }
