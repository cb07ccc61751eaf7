"""Tests for the descriptions that `kubectl explain` prints."""

from k8sedu.kube.api.schema.table import fields
from k8sedu.kube.rest.explained import TABLE, describe_api_field


def test_only_what_exists_is_explained() -> None:
    """Each description belongs to an existing type and field."""
    for line in TABLE.strip().splitlines():
        type_name, _, field = line.split(": ")[0].partition(" ")
        assert type_name == "*" or (
            fields(type_name) and (not field or field in fields(type_name))
        ), line


def test_a_condition_is_no_object() -> None:
    """The description of a common field such as `kind` is not used for other types with a field of
    that name.
    """
    assert describe_api_field("Pod", "status")
    assert not describe_api_field("PodCondition", "status")
