"""A client's new watch does not depend on the watches that it had before."""

import pytest

from k8sedu import etcd


@pytest.mark.parametrize(
    "past",
    [
        "watch a; at 300 crash c1 until 400",
        "watch z; at 300 crash c1 until 400",
        "watch a; at 250 c1: use n2; at 300 crash c1 until 400",
        "watch a; at 300 c1: unwatch",
        "watch a; at 500 c1: unwatch",
        "watch a from 1",
        "watch z from 1; at 200 c1: watch b",
    ],
)
def test_a_new_watch_opens_at_once(past: str) -> None:
    """The earlier watch ends with a crash, on request, or because its revision is compacted."""
    start = "at 0 timeout n1; at 50 n1: put z 1; at 100 n1: compact 2"
    writes = "at 550 n1: put a 1; at 600 n1: put b 1"
    run = etcd.simulate(f"{start}; at 200 c1: {past}; at 500 c1: watch a; {writes}", duration=700)
    keys = [event[1] for step in run.where("watch_event") for event in step.detail.events]
    assert keys == (["a", "b"] if "watch b" in past else ["a"])
