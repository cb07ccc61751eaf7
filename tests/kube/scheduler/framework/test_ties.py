from collections import Counter
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.scheduler.framework.ties import (
    first,
    heap_order,
    make_random_tie_break,
    smallest_name,
)

TOTALS = st.lists(st.integers(0, 3), min_size=1, max_size=12)


@given(TOTALS)
def test_whoever_is_taken_has_the_highest_total(totals: list[int]) -> None:
    """A tie-break only selects among the nodes with the highest total."""
    names = [f"n{number}" for number in range(len(totals))]
    for tie_break in (first, smallest_name, make_random_tie_break(Random(1)), heap_order):
        assert totals[tie_break(names, totals)] == max(totals)


@given(st.lists(st.integers(0, 3), min_size=1, max_size=40))
def test_the_chosen_node_is_the_top_of_a_real_heap(totals: list[int]) -> None:
    """The twin builds the heap by sifting down from the middle, and never swaps equal totals."""
    places = list(range(len(totals)))
    for start in reversed(range(len(places) // 2)):
        root = start
        while True:
            family = [each for each in (root, 2 * root + 1, 2 * root + 2) if each < len(places)]
            best = max(family, key=lambda each: totals[places[each]])
            if best == root:
                break
            places[root], places[best], root = places[best], places[root], best
    assert heap_order([str(place) for place in places], totals) == places[0]


@pytest.mark.parametrize("seed", range(3))
def test_at_random_is_fair(seed: int) -> None:
    """Each of three equal nodes is selected about a third of the time."""
    choose = make_random_tie_break(Random(seed))
    taken = Counter(choose(["a", "b", "c", "d"], [5, 5, 1, 5]) for _ in range(3_000))
    assert set(taken) == {0, 1, 3}
    assert all(850 < number < 1_150 for number in taken.values())


def test_of_equals_the_heap_takes_the_first_until_a_better_child_came_up() -> None:
    """Go's heap does not swap equal nodes, so the first one wins unless a better node was below
    it.
    """
    assert (heap_order("abc", [7, 7, 7]), heap_order("abcd", [1, 7, 7, 7])) == (0, 1)
