"""A lab's own example opens with only the parts of its picture that the first action needs.

A lab that is given a script, objects or parts shows those, so only the bare call hides anything.
"""

from collections.abc import Callable
from functools import wraps

from k8sedu.stage.widgets.script_lab import ScriptLab

EXAMPLE_ARGUMENTS = frozenset({"language", "seed", "size"})
"""The arguments with which a lab still opens on its own example."""


def hides_at_first[**P, Lab: ScriptLab](
    parts: str,
) -> Callable[[Callable[P, Lab]], Callable[P, Lab]]:
    """Let a function open its example without these parts, until an action changes them."""

    def decorate(function: Callable[P, Lab]) -> Callable[P, Lab]:
        @wraps(function)
        def open_lab(*args: P.args, **kwargs: P.kwargs) -> Lab:
            lab = function(*args, **kwargs)
            is_example = not args and kwargs.keys() <= EXAMPLE_ARGUMENTS
            if is_example:
                lab.defer_parts(parts)
            return lab

        return open_lab

    return decorate
