"""With `settle=True`, a run lasts as long as its Pods need, and no longer."""

import pytest
from support.applications import SHOP

from k8sedu import kube
from k8sedu.kube.sim.settling import LIMIT_MS

POD = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {%s}}"
NGINX = "containers: [{name: a, image: nginx, %s}]"
PROBE = "%sProbe: {httpGet: {port: 80, path: %s}, initialDelaySeconds: 90}"
INIT = "initContainers: [{name: b, image: busybox, command: [sleep, '%s']}], " + NGINX % ""
CRON_JOB = """{apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: '%s',
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never,
    containers: [{name: a, image: busybox, command: [sh, -c, '%s']}]}}}}}}"""
STATEFUL_SET = """{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: a}, spec: {replicas: 2,
  minReadySeconds: 70, selector: {matchLabels: {a: a}},
  template: {metadata: {labels: {a: a}}, spec: {containers: [{name: a, image: nginx}]}}}}"""
SCRIPT = "containers: [{name: a, image: busybox, command: [sh, -c, 'sleep 45; exit 1']}]"
CASES = {
    "healthy": (SHOP, "works", 10, 20),
    "pending": (POD % (NGINX % "resources: {requests: {cpu: 99}}"), "fails", 60, 60),
    "late readiness": (POD % (NGINX % (PROBE % ("readiness", "/"))), "works", 90, 130),
    "slow init container": (POD % (INIT % 100), "works", 100, 130),
    "ordered start": (STATEFUL_SET, "works", 70, 180),
    "every minute": (CRON_JOB % ("* * * * *", "true"), "works", 61, 100),
    "failing Job": (CRON_JOB % ("*/2 * * * *", "exit 1"), "fails", 121, 240),
    "due after the limit": (CRON_JOB % ("0 3 * * *", "true"), "unfinished", 10, 20),
}
SMALL = {"nodes": 1, "etcd_members": 0, "frames": False, "detailed_nodes": True}


@pytest.mark.parametrize("name", CASES)
def test_a_run_ends_soon_after_its_outcome_is_known(name):
    """Neither a restart loop nor a CronJob's later Jobs keep it going."""
    manifest, outcome, least_s, most_s = CASES[name]
    run = kube.simulate(manifest, settle=True, **SMALL)
    assert least_s <= run.duration_us / 1e6 <= most_s
    assert run.verdict().outcome.endswith(outcome)


@pytest.mark.parametrize("spec", [NGINX % (PROBE % ("liveness", "/no")), SCRIPT])
def test_a_ready_pod_is_watched_until_its_late_failure(spec):
    """A liveness probe or a script stops the container long after its start."""
    run = kube.simulate(POD % spec, settle=True, **SMALL | {"frames": True})
    assert run[-1].frame.pods["default/a"].restarts
    assert run.parameters.duration_ms <= 200_000


def test_the_limit_or_a_duration_ends_the_wait():
    """The init container would need a day."""
    manifest = POD % (INIT % 86_400)
    assert kube.simulate(manifest, settle=True, **SMALL).parameters.duration_ms == LIMIT_MS
    assert kube.simulate(manifest, settle=True, duration="3s", **SMALL).duration_us == 3_000_000


def test_a_settled_run_is_an_ordinary_run():
    """It equals the run of the same duration, and a fork keeps its nodes."""
    run = kube.simulate(SHOP, settle=True, **SMALL)
    fixed = kube.simulate(SHOP, duration_ms=run.parameters.duration_ms, **SMALL)
    assert run.digest() == fixed.digest()
    assert run.fork("at 9s scale deployment/shop --replicas=1").parameters.detailed_nodes


def test_detailed_nodes_add_no_system_objects():
    """The setting is recorded only if it is on, so older runs keep their digests."""
    run = kube.simulate("at 0s get service kubernetes", duration="1s", **SMALL)
    assert "not found" in run.where("answer")[0].detail.problem
    assert "detailed_nodes" not in kube.simulate(duration="1s").parameters
