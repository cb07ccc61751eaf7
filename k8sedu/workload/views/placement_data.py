"""A run of Borg or kube-scheduler for pandas and networkx. Each is imported only if it is used."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.placements import placements_of, select_placements
from k8sedu.workload.pods import RunPods
from k8sedu.workload.resources import GIB

if TYPE_CHECKING:
    from networkx import Graph
    from pandas import DataFrame

OUTCOME_COLUMNS = ("task", "machine", "outcome", "preempted_by", "pending_reason")
TIME_COLUMNS = ("queued_ms", "start_ms", "end_ms", "wait_ms")
JOB_COLUMNS = ("job", "pod", "user", "priority", "cpu_cores", "memory_gib", "owner")
VERDICT_COLUMNS = ("time_ms", "task", "machine", "chosen", "reason", "score")


@takes("only")
def placement_table(run: Trace, *, only: str | Iterable[str] | None = None) -> DataFrame:
    """Return a row for each time that a task joined the queue; for kube-scheduler, for each Pod.

    `outcome` is pending, running, finished, preempted, evicted (by a drain or a taint), lost,
    failed or deleted. `pending_reason` is from the last failed attempt, with the number of machines
    for each reason. For a task that is still pending, `wait_ms` counts until the end of the run.
    `owner` is a Pod's workload, such as its Deployment, or in Borg the job.
    """
    jobs = run.parameters.jobs
    rows = [
        vars(placement) | describe_job(jobs[placement.job])
        for placement in select_placements(run, only)
    ]
    return build_placement_table(rows, run.duration_us)


def build_placement_table(
    rows: Iterable[dict[str, Any]], end_us: int, more_columns: Iterable[str] = ()
) -> DataFrame:
    """Return the table for rows that have the fields of a placement and those of its job."""
    import pandas as pd

    columns = [*OUTCOME_COLUMNS, *TIME_COLUMNS, *JOB_COLUMNS, *more_columns]
    table = pd.DataFrame(list(rows), columns=columns)
    table = table.astype(dict.fromkeys(TIME_COLUMNS, float))
    left_queue_ms = table.start_ms.fillna(table.end_ms).fillna(end_us / 1000)
    return table.assign(wait_ms=(left_queue_ms - table.queued_ms).round(3))


def score_table(run: Trace) -> DataFrame:
    """Return a row for each decision and examined machine, with its score or the reason against it.

    For kube-scheduler, there are also the weighted score of each plugin, `pod` and `owner`.
    """
    pods = RunPods(run) if run.system == "kube.scheduler" else None
    rows = []
    keys = []
    for step in run:
        if step.kind in {"assume", "place", "refuse"} and (frame := step.expect_frame()).verdicts:
            plugins = frame.more.get("scores", {}) if step.kind == "assume" else {}
            verdicts = list(tabulate_verdicts(step.time_ms, frame.verdicts, plugins))
            rows += verdicts
            keys += [step.detail.get("pod", "")] * len(verdicts)
    table = build_score_table(rows)
    if pods is None:
        return table
    names = [key.removeprefix("default/") for key in keys]
    owners: list[Any] = [pods.owner_of(key) or None for key in keys]
    return table.assign(pod=names, owner=owners)


def build_score_table(rows: list[dict[str, Any]]) -> DataFrame:
    """Return the table for the rows of `tabulate_verdicts`."""
    import pandas as pd

    return pd.DataFrame(rows, columns=None if rows else VERDICT_COLUMNS).astype({"score": float})


def tabulate_verdicts(
    time_ms: float, verdicts: Frozen, plugins: Mapping[str, Mapping[str, int]]
) -> Iterator[dict[str, Any]]:
    """Yield a row for each machine that a decision has examined."""
    for machine, (reason, score) in verdicts.machines.items():
        is_chosen = machine == verdicts.chosen
        values = time_ms, verdicts.task, machine, is_chosen, reason or None, score
        row = dict(zip(VERDICT_COLUMNS, values, strict=True))
        yield row | {plugin: scores.get(machine) for plugin, scores in plugins.items()}


def placement_graph(run: Trace, step: Step) -> Graph[str]:
    """Return the machines and tasks after a step, with an edge from each task to its machine.

    A node's `kind` is "machine" or "task", and `cpu_cores` and `memory_gib` are its capacity or its
    request. A pending task has no edge. A machine is `up` until the manager notices its failure.
    A terminating Pod whose task has a newer Pod appears as `job/pod`.
    """
    import networkx as nx

    past = replace(run, steps=run.steps[: step.index + 1])
    graph: Graph[str] = nx.Graph()
    for name, machine in run.parameters.machines.items():
        failures = past.where("machine_down", actor=name)
        is_up = len(failures) <= len(past.where("machine_up", actor=name))
        graph.add_node(
            name, kind="machine", up=is_up, **_convert_to_cores_and_gib(machine.capacity)
        )
    present = [placement for placement in placements_of(past) if placement.end_ms is None]
    newest = {placement.task: placement for placement in present}
    for placement in present:
        is_newest = newest[placement.task] is placement
        name = placement.task if is_newest else f"{placement.job}/{placement.pod}"
        job = describe_job(run.parameters.jobs[placement.job])
        graph.add_node(name, kind="task", state=placement.outcome, job=placement.job, **job)
        if placement.machine:
            graph.add_edge(name, placement.machine, kind="runs_on")
    return graph


def describe_job(job: Frozen) -> dict[str, Any]:
    """Return the columns that all tasks of a job share."""
    return {"user": job.user, "priority": job.priority, **_convert_to_cores_and_gib(job.request)}


def _convert_to_cores_and_gib(amounts: Mapping[str, int]) -> dict[str, float]:
    return {"cpu_cores": amounts.get("cpu", 0) / 1000, "memory_gib": amounts.get("memory", 0) / GIB}
