"""Where each task of a run was: how long it waited and why, its machine, and why it left.

This needs only the steps of a run, not its frames. They are the manager's records, so a task stays
on a failed machine until the manager notices the failure. Borg then queues the task again. In
Kubernetes, the Pod stays bound until it is evicted, and only then is a replacement created. Each
Pod has one placement, which overlaps with that of its replacement while the Pod terminates.

Left out: a Pod that is bound to a node which is already unreachable. No step records that, so it
counts as pending until the node is back.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from k8sedu.loading.suggestions import expected
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.jobs import WorkloadError
from k8sedu.workload.older_pods import add_creations, is_older, name_pods
from k8sedu.workload.pod_steps import postpone_losses

OUTCOMES = {
    "finish": "finished",
    "delete": "deleted",
    "preempt": "preempted",
    "fail": "failed",
    "lost": "lost",
    "drain": "evicted",
    "evict": "evicted",
    "taint": "evicted",
}
"""The kind of step that ends a placement, or the cause that the step gives → the outcome."""
REPAIRS = {
    "machine_crash": "machine_restart",
    "machine_cut_off": "machine_reconnected",
    "node_crash": "node_restart",
    "node_cut_off": "node_back",
}
"""The kind of step that begins an outage of a machine → the kind that ends it."""


@dataclass
class Placement:
    """One pass of a task through the queue and onto a machine. What has not happened is None."""

    task: str
    job: str
    queued_ms: float
    machine: str | None = None
    start_ms: float | None = None
    end_ms: float | None = None
    outcome: str = "pending"
    preempted_by: str | None = None
    pending_reason: str | None = None
    pod: str | None = None
    owner: str | None = None
    rejections: tuple[tuple[str, int], ...] = ()
    """The reasons in `pending_reason`, each with its number of machines."""

    def note_refusal(self, reasons: Mapping[str, int], message: str | None) -> None:
        """Keep the reasons of a failed attempt, or its message if no machine has given one."""
        self.rejections = tuple(reasons.items())
        counts = (f"{reason} ({count})" for reason, count in self.rejections)
        self.pending_reason = ", ".join(counts) or message


def placements_of(run: Trace) -> list[Placement]:
    """Return the placements of a run, in the order in which their tasks joined the queue."""
    if run.system == "kube.scheduler":
        return _follow_pods(run)
    placements: list[Placement] = []
    latest: dict[str, Placement] = {}
    owners = group_jobs(run.parameters)

    def enqueue(task: str, job: str, time_us: int) -> None:
        latest[task] = Placement(task, job, time_us / 1000, owner=owners.get(job, job))
        placements.append(latest[task])

    for step in run:
        detail = step.detail
        if step.kind == "submit":
            arrived_us = detail.get("arrived_us", step.time_us)
            for number in range(detail.tasks):
                enqueue(f"{detail.job}/{number}", detail.job, arrived_us)
        elif placement := latest.get(detail.get("task", "")):
            _apply_step(placement, step)
            if step.kind in {"preempt", "fail", "lost"}:
                enqueue(placement.task, placement.job, step.time_us)
    # A task that left the queue in the instant of joining it has nothing to show.
    return [entry for entry in placements if entry.machine or entry.queued_ms != entry.end_ms]


def _follow_pods(run: Trace) -> list[Placement]:
    """Return one placement for each Pod."""
    pod_run = name_pods(run)
    templates = pod_run.parameters.pods
    steps = list(postpone_losses(pod_run))
    placements: list[Placement] = []
    existing: dict[str, Placement] = {}

    def create(key: str, task: str, time_us: int) -> None:
        job = task.rpartition("/")[0]
        name = key.removeprefix("default/")
        owner = templates[task].owner or None
        existing[key] = Placement(task, job, time_us / 1000, pod=name, owner=owner)
        placements.append(existing[key])

    for step in add_creations(pod_run, steps) if is_older(run) else steps:
        detail = step.detail
        if step.kind == "submit":
            for number in range(detail.tasks):
                task = f"{detail.job}/{number}"
                create(templates[task].key, task, detail.get("arrived_us", step.time_us))
        elif step.kind == "create":
            create(detail.pod, detail.task, step.time_us)
        elif placement := existing.get(detail.get("pod", "")):
            # A Pod without a node is gone at once, so no other step follows.
            is_gone = step.kind == "terminate" and not placement.machine
            _apply_step(placement, step._replace(kind="delete") if is_gone else step)
            if placement.end_ms is not None:
                del existing[detail.pod]
    return placements


def _apply_step(placement: Placement, step: Step) -> None:
    detail = step.detail
    if step.kind == "refuse":
        placement.note_refusal(detail.reasons, detail.get("message"))
    elif step.kind == "gate":
        placement.note_refusal({}, "SchedulingGated")
    elif step.kind == "place":
        placement.machine = detail.machine
        placement.start_ms = step.time_ms
        placement.outcome = "running"
    elif step.kind in OUTCOMES:
        placement.end_ms = step.time_ms
        placement.outcome = OUTCOMES.get(detail.get("why", ""), OUTCOMES[step.kind])
        placement.preempted_by = detail.get("by") or None


def find_outages(run: Trace) -> Iterator[tuple[Step, Step | None]]:
    """Yield each failure of a machine with its repair, if it has one."""
    outages: dict[tuple[str, str, int], tuple[Step, Step | None]] = {}
    for failure in (step for step in run if step.kind in REPAIRS):
        repairs = run.where(REPAIRS[failure.kind], actor=failure.actor)
        repair = next((step for step in repairs if step.index > failure.index), None)
        # A failure that is repeated before its repair begins no second outage.
        key = failure.kind, failure.actor, repair.index if repair else len(run)
        outages.setdefault(key, (failure, repair))
    yield from outages.values()


def select_placements(run: Trace, only: str | Iterable[str] | None) -> list[Placement]:
    """Return the placements of some tasks, jobs, Pods, owners or machines; with None, all.

    Raises:
        WorkloadError: the run has no such name.
    """
    placements = placements_of(run)
    return [placements[index] for index in find_selected(placements, run.parameters.machines, only)]


def find_selected(
    placements: Sequence[Placement], machines: Iterable[str], only: str | Iterable[str] | None
) -> Sequence[int]:
    """Return the indexes of the placements that `select_placements` returns."""
    if only is None:
        return range(len(placements))
    indexes_by_name: dict[str, set[int]] = {machine: set() for machine in machines}
    for number, placement in enumerate(placements):
        for name in filter(
            None, (placement.job, placement.task, placement.pod, placement.owner, placement.machine)
        ):
            indexes_by_name.setdefault(name, set()).add(number)
    selected_indexes: set[int] = set()
    for name in list_names(only):
        # `web` also stands for `web-0`, `web-1` and so on, which have no common owner in Borg.
        replicas = [job for job in indexes_by_name if job.rstrip("0123456789") == f"{name}-"]
        if name not in indexes_by_name and not replicas:
            raise WorkloadError(f"only names {name!r}{expected(name, indexes_by_name)}")
        matches = [name] if name in indexes_by_name else replicas
        for match in matches:
            selected_indexes.update(indexes_by_name[match])
    return sorted(selected_indexes)


def list_names(only: object) -> list[str]:
    """Return one name, or several, as a list."""
    names = only if isinstance(only, Iterable) and not isinstance(only, str) else [only]
    return [str(name).removeprefix("default/") for name in names]


def group_jobs(parameters: Frozen) -> dict[str, str]:
    """Return the owner of each job: itself, unless it is a replica from a manifest."""
    extras = parameters.get("extras", {})
    return {job: extras.get(job, {}).get("owner", job) for job in parameters.jobs}
