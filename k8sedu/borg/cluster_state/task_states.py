"""The life cycle of a task: pending, running, dead, and the events between these states.

A task that is evicted, fails, or is lost with its machine becomes pending again, not dead, so Borg
restarts it. A task is dead only if the user kills it, it finishes, or its submission is rejected.

Source: Verma et al., EuroSys 2015, section 2.3, Figure 2.
"""

from typing import Literal

from k8sedu.errors import K8sEduError

type State = Literal["", "pending", "running", "dead"]

TRANSITIONS: dict[tuple[State, str], State] = {
    ("", "submit"): "pending",
    ("", "reject"): "dead",
    ("pending", "schedule"): "running",
    ("pending", "update"): "pending",
    ("pending", "kill"): "dead",
    ("running", "update"): "running",
    ("running", "evict"): "pending",
    ("running", "fail"): "pending",
    ("running", "lost"): "pending",
    ("running", "finish"): "dead",
    ("running", "kill"): "dead",
    ("dead", "submit"): "pending",
}
"""Maps a state and an event to the next state: Figure 2 of the paper as a table."""


class TransitionError(K8sEduError, ValueError):
    """Raised for an event that is not possible in the task's state."""


def next_state(state: State, event: str) -> State:
    """Return the state after an event.

    >>> next_state("running", "evict"), next_state("running", "finish")
    ('pending', 'dead')

    Raises:
        TransitionError: see the class.
    """
    if (state, event) not in TRANSITIONS:
        possible = ", ".join(
            allowed_event for source_state, allowed_event in TRANSITIONS if source_state == state
        )
        raise TransitionError(
            f"{event!r} cannot happen to a task that is {state or 'new'!r}; possible events:"
            f" {possible}"
        )
    return TRANSITIONS[state, event]
