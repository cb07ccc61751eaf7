"""Tests for `requests to` at each Pod, and its comparison with `customers to`."""

import json
from statistics import mean
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu import kube
from k8sedu.kube.customers.records import ANSWERED, WAITING, list_customers
from k8sedu.kube.sim.load import MILLION, Share, serve_shares
from k8sedu.trace import Frozen, Trace

BEGIN_S = 10
LIVENESS = {"livenessProbe": {"httpGet": {"port": 80}, "periodSeconds": 5}}


def write_pod(*, limit: str = "", **container: Any) -> dict[str, Any]:
    """Return the spec of a Pod with one container."""
    resources = {"requests": {"cpu": "10m"}, "limits": {"cpu": limit} if limit else {}}
    return {"containers": [{"name": "web", "image": "web:1", "resources": resources, **container}]}


def simulate(
    *lines: str, pods: int = 1, seconds: int = 30, spec: Any = None, **settings: Any
) -> Trace:
    """Return a run of a Deployment and its Service that ends `seconds` after `BEGIN_S`."""
    template = {"metadata": {"labels": {"app": "web"}}, "spec": spec or write_pod()}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {
            "replicas": pods,
            "selector": {"matchLabels": {"app": "web"}},
            "template": template,
        },
    }
    return kube.simulate(
        json.dumps(deployment),
        ["at 0s expose deployment web --port=80", *filter(None, lines)],
        duration=f"{BEGIN_S + seconds}001ms",
        **{"nodes": 2, "etcd_members": 0, "requests_per_s": 0} | settings,
    )


def simulate_both(load: str, *, behavior: str = "", **arguments: Any) -> tuple[Trace, Trace]:
    """Return the runs of one load as `requests to` and as `customers to`."""
    image = behavior and f"at 0s image web:1 {behavior}"
    averaged, single = (
        simulate(image, f"at {BEGIN_S}s {form} to web: {load}", **arguments)
        for form in ("requests", "customers")
    )
    return averaged, single


def read_totals(run: Trace, service: str = "web") -> Frozen:
    """Return the last report about `requests to`."""
    return run.where("traffic", service=f"default/{service}")[-1].detail


def count_restarts(run: Trace) -> list[int]:
    """Return the number of restarts of each Pod."""
    return [pod.restarts for pod in run[-1].expect_frame().pods.values()]


def measure_lost_shares(averaged: Trace, single: Trace) -> tuple[float, float]:
    """Return the share of the load that each form has lost."""
    totals = read_totals(averaged)
    rows = list_customers(single, "default/web")
    lost = sum(row.outcome not in (ANSWERED, WAITING) for row in rows)
    return totals.lost / (totals.lost + totals.answered + totals.waiting), lost / len(rows)


# -- the two forms ---------------------------------------------------------------------------------

PODS = [
    pytest.param(1, "", "", 100, id="one thread"),
    pytest.param(2, "2", "", 200, id="two cores"),
    pytest.param(4, "250m", "", 100, id="a limit"),
    pytest.param(3, "", "answers 40 requests/s", 120, id="a rate"),
    pytest.param(5, "200m", "answers 50 requests/s", 100, id="the limit is slower"),
    pytest.param(5, "500m", "answers 20 requests/s", 100, id="the rate is slower"),
]
"""The number of Pods, their CPU limit, their behavior, and their capacity for 10 ms of work."""


@pytest.mark.parametrize(("pods", "limit", "behavior", "capacity"), PODS)
def test_both_forms_have_the_same_capacity(
    pods: int, limit: str, behavior: str, capacity: int
) -> None:
    """Under overload, and before any client gives up, the Pods answer as much as their capacity
    allows: exactly in the averaged form, and within 10 % for customers.
    """
    averaged, single = simulate_both(
        f"{3 * capacity // 2}/s",
        behavior=behavior,
        pods=pods,
        spec=write_pod(limit=limit),
        seconds=15,
    )
    assert read_totals(averaged).answered == 15 * capacity
    answered = sum(row.outcome == ANSWERED for row in list_customers(single, "default/web"))
    assert answered == pytest.approx(15 * capacity, rel=0.1)


@pytest.mark.parametrize("percent", [30, 70])
@pytest.mark.parametrize(("pods", "limit", "behavior", "capacity"), PODS)
def test_both_forms_have_the_same_latency_below_capacity(
    pods: int, limit: str, behavior: str, capacity: int, percent: int
) -> None:
    """Neither form loses anything, and the customers' mean is within 15 % of the formula."""
    load = f"{capacity * percent // 100}/s"
    averaged, single = simulate_both(
        load, behavior=behavior, pods=pods, spec=write_pod(limit=limit), seconds=200
    )
    assert measure_lost_shares(averaged, single) == (0, 0)
    rows = [row for row in list_customers(single, "default/web") if row.outcome == ANSWERED]
    latency_us = mean(row.end_us - row.arrival_us for row in rows)
    assert latency_us == pytest.approx(read_totals(averaged).latency_us, rel=0.15)


