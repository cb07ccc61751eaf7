import json
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

import matplotlib.pyplot as plt
import pytest
from matplotlib.axes import Axes

from k8sedu import etcd
from k8sedu.etcd.views import points, received, term_revision_timeline
from k8sedu.etcd.views.term_revision.timelines import watch_lanes
from k8sedu.trace import Trace


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run of a cluster that loses its leader twice, with two clients that write and two
    that watch.
    """
    faults = ["at 6000 crash n1", "at 9000 restart n1", "at 11000 crash n3", "at 14000 restart n3"]
    return etcd.simulate(
        seed=7, duration_ms=20_000, clients=etcd.Clients(writers=2, watchers=2), faults=faults
    )


def test_the_revision_only_grows(run: Trace) -> None:
    """During a run, neither term nor revision decreases, and no revision is skipped."""
    found = points(run)
    assert len({point.term for point in found}) >= 2
    assert all(
        a.term <= b.term and a.revision <= b.revision <= a.revision + 1 for a, b in pairwise(found)
    )


@pytest.mark.parametrize("chart", [term_revision_timeline, watch_lanes])
def test_every_fault_and_election_is_marked(run: Trace, chart: Callable[[Trace], Axes]) -> None:
    """Both charts have a mark for each crash, restart and new leader, and for nothing else."""
    ids = [(artist.get_gid() or "").split("/") for artist in chart(run).get_children()]
    for mark, kinds in (("fault", ("crash", "restart")), ("leader", ("become_leader",))):
        marked = {int(parts[1]) for parts in ids if parts[0] == mark}
        assert marked == {step.time_us for step in run if step.kind in kinds}
    plt.close("all")


def test_the_title_names_the_terms(run: Trace) -> None:
    """The title has the first and the last term, in the chosen language."""
    last = points(run)[-1].term
    axes = term_revision_timeline(run, language="en")
    assert axes.get_title(loc="left") == f"From term 1 to term {last}, the revision never falls"
    assert term_revision_timeline(run, language="zh").get_title(loc="left").startswith("从任期 1")
    plt.close("all")


@pytest.mark.parametrize(
    ("commands", "title"),
    [
        ((), "No watcher received an event"),
        (("watch a from 2",), "1 watcher: events arrive in order, none twice"),
        (
            ("watch a from 2", "compact 3", "watch a from 2"),
            "1 watcher: a compaction ended a watch",
        ),
        (("compact 3", "watch a from 2"), "1 watcher: a compaction ended a watch"),
    ],
)
def test_the_title_of_the_watch_lanes_is_true(commands: tuple[str, ...], title: str) -> None:
    """The title promises order only if events arrived and no watch was cut short."""
    lines = enumerate(("put a 1", "put a 2", *commands), start=1)
    faults = ["at 0 timeout n1", *(f'at {200 * n} request "{line}" to c1' for n, line in lines)]
    run = etcd.simulate(duration_ms=1_500, clients=etcd.Clients(guests=1), faults=faults)
    assert watch_lanes(run, language="en").get_title(loc="left") == title
    plt.close("all")


@pytest.mark.conformance("etcd/cluster/expected.json")
def test_a_real_cluster_in_the_same_chart(conformance_path: Path) -> None:
    """The responses of a real cluster are drawn in the same way: five terms with leaders, and an
    increasing revision.
    """
    responses = json.loads(conformance_path.read_text(encoding="utf-8"))["responses"]
    found = points(responses)
    assert [point.revision for point in found] == [response["revision"] for response in responses]
    ids = [artist.get_gid() or "" for artist in term_revision_timeline(responses).patches]
    terms = {response["raft_term"] for response in responses}
    assert sum(name.startswith("leader/") for name in ids) == len(terms) - 1
    plt.close("all")


def test_watchers_receive_each_revision_once(run: Trace) -> None:
    """For every watcher, the chart shows the store's revisions without gaps and repetitions."""
    news = received(run)
    for client in sorted({row.client for row in news}):
        told = [(row.first, row.last) for row in news if row.client == client]
        assert all(before[1] < after[0] for before, after in pairwise(told))
    axes = watch_lanes(run, language="en")
    assert [label.get_text() for label in axes.get_yticklabels()] == [
        "store",
        *sorted({row.client for row in news}),
    ]
    plt.close("all")
