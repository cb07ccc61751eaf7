"""Choose and word the wrong answers of a question so that they do not point to the right one."""

from __future__ import annotations

from collections.abc import Iterable
from random import Random

from k8sedu.language import Words
from k8sedu.quiz.model import CHOICES, Choice, Question, UnsuitableError, question


def number_question(
    random: Random, kind: str, text: Words, *, right: Choice, wrong: Iterable[Choice]
) -> Question:
    """Return a question whose choices are numbers, with a random rank for the right one.

    Most misconceptions err in a fixed direction. With the same three in every variant, a student
    could learn from a neighbor that the answer is, say, the second smallest number.

    Raises:
        UnsuitableError: a misconception leads to the right answer, or too few are left.
    """
    by_value = {choice.value: choice for choice in wrong}
    if right.value in by_value:
        raise UnsuitableError(f"a misconception leads to the right answer of {kind!r}")
    below = [choice for value, choice in by_value.items() if value < right.value]
    above = [choice for value, choice in by_value.items() if value > right.value]
    needed = CHOICES - 1
    if len(by_value) < needed:
        raise UnsuitableError(f"{kind!r} has {len(by_value)} wrong answers, expected {needed}")
    smaller = random.randint(max(0, needed - len(above)), min(needed, len(below)))
    chosen = random.sample(below, smaller) + random.sample(above, needed - smaller)
    return question(kind, text, right=right, wrong=chosen)


def names_choice(names: Iterable[str], reason: Words) -> Choice:
    """Return a choice that lists names. They are sorted, so that their order says nothing.

    >>> names_choice(["n3", "n1"], Words("Why.", "原因。")).text
    Words(en='n1 and n3', zh='n1 和 n3')
    """
    ordered = tuple(sorted(names))
    if len(ordered) == 1:
        return Choice(Words(f"only {ordered[0]}", f"只有 {ordered[0]}"), reason, ordered)
    return Choice(listed(ordered), reason, ordered)


def listed(names: Iterable[str]) -> Words:
    """Return one or more names as part of a sentence.

    >>> listed("abc"), listed("a").en
    (Words(en='a, b and c', zh='a、b 和 c'), 'a')
    """
    *first, last = names
    if not first:
        return Words(last, last)
    return Words(f"{', '.join(first)} and {last}", f"{'、'.join(first)} 和 {last}")
