"""Tests for the API versions of the scheduler's configuration: the releases that read them, and
their defaults.
"""

import pytest

from k8sedu.kube.scheduler.config.configuration import ConfigurationError, load
from k8sedu.kube.scheduler.config.profiles import Profile

WEIGHED = (
    "TaintToleration",
    "NodeAffinity",
    "InterPodAffinity",
    "PodTopologySpread",
    "NodeResourcesFit",
)


def profile(version: str, release: str, plugins: str = "{}") -> Profile:
    head = f"apiVersion: kubescheduler.config.k8s.io/{version}\nkind: KubeSchedulerConfiguration\n"
    return load(f"{head}profiles:\n- plugins: {plugins}\n", "s.yaml", release=release).profiles[0]


@pytest.mark.parametrize(
    ("version", "release", "weights"),
    [
        ("v1beta2", "1.22", (1, 1, 1, 2, 1)),
        ("v1beta2", "1.27", (1, 1, 1, 2, 1)),
        ("v1beta3", "1.23", (3, 2, 2, 2, 1)),
        ("v1beta3", "1.28", (3, 2, 2, 2, 1)),
        ("v1", "1.25", (3, 2, 2, 2, 1)),
        ("v1", "1.35", (3, 2, 2, 2, 1)),
    ],
)
def test_a_version_has_its_own_weights(
    version: str, release: str, weights: tuple[int, ...]
) -> None:
    """Taints have the weight 1 in v1beta2 and 3 in later versions."""
    found = profile(version, release)
    assert tuple(found.weight(name) for name in WEIGHED) == weights


@pytest.mark.parametrize(
    ("version", "release", "why"),
    [
        ("v1beta2", "1.28", "v1beta2 was removed in Kubernetes 1.28"),
        ("v1beta3", "1.29", "v1beta3 was removed in Kubernetes 1.29"),
        ("v1beta3", "1.22", "v1beta3 was added in Kubernetes 1.23"),
        ("v1", "1.24", "v1 was added in Kubernetes 1.25"),
        ("v1beta1", "1.35", "expected kubescheduler.config.k8s.io/v1"),
    ],
)
def test_a_release_refuses_what_it_does_not_read(version: str, release: str, why: str) -> None:
    """An unsupported version raises an error, because a real scheduler does not start with such a
    file either.
    """
    with pytest.raises(ConfigurationError, match="line 1: apiVersion is") as told:
        profile(version, release)
    assert why in str(told.value)


def test_v1beta2_merges_each_point_for_itself() -> None:
    """A default plugin that is enabled again keeps its position; `multiPoint` adds plugins and
    removes none.
    """
    found = profile(
        "v1beta2",
        "1.25",
        "{score: {enabled: [{name: NodeAffinity, weight: 7}]}, multiPoint: {disabled: [{name:"
        " NodePorts}]}}",
    )
    default = profile("v1beta2", "1.25")
    assert (found.scorers, found.filters, found.weight("NodeAffinity")) == (
        default.scorers,
        default.filters,
        7,
    )
    bare = profile(
        "v1beta2", "1.25", '{score: {disabled: [{name: "*"}], enabled: [{name: ImageLocality}]}}'
    )
    assert (bare.scorers, bare.filters) == (("ImageLocality",), default.filters)


def test_all_unknown_fields_are_told() -> None:
    """The error lists all unknown fields like the strict decoder, including fields that the version
    no longer has.
    """
    text = (
        "apiVersion: kubescheduler.config.k8s.io/v1\nkind:"
        " KubeSchedulerConfiguration\nhealthzBindAddress: 0.0.0.0:1\nleaderElection:"
        " {leaderElected: true}\nprofiles:\n- plugin: {}\n"
    )
    with pytest.raises(ConfigurationError) as told:
        load(text, "s.yaml")
    fields = [
        line.partition('unknown field "')[2].partition('"')[0]
        for line in str(told.value).splitlines()
    ]
    assert fields == ["healthzBindAddress", "profiles[0].plugin", "leaderElection.leaderElected"]
    assert "s.yaml, line 6: strict decoding error" in str(told.value)
