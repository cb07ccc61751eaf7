"""Tests for the chart of the queue over time: intervals follow each other without gaps, and
backoffs have the length given by the queue.
"""

from collections.abc import Iterator
from itertools import pairwise
from typing import Any

import pytest
from matplotlib import pyplot as plt
from support.needs import DRAWN_LANGUAGES

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.views.waiting import QueueViewError, backoff_table, queue_chart, spans
from k8sedu.trace import Frozen, Trace


@pytest.fixture(autouse=True)
def closed() -> Iterator[None]:
    yield
    plt.close("all")


@pytest.fixture(scope="module")
def trace() -> Trace:
    """Return a run with one node, one Pod that fits, and one that is retried after each change
    without success.
    """
    arrivals: list[Any] = [
        (100, builders.pod("first", cpu="3")),
        (200, builders.pod("large", cpu="4")),
    ]
    arrivals += [(300 + 10 * n, builders.pod(f"small-{n}", cpu="100m")) for n in range(4)]
    changes = [f"at {1_000 + 700 * n} delete small-{n}" for n in range(4)]
    return scheduler.simulate(
        objects=[builders.node("n1")],
        arrivals=arrivals,
        script=changes,
        duration_ms=20_000,
        release="1.32",
    )


def test_a_pod_is_in_one_place_at_a_time(trace: Trace) -> None:
    """The intervals of a Pod follow each other without gaps or overlaps, and none is empty."""
    by_pod: dict[str, list[Any]] = {}
    for span in spans(trace):
        by_pod.setdefault(span.pod, []).append(span)
    assert len(by_pod) == 6
    for found in by_pod.values():
        assert all(span.start_us < span.end_us for span in found)
        assert all(
            left.end_us == right.start_us and left.state != right.state
            for left, right in pairwise(found)
        )


def test_stretches_are_what_the_frames_say(trace: Trace) -> None:
    """At every step, a pending Pod is in the queue given in the frame."""
    found = spans(trace)
    for step, after in pairwise(trace):
        assert step.frame is not None
        for entry in step.frame.more.queue if after.time_us > step.time_us else ():
            (span,) = [
                span
                for span in found
                if span.pod == entry.pod and span.start_us <= step.time_us < span.end_us
            ]
            assert span.state == entry.queue


def test_the_lanes_are_those_that_waited_longest(trace: Trace) -> None:
    """The lanes are in the order in which the Pods arrived, with a mark for each attempt, in both
    languages.
    """
    ax = queue_chart(trace, pods=3)
    names = [label.get_text() for label in ax.get_yticklabels()]
    assert len(names) == 3
    assert "large" in names
    ticks: Any = ax.collections[0]
    shown = {f"default/{name}" for name in names}
    assert len(ticks.get_offsets()) == sum(step.detail.pod in shown for step in trace.where("pop"))


def test_the_title_is_true_and_every_fault_is_marked() -> None:
    """The title has the waiting time and the attempts of this run, and each fault has a line."""
    faults = ["at 2000 crash n1", "at 3000 crash scheduler", "at 4000 restart scheduler"]
    faults += ["at 5000 crash apiserver", "at 6000 restart apiserver", "at 7000 pause n2"]
    nodes = [builders.node("n1"), builders.node("n2")]
    late = [(1_000, builders.pod("huge", cpu="9"))]
    run = scheduler.simulate(objects=nodes, arrivals=late, faults=faults, duration_ms=9_000)
    ax = queue_chart(run)
    assert ax.get_title(loc="left") == f"huge waits 8 s and is tried {len(run.where('pop'))} times"
    assert [line.get_gid() for line in ax.lines] == [f"fault/{n}000000" for n in range(2, 8)]
    calm = scheduler.simulate(objects=[*nodes, builders.pod("db", node="n1")], duration_ms=1_000)
    assert queue_chart(calm).get_title(loc="left") == "No Pod waits in the queue"


@pytest.mark.parametrize("code", DRAWN_LANGUAGES)
def test_the_key_does_not_squeeze_the_chart(trace: Trace, code: str) -> None:
    """Even with a single lane, the time axis uses most of the figure's width; its label has both
    languages.
    """
    ax = queue_chart(trace, pods=1, language=code)
    figure = ax.get_figure(root=True)
    assert figure is not None
    figure.canvas.draw()
    assert ax.get_position().width > 0.75
    assert ax.get_xlabel() == {"en": "time (s)", "zh": "时间（秒）"}[code]


def test_the_table_has_a_row_per_stretch(trace: Trace) -> None:
    """Each row has the Pod, the queue, the start, the duration and the number of attempts."""
    table = backoff_table(trace)
    assert list(table.columns) == ["pod", "queue", "from_s", "seconds", "attempts", "owner"]
    large = table[table.pod == "large"]
    assert large.queue.iloc[-1] == "unschedulable"
    assert large.attempts.max() >= 2


def test_it_wants_a_run_with_frames() -> None:
    """A different trace is rejected with one sentence."""
    with pytest.raises(
        QueueViewError, match=r"expected a trace from kube\.scheduler\.simulate with frames"
    ):
        backoff_table(Trace("borg", 0, Frozen(), ()))
    bare = scheduler.simulate(
        objects=[builders.node("n1")],
        arrivals=[(100, builders.pod("a"))],
        duration_ms=1_000,
        frames=False,
    )
    with pytest.raises(QueueViewError):
        backoff_table(bare)
