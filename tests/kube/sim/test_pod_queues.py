"""A queue follows its container: probes, restarts, drains, hangs, speed, metrics and `curl`."""

import re
from statistics import mean

import pytest
from support.queue_shops import (
    SECOND_US,
    count_answers,
    count_losses,
    list_stops,
    run_shop,
    select_customers,
    write_shop,
)

from k8sedu import kube, service
from k8sedu.kube.customers.records import list_reports
from k8sedu.kube.sim import LiveCluster, Settings

RESET = "reset", "stopped"
BACKLOG = "at 5s customers to web: 30/s for 3s, then 0/s, each takes 100ms, timeout 60s"
"""One Pod needs about nine seconds for these customers, so it is busy until about 14 s."""
RUSH = "at 25s customers to web: 18/s for 20s, then 45/s for 10s, then 18/s, each takes 100ms"
SLEEP = "lifecycle: {preStop: {sleep: {seconds: 5}}}"
LIMITED = "resources: {requests: {cpu: 250m}, limits: {cpu: 250m}}"


def start_shop(script, seconds, *, detailed_nodes=False, **fields):
    """Return a cluster that has run up to a time."""
    settings = Settings(requests_per_s=0, detailed_nodes=detailed_nodes)
    live = LiveCluster(settings, seed=0, files={"web.yaml": write_shop(**fields)}, frames=False)
    live.go_on(["at 0s apply web.yaml", *script], until_us=seconds * SECOND_US)
    return live


def measure_rate(run, since_s, until_s):
    """Return how many requests the Pods finish per second."""
    counts = {
        report.step.time_us: sum(queue.finished for queue in report.queues)
        for report in list_reports(run)
    }
    return (counts[until_s * SECOND_US] - counts[since_s * SECOND_US]) / (until_s - since_s)


# -- probes ----------------------------------------------------------------------------------------


def run_rush(timeout_s, seed):
    """Return the rush of the twin: three Pods, whose restart takes ten seconds."""
    probes = (
        f"livenessProbe: {{httpGet: {{port: 80}}, periodSeconds: 2, timeoutSeconds: {timeout_s}}},"
        " startupProbe: {httpGet: {port: 80}, periodSeconds: 1, failureThreshold: 30}"
    )
    script = ["at 0s image web:1 serves after 10s", RUSH]
    return run_shop(script, 120, container=probes, settings={"seed": seed})


@pytest.mark.parametrize("seed", range(3))
def test_a_liveness_probe_turns_a_rush_into_an_outage(seed):
    """The same customers are all answered if the probe is patient."""
    run = run_rush(1, seed)
    stops = list_stops(run)
    assert len({stop.pod for stop in stops}) == 3
    assert {stop.finding.stop.probe.reason for stop in stops} == {"queued"}
    assert count_losses(run)["refused", "no endpoints"] > 0
    assert count_losses(run).total() > 0.08 * len(select_customers(run))
    patient_run = run_rush(10, seed)
    assert not list_stops(patient_run)
    assert not count_losses(patient_run)


@pytest.mark.parametrize(
    ("handler", "waits"),
    [
        ("httpGet: {port: 80}", True),
        ("grpc: {port: 80}", True),
        ("tcpSocket: {port: 80}", False),
        ("exec: {command: ['true']}", False),
    ],
)
def test_only_probes_that_the_server_answers_wait(handler, waits):
    """The load begins long after the kubelet has begun to skip the probes."""
    probe = f"livenessProbe: {{{handler}, periodSeconds: 1}}"
    run = run_shop(BACKLOG.replace("5s", "50s", 1), 65, pods=1, container=probe)
    assert bool(list_stops(run)) == waits
    assert set(count_losses(run)) == ({RESET} if waits else set())


def test_probes_wait_after_a_restart_of_the_kubelet():
    """The new worker has new probers, and the old queue."""
    probe = "livenessProbe: {httpGet: {port: 80}, periodSeconds: 1}"
    script = [BACKLOG, "at 5.5s start kubelet/node-1"]
    run = run_shop(script, 15, pods=1, container=probe, settings={"nodes": 1})
    assert [stop.finding.stop.reason for stop in list_stops(run)] == ["liveness"]


