"""Tests for the list of Go types."""

from collections.abc import Iterator

import pytest

from k8sedu.kube.api.fields import Value, fields_of
from k8sedu.kube.api.kinds import KINDS
from k8sedu.kube.api.objects.pod import PodSpec
from k8sedu.kube.api.schema.go_types import index_struct_fields, list_struct_fields, type_of
from k8sedu.kube.api.schema.table import fields as published
from k8sedu.kube.api.schema.table import kinds


@pytest.mark.parametrize(("version", "kind"), KINDS)
def test_every_kind_has_the_fields_that_the_api_publishes(version, kind):
    """Both generated lists have the same fields for an object and its spec in the release that they
    share.
    """
    names = set(_names(kinds()[version, kind].holds))
    assert names == set(index_struct_fields(type_of(version, kind)))


def _names(holds: str) -> Iterator[str]:
    return (name for name, listed in published(holds).items() if listed.is_in(35))


def test_the_class_of_a_spec_has_no_field_that_go_lacks():
    """A class has only fields that exist in Go; a misspelt one would never be read."""
    known: type[Value] = PodSpec
    assert {word for word in fields_of(known).values() if word} <= set(
        index_struct_fields("v1.PodSpec")
    )


def test_fields_stay_in_their_order():
    """Fields keep their order, because the hash of a template depends on it."""
    assert [field.word for field in list_struct_fields("v1.PodTemplateSpec")] == [
        "metadata",
        "spec",
    ]
