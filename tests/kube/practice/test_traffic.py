"""Tests that a few examples stand for all labels."""

from collections.abc import Mapping
from itertools import product
from random import Random

import pytest

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects import LabelSelector
from k8sedu.kube.practice.traffic import label_classes

KEYS = ("a", "b", "c")
VALUES = ("x", "other")


def random_selector(random: Random) -> LabelSelector:
    """Return a selector with up to three expressions."""
    expressions = []
    for _ in range(random.randint(0, 3)):
        operator = random.choice(("In", "NotIn", "Exists", "DoesNotExist"))
        values = random.sample(VALUES, random.randint(1, 2)) if operator.endswith("In") else []
        expressions.append({"key": random.choice(KEYS), "operator": operator, "values": values})
    return LabelSelector.of({"matchExpressions": expressions})


@pytest.mark.parametrize("seed", range(30))
def test_the_examples_match_every_possible_combination_of_selectors(seed: int) -> None:
    """A search through all labels finds no combination that the examples lack."""
    random = Random(seed)
    used = [random_selector(random) for _ in range(4)]

    def matching(labels: Mapping[str, str]) -> tuple[bool, ...]:
        return tuple(selectors.of(each).matches(labels) for each in used)

    every = [
        {key: value for key, value in zip(KEYS, values, strict=True) if value}
        for values in product(("", "y", *VALUES), repeat=len(KEYS))
    ]
    assert sorted(map(matching, label_classes(used, {}))) == sorted(set(map(matching, every)))
