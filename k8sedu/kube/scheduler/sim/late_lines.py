"""Add lines to a cluster that is already running, as a lab and a user's process do."""

from collections.abc import Callable, Iterable
from fractions import Fraction
from functools import partial
from typing import Any

from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.orders import SYSTEM, is_command
from k8sedu.sim.faults import Fault
from k8sedu.workload.sim.line_planner import LinePlanner


class LatePlanner(LinePlanner):
    """Schedules lines as if that had happened before any time passed."""

    def __init__(self, cluster: ScheduleCluster) -> None:
        super().__init__(cluster, SYSTEM, ())
        self.cluster = cluster
        # SimPy runs events of the same time in the order of these numbers; see `sim.agenda`.
        self.event_numbers = cluster.env._eid
        self._reserved_number = next(self.event_numbers)
        self._line_count = 0

    def list_unsaved(self) -> list[object]:
        """Return what a checkpoint leaves out: a counter that only has to grow, and constants."""
        parts = self.cluster.recording.task_pods.parts.values()
        return [self.event_numbers, self._kinds, self.cluster.inputs, *parts]

    def schedule_late(self, faults: Iterable[Fault]) -> None:
        """Schedule lines of the present or the future."""
        for fault in faults:
            self.schedule_action(fault, partial(self.run_line, fault))

    def schedule_action(self, fault: Fault, action: Callable[[], object]) -> None:
        """Schedule a call for the turn of a line."""
        env: Any = self.cluster.env
        env._eid = iter([self._number_line(fault)])
        self.cluster.later(fault.at_us - env.now, action)
        env._eid = self.event_numbers

    def _number_line(self, fault: Fault) -> Fraction:
        """Return an event number between the reserved one and the next."""
        self._line_count += 1
        position = 1 - Fraction(1, self._line_count)
        # As in `simulate`, the failures of an instant precede its commands.
        return self._reserved_number + (is_command(fault) + position) / 2
