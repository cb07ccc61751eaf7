"""Draw the variants of a topic: all different, with the right answers spread over the letters.

Each variant has its own stream of random numbers, so asking for more variants with the same seed
keeps the earlier ones. With `is_legacy`, a topic must keep the texts of 0.4.0, and use random
numbers in the same order.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from importlib import import_module
from inspect import signature
from itertools import count

from k8sedu.defaults import ORIGINAL, use_defaults
from k8sedu.language import Words, plural
from k8sedu.quiz.balance import Balance
from k8sedu.quiz.former_words import apply_legacy_wording
from k8sedu.quiz.model import CHOICES, Question, QuizError, Topic, UnsuitableError, Variant
from k8sedu.sim.seeds import stream

TOPICS = (
    "elections",
    "revisions",
    "transactions",
    "leases",
    "placement",
    "services",
    "rollouts",
    "autoscaling",
)
"""The names of the topics. Each is a module in `topics/` that defines `TOPIC`."""

ATTEMPTS = 2_000
"""How often one variant is drawn before the topic counts as exhausted."""

LEGACY = 1
"""The generator of 0.4.0. Its answers can be guessed, but printed sheets still need their key."""
CURRENT = 2


def topic_named(name: str) -> Topic:
    """Return one of `TOPICS`.

    Raises:
        QuizError: there is no such topic.
    """
    if name not in TOPICS:
        raise QuizError(f"unknown quiz topic {name!r}, expected one of {', '.join(TOPICS)}")
    topic: Topic = import_module(f"k8sedu.quiz.topics.{name}").TOPIC
    return topic


def combine_topics(topics: Sequence[Topic]) -> Topic:
    """Return one topic that asks the questions of all these, in order.

    Raises:
        QuizError: there is no topic, or one is repeated.
    """
    parts = tuple(part for topic in topics for part in topic.parts or (topic,))
    names = [part.name for part in parts]
    if not names or len(set(names)) < len(names):
        raise QuizError(f"the topics are {names}, expected one or more different topics")
    if len(parts) == 1:
        return parts[0]
    return Topic(
        "+".join(names),
        Words("Exam", "试卷"),
        lambda random: _combine_variants(*(part.draw(random) for part in parts)),
        parts=parts,
    )


def _combine_variants(*parts: Variant) -> Variant:
    questions = tuple(question for part in parts for question in part.questions)
    return replace(parts[0], questions=questions, parts=parts)


def variants_of(topic: Topic, seed: int, *, generator: int = CURRENT) -> Iterator[Variant]:
    """Yield the variants of a topic, each with another situation, without end.

    Raises:
        QuizError: the topic has no further situation.
    """
    if topic.parts:
        streams = (variants_of(part, seed, generator=generator) for part in topic.parts)
        yield from map(_combine_variants, *streams, strict=False)
        return
    draw: Callable[..., Variant] = topic.draw
    if generator == LEGACY and "is_legacy" in signature(draw).parameters:
        topic = replace(topic, draw=partial(draw, is_legacy=True))
    seen: set[object] = set()
    random = stream(seed, "balance", topic.name)
    balances: dict[str, Balance] = defaultdict(lambda: Balance(random))
    for number in count():
        variant = _draw_unseen_variant(topic, seed, number, seen, generator)
        questions = variant.questions
        if generator != LEGACY:
            questions = tuple(
                balances[question.kind].pick_choices(question) for question in questions
            )
        questions = tuple(_order_choices(question, topic, seed, number) for question in questions)
        variant = replace(variant, questions=questions)
        yield apply_legacy_wording(variant, topic) if generator == LEGACY else variant


def _draw_unseen_variant(
    topic: Topic, seed: int, number: int, seen: set[object], generator: int
) -> Variant:
    random = stream(seed, "quiz", topic.name, number)
    for _ in range(ATTEMPTS):
        try:
            # Both generators shipped with these defaults, and a printed sheet must keep its key.
            with use_defaults(ORIGINAL.version):
                variant = topic.draw(random)
        except UnsuitableError:
            continue
        coincidences = (
            mistake.value == question.right.value
            for question in variant.questions
            for mistake in question.mistakes
        )
        if generator != LEGACY and any(coincidences):
            continue  # a misconception would earn a point
        visible_texts = (variant.situation, variant.listing, variant.description)
        if visible_texts not in seen:
            seen.add(visible_texts)
            return variant
    raise QuizError(
        f"the topic {topic.name!r} has only {plural(number, 'different variant')}; ask for fewer"
    )


def _order_choices(question: Question, topic: Topic, seed: int, number: int) -> Question:
    """Order the choices. In each block of four variants, each letter is right once."""
    block, position = divmod(number, CHOICES)
    letters = stream(seed, "letters", topic.name, question.kind, block).sample(
        range(CHOICES), CHOICES
    )
    choices = [choice for choice in question.choices if not choice.is_right]
    stream(seed, "choices", topic.name, question.kind, number).shuffle(choices)
    choices.insert(letters[position], question.right)
    return replace(question, choices=tuple(choices))
