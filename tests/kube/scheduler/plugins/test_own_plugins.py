from typing import Any

import numpy as np
import pytest

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler import (
    Cluster,
    PluginError,
    default_profile,
    explain,
    filter_plugin,
    schedule,
    score_plugin,
)
from k8sedu.kube.scheduler.plugins.own_plugins import validate_rejections
from k8sedu.kube.scheduler.plugins.plugin import Plugin


def cluster() -> Cluster:
    there = {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "9"}}
    return Cluster(
        Node.of({"metadata": {"name": name, "labels": {"disk": disk}}, "status": there})
        for name, disk in (("a", "hdd"), ("b", "ssd"), ("c", "ssd"))
    )


POD = Pod.of(
    {"metadata": {"name": "web", "labels": {"team": "x"}}, "spec": {"containers": [{"name": "c"}]}}
)


def test_a_function_in_a_cell_becomes_a_filter_and_a_score() -> None:
    """The function receives the Pod and the columns of nodes and returns a column, and the plugin
    appears in the explanation.
    """

    @filter_plugin("SsdForX", reason="node(s) had no ssd")
    def ssd_for_x(pod: Any, nodes: Any) -> Any:
        """Prefer nodes with an SSD for team x."""
        return (nodes.labels("disk") == "ssd") | (pod.labels.get("team") != "x")

    @score_plugin("LastLetter", weight=7, normalize="stretched")
    def last_letter(pod: Any, nodes: Any) -> Any:
        return np.array([ord(name[-1]) for name in nodes.names])

    found = explain(
        POD, cluster(), default_profile().with_plugin(ssd_for_x).with_plugin(last_letter)
    )
    assert (found.node, found.verdicts["a"].reasons, found.verdicts["a"].plugin) == (
        "c",
        ("node(s) had no ssd",),
        "SsdForX",
    )
    assert (dict(found.weighted["LastLetter"]), found.weights["LastLetter"]) == (
        {"b": 0, "c": 700},
        7,
    )
    assert (ssd_for_x.__doc__, ssd_for_x.__name__) == (
        "Prefer nodes with an SSD for team x.",
        "ssd_for_x",
    )


def test_without_normalising_the_scores_stand_as_they_are() -> None:
    """Scores from 0 to 100 can be used without normalising them; the weight in the profile still
    applies.
    """

    @score_plugin("Fifty", weight=2)
    def fifty(pod: Any, nodes: Any) -> Any:
        return np.full(len(nodes), 50)

    profile = default_profile().with_plugin(fifty, weight=3)
    assert set(explain(POD, cluster(), profile).weighted["Fifty"].values()) == {150}


SCORES = {
    "one value": (
        lambda pod, nodes: 7,
        (
            "the plugin Own returned one value, expected a column with one value for each of the 3"
            " nodes"
        ),
    ),
    "too short": (
        lambda pod, nodes: np.zeros(2, dtype=int),
        r"returned a column of shape \(2,\), expected a column with one value",
    ),
    "fractions": (
        lambda pod, nodes: nodes.pod_count / 3,
        "the score plugin Own returned a column of float64, expected integers; use `//`",
    ),
    "too much": (
        lambda pod, nodes: nodes.pod_count + 101,
        "the score plugin Own returned 101 for the node a, expected 0 to 100; score_plugin",
    ),
    "too little": (
        lambda pod, nodes: nodes.pod_count - 1,
        "the score plugin Own returned -1 for the node a, expected 0 to 100",
    ),
}


@pytest.mark.parametrize("case", SCORES.values(), ids=SCORES)
def test_a_score_that_nobody_can_use(case: Any) -> None:
    """The error names the plugin, its result and what was expected."""
    function, sentence = case
    with pytest.raises(PluginError, match=sentence):
        schedule(POD, cluster(), default_profile().with_plugin(score_plugin("Own")(function)))


FILTERS = {
    "numbers": (
        lambda pod, nodes: nodes.pod_count,
        "the filter Own returned a column of int64, expected True or False for each node",
    ),
    "one truth": (lambda pod, nodes: True, "the plugin Own returned one value, expected a column"),
}


@pytest.mark.parametrize("case", FILTERS.values(), ids=FILTERS)
def test_a_filter_that_nobody_can_use(case: Any) -> None:
    """A filter must return a boolean for each node."""
    function, sentence = case
    with pytest.raises(PluginError, match=sentence):
        schedule(POD, cluster(), default_profile().with_plugin(filter_plugin("Own")(function)))


def test_a_class_may_do_everything_and_is_checked_as_well() -> None:
    """A plugin class with a method `filter` must return rejections; otherwise, an error is
    raised.
    """

    class Wrong(Plugin):
        NAME = "Wrong"

        def filter(self, cycle: Any, nodes: Any) -> Any:
            """Return an invalid list."""
            return [nodes.pod_count > 0]

    with pytest.raises(
        PluginError,
        match=r"the filter Wrong returned a list with a column of bool, expected Rejection",
    ):
        schedule(POD, cluster(), default_profile().with_plugin(Wrong))
    with pytest.raises(PluginError, match="returned a dict, expected a list of Rejection"):
        validate_rejections("Own", {}, None)  # type: ignore[arg-type]  # what it is told is looked at first


def test_an_unknown_way_to_normalise() -> None:
    """The error for an unknown normalisation lists the valid ones."""
    with pytest.raises(
        PluginError,
        match="got normalize='max' for Own, expected one of scaled, reversed, stretched",
    ):
        score_plugin("Own", normalize="max")
