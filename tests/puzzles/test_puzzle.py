"""A verdict depends on the design alone, and its numbers agree with the run's tables."""

import math
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.puzzle_beds import (
    SPREAD,
    make_cluster_rush,
    make_online,
    make_sale,
    make_service_rush,
)

from k8sedu import K8sEduError, kube, puzzles, raft, service
from k8sedu.kube.api.examples import WEB
from k8sedu.puzzles import Measure, Period, Puzzle, PuzzleError, Trial
from k8sedu.puzzles.designs import is_among
from k8sedu.sim.faults import Fault

SUBMIT = "submit report tasks=6 cpu=2 memory=4Gi priority=110 duration=10s"
ANSWERS = [
    (make_online, SPREAD, True),
    (make_online, "cordon big; create cart-9 cpu=2; create web-9 cpu=1; uncordon big", True),
    (make_online, "create web-2 cpu=1 apart=node; create cart-2 cpu=2 apart=node", False),
    (make_online, "create cart-2 cpu=100m apart=node; create web-2 cpu=1 apart=node", False),
    (make_online, "cordon big; create cart-2 cpu=4 priority=1000; create web-2 cpu=1", False),
    (make_cluster_rush, "kubectl -n default scale deployment web --replicas=9", True),
    (make_cluster_rush, "customers to web: 0/s", False),
    (make_cluster_rush, "scale deployment/web --replicas=0", False),
    (make_service_rush, "scale 9", True),
    (make_service_rush, "scale 9; scale 2", False),
    (make_sale, f"at 3s {SUBMIT}", True),
    (make_sale, f"at 39s {SUBMIT}", False),
    (make_sale, "at 3s submit tiny tasks=6 cpu=100m memory=1Mi priority=110 duration=1s", False),
]


@pytest.mark.parametrize(("make", "answer", "is_solved"), ANSWERS)
def test_the_goal_decides_and_the_text_of_a_design_repeats_its_verdict(make, answer, is_solved):
    """Unusual right answers pass, and shortcuts fail."""
    verdict = make().judge(answer)
    assert verdict.is_solved == is_solved, verdict
    assert make().read_design(str(verdict.design)) == verdict.design


@settings(max_examples=20)
@given(
    st.lists(st.integers(0, 99_000), min_size=2, max_size=2).map(sorted),
    st.lists(st.tuples(st.integers(0, 99_000), st.sampled_from(["crash big", "delete web-1"]))),
)
def test_neither_times_nor_experiments_change_a_design(times_ms, experiments):
    """Only the order of the design's lines counts."""
    lines = [*experiments, *zip(times_ms, SPREAD.split("; "), strict=True)]
    script = [f"at {time_ms} {text}" for time_ms, text in lines]
    assert make_online().read_design(script) == make_online().read_design(SPREAD)


