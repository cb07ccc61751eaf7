"""Tests for a cluster under load: requests use CPU, CPU usage leads to more Pods, and Pods serve
requests.
"""

from functools import cache

import pytest

from k8sedu.kube import simulate
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.sim.autoscaling import autoscale
from k8sedu.kube.sim.lines import LINES
from k8sedu.sim.grammar import FaultError
from k8sedu.trace import Trace

SHOP = WEB.replace("replicas: 3", "replicas: 2").replace(
    "requests: {cpu: 250m}", "requests: {cpu: 250m}, limits: {cpu: 500m}"
)
LOAD = "at 5s requests to web: 50/s rising to 400/s in 1 min, then 20/s, each takes 5ms"


@cache
def run(*lines: str, duration_s: int = 150) -> Trace:
    """Return a run with two Pods and these commands."""
    return simulate(
        SHOP,
        commands=(LOAD, *lines),
        duration_s=duration_s,
        nodes=2,
        etcd_members=0,
        requests_per_s=0,
        frames=False,
    )


def autoscaled() -> Trace:
    """The autoscaler from the lecture notes: CPU above 80 %, at least 2 and at most 10 replicas."""
    return run("at 1s autoscale deployment web --min=2 --max=10 --cpu=80%", duration_s=420)


def test_more_requests_bring_more_pods() -> None:
    """The number of Pods increases within a minute and a half, and returns to the minimum after
    five quiet minutes.
    """
    wanted = [
        (step.time_us // 1_000_000, step.detail.wanted)
        for step in autoscaled().where("status")
        if "wanted" in step.detail
    ]
    assert max(count for second, count in wanted if second < 90) > 4
    assert all(count > 4 for second, count in wanted if 90 < second < 360)
    assert wanted[-1][1] == 2


def test_an_autoscaler_alone_scales_as_one_in_a_cluster() -> None:
    """With and without a cluster, the Pods start within one sync period of each other, and the
    final number is equal; a temporary excess depends on the timing.
    """
    load = "40/s for 1 min, then 300/s, each takes 5ms"
    lines = [
        "at 1s autoscale deployment web --min=2 --max=10 --cpu=80%",
        f"at 30s requests to web: {load}",
    ]
    cluster = simulate(
        SHOP,
        commands=lines,
        duration_s=480,
        nodes=2,
        etcd_members=0,
        requests_per_s=0,
        start_ms=3_500,
        frames=False,
    )
    there, here = (
        [step.detail.pods for step in found.where("traffic")]
        for found in (cluster, autoscale(load, duration_s=450))
    )
    assert there[-1] == here[-1] == 8
    rises = [
        next(place for place, count in enumerate(found) if count > 2) for found in (there, here)
    ]
    assert abs(rises[0] - rises[1]) * 5 <= 15
    assert abs(max(there) - max(here)) <= 2


def test_without_an_autoscaler_requests_are_lost() -> None:
    """Two Pods serve 200 requests per second; with 400, the queue soon exceeds the clients'
    timeout.
    """
    alone, helped = (found.where("traffic")[-1].detail for found in (run(), autoscaled()))
    assert (alone.pods, helped.lost) == (2, 0)
    assert alone.lost > 1_000


def test_nobody_measures_while_metrics_server_is_away() -> None:
    """Without metrics, the autoscaler keeps the number of Pods, and gives the reason."""
    trace = run(
        "at 1s autoscale deployment web --min=2 --max=10 --cpu=80%",
        "at 2s stop metrics-server",
        "at 140s describe hpa web",
        "at 145s get hpa",
    )
    described, listed = (step.detail.lines for step in trace.where("answer")[-2:])
    assert any(
        "the server is currently unable to handle the request (get pods.metrics.k8s.io)" in line
        for line in described
    )
    assert "cpu: <unknown>/80%" in listed[1]
    assert trace.where("traffic")[-1].detail.pods == 2


def test_a_service_that_is_not_there_answers_nobody() -> None:
    """All requests to a missing Service are lost."""
    last = run("at 2s delete service web", duration_s=30).where("traffic")[-1].detail
    assert (last.pods, last.answered) == (0, 0)
    assert last.lost > 0


@pytest.mark.parametrize(
    "line", ["requests to web: 5/s", "Requests to svc/web： 5/s", "requests to service/web : 5/s"]
)
def test_the_line_is_read_as_people_type_it(line: str) -> None:
    """The line is written in one standard form, which can be read again."""
    fault = LINES.read(line, 0)
    assert LINES.write(fault) == "at 0s requests to web: 5/s"


def test_a_load_that_makes_no_sense_is_refused_at_once() -> None:
    """The error is raised before the run starts."""
    with pytest.raises(FaultError, match='the load is "many"'):
        LINES.read("requests to web: many", 0)


def test_two_loads_are_told_of_together() -> None:
    """A second line may start at any time, and replaces the first one for the same Service."""
    trace = run("at 9500ms requests to web: 7/s", "at 12200ms requests to db: 5/s", duration_s=21)
    told = [
        (step.time_ms // 1_000, step.detail.service.partition("/")[2], step.detail.per_s)
        for step in trace.where("traffic")
    ]
    assert told[1:] == [(15, "web", 7), (15, "db", 5), (20, "web", 7), (20, "db", 5)]


def test_requests_to_a_node_that_is_gone_are_lost_until_the_rules_forget_it() -> None:
    """The Pod on a failed node receives its share until the cluster marks the node as unreachable;
    then the other Pod serves all requests.
    """
    trace = run("at 6s requests to web: 20/s", "at 20s crash node-2", duration_s=90)
    told = {step.time_ms // 1_000: step.detail for step in trace.where("traffic")}
    assert (told[15].lost, told[40].dead, told[85].dead) == (0, 1, 0)
    assert 0 < told[40].lost < told[80].lost == told[85].lost