def test_a_sidecar_neither_waits_nor_serves():
    """It comes first in the manifest, but the other container declares the port."""
    sidecar = (
        "{name: logs, image: 'logs:1', resources: {limits: {cpu: 10m}},"
        " livenessProbe: {httpGet: {port: 9000}, periodSeconds: 1}}"
    )
    script = ["at 0s image web:1 exits 1 at 20s", BACKLOG, "at 20s customers to web: 100/s"]
    run = run_shop(script, 25, pods=1, first=sidecar, container="ports: [{containerPort: 80}]")
    assert not count_losses(run, 0, 20)
    assert count_losses(run)["refused", "port closed"] > 0
    assert [stop.finding.image for stop in list_stops(run)] == ["web:1"]


# -- ends ------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("line", "fields"),
    [
        ("at 0s image web:1 exits 1 at 8s once", {}),
        ("at 0s image web:1 leaks 10Mi/s", {"container": "resources: {limits: {memory: 80Mi}}"}),
        ("at 0s image web:1 leaks 1Gi/s", {}),
        ("at 9s exec deploy/web -- kill 1", {}),
        ("at 9s set image pod -l app=web web=web:2", {}),
        ("at 0s image web:1 exits 1 at 8s; at 6s stop kubelet/node-1", {}),
        ("at 9s delete pod -l app=web --force --grace-period=0", {}),
    ],
)
def test_a_container_that_ends_abruptly_resets_its_queue(line, fields):
    """The customers learn of it at that moment, even if no kubelet does."""
    run = run_shop(f"{line}; {BACKLOG}", 20, pods=1, settings={"nodes": 1}, **fields)
    stop = list_stops(run)[0]
    assert count_losses(run) == {RESET: stop.dropped}
    assert max(row.end_us for row in select_customers(run)) == stop.time_us
    assert stop.finding.time_ms == stop.time_us // 1_000


@pytest.mark.parametrize(
    "line", ["scale deployment web --replicas=0", "drain node-1", "delete deployment web"]
)
def test_a_graceful_stop_drains_the_queue(line):
    """The container exits with its last answer, seconds after it would have."""
    run = run_shop([BACKLOG, f"at 8s {line}"], 20, pods=1, settings={"nodes": 1})
    [stop] = list_stops(run)
    assert not count_losses(run)
    assert (stop.dropped, stop.finding.code) == (0, 0)
    assert stop.time_us == max(row.end_us for row in select_customers(run)) > 11 * SECOND_US


def test_a_drain_ends_with_the_grace_period():
    """The kubelet's finding counts what was left."""
    script = [BACKLOG, "at 8s delete deployment web"]
    run = run_shop(script, 20, pods=1, pod="terminationGracePeriodSeconds: 3")
    [stop] = list_stops(run)
    assert stop.time_us == pytest.approx(11 * SECOND_US, abs=100_000)
    assert (stop.finding.reason, stop.finding.unfinished) == ("sigkill", stop.dropped)
    assert count_losses(run) == {RESET: stop.dropped}


def test_a_draining_container_refuses_new_requests():
    """Stale rules still send them. Until the program would exit, it accepts them."""
    script = [
        "at 5s customers to web: 30/s, each takes 100ms, timeout 60s",
        "at 6s stop kube-proxy/node-1",
        "at 8s delete deployment web",
    ]
    run = run_shop(script, 25, pods=1)
    assert not count_losses(run, 0, 9)
    assert count_losses(run, 9.1, 12) == {
        ("refused", "port closed"): len(select_customers(run, 9.1, 12))
    }


def test_a_draining_container_refuses_other_clients_too():
    """The client inside the cluster follows stale rules."""
    script = [BACKLOG, "at 6s stop kube-proxy/node-1", "at 8s delete deployment web"]
    run = run_shop(script, 20, pods=1, settings={"nodes": 1, "requests_per_s": 10})
    assert 9 * SECOND_US < run.where("lost")[0].time_us < 9.3 * SECOND_US