def test_a_delay_adds_to_the_latency_of_both_forms() -> None:
    """`answers in` takes no capacity."""
    averaged, single = simulate_both("50/s", behavior="answers in 300ms")
    rows = [row for row in list_customers(single, "default/web") if row.outcome == ANSWERED]
    assert read_totals(averaged).latency_us == 320_000
    assert mean(row.end_us - row.arrival_us for row in rows) == pytest.approx(320_000, rel=0.03)


@pytest.mark.parametrize(("pods", "rate"), [(1, 130), (2, 260), (3, 450)])
def test_both_forms_restart_and_lose_alike_under_a_liveness_probe(pods: int, rate: int) -> None:
    """Each Pod's restarts differ by at most one, and the lost shares by 8 percentage points."""
    averaged, single = simulate_both(
        f"{rate}/s for 60s, then 0/s", pods=pods, spec=write_pod(**LIVENESS), seconds=75
    )
    for expected, restarts in zip(count_restarts(averaged), count_restarts(single), strict=True):
        assert expected >= 2
        assert abs(expected - restarts) <= 1
    averaged_share, single_share = measure_lost_shares(averaged, single)
    assert averaged_share > 0.1
    assert single_share == pytest.approx(averaged_share, abs=0.08)


@pytest.mark.parametrize("pods", [2, 4])
def test_both_forms_lose_the_same_share_at_a_dead_node(pods: int) -> None:
    """Half of the Pods are down for half of the load. The shares agree within 3 points."""
    runs = [
        simulate(
            f"at 10s {form} to web: 80/s for 30s, then 0/s",
            "at 25s crash node-2",
            pods=pods,
            seconds=45,
        )
        for form in ("requests", "customers")
    ]
    assert measure_lost_shares(*runs) == pytest.approx((0.25, 0.25), abs=0.03)


def test_only_customers_collapse_under_lasting_overload() -> None:
    """The averaged form loses the excess. Customers also lose what is done after their timeout."""
    averaged, single = simulate_both("20/s, each takes 100ms", seconds=120)
    assert read_totals(averaged).answered == 1_200
    rows = list_customers(single, "default/web")
    assert not any(row.outcome == ANSWERED and row.arrival_us > 60_000_000 for row in rows)


# -- probes ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("check", "restarts"),
    [
        ({"httpGet": {"port": 80}}, 2),
        ({"httpGet": {"port": 80}, "timeoutSeconds": 30}, 0),
        ({"tcpSocket": {"port": 80}}, 0),
        ({"exec": {"command": ["true"]}}, 0),
    ],
)
def test_overload_restarts_a_pod_as_on_a_single_node(check: dict[str, Any], restarts: int) -> None:
    """The evening of the lesson on the kubelet has the same restarts in a cluster, and the same
    losses within 15 %.
    """
    behavior = "serves after 5s, answers 100 requests/s"
    spec = write_pod(livenessProbe={**check, "periodSeconds": 5})
    pod = json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec})
    evening = ["at 10s send a 80", "at 20s send a 120", "at 80s send a 80"]
    node = kube.kubelet.simulate(pod, f"web: {behavior}", evening, duration="100s")
    cluster = simulate(
        f"at 0s image web:1 {behavior}",
        "at 10s requests to web: 80/s for 10s, then 120/s for 60s, then 80/s",
        spec=spec,
        seconds=90,
    )
    assert count_restarts(cluster) == count_restarts(node) == [restarts]
    lost = sum(step.detail.lost for step in node.where("requests"))
    assert read_totals(cluster).lost == pytest.approx(lost, rel=0.15)


def test_curl_waits_behind_the_backlog() -> None:
    """Five seconds at twice the capacity leave five seconds of work."""
    run = simulate(
        "at 0s run client --image=curlimages/curl -- sleep 1000",
        "at 10s requests to web: 200/s for 5s, then 100/s",
        "at 20s exec client -- curl -s -o /dev/null -w '%{time_total}' web",
        seconds=20,
    )
    [seconds] = run.where("answer")[-1].detail.lines
    assert float(seconds) == pytest.approx(5, abs=0.1)


# -- a backlog belongs to its container ------------------------------------------------------------

BURST = "at 10s requests to web: 200/s for 5s, then 0/s"


