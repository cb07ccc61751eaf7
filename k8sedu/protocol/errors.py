"""What can go wrong: a run violates a rule, or the code cannot be searched at all."""

from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, say

type Kind = Literal["invariant", "progress", "exception", "endless", "storm"]

_OPENINGS = {
    "invariant": Words('The invariant "{rule}" is violated', "不变式“{rule}”被违反"),
    "progress": Words(
        'The network is calm, but the progress condition "{rule}" is not met',
        "网络已经平稳，但活性条件“{rule}”仍未满足",
    ),
}
_MAX_DETAIL_LENGTH = 300


class Violation(NamedTuple):
    """What broke in a run.

    >>> rule = Words("At most one server leads.", "至多有一个领导者。")
    >>> Violation("one_leader", rule, Words("n1 and n2", "n1 和 n2"), "invariant").sentence.en
    'The invariant "At most one server leads" is violated: n1 and n2.'
    """

    name: str
    """The name of the rule's function, or a text such as `KeyError in on_vote`."""
    rule: Words
    """What should hold."""
    detail: Words
    """What happened instead. It may be empty."""
    kind: Kind

    @property
    def sentence(self) -> Words:
        """One sentence on what broke."""
        detail = _make_clause(self.detail)
        if self.kind not in _OPENINGS:
            return say("{detail}.", "{detail}。", detail=detail)
        opening = say(*_OPENINGS[self.kind], rule=_make_clause(self.rule))
        if not detail.en:
            return say("{opening}.", "{opening}。", opening=opening)
        return say("{opening}: {detail}.", "{opening}：{detail}。", opening=opening, detail=detail)


class BrokenError(K8sEduError):
    """Raised by a run whose last event violates a rule."""

    def __init__(self, violation: Violation) -> None:
        super().__init__(violation)
        self.violation = violation

    def __str__(self) -> str:
        return self.violation.sentence.in_()


class CodeError(K8sEduError, ValueError):
    """Raised for code or settings with which a search would give a meaningless result."""

    def __init__(self, words: Words) -> None:
        super().__init__(words)
        self.words = words

    def __str__(self) -> str:
        return self.words.in_()


def refusal(en: str, zh: str, /, **values: object) -> CodeError:
    """Return the error for a sentence in both languages, with the values filled in."""
    return CodeError(say(en, zh, **values))


def truncate_text(text: str, max_length: int) -> str:
    """Return a text with at most this many letters.

    >>> truncate_text("consensus", 5)
    'cons…'
    """
    return text if len(text) <= max_length else text[: max_length - 1] + "…"


def _make_clause(sentence: Words) -> Words:
    """Return a text as part of a sentence: on one line, and without its period."""
    lines = (" ".join(text.split()).rstrip(".。") for text in sentence)
    return Words(*(truncate_text(line, _MAX_DETAIL_LENGTH) for line in lines))