def test_a_manifest_travels_with_the_design(tmp_path, monkeypatch):
    """The text of the answer is enough, and no file is read from the disk."""
    rush = make_cluster_rush()
    patch = "spec:\n  replicas: 9\n"
    manifest = f"apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\n{patch}"
    design = rush.read_design("apply -f more.yaml", {"more.yaml": manifest, "unused.yaml": WEB})
    assert list(design.files) == ["more.yaml"]
    assert rush.judge(str(design)).cost == 9
    (tmp_path / "more.yaml").write_text(manifest, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    assert "“apply -f more.yaml” was refused" in rush.judge("apply -f more.yaml").text.en
    with pytest.raises(PuzzleError, match="belongs to the puzzle"):
        replace(rush, start=kube.lab().trace).judge("apply web.yaml", {"web.yaml": manifest})


def test_brute_force_solves_but_misses_the_par():
    """The cost is reported, and does not decide."""
    verdict = make_cluster_rush().judge("scale deployment/web --replicas=12")
    assert (verdict.is_solved, verdict.meets_par, verdict.cost) == (True, False, 12)


def test_the_measures_agree_with_the_table_of_customers():
    """A naive count gives the same losses and percentile, and confirms the moment of failure."""
    failed = make_cluster_rush().judge("scale deployment/web --replicas=3").failed_trial
    period = failed.period
    table = failed.run.to_dataframe("customers")
    assert failed.run.digest() == period.run.digest()
    rows = table[(table.time_ms * 1000 >= period.start_us) & (table.outcome != "waiting")]
    is_lost = rows.outcome != "answered"
    assert failed.value == pytest.approx(100 * is_lost.mean())
    assert puzzles.lost_customers().read(period).value == is_lost.sum() > 0
    waits_ms = sorted(rows.latency_ms.where(~is_lost, math.inf))
    median_ms = waits_ms[math.ceil(len(waits_ms) / 2) - 1]
    assert puzzles.latency(50).read(period).value == pytest.approx(median_ms)
    assert puzzles.latency(100).read(period).value == math.inf
    goal = failed.failure.goal
    ends_us = (failed.failure.time_us - 1_000_000, failed.failure.time_us)
    readings = [goal.measure.read(period._replace(end_us=end_us)) for end_us in ends_us]
    assert [goal.is_met(reading) for reading in readings] == [True, False]


def test_the_measures_of_pods_follow_a_script():
    """Two Pods for 30 s and four for 30 s are three Pod-minutes."""
    script = (
        "create deployment web --image=web:1 --replicas=2; at 40s scale deploy/web --replicas=4"
    )
    run = kube.simulate(script=f"{script}; at 71s rollout restart deployment/web", duration="110s")
    before = Period(run, 10_000_000, 70_000_000)
    assert puzzles.pod_minutes().read(before).value == pytest.approx(3, abs=0.01)
    assert puzzles.pods().read(before).value == 4
    assert puzzles.old_pods().read(before).value == 2
    assert puzzles.old_pods().read(before._replace(end_us=110_000_000)).value == 0


def test_a_trial_can_name_a_pod_and_have_its_own_goal():
    """Its function sees the run with the design, and its goal replaces the puzzle's."""

    def delete_last_pod(run):
        assert len(run[-1].frame.pods) == 3
        return f"delete pod {list(run[-1].frame.pods)[-1].partition('/')[2]}"

    trial = Trial("a Pod goes", delete_last_pod, "10s", goal=puzzles.old_pods().at_most(2))
    puzzle = replace(make_cluster_rush(), trials=[trial])
    verdict = puzzle.judge("scale deployment/web --replicas=3")
    assert (verdict.is_solved, verdict.results[0].value) == (True, 2)


def test_restarts_are_counted_within_the_period():
    """A container that keeps crashing was restarted as often as the last frame says."""
    script = "image web:1 crashes after 2s; create deployment web --image=web:1"
    run = kube.simulate(script=script, duration="60s")
    (pod,) = run[-1].frame.pods.values()
    halves = Period(run, 0, 20_000_000), Period(run, 20_000_001, 60_000_000)
    counts = [puzzles.restarts().read(half).value for half in halves]
    assert sum(counts) == pod.restarts
    assert min(counts) > 0


def test_other_seeds_give_other_runs_wherever_they_are_judged():
    """The table has the values of `judge`, also with an executor."""
    rush = make_service_rush()
    with ThreadPoolExecutor(1) as executor:
        table = rush.judge_seeds("scale 3", seeds=[1, 2], executor=executor)
    values = [rush.judge("scale 3", seed=seed).failed_trial.value for seed in (1, 2)]
    assert table["the rush"].tolist() == values
    assert values[0] != values[1]


def test_a_measure_of_ones_own_works_on_raft():
    """Three servers of five still elect a leader, unless the design has crashed another."""
    elections = Measure("elections", lambda period: len(period.where("become_leader")))
    puzzle = Puzzle(
        "Keep a quorum",
        start=raft.simulate("at 0 crash n1 n2", duration="1s"),
        goal=elections.at_least(1),
        trials=[Trial("the leader crashes", "crash leader", "2s")],
        design=["restart"],
        settle="1s",
    )
    assert [bool(puzzle.judge(answer)) for answer in ("", "restart n1")] == [False, True]


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"start": "web.yaml"}, "expected a run"),
        ({"goal": puzzles.pods()}, "a measure with a limit"),
        ({"cost": puzzles.pods()}, r"pods\(\).par"),
        ({"trials": []}, "list of Trial"),
        ({"trials": [Trial("typo", "crush big")]}, "crush"),
        ({"design": [" "]}, "expected a list"),
        ({"design": ["craete"]}, "craete"),
        ({"settle": "soon"}, "settle"),
    ],
)
def test_a_wrong_puzzle_is_refused_at_once(changes, message):
    """The teacher learns of the mistake before any student does."""
    with pytest.raises(K8sEduError, match=message):
        replace(make_online(), **changes)


def test_the_limits_on_lines_bind_the_judge():
    """A script cannot do what the lab refuses."""
    with pytest.raises(PuzzleError, match="allows only these lines: create, cordon"):
        make_online().judge(f"{SPREAD}; drain big")


@pytest.mark.parametrize(
    ("system", "beginning", "line", "other_line"),
    [
        ("kube.proxy", "crash", "kill web-1", "delete web-1"),
        ("kube.proxy", "crash web-1", "crash web-1", "crash web-2"),
        ("kube.proxy", "sync period", "sync_period 2s", "scale 2"),
        ("raft", "isolate", "isolate n1", "crash n1"),
        ("kube", "crash", "crash node-1", "cut off node-1"),
        ("kube", "partition", "cut off node-1", "delete pod web-0"),
    ],
)
def test_a_beginning_may_have_any_spelling(system, beginning, line, other_line):
    """An alias selects the lines that it can begin, and no others."""
    faults = [Fault.parse(f"at 1s {text}", system) for text in (line, other_line)]
    assert [is_among(fault, [beginning], system) for fault in faults] == [True, False]


def test_a_design_keeps_a_line_that_is_stored_in_another_spelling():
    """The trials repeat it, and the menu offers it."""
    puzzle = Puzzle(
        "Crash one",
        start=service.simulate("", duration="1s"),
        goal=puzzles.pods().at_most(9),
        trials=[Trial("calm", duration="1s")],
        design=["crash"],
        experiments=[],
    )
    assert puzzle.read_design("crash web-1").lines == ("kill web-1",)
    assert [puzzle.allows_kind(kind) for kind in ("kill", "delete")] == [True, False]
