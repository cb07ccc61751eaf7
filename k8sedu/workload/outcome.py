"""The results of a schedule, as one row of numbers per manager, so that managers can be compared.

Everything is computed from the steps of a trace and the workload in its parameters, never from
frames, so long runs without frames can be measured as well. Means over time weight each state by
its duration.

- **utilisation**: the share of all machines' resources that running tasks request (machines that
  are down count too, since they cost money).
- **stranded**: free but unusable resources. On a machine with 10 % of its memory and 60 % of its
  cores free, 50 % of the cores are stranded.
- **wait**: from the arrival of a job to the first placement of each of its tasks, by priority.
- **recovery**: from the failure of a machine (not from its detection) to the next placement of each
  lost task.
- **fairness**: Jain's index over the users' mean dominant shares: 1 when all are equal, 1/n when
  one user has everything.

Source: stranded resources, Verma et al., EuroSys 2015, section 3.2; dominant share, Ghodsi et al.,
NSDI 2011; Jain, Chiu, Hawe 1984.
Left out: actual usage. Requests count as used.
"""

from collections import defaultdict
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.trace import Step, Trace
from k8sedu.workload.older_pods import name_pods
from k8sedu.workload.resources import NAMES


class OutcomeError(K8sEduError, ValueError):
    """Raised for a trace that does not contain a schedule."""


class Outcome(NamedTuple):
    """The results of one run. Ratios are from 0 to 1, waits in milliseconds; `utilisation` and
    `stranded` contain one value per resource.
    """

    system: str
    utilisation: dict[str, float]
    stranded: dict[str, float]
    wait_ms: dict[int, float]
    wait_ms_max: dict[int, float]
    placed: int
    pending: int
    finished: int
    preemptions: int
    lost: int
    recovered: int
    recovery_ms: float
    fairness: float


def outcome(trace: Trace) -> Outcome:
    """Measure one run; O(steps × machines that changed).

    Raises:
        OutcomeError: the trace has no workload in its parameters.
    """
    if "machines" not in trace.parameters or "jobs" not in trace.parameters:
        raise OutcomeError(
            f"the trace of {trace.system!r} has no workload in its parameters; pass the run of a"
            " cluster manager"
        )
    totals = _Totals(trace)
    for step in name_pods(trace):
        totals.follow(step)
    return totals.outcome(trace.system)


