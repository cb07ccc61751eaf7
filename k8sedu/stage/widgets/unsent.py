"""Let `ipywidgets.embed` find the players that no notebook has shown yet.

ipywidgets knows a widget only once it is sent, and sending a player draws all its frames. An export
collects the state of all known widgets before it looks at its views, and offers no hook. So this
module wraps the method that collects the state.
"""

import gc
import sys
from collections.abc import Callable
from functools import cache, wraps
from typing import Any
from weakref import WeakKeyDictionary

_senders: WeakKeyDictionary[Any, Callable[[Any], None]] = WeakKeyDictionary()


def send_before_export(widget: Any, send: Callable[[Any], None]) -> None:
    """Call `send(widget)` before the state of all widgets is exported, if it is still in use."""
    if ipywidgets := sys.modules.get("ipywidgets"):  # a live page has no ipywidgets
        _wrap_manager_state(ipywidgets.Widget)
        _senders[widget] = send


@cache
def _wrap_manager_state(widget_class: Any) -> None:
    collect_state = widget_class.get_manager_state

    @wraps(collect_state)
    def send_and_collect(drop_defaults: bool = False, widgets: Any = None) -> Any:  # noqa: FBT001, FBT002 (the signature of ipywidgets)
        # The class itself asks when a notebook is reloaded, which needs only the widgets it shows.
        is_reload = sys._getframe(1).f_globals.get("__name__") == widget_class.__module__
        if widgets is None and not is_reload:
            gc.collect()  # a discarded player is a reference cycle, and must not be drawn
            while _senders:
                widget, send = _senders.popitem()
                send(widget)
        return collect_state(drop_defaults=drop_defaults, widgets=widgets)

    widget_class.get_manager_state = staticmethod(send_and_collect)
