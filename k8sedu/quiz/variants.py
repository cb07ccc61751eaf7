"""Draw the variants of a topic: all different, with the right answers spread over the letters.

Each variant has its own stream of random numbers, so asking for more variants with the same seed
keeps the earlier ones.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from importlib import import_module
from itertools import count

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


def variants_of(topic: Topic, seed: int) -> Iterator[Variant]:
    """Yield the variants of a topic, each with another situation, without end.

    Raises:
        QuizError: the topic has no further situation.
    """
    seen: set[object] = set()
    for number in count():
        variant = _new_variant(topic, seed, number, seen)
        questions = (_arranged(asked, topic, seed, number) for asked in variant.questions)
        yield replace(variant, questions=tuple(questions))


def _new_variant(topic: Topic, seed: int, number: int, seen: set[object]) -> Variant:
    random = stream(seed, "quiz", topic.name, number)
    for _ in range(ATTEMPTS):
        try:
            variant = topic.draw(random)
        except UnsuitableError:
            continue
        shown = (variant.situation, variant.listing, variant.description)
        if shown not in seen:
            seen.add(shown)
            return variant
    raise QuizError(f"the topic {topic.name!r} has only {number} different variants; ask for fewer")


def _arranged(asked: Question, topic: Topic, seed: int, number: int) -> Question:
    """Order the choices. In each block of four variants, each letter is right once."""
    block, place = divmod(number, CHOICES)
    letters = stream(seed, "letters", topic.name, asked.kind, block).sample(range(CHOICES), CHOICES)
    choices = [choice for choice in asked.choices if not choice.is_right]
    stream(seed, "choices", topic.name, asked.kind, number).shuffle(choices)
    choices.insert(letters[place], asked.right)
    return replace(asked, choices=tuple(choices))
