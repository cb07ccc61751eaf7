"""Tests for the reasons why a machine is rejected."""

from k8sedu.workload.reasons import DOWN, UNMET, describe_shortage, lacking_resources
from k8sedu.workload.resources import NAMES


def test_every_resource_comes_back() -> None:
    """The insufficient resources can be read from the reason, in the same order."""
    assert lacking_resources(describe_shortage(NAMES)) == tuple(NAMES)


def test_other_reasons_lack_no_resource() -> None:
    """A machine that is down, or has different attributes, may have enough of every resource."""
    assert lacking_resources(DOWN) == lacking_resources(UNMET.format(constraint="zone=a")) == ()
