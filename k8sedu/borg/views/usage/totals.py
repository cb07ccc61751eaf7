"""The capacity, limit, reservation and usage of a cell over time.

Limits and reservations are the master's records. Capacity and usage are those of the machines, so
they fall at a crash, before the master knows about it.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.borg.frames import CellFrame, estimates_of, frame_of, loads_of
from k8sedu.language import Words, say
from k8sedu.trace import Step
from k8sedu.workload.resources import GIB
from k8sedu.workload.views.decision.amounts import name_of

SERIES = {
    "limit": Words("limit", "上限"),
    "reservation": Words("reservation", "预留量"),
    "usage": Words("usage", "用量"),
    "capacity": Words("capacity", "容量"),
}
KILLED = Words("task killed", "任务被终止")
UNITS = {
    "cpu": (1_000, Words("cores", "核")),
    "memory": (GIB, Words("GiB", "GiB")),
    "disk": (GIB, Words("GiB", "GiB")),
    "gpu": (1_000, Words("GPUs", "个 GPU")),
}
"""Resource → the size and the name of the unit in which it is shown."""


class Totals(NamedTuple):
    """The sums over some machines, by resource."""

    limit: Counter[str]
    reservation: Counter[str]
    usage: Counter[str]
    capacity: Counter[str]


class Sample(NamedTuple):
    """The totals from a step on."""

    time_us: int
    step: int
    totals: Totals
    is_kill: bool


def sum_usage(frame: CellFrame, machine: str) -> Mapping[str, int]:
    """Return what the tasks on a machine really use."""
    needs: Counter[str] = Counter()
    for load in loads_of(frame.more.borglets[machine]).values():
        needs.update(load.usage)
    # In the step of a `usage` line, the Borglet has not yet reacted to the excess.
    return needs & Counter(frame.machines[machine].capacity)


def sum_totals(frame: CellFrame, machines: Iterable[str] = ()) -> Totals:
    """Return the totals of some machines; by default, of all."""
    totals = Totals(Counter(), Counter(), Counter(), Counter())
    estimates = estimates_of(frame)
    for name in machines or frame.machines:
        machine = frame.machines[name]
        totals.limit.update(machine.used)
        totals.usage.update(sum_usage(frame, name))
        if frame.more.borglets[name].works:
            totals.capacity.update(machine.capacity)
        for task in machine.tasks:
            estimate = estimates.get(task)
            totals.reservation.update(
                estimate.reservation if estimate else frame.tasks[task].request
            )
    return totals


def sample_steps(steps: Iterable[Step], machines: tuple[str, ...] = ()) -> Iterator[Sample]:
    """Yield a sample for the first step, and for each one that changes a total or kills a task."""
    previous = None
    for step in steps:
        totals = sum_totals(frame_of(step), machines)
        is_kill = step.kind == "kill" and (not machines or step.actor in machines)
        if is_kill or totals != previous:
            yield Sample(step.time_us, step.index, totals, is_kill)
        previous = totals


def describe_totals(frame: CellFrame, resource: str) -> Words:
    """Return a headline with how much of a resource is promised, reserved and in use."""
    totals = sum_totals(frame)._asdict()
    amounts = {name: format_total(total, resource) for name, total in totals.items()}
    if resource == "cpu":
        return say(
            "Cores: {limit} promised, {reservation} reserved, {usage} in use",
            "已承诺 {limit} 核，预留 {reservation} 核，实际使用 {usage} 核",
            **amounts,
        )
    return say(
        "{name}: {limit} GiB promised, {reservation} reserved, {usage} in use",
        "{name}：已承诺 {limit} GiB，预留 {reservation}，实际使用 {usage}",
        name=name_of(resource),
        **amounts,
    )


def format_total(amounts: Mapping[str, int], resource: str) -> str:
    """Return the amount of a resource in its unit, with at most one decimal."""
    size, _ = UNITS[resource]
    return f"{round(amounts[resource] / size, 1):g}"
