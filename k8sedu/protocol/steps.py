"""A step is the record of one call of a handler: what happened, and what the node then did.

Searches record nothing. Only the replay of a counterexample and a simulation do, for people and
for animations.
"""

from typing import Any, Literal, NamedTuple

from k8sedu.language import Words, join_with_and, say
from k8sedu.protocol.errors import Violation
from k8sedu.protocol.events import Message
from k8sedu.protocol.node import Range

_MAX_VALUE_LENGTH = 120
_MAX_ARGUMENTS_LENGTH = 300


class Step(NamedTuple):
    """One call of a handler, or the start of a calm phase."""

    kind: Literal["start", "deliver", "timer", "crash", "calm"]
    node: str = ""
    message: Message | None = None
    """The message that arrived."""
    values: tuple[Any, ...] = ()
    """The values of that message."""
    timer: str = ""
    """The timer that fired."""
    variables: dict[str, Any] = {}
    """A copy of the node's variables after the step."""
    sent: tuple[tuple[Message, tuple[Any, ...]], ...] = ()
    """The messages that the node sent, each with its values."""
    timer_changes: tuple[tuple[str, Range | None], ...] = ()
    """The timers that the node set, and with None those that it canceled."""
    timers: dict[str, Range] = {}
    """The node's running timers after the step."""
    calls: tuple[tuple[str, Any], ...] = ()
    """A client's notes: "called" with the request, or "returned" with the answer."""
    printed: str = ""
    time_ms: float | None = None
    """The time since the network became calm. Before that, a run has no time."""
    down: tuple[str, ...] = ()
    """The nodes that stay down."""
    violation: Violation | None = None

    @property
    def caption(self) -> Words:
        """What happened, in a few words.

        >>> Step("deliver", "n2", Message("n1", "n2", "vote", 0), (3, True)).caption.en
        'n2 receives vote(3, True) from n1'
        """
        if self.message is not None:
            return say(
                "{to} receives {what} from {sender}",
                "{to} 收到 {sender} 发来的 {what}",
                to=self.node,
                what=message_text(self.message.kind, self.values),
                sender=self.message.sender,
            )
        if self.down and self.kind == "calm":
            return say(
                "the network becomes calm, with {down} down",
                "网络恢复平稳，{down} 保持宕机",
                down=join_with_and(self.down),
            )
        return say(*_CAPTIONS[self.kind], node=self.node, timer=self.timer)


_CAPTIONS = {
    "start": Words("{node} starts", "{node} 启动"),
    "timer": Words("{node}'s {timer} timer fires", "{node} 的 {timer} 计时器到期"),
    "crash": Words("{node} crashes and restarts", "{node} 崩溃后重启"),
    "calm": Words("the network becomes calm", "网络恢复平稳"),
}


def message_text(kind: str, values: tuple[Any, ...]) -> str:
    """Return a message as it would be written in a call.

    >>> message_text("vote", (3, {"n2", "n1"})), message_text("ping", ())
    ("vote(3, {'n1', 'n2'})", 'ping')
    """
    if not values:
        return kind
    arguments = ", ".join(_elide_middle(value_text(value), _MAX_VALUE_LENGTH) for value in values)
    return f"{kind}({_elide_middle(arguments, _MAX_ARGUMENTS_LENGTH)})"


def _elide_middle(text: str, max_length: int) -> str:
    """Return a long text without its middle, because its last fields matter as much as its first.

    >>> _elide_middle("abcdefghij", 6)
    'abc…ij'
    """
    tail = max_length // 3
    return text if len(text) <= max_length else f"{text[: max_length - tail - 1]}…{text[-tail:]}"


def value_text(value: Any) -> str:
    """Return the `repr` of a value, with sets sorted so that it is the same in every process."""
    if isinstance(value, set | frozenset) and value:
        return "{" + ", ".join(sorted(map(value_text, value))) + "}"
    if type(value) is dict:
        pairs = (f"{value_text(key)}: {value_text(item)}" for key, item in value.items())
        return "{" + ", ".join(pairs) + "}"
    if type(value) is list:
        return f"[{', '.join(map(value_text, value))}]"
    if type(value) is tuple:
        trailing_comma = "," if len(value) == 1 else ""
        return f"({', '.join(map(value_text, value))}{trailing_comma})"
    text = repr(value)
    if text == object.__repr__(value):  # which shows an address
        return type(value).__name__ + value_text(getattr(value, "__dict__", ()))
    return text
