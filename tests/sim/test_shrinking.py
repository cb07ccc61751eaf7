"""Tests for shrinking: what is left is short, and all of it is needed."""

import pytest

from k8sedu.sim.shrinking import PAIRS_LENGTH_MAX, shrink_by_chunks, shrink_by_pairs


@pytest.mark.parametrize("needed", [(0,), (3, 4), (0, 7, 19), tuple(range(20))])
def test_only_needed_items_are_left(needed: tuple[int, ...]) -> None:
    """No attempt fails without one of the needed items, so exactly these are left."""
    items = tuple(range(20))
    left = shrink_by_chunks(items, lambda part: part if set(needed) <= set(part) else None)
    assert left == needed


def test_an_attempt_may_end_early() -> None:
    """The items after the failure were never used, so they do not come back."""
    tried = []

    def attempt(part: tuple[int, ...]) -> tuple[int, ...] | None:
        tried.append(part)
        return part[: part.index(5) + 1] if 5 in part else None

    assert shrink_by_chunks(tuple(range(100)), attempt) == (5,)
    assert len(tried) < 20


def test_a_long_list_is_not_searched_for_pairs() -> None:
    """The number of pairs grows with the square of the length."""
    items = tuple(range(PAIRS_LENGTH_MAX + 1))
    assert shrink_by_pairs(items, lambda part: pytest.fail(f"tried {part}")) == items
