"""A protocol's own words for its animation: the `CAPTIONS` and `FORMATS` of a node's class.

A caption depends on what a step did, and not just on its handler. So it stays true in a subclass
that overrides the handler, even with a bug. The words go into the frames of a trace, where they
change no digest. A search never reads them.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import KW_ONLY, dataclass
from typing import Any, Literal

from k8sedu.language import say
from k8sedu.protocol.errors import refusal
from k8sedu.protocol.notation import cut, text_of
from k8sedu.trace import Frozen


@dataclass(frozen=True)
class Caption:
    """A sentence for the steps that meet all of its conditions. The first that fits is used.

    Attributes:
        en: The sentence. `{name}` is the node, `{sender}` sent the message, `{x}` is a variable
            after the step, `{old.x}` before it, and `{got.x}` is a value of the message.
        zh: Its Chinese translation, if there is one.
        on: The message or the timer that the step handles, or "crash".
        sets: A variable that the step changes.
        sends: A kind of message that the step sends.
        when: A further test. Its argument has the variables as `old` and `new`, the message's
            values as `got`, and the variables of all `nodes`.
        mark: Highlights the step in the diagram, and keeps it on the slides.
    """

    en: str
    zh: str = ""
    _: KW_ONLY
    on: str = ""
    sets: str = ""
    sends: str = ""
    when: Callable[[Frozen], object] = bool
    mark: Literal["", "outcome", "mistake"] = ""


def choose_caption(cls: type, step: Frozen, texts: Mapping[str, Any]) -> Frozen | None:
    """Return the words and the mark of the first caption of a class that fits a step."""
    # A crash resets variables, which no sentence about a handler describes.
    events = ("crash",) if step.event == "crash" else ("", step.event)
    for caption in getattr(cls, "CAPTIONS", ()):
        if not isinstance(caption, Caption) or caption.on not in events:
            continue
        with _reporting_errors(cls, "CAPTIONS", caption.en):
            is_set = not caption.sets or step.old[caption.sets] != step.new[caption.sets]
            if is_set and caption.sends in ("", *step.sent) and caption.when(step):
                sentence = say(caption.en, caption.zh or caption.en, **texts)
                return Frozen(words=tuple(sentence), mark=caption.mark)
    return None


def format_value(cls: type, name: str, value: object) -> str:
    """Return the text of a variable or of a message's value, in the format that its name has."""
    formats = getattr(cls, "FORMATS", None)
    if isinstance(formats, Mapping) and callable(formats.get(name)):
        with _reporting_errors(cls, "FORMATS", name):
            return "–" if value in (None, ()) else cut(str(formats[name](value)))
    if isinstance(value, tuple) and hasattr(value, "_fields"):
        pairs = zip(value._fields, map(text_of, value), strict=True)
        listing = ", ".join(f"{field}={text}" for field, text in pairs)
        return cut(f"({listing})")
    return text_of(value)


@contextmanager
def _reporting_errors(cls: type, table: str, entry: str) -> Iterator[None]:
    try:
        yield
    except (LookupError, AttributeError, TypeError, ValueError) as error:
        # A subclass may rename or reshape values, and then it gets the default words.
        if table in vars(cls):
            raise refusal(
                "{entry!r} in {table} does not fit the node's values ({error!r})",
                "{table} 中的 {entry!r} 与节点的值不符（{error!r}）",
                entry=entry,
                table=f"{cls.__name__}.{table}",
                error=error,
            ) from None
