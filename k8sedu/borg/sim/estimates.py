"""The master's estimates of the future usage of running tasks, updated after every round of polls.

The estimates are based on the borglets' reports and are not in the log. So a new master starts with
the limits of all tasks, and lends nothing until it has new reports.
"""

from collections.abc import Iterable
from functools import lru_cache

from k8sedu.borg.cluster_state.jobs import COLUMNS, Vector, vector
from k8sedu.borg.machine.reclamation import Estimation, next_reservation
from k8sedu.borg.master.borgmaster import CellState
from k8sedu.borg.master.link_shards import Difference
from k8sedu.trace import Frozen


class Estimates:
    """The reservations of all running tasks.

    Args:
        how: settings for how fast the reservations follow the usage.
    """

    def __init__(self, how: Estimation) -> None:
        self.how = how
        self.reservations: dict[str, Vector] = {}
        self._usage: dict[str, Vector] = {}
        self._first_seen_s: dict[str, int] = {}

    def begin(self) -> None:
        """Discard all estimates, because there is a new master."""
        self.reservations.clear()
        self._usage.clear()

    def forget(self, task: str) -> None:
        """Discard the estimate of a task that has stopped."""
        for table in (self._first_seen_s, self.reservations, self._usage):
            table.pop(task, None)

    def frame(self) -> Frozen:
        """Return an `EstimateFrame` for each task that has been measured."""
        return Frozen(
            {
                task: _freeze_estimate(reservation, self._usage[task])
                for task, reservation in self.reservations.items()
            }
        )

    def record_usage(self, differences: Iterable[Difference]) -> None:
        """Store the usage of tasks from new reports."""
        for difference in differences:
            for task, status in difference.changed.items():
                self._usage[task] = vector(status.used)

    def update_reservations(self, state: CellState, *, now_s: int) -> None:
        """Update every reservation by one step. O(tasks)."""
        running = {placement.task: placement.job for placement in state.books.placed()}
        stopped_tasks = [task for task in self._first_seen_s if task not in running]
        for task in stopped_tasks:
            self.forget(task)
        for task, job in running.items():
            age_s = now_s - self._first_seen_s.setdefault(task, now_s)
            if task in self._usage:
                limit = vector(job.request)
                reservation = self.reservations.get(task, limit)
                self.reservations[task] = next_reservation(
                    limit, reservation, self._usage[task], age_s=age_s, how=self.how
                )


@lru_cache(maxsize=1024)  # most estimates are the same in many frames
def _freeze_estimate(reservation: Vector, usage: Vector) -> Frozen:
    return Frozen(reservation=_name_amounts(reservation), usage=_name_amounts(usage))


def _name_amounts(amounts: Vector) -> Frozen:
    return Frozen({name: amount for name, amount in zip(COLUMNS, amounts, strict=True) if amount})
