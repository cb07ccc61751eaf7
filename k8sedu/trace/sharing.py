"""Shared parts of frames: a part is rebuilt only after its values have changed.

A run has a frame after each step, and a step changes only a few values. So a frame reuses most
parts of the previous one. This saves time and memory, and makes frames fast to compare, since
unchanged parts are the same objects.
"""

from collections.abc import Callable
from typing import Any


class Shared[PartT]:
    """Parts of one kind, each stored under a name. `get` costs only one comparison if nothing has
    changed.

    >>> from k8sedu.trace import Frozen
    >>> nodes = Shared(lambda is_ready, pods: Frozen(is_ready=is_ready, pods=pods))
    >>> first = nodes.get("n1", True, ("web",))
    >>> nodes.get("n1", True, ("web",)) is first, nodes.get("n1", False, ("web",))
    (True, Frozen(is_ready=False, pods=('web',)))

    Args:
        build: builds a part from its values, and depends on nothing else. The values must be
            immutable, as in a `Frozen`.
    """

    def __init__(self, build: Callable[..., PartT]) -> None:
        self._build = build
        self._last: dict[str, tuple[tuple[Any, ...], PartT]] = {}
        """Name → the most recent part, preceded by the values that it was built from."""

    def get(self, name: str, *values: Any) -> PartT:
        """Return the part for these values. If they have not changed since the last frame, this is
        the same object as in that frame.
        """
        last = self._last.get(name)
        if last is not None:
            last_values, part = last
            if last_values == values:
                return part
        part = self._build(*values)
        self._last[name] = (values, part)
        return part

    def forget(self, name: str) -> None:
        """Delete a stored part that frames no longer contain."""
        self._last.pop(name, None)
