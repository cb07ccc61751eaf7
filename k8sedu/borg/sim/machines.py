"""The machines in simulated time: borglets execute commands, tasks end, machines fail or become
unreachable.

This module contains the actual state. The master finds out about changes only later, through polls,
and may be wrong until then: a task may finish while there is no master, and tasks on a machine
behind a broken switch keep running.

Left out: the time to install packages, which is most of a task's startup time (25 s in the paper).
Here, a command takes one millisecond.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache, partial
from typing import Any

import simpy

from k8sedu.borg.machine.borglet import Borglet, Report, State
from k8sedu.borg.machine.load import TaskLoad, choose_victim, compute_speeds
from k8sedu.borg.sim.observer import NO_OBSERVER, Observer
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job
from k8sedu.workload.resources import Resources

COMMAND_DELAY_US = 1_000
NO_LOADS = Frozen()
type EventCallback = Callable[[str, str, Mapping[str, Any]], None]


class Machines:
    """The borglets of a cell.

    Args:
        crashes: job → the machines on which its tasks crash, `crash_after_ms` after their start.
        capacities: machine → its resources, which its tasks compete for.
        on_event: called with (kind, machine, detail) for every event on a machine.
        observer: sees the orders and the polls.
    """

    def __init__(
        self,
        env: simpy.Environment,
        names: Iterable[str],
        *,
        on_event: EventCallback,
        crashes: Mapping[str, Iterable[str]],
        crash_after_ms: int = 500,
        capacities: Mapping[str, Resources] = Frozen(),
        observer: Observer = NO_OBSERVER,
    ) -> None:
        self.env = env
        self.told = on_event
        self._observer = observer
        self.borglets = {name: Borglet(name) for name in names}
        self.working = dict.fromkeys(self.borglets, True)
        self.reachable = dict.fromkeys(self.borglets, True)
        self.crashes = {job: tuple(machines) for job, machines in crashes.items()}
        self.crash_after_us = crash_after_ms * 1_000
        self.ordered: dict[str, str] = {}
        """Task whose start order is still in transit → the machine that will receive the order."""
        self._start_counts: dict[tuple[str, str], int] = {}
        """(machine, task) → the number of starts, so that a timer ends only the run that set it."""
        self.capacities = capacities
        self.has_pressure = False
        """Whether the run has stated a usage yet. Until then, no task is throttled or killed."""
        self._loads: dict[str, dict[str, TaskLoad]] = {name: {} for name in self.borglets}
        """Machine → its tasks, including some that have just ended; see `list_loads`."""
        self._frozen_loads: dict[str, tuple[dict[str, TaskLoad], Frozen]] = {}
        self._needs: dict[str, Resources] = {}
        """Job → what each of its tasks needs."""

    def answers(self, name: str) -> bool:
        """Return whether this machine answers polls."""
        return self.working[name] and self.reachable[name]

    def ask(self, name: str) -> Report | None:
        """Poll a machine; return its full state, or None if it does not answer."""
        report = self.borglets[name].report() if self.answers(name) else None
        self._observer.see_poll(name, report)
        return report

    # -- commands, which are lost if the machine does not respond ----------------------------------

    def start(self, task: str, job: Job, machine: str, used: Resources) -> None:
        """Order a machine to start a task."""
        self.ordered[task] = machine
        self._needs[job.name] = used
        self._observer.see_order("start", task, machine)
        self._call_later(COMMAND_DELAY_US, lambda: self._deliver_start(task, job, machine))

    def stop(self, task: str, machine: str) -> None:
        """Order a machine to stop a task."""
        self._observer.see_order("stop", task, machine)
        self._call_later(COMMAND_DELAY_US, lambda: self._deliver_stop(task, machine))

    def _deliver_stop(self, task: str, machine: str) -> None:
        self._observer.see_delivery(is_lost=not self.answers(machine))
        if self.answers(machine):
            self.borglets[machine].stop(task)
            self.share_resources(machine)

    def _deliver_start(self, task: str, job: Job, machine: str) -> None:
        self.ordered.pop(task, None)
        self._observer.see_delivery(is_lost=not self.answers(machine))
        if not self.answers(machine):
            return
        borglet = self.borglets[machine]
        work_us = None if job.duration_ms is None else job.duration_ms * 1_000
        load = TaskLoad(job, self._needs[job.name], int(self.env.now), work_us)
        self._loads[machine] = self.list_loads(machine) | {task: load}
        borglet.start(task, load.needs)
        self._start_counts[machine, task] = start_number = (
            self._start_counts.get((machine, task), 0) + 1
        )
        if machine in self.crashes.get(job.name, ()):
            self._call_later(
                self.crash_after_us, lambda: self._end_task(task, machine, start_number, "failed")
            )
        else:
            self._await_finish(task, machine)
        self.has_pressure |= job.usage is not None
        self.share_resources(machine)
        if self.has_pressure and task in borglet:
            self.told("task_started", machine, {"task": task})

    def _await_finish(self, task: str, machine: str) -> None:
        due_us = self._loads[machine][task].due_us
        if due_us is not None:
            self._call_later(due_us - int(self.env.now), partial(self._finish_task, task, machine))

    def _finish_task(self, task: str, machine: str) -> None:
        load = self._loads[machine].get(task)
        # A restart or a new speed has set another timer.
        if load is not None and load.due_us == self.env.now:
            self._end_task(task, machine, self._start_counts[machine, task], "finished")

    def _end_task(self, task: str, machine: str, start_number: int, state: State) -> None:
        if (
            self._start_counts.get((machine, task)) == start_number
            and task in self.borglets[machine]
        ):
            self.borglets[machine].end(task, state)
            self.told("task_ended", machine, {"task": task, "state": state})
            self.share_resources(machine)

    # -- pressure ----------------------------------------------------------------------------------

    def list_loads(self, machine: str) -> dict[str, TaskLoad]:
        """Return the load of each running task, in the order of their starts."""
        return {task: self._loads[machine][task] for task in self.borglets[machine].running}

    def freeze_loads(self, machine: str) -> Frozen:
        """Return a `LoadFrame` for each running task. Frames share it while nothing changes."""
        loads = self.list_loads(machine)
        old_loads, frames = self._frozen_loads.get(machine, ({}, NO_LOADS))
        if loads != old_loads:
            frames = Frozen({task: _freeze_load(load) for task, load in loads.items()})
            self._frozen_loads[machine] = loads, frames
        return frames

    def freeze_killed_needs(self, machine: str) -> Frozen:
        """Return what the tasks need that a machine has killed since it last started one."""
        loads = self._loads[machine]
        tasks = [task for task in self.borglets[machine].killed_tasks if task in loads]
        needs = {task: Frozen(loads[task].needs.named) for task in tasks}
        return Frozen(needs) if needs else NO_LOADS

    def change_needs(self, job: Job, needs: Resources) -> None:
        """Change what each task of a job needs. The machines react in `share_resources`."""
        self.has_pressure = True
        self._needs[job.name] = needs
        for loads in self._loads.values():
            for task, load in loads.items():
                if load.job.name == job.name:
                    loads[task] = load._replace(needs=needs)

    def share_resources(self, machine: str) -> None:
        """Kill and throttle tasks until the others fit. A Borglet needs no master for this."""
        if not self.has_pressure or machine not in self.capacities:
            return
        borglet = self.borglets[machine]
        capacity = self.capacities[machine]
        while victim := choose_victim(capacity, self.list_loads(machine)):
            borglet.end(victim.task, "killed")
            self.told("kill", machine, victim._asdict())
        loads = self._loads[machine]
        changed_speeds = {}
        for task, speed in compute_speeds(capacity, self.list_loads(machine)).items():
            if speed != loads[task].speed:
                loads[task] = loads[task].change_speed(speed, int(self.env.now))
                changed_speeds[task] = int(100 * speed)
                self._await_finish(task, machine)
            # Reporting only the throttled usage would make the master lend even more.
            borglet.use(task, loads[task].needs)
        if changed_speeds:
            self.told("throttle", machine, {"speed_percent": Frozen(changed_speeds)})

    # -- failures ----------------------------------------------------------------------------------

    def crash(self, name: str) -> bool:
        """Simulate the failure of a machine, which ends all its tasks. Return False if the machine
        was already down.
        """
        if not self.working[name]:
            return False
        self.working[name] = False
        self.told("machine_crash", name, {"tasks": self.borglets[name].crash()})
        return True

    def restart(self, name: str) -> bool:
        """Switch a machine on again, without tasks. Return False if the machine was already on."""
        if self.working[name]:
            return False
        self.working[name] = True
        self.told("machine_restart", name, {})
        return True

    def set_reachable(self, name: str, *, on: bool) -> bool:
        """Disconnect a machine or connect it again; its tasks keep running. Return False if nothing
        changes.
        """
        if self.reachable[name] == on:
            return False
        self.reachable[name] = on
        self.told(
            "machine_reconnected" if on else "machine_cut_off",
            name,
            {"tasks": self.borglets[name].running},
        )
        return True

    def _call_later(self, delay_us: int, action: Callable[[], Any]) -> None:
        self.env.timeout(delay_us).callbacks.append(lambda _: action())


@lru_cache(maxsize=1024)  # a new task leaves the others on its machine as they are
def _freeze_load(load: TaskLoad) -> Frozen:
    usage = Frozen(load.usage.named)
    return Frozen(
        usage=usage,
        needs=usage if load.speed == 1 else Frozen(load.needs.named),
        speed_percent=int(100 * load.speed),
        since_us=load.since_us,
        work_us=load.work_us,
        due_us=load.due_us,
    )
