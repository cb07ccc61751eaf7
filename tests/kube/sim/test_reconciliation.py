"""Tests for the story of reconciliation: after any orders, the number of Pods finally equals the
desired one.
"""

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.sim.reconciliation import MAX_REPLICAS, Reconciliation, ReconciliationError, tell


@given(
    st.lists(st.integers(0, MAX_REPLICAS) | st.just("oldest"), min_size=1, max_size=6),
    st.integers(0, 9),
)
def test_the_number_is_always_right_in_the_end(orders: list[int | str], seed: int) -> None:
    """After each order, the controller finally has nothing to do: all Pods are running, and their
    number is the last desired one.
    """
    orders = [1, *orders]
    story, wanted = Reconciliation(Random(seed)), 0
    for order in orders:
        if isinstance(order, int):
            moments, wanted = story.ask(order), order
        elif story.pods:
            moments = story.delete(story.pods[0].name)
        else:
            continue
        assert moments[-1].there == moments[-1].wanted == wanted
        assert {pod.state for pod in story.pods} <= {"running"}


def test_what_comes_back_is_another_pod() -> None:
    """The name of a deleted Pod is never used again."""
    asked, deleted = tell([3, "oldest"], Random(0))
    assert deleted[0].names[0] in {pod.name for pod in asked[-1].pods}
    assert deleted[0].names[0] not in {pod.name for pod in deleted[-1].pods}


def test_an_order_that_cannot_be_is_refused() -> None:
    """The error lists the valid orders."""
    story = Reconciliation(Random(0))
    with pytest.raises(ReconciliationError, match="expected 0 to 6"):
        story.ask(7)
    with pytest.raises(ReconciliationError, match="no Pod 'web-x': no Pod exists"):
        story.delete("web-x")
