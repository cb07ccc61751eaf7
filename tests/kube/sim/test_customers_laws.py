"""What holds for a cluster's customers under any script, and however the run is reached."""

import math
from collections import Counter, defaultdict
from unittest.mock import patch

from hypothesis import given, settings
from hypothesis import strategies as st
from support.queue_shops import SECOND_US, WEB, list_stops, run_shop, write_shop

from k8sedu.kube.customers.records import list_customers, list_reports
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.lab.plan import Plan, Runs
from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.kube.sim.observing.repetition import repeat
from k8sedu.sim.faults import Fault
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen

END_S = 22
WORK_US = 50_000
SHOP = {
    "pods": 2,
    "container": (
        "resources: {limits: {cpu: 500m, memory: 100Mi}},"
        " livenessProbe: {httpGet: {port: 80}, periodSeconds: 2, timeoutSeconds: 2}"
    ),
    "pod": "terminationGracePeriodSeconds: 4",
}
EVENTS = [
    *(f"{verb} node-{n} until 16s" for verb in ("crash", "cut off") for n in (1, 2)),
    *(f"stop {name}/node-1 until 16s" for name in ("kubelet", "kube-proxy")),
    "start kubelet/node-2",
    "stop kube-apiserver until 16s",
    "fill disk of node-2",
    "drain node-1",
    "delete pod -l app=web",
    "delete pod -l app=web --force --grace-period=0",
    "delete service web",
    "rollout restart deployment web",
    "scale deployment web --replicas=1",
    "exec deploy/web -- kill 1",
    "exec deploy/web -- curl web",
    *(
        f"image web:1 {behavior}"
        for behavior in (
            "crashes after 3s", "leaks 20Mi/s", "hangs from 6s to 9s", "is unready from 5s to 9s",
            "answers in 500ms", "answers 5 requests/s", "answers 0 requests/s", "ignores SIGTERM",
        )
    ),
]  # fmt: skip
HABITS = ["timeout 20s", "timeout 1s, 2 retries", "timeout 2s, over 3 connections"]


@st.composite
def scripts(draw):
    """Draw customers who slightly overload two Pods, and a few events."""
    customers = f"at 3s customers to web: 22/s, each takes 50ms, {draw(st.sampled_from(HABITS))}"
    times = st.sampled_from((0.5, 6, 6.5, 7, 8, 11))
    events = draw(st.lists(st.tuples(times, st.sampled_from(EVENTS)), min_size=1, max_size=4))
    return [customers, *(f"at {time_s}s {text}" for time_s, text in events)]


def run_script(script, **options):
    """Run a script on two nodes."""
    return run_shop(script, END_S, settings={"nodes": 2, **options}, **SHOP)


def record_lives(script):
    """Return a run, and Pod → the start and the end of its containers, from their runtimes."""
    records = {}
    set_record = ContainerRuntime._set_record

    def note_record(runtime, container_id, **changes):
        records[runtime, container_id] = set_record(runtime, container_id, **changes)
        return records[runtime, container_id]

    live = LiveCluster(Settings(nodes=2), seed=0, files={"web.yaml": write_shop(**SHOP)})
    names = {}
    with patch.object(ContainerRuntime, "_set_record", note_record):
        lines = [Fault.parse(line, "kube") for line in ("at 0s apply web.yaml", *script)]
        for second in range(END_S):
            due_lines = [line for line in lines if line.at_us // SECOND_US == second]
            live.go_on(due_lines, until_us=(second + 1) * SECOND_US)
            for kubelet in live.cluster.kubelets.on.values():
                names |= {uid: pod.name for uid, pod in kubelet.pods.items()}
    lives = defaultdict(list)
    for (runtime, _), record in records.items():
        end_ms = record.finished_ms if record.state == "exited" else math.inf
        lives[names.get(runtime.uid)].append((record.started_ms, end_ms))
    return live.trace(), lives


@settings(max_examples=25)
@given(scripts())
def test_customers_are_answered_by_running_containers(script):
    """Each customer has one row. A container answers only in its life, and at most as much work as
    its limit allows in that time. A reset comes from a container that has ended.
    """
    run, lives = record_lives(script)
    rows = list_customers(run, WEB)
    assert [row.number for row in rows] == list(range(sum(r.arrived for r in list_reports(run))))
    work = stream(run.seed, "customers", WEB, "work")
    stops = {(stop.pod, stop.time_us) for stop in list_stops(run)}
    work_by_life = Counter()
    for row in rows:
        work_us = round(work.expovariate(1) * WORK_US)
        if row.outcome == "reset":
            assert (row.pod, row.end_us) in stops
        if row.outcome == "answered":
            assert row.end_us - row.arrival_us >= 2 * work_us
            [start_ms] = [
                start_ms
                for start_ms, end_ms in lives[row.pod]
                if start_ms <= row.end_us // 1_000 <= end_ms
            ]
            assert row.attempts > 1 or row.arrival_us // 1_000 >= start_ms
            work_by_life[row.pod, start_ms] += work_us
    for pod, periods in lives.items():
        for start_ms, end_ms in periods:
            assert work_by_life[pod, start_ms] <= 500 * (min(end_ms, END_S * 1_000) - start_ms)


@settings(max_examples=10)
@given(scripts())
def test_a_fork_and_a_repetition_have_the_same_steps(script):
    """`follow` repeats a run with observers and without frames."""
    run = run_script(script, frames=True)
    assert repeat(run).digest() == run.digest()
    line = "at 12s delete pod -l app=web"
    assert run.fork(line).digest() == run_script([*script, line]).digest()


@settings(max_examples=10)
@given(scripts())
def test_a_lab_rewinds_its_queues(script):
    """A lab that has gone on, and returns to a checkpoint, equals one that has not."""
    lines = [Fault.parse(line, "kube") for line in ("at 0s apply web.yaml", *script)]
    lines.sort(key=lambda line: line.at_us)
    files = Frozen({"web.yaml": write_shop(**SHOP)})
    plans = [
        Plan((*lines, Fault.parse(f"at 12s {text}", "kube")), files, END_S * SECOND_US)
        for text in ("scale deployment web --replicas=0", "image web:1 answers 8 requests/s")
    ]
    runs = Runs(Settings(nodes=2), seed=0)
    first_cluster = runs.at(plans[0], plans[0].end_us)
    assert runs.at(plans[1], plans[1].end_us) is first_cluster
    assert runs.run(plans[1]).digest() == Runs(Settings(nodes=2), seed=0).run(plans[1]).digest()
