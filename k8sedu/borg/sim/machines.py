"""The machines in simulated time: borglets execute commands, tasks end, machines fail or become
unreachable.

This module contains the actual state. The master finds out about changes only later, through polls,
and may be wrong until then: a task may finish while there is no master, and tasks on a machine
behind a broken switch keep running.

Left out: the time to install packages, which is most of a task's startup time (25 s in the paper).
Here, a command takes one millisecond.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

import simpy

from k8sedu.borg.machine.borglet import Borglet, Report, State
from k8sedu.workload.jobs import Job
from k8sedu.workload.resources import Resources

COMMAND_DELAY_US = 1_000
EventCallback = Callable[[str, str, Mapping[str, Any]], None]


class Machines:
    """The borglets of a cell.

    Args:
        crashes: job → the machines on which its tasks crash, `crash_after_ms` after their start.
        on_event: called with (kind, machine, detail) for every event on a machine.
    """

    def __init__(
        self,
        env: simpy.Environment,
        names: Iterable[str],
        *,
        on_event: EventCallback,
        crashes: Mapping[str, Iterable[str]],
        crash_after_ms: int = 500,
    ) -> None:
        self.env = env
        self.told = on_event
        self.borglets = {name: Borglet(name) for name in names}
        self.working = dict.fromkeys(self.borglets, True)
        self.reachable = dict.fromkeys(self.borglets, True)
        self.crashes = {job: tuple(machines) for job, machines in crashes.items()}
        self.crash_after_us = crash_after_ms * 1_000
        self.ordered: dict[str, str] = {}
        """Task whose start order is still in transit → the machine that will receive the order."""
        self._start_counts: dict[tuple[str, str], int] = {}
        """(machine, task) → the number of starts, so that a timer ends only the run that set it."""

    def answers(self, name: str) -> bool:
        """Return whether this machine answers polls."""
        return self.working[name] and self.reachable[name]

    def ask(self, name: str) -> Report | None:
        """Poll a machine; return its full state, or None if it does not answer."""
        return self.borglets[name].report() if self.answers(name) else None

    # -- commands, which are lost if the machine does not respond ----------------------------------

    def start(self, task: str, job: Job, machine: str, used: Resources) -> None:
        """Order a machine to start a task."""
        self.ordered[task] = machine
        self._call_later(COMMAND_DELAY_US, lambda: self._deliver_start(task, job, machine, used))

    def stop(self, task: str, machine: str) -> None:
        """Order a machine to stop a task."""
        self._call_later(COMMAND_DELAY_US, lambda: self._deliver_stop(task, machine))

    def _deliver_stop(self, task: str, machine: str) -> None:
        if self.answers(machine):
            self.borglets[machine].stop(task)

    def _deliver_start(self, task: str, job: Job, machine: str, used: Resources) -> None:
        self.ordered.pop(task, None)
        if not self.answers(machine):
            return
        borglet = self.borglets[machine]
        borglet.start(task, used)
        self._start_counts[machine, task] = start_number = (
            self._start_counts.get((machine, task), 0) + 1
        )
        if machine in self.crashes.get(job.name, ()):
            self._call_later(
                self.crash_after_us, lambda: self._end_task(task, machine, start_number, "failed")
            )
        elif job.duration_ms is not None:
            self._call_later(
                job.duration_ms * 1_000,
                lambda: self._end_task(task, machine, start_number, "finished"),
            )

    def _end_task(self, task: str, machine: str, start_number: int, state: State) -> None:
        if (
            self._start_counts.get((machine, task)) == start_number
            and task in self.borglets[machine]
        ):
            self.borglets[machine].end(task, state)
            self.told("task_ended", machine, {"task": task, "state": state})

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
