"""Places in the work of a component, such as its second request, or the moment before its first
write.

To find out which faults a controller cannot handle, a fault has to happen exactly between two of
its writes. A time such as "at 4.203 s" does not identify this moment reliably, because every change
of the run shifts it. "After write 3" remains the same place when other lines of the run are
removed, and it shows what matters.

Source: Sieve (OSDI 2022), which injects faults at such places in the work of real controllers.
"""

from collections import Counter
from collections.abc import Callable
from typing import Any, Literal, Protocol

type Moment = Literal["request", "before write", "write"]
"""`request`: the component sends a request. `before write`: it sends a request that changes
something. `write`: the API server has executed such a request.
"""
type Action = Callable[[Any], bool | None]
"""A function that is called at a place, with the component's connection. It returns whether the
component gets no response to its request.
"""


class Places:
    """Counts the places that one component has passed, and calls the functions that are planned for
    later ones.

    >>> places, seen = Places(), []
    >>> places.plan("write", 2, lambda connection: seen.append(connection))
    >>> places.reach("write", "first"), places.reach("write", "second"), seen
    (False, False, ['second'])
    """

    def __init__(self) -> None:
        self.passed: Counter[Moment] = Counter()
        """Kind of place → how often the component has passed it."""
        self.late_us: dict[str, int] = {}
        """Kind of object → the additional delay of the component's notifications."""
        self.behind: StaleServer | None = None
        """The outdated API server from which the component lists its objects, or None if it lists
        current ones.
        """
        self._planned: dict[tuple[Moment, int], list[Action]] = {}

    def plan(self, moment: Moment, count: int, action: Action) -> None:
        """Call a function when the component passes this kind of place for the `count`-th time from
        now on.
        """
        passed_count = self.passed["write" if moment == "before write" else moment]
        self._planned.setdefault((moment, passed_count + count), []).append(action)

    def reach(self, moment: Moment, connection: object) -> bool:
        """Count a place, and call the functions that are planned for this place. Return whether the
        component gets no response to its request.

        A write that the API server rejects does not count, so the next attempt has the same number.
        """
        if moment == "before write":
            self.passed[moment] = self.passed["write"]
        self.passed[moment] += 1
        actions = self._planned.pop((moment, self.passed[moment]), ())
        # A list, because every action must run even if an earlier one drops the response.
        is_lost = [action(connection) for action in actions]
        return any(is_lost)


class Events(Protocol):
    """A watch."""

    def receive(self) -> list[Any]:
        """Return the new events."""
        ...

    def close(self) -> None:
        """Close the watch."""


class StaleServer:
    """An API server with outdated data: it lists old versions of objects, and sends newer events
    later.

    >>> past = StaleServer(delay_us=3_000_000)
    >>> past.revisions += [(1_000_000, 5), (2_000_000, 6)]
    >>> past.revision(4_500_000), past.revision(9_000_000), past.revision(0)
    (5, 6, 1)
    """

    def __init__(self, delay_us: int, first: int = 1) -> None:
        self.delay_us = delay_us
        self.first = first
        """The revision at which the API server began to fall behind."""
        self.revisions: list[tuple[int, int]] = []
        """The time and the revision of each write."""

    def revision(self, now_us: int) -> int:
        """Return the revision that the API server has reached."""
        revisions = (
            revision for time_us, revision in self.revisions if time_us <= now_us - self.delay_us
        )
        return max(revisions, default=self.first)


class LateEvents:
    """A watch whose first events arrive only after some time."""

    def __init__(self, events: Events, is_held: Callable[[], bool]) -> None:
        self._events = events
        self._is_held = is_held

    def receive(self) -> list[Any]:
        """Return the new events, or none while they are held back."""
        return [] if self._is_held() else self._events.receive()

    def close(self) -> None:
        """Close the watch."""
        self._events.close()
