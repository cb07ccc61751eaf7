"""An explanation in the format of the kube-scheduler-simulator: JSON in a Pod's annotations.

Numbers are written as strings, and a filter that accepts a node as "passed". Plugins after the
first rejection of a node have no result, since the real scheduler does not run them.

Source: kubernetes-sigs/kube-scheduler-simulator,
simulator/scheduler/plugin/{annotation,resultstore}, simulator/docs/how-it-works.md.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.scheduler.explain.results import Results
from k8sedu.kube.scheduler.statuses import Status

PREFIX = "kube-scheduler-simulator.sigs.k8s.io/"
PASSED = "passed"
DONE = "success"
VICTIM = "preemption victim"


def annotations_of(found: Results) -> dict[str, str]:
    """Return annotation → value; `result-history` repeats the others, since the simulator keeps
    earlier attempts there.
    """
    volume_binding = {"VolumeBinding": DONE} if found.node else {}
    binding = {"DefaultBinder": DONE} if found.node else {}
    parts: dict[str, Any] = {
        "prefilter-result-status": _before(found),
        "prefilter-result": _narrowed(found),
        "filter-result": _filters(found),
        "postfilter-result": _after(found),
        "prescore-result": _before_scores(found),
        "score-result": _by_node(found.raw, found),
        "finalscore-result": _by_node(found.weighted, found),
        "reserve-result": volume_binding,
        "permit-result": {},
        "permit-result-timeout": {},
        "prebind-result": volume_binding,
        "bind-result": binding,
    }
    texts = {f"{PREFIX}{name}": _json(part) for name, part in sorted(parts.items())}
    texts[f"{PREFIX}selected-node"] = found.node
    return {**texts, f"{PREFIX}result-history": _json([texts])}


def read(annotations: Mapping[str, str]) -> dict[str, Any]:
    """Read the annotations of a Pod, written here or by the simulator. Return name without prefix →
    value.

    >>> read({"kube-scheduler-simulator.sigs.k8s.io/selected-node": "n1", "other": "x"})
    {'selected-node': 'n1'}
    """
    known = {
        name.removeprefix(PREFIX): text
        for name, text in annotations.items()
        if name.startswith(PREFIX)
    }
    return {
        name: text if name == "selected-node" else json.loads(text) for name, text in known.items()
    }


def _json(part: Any) -> str:
    return json.dumps(part, sort_keys=True, separators=(",", ":"), ensure_ascii=False)


def _before(found: Results) -> dict[str, str]:
    """Return plugin → result of PreFilter, for all plugins that did not return Skip."""
    results = {
        plugin: "" if plugin in found.skipped_filters else DONE for plugin in found.pre_filters
    }
    return (
        results
        if found.pre_filter.is_success
        else {**results, found.pre_filter.plugin: found.pre_filter.message}
    )


def _narrowed(found: Results) -> dict[str, list[str]]:
    return {} if found.node_names is None else {"NodeAffinity": sorted(found.node_names)}


def _filters(found: Results) -> dict[str, dict[str, str]]:
    """Return node → plugin → result, up to the first rejection."""
    if not found.pre_filter.is_success:
        return {}
    asked = (
        found.nodes
        if found.node_names is None
        else [node for node in found.nodes if node in found.node_names]
    )
    return {node: _up_to_rejection(found, found.verdicts[node]) for node in asked}


def _up_to_rejection(found: Results, verdict: Status) -> dict[str, str]:
    results = {}
    for plugin in found.filters:
        results[plugin] = verdict.message if plugin == verdict.plugin else PASSED
        if plugin == verdict.plugin:
            break
    return results


def _after(found: Results) -> dict[str, dict[str, str]]:
    """Return node → plugin → the node nominated at PostFilter."""
    if found.node or not found.pre_filter.is_success:
        return {}
    return {
        node: {"DefaultPreemption": VICTIM} if node == found.nominated_node else {}
        for node in found.nodes
    }


def _before_scores(found: Results) -> dict[str, str]:
    if not found.was_scored:
        return {}
    return {plugin: "" if plugin in found.skipped_scores else DONE for plugin in found.pre_scores}


def _by_node(scores: Mapping[str, Mapping[str, int]], found: Results) -> dict[str, dict[str, str]]:
    if not found.was_scored:
        return {}
    return {
        node: {plugin: str(numbers[node]) for plugin, numbers in scores.items()}
        for node in found.feasible
    }