class _Totals:
    """Follows a run step by step. Each `area_` attribute is the integral of a share over time."""

    def __init__(self, trace: Trace) -> None:
        self.machines = trace.parameters.machines
        self.jobs = trace.parameters.jobs
        self.resources = [
            name
            for name in NAMES
            if any(machine.capacity.get(name) for machine in self.machines.values())
        ]
        self.capacity = {
            name: sum(machine.capacity.get(name, 0) for machine in self.machines.values())
            for name in self.resources
        }
        self.used: dict[str, dict[str, int]] = {
            machine: dict.fromkeys(self.resources, 0) for machine in self.machines
        }
        self.stranded_on = {machine: self._compute_stranded(machine) for machine in self.machines}
        self.sum_used = dict.fromkeys(self.resources, 0)
        self.sum_stranded = self._sum_stranded()
        self.area_used = dict.fromkeys(self.resources, 0.0)
        self.area_stranded = dict.fromkeys(self.resources, 0.0)
        self.by_user: dict[str, dict[str, int]] = {
            job.user: dict.fromkeys(self.resources, 0) for job in self.jobs.values()
        }
        self.area_user: dict[str, float] = dict.fromkeys(self.by_user, 0.0)
        self.waits: dict[int, list[float]] = defaultdict(list)
        self.submitted: dict[str, int] = {}
        self.running: dict[str, str] = {}
        self.replaced: dict[str, str] = {}
        """A Pod that is still terminating beside its replacement → its node."""
        self.lost_at: dict[str, int] = {}
        self.recoveries: list[int] = []
        self.counts: dict[str, int] = defaultdict(int)
        self.ever_placed: dict[str, None] = {}
        self.now_us = 0

    def follow(self, step: Step) -> None:
        self._advance_time(step.time_us)
        self.counts[step.kind] += 1
        detail = step.detail
        if step.kind == "submit":
            self.submitted[detail.job] = detail.get("arrived_us", step.time_us)
        elif step.kind == "place":
            self._place_task(step.time_us, detail.task, detail.machine)
        elif step.kind == "create" and detail.task in self.running:
            self.replaced[detail.replaces] = self.running.pop(detail.task)
        elif step.kind in {"preempt", "lost"} and detail.get("pod") in self.replaced:
            self._end_replaced(step)
        elif step.kind in {"preempt", "finish", "fail", "delete"}:
            self._remove_task(detail.task)
        elif step.kind == "lost":
            self._remove_task(detail.task)
            self.lost_at[detail.task] = detail.get("since_us", step.time_us)

    def _end_replaced(self, step: Step) -> None:
        task = step.detail.task
        self._adjust_usage(task, self.replaced.pop(step.detail.pod), sign=-1)
        if step.kind == "lost" and task in self.running:
            self.recoveries.append(0)  # the replacement was placed first
        elif step.kind == "lost":
            self.lost_at[task] = step.time_us

    def _advance_time(self, time_us: int) -> None:
        """Weight the current state by the time until the next step."""
        elapsed_us = time_us - self.now_us
        self.now_us = time_us
        if not elapsed_us:
            return
        for name in self.resources:
            self.area_used[name] += elapsed_us * self.sum_used[name] / self.capacity[name]
            self.area_stranded[name] += elapsed_us * self.sum_stranded[name] / self.capacity[name]
        for user, used in self.by_user.items():
            dominant_share = max(used[name] / self.capacity[name] for name in self.resources)
            self.area_user[user] += elapsed_us * dominant_share

    def _place_task(self, time_us: int, task: str, machine: str) -> None:
        job_name = task.rpartition("/")[0]
        job = self.jobs[job_name]
        if task not in self.ever_placed:
            self.ever_placed[task] = None
            self.waits[job.priority].append((time_us - self.submitted[job_name]) / 1000)
        if task in self.lost_at:
            self.recoveries.append(time_us - self.lost_at.pop(task))
        self.running[task] = machine
        self._adjust_usage(task, machine, sign=1)

    def _remove_task(self, task: str) -> None:
        machine = self.running.pop(task, None)
        if machine is not None:
            self._adjust_usage(task, machine, sign=-1)

    def _adjust_usage(self, task: str, machine: str, *, sign: int) -> None:
        job = self.jobs[task.rpartition("/")[0]]
        for name, amount in job.request.items():
            self.used[machine][name] += sign * amount
            self.sum_used[name] += sign * amount
            self.by_user[job.user][name] += sign * amount
        before = self.stranded_on[machine]
        after = self._compute_stranded(machine)
        self.stranded_on[machine] = after
        for name in self.resources:
            self.sum_stranded[name] += after[name] - before[name]

    def _compute_stranded(self, machine: str) -> dict[str, float]:
        """Return, for each resource, the free share beyond that of the scarcest resource."""
        capacity = self.machines[machine].capacity
        used = self.used[machine]
        free = {name: max(0, capacity.get(name, 0) - used[name]) for name in self.resources}
        scarcest = min(
            (free[name] / capacity[name] for name in self.resources if capacity.get(name)),
            default=0.0,
        )
        return {name: free[name] - scarcest * capacity.get(name, 0) for name in self.resources}

    def _sum_stranded(self) -> dict[str, float]:
        return {
            name: sum(stranded[name] for stranded in self.stranded_on.values())
            for name in self.resources
        }

    def outcome(self, system: str) -> Outcome:
        duration_us = self.now_us or 1
        submitted_tasks = sum(self.jobs[job].tasks for job in self.submitted)
        shares = [area / duration_us for area in self.area_user.values()]
        utilization = {name: self.area_used[name] / duration_us for name in self.resources}
        stranded = {name: self.area_stranded[name] / duration_us for name in self.resources}
        by_priority = sorted(self.waits.items())
        mean_waits = {priority: sum(waits) / len(waits) for priority, waits in by_priority}
        max_waits = {priority: max(waits) for priority, waits in by_priority}
        pending = (
            submitted_tasks - self.counts["finish"] - self.counts["delete"] - len(self.running)
        )
        recovered = len(self.recoveries)
        recovery_ms = sum(self.recoveries) / recovered / 1000 if recovered else 0.0
        return Outcome(
            system=system,
            utilisation=utilization,
            stranded=stranded,
            wait_ms=mean_waits,
            wait_ms_max=max_waits,
            placed=len(self.ever_placed),
            pending=pending,
            finished=self.counts["finish"],
            preemptions=self.counts["preempt"],
            lost=self.counts["lost"],
            recovered=recovered,
            recovery_ms=recovery_ms,
            fairness=jain(shares),
        )


def jain(shares: list[float]) -> float:
    """Compute Jain's fairness index: 1 when all shares are equal, 1/n when one user has everything.

    >>> jain([0.2, 0.2]), jain([0.4, 0.0]), jain([])
    (1.0, 0.5, 1.0)
    """
    squares = sum(share * share for share in shares)
    return sum(shares) ** 2 / (len(shares) * squares) if squares else 1.0
