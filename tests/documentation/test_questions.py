"""Eighteen questions that people have asked in public, each answered with the verbs.

A question takes at most eight lines, including one for its imports. Its manifests and the
assertions of its answer are not counted.
"""

import ast
from collections.abc import Iterator
from pathlib import Path

import matplotlib.pyplot as plt
import networkx as nx
import pytest

from k8sedu import borg, compare, etcd, raft, scheduler, service

NODE = """
---
apiVersion: v1
kind: Node
metadata: {name: n%d}
status:
  allocatable: {cpu: 4, memory: 8Gi, pods: 110}
  images: [{names: ["%s"], sizeBytes: 4000000000}]
"""
"""The manifest of a node, given its number and the image that it has pulled."""


@pytest.fixture(autouse=True)
def close_figures() -> Iterator[None]:
    """Close the charts of a question."""
    yield
    plt.close("all")


def test_01_one_broken_link() -> None:
    """Why do elections repeat if one link is cut? Neither end can lead; only n3 can."""
    script = "at 0 timeout n1; at 500ms block n1 to n2; at 500ms block n2 to n1"
    run = raft.simulate(script, size=3, duration="5s")
    run.plot()
    leaders = run.to_dataframe("terms").leader.dropna().tolist()
    assert leaders == ["n1", "n2", "n3"]
    assert nx.shortest_path(run.to_networkx(), "n1", "n2") == ["n1", "n3", "n2"]


def test_02_the_smaller_site() -> None:
    """Can two of five members take over? No, they need a third."""
    run = raft.simulate("at 0 timeout n1; at 500ms crash n1 n2 n3", size=5, duration="2s")
    run.plot()
    repaired = run.fork("at 2s restart n3", duration="3s")
    assert run.to_dataframe("terms").leader.count() == 1
    assert repaired.to_dataframe("terms").elected_ms.max() > 2_000


def test_03_a_stale_member_returns() -> None:
    """Why does an election take several timeouts? The stale member runs, and cannot win."""
    script = 'at 0 timeout n1; at 1s partition n3 until 60s; at 2s request "put a 1" to n1'
    settings = {"election_timeout_ms": 15_000, "heartbeat_ms": 1_500, "pre_vote": False}
    runs = {n: etcd.simulate(script, seed=n, duration="200s", **settings) for n in range(20)}
    terms = compare(runs).to_dataframe("terms").query("elected_ms > 60_000")
    worst = runs[terms.run[terms.elected_ms.idxmax()]]
    worst.plot("election")
    assert terms.elected_ms.max() - 60_000 > 45_000
    assert "n3" not in set(terms.leader)
    assert sum(step.time_ms > 60_000 for step in worst.where("election_timeout", actor="n3")) > 1


def test_04_an_empty_delete() -> None:
    """Does a transaction that deletes nothing raise the revision? No."""
    run = etcd.simulate("put a 1; txn if version a = 1 then delete b; delete a")
    run.plot("terms")
    assert run.to_dataframe("requests").revision.tolist() == [2, 2, 3]


def test_05_the_term_climbs() -> None:
    """Why does the term climb when one of two members is gone? PreVote is off."""
    script = "at 6s crash n2 until 22s"
    both = compare({on: etcd.simulate(script, size=2, pre_vote=on) for on in (False, True)})
    both.plot("terms")
    highest = both.to_dataframe("terms").groupby("run").term.max()
    assert highest[False] >= 8
    assert highest[True] == 2


def test_06_a_transfer_before_a_reboot() -> None:
    """Does moving the leader before a reboot avoid the gap? Yes."""
    run = etcd.simulate("at 0 timeout n1; at 5s crash n1")
    both = compare({"reboot": run, "transfer": run.fork("at 4s transfer to n2")})
    both.plot("terms")
    elected_ms = both.to_dataframe("terms").groupby("run").elected_ms.max()
    assert elected_ms["reboot"] - 5_000 > 900
    assert 0 < elected_ms["transfer"] - 4_000 < 50


def test_07_create_revision_after_a_delete() -> None:
    """Is create_revision 0 again after a delete? Yes."""
    create = "txn if create a = 0 then put a new"
    run = etcd.run_commands(["put a old", create, "delete a", create])
    run.play("txn")
    assert run.to_dataframe("requests").result[[1, 3]].tolist() == ["failed", "succeeded"]


def test_08_deleting_frees_nothing() -> None:
    """Why does deleting keys not shrink the database? It adds tombstones, until a compaction."""
    full = etcd.run_commands([f"put /k/{number} v" for number in range(12)])
    deleted = full.fork("delete /k/ prefix")
    compacted = deleted.fork("put other v; compact 15")
    compacted.play("trees")
    assert [len(run.to_dataframe("trees")) for run in (full, deleted, compacted)] == [12, 24, 1]


def test_09_earlier_values() -> None:
    """How do I list a key's earlier values? Watch from the past, unless it is compacted."""
    run = etcd.run_commands("put a 1; put a 2; delete a; watch a from 1; compact 4; watch a from 1")
    run.play("trees")
    requests = run.to_dataframe("requests")
    assert [event[2:] for event in requests.events[3]] == [("1", 2), ("2", 3), ("", 4)]
    assert "compacted" in requests.result[5]


