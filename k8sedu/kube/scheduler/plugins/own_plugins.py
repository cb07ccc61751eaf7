"""Write your own plugins: a function in a notebook becomes a scheduler plugin.

    @score_plugin("FewestPods")
    def fewest_pods(pod, nodes):
        return 100 - 100 * nodes.pod_count // nodes.allocatable("pods")

    profile = default_profile().with_plugin(fewest_pods, weight=5)

The function receives the Pod (`PodInfo`) and the nodes as columns (`Nodes`), and returns one value
per node: True if the Pod fits, or an integer score. The result is checked, since a first plugin
often returns a single number instead of a column.

Source: none; the checks follow kubernetes 1.35, framework/runtime/framework.go (RunScorePlugins).
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.normalizing import scale_scores, stretch_scores
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.statuses import (
    MAX_SCORE,
    MIN_SCORE,
    Code,
    Ints,
    Rejection,
    SchedulerError,
)
from k8sedu.language import plural
from k8sedu.loading.suggestions import suggests_keywords

type Function = Callable[[PodInfo, Nodes], Any]

NORMALIZERS: dict[str, Callable[[Ints], Ints]] = {
    "scaled": scale_scores,
    "reversed": lambda scores: scale_scores(scores, reverse=True),
    "stretched": stretch_scores,
}
"""Ways to normalize scores to 0…100: "scaled", the highest becomes 100; "reversed", the highest
becomes 0; "stretched", the lowest becomes 0 and the highest 100.
"""


class PluginError(SchedulerError):
    """Raised if a plugin has returned an invalid result."""


@suggests_keywords
def filter_plugin(
    name: str, reason: str = "", *, resolvable: bool = True
) -> Callable[[Function], type[Plugin]]:
    """Turn a function into a filter plugin. The function returns, for each node, whether the Pod
    fits.

    Args:
        name: the plugin's name.
        reason: the message for a rejected node; by default the plugin's name.
        resolvable: whether preemption can help.
    """
    code = Code.UNSCHEDULABLE if resolvable else Code.UNRESOLVABLE
    message = reason or f"node(s) didn't pass {name}"

    def decorate(function: Function) -> type[Plugin]:
        class Own(Plugin):
            NAME: ClassVar[str] = name
            __doc__ = function.__doc__

            def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
                passes = _as_column(name, function(cycle.pod, nodes), nodes)
                if passes.dtype != np.bool_:
                    raise PluginError(
                        f"the filter {name} returned {_describe_type(passes)}, expected True or False"
                        " for each node"
                    )
                return [Rejection(~passes, code, message)]

        return _name_after_function(Own, function)

    return decorate


@suggests_keywords
def score_plugin(
    name: str, *, weight: int = 1, normalize: str = ""
) -> Callable[[Function], type[Plugin]]:
    """Turn a function into a score plugin. The function returns a number for each node.

    Args:
        name: the plugin's name.
        weight: the weight of its scores, unless the profile sets another.
        normalize: how scores are normalized to 0…100: "scaled", "reversed" or "stretched"; "" if
            they are already in this range.
    """
    if normalize and normalize not in NORMALIZERS:
        raise PluginError(
            f"got normalize={normalize!r} for {name}, expected one of {', '.join(NORMALIZERS)}"
        )

    def decorate(function: Function) -> type[Plugin]:
        class Own(Plugin):
            NAME: ClassVar[str] = name
            WEIGHT: ClassVar[int] = weight
            __doc__ = function.__doc__

            def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
                return validate_scores(name, function(cycle.pod, nodes), nodes)

        class Normalized(Own):
            def normalize(self, cycle: Cycle, nodes: Nodes, scores: Ints) -> Ints:  # noqa: ARG002 (all normalizers are called alike)
                return NORMALIZERS[normalize](scores)

        return _name_after_function(Normalized if normalize else Own, function)

    return decorate


def _name_after_function(plugin_class: type[Plugin], function: Function) -> type[Plugin]:
    plugin_class.__name__ = getattr(function, "__name__", plugin_class.NAME)
    plugin_class.__qualname__ = plugin_class.__name__
    plugin_class.__doc__ = function.__doc__ or f"{plugin_class.NAME}, a custom plugin."
    plugin_class.FUNCTION = staticmethod(function)  # type: ignore[attr-defined]  # so that a notebook can call the formula directly
    return plugin_class


# -- checks ----------------------------------------------------------------------------------------


def validate_rejections(name: str, result: Any, nodes: Nodes) -> Sequence[Rejection]:
    """Check the result of a filter: a list of rejections, each with True or False per node.

    Raises:
        PluginError: the result cannot be used.
    """
    if not isinstance(result, tuple | list):
        raise PluginError(
            f"the filter {name} returned {_describe_type(result)}, expected a list of"
            " Rejection(where, code, reason)"
        )
    for rejection in result:
        if not isinstance(rejection, Rejection):
            raise PluginError(
                f"the filter {name} returned a list with {_describe_type(rejection)}, expected"
                " Rejection(where, code, reason)"
            )
        if len(rejection.where) != len(nodes):
            raise PluginError(
                f"the filter {name} returned {plural(len(rejection.where), 'value')}, expected one"
                f" for each of the {plural(len(nodes), 'node')}"
            )
    return result


def validate_scores(name: str, result: Any, nodes: Nodes) -> Ints:
    """Check the result of a score plugin: an integer per node.

    Raises:
        PluginError: the result cannot be used.
    """
    column: Ints = _as_column(name, result, nodes)
    if column.dtype.kind not in "iu":
        raise PluginError(
            f"the score plugin {name} returned {_describe_type(column)}, expected integers; use"
            " `//` to divide, or `.astype(int)`"
        )
    return column


def apply_weights(normalized: Mapping[str, Ints], weights: Mapping[str, int], nodes: Nodes) -> Ints:
    """Return scores times weights: a row per plugin, a column per node.

    Raises:
        PluginError: a score is not between 0 and 100.
    """
    scores: Ints = np.array([*normalized.values()], dtype=np.int64).reshape(-1, len(nodes))
    if scores.size and not (scores.min() >= MIN_SCORE and scores.max() <= MAX_SCORE):
        for name, column in normalized.items():
            within_range(name, column, nodes)
    return scores * np.array([weights[name] for name in normalized], dtype=np.int64)[:, None]


def within_range(name: str, column: Ints, nodes: Nodes) -> Ints:
    """Check that normalized scores are between 0 and 100.

    Raises:
        PluginError: a score is out of range.
    """
    if len(column) and not (column.min() >= MIN_SCORE and column.max() <= MAX_SCORE):
        index = int(np.flatnonzero((column < MIN_SCORE) | (column > MAX_SCORE))[0])
        raise PluginError(
            f"the score plugin {name} returned {column[index]} for the node {nodes.names[index]},"
            f" expected {MIN_SCORE} to {MAX_SCORE}; score_plugin(normalize=…) scales the scores"
        )
    return column


def _as_column(name: str, result: Any, nodes: Nodes) -> Any:
    column = result if isinstance(result, np.ndarray) else np.asarray(result)
    if column.shape != (len(nodes),):
        actual = "one value" if column.ndim == 0 else f"a column of shape {column.shape}"
        raise PluginError(
            f"the plugin {name} returned {actual}, expected a column with one value for each of the"
            f" {plural(len(nodes), 'node')}"
        )
    return column


def _describe_type(result: Any) -> str:
    return (
        f"a column of {result.dtype}"
        if isinstance(result, np.ndarray)
        else f"a {type(result).__name__}"
    )
