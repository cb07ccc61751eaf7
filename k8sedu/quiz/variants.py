"""Draw the variants of a topic: all different, with the right answers spread over the letters.

Each variant has its own stream of random numbers, so asking for more variants with the same seed
keeps the earlier ones. A seed must give the same variants in every release, so a topic must keep
its texts, and use random numbers in the same order.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from importlib import import_module
from itertools import count

from k8sedu.language import Words, plural
from k8sedu.quiz.balance import Balance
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


def variants_of(topic: Topic, seed: int) -> Iterator[Variant]:
    """Yield the variants of a topic, each with another situation, without end.

    Raises:
        QuizError: the topic has no further situation.
    """
    if topic.parts:
        streams = (variants_of(part, seed) for part in topic.parts)
        yield from map(_combine_variants, *streams, strict=False)
        return
    seen: set[object] = set()
    random = stream(seed, "balance", topic.name)
    balances: dict[str, Balance] = defaultdict(lambda: Balance(random))
    for number in count():
        variant = _draw_unseen_variant(topic, seed, number, seen)
        balanced = [balances[asked.kind].pick_choices(asked) for asked in variant.questions]
        questions = tuple(_order_choices(asked, topic, seed, number) for asked in balanced)
        yield replace(variant, questions=questions)


def _draw_unseen_variant(topic: Topic, seed: int, number: int, seen: set[object]) -> Variant:
    random = stream(seed, "quiz", topic.name, number)
    for _ in range(ATTEMPTS):
        try:
            variant = topic.draw(random)
        except UnsuitableError:
            continue
        coincidences = (
            mistake.value == question.right.value
            for question in variant.questions
            for mistake in question.mistakes
        )
        if any(coincidences):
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
