"""Tests for the conversion of answers: a correct answer is accepted in any suitable Python type."""

from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from enum import IntEnum
from itertools import count
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
import pytest

from k8sedu.homework.assignment import judging
from k8sedu.homework.sandbox.inside import worker


@dataclass
class Sizes:
    """An answer with named fields."""

    requests: dict[str, int]


class Entry(NamedTuple):
    """An entry of a log."""

    place: int
    term: int


class Level(IntEnum):
    """A number with a name."""

    HIGH = 3


ANSWERS: list[tuple[Any, Any]] = [
    (np.int64(3), 3),
    (np.float64(2.5), 2.5),
    (np.bool_(True), True),
    (np.array([[1, 2], [3, 4]]), [[1, 2], [3, 4]]),
    (np.str_("n1"), "n1"),
    (pd.Series([True, False]), [True, False]),
    ([np.int32(1), 2.0], [1, 2]),
    (6 / 2, 3),
    (Decimal("0.5"), 0.5),
    (Level.HIGH, 3),
    (Counter("aab"), {"a": 2, "b": 1}),
    (defaultdict(list, a=[1]), {"a": [1]}),
    (OrderedDict(b=1, a=2), {"a": 2, "b": 1}),
    ({"n2", "n1"}, ["n1", "n2"]),
    (frozenset({10, 9}), [9, 10]),
    (deque([1, 2]), [1, 2]),
    ({"a": 1}.keys(), ["a"]),
    (range(2), [0, 1]),
    (Entry(1, 4), [1, 4]),
    (Sizes({"cpu": 100}), {"requests": {"cpu": 100}}),
]
"""A student's return value → the equal plain value."""


@pytest.mark.parametrize("plain", [worker.plain, judging.plain], ids=["sandbox", "notebook"])
def test_every_kind_of_value_is_what_it_stands_for(plain: Callable[[Any], Any]) -> None:
    """The conversion is the same in the sandbox and in the notebook, and includes every item."""
    for value, expected in ANSWERS:
        assert judging.is_same(plain([value]), [expected]), value
    assert plain(str(number) for number in range(2)) == ["0", "1"]


def test_what_never_ends_is_cut() -> None:
    """An endless generator becomes a long list instead of blocking the process."""
    assert len(judging.plain(count())) == 100_000
