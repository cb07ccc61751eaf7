"""One event of a run, with the state of the model after it."""

from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.trace.frozen import Frozen


class NoFramesError(K8sEduError, ValueError):
    """Raised by views that need frames if the run was recorded without them."""


class Step(NamedTuple):
    """One event in a run, and the state of the model after it.

    `kind` is a technical term ("election_timeout"), and `actor` is the name of the component ("n1",
    or "" for the whole model). `frame` is None in large experiments that only count steps.

    >>> Step(0, 1_500, "election_timeout", "n1", Frozen(term=1), None).time_ms
    1.5
    """

    index: int  # type: ignore[assignment]  # hides tuple.index, which steps do not need
    time_us: int
    kind: str
    actor: str
    detail: Frozen
    frame: Frozen | None

    @property
    def time_ms(self) -> float:
        """The time in milliseconds."""
        return self.time_us / 1000

    def expect_frame(self) -> Frozen:
        """Return the frame. Views that need the frame call this method.

        Raises:
            NoFramesError: the run was recorded without frames.
        """
        if self.frame is None:
            raise NoFramesError(
                f"step {self.index} ({self.kind}) has no frame; simulate the run again with"
                " frames=True."
            )
        return self.frame
