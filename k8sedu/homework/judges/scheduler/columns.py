"""Plugins that work on columns: what a filter, a score and a normalizer must return.

A student's plugin receives columns as lists, and returns a column. The expected numbers come from
kube-scheduler's own plugin, NodeResourcesFit with the strategy MostAllocated, on the same nodes.

>>> nodes = {
...     "name": ["n1", "n2"],
...     "gpus": [4, 8],
...     "gpus_used": [2, 1],
...     "model": ["T4", "A10"],
...     "cpu": [16, 32],
...     "cpu_used": [4, 4],
... }
>>> (
...     passes({"gpus": 2, "models": ["T4"], "cpu": 4}, nodes),
...     scores({"gpus": 2, "models": [], "cpu": 4}, nodes),
... )
([True, False], [87, 34])

Source: kubernetes 1.35, plugins/noderesources/{most_allocated,resource_allocation}.go,
plugins/helper/normalize_score.go.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from random import Random
from typing import Any

import numpy as np

from k8sedu.homework.assignment.judging import JudgeError
from k8sedu.kube import scheduler
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.plugins.normalizing import scale_scores

type Columns = Mapping[str, Sequence[Any]]
"""`name`, `gpus`, `gpus_used`, `model`, `cpu`, `cpu_used`: lists with one item per node; cores are
integers.
"""

type GpuRequest = Mapping[str, Any]
"""A pod: how many `gpus` of one of the `models` (any, if the list is empty), and how many cores
(`cpu`).
"""

GPU = "nvidia.com/gpu"
WEIGHTS = {GPU: 3, "cpu": 1}
TRIES = 5_000
MARGIN = 10
"""The minimum lead of the best node's score. All other plugins together give less than 200."""


def passes(asked: GpuRequest, nodes: Columns) -> list[bool]:
    """Return the correct result of the filter: a node needs enough free GPUs of a requested model.
    Pods that do not request GPUs avoid nodes with GPUs.
    """
    rows = zip(nodes["gpus"], nodes["gpus_used"], nodes["model"], strict=True)
    if not asked["gpus"]:
        return [gpus == 0 for gpus, _, _ in rows]
    return [
        gpus - used >= asked["gpus"] and (not asked["models"] or model in asked["models"])
        for gpus, used, model in rows
    ]


def scores(asked: GpuRequest, nodes: Columns) -> list[int]:
    """Return the scores of NodeResourcesFit: MostAllocated, with a weight of 3 for GPUs and 1 for
    cores.
    """
    resources = [{"name": name, "weight": weight} for name, weight in WEIGHTS.items()]
    strategy = {"scoringStrategy": {"type": "MostAllocated", "resources": resources}}
    profile = scheduler.default_profile().with_args("NodeResourcesFit", strategy)
    raw = scheduler.explain(_build_pod(asked), _build_cluster(nodes), profile).raw[
        "NodeResourcesFit"
    ]
    return [raw[name] for name in nodes["name"]]


def normalized(found: Sequence[int], reverse: bool) -> list[int]:  # noqa: FBT001 (as students write it)
    """Return the scores after DefaultNormalizeScore: the highest score becomes 100, or 0 if
    `reverse` is set.

    >>> normalized([1, 2, 3], False), normalized([0, 0], True)
    ([33, 66, 100], [100, 100])
    """
    return [int(score) for score in scale_scores(np.array(found, dtype=np.int64), reverse=reverse)]


def film(explanation: Explanation) -> str:
    """Return the scheduling cycle of a Pod as an HTML player that opens on the result."""
    from k8sedu.kube.scheduler.views.cycle import ENDS, cycle_film
    from k8sedu.stage.browser.embedding import page_part

    cycle = cycle_film(explanation)
    result = next(step for step, frame in enumerate(cycle.frames) if frame.kind in ENDS)
    return page_part(replace(cycle, start=result))


def gpu_cell(seed: int) -> dict[str, list[Any]]:
    """Return six nodes with GPUs, for a Pod with one GPU and four cores. The right node depends on
    the rounding of scores and on the packing strategy.

    Raises:
        JudgeError: none of 5,000 sets of nodes meets this condition.
    """
    random = Random(seed)
    for _ in range(TRIES):
        nodes = _generate_nodes(random)
        if _exposes_common_mistakes(nodes):
            return nodes
    raise JudgeError(
        f"seed {seed} gave no nodes on which rounding matters, expected some within {TRIES} tries"
    )


USUAL = {"gpus": 1, "models": [], "cpu": 4}
"""The Pod for which `gpu_cell` is generated."""


def _exposes_common_mistakes(nodes: Columns) -> bool:
    """Return True if rounding only once gives different numbers, equal weights select a different
    node, and the best node has a clear lead.
    """
    shares = [_compute_shares(USUAL, nodes, index) for index in range(len(nodes["name"]))]
    # The shares are fractions, which `// 1` rounds down.
    correct = [(3 * (100 * gpu // 1) + 100 * cpu // 1) // 4 for gpu, cpu in shares]
    rounded_once = [(300 * gpu + 100 * cpu) / 4 // 1 for gpu, cpu in shares]
    unweighted = [gpu + cpu for gpu, cpu in shares]
    best = correct.index(max(correct))
    (second, first) = sorted(correct)[-2:]
    return (
        first - second > MARGIN
        and rounded_once != correct
        and max(unweighted) - unweighted[best] > Fraction(MARGIN, 50)
    )


def _compute_shares(pod: GpuRequest, nodes: Columns, index: int) -> tuple[Fraction, Fraction]:
    """Return the fractions of a node's GPUs and cores that would be used."""
    gpus = Fraction(nodes["gpus_used"][index] + pod["gpus"], nodes["gpus"][index])
    return gpus, Fraction(nodes["cpu_used"][index] + pod["cpu"], nodes["cpu"][index])


def _generate_nodes(random: Random) -> dict[str, list[Any]]:
    gpus = [random.choice([4, 6, 8]) for _ in range(6)]
    cpu = [random.choice([24, 36, 48, 52]) for _ in gpus]
    gpus_used = [random.randrange(count) for count in gpus]
    models = [random.choice(["T4", "A10", "P100"]) for _ in gpus]
    cpu_used = [random.randrange(amount - 4) for amount in cpu]
    return {
        "name": [f"gpu-{number}" for number in range(1, 7)],
        "gpus": gpus,
        "gpus_used": gpus_used,
        "model": models,
        "cpu": cpu,
        "cpu_used": cpu_used,
    }


def _build_pod(pod: GpuRequest) -> Pod:
    return builders.pod(
        "asked", cpu=str(pod["cpu"]), resources={GPU: pod["gpus"]} if pod["gpus"] else {}
    )


def _build_cluster(nodes: Columns) -> scheduler.Cluster:
    objects: list[Any] = []
    for index, name in enumerate(nodes["name"]):
        gpus = nodes["gpus"][index]
        used = nodes["gpus_used"][index]
        objects.append(
            builders.node(
                name,
                cpu=str(nodes["cpu"][index]),
                memory="256Gi",
                resources={GPU: gpus} if gpus else {},
            )
        )
        objects.append(
            builders.pod(
                f"held-{name}",
                node=name,
                cpu=str(nodes["cpu_used"][index]),
                resources={GPU: used} if used else {},
            )
        )
    return scheduler.Cluster(objects)
