"""Tests for memoized properties: each belongs to one value, and is not part of it."""

import copy
import pickle

import pytest

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects import PodSpec


@memoized
def shouted(spec: PodSpec, mark: str) -> str:
    """A property computed from a spec."""
    if not spec.node_name:
        raise ValueError(mark)
    return spec.node_name.upper() + mark


def test_an_answer_is_no_part_of_a_value() -> None:
    """A value with a cached result equals one without, has the same representation, and is copied
    and stored without the result.
    """
    asked, other = PodSpec(node_name="n1"), PodSpec(node_name="n1")
    assert (shouted(asked, "!"), shouted(asked, "?")) == ("N1!", "N1?")
    assert (asked, hash(asked), repr(asked), asked.document()) == (
        other,
        hash(other),
        repr(other),
        other.document(),
    )
    for made in (
        copy.copy(asked),
        copy.deepcopy(asked),
        pickle.loads(pickle.dumps(asked)),
        asked.evolve(),
        asked.without("hostname"),
    ):
        assert made == asked
        assert not hasattr(made, "answers")


def test_a_changed_value_is_asked_anew() -> None:
    """A changed value computes its own result, and an error is not cached."""
    spec = PodSpec(node_name="n1")
    assert shouted(spec, "!") == "N1!"
    assert shouted(spec.evolve(node_name="n2"), "!") == "N2!"
    for _ in range(2):
        with pytest.raises(ValueError, match="!"):
            shouted(spec.without("node_name"), "!")
