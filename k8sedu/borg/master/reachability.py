"""Track which machines answer polls, and how fast the master gives up on the others.

If a machine does not answer several polls, the master considers it down and places its tasks
elsewhere. But the master cannot distinguish a thousand failed machines from one broken switch, and
behind a broken switch the tasks still run. So the master gives up on unreachable machines one by
one, with a pause in between. It gives up on a single machine at once, but when a whole row is
unreachable, most machines return before their turn.

Source: Verma et al., EuroSys 2015, sections 3.3 (missed polls) and 4 ("rate-limits finding new
places for tasks from machines that become unreachable, because it cannot distinguish between
large-scale machine failure and a network partition").
Left out: disruptions per job, which Borg counts as well.
"""

from collections.abc import Iterable

from k8sedu.errors import K8sEduError

MISSED_MAX = 3
DRAIN_EVERY_MS = 10_000


class ReachabilityError(K8sEduError, ValueError):
    """Raised for invalid settings."""


class Reachability:
    """The elected master's view of which machines answer. It is not in the log: a new master first
    assumes that all machines answer.

    >>> watch = Reachability(missed_max=2, drain_every_ms=5_000)
    >>> (
    ...     watch.record_missed_poll("m1"),
    ...     watch.record_missed_poll("m1"),
    ...     watch.record_missed_poll("m2"),
    ...     watch.record_missed_poll("m2"),
    ... )
    (False, True, False, True)
    >>> watch.due(now_ms=0), watch.due(now_ms=1_000), watch.due(now_ms=5_000)
    ('m1', None, 'm2')

    Args:
        missed_max: number of missed polls in a row that make a machine unreachable.
        drain_every_ms: minimum time between giving up on two machines; with 0, the master gives up
            on all at once.
    """

    def __init__(
        self, *, missed_max: int = MISSED_MAX, drain_every_ms: int = DRAIN_EVERY_MS
    ) -> None:
        if missed_max < 1 or drain_every_ms < 0:
            raise ReachabilityError(
                f"missed_max is {missed_max} and drain_every_ms is {drain_every_ms}, but they must"
                " be at least 1 and 0, respectively"
            )
        self.missed_max = missed_max
        self.drain_every_ms = drain_every_ms
        self.counts: dict[str, int] = {}
        self.silent: dict[str, None] = {}
        """Unreachable machines that the master has not given up on yet, in the order in which they
        became unreachable.
        """
        self._last_drain_ms: int | None = None

    def record_missed_poll(self, machine: str) -> bool:
        """Count a missed poll; return True if it makes the machine unreachable."""
        self.counts[machine] = count = self.counts.get(machine, 0) + 1
        if count != self.missed_max:
            return False
        self.silent[machine] = None
        return True

    def record_answered_poll(self, machine: str) -> bool:
        """Record an answered poll; return True if the machine had been unreachable."""
        was_silent = self.counts.pop(machine, 0) >= self.missed_max
        self.silent.pop(machine, None)
        return was_silent

    def due(self, *, now_ms: int) -> str | None:
        """Return the next machine to give up on, or None if it is too early or there is none."""
        if not self.silent:
            return None
        if self._last_drain_ms is not None and now_ms - self._last_drain_ms < self.drain_every_ms:
            return None
        self._last_drain_ms = now_ms
        machine = next(iter(self.silent))
        del self.silent[machine]
        return machine

    def reset(self, machines: Iterable[str] = ()) -> None:
        """Reset the state for a new master. The new master knows only the machines on which an
        earlier master gave up.
        """
        self.counts = dict.fromkeys(machines, self.missed_max)
        self.silent.clear()
        self._last_drain_ms = None
