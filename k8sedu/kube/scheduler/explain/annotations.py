"""An explanation in the format of the kube-scheduler-simulator: JSON in a Pod's annotations.

Numbers are written as strings, and a filter that accepts a node as "passed". Plugins after the
first rejection of a node have no result, since the real scheduler does not run them.

Source: kubernetes-sigs/kube-scheduler-simulator,
simulator/scheduler/plugin/{annotation,resultstore}, simulator/docs/how-it-works.md.
"""

import json
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.scheduler.explain.results import Results
from k8sedu.kube.scheduler.statuses import Status

PREFIX = "kube-scheduler-simulator.sigs.k8s.io/"
PASSED = "passed"
DONE = "success"
VICTIM = "preemption victim"


def annotations_of(results: Results) -> dict[str, str]:
    """Return annotation → value; `result-history` repeats the others, since the simulator keeps
    earlier attempts there.
    """
    volume_binding = {"VolumeBinding": DONE} if results.node else {}
    binding = {"DefaultBinder": DONE} if results.node else {}
    parts: dict[str, Any] = {
        "prefilter-result-status": _report_pre_filters(results),
        "prefilter-result": _report_allowed_nodes(results),
        "filter-result": _report_filters(results),
        "postfilter-result": _report_post_filters(results),
        "prescore-result": _report_pre_scores(results),
        "score-result": _group_scores_by_node(results.raw, results),
        "finalscore-result": _group_scores_by_node(results.weighted, results),
        "reserve-result": volume_binding,
        "permit-result": {},
        "permit-result-timeout": {},
        "prebind-result": volume_binding,
        "bind-result": binding,
    }
    texts = {f"{PREFIX}{name}": _to_json(part) for name, part in sorted(parts.items())}
    texts[f"{PREFIX}selected-node"] = results.node
    return {**texts, f"{PREFIX}result-history": _to_json([texts])}


def read(annotations: Mapping[str, str]) -> dict[str, Any]:
    """Read the annotations of a Pod, written here or by the simulator. Return name without prefix →
    value.

    >>> read({"kube-scheduler-simulator.sigs.k8s.io/selected-node": "n1", "other": "x"})
    {'selected-node': 'n1'}
    """
    by_short_name = {
        name.removeprefix(PREFIX): text
        for name, text in annotations.items()
        if name.startswith(PREFIX)
    }
    return {
        name: text if name == "selected-node" else json.loads(text)
        for name, text in by_short_name.items()
    }


def _to_json(part: Any) -> str:
    return json.dumps(part, sort_keys=True, separators=(",", ":"), ensure_ascii=False)


def _report_pre_filters(results: Results) -> dict[str, str]:
    """Return plugin → result of PreFilter, for all plugins that did not return Skip."""
    by_plugin = {
        plugin: "" if plugin in results.skipped_filters else DONE for plugin in results.pre_filters
    }
    return (
        by_plugin
        if results.pre_filter.is_success
        else {**by_plugin, results.pre_filter.plugin: results.pre_filter.message}
    )


def _report_allowed_nodes(results: Results) -> dict[str, list[str]]:
    return {} if results.node_names is None else {"NodeAffinity": sorted(results.node_names)}


def _report_filters(results: Results) -> dict[str, dict[str, str]]:
    """Return node → plugin → result, up to the first rejection."""
    if not results.pre_filter.is_success:
        return {}
    filtered_nodes = (
        results.nodes
        if results.node_names is None
        else [node for node in results.nodes if node in results.node_names]
    )
    return {
        node: _report_until_rejection(results, results.verdicts[node]) for node in filtered_nodes
    }


def _report_until_rejection(results: Results, verdict: Status) -> dict[str, str]:
    by_plugin = {}
    for plugin in results.filters:
        by_plugin[plugin] = verdict.message if plugin == verdict.plugin else PASSED
        if plugin == verdict.plugin:
            break
    return by_plugin


def _report_post_filters(results: Results) -> dict[str, dict[str, str]]:
    """Return node → plugin → the node nominated at PostFilter."""
    if results.node or not results.pre_filter.is_success:
        return {}
    return {
        node: {"DefaultPreemption": VICTIM} if node == results.nominated_node else {}
        for node in results.nodes
    }


def _report_pre_scores(results: Results) -> dict[str, str]:
    if not results.was_scored:
        return {}
    return {
        plugin: "" if plugin in results.skipped_scores else DONE for plugin in results.pre_scores
    }


def _group_scores_by_node(
    scores: Mapping[str, Mapping[str, int]], results: Results
) -> dict[str, dict[str, str]]:
    if not results.was_scored:
        return {}
    return {
        node: {plugin: str(node_scores[node]) for plugin, node_scores in scores.items()}
        for node in results.feasible
    }