def test_an_idle_container_exits_as_if_it_had_no_customers():
    """The Pod disappears at the same time."""
    runs = [
        run_shop([f"at 5s customers to web: {load}", "at 8s delete deployment web"], 15)
        for load in ("0/s", "10/s for 1s, then 0/s")
    ]
    # `because` is the index of a step, which the customers' reports shift.
    writes = [
        [(step.time_us, {**step.detail, "because": None}) for step in run.where("delete")]
        for run in runs
    ]
    assert len(list_stops(runs[1])) == 3
    assert writes[0] == writes[1]


def test_a_service_drains_a_deleted_pod_and_resets_a_killed_one():
    """Its simulator has the same kubelets."""
    script = "at 0s grace 0s; at 0s customers to web: 150/s for 1s, then 0/s; at 1s {} web-1"
    options = {"pods": 1, "duration": "5s", "frames": False}
    assert not count_losses(service.simulate(script.format("delete"), **options))
    assert set(count_losses(service.simulate(script.format("kill"), **options))) == {RESET}


@pytest.mark.parametrize(("container", "is_lossless"), [(SLEEP, True), ("", False)])
def test_a_pre_stop_sleep_saves_the_customers_of_a_rollout(container, is_lossless):
    """Without it, a Pod closes its port before the rules have forgotten it."""
    script = [
        "at 0s image web:1 stops after 100ms",
        "at 5s customers to web: 100/s",
        "at 8s set image deployment/web web=web:2",
    ]
    run = run_shop(script, 40, container=container)
    assert len(list_stops(run)) == 3
    assert (not count_losses(run)) == is_lossless


# -- hangs and nodes -------------------------------------------------------------------------------


def test_a_hung_program_serves_its_queue_when_it_recovers():
    """It hangs from about 9.5 s to 13.5 s. Impatient customers time out instead."""
    hang = "at 0s image web:1 hangs from 8s to 12s"
    run = run_shop([hang, "at 5s customers to web: 20/s"], 20, pods=1)
    assert not count_losses(run)
    assert measure_rate(run, 10, 13) == 0
    assert all(row.end_us > 13 * SECOND_US for row in select_customers(run, 10, 13))
    run = run_shop([hang, "at 5s customers to web: 20/s, timeout 1s"], 20, pods=1)
    assert set(count_losses(run, 10, 12)) == {("timed out", "no response")}


@pytest.mark.parametrize("behavior", ["hangs at 8s", "answers 0 requests/s"])
def test_a_restart_ends_a_hang(behavior):
    """A queue that does not move is a hang to the probe, too."""
    probe = "livenessProbe: {httpGet: {port: 80}, periodSeconds: 1}"
    script = [f"at 0s image web:1 {behavior}", "at 5s customers to web: 20/s"]
    run = run_shop(script, 16, pods=1, container=probe)
    assert list_stops(run)[0].finding.stop.probe.reason == "hung"
    assert count_losses(run)[RESET] > 0


@pytest.mark.parametrize(
    ("fault", "losses"),
    [
        ("crash node-1", {("timed out", "node down")}),
        ("cut off node-1", {("timed out", "node cut off")}),
        ("stop kubelet/node-1", set()),
    ],
)
def test_a_lost_node_is_silent_and_a_lost_kubelet_is_harmless(fault, losses):
    """No reset reaches the customers who were in the queue."""
    script = [BACKLOG.replace("60s", "15s"), f"at 9s {fault}"]
    run = run_shop(script, 25, pods=1, settings={"nodes": 1})
    assert set(count_losses(run)) == losses


# -- speed -----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("limit", "cap", "rate"), [("500m", 1_000, 50), ("500m", 20, 20), ("4", 1_000, 100)]
)
def test_the_slower_of_limit_and_cap_wins(limit, cap, rate):
    """One thread cannot use a second CPU."""
    script = [f"at 0s image web:1 answers {cap} requests/s", "at 5s customers to web: 150/s"]
    run = run_shop(script, 30, pods=1, container=f"resources: {{limits: {{cpu: {limit}}}}}")
    assert measure_rate(run, 6, 29) == pytest.approx(rate, rel=0.12)


