"""The values from which a lab can be opened again: its arguments, and the reader's actions."""

import json
from typing import Any, NamedTuple

PROMPT = "script"
"""The `control` of a typed line."""
IGNORED = "ignored"
"""The `action` of an event without an effect, such as an undo with nothing to take back."""
RECORDED_CALL = "told"
"""The `action` of an event that records a call from Python. The event's `shape` is the name of the
method, and its `value` contains the arguments as JSON.
"""


class Event(NamedTuple):
    """An action of the reader, with its time in the run.

    It is either `action` on `shape` (a menu item), or `control` set to `value`.
    """

    time_us: int
    step: int
    action: str | None = None
    shape: str | None = None
    control: str | None = None
    value: float | str | bool | None = None
    is_playing: bool = False
    """Whether the film was playing. If so, a question is about the end of the film, not about the
    instant at which the reader asked.
    """


class Recipe(NamedTuple):
    """How to open a laboratory: the name of the function and its arguments."""

    name: str
    positional: tuple[Any, ...]
    named: dict[str, Any]


def keep_unchanged(argument: object) -> object:
    """Return an argument as a recipe stores it, unless its lab has a conversion of its own."""
    return argument


def is_json(value: object) -> bool:
    """Return whether JSON preserves a value. It does not preserve a named tuple, for example, which
    would become a list.
    """
    try:
        return bool(json.loads(json.dumps(value)) == value)
    except TypeError, ValueError:
        return False
