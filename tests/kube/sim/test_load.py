"""Tests for requests and the Pods that serve them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.customers.curves import LoadError, read_load
from k8sedu.kube.kubelet.load import CLIENT_GIVE_UP_MS
from k8sedu.kube.sim.load import MILLION, Backends, Queue


@pytest.mark.parametrize(
    ("text", "rates"),
    [
        ("50/s rising to 400/s in 2 min, then 20/s", (50, 225, 20, 20)),
        ("100/s for 90s; then 300/s, each takes 20ms", (100, 100, 300, 300)),
        ("between 50/s and 400/s every 4 minutes", (50, 225, 400, 50)),
        ("50/S　rising to 170/s in 1m，then falling to 50/s in 2 min", (50, 170, 110, 50)),
    ],
)
def test_a_load_is_read_as_people_write_it(text: str, rates: tuple[int, ...]) -> None:
    """Capitals, full-width characters and the names of units do not matter; the rates are those
    after 0, 1, 2 and 4 minutes.
    """
    load = read_load(text)
    assert tuple(load.per_s(60_000 * minute) // 1_000 for minute in (0, 1, 2, 4)) == rates


@pytest.mark.parametrize(
    "text",
    [
        "",
        "many",
        "50",
        "50/s rising",
        "each takes 5ms",
        "5/s, between 1/s and 2/s every 1m",
        "5/s, each takes 0s",
    ],
)
def test_other_words_are_refused(text: str) -> None:
    """The error contains the input and an example."""
    with pytest.raises(LoadError, match="expected one such as"):
        read_load(text)


@given(
    st.lists(st.tuples(st.integers(0, 5), st.integers(0, 2)), min_size=1, max_size=30),
    st.integers(1, 900),
)
def test_no_request_disappears(crews: list[tuple[int, int]], per_s: int) -> None:
    """Each request is served, lost or waiting, and none waits longer than the client's timeout."""
    load, queue = read_load(f"{per_s}/s"), Queue()
    for second, (working, dead) in enumerate(crews):
        queue = queue.after(
            load, Backends(working, 500, dead), now_ms=1_000 * second, step_ms=1_000
        )
        assert sum(queue.requests) == per_s * MILLION * (second + 1)
        assert (
            queue.requests.waiting * load.request_us
            <= working * 500 * 1_000 * CLIENT_GIVE_UP_MS * 1_000
        )


def test_more_pods_answer_sooner() -> None:
    """With the same load, each additional Pod reduces the latency and its own CPU usage."""
    load = read_load("150/s")
    found = [
        Queue().after(load, Backends(pods, 500), now_ms=0, step_ms=1_000) for pods in range(4, 12)
    ]
    assert [each.latency_us for each in found] == sorted(
        (each.latency_us for each in found), reverse=True
    )
    assert [each.cpu_us for each in found] == [1_500_000 // pods for pods in range(4, 12)]
