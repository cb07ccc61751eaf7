"""The laws of every quiz topic: its variants differ, have the same traps, and give nothing away.

That the answers are true is checked beside each topic, against an independent rule.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from itertools import islice
from typing import Any

from k8sedu.language import LANGUAGES, Words, localize
from k8sedu.quiz.model import CHOICES, FIGURE_WIDTH, Choice, Question, Variant
from k8sedu.quiz.variants import topic_named, variants_of
from support.legibility import Eye, faults

TALLEST = 300
"""The height of a figure in px that leaves room for the questions on one sheet."""
LUCKY = 0.45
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
        found += _of_kind(variants, column)
    return list(dict.fromkeys(found))


def _of_variant(variant: Variant) -> Iterator[str]:
    prose = [variant.situation, variant.description]
    for asked in variant.questions:
        prose += [asked.text, *(choice.reason for choice in asked.choices)]
        if sum(choice.is_right for choice in asked.choices) != 1:
            yield f"{asked.kind}: expected exactly one right choice"
        yield from _of_distractors(asked)
        for code in LANGUAGES:
            if len({localize(choice.text, code) for choice in asked.choices} - {""}) != CHOICES:
                yield f"{asked.kind}: expected {CHOICES} different choices"
    for words in prose:
        if not isinstance(words, Words) or not words.en or words.zh.isascii():
            yield f"{words!r} is not in both languages"
        elif any(text.count("`") % 2 or "**" in text for text in words):
            yield f"{words.en!r} has markup other than pairs of backticks"


def _of_distractors(asked: Question) -> Iterator[str]:
    if asked.mistakes and asked.mistakes[0] not in asked.choices:
        yield f"{asked.kind}: the trap is not offered"
    if asked.right.text in [choice.text for choice in asked.mistakes]:
        yield f"{asked.kind}: a misconception leads to the right answer"


def _of_figure(variant: Variant) -> Iterator[str]:
    figure = variant.figure
    figure.check()
    if figure.width > FIGURE_WIDTH or figure.height > TALLEST:
        yield f"the figure is {figure.width} × {figure.height}, at most {FIGURE_WIDTH} × {TALLEST}"
    for code in LANGUAGES:
        yield from (f"figure: {fault}" for fault in faults(figure, Eye(0, "light", code)))


def _of_kind(variants: Sequence[Variant], column: Sequence[Question]) -> Iterator[str]:
    """Yield the rules of thumb with which a student passes without reading the situation."""
    kind = column[0].kind
    letters = Counter(asked.letter for asked in column)
    if len(letters) < CHOICES or max(letters.values()) - min(letters.values()) > 1:
        yield f"{kind}: the right letters are spread unevenly, {dict(letters)}"
    for rule, share in shortcuts(variants, column).items():
        if share > LUCKY:
            yield f"{kind}: {rule} is right in {share:.0%} of the variants"


def likeliest(answers: Iterable[object]) -> float:
    """Return the share of the most common answer."""
    counts = Counter(answers)
    return max(counts.values()) / counts.total()


def shortcuts(variants: Sequence[Variant], column: Sequence[Question]) -> dict[str, float]:
    """Return how often each rule of thumb is right. Where it leaves several choices, it guesses."""
    shares: dict[str, float] = defaultdict(float)
    for variant, asked in zip(variants, column, strict=True):
        choices = sorted(asked.choices, key=lambda choice: not choice.is_right)
        for rule, marks in _lucky_rules(variant, asked, choices):
            shares[rule] += 1 / marks.count(marks[0]) / len(column)
    return shares


def _numbers(text: str) -> list[int]:
    return [int(number) for number in re.findall(r"\b\d+", text)]


def _lucky_rules(
    variant: Variant, asked: Question, choices: list[Choice]
) -> Iterator[tuple[str, list[Any]]]:
    """Yield each rule that points to the first choice, with how the four choices look to it."""
    texts = [localize(choice.text, "en") for choice in choices]
    page = f"{variant.situation.en} {localize(variant.listing, 'en')} {variant.description.en}"
    yield f"the choice {texts[0]!r}", texts
    for name, sizes in _orders(choices, texts, page):
        for rank, size in enumerate(sorted(sizes), 1):
            if size == sizes[0]:
                yield f"choice {rank} by {name}", sizes
    if not all(map(_numbers, texts)) or "→" in texts[0] or asked.kind == "rollback":
        return  # Addresses and revision lists are copied from the page, not computed.
    givens = _numbers(f"{asked.text.en} {page}")
    for end in (0, -1):
        numbers = [_numbers(text)[end] for text in texts]
        for place, given in enumerate(givens):
            yield f"given {place} {numbers[0] - given:+} as number {end}", numbers
        for offset in {numbers[0] - other for other in numbers} - {0}:
            marks = [number - offset in numbers for number in numbers]
            yield f"another choice {offset:+} as number {end}", marks


def _orders(choices: list[Choice], texts: list[str], page: str) -> Iterator[tuple[str, list[Any]]]:
    """Yield the measures by which a student could sort the choices."""
    for code in LANGUAGES:
        yield f"length ({code})", [len(localize(choice.text, code)) for choice in choices]
    if all(isinstance(choice.value, int | float) for choice in choices):
        yield "value", [choice.value for choice in choices]
        return
    yield "numeric order", [(_numbers(text), text) for text in texts]
    yield "last number", [_numbers(text)[-1:] for text in texts]
    words = [set(re.findall(r"[\w.]+", text)) - {"and", "only"} for text in texts]
    yield "resemblance", [sum(len(one ^ other) for other in words) for one in words]
    yield "place on the page", [page.find(text.strip("`")) for text in texts]
