"""Tests for saved states: everything that can change comes back, or saving is refused."""

import threading
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterator
from copy import deepcopy
from dataclasses import dataclass
from functools import partial
from itertools import count
from random import Random
from typing import Any, NamedTuple

import numpy as np
import pytest

from k8sedu.sim.saved_state import Accesses, HiddenStateError, SavedState


class Pair(NamedTuple):
    """An immutable value with a mutable part."""

    name: str
    items: list[int]


@dataclass(slots=True)
class Slotted:
    """An object without a `__dict__`."""

    number: int


@dataclass
class Mixed(Slotted):
    """An object with a slot and a `__dict__`."""

    items: list[int]


CHANGES: list[tuple[Any, Callable[[Any], object]]] = [
    ([1, [2]], lambda each: each.pop().clear()),
    ({"a": [1], "b": 2}, lambda each: each.pop("a").clear()),
    (OrderedDict(a=1, b=2), lambda each: each.move_to_end("a")),
    (defaultdict(list, a=[1]), lambda each: each["b"]),
    (Counter("aab"), lambda each: each.update("a")),
    (deque([1, 2], maxlen=2), lambda each: each.append(3)),
    ({1, 2}, lambda each: each.add(3)),
    (bytearray(b"ab"), lambda each: each.append(0)),
    (Pair("a", [1]), lambda each: each.items.append(2)),
    (Slotted(1), lambda each: delattr(each, "number")),
    (Mixed(1, [2]), lambda each: (each.items.clear(), setattr(each, "number", 2))),
    (np.arange(3), lambda each: each.fill(7)),
]


@pytest.mark.parametrize(("value", "change"), CHANGES)
def test_contents_come_back_any_number_of_times(
    value: Any, change: Callable[[Any], object]
) -> None:
    """The same object has its old contents again, in their order."""
    value = deepcopy(value)
    before = repr(value)
    saved = SavedState(value, Accesses())
    for _ in range(2):
        change(value)
        assert saved.restore() is value
        assert repr(value) == before


def test_state_behind_functions_comes_back() -> None:
    """Closures, default arguments, bound methods and partial functions lead to state, too."""
    calls = 0

    def counted(seen: list[int] = []) -> tuple[int, int]:  # noqa: B006 (the state under test)
        nonlocal calls
        calls += 1
        seen.append(calls)
        return calls, len(seen)

    functions: list[Callable[[], object]] = [counted, Random(1).random, Random(2).getstate]
    functions += [partial(Random(3).randrange, 1_000), partial(list.pop, [1, 2])]
    saved = SavedState(functions, Accesses())
    first = [function() for function in functions]
    assert [function() for function in saved.restore()] == first


@pytest.mark.parametrize(
    "hidden", [count(), iter([1]), threading.Lock(), np.array([[], 1], object)]
)
def test_hidden_state_is_refused(hidden: object) -> None:
    """A state that cannot be restored is never skipped, unless the caller leaves it out."""
    with pytest.raises(HiddenStateError, match="cannot be saved"):
        SavedState([hidden], Accesses())
    assert SavedState([hidden], Accesses(), without=[hidden]).restore()[0] is hidden


def test_a_generator_must_be_where_it_was() -> None:
    """A loop that waits at the same point again is restored, and one that has moved on is not."""

    def loop() -> Iterator[str]:
        while True:
            yield "idle"
            yield "busy"

    process = loop()
    next(process)
    saved = SavedState(process, Accesses())
    next(process)
    with pytest.raises(HiddenStateError, match="cannot be moved back"):
        saved.restore()
    next(process)
    assert next(saved.restore()) == "busy"


def test_a_generator_with_other_variables_is_refused() -> None:
    """The same point is not enough."""

    def ticks() -> Iterator[int]:
        seconds = 0
        while True:
            seconds += 1
            yield seconds

    process = ticks()
    next(process)
    saved = SavedState(process, Accesses())
    next(process)
    with pytest.raises(HiddenStateError):
        saved.restore()
