"""A node is a plain class: variables, and one handler for each kind of message and each timer.

A handler does not wait and has no clock. It changes variables, sends messages, sets timers, and
returns. A handler is *atomic*: its changes reach the disk before its messages leave.

A node lists what is `durable`, not what is volatile, so that forgetting a name is the same mistake
as in a real server. A timer has a range, because the search must be the one that rolls the dice.

Left out: a crash in the middle of a handler, and clocks.
"""

import math
from collections.abc import Iterable

from k8sedu.protocol.data import NotData, pack
from k8sedu.protocol.errors import refusal

type Range = tuple[float, float]
"""The shortest and the longest time after which a timer fires, in milliseconds."""


class Effects:
    """What one call of a handler asks for. All values are packed."""

    __slots__ = ("calls", "messages", "timers")

    def __init__(self) -> None:
        self.messages: list[tuple[str, str, bytes]] = []
        """The receiver, the kind and the values of each message."""
        self.timers: dict[str, Range | None] = {}
        """The timers that were set, and None for those that were canceled."""
        self.calls: list[tuple[str, bytes]] = []
        """A client's notes for the history: "called" or "returned", and the value."""


class Node(NotData):
    """The base class of every participant in a protocol.

    A message of the kind "vote" calls `on_vote(sender, *values)`. A timer named "election" calls
    `on_election()`. Set all variables in `__init__`; they may be any plain data.

    >>> class Counter(Node):
    ...     durable = ("total",)
    ...
    ...     def __init__(self):
    ...         self.total = 0
    ...
    ...     def on_add(self, sender, number):
    ...         self.total += number
    ...         self.send(sender, "total", self.total)
    """

    __slots__ = ("__dict__", "_effects", "name")

    name: str
    """The node's name in its system. It is known from `start` on, but not in `__init__`."""
    durable: tuple[str, ...] = ()
    """The variables that survive a crash. The others get the values that `__init__` gave them."""
    _effects: Effects

    def start(self) -> None:
        """Handle the start of the node: at the beginning of a run, and after every crash."""

    def send(self, to: str | Iterable[str], kind: str, *values: object) -> None:
        """Send a copy of the values to one node, or to each of several."""
        messages = self._require_effects().messages
        receivers = [to] if isinstance(to, str) or not isinstance(to, Iterable) else list(to)
        if not isinstance(kind, str):
            raise TypeError(f"the kind of a message is {kind!r}, expected a string")
        packed = pack(values, self.name)
        for receiver in receivers:
            if not isinstance(receiver, str):
                raise TypeError(f"the receiver of {kind} is {receiver!r}, expected a node's name")
            messages.append((receiver, kind, packed))

    def set_timer(self, name: str, ms: float, max_ms: float | None = None) -> None:
        """Start or restart a timer that fires once: after `ms`, or at a random time between `ms`
        and `max_ms`.
        """
        longest = ms if max_ms is None else max_ms
        if not 0 <= ms <= longest < math.inf:
            raise ValueError(
                f"the timer {name} runs {ms} to {longest} ms, expected 0 ≤ ms ≤ max_ms"
            )
        if not hasattr(self, f"on_{name}"):
            raise ValueError(f"the timer {name} has no handler, expected a method on_{name}")
        self._require_effects().timers[f"{name}"] = (ms, longest)

    def cancel_timer(self, name: str) -> None:
        """Stop a timer, if it is running."""
        self._require_effects().timers[f"{name}"] = None

    def called(self, *request: object) -> None:
        """Note in the history that this client begins a request."""
        self._require_effects().calls.append(("called", pack(request, self.name)))

    def returned(self, answer: object) -> None:
        """Note in the history that this client's latest request has its answer."""
        self._require_effects().calls.append(("returned", pack(answer, self.name)))

    def _require_effects(self) -> Effects:
        try:
            return self._effects
        except AttributeError:
            raise refusal(
                "{cls} sends a message or sets a timer outside a handler; move that line from "
                "__init__ to start",
                "{cls} 在处理函数之外发送消息或设置计时器；请把这一行从 __init__ 移到 start",
                cls=type(self).__name__,
            ) from None