def test_10_a_put_is_no_keep_alive() -> None:
    """Does writing a key renew its lease? No."""
    puts = [f"at {time}s put /session v{time} lease 7" for time in (4, 5, 7, 9)]
    run = etcd.simulate(["at 3s grant 7 5", *puts])
    run.plot("leases")
    assert 8_000 < run.to_dataframe("leases").end_ms.item() < 8_600
    assert run.to_dataframe("requests").outcome.tolist() == ["ok"] * 4 + ["rejected"]


def test_11_a_lease_survives_restarts() -> None:
    """Why does a lease survive while members restart in turn? Each new leader resets it."""
    restarts = [f"at {time}s crash leader until {time + 5}s" for time in (40, 85, 130)]
    run = etcd.simulate(["at 3s grant 7 60", *restarts], duration="200s")
    run.plot("leases")
    lease = run.to_dataframe("leases").iloc[0]
    assert (lease.outcome, lease.resets) == ("expired", 3)
    assert lease.end_ms > 190_000


def test_12_a_lease_id_is_still_taken() -> None:
    """Why is an ID taken a second after its TTL? The TTL is rounded down, and expiry is polled."""
    run = etcd.simulate(
        "at 3s grant 7 5; at 3.1s time_to_live 7; at 8.2s grant 7 5; at 9s grant 7 5"
    )
    run.plot("leases")
    requests = run.to_dataframe("requests")
    assert requests.result[1:3].tolist() == ["TTL 4 s", "etcdserver: lease already exists"]
    assert requests.outcome[3] == "ok"


def test_13_new_pods_evict_production() -> None:
    """How can new Pods evict production Pods? Those have no priority, so they are preempted."""
    nodes = [scheduler.builders.node(f"n{n}", cpu="4") for n in range(4)]
    old = [scheduler.builders.pod(f"prod-{n}", cpu="3") for n in range(4)]
    new = [scheduler.builders.pod(f"new-{n}", cpu="3", priority=200) for n in range(4)]
    cell = {"objects": nodes + old, "arrivals": [("5s", new)]}
    both = compare({"Borg": borg.simulate(**cell), "Kubernetes": scheduler.simulate(**cell)})
    both.plot()
    victims = both.to_dataframe("placements").query("outcome == 'preempted'")
    assert victims.run.value_counts().to_dict() == {"Borg": 4, "Kubernetes": 4}
    assert victims.task.str.startswith("prod").all()


def test_14_enough_in_total() -> None:
    """Why is a Pod pending if the cluster has enough in total? No single node has."""
    node = scheduler.builders.node
    nodes = [node("n1", cpu="1", memory="8Gi"), node("n2", cpu="4", memory="1Gi")]
    run = scheduler.simulate(objects=[*nodes, scheduler.builders.pod("web", cpu="2", memory="2Gi")])
    run.play()
    web = run.to_dataframe("placements").iloc[0]
    assert web.outcome == "pending"
    assert "Insufficient cpu (1)" in web.pending_reason
    assert "Insufficient memory (1)" in web.pending_reason


def test_15_image_locality() -> None:
    """What do eight of ten nodes score for having a 4 GB image? 100, and the others 0."""
    nodes = "".join(NODE % (n, "web:1" if n < 8 else "other:1") for n in range(10))
    run = scheduler.simulate(objects=nodes, arrivals=[("1s", [scheduler.builders.pod("web")])])
    run.play()
    scores = run.to_dataframe("scores").sort_values("machine")
    assert scores.ImageLocality.tolist() == [100] * 8 + [0] * 2


def test_16_uneven_local_traffic() -> None:
    """Why is load uneven with externalTrafficPolicy: Local? It is divided among nodes first."""
    run = service.simulate("", nodes=2, external_policy="Local", outside_per_s=60, requests_per_s=0)
    run.plot()
    shares = run.to_dataframe("requests").pod.value_counts(normalize=True).to_dict()
    assert shares == pytest.approx({"web-1": 0.25, "web-2": 0.5, "web-3": 0.25}, abs=0.05)


def test_17_long_lived_connections() -> None:
    """Why do new Pods get no traffic? A Pod is chosen only when a connection opens."""
    run = service.simulate("at 1s scale 6", keep_open=4, requests_per_s=0)
    run.plot()
    connections = run.to_dataframe("connections")
    assert run.to_networkx().out_degree("service/web") == 6
    assert connections.outcome.tolist() == ["open"] * 12
    assert set(connections.pod) == {"web-1", "web-2", "web-3"}


def test_18_a_sleep_before_stopping() -> None:
    """Does a preStop sleep keep a rollout from losing requests? Yes, the rules catch up."""
    runs = {ms: service.simulate("at 1s rollout", grace_ms=ms, duration="10s") for ms in (0, 2_000)}
    compare(runs).plot()
    lost = compare(runs).to_dataframe("requests").query("outcome != 'answered'")
    assert set(lost.run) == {0}


def test_each_question_is_short() -> None:
    """No question needs more than eight lines."""
    questions = [
        node
        for node in ast.parse(Path(__file__).read_text(encoding="utf-8")).body
        if isinstance(node, ast.FunctionDef) and node.name.split("_")[1].isdigit()
    ]
    assert len(questions) == 18
    for question in questions:
        code = [line for line in question.body[1:] if not isinstance(line, ast.Assert)]
        assert 1 + sum(line.end_lineno - line.lineno + 1 for line in code) <= 8, question.name
