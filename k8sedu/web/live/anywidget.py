"""The part of anywidget that the player uses, for Python inside a page. Messages are sent to the
page instead of a notebook.

The bundle installs this file as `anywidget`, because the real package depends on ipywidgets and
IPython.

Source: `anywidget.AnyWidget`, `ipywidgets.Widget.send` and `on_msg`.
Left out: buffers, the effect of a layout, and several views of one widget.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import traitlets


class Layout(dict[str, Any]):
    """A widget's layout, which a page ignores."""

    def close(self) -> None:
        """Do nothing: the page has no model for it."""


class AnyWidget(traitlets.HasTraits):
    """A widget whose front end is the surrounding page."""

    def __init__(self, **state: Any) -> None:
        """Set the traits, and send every later change to the page."""
        self.tell: Callable[[str, dict[str, Any]], None] = lambda kind, content: None  # noqa: ARG005 (nobody listens yet)
        """Sends a "state" or a "message" to the page. It is replaced when the page connects."""
        self._callbacks: list[Callable[[object, dict[str, Any], object], None]] = []
        self._model_id = str(state.pop("model_id", ""))
        self.layout = Layout(state.pop("layout", {}))
        super().__init__(**state)
        self.observe(
            lambda change: self.tell("state", {change.name: change.new}),
            list(self.traits(sync=True)),
        )

    @property
    def model_id(self) -> str:
        """The id that the widget was given."""
        return self._model_id

    def open(self) -> None:
        """Do nothing: the page already has the widget."""

    def close(self) -> None:
        """Do nothing: only the page refers to the widget."""

    @contextmanager
    def hold_sync(self) -> Iterator[None]:
        """Send all changes of this block together, at its end."""
        send_now = self.tell
        pending_state = dict[str, Any]()

        def hold(kind: str, content: dict[str, Any]) -> None:
            if kind == "state":
                pending_state.update(content)
            else:
                send_now(kind, content)

        self.tell = hold
        try:
            yield
        finally:
            self.tell = send_now
            if pending_state:
                send_now("state", pending_state)

    def on_msg(self, callback: Callable[[object, dict[str, Any], object], None]) -> None:
        """Register a function that is called with every message from the page."""
        self._callbacks.append(callback)

    def send(self, content: dict[str, Any], buffers: object = None) -> None:  # noqa: ARG002 (as the real one has it)
        """Send a message to the page."""
        self.tell("message", content)

    def hear(self, content: dict[str, Any]) -> None:
        """Handle a message from the page."""
        for callback in self._callbacks:
            callback(self, content, None)
