"""The tables, graphs, charts and labs behind the verbs of an etcd run agree with the run."""

import matplotlib.pyplot as plt
import networkx as nx
import pytest

from k8sedu import etcd
from k8sedu.etcd.sim.store_run import store_run
from k8sedu.etcd.views.stores import records, store_at
from k8sedu.trace import Trace

SCRIPT = """
at 0 timeout n1
at 200 grant 7 2
at 400 grant 8 60
at 600 put /a 1 lease 7
at 800 put /b 2 lease 8
at 1000 keep_alive 7
at 1200 get /a
at 1400 put /c 3 lease 9
at 2000 crash n1 until 4s
"""
HISTORY = ["put a 1", "put a 2", "watch a from 1", "delete a", "compact 4", "watch a from 1"]


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run in which a lease expires after a change of leader."""
    return etcd.simulate(SCRIPT, duration="8s")


def test_tables(run: Trace) -> None:
    """The tables say what became of each lease, request and term."""
    leases = run.to_dataframe("leases")
    columns = ["lease", "outcome", "keep_alives", "resets"]
    assert leases[columns].to_numpy().tolist() == [[7, "expired", 1, 1], [8, "alive", 0, 1]]
    assert leases.end_ms[0] == run.where("lease_revoke")[0].time_ms
    requests = run.to_dataframe("requests")
    assert requests.outcome.tolist() == ["ok"] * 6 + ["rejected"]
    assert requests.result[4:6].tolist() == ["TTL 2 s", "1"]
    assert run.to_dataframe("terms").dropna().revision.tolist() == [3, 4]
    assert run.to_dataframe("trees").is_tombstone.tolist() == [False, False, True]


@pytest.mark.parametrize("model", ["simulate", "run_commands"])
def test_watches(model: str) -> None:
    """A watch has its past and later events, unless they are compacted."""
    table = getattr(etcd, model)(HISTORY).to_dataframe("requests")
    assert table.command.tolist() == HISTORY
    assert [event[3] for event in table.events[2]] == [2, 3, 4]
    assert table.outcome.tolist() == ["ok"] * 5 + ["rejected"]
    assert table.result[5].endswith("compacted")


def test_graphs(run: Trace) -> None:
    """Leases lead to their keys, and the edges to children form exactly two trees."""
    assert list(run.to_networkx("leases").edges) == [("lease 8", "key /b")]
    assert run.to_networkx("leases", at="2.1s").nodes["lease 7"]["expiry_ms"] is None
    graph = etcd.run_commands([f"put k{number % 7} v" for number in range(9)]).to_networkx()
    assert list(graph["key k0"]) == ["record 2.0", "record 9.0"]
    trees = nx.DiGraph([(a, b) for a, b, kind in graph.edges(data="kind") if kind == "child"])
    assert nx.is_branching(trees)
    roots = {node for node in graph if not trees.in_degree(node)}
    assert roots == {graph.graph["index_root"], graph.graph["page_root"]}


@pytest.mark.parametrize("seed", range(3))
def test_trees_of_a_cluster(seed: int) -> None:
    """The store behind the animation ends with the records of the members."""
    busy = etcd.simulate(SCRIPT + 'at 5s put x "a#b;c"', seed=seed, clients=2, duration="8s")
    assert records(store_at(store_run(busy)[-1])) == records(store_at(busy[-1]))


def test_labs(run: Trace) -> None:
    """Each lab opens on the user's run."""
    assert run.lab("terms").trace == run.lab("leases").trace == run.lab("trees").trace == run
    store = etcd.run_commands("put a 1", order=3, release="3.6.0")
    assert store.lab().trace == store


@pytest.mark.parametrize("view", ["terms", "leases"])
def test_stacked_charts(run: Trace, view: str) -> None:
    """After a zoom, an election is above its time in the Axes below, and letters stay legible."""
    figure, (top, bottom) = plt.subplots(2, sharex=True, figsize=(10, 6))
    run.plot(view, ax=top)
    bottom.set_xlim(1, 12)
    figure.canvas.draw()
    won = run.where("become_leader")[-1]
    (band,) = top.findobj(lambda each: each.get_gid() == f"leader/{won.time_us}/{won.actor}")
    edges = bottom.transData.transform([(won.time_us / 1e6, 0), (8, 0)])[:, 0]
    assert band.get_window_extent().intervalx == pytest.approx(edges, abs=1.5)
    assert min(text.get_fontsize() for text in top.findobj(plt.Text)) > 8
    plt.close(figure)


@pytest.mark.parametrize("model", ["simulate", "run_commands"])
def test_records_keep_their_versions_after_a_compaction(model: str) -> None:
    """That also holds for a deleted generation whose first record is gone."""
    script = "put a 1; put b 1; put a 2; put b 2; put b 3; delete a; put a 3; compact 5"
    table = getattr(etcd, model)(script).to_dataframe("trees")
    assert list(table.revision) == [4, 5, 6, 7, 8]
    assert list(table.version) == [2, 2, 3, 0, 1]
    assert list(table.create_revision) == [2, 3, 3, 0, 8]
