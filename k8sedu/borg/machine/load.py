"""The load on one machine: what each task needs, what it gets, and how much work it has left.

A task that gets half of the CPU time that it needs runs at half speed. No task gets more than its
limit. `pressure` decides which tasks are throttled or killed.

Left out: tasks that opt in to use idle resources beyond their limits (section 6.2 of the paper).
"""

import math
from collections.abc import Mapping
from fractions import Fraction
from typing import NamedTuple

from k8sedu.borg.machine.pressure import NON_COMPRESSIBLE, Demand, kill, throttle
from k8sedu.workload.jobs import Job
from k8sedu.workload.resources import NAMES, Resources


class TaskLoad(NamedTuple):
    """A running task since its share of the CPU last changed."""

    job: Job
    needs: Resources
    since_us: int
    work_us: int | None
    """The time that the task still needed then at full speed; None for a service."""
    speed: Fraction = Fraction(1)

    @property
    def usage(self) -> Resources:
        """What the task really gets."""
        return self.needs._replace(cpu_millicores=int(self.needs.cpu_millicores * self.speed))

    @property
    def due_us(self) -> int | None:
        """The time at which the task finishes at this speed, if it ever does."""
        if self.work_us is None or not self.speed:
            return None
        return self.since_us + math.ceil(self.work_us / self.speed)

    def change_speed(self, speed: Fraction, now_us: int) -> TaskLoad:
        """Return the task as it continues at another speed."""
        done_us = int((now_us - self.since_us) * self.speed)
        work_us = None if self.work_us is None else max(self.work_us - done_us, 0)
        return self._replace(since_us=now_us, work_us=work_us, speed=speed)


class Victim(NamedTuple):
    """A task that is killed for lack of memory or disk space."""

    task: str
    resource: str
    is_over_limit: bool


def choose_victim(capacity: Resources, loads: Mapping[str, TaskLoad]) -> Victim | None:
    """Return the next task that a machine has to kill, if any."""
    for resource in NON_COMPRESSIBLE:
        row = NAMES.index(resource)
        # Killing a task that does not use the resource would free nothing.
        demands = {demand.task: demand for demand in _list_demands(loads, row) if demand.wants}
        if victims := kill(capacity[row], list(demands.values())):
            demand = demands[victims[0]]
            return Victim(demand.task, resource, is_over_limit=demand.wants > demand.limit)
    return None


def compute_speeds(capacity: Resources, loads: Mapping[str, TaskLoad]) -> dict[str, Fraction]:
    """Return the share of the CPU time that it needs which each task gets."""
    demands = _list_demands(loads, NAMES.index("cpu"))
    allowed = [demand._replace(wants=min(demand.wants, demand.limit)) for demand in demands]
    shares = throttle(capacity.cpu_millicores, allowed)
    return {
        demand.task: Fraction(shares[demand.task], demand.wants) if demand.wants else Fraction(1)
        for demand in demands
    }


def _list_demands(loads: Mapping[str, TaskLoad], row: int) -> list[Demand]:
    return [
        Demand(task, load.job.priority, load.needs[row], load.job.request[row])
        for task, load in loads.items()
    ]
