"""Carry the reader's choice of an order from the first screen to the kernel, which stores it.

The screen itself is plain HTML, because JupyterLab follows no links inside a widget.
"""

import os
from collections.abc import Callable
from importlib.resources import files

import traitlets

from k8sedu.stage.browser.source import CONNECTION_PARTS, join_parts
from k8sedu.stage.widgets.connection import ConnectedWidget, Message


class Order(ConnectedWidget):
    """An invisible widget that listens to the screen whose key is its `model_id`."""

    _esm = traitlets.Unicode().tag(sync=True)
    key = traitlets.Unicode().tag(sync=True)
    title = traitlets.Unicode().tag(sync=True)

    def __init__(self, title: str, keep: Callable[[str], None]) -> None:
        """Start with the English title of the current order, and call `keep` with each new one."""
        script = (files("k8sedu.course.first_screen") / "order.js").read_text(encoding="utf-8")
        script = join_parts(CONNECTION_PARTS) + script[script.index("\nexport default") :]
        key = os.urandom(16).hex()  # in the first state, because a stalled browser misses updates
        super().__init__(model_id=key, key=key, _esm=script, title=title)
        self.observe(lambda _: keep(self.title), "title")

    def _handle_browser_message(self, _widget: object, content: Message, _buffers: object) -> None:
        self.title = content["title"]
