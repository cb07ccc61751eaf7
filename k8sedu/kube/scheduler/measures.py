"""What a puzzle can measure in a run of the scheduler; see `k8sedu.puzzles`."""

from collections.abc import Mapping
from functools import partial
from typing import Any

from k8sedu.language import Words, join_with_and, say, sentences
from k8sedu.puzzles.measures import Measure, Period, Reading
from k8sedu.trace import Trace
from k8sedu.workload.resources import Resources


def apps_online(cpu: Mapping[str, str]) -> Measure:
    """Return the fewest applications that have a running replica on a working node at any moment.

    Args:
        cpu: each application → the CPU that a replica must request, such as `{"web": "500m"}`. A
            Pod belongs to the application in its label `app`, or else in its name before a "-".
    """
    millicores = {app: Resources.of(cpu=amount).named.get("cpu", 0) for app, amount in cpu.items()}
    return Measure(Words("applications online", "在线的应用"), partial(_count_online, millicores))


def stopped_pods(*names: str) -> Measure:
    """Return how many of these Pods were deleted, evicted or preempted, even before a trial."""
    name = Words("stopped Pods", "被停止的 Pod")
    return Measure(name, partial(_count_stopped, names), needs_frames=False)


def _count_online(millicores: Mapping[str, int], period: Period) -> Reading:
    readings = (_read_frame(millicores, period.run, frame) for _, frame in period.list_frames())
    return min(readings, key=lambda reading: reading.value or 0)


def _read_frame(millicores: Mapping[str, int], run: Trace, frame: Any) -> Reading:
    cluster = frame.more
    problems = []
    for app, needed in millicores.items():
        replicas = {key: pod for key, pod in cluster.pods.items() if _name_app(run, pod) == app}
        serving = [
            key
            for key, pod in replicas.items()
            if pod.phase == "Running" and cluster.nodes[pod.node].works
        ]
        if not any(_read_millicores(run, replicas[key]) >= needed for key in serving):
            problems.append(_describe_outage(app, needed, replicas, serving))
    detail = sentences(*(sentence for sentence, _ in problems))
    subject = next((key for _, key in problems if key), "")
    return Reading(len(millicores) - len(problems), detail, subject)


def _describe_outage(
    app: str, needed: int, replicas: Mapping[str, Any], serving: list[str]
) -> tuple[Words, str]:
    """Return why an application is offline, and the Pod that should have served it, if any."""
    if serving:
        forms = (
            "No running replica of {app} requests the {n} CPU that it needs.",
            "{app} 需要 {n} 核 CPU，但运行中的副本请求得都不够。",
        )
        return say(*forms, app=app, n=f"{needed / 1000:g}"), ""
    forms = "No working node runs a replica of {app}.", "没有任何正常的节点在运行 {app} 的副本。"
    return say(*forms, app=app), next((key for key, pod in replicas.items() if not pod.node), "")


def _name_app(run: Trace, pod: Any) -> str:
    name = pod.task.partition("/")[0]
    return str(run.parameters.pods[pod.task].labels.get("app", name.partition("-")[0]))


def _read_millicores(run: Trace, pod: Any) -> int:
    return int(run.parameters.jobs[pod.task.partition("/")[0]].request.get("cpu", 0))


def _count_stopped(names: tuple[str, ...], period: Period) -> Reading:
    steps = period._replace(start_us=0).where("terminate")
    keys = {step.detail.pod for step in steps}
    stopped = [name for name in names if name in keys or f"default/{name}" in keys]
    if not stopped:
        return Reading(0)
    detail = say("{x} had to keep running.", "{x} 必须一直运行。", x=join_with_and(stopped))
    return Reading(len(stopped), detail, stopped[0])
