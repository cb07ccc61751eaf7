"""Customers and queues against queueing theory and a naive twin, in both simulators.

Source: M. Harchol-Balter, "Performance Modeling and Design of Computer Systems", chapters 13, 14.
"""

import math
from collections import Counter
from statistics import mean

import pytest
from support.queue_twin import Shop

from k8sedu import kube, service
from k8sedu.kube.customers.records import list_customers, list_reports
from k8sedu.trace import Trace

WEB = "default/web"
START_US = 5_000_000
RUSH = "18/s for 20s, then 45/s for 10s, then 18/s, each takes 100ms, timeout 2s"


def run_service(demand, *, pods=3, seconds=40, more="", **settings):
    """Return a run of a Service, whose customers begin at `START_US`."""
    script = f"at 5s customers to web: {demand}\n{more}"
    settings = {"frames": False, "requests_per_s": 0, "keep_open": 0, **settings}
    return service.simulate(script, pods=pods, duration=f"{5 + seconds}s", **settings)


def run_cluster(demand, *, pods=3, seconds=40, **settings):
    """Return the same for a cluster."""
    script = f"""
    at 0s create deployment web --image=web:1 --replicas={pods}
    at 0s expose deployment web --port=80
    at 5s customers to web: {demand}
    """
    settings = {"frames": False, "requests_per_s": 0, **settings}
    return kube.simulate(script, duration=f"{5 + seconds}s", **settings)


SIMULATORS = pytest.mark.parametrize("simulate", [run_service, run_cluster])


def list_latencies_ms(run):
    """Return the latencies of the answered customers."""
    customers = list_customers(run, WEB)
    return [(row.end_us - row.arrival_us) / 1_000 for row in customers if row.outcome == "answered"]


def measure_losses(run, start_s, end_s):
    """Return the share of customers who arrive in a period of the load, and get no answer."""
    period = range(START_US + start_s * 1_000_000, START_US + end_s * 1_000_000)
    customers = list_customers(run, WEB)
    return mean(row.outcome != "answered" for row in customers if row.arrival_us in period)


@SIMULATORS
def test_a_random_choice_gives_separate_mm1_queues(simulate):
    """At a utilization of 60 %, latency is exponential with 2.5 times the mean of the work."""
    latencies_ms = sorted(list_latencies_ms(simulate("180/s, each takes 10ms", seconds=120)))
    assert mean(latencies_ms) == pytest.approx(25, rel=0.08)
    assert latencies_ms[len(latencies_ms) * 9 // 10] == pytest.approx(25 * math.log(10), rel=0.1)


@SIMULATORS
def test_littles_law(simulate):
    """The mean length of the queues is the arrival rate times the mean latency."""
    run = simulate("18/s, each takes 100ms", seconds=400)
    lengths = [sum(queue.length for queue in report.queues) for report in list_reports(run)]
    latencies_ms = list_latencies_ms(run)
    assert mean(lengths) == pytest.approx(sum(latencies_ms) / 400_000, rel=0.08)


@pytest.mark.parametrize(
    ("policy", "settings"),
    [
        ("random", {"mode": "iptables"}),
        ("random", {"mode": "nftables"}),
        ("rr", {"mode": "ipvs"}),
        ("rr", {"mode": "userspace"}),
        ("least", {"mode": "ipvs", "scheduler": "lc"}),
    ],
)
def test_each_mode_waits_as_long_as_the_twin(policy, settings):
    """The mode decides the waiting time: random is slowest, and least connections is fastest."""
    twin = Shop(lambda _: 300, pods=5, work_s=0.01, policy=policy).run(50)
    twin_ms = 1_000 * mean(latency_s for _, latency_s in twin.rows)
    run = run_service("300/s, each takes 10ms", pods=5, seconds=50, **settings)
    assert mean(list_latencies_ms(run)) == pytest.approx(twin_ms, rel=0.1)


@SIMULATORS
@pytest.mark.parametrize("seed", range(3))
def test_a_retry_storm_outlasts_its_trigger(simulate, seed):
    """Long after a rush, nobody is lost without retries, and everybody with them."""
    patient = simulate(RUSH, seconds=130, seed=seed)
    assert measure_losses(patient, 20, 30) > 0.2
    assert measure_losses(patient, 60, 120) < 0.01
    assert measure_losses(simulate(f"{RUSH}, 3 retries", seconds=130, seed=seed), 60, 120) == 1


def test_a_storm_keeps_the_pods_busy_with_useless_work():
    """The Pods finish about ten requests a second each, and no client is left for any of them."""
    reports = list_reports(run_service(f"{RUSH}, 3 retries", seconds=130))
    for before, after in zip(reports[-61].queues, reports[-1].queues, strict=True):
        assert after.wasted - before.wasted == after.finished - before.finished > 500


def test_two_designs_meet_the_same_customers():
    """Arrivals depend on neither the simulator, the Pods, the mode nor the retries."""
    runs = (
        run_service("20/s", seconds=10),
        run_service("20/s, timeout 5ms, 2 retries", seconds=10, mode="ipvs", pods=1),
        run_service("20/s over 2 connections", seconds=10, more="at 7s kill web-1"),
        run_cluster("20/s", seconds=10),
    )
    arrivals = {tuple(row.arrival_us for row in list_customers(run, WEB)) for run in runs}
    assert len(arrivals) == 1
    assert len(*arrivals) > 150


def test_two_designs_meet_the_same_work():
    """With enough Pods, few customers wait, so their latency is their work in both runs."""
    random = list_latencies_ms(run_service("2/s", pods=10))
    in_turn = list_latencies_ms(run_service("2/s", pods=20, mode="ipvs"))
    assert sum(map(math.isclose, random, in_turn, strict=False)) >= 0.95 * len(random) > 50


@SIMULATORS
def test_every_customer_has_one_row(simulate):
    """The rows and the counts of the reports agree, also for those who are still waiting."""
    run = simulate("60/s, each takes 100ms, timeout 1s, 2 retries", seconds=10)
    customers = list_customers(run, WEB)
    reports = list_reports(run)
    assert [row.number for row in customers] == list(range(sum(r.arrived for r in reports)))
    assert sum(row.attempts - 1 for row in customers) == sum(report.retries for report in reports)
    outcomes = Counter(row.outcome for row in customers)
    assert outcomes["waiting"] == reports[-1].waiting > 0
    timed_out = [row for row in customers if row.outcome == "timed out"]
    assert {(row.attempts, row.end_us - row.arrival_us) for row in timed_out} == {(3, 3_000_000)}


def test_reports_end_with_the_customers():
    """A run records one step a second while something is going on, and none after that."""
    run = run_service("500/s for 3s, then 0/s, each takes 1ms")
    assert len(run.where("customer_report")) in (3, 4)


@SIMULATORS
def test_a_saved_run_and_a_fork_have_the_same_customers(simulate, tmp_path):
    """The rows survive a file, and a longer fork continues the customers who were waiting."""
    demand = "40/s, each takes 100ms, timeout 1s, 1 retry, over 4 connections"
    run = simulate(demand, seconds=4, frames=True)
    run.save(tmp_path / "run.jsonl")
    loaded = Trace.load(tmp_path / "run.jsonl")
    assert list_customers(loaded, WEB) == list_customers(run, WEB)
    longer = list_customers(simulate(demand, seconds=8), WEB)
    assert list_customers(loaded.fork(duration="13s"), WEB) == longer
    assert list_customers(run.fork(duration="11s").fork(duration="13s"), WEB) == longer
