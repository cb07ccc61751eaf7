"""Tests for the heap, compared with a plain list."""

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.scheduler.queue.heap import Heap

STEPS = st.lists(
    st.tuples(
        st.sampled_from(["push", "pop", "remove", "peek"]), st.integers(0, 9), st.integers(0, 3)
    ),
    max_size=60,
)


@given(STEPS)
def test_it_is_a_sorted_list(steps: list[tuple[str, int, int]]) -> None:
    """After any operations, the heap gives the same results as a list sorted by order and then by
    arrival; removed items leave nothing behind.
    """
    heap: Heap[tuple[str, int]] = Heap(lambda item: item[1])
    plain: dict[str, tuple[str, int]] = {}
    for what, number, order in steps:
        name = f"p{number}"
        first = min(plain.values(), key=lambda item: item[1], default=None)
        if what == "push":
            plain.pop(name, None)
            plain[name] = (name, order)
            heap.push(name, plain[name])
        elif what == "remove":
            assert heap.remove(name) == plain.pop(name, None)
        elif what == "peek":
            assert heap.peek() == first
        else:
            assert heap.pop() == first
            plain.pop(first[0] if first else "", None)
        heap.check()
        assert len(heap) == len(plain)
    assert list(heap) == sorted(plain.values(), key=lambda item: item[1])
    assert all(heap.get(name) == item and name in heap for name, item in plain.items())
