"""Tests for the Job controller: each part of the work is done once, each Pod is counted once, and
failures are retried up to a limit.
"""

import json
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
import yaml
from recorded.job import JobCluster, canonical, first_difference

from k8sedu.kube.api.errors import ServerTimeoutError
from k8sedu.kube.api.objects import Job, Pod
from k8sedu.kube.controllers.jobs.ttl_after_finished import TtlAfterFinishedController


def conditions(job: Job) -> list[tuple[str, str, str]]:
    """Return the conditions of a Job."""
    return [(each.type, each.status, each.reason) for each in job.status.conditions]


def row(job: Job) -> str:
    """Return a line of `kubectl get jobs`, without ages."""
    said = next(
        (each.type for each in job.status.conditions if each.type in {"Complete", "Failed"}),
        "Running",
    )
    return f"{job.name}  {said}  {job.status.succeeded}/{job.spec.completions}"


@pytest.mark.conformance("k8s/kubectl/transcripts/job*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """Events, counts and Pod names equal those that kubectl showed for a real cluster."""
    cluster, compared = JobCluster(), 0
    for step in map(json.loads, conformance_path.read_text(encoding="utf-8").splitlines()):
        lines = step.get("stdout", "").splitlines()
        if "apply -f" in step["run"] and not step["exit"]:
            cluster.server.create(
                yaml.safe_load(next(iter(step["files"].values()))), now_ms=cluster.now_ms
            )
            cluster.run(8)
        elif "describe job" in step["run"]:
            job = cluster.get(step["run"].split()[-1])
            seen = [
                line.replace("<age>  ", "").strip()
                for line in lines[lines.index("Events:") + 3 :]
                if line
            ]
            assert cluster.events(job.name) == seen
            assert (
                f"{job.status.active} Running / {job.status.succeeded} Succeeded /"
                f" {job.status.failed} Failed" in step["stdout"]
            )
            assert len(job.labels) == 4
            compared += 1
        elif "get job" in step["run"] and lines:
            rows = ["  ".join(line.split("  ")[:3]) for line in lines[1:]]
            assert [
                row(job) for job in cluster.server.list(Job).items if job.name in step["stdout"]
            ] == rows
            compared += 1
        elif "job-name=many -L" in step["run"]:
            pods = [
                pod for pod in cluster.server.list(Pod).items if pod.labels["job-name"] == "many"
            ]
            assert sorted(canonical(pod.name) for pod in pods) == [
                line.split()[0] for line in lines[1:]
            ]
            compared += 1
    assert compared >= 6


@pytest.mark.conformance("k8s/recorded/job/*.jsonl")
def test_it_does_what_the_real_one_did_step_by_step(conformance_path: Path) -> None:
    """After every step of every recorded case, Pods, events and status equal those of
    kube-controller-manager 1.34.3.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        assert first_difference(json.loads(line)) == ""


def test_a_job_that_succeeds() -> None:
    """A Job first reports that its success criteria are met, and is complete after counting all
    Pods, which remain without a finalizer.
    """
    cluster = JobCluster()
    cluster.job(completions=3, parallelism=2)
    cluster.run(0.1)
    status = cluster.get().status.document()
    assert status == {
        "active": 2,
        "ready": 0,
        "terminating": 0,
        "startTime": "2026-01-01T00:00:00Z",
        "uncountedTerminatedPods": {},
    }
    cluster.run(8)
    job = cluster.get()
    assert conditions(job) == [
        ("SuccessCriteriaMet", "True", "CompletionsReached"),
        ("Complete", "True", "CompletionsReached"),
    ]
    assert job.status.succeeded == 3
    assert "active" not in job.status.document()
    assert job.status.completion_time == job.status.conditions[-1].last_transition_time
    assert [pod.metadata.finalizers for pod in cluster.server.list(Pod).items] == [()] * 3
    assert cluster.controller.loop.queue.next_ms is None


def test_failures_are_borne_later_and_later() -> None:
    """A failed Pod is replaced after 10, 20, 40 s; one failure above the limit fails the Job."""
    cluster = JobCluster()
    cluster.codes["pi"] = 1
    cluster.job(backoffLimit=3)
    cluster.run(100)
    assert conditions(cluster.get()) == [
        ("FailureTarget", "True", "BackoffLimitExceeded"),
        ("Failed", "True", "BackoffLimitExceeded"),
    ]
    assert (cluster.get().status.failed, cluster.get().status.completion_time) == (4, None)
    begins = sorted(cluster.begun.values())
    pauses = [(after - before) // 1000 for before, after in pairwise(begins)]
    assert all(
        wait <= pause <= wait + 3 for wait, pause in zip((10, 20, 40), pauses, strict=True)
    ), pauses


def test_a_failure_is_counted_late_while_others_work() -> None:
    """A failure is counted only when the next Pod may start: before that, the status would have
    more ready than active Pods, which the API server rejects.
    """
    cluster = JobCluster()
    cluster.codes["pi"] = -1
    cluster.job(completions=3, parallelism=2)
    cluster.run(3)
    cluster.codes = {cluster.server.list(Pod).items[0].name: 1, "pi": -1}
    cluster.run(5)
    assert (
        cluster.get().status.active,
        cluster.get().status.ready,
        cluster.get().status.failed,
    ) == (2, 2, 0)
    cluster.run(10)
    assert (
        cluster.get().status.active,
        cluster.get().status.ready,
        cluster.get().status.failed,
    ) == (2, 2, 1)


def test_each_index_is_done_once() -> None:
    """Only the failed index is retried; completed indexes are remembered after their Pods are
    deleted.
    """
    cluster = JobCluster()
    cluster.codes["pi-2-"] = 1
    cluster.job(completions=5, parallelism=5, completionMode="Indexed")
    cluster.run(4)
    assert (cluster.get().status.completed_indexes, cluster.get().status.failed) == ("0,1,3,4", 1)
    cluster.server.delete_collection(Pod, now_ms=cluster.now_ms)
    cluster.codes.clear()
    cluster.run(20)
    assert cluster.get().status.completed_indexes == "0-4"
    (last,) = cluster.server.list(Pod).items
    assert (
        last.spec.hostname,
        last.metadata.annotations["batch.kubernetes.io/job-completion-index"],
    ) == ("pi-2", "2")
    assert last.spec.containers[0].env[0].name == "JOB_COMPLETION_INDEX"


def test_a_job_that_takes_too_long() -> None:
    """After the deadline, the Job's Pods are deleted and count as failed; the Job fails when they
    are gone.
    """
    cluster = JobCluster()
    cluster.codes["pi"] = -1
    cluster.job(activeDeadlineSeconds=5, parallelism=2, completions=2)
    cluster.run(4.9)
    assert conditions(cluster.get()) == []
    cluster.run(4)
    assert conditions(cluster.get()) == [
        ("FailureTarget", "True", "DeadlineExceeded"),
        ("Failed", "True", "DeadlineExceeded"),
    ]
    assert (cluster.get().status.failed, cluster.server.list(Pod).items) == (2, ())
    assert (
        cluster.events()[-1]
        == "Warning  DeadlineExceeded  job-controller  Job was active longer than specified"
        " deadline"
    )


def test_a_suspended_job_has_no_pods() -> None:
    """Suspending deletes the Pods without counting them as failed; resuming restarts the Job's
    time.
    """
    cluster = JobCluster()
    cluster.codes["pi"] = -1
    cluster.job()
    cluster.run(5)
    cluster.server.patch(Job, "pi", {"spec": {"suspend": True}})
    cluster.run(20)
    assert (conditions(cluster.get()), cluster.get().status.failed) == (
        [("Suspended", "True", "JobSuspended")],
        0,
    )
    assert cluster.server.list(Pod).items == ()
    cluster.codes.clear()
    cluster.server.patch(Job, "pi", {"spec": {"suspend": False}})
    cluster.run(0.1)
    assert (conditions(cluster.get()), cluster.get().status.start_time) == (
        [("Suspended", "False", "JobResumed")],
        "2026-01-01T00:00:25Z",
    )
    cluster.run(6)
    assert conditions(cluster.get())[-1][:2] == ("Complete", "True")


def test_a_job_that_is_resumed_too_late() -> None:
    """As in Kubernetes 1.35, the deadline is checked before the start time is reset."""
    cluster = JobCluster()
    cluster.codes["pi"] = -1
    cluster.job(activeDeadlineSeconds=10)
    cluster.run(5)
    for suspend in (True, False):
        cluster.server.patch(Job, "pi", {"spec": {"suspend": suspend}})
        cluster.run(8)
    assert conditions(cluster.get())[-1] == ("Failed", "True", "DeadlineExceeded")


@pytest.mark.parametrize(
    ("action", "end", "failed"),
    [("FailJob", "PodFailurePolicy", 1), ("Ignore", "", 0), ("Count", "", 1)],
)
def test_a_policy_about_failures(action: str, end: str, failed: int) -> None:
    """Depending on the policy, an exit code fails the whole Job at once or is not counted."""
    cluster = JobCluster()
    cluster.codes["pi"] = 42
    rules = [{"action": action, "onExitCodes": {"operator": "In", "values": [42]}}]
    cluster.job(podFailurePolicy={"rules": rules})
    cluster.run(6)
    job = cluster.get()
    assert (job.status.failed, [reason for _, _, reason in conditions(job)]) == (
        failed,
        [end, end] if end else [],
    )
    if end:
        assert (
            canonical(job.status.conditions[0].message)
            == "Container main for pod default/pi-<rand> failed with exit code 42 matching FailJob"
            " rule at index 0"
        )


@pytest.mark.parametrize(("policy", "pods"), [("TerminatingOrFailed", 2), ("Failed", 1)])
def test_when_a_deleted_pod_is_replaced(policy: str, pods: int) -> None:
    """A deleted Pod is replaced at once, or only after it has ended, so that two Pods never do the
    same work.
    """
    cluster = JobCluster()
    cluster.codes["pi"] = -1
    cluster.job(podReplacementPolicy=policy)
    cluster.run(3)
    (first,) = cluster.server.list(Pod).items
    cluster.server.delete(Pod, first.name, now_ms=cluster.now_ms)
    for seconds in range(15):
        cluster.controller.run(now_ms=cluster.now_ms + 1000 * seconds)
    assert len(cluster.server.list(Pod).items) == pods


@pytest.mark.parametrize("mode", ["NonIndexed", "Indexed"])
def test_every_end_is_counted_once(mode: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """After a crash of the controller following any of its writes, the next controller reaches the
    same counts.
    """
    for broken in range(12):
        cluster, writes = JobCluster(), iter(range(1000))
        update = cluster.server.update_status

        def write(
            found: Any,
            at: int = broken,
            update: Any = update,
            writes: Any = writes,
            cluster: JobCluster = cluster,
        ) -> Any:
            if next(writes) == at:
                cluster.restart()
                raise ServerTimeoutError("the connection is lost")
            return update(found)

        monkeypatch.setattr(cluster.server, "update_status", write)
        cluster.job(completions=3, parallelism=2, completionMode=mode)
        cluster.run(15)
        assert (cluster.get().status.succeeded, conditions(cluster.get())[-1][0]) == (3, "Complete")
        assert len(cluster.begun) == 3


def test_a_deleted_job_leaves_nothing() -> None:
    """A deleted Job's Pods wait to be counted; without a controller, they are deleted all the
    same.
    """
    cluster = JobCluster()
    cluster.codes["pi"] = -1
    cluster.job(parallelism=3, completions=3)
    cluster.run(3)
    cluster.server.delete(Job, "pi", propagation="Background", now_ms=cluster.now_ms)
    cluster.garbage.run(now_ms=cluster.now_ms)
    cluster.run(3)
    assert cluster.server.list(Pod).items == ()


def test_a_finished_job_may_go_by_itself() -> None:
    """A finished Job is deleted when its TTL has passed, and not before."""
    cluster = JobCluster()
    cluster.job(ttlSecondsAfterFinished=30)
    cluster.job("kept")
    cluster.run(5)
    cleaner = TtlAfterFinishedController(cluster.server)
    assert cleaner.run(now_ms=cluster.now_ms) == []
    due_ms = cleaner.loop.queue.next_ms
    assert due_ms is not None
    assert 30_000 < due_ms < 35_000
    assert cleaner.run(now_ms=due_ms) == ["delete pi"]
    cluster.garbage.run(now_ms=due_ms)
    assert [job.name for job in cluster.server.list(Job).items] == ["kept"]


def test_each_part_has_its_own_failures() -> None:
    """An index that fails too often is not retried and does not reduce the retries of the others;
    the Job fails when all others are done.
    """
    cluster = JobCluster()
    cluster.codes["pi-1-"] = 1
    cluster.job(completions=3, parallelism=3, completionMode="Indexed", backoffLimitPerIndex=1)
    cluster.run(5)
    assert cluster.get().status.document()["failedIndexes"] == ""
    cluster.run(15)
    status = cluster.get().status
    assert (status.completed_indexes, status.failed_indexes, status.failed) == ("0,2", "1", 2)
    assert conditions(cluster.get())[-1] == ("Failed", "True", "FailedIndexes")


def test_some_parts_may_be_enough() -> None:
    """With a success policy, the Job completes when the required indexes are done, and the other
    Pods are stopped.
    """
    cluster = JobCluster()
    cluster.codes = {"pi-0-": 0, "pi": -1}
    policy = {"rules": [{"succeededIndexes": "0"}]}
    cluster.job(completions=3, parallelism=3, completionMode="Indexed", successPolicy=policy)
    cluster.run(8)
    assert conditions(cluster.get()) == [
        ("SuccessCriteriaMet", "True", "SuccessPolicy"),
        ("Complete", "True", "SuccessPolicy"),
    ]
    assert cluster.get().status.succeeded == 1
