"""The laws of every quiz topic: its variants differ, are equally hard, and give nothing away.

That the answers are true is checked beside each topic, against an independent rule.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import islice

from k8sedu.language import LANGUAGES, Words, in_language
from k8sedu.quiz.model import CHOICES, FIGURE_WIDTH, Question, Variant
from k8sedu.quiz.variants import topic_named, variants_of
from support.legibility import Eye, faults

TALLEST = 300
"""The height of a figure in px that leaves room for the questions on one sheet."""
LUCKY = 0.5
"""The share of variants that a rule of thumb may get right; a blind guess gets a quarter."""
FIGURES = 20
"""The number of variants whose figure is checked."""


@cache
def drawn(name: str, count: int = 100, seed: int = 1) -> tuple[Variant, ...]:
    """Return the first variants of a topic. The tests of one process share them."""
    return tuple(islice(variants_of(topic_named(name), seed), count))


def broken(variants: Sequence[Variant]) -> list[str]:
    """Return each broken law once."""
    found = [fault for variant in variants for fault in _of_variant(variant)]
    found += [fault for variant in variants[:FIGURES] for fault in _of_figure(variant)]
    if len({(each.situation, each.listing, each.description) for each in variants}) < len(variants):
        found.append("two variants have the same situation")
    kinds = {tuple(asked.kind for asked in variant.questions) for variant in variants}
    if len(kinds) > 1 or any(len(set(each)) < len(each) for each in kinds):
        return [*found, f"the variants must ask the same kinds, each once, not {sorted(kinds)}"]
    for column in zip(*(variant.questions for variant in variants), strict=True):
        found += _of_kind(column)
    return list(dict.fromkeys(found))


def _of_variant(variant: Variant) -> Iterator[str]:
    prose = [variant.situation, variant.description]
    for asked in variant.questions:
        prose += [asked.text, *(choice.reason for choice in asked.choices)]
        if sum(choice.is_right for choice in asked.choices) != 1:
            yield f"{asked.kind}: expected exactly one right choice"
        for code in LANGUAGES:
            if len({in_language(choice.text, code) for choice in asked.choices} - {""}) != CHOICES:
                yield f"{asked.kind}: expected {CHOICES} different choices"
    for words in prose:
        if not isinstance(words, Words) or not words.en or words.zh.isascii():
            yield f"{words!r} is not in both languages"
        elif any(text.count("`") % 2 or "**" in text for text in words):
            yield f"{words.en!r} has markup other than pairs of backticks"


def _of_figure(variant: Variant) -> Iterator[str]:
    figure = variant.figure
    figure.check()
    if figure.width > FIGURE_WIDTH or figure.height > TALLEST:
        yield f"the figure is {figure.width} × {figure.height}, at most {FIGURE_WIDTH} × {TALLEST}"
    for code in LANGUAGES:
        yield from (f"figure: {fault}" for fault in faults(figure, Eye(0, "light", code)))


def _of_kind(column: Sequence[Question]) -> Iterator[str]:
    """Yield the rules of thumb with which a student passes without reading the situation."""
    kind = column[0].kind
    letters = Counter(asked.letter for asked in column)
    if len(letters) < CHOICES or max(letters.values()) - min(letters.values()) > 1:
        yield f"{kind}: the right letters are spread unevenly, {dict(letters)}"
    rules = Counter(rule for asked in column for rule in _lucky_rules(asked))
    for rule, hits in rules.items():
        if hits > LUCKY * len(column):
            yield f"{kind}: {rule} is right in {hits} of {len(column)} variants"


def _lucky_rules(asked: Question) -> Iterator[str]:
    wrong = [choice for choice in asked.choices if not choice.is_right]
    yield f"the choice {in_language(asked.right.text, 'en')!r}"
    for code in LANGUAGES:
        length = len(in_language(asked.right.text, code))
        others = [len(in_language(choice.text, code)) for choice in wrong]
        if length > max(others):
            yield f"the longest choice ({code})"
        if length < min(others):
            yield f"the shortest choice ({code})"
    if all(isinstance(choice.value, int | float) for choice in asked.choices):
        rank = 1 + sum(choice.value < asked.right.value for choice in wrong)
        yield f"number {rank} in ascending order"
