"""A widget that agrees with its browser, even if messages are lost, repeated or delayed.

Each page that shows the widget is a *sender*. It numbers its requests, and sends the next one only
after the reply to the last (`js/requests.js`). So Python recognizes a repeated request, and repeats
the reply without acting again.

Each trait has a *version*, which rises whenever the trait is sent. Every message lists the
versions, so a browser notices what it has missed, and asks for it (`js/connection.js`).

| from the browser | from Python |
|---|---|
| `sender`, `number`, and a `request`, `changes` of traits or both | `sender`, `number`, the reply |
| `sender`, `check`, and the versions that it has `seen` if in doubt | the newer traits; `check` |
| a request without a sender | what the widget sends, without a number |
"""

import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import count
from typing import TYPE_CHECKING, Any, NamedTuple

import anywidget

from k8sedu.language import Words
from k8sedu.stage.widgets.reruns import CELL_WIDGETS
from k8sedu.stage.widgets.turns import TURN, lock_public_members

type Message = dict[str, Any]
STAMP = "k8sedu_stamp"
"""The entry of a widget's state that has the versions; see `js/mirror.js`."""
INTERRUPTED = Words(
    "The kernel was interrupted before it had finished; please try again.",
    "内核在完成之前被中断了；请再试一次。",
)


class Handled(NamedTuple):
    """The last request of a sender."""

    number: int
    reply: Message


@dataclass
class Ledger:
    """What a widget has told its browsers."""

    versions: dict[str, int] = field(default_factory=dict)
    handled: dict[str, Handled] = field(default_factory=dict)
    """Sender → its last request."""
    open_reply: Message | None = None
    """The reply so far, while a numbered request is being handled."""
    stamp_numbers: Iterator[int] = field(default_factory=count)


class ConnectedWidget(anywidget.AnyWidget):
    """A widget that handles each request once, and one call or message at a time."""

    _turn = TURN
    k8sedu_stamp = None  # `ipywidgets.embed` reads each key of the state as an attribute; see STAMP

    def __init_subclass__(cls, **options: Any) -> None:
        """Make the methods of every kind of widget wait for their turn."""
        super().__init_subclass__(**options)
        lock_public_members(cls)

    def __init__(self, **state: Any) -> None:
        """Listen to the browser."""
        self._ledger = Ledger()
        super().__init__(**state)
        self.on_msg(self._receive_message)

    if not TYPE_CHECKING:  # mypy would otherwise accept any misspelled attribute

        def __setattr__(self, name: str, value: object) -> None:
            """Set a trait and call its observers in one turn."""
            with self._turn:
                super().__setattr__(name, value)

    def __del__(self) -> None:
        """Do nothing. A finalizer runs in any thread, which must not wait for a turn."""

    def open(self) -> None:
        """Send the widget to the front end, until the running cell runs again; see `reruns`."""
        super().open()
        CELL_WIDGETS.note_shown(self)

    def send(self, content: Message, buffers: Any = None) -> None:
        """Send a message, or add it to the reply to the browser's request."""
        if self._ledger.open_reply is None:
            super().send(content, buffers)
        else:
            self._ledger.open_reply.update(content)

    def send_state(self, key: str | Iterable[str] | None = None) -> None:
        """Send traits as new versions. Without a key, repeat the whole state."""
        names = [key] if isinstance(key, str) else list(key or ())
        for name in self._ledger.versions.keys() & names:
            self._ledger.versions[name] += 1
        super().send_state(None if key is None else names)

    def get_state(self, key: Any = None, drop_defaults: bool = False) -> Message:  # noqa: FBT001, FBT002 (the signature of ipywidgets)
        """Return traits for the front end, with their versions."""
        state: Message = super().get_state(key, drop_defaults)
        ledger = self._ledger
        if key is None:
            ledger.versions = {name: 0 for name in state if name[0] != "_"} | ledger.versions
        names = [name for name in state if name in ledger.versions]
        if names:
            # The front end reports only changes, so no two stamps may be equal.
            number = next(ledger.stamp_numbers)
            state[STAMP] = {"number": number, "names": names, "versions": dict(ledger.versions)}
        return state

    def set_trait(self, name: str, value: object) -> None:
        """Set a trait in one turn, which the inherited method would not wait for."""
        super().set_trait(name, value)

    def set_state(self, sync_data: Message) -> None:
        """Take traits from the front end in one turn, and do not send them back."""
        super().set_state(sync_data)

    @contextmanager
    def hold_sync(self) -> Iterator[None]:
        """Send all changes of this block together, and let no other thread come between them."""
        with self._turn, super().hold_sync():
            yield

    def _handle_browser_message(self, widget: object, content: Message, buffers: object) -> None:
        """Carry out a request. What it sends is the reply."""

    def _take_changes(self, changes: Message) -> None:
        """Set the traits that the browser has changed."""
        self.set_state(changes)

    def _receive_message(self, widget: object, message: Message, buffers: object) -> None:
        with self._turn:
            if "sender" not in message:
                self._handle_browser_message(widget, message, buffers)
            elif "check" in message:
                self._answer_check(message)
            else:
                self._answer_request(message)

    def _answer_request(self, message: Message) -> None:
        ledger = self._ledger
        sender = message["sender"]
        number = message["number"]
        last = ledger.handled.get(sender, Handled(0, {}))
        if number < last.number:
            return
        if number == last.number:
            self._repeat_outputs()
            self._reply(sender, number=number, **last.reply)
            return
        reply: Message = {}
        ledger.handled[sender] = Handled(number, reply)
        ledger.open_reply = reply
        try:
            self._carry_out(message)
        except KeyboardInterrupt:
            reply["error"] = INTERRUPTED.in_()
            raise
        except BaseException as error:
            reply["error"] = f"{type(error).__name__}: {error}"
            raise
        finally:
            ledger.open_reply = None
            self._reply(sender, number=number, **reply)

    def _carry_out(self, message: Message) -> None:
        # A step that the browser chose in an earlier film must not replace that of a later one.
        changes = {
            name: value
            for name, value in message.get("changes", {}).items()
            if message["seen"].get(name) == self._ledger.versions.get(name)
        }
        if changes:
            self._take_changes(changes)
        request = message.get("request")
        if request and "abandoned" in request:
            self.send({"is_lost": self._dismiss_sender(**request["abandoned"])})
        elif request:
            self._handle_browser_message(self, request, None)

    def _dismiss_sender(self, sender: str, number: int) -> bool:
        """Ignore a closed page from now on. Return whether one of its requests has not arrived."""
        last = self._ledger.handled.get(sender, Handled(0, {}))
        self._ledger.handled[sender] = Handled(sys.maxsize, {})
        return last.number < number

    def _answer_check(self, message: Message) -> None:
        versions = self._ledger.versions
        seen = message.get("seen", versions)
        missed = [name for name, version in versions.items() if version > seen.get(name, 0)]
        if missed:
            super().send_state(missed)
            self._repeat_outputs()
        self._reply(message["sender"], check=message["check"])

    def _reply(self, sender: str, **content: Any) -> None:
        self.send({**content, "sender": sender, "versions": dict(self._ledger.versions)})

    def _repeat_outputs(self) -> None:
        """Update the cell's other outputs again, because they were probably lost, too."""


lock_public_members(ConnectedWidget)
