"""Tests for examples of custom resources: the server accepts them, and each change."""

from typing import Any

import pytest

from k8sedu.kube.sim.custom.search.examples import changes, example, find_edge_cases
from k8sedu.kube.validation.custom_resources import problems

FIELDS: dict[str, tuple[dict[str, Any], Any, list[Any]]] = {
    "size": ({"type": "integer", "minimum": 2, "maximum": 3}, 2, [3]),
    "full": ({"type": "integer", "minimum": 5, "maximum": 5}, 5, []),
    "tier": ({"type": "string", "enum": ["gold", "silver"]}, "gold", ["silver"]),
    "disk": ({"type": "string", "pattern": "^[0-9]+Gi$"}, "1Gi", ["2Gi"]),
    "public": ({"type": "boolean"}, False, [True]),
    "periodSeconds": ({"type": "integer"}, 10, []),
    "ratio": ({"type": "number", "default": 0.5}, 0.5, [2.5]),
    "port": ({"x-kubernetes-int-or-string": True}, 1, [3]),
    "hosts": ({"type": "array", "minItems": 1, "items": {"type": "string"}}, ["1"], []),
}
"""Field → its schema, its first value, and the other values that the search tries."""


@pytest.mark.parametrize("name", FIELDS)
def test_an_example_and_its_changes_are_valid(name: str) -> None:
    """The schema allows the first value of a field, and every value that replaces it."""
    inner, first, others = FIELDS[name]
    schema = {"type": "object", "properties": {name: inner}}
    found = example(schema)
    assert found == {name: first}
    patches = [change.patch()["spec"] for change in changes(found, schema)]
    assert patches == [{name: other} for other in others]
    assert not [problem for value in (found, *patches) for problem in problems(value, schema)]


def test_nested_fields_change_one_at_a_time() -> None:
    """A patch contains only the changed field, with its path."""
    size = {"type": "object", "properties": {"cpu": {"type": "integer"}}}
    schema = {"type": "object", "properties": {"size": size, "public": {"type": "boolean"}}}
    patches = [change.patch() for change in changes(example(schema), schema)]
    assert patches == [{"spec": {"size": {"cpu": 3}}}, {"spec": {"public": True}}]


def test_edges_are_what_the_schema_allows() -> None:
    """Required fields stay, and a number becomes 0 only if its minimum permits that."""
    properties = {
        "size": {"type": "integer", "minimum": 1},
        "spare": {"type": "integer"},
        "env": {"type": "object", "additionalProperties": {"type": "string"}},
    }
    schema = {"type": "object", "properties": properties}
    of_maps = [{"env": {"a": None}}, {"env": None}]
    for required, expected in (
        ({"required": ["size"]}, [{"spare": 0}, {"spare": None}, *of_maps]),
        ({}, [{"spare": 0}, *of_maps]),
    ):
        found = find_edge_cases(example(schema), schema | required)
        assert [edge.patch()["spec"] for edge in found] == expected
