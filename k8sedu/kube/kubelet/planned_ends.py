"""How and when the processes of a Pod will end, as far as that is known."""

from bisect import insort
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.kubelet.observed import ContainerRecord, ExitCause

_AT_MS = attrgetter("at_ms")


class End(NamedTuple):
    """How and when a process will end, if that is known."""

    at_ms: int
    exit_code: int
    reason: str
    cause: ExitCause = ""

    def apply_to(self, record: ContainerRecord) -> ContainerRecord:
        """Return the record of a container with the facts of this end."""
        return record._replace(
            finished_ms=self.at_ms, exit_code=self.exit_code, reason=self.reason, cause=self.cause
        )


def make_exit(at_ms: int, exit_code: int) -> End:
    """Return the end of a process that exits by itself."""
    return End(at_ms, exit_code, "Error" if exit_code else "Completed")


class PlannedEnds:
    """The ends that await each container, by its ID. Only the earliest one happens.

    >>> ends = PlannedEnds()
    >>> ends.add("app", make_exit(1_000, 0), or_else=End(30_000, 137, "Error", "sigkill"))
    >>> ends.next_ms, ends.withdraw_exit("app").at_ms, ends.next_ms
    (1000, 1000, 30000)
    """

    def __init__(self) -> None:
        self._ends: dict[str, list[End]] = {}
        self._fallbacks: dict[str, dict[End, End]] = {}
        """Container → an exit that can wait → the end that comes if it waits too long."""

    @property
    def next_ms(self) -> int | None:
        """The time when the next container ends."""
        return min((ends[0].at_ms for ends in self._ends.values()), default=None)

    def find_first(self, container_id: str) -> End | None:
        """Return the end that a container will have, unless something changes."""
        ends = self._ends.get(container_id)
        return ends[0] if ends else None

    def add(self, container_id: str, end: End, *, or_else: End | None = None) -> None:
        """Plan an end. With `or_else`, it is an exit that can wait until that later end."""
        insort(self._ends.setdefault(container_id, []), end, key=_AT_MS)
        if or_else is not None and end.at_ms < or_else.at_ms:
            self._fallbacks.setdefault(container_id, {})[end] = or_else

    def withdraw_exit(self, container_id: str) -> End | None:
        """Take back an exit that can wait, and return it. The caller plans it again in time."""
        fallbacks = self._fallbacks.pop(container_id, {})
        for end, fallback in fallbacks.items():
            self.cancel(container_id, end)
            self.add(container_id, fallback)
        return min(fallbacks, key=_AT_MS, default=None)

    def cancel(self, container_id: str, end: End | None) -> None:
        """Remove one end of a container."""
        if other_ends := [other for other in self._ends.pop(container_id, ()) if other != end]:
            self._ends[container_id] = other_ends

    def clear(self, container_id: str) -> None:
        """Remove all ends of a container."""
        self._ends.pop(container_id, None)
        self._fallbacks.pop(container_id, None)

    def list_due(self, now_ms: int) -> list[tuple[str, End]]:
        """Return the containers whose time is up, each with its end."""
        firsts = ((container_id, ends[0]) for container_id, ends in self._ends.items())
        return [(container_id, end) for container_id, end in firsts if end.at_ms <= now_ms]
