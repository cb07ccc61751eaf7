"""Recordings of CronJobs. Minutes are counted from the creation of the CronJob, and each step
begins in the middle of one.
"""

import re
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import CronJob, Job
from k8sedu.kube.api.times import UNIX_MS, to_ms, to_text
from k8sedu.kube.controllers.jobs.cronjob import CronJobController
from k8sedu.kube.controllers.jobs.plan import is_finished
from k8sedu.kube.validation.cron_schedule import MINUTE_MS
from recorded.cluster import Cluster, Listening, difference

ENDS = {"complete": ("SuccessCriteriaMet", "Complete"), "fail": ("FailureTarget", "Failed")}


class Recording:
    """One case; no Pods run, and Jobs end as specified by the case."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.cluster = Cluster()
        self.cluster.now_ms = MINUTE_MS // 2
        self.server = self.cluster.server
        self.events = Listening(self.server, "cronjob-controller")
        self.cluster.controllers = [CronJobController(self.server, events=self.events)]
        self.server.create(case["cronJob"], now_ms=self.cluster.now_ms)

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        self.events.told.clear()
        done: list[str] = []
        for order in step.get("ops", ()):
            refusal = ""
            try:
                self._do(order, done)
            except ApiError as error:
                refusal = str(error)
            assert refusal == order.get("error", "")
        done += self.cluster.settle(step["wait"])
        return self._seen([[verb, _called(name)] for verb, name, *_ in map(str.split, done)])

    def _do(self, order: dict[str, Any], done: list[str]) -> None:
        """Act as a user or as the Job controller; the CronJob controller is notified of each
        Job.
        """
        act = order["op"]
        if act == "patch":
            self.server.patch(CronJob, "hello", order["patch"], type="merge")
            return
        now = to_text(self.cluster.now_ms)
        for job in [job for job in self.server.list(Job).items if not is_finished(job)][
            : order["n"]
        ]:
            if act == "delete":
                self.server.delete(
                    Job, job.name, propagation="Background", now_ms=self.cluster.now_ms
                )
                continue
            conditions = [
                {"type": each, "status": "True", "lastTransitionTime": now} for each in ENDS[act]
            ]
            status = {"startTime": now, "conditions": conditions} | (
                {"completionTime": now} if act == "complete" else {}
            )
            self.server.patch(Job, job.name, {"status": status}, subresource="status")
            done += self.cluster.settle(0)

    def _seen(self, done: list[list[str]]) -> dict[str, Any]:
        found = self.server.get(CronJob, "hello").status
        times = {
            "lastScheduleTime": found.last_schedule_time,
            "lastSuccessfulTime": found.last_successful_time,
        }
        minutes = {name: to_ms(time) // MINUTE_MS for name, time in times.items() if time}
        jobs = sorted([_called(job.name), _state(job)] for job in self.server.list(Job).items)
        events = sorted(
            [each.type, each.reason, re.sub(r"(?<=hello-)\d+", _minute, each.message)]
            for each in self.events.told
        )
        seen: dict[str, Any] = {
            "t": self.cluster.now_ms // 1000 - 30,
            "jobs": jobs,
            "status": {"active": sorted(_called(each.name) for each in found.active), **minutes},
        }
        return seen | {
            name: value for name, value in (("writes", done), ("events", events)) if value
        }


def _minute(found: re.Match[str]) -> str:
    return f"m{int(found[0]) - UNIX_MS // MINUTE_MS}"


def _called(name: str) -> str:
    """Return the case's name for a Job: the minute for which it was created."""
    return re.sub(r"\d+", _minute, name.rpartition("-")[2])


def _state(job: Job) -> str:
    return next(
        (each.type for each in job.status.conditions if each.type in {"Complete", "Failed"}),
        "Active",
    )


def first_difference(case: dict[str, Any]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case))