def test_a_new_speed_applies_to_the_requests_that_are_waiting():
    """No customer arrives after the first change."""
    patch = '{"spec":{"containers":[{"name":"web","resources":{"limits":{"cpu":"500m"}}}]}}'
    customers = "at 5s customers to web: 1000/s for 2s, then 0/s"
    [pod] = count_answers(run_shop(customers, 6, pods=1, container=LIMITED))
    script = [
        customers,
        f"at 15s patch pod {pod} --subresource resize -p '{patch}'",
        "at 25s image web:1 answers 10 requests/s",
    ]
    run = run_shop(script, 45, pods=1, container=LIMITED)
    rates = [measure_rate(run, *period) for period in ((6, 15), (16, 25), (25, 44))]
    assert rates == pytest.approx([25, 50, 10], rel=0.2)


def test_a_slow_answer_adds_latency_without_using_capacity():
    """`answers in 2s` delays a customer as it delays a probe."""
    run = run_shop(["at 0s image web:1 answers in 2s", "at 5s customers to web: 50/s"], 30, pods=1)
    latency_us = mean(row.end_us - row.arrival_us for row in select_customers(run))
    assert latency_us == pytest.approx(2_020_000, abs=8_000)


# -- metrics and curl ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("script", "milli"),
    [
        (["at 5s customers to web: 10/s"], 100),
        (["at 5s customers to web: 60/s, timeout 100ms"], 250),
        (["at 5s customers to web: 60/s", "at 5s image web:1 answers 10 requests/s"], 100),
        (["at 0s image web:1 uses 200m cpu", "at 5s customers to web: 60/s"], 250),
        (["at 5s customers to web: 1/s, each takes 1000s"], 250),
    ],
)
def test_top_shows_the_work_of_the_queue(script, milli):
    """Wasted and unfinished work counts, and the limit holds."""
    live = start_shop(script, 65, pods=1, container=LIMITED)
    [used] = re.findall(r" (\d+)m ", str(live.ask("top pods")))
    assert int(used) == pytest.approx(milli, rel=0.02 if milli == 250 else 0.3)


def test_an_autoscaler_scales_on_customers():
    """Each Pod requests 250m, and the customers need 400m."""
    script = [
        "at 0s autoscale deployment web --min=1 --max=10 --cpu-percent=60",
        "at 5s customers to web: 40/s, timeout 2s",
    ]
    run = run_shop(script, 180, pods=1, container=LIMITED)
    assert count_losses(run, 10, 30).total() > 500
    assert 3 <= len(count_answers(run, 160, 180)) <= 5
    assert not count_losses(run, 160, 180)


@pytest.mark.parametrize("detailed_nodes", [False, True])
def test_curl_waits_behind_customers(detailed_nodes):
    """With `-m`, it gives up. Its request stays in the queue."""
    script = ["at 0s run client --image=curlimages/curl -- sleep 3600", BACKLOG]
    live = start_shop(script, 8, pods=1, image="nginx:1.29", detailed_nodes=detailed_nodes)
    [queue] = list_reports(live.trace())[-1].queues
    assert "(28) Operation timed out after 1000" in str(live.type("exec client -- curl -m 1 web"))
    assert list_reports(live.trace())[-1].queues[0].wait_us == queue.wait_us + 1_000
    assert "(28)" not in str(live.type("exec client -- curl -m 20 web"))


def test_curl_alone_delays_no_probe():
    """Runs without customers keep their steps, whatever the image's rate."""
    loop = "sh -c 'while true; do wget -q -O- http://web; done'"
    probe = "livenessProbe: {httpGet: {port: 80}, periodSeconds: 1}"
    manifests = write_shop(
        pods=1, image="hpa-example", container=f"{probe}, resources: {{limits: {{cpu: 20m}}}}"
    )
    run = kube.simulate(manifests, f"at 3s run load --image=busybox -- {loop}", duration="20s")
    assert [pod.restarts for pod in run[-1].frame.pods.values()] == [0, 0]
