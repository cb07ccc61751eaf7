"""Tests for short reasons and colours: every reason of a plugin has a short form in both languages,
and no two scoring plugins share a colour.
"""

import pytest

from k8sedu.kube.scheduler.config.profiles import default_profile
from k8sedu.kube.scheduler.views.plugin_colors import (
    COLOURS,
    REASONS,
    amount,
    brief,
    colour_of,
    format_requests,
    short_name,
    summarize_reasons,
)


def test_scorers_of_the_default_profile_are_told_apart() -> None:
    """Each default scoring plugin has its own colour."""
    classic = [name for name in default_profile().scorers if name in COLOURS]
    assert len({colour_of(name) for name in classic}) == len(classic) == 7


@pytest.mark.parametrize("reason", REASONS)
def test_a_reason_is_shorter_in_the_picture(reason: str) -> None:
    """Each reason has a short form in both languages, and a single word for very small spaces."""
    words = summarize_reasons((reason,))
    assert len(words.en) <= len(reason)
    assert words.en != words.zh
    assert len(brief((reason,)).en) <= len(words.en)


def test_what_is_not_known_is_told_as_it_stands() -> None:
    """The reason of a custom plugin is shown unchanged."""
    assert summarize_reasons(("node(s) had no GPU",)).en == "node(s) had no GPU"
    assert (
        summarize_reasons(("Insufficient cpu", "Too many pods")).en
        == "not enough cpu, too many Pods"
    )
    assert summarize_reasons(("node(s) had untolerated taint {gpu: yes}",)).en == "taint gpu: yes"
    assert (
        summarize_reasons(('persistentvolumeclaim "data" not found',)).zh == "它的持久卷申领不存在"
    )
    assert (
        summarize_reasons(("node(s) didn't satisfy plugin(s) [NodeAffinity]",)).en
        == "excluded by NodeAffinity"
    )


def test_amounts_are_those_of_manifests() -> None:
    """CPUs are in millicores unless they are multiples of 0.1, memory in binary units, and other
    resources unchanged.
    """
    assert [amount("cpu", value) for value in (0, 250, 1_000, 1_250, 2_500)] == [
        "0",
        "250m",
        "1",
        "1250m",
        "2.5",
    ]
    assert [amount("memory", value) for value in (0, 1024**2, 1536 * 1024**2)] == [
        "0",
        "1Mi",
        "1.5Gi",
    ]
    assert format_requests({"nvidia.com/gpu": 1, "memory": 1024, "cpu": 100}) == [
        "cpu 100m",
        "memory 1Ki",
        "nvidia.com/gpu 1",
    ]
    assert short_name("NodeResourcesFit") == "Fit"
