"""The result of a check: whether the task is done, and the reply to show."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple


class Verdict(NamedTuple):
    """The result of a check."""

    is_done: bool
    reply: str = ""
    """The name of the `not yet` part to show; by default the one without a name."""
    values: Mapping[str, object] = MappingProxyType({})


def verdict(is_done: bool, reply: str = "", /, **values: object) -> Verdict:  # noqa: FBT001 (reads like a sentence in a check)
    """Return the result of a check, with values for `{name}` in the texts of the task.

    >>> verdict(False, "created", ready=3).values
    {'ready': 3}
    """
    return Verdict(is_done, reply, values)
