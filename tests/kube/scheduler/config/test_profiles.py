import pytest

from k8sedu.kube.api.fields import FieldError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler.config.profiles import (
    ProfileError,
    default_profile,
    most_allocated,
    requested_to_capacity_ratio,
)
from k8sedu.kube.scheduler.explain.explanation import explain
from k8sedu.kube.scheduler.plugins.node_name import NodeName
from k8sedu.kube.scheduler.state.cluster import Cluster


def test_a_changed_profile_is_another_one() -> None:
    """Methods return changed profiles, and the original profile stays the same."""
    profile = default_profile()
    changed = profile.without("ImageLocality").with_weight("NodeAffinity", 9).named("mine")
    assert ("ImageLocality" in profile.plugins, "ImageLocality" in changed.plugins) == (True, False)
    assert (profile.weight("NodeAffinity"), changed.weight("NodeAffinity"), changed.name) == (
        2,
        9,
        "mine",
    )


def test_packing_profiles() -> None:
    """With MostAllocated, the fuller node wins; with a shape, the node with the highest value of
    the shape.
    """
    nodes = [
        Node.of(
            {
                "metadata": {"name": name},
                "status": {"allocatable": {"cpu": "4", "memory": "4Gi", "pods": "9"}},
            }
        )
        for name in "ab"
    ]
    asks = {"containers": [{"name": "c", "resources": {"requests": {"cpu": "1", "memory": "1Gi"}}}]}
    cluster = Cluster(
        [*nodes, Pod.of({"metadata": {"name": "first"}, "spec": {**asks, "nodeName": "b"}})]
    )
    pod = Pod.of({"metadata": {"name": "second"}, "spec": asks})
    assert [
        explain(pod, cluster, profile).node for profile in (default_profile(), most_allocated())
    ] == ["a", "b"]
    shaped = explain(
        pod,
        cluster,
        requested_to_capacity_ratio([(0, 0), (50, 10), (100, 0)], {"cpu": 3, "memory": 1}),
    )
    assert dict(shaped.raw["NodeResourcesFit"]) == {"a": 50, "b": 100}


def test_what_cannot_be_is_told() -> None:
    """A missing plugin, an invalid weight and an unknown argument are reported."""
    profile = default_profile()
    with pytest.raises(
        ProfileError, match="got the plugin 'NodeAfinity', did you mean 'NodeAffinity'"
    ):
        profile.without("NodeAfinity")
    with pytest.raises(
        ProfileError,
        match="got a weight for NodeName, which is not a score plugin; expected one of TaintToleration",
    ):
        profile.with_weight("NodeName", 2)
    with pytest.raises(
        ProfileError, match="got the weight 0 for ImageLocality, expected 1 or more"
    ):
        profile.with_weight("ImageLocality", 0)
    with pytest.raises(ProfileError, match="the profile already has a plugin named NodeName"):
        profile.with_plugin(NodeName)
    with pytest.raises(
        FieldError, match=r"scoringStrategy\.type is .*Most.*expected one of LeastAllocated"
    ):
        profile.with_args("NodeResourcesFit", {"scoringStrategy": {"type": "Most"}})
    with pytest.raises(
        FieldError, match=r"strategy is .* expected an argument of NodeResourcesFit"
    ):
        profile.with_args("NodeResourcesFit", {"strategy": "MostAllocated"})
