"""Let cells and the browser take turns at the widgets.

JupyterLab can deliver a widget's messages in a second thread while a cell runs ("Kernel Comms over
subshells"). All widgets share one lock: an action in a lab also changes cards, files and the
default releases, and users link widgets in any direction, so a lock for each could deadlock.
"""

from collections.abc import Callable
from functools import wraps
from inspect import isfunction
from threading import RLock
from typing import Any, Concatenate

TURN = RLock()
DISPLAY_METHODS = ("_ipython_display_", "_repr_mimebundle_")


def takes_turn[**P, Result](function: Callable[P, Result]) -> Callable[P, Result]:
    """Run a function while no other thread uses a widget."""

    @wraps(function)
    def run_in_turn(*args: P.args, **kwargs: P.kwargs) -> Result:
        with TURN:
            return function(*args, **kwargs)

    return run_in_turn


def lock_public_members(widget_class: type) -> None:
    """Make the public methods and properties of a class hold their widget's `_turn`."""
    for name, member in tuple(vars(widget_class).items()):
        if name.startswith("_") and name not in DISPLAY_METHODS:
            continue
        if isfunction(member):
            setattr(widget_class, name, _lock_method(member))
        elif isinstance(member, property) and member.fget:
            setattr(widget_class, name, member.getter(_lock_method(member.fget)))


def _lock_method[**P, Result](
    method: Callable[Concatenate[Any, P], Result],
) -> Callable[Concatenate[Any, P], Result]:
    @wraps(method)
    def run_in_turn(widget: Any, /, *args: P.args, **kwargs: P.kwargs) -> Result:
        with widget._turn:
            return method(widget, *args, **kwargs)

    return run_in_turn
