import pytest

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.plugins.registry import default_plugins
from k8sedu.kube.scheduler.releases import CHANGES, ReleaseError, has, minor


@pytest.mark.parametrize("release", ["1.21", "1.38", "2.0", "latest", ""])
def test_a_release_that_is_not_known(release: str) -> None:
    """The error for an unknown release lists the known ones."""
    with pytest.raises(ReleaseError, match=r"expected 1\.22 to 1\.37"):
        minor(release)


def test_changes_come_with_their_release_and_stay() -> None:
    """A change applies to its release and to all later ones."""
    for name, change in CHANGES.items():
        minors = [number for number in range(22, 38) if has(f"1.{number}", name)]
        assert minors == list(range(minor(change.since), 38)), name


@pytest.mark.parametrize(("release", "is_new"), [("1.36", False), ("1.37", True)])
def test_the_messages_of_1_37(release: str, is_new: bool) -> None:
    """The message reports a successful preemption, and no longer mentions device claims."""
    pods = [pod("low", cpu="3", node="a"), pod("high", cpu="3", priority=9), pod("big", cpu="9")]
    run = scheduler.simulate(objects=[node("a"), pods], release=release, duration="1s")
    high, big, *_ = (step.detail.message for step in run.where("refuse"))
    report = "cpu. preemption: found a potential placement for pod on node a, preempting 1 victims"
    assert high.endswith(report) == is_new
    assert ("no new claims" not in big) == is_new


def test_the_default_plugins_of_releases() -> None:
    """The plugins for cloud limits were removed in 1.31, scheduling gates were added in 1.27, and
    weights were increased in 1.23.
    """
    assert "EBSLimits" in default_plugins("1.30")
    assert "EBSLimits" not in default_plugins("1.31")
    assert (
        "SchedulingGates" in default_plugins("1.26"),
        "SchedulingGates" in default_plugins("1.27"),
    ) == (False, True)
    assert (
        default_plugins("1.22")["TaintToleration"],
        default_plugins("1.23")["TaintToleration"],
    ) == (1, 3)
    classic = (
        "TaintToleration",
        "NodeAffinity",
        "NodeResourcesFit",
        "PodTopologySpread",
        "InterPodAffinity",
        "NodeResourcesBalancedAllocation",
        "ImageLocality",
    )
    assert 100 * sum(default_plugins("1.35")[name] for name in classic) == 1200
