"""Choose and word the wrong answers of a question so that they do not point to the right one."""

from collections.abc import Iterable
from random import Random

from k8sedu.language import Words
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import Choice, Question, UnsuitableError, question, sample_around_answer


def count_question(
    random: Random,
    kind: str,
    text: Words,
    right: Choice,
    wrong: Iterable[Choice],
    *,
    trap: object = None,
) -> Question:
    """Return a question whose choices are numbers. For `trap`, see `add_distractors`."""
    mistakes = list(wrong)
    draft = question(kind, text, right=right, wrong=sample_around_answer(random, right, mistakes))
    return add_distractors(draft, mistakes, trap=trap)


def number_question(
    random: Random,
    kind: str,
    text: Words,
    *,
    right: Choice,
    wrong: Iterable[Choice],
    trap: object = None,
) -> Question:
    """Return a `count_question` whose mistakes are all wrong.

    Raises:
        UnsuitableError: a misconception leads to the right answer, or too few are left.
    """
    by_value = {choice.value: choice for choice in wrong}
    if right.value in by_value:
        raise UnsuitableError(f"a misconception leads to the right answer of {kind!r}")
    trap = next(iter(by_value), None) if trap is None else trap
    return count_question(random, kind, text, right, reversed(by_value.values()), trap=trap)


def number_choice(value: int, en: str, zh: str) -> Choice:
    """Return a number as a choice, with its reason in both languages."""
    return Choice(str(value), Words(en, zh), value)


def pair_choice(one: int, other: int | str, reason: Words) -> Choice:
    """Return a choice with two values. A word is set as code."""
    other_text = f"`{other}`" if isinstance(other, str) else other
    return Choice(Words(f"{one} and {other_text}", f"{one} 和 {other_text}"), reason, (one, other))


def names_choice(names: Iterable[str], reason: Words) -> Choice:
    """Return a choice that lists names. They are sorted, so that their order says nothing.

    >>> names_choice(["n3", "n1"], Words("Why.", "原因。")).text
    Words(en='n1 and n3', zh='n1 和 n3')
    """
    ordered = tuple(sorted(names))
    if len(ordered) == 1:
        return Choice(Words(f"only {ordered[0]}", f"只有 {ordered[0]}"), reason, ordered)
    return Choice(join_names(ordered), reason, ordered)


def join_names(names: Iterable[str]) -> Words:
    """Return one or more names as part of a sentence.

    >>> join_names("abc"), join_names("a").en
    (Words(en='a, b and c', zh='a、b 和 c'), 'a')
    """
    *leading, last = names
    if not leading:
        return Words(last, last)
    return Words(f"{', '.join(leading)} and {last}", f"{'、'.join(leading)} 和 {last}")
