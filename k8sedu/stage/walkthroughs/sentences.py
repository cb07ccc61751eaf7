"""The sentences of a walkthrough, as their author writes them."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import KW_ONLY, dataclass

from k8sedu import limits
from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.stage.scenes.emphasis import join_spans
from k8sedu.stage.walkthroughs.markdown import PLACEHOLDER, read_markdown
from k8sedu.trace import Step
from k8sedu.trace.frozen import short


class WalkthroughError(K8sEduError, ValueError):
    """A sentence of a walkthrough does not fit its run."""


@dataclass(frozen=True)
class Say:
    """One sentence of a walkthrough, and how the picture changes for it.

    >>> Say("{actor} asks for **votes**.", at="become_candidate", show="votes").show
    'votes'

    Args:
        text: the sentence, or `Words(english, chinese)`. It can have Markdown's emphasis and
            code. `{time}`, `{actor}` and the keys of a step's `detail` stand for their values.
        at: milliseconds, a time such as "1.5s", "end", a line of the script, a step of the run, or
            the next step of a kind, such as "become_leader". By default, no time passes.
        show: the parts or labels to add, or "all"; `Trace.parts` lists the parts.
        hide: the parts, labels or kept notes to remove.
        focus: parts, or labels such as "n2" or "x=1". All else is dimmed for this sentence.
        note: what to write on the picture. `{"n1": "a label", "n1, n2": "a bracket",
            "n1 -> n2": "an arrow", "1.5s": "a moment"}`. Each text can be `Words`.
        keep: whether these notes stay until a later sentence hides or replaces them.
        answer: whether the answer to a question begins with this sentence.
    """

    text: str | Words | tuple[str, str]
    _: KW_ONLY
    at: float | str | Step | None = None
    show: str | Iterable[str] = ()
    hide: str | Iterable[str] = ()
    focus: str | Iterable[str] = ()
    note: Mapping[str, str | Words | tuple[str, str]] | None = None
    keep: bool = False
    answer: bool = False


Say.__init__ = suggests_keywords(Say.__init__)  # type: ignore[method-assign] # it is generated


def read_sentences(sentences: object) -> list[Say]:
    """Return the sentences that a user has given. A plain text changes nothing in the picture.

    Raises:
        WalkthroughError: the value is not a list of sentences.
    """
    if isinstance(sentences, Say):
        return [sentences]
    items = []
    if isinstance(sentences, Iterable) and not isinstance(sentences, str | Words | Mapping):
        items = list(sentences)
    if not items:
        raise WalkthroughError(
            f"got {short(sentences)}, expected a list of sentences, such as [Say('…', at='1s')]"
        )
    limits.SENTENCES.check("the number of sentences", len(items))
    return [item if isinstance(item, Say) else Say(item) for item in items]


def write_words(
    text: object, values: Mapping[str, object], limit: limits.Limit, what: str
) -> Words:
    """Return a sentence or a note in both languages, with the values of its step. `what` names its
    length if that is above the limit.

    Raises:
        WalkthroughError: there is no text.
    """
    pair = list(text) if isinstance(text, tuple | list) else [text, text]
    texts = [
        " ".join(translation.split()) if isinstance(translation, str) else ""
        for translation in pair
    ]
    if len(texts) != len(Words._fields) or not all(texts):
        raise WalkthroughError(f"got {short(text)}, expected a text or Words(english, chinese)")
    limit.check(what, max(map(len, texts)))
    english, chinese = texts
    return Words(_write_caption(english, values, "en"), _write_caption(chinese, values, "zh"))


def _write_caption(text: str, values: Mapping[str, object], language: str) -> str:
    """Markdown is read before the values are filled in, so they stay text."""
    return join_spans(
        span._replace(text=fill_in(span.text, values, language)) for span in read_markdown(text)
    )


def fill_in(text: str, values: Mapping[str, object], language: str = "en") -> str:
    """Replace each `{name}` with its value.

    >>> fill_in("{actor} has {app: web} and {{actor}}", {"actor": "n1"})
    'n1 has {app: web} and {actor}'

    Raises:
        WalkthroughError: there is no such value.
    """

    def look_up(match: re.Match[str]) -> str:
        literal, name = match.groups()
        if name and name not in values:
            placeholders = ", ".join(f"{{{key}}}" for key in values)
            raise WalkthroughError(
                f"there is no value {match[0]} here, expected one of {placeholders}"
            )
        return literal or write_value(values[name], language)

    return PLACEHOLDER.sub(look_up, text)


def write_value(value: object, language: str = "en") -> str:
    """Write a value of a step as the pictures do.

    >>> write_value(("n1", "n3")), write_value(0.256), write_value("default/web-1")
    ('n1, n3', '0.26', 'web-1')
    """
    if isinstance(value, Words):
        return value.in_(language)
    if isinstance(value, Mapping):
        return ", ".join(f"{key}: {write_value(item)}" for key, item in value.items())
    if isinstance(value, tuple):
        return ", ".join(map(write_value, value))
    if isinstance(value, float):
        return f"{round(value, 2):.12g}"
    return str(value).removeprefix("default/")
