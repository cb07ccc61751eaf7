"""The state to which "start afresh" returns a lab."""

from typing import Any, NamedTuple

from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.history import History


class Beginning(NamedTuple):
    """A laboratory as the notebook's code opened it, before the reader's first action."""

    state: dict[str, Any]
    film: Document
    step: int
    events: int
    """The number of events up to then."""


def copy_state(state: dict[str, Any]) -> dict[str, Any]:
    """Copy a laboratory's attributes. Only dicts and the history are really copied, because all
    other values are replaced and never modified.
    """
    return {
        name: value.copy() if isinstance(value, dict | History) else value
        for name, value in state.items()
    }
