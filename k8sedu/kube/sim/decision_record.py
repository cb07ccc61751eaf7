"""The latest decision of each controller, for the frames of a run.

A decision is not a step, so it changes no digest. A decision to wait writes nothing, and first
appears in the frame of a later step. Its `time_us` says when it was made.
"""

import json
from zlib import crc32

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.trace import Frozen

LASTING_REFUSALS = ("Forbidden", "Invalid")
"""The reasons of errors that a retry does not cure, unlike a conflict or a timeout."""
LASTING_US = 100_000
"""Any other error counts once every attempt has failed for this long. A cache catches up sooner."""


def read_generation(api_object: ApiObject) -> int:
    """Return a number that changes with an object's spec."""
    if api_object.metadata.generation:
        return api_object.metadata.generation
    # The API server counts no generations for an autoscaler.
    spec = api_object.document().get("spec")
    return crc32(json.dumps(spec, sort_keys=True, default=str).encode())


class DecisionRecord:
    """Object, such as `Deployment/default/web` → the decision about it."""

    def __init__(self) -> None:
        self._decisions: dict[str, Frozen] = {}
        self._frame: Frozen | None = Frozen()
        self._failing_since_us: dict[str, int] = {}
        """Object → the first of the attempts that have failed in a row."""
        self._unsure_names: set[str] = set()
        """The objects whose controller has created something, but was answered with an error."""
        self._failed_names: set[str] = set()
        """The objects whose latest attempt has failed."""

    def put(self, name: str, decision: SyncDecision, now_us: int, *, generation: int) -> None:
        """Record a decision about one generation of an object's spec. A decision that only repeats
        a wait keeps the time of the first.
        """
        if name not in self._failed_names:
            self._failing_since_us.pop(name, None)
        self._failed_names.discard(name)
        previous = self._decisions.get(name)
        latest = decision.to_frame().evolve(generation=generation)
        if name in self._unsure_names and decision.stance == "acts":
            latest = latest.evolve(is_unsure=True)
        if previous is None or decision.stance == "acts" or previous.without("time_us") != latest:
            self._set(name, latest.evolve(time_us=now_us))

    def refuse(self, name: str, error: ApiError, now_us: int) -> None:
        """Note that a write has failed. If that lasts, the decision gets the message of the error
        as its `refusal`, and the reason of the error as its `error`.
        """
        decision = self._decisions.get(name)
        if decision is None or decision.stance != "acts":
            return
        self._failed_names.add(name)
        since_us = self._failing_since_us.setdefault(name, now_us)
        if error.reason in LASTING_REFUSALS or now_us - since_us >= LASTING_US:
            self._set(name, decision.evolve(refusal=str(error), error=error.reason))

    def note_lost_response(self, name: str) -> None:
        """Mark all later actions about an object as `is_unsure`: their count may lack a Pod."""
        self._unsure_names.add(name)

    def drop(self, name: str) -> None:
        """Forget the decision about a deleted object."""
        self._failed_names.discard(name)
        self._unsure_names.discard(name)
        self._failing_since_us.pop(name, None)
        if self._decisions.pop(name, None) is not None:
            self._frame = None

    def clear(self) -> None:
        """Forget all decisions, as a controller manager does when it stops."""
        self._decisions = {}
        self._failed_names = set()
        self._failing_since_us = {}
        self._frame = None

    def frame(self) -> Frozen:
        """Return all decisions. Frames share the result until the next change."""
        if self._frame is None:
            self._frame = Frozen(self._decisions)
        return self._frame

    def _set(self, name: str, decision: Frozen) -> None:
        self._decisions[name] = decision
        self._frame = None
