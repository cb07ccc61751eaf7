"""What a controller decides in one sync, as a value: what it wants, what it counts, and why it acts
or waits.

A real controller only logs a part of this. Here, pictures and explanations read the value, so that
they need no arithmetic of their own. Each controller lists its reasons and facts beside its plan.
"""

from typing import Literal, NamedTuple

from k8sedu.trace import Frozen

type Stance = Literal["acts", "waits", "rests"]
"""A controller that rests has reached the desired state. One that waits has not."""


class SyncDecision(NamedTuple):
    """The decision about one object. It is made before the controller writes anything.

    >>> SyncDecision("acts", "too_few", wanted=3, counted=2, facts=Frozen(change=1)).to_frame()
    Frozen(stance='acts', reason='too_few', wanted=3, counted=2, change=1)
    """

    stance: Stance
    reason: str
    wanted: int
    """The desired number of Pods."""
    counted: int
    """The number that the controller has compared it with. It comes from the controller's cache."""
    facts: Frozen = Frozen()

    def to_frame(self) -> Frozen:
        """Return the decision as a run records it."""
        return Frozen(
            stance=self.stance,
            reason=self.reason,
            wanted=self.wanted,
            counted=self.counted,
            **self.facts,
        )
