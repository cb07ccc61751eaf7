"""Close the widgets of `ipywidgets.interact` when it redraws.

`interact` clears its output, but a widget stays in the kernel and in the browser until it is
closed. Without this module, every move of a slider would leave a whole animation behind.
"""

import inspect
import traceback
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:  # a live page has no ipywidgets
    from ipywidgets import DOMWidget, Output


def close_at_next_redraw(widget: DOMWidget) -> None:
    """If `interact` is creating this widget, close it when the function is called again."""
    output = _output_being_drawn()
    if output is None:
        return

    def close(change: Any) -> None:
        if change.new:  # an output has the id of a message only while it captures
            output.unobserve(close, "msg_id")
            widget.close()
            widget.layout.close()

    output.observe(close, "msg_id")


def _output_being_drawn() -> Output | None:
    """Return the output of the `interact` or `interactive_output` among our callers. ipywidgets
    has no function for this, and other outputs may keep their widgets on purpose.
    """
    for frame, _ in traceback.walk_stack(inspect.currentframe()):
        if frame.f_globals.get("__name__") == "ipywidgets.widgets.interaction":
            names = frame.f_locals
            return getattr(names.get("self"), "out", names.get("out"))
    return None
