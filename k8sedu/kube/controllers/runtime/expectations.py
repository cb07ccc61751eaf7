"""Expectations: writes by a controller that its cache does not yet include.

Suppose a controller creates three Pods and immediately syncs again. Its cache is slightly behind
and contains none of them, so it would create three more. To prevent this, it remembers how many
creations and which deletions it expects to see, and does not change the number of Pods until all
these events have arrived. If one never arrives, it continues after five minutes.

Source: kubernetes, pkg/controller/controller_utils.go (ControllerExpectations,
UIDTrackingControllerExpectations).
"""

from collections.abc import Iterable
from typing import NamedTuple

TIMEOUT_MS = 300_000


class Expected(NamedTuple):
    """The expected events of one owner."""

    creations: int
    deletions: frozenset[str]
    """The UIDs of the Pods whose deletion is expected."""
    since_ms: int


class Expectations:
    """The events that are still expected for each owner.

    >>> expectations = Expectations()
    >>> expectations.expect("default/web", creations=1, now_ms=0)
    >>> (
    ...     expectations.are_met("default/web", now_ms=0),
    ...     expectations.are_met("default/web", now_ms=300_001),
    ... )
    (False, True)
    >>> expectations.observe_creation("default/web")
    >>> expectations.are_met("default/web", now_ms=0)
    True
    """

    def __init__(self, *, timeout_ms: int = TIMEOUT_MS) -> None:
        self.timeout_ms = timeout_ms
        """How long the controller waits for the events of an owner."""
        self._expected: dict[str, Expected] = {}

    def expect(
        self, key: str, *, creations: int = 0, deletions: Iterable[str] = (), now_ms: int
    ) -> None:
        """Record the writes that the controller is about to make for an owner."""
        self._expected[key] = Expected(creations, frozenset(deletions), now_ms)

    def observe_creation(self, key: str, number: int = 1) -> None:
        """Count creations that were observed or that failed."""
        expected = self._expected.get(key)
        if expected is not None:
            self._expected[key] = expected._replace(creations=expected.creations - number)

    def observe_deletion(self, key: str, uid: str) -> None:
        """Count a deletion that was observed or that failed."""
        expected = self._expected.get(key)
        if expected is not None and uid in expected.deletions:
            self._expected[key] = expected._replace(deletions=expected.deletions - {uid})

    def forget(self, key: str) -> None:
        """Forget a deleted owner."""
        self._expected.pop(key, None)

    def are_met(self, key: str, *, now_ms: int) -> bool:
        """Return whether all expected events have arrived or the timeout has passed."""
        expected = self._expected.get(key)
        return (
            expected is None
            or (expected.creations <= 0 and not expected.deletions)
            or now_ms - expected.since_ms > self.timeout_ms
        )
