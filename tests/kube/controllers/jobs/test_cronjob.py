"""Tests for the CronJob controller: it creates one Job for each scheduled time, and never two."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from recorded.cronjob import first_difference
from recorded.job import JobCluster

from k8sedu.kube.api.errors import ServerTimeoutError
from k8sedu.kube.api.objects import CronJob, Job
from k8sedu.kube.controllers.jobs.cronjob import CronJobController
from k8sedu.kube.controllers.runtime.events import EventRecorder


def begin(cluster: JobCluster) -> None:
    """Start the controller, or restart it."""
    cluster.others = [
        CronJobController(
            cluster.server, events=EventRecorder(cluster.server, "cronjob-controller")
        )
    ]


def made(**spec: Any) -> JobCluster:
    """Return a cluster with a CronJob that runs every minute."""
    cluster = JobCluster()
    begin(cluster)
    template = {
        "spec": {
            "template": {
                "spec": {
                    "containers": [{"name": "main", "image": "busybox"}],
                    "restartPolicy": "Never",
                }
            }
        }
    }
    document = {"schedule": "* * * * *", "jobTemplate": template} | spec
    cluster.server.create(
        {
            "apiVersion": "batch/v1",
            "kind": "CronJob",
            "metadata": {"name": "hello"},
            "spec": document,
        },
        now_ms=0,
    )
    return cluster


def jobs(cluster: JobCluster) -> list[int]:
    """Return the scheduled minutes of the existing Jobs."""
    return [int(job.name.split("-")[1]) - 29_453_760 for job in cluster.server.list(Job).items]


@pytest.mark.conformance("k8s/recorded/cronjob/*.jsonl")
def test_it_does_what_the_real_one_did_minute_by_minute(conformance_path: Path) -> None:
    """After every minute of every recorded case, Jobs, events and status equal those of
    kube-controller-manager 1.34.3.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        assert first_difference(json.loads(line)) == ""


@pytest.mark.conformance("k8s/kubectl/transcripts/cronjob-minute.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """A minute after its creation, a CronJob has the events and status of a real one."""
    cluster = JobCluster()
    begin(cluster)
    steps = [json.loads(line) for line in conformance_path.read_text(encoding="utf-8").splitlines()]
    cluster.server.create(yaml.safe_load(steps[0]["files"]["cronjob.yaml"]), now_ms=0)
    cluster.run(66)
    (listed,) = (step["stdout"].splitlines()[1:] for step in steps if "get events" in step["run"])
    (job,) = cluster.server.list(Job).items
    told = [line.replace("job-controller", "") for line in cluster.events("hello")]
    assert [line.replace(job.name, "hello-<minute>").split("  ")[1::2] for line in told] == [
        line.split("  ")[2::2] for line in listed
    ]
    status = cluster.server.get(CronJob, "hello").status.document()
    assert status == {
        "lastScheduleTime": "2026-01-01T00:01:00Z",
        "lastSuccessfulTime": job.status.completion_time,
    }


def test_only_the_last_ones_are_kept() -> None:
    """Three successful Jobs and one failed Job are kept, with their Pods."""
    cluster = made()
    cluster.run(330)
    assert jobs(cluster) == [3, 4, 5]


@pytest.mark.parametrize(
    ("policy", "there"), [("Allow", [1, 2, 3]), ("Forbid", [1]), ("Replace", [3])]
)
def test_what_becomes_of_one_that_still_works(policy: str, there: list[int]) -> None:
    """Depending on the concurrency policy, both Jobs run, the new one is skipped, or the old one is
    replaced.
    """
    cluster = made(concurrencyPolicy=policy)
    cluster.codes["hello"] = -1
    cluster.run(185)
    assert jobs(cluster) == there
    assert len(cluster.server.get(CronJob, "hello").status.active) == len(there)


@pytest.mark.parametrize(("deadline", "there"), [(None, [300]), (90, [300]), (20, [])])
def test_who_was_away_makes_up_for_the_last(deadline: int | None, there: list[int]) -> None:
    """After a break of five hours, the controller creates one Job, or none if the starting deadline
    has passed.
    """
    cluster = made(startingDeadlineSeconds=deadline)
    cluster.now_ms = 300 * 60_000 + 30_000
    cluster.run(10)
    assert jobs(cluster) == there
    assert any("TooManyMissedTimes" in line for line in cluster.events("hello")) == (
        deadline is None
    )


def test_a_crash_makes_no_second_job(monkeypatch: pytest.MonkeyPatch) -> None:
    """If the controller crashes after creating a Job but before recording it, the Job's name shows
    that it exists.
    """
    cluster = made()
    cluster.codes["hello"] = -1
    update = cluster.server.update_status

    def write(found: Any) -> Any:
        if isinstance(found, CronJob):
            monkeypatch.undo()
            begin(cluster)
            raise ServerTimeoutError("the connection is lost")
        return update(found)

    monkeypatch.setattr(cluster.server, "update_status", write)
    cluster.run(70)
    assert jobs(cluster) == [1]
    assert [each.name for each in cluster.server.get(CronJob, "hello").status.active] == [
        "hello-29453761"
    ]


def test_suspended_and_resumed() -> None:
    """While suspended, a CronJob creates nothing; afterwards, only the last missed time is made up
    for.
    """
    cluster = made(suspend=True)
    cluster.run(130)
    assert jobs(cluster) == []
    cluster.server.patch(CronJob, "hello", {"spec": {"suspend": False}})
    cluster.run(5)
    assert jobs(cluster) == [2]
