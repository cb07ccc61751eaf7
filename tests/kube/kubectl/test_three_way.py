"""Tests for the patch that `apply` sends."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.patches import strategic
from k8sedu.kube.kubectl.three_way import three_way

CASES: dict[str, tuple[Any, Any, Any, Any]] = {
    "what somebody else has set stays": ({"a": 1}, {"a": 1}, {"a": 1, "b": 2}, {}),
    "what the file does not say any more goes": (
        {"a": 1, "b": 2},
        {"a": 1},
        {"a": 1, "b": 2},
        {"b": None},
    ),
    "what somebody else has changed is set back": (
        {"replicas": 3},
        {"replicas": 3},
        {"replicas": 5},
        {"replicas": 3},
    ),
    "containers are told apart by name": (
        {"containers": [{"name": "a", "image": "a:1"}, {"name": "b"}]},
        {"containers": [{"name": "a", "image": "a:2"}]},
        {
            "containers": [
                {"name": "sidecar"},
                {"name": "a", "image": "a:1", "stdin": True},
                {"name": "b"},
            ]
        },
        {"containers": [{"name": "b", "$patch": "delete"}, {"name": "a", "image": "a:2"}]},
    ),
    "another strategy has other fields": (
        {},
        {"strategy": {"type": "Recreate"}},
        {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1}}},
        {"strategy": {"type": "Recreate", "$retainKeys": ["type"]}},
    ),
    "finalizers are added and taken away one by one": (
        {"finalizers": ["a", "b"]},
        {"finalizers": ["b", "c"]},
        {"finalizers": ["a", "b", "x"]},
        {"$deleteFromPrimitiveList/finalizers": ["a"], "finalizers": ["c"]},
    ),
    "tolerations are one thing": (
        {},
        {"tolerations": [{"key": "a"}]},
        {"tolerations": [{"key": "b"}]},
        {"tolerations": [{"key": "a"}]},
    ),
}


@pytest.mark.parametrize(("last", "wanted", "found", "expected"), CASES.values(), ids=CASES)
def test_a_patch_says_what_has_changed(last: Any, wanted: Any, found: Any, expected: Any) -> None:
    """The patch compares the current file with the last applied one and with the live object."""
    assert three_way(last, wanted, found) == expected


names = st.sampled_from("abcd")
items = st.lists(
    st.fixed_dictionaries({"name": names}, optional={"image": names}),
    unique_by=lambda item: item["name"],
    max_size=3,
)
documents = st.fixed_dictionaries(
    {},
    optional={
        "replicas": st.integers(0, 3),
        "labels": st.dictionaries(names, names, max_size=3),
        "containers": items,
    },
)


@given(last=documents, wanted=documents, found=documents)
def test_applied_twice_changes_nothing(last: Any, wanted: Any, found: Any) -> None:
    """After the patch, the object matches the file, so applying the same file again changes
    nothing.
    """
    there = strategic(found, three_way(last, wanted, found))
    assert three_way(wanted, wanted, there) == {}