@pytest.mark.parametrize(
    ("line", "losses"),
    [
        ("scale deployment web --replicas=0", {}),
        ("delete pod -l app=web --grace-period=2", {"stopped": 300}),
        ("image web:1 hangs at 1s", {"no response": 500}),
    ],
)
def test_the_backlog_follows_its_container(line: str, losses: dict[str, int]) -> None:
    """A graceful stop drains the 500 waiting requests, as far as its grace period allows."""
    totals = read_totals(simulate(BURST, f"at 15200ms {line}", seconds=15))
    assert dict(totals.get("losses", {})) == losses
    assert totals.answered + totals.lost == 1_000


def test_a_new_pod_does_not_take_over_a_backlog() -> None:
    """The old Pod answers only 100 of them a second, however many Pods there are."""
    run = simulate(
        "at 10s requests to web: 1100/s for 1s, then 0/s",
        "at 11s scale deployment web --replicas=5",
        seconds=5,
    )
    assert (read_totals(run).pods, read_totals(run).waiting) == (5, 600)


def test_each_pod_has_its_own_capacity() -> None:
    """A slow Pod loses a part of its half, and does not slow the other Pod down."""
    run = simulate(
        "at 0s image web:2 answers 10 requests/s",
        "at 1s run slow --image=web:2 --labels=app=web",
        "at 10s requests to web: 100/s",
    )
    totals = read_totals(run)
    assert (totals.answered, totals.waiting, totals.lost) == (30 * (50 + 10), 100, 30 * 40 - 100)


def test_a_pod_that_answers_nothing_loses_everything() -> None:
    """A rate of 0 is no division by zero."""
    run = simulate("at 0s image web:1 answers 0 requests/s", BURST, seconds=5)
    assert (read_totals(run).answered, read_totals(run).lost) == (0, 1_000)


def test_two_services_share_the_capacity_of_their_pod() -> None:
    """Each gets the part that it has of the load."""
    run = simulate(
        "at 0s expose deployment web --port=80 --name=api",
        "at 10s requests to web: 150/s",
        "at 10s requests to api: 50/s",
    )
    answered = [read_totals(run, service).answered for service in ("web", "api")]
    assert answered == pytest.approx([2_250, 750], abs=1)


def test_both_lines_share_the_capacity_of_their_pod() -> None:
    """Together they get one thread's work, and the customers wait behind the backlog."""
    run = simulate("at 10s requests to web: 80/s", "at 10s customers to web: 40/s", seconds=20)
    rows = [row for row in list_customers(run, "default/web") if row.outcome == ANSWERED]
    served_customers = len(list_customers(run, "default/web"))
    assert read_totals(run).answered + served_customers == pytest.approx(2_000, rel=0.05)
    assert rows[-1].end_us - rows[-1].arrival_us > 2_000_000


def test_a_fork_keeps_the_backlog() -> None:
    """A fork has the steps of a run with the same lines."""
    lines = "at 10s requests to web: 140/s", "at 22s scale deployment web --replicas=2"
    whole = simulate(*lines, spec=write_pod(**LIVENESS))
    fork = simulate(lines[0], spec=write_pod(**LIVENESS)).fork(lines[1])
    assert [step.detail for step in fork.where("traffic")] == [
        step.detail for step in whole.where("traffic")
    ]


def test_the_table_counts_what_the_reports_count() -> None:
    """The rows of the client `outside` add up to the totals, also beside the built-in clients."""
    lines = "at 10s requests to web: 333/s", "at 27500ms crash node-2"
    run = simulate(*lines, pods=2, requests_per_s=2, spec=write_pod(limit="300m"))
    table = run.to_dataframe("requests")
    outside = table[table.client == "outside"]
    assert outside.groupby("outcome").requests.sum().to_dict() == {
        "answered": read_totals(run).answered,
        "lost": read_totals(run).lost,
    }
    assert set(table[table.client != "outside"].requests) == {1}
    assert table.time_ms.is_monotonic_increasing


@given(
    st.lists(st.builds(Share, st.integers(0, 10**11), st.integers(1_000, 10**7)), max_size=4),
    st.integers(0, 1_000_000),
)
def test_a_pod_keeps_to_its_time_and_loses_no_count(shares: list[Share], free_us: int) -> None:
    """Each request is served, waiting or lost, and the served ones fit into the free time."""
    results = serve_shares(shares, free_us=free_us)
    assert [sum(result) for result in results] == [share.requests for share in shares]
    assert all(min(result) >= 0 for result in results)
    pairs = zip(results, shares, strict=True)
    assert sum(result.served * share.service_us for result, share in pairs) <= free_us * MILLION
