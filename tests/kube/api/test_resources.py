"""Tests for the list of all resources."""

import pytest

from k8sedu.kube.api.fields import defaults_of
from k8sedu.kube.api.kinds import KINDS, SCALABLE
from k8sedu.kube.api.objects.pod import PodSpec, Probe
from k8sedu.kube.api.resources import read_resource_table


@pytest.mark.parametrize("place", KINDS)
def test_a_class_takes_its_names_from_the_list(place):
    """Every class of a kind matches an entry in the list, with the same names."""
    line, cls = read_resource_table()[place], KINDS[place]
    assert (line.plural, line.namespaced, line.short) == (cls.RESOURCE, cls.NAMESPACED, cls.SHORT)
    assert (line.prefix, line.subresources) == (cls.REGISTRY, cls.SUBRESOURCES)


def test_kinds_with_a_scale_come_in_the_order_of_the_list():
    """Controllers that watch all scalable kinds list them in this order."""
    names = [cls.KIND for cls in SCALABLE]
    assert names == ["ReplicationController", "Deployment", "ReplicaSet", "StatefulSet"]


def test_a_default_is_read_where_nothing_was_given():
    """A missing field has the default that the API server would set."""
    assert PodSpec().termination_grace_period_seconds == 30
    assert dict(defaults_of(Probe))["periodSeconds"] == Probe().period_seconds == 10
