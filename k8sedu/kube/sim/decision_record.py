"""The latest decision of each controller, for the frames of a run.

A decision is not a step, so it changes no digest. A decision to wait writes nothing, and first
appears in the frame of a later step. Its `time_us` says when it was made.
"""

from __future__ import annotations

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.trace import Frozen

LASTING_REFUSALS = ("Forbidden", "Invalid")
"""The reasons of errors that a retry does not cure, unlike a conflict or a timeout."""


class DecisionRecord:
    """Object, such as `Deployment/default/web` → the decision about it."""

    def __init__(self) -> None:
        self._decisions: dict[str, Frozen] = {}
        self._frame: Frozen | None = Frozen()

    def put(self, name: str, decision: SyncDecision, now_us: int) -> None:
        """Record a decision. One that only repeats a wait keeps the time of the first."""
        previous = self._decisions.get(name)
        latest = decision.to_frame()
        if previous is None or decision.stance == "acts" or previous.without("time_us") != latest:
            self._set(name, latest.evolve(time_us=now_us))

    def refuse(self, name: str, error: ApiError) -> None:
        """Add the API server's `refusal` to a decision that it does not allow."""
        decision = self._decisions.get(name)
        if decision is not None and decision.stance == "acts" and error.reason in LASTING_REFUSALS:
            self._set(name, decision.evolve(refusal=str(error)))

    def drop(self, name: str) -> None:
        """Forget the decision about a deleted object."""
        if self._decisions.pop(name, None) is not None:
            self._frame = None

    def clear(self) -> None:
        """Forget all decisions, as a controller manager does when it stops."""
        self._decisions = {}
        self._frame = None

    def frame(self) -> Frozen:
        """Return all decisions. Frames share the result until the next change."""
        if self._frame is None:
            self._frame = Frozen(self._decisions)
        return self._frame

    def _set(self, name: str, decision: Frozen) -> None:
        self._decisions[name] = decision
        self._frame = None
