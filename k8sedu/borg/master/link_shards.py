"""Link shards: each polls a part of the ten thousand borglets and forwards only the changes to the
master.

Each of the five Borgmaster replicas runs one. A shard polls its borglets, compares each full report
with the previous one, and sends only the *difference* to the elected master; usually there is none.
After each election, the borglets are divided among the shards again.

A shard keeps the last report of each borglet, but it can lose them safely: an empty shard forwards
the next report in full, and after that only differences again. So there is no state to save or hand
over. This is what the paper means by stateless.

In a large cell, the *set* of borglets is divided; each machine still has one borglet. A shard's
work is its part of all reports. The master's work depends only on the number of changes, not on the
number of shards. `k8sedu.borg.master.polling` counts both.

Source: Verma et al., EuroSys 2015, section 3.3 ("each Borgmaster replica runs a stateless link
shard").
Left out: how a shard detects a broken connection; a poll is either answered or not.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from k8sedu.borg.machine.borglet import Report, Running
from k8sedu.errors import K8sEduError, choices
from k8sedu.language import plural


class ShardError(K8sEduError, ValueError):
    """Raised for a report from a borglet of a different shard, or if there are no shards."""


class Difference(NamedTuple):
    """The changes on one machine since the last report: new or changed tasks, and removed tasks.
    `whole` is True if the shard had no earlier report, so `changed` contains all tasks.
    """

    machine: str
    changed: Mapping[str, Running]
    gone: tuple[str, ...] = ()
    whole: bool = False

    @property
    def items(self) -> int:
        """Number of lines in the message, including the one with the machine's name."""
        return 1 + len(self.changed) + len(self.gone)


def difference(old: Report | None, new: Report) -> Difference | None:
    """Return the part of a report to forward; None if nothing has changed. O(tasks).

    >>> old, new = (
    ...     Report("m1", {"a/0": Running(), "b/0": Running()}),
    ...     Report("m1", {"b/0": Running("finished")}),
    ... )
    >>> found = difference(old, new)
    >>> list(found.changed), found.gone, found.items
    (['b/0'], ('a/0',), 3)
    """
    if old is None:
        return Difference(new.machine, dict(new.tasks), whole=True)
    if old.tasks == new.tasks:
        return None
    changed_tasks = {
        task: status for task, status in new.tasks.items() if old.tasks.get(task) != status
    }
    removed_tasks = tuple(task for task in old.tasks if task not in new.tasks)
    return Difference(new.machine, changed_tasks, removed_tasks)


class LinkShard:
    """The link shard of one replica, which polls a part of the borglets.

    >>> shard = LinkShard("b1")
    >>> shard.take_over(["m1", "m2"])
    >>> report = Report("m1", {"web/0": Running()})
    >>> shard.receive(report).whole, shard.receive(report)
    (True, None)
    """

    def __init__(self, name: str) -> None:
        self.name = name
        self.machines: tuple[str, ...] = ()
        self._assigned_machines: dict[str, None] = {}
        self.last_reports: dict[str, Report] = {}

    def take_over(self, machines: Iterable[str]) -> None:
        """Start polling these borglets, without any earlier reports."""
        self.machines = tuple(machines)
        self._assigned_machines = dict.fromkeys(self.machines)
        self.last_reports.clear()

    def receive(self, report: Report) -> Difference | None:
        """Return the difference between a borglet's report and its previous one.

        Raises:
            ShardError: the borglet belongs to a different shard.
        """
        if report.machine not in self._assigned_machines:
            raise ShardError(
                f"{self.name} got a report from {report.machine}"
                f"{choices(self.machines[:5], nothing='it is not responsible for any machine')}"
            )
        changes = difference(self.last_reports.get(report.machine), report)
        self.last_reports[report.machine] = report
        return changes

    def lose(self, machine: str) -> None:
        """Forget the last report of a borglet that did not answer. Its next report is forwarded in
        full.
        """
        self.last_reports.pop(machine, None)


def divide_among_shards(
    machines: Sequence[str], shards: Sequence[str], *, election: int = 0
) -> dict[str, tuple[str, ...]]:
    """Divide the borglets among the shards. The parts differ in size by at most one, and change
    with each election.

    >>> divide_among_shards(["m1", "m2", "m3", "m4", "m5"], ["b1", "b2"])
    {'b1': ('m1', 'm3', 'm5'), 'b2': ('m2', 'm4')}
    >>> divide_among_shards(["m1", "m2", "m3"], ["b1", "b2"], election=1)["b1"]
    ('m2',)

    Raises:
        ShardError: there are no shards.
    """
    if not shards:
        raise ShardError(
            f"got {plural(len(machines), 'borglet')} but no link shards; at least one is required"
        )
    count = len(shards)
    # Deal the machines like cards; each election starts the deal one shard further on.
    return {
        shard: tuple(machines[(position - election) % count :: count])
        for position, shard in enumerate(shards)
    }
