"""Drawing the variants of a topic, and the laws that every topic keeps."""

from dataclasses import replace
from itertools import islice
from random import Random

import pytest
from support import quizzes

from k8sedu.language import Words
from k8sedu.quiz.model import Choice, QuizError, Topic, UnsuitableError, Variant, question
from k8sedu.quiz.variants import TOPICS, topic_named, variants_of
from k8sedu.stage.scenes.scene import Scene

WHY = Words("Because.", "因为。")


def dice(random: Random) -> Variant:
    """Return one of five variants, in which the largest and longest choice is right."""
    number = random.randint(1, 6)
    if number == 6:
        raise UnsuitableError("a six")
    choices = [Choice(str(value), WHY, value) for value in (10 * number, 0, 1, 2)]
    asked = question("tenfold", WHY, right=choices[0], wrong=choices[1:])
    text = Words(f"You roll {number}.", f"你掷出了 {number}。")
    return Variant(
        situation=text, figure=Scene(shapes=(), height=9), description=text, questions=(asked,)
    )


DICE = Topic("dice", WHY, dice)


def test_each_topic_has_its_name() -> None:
    """The command's word for a topic is the topic's own name."""
    assert tuple(topic_named(name).name for name in TOPICS) == TOPICS


def test_no_situation_is_repeated() -> None:
    """A topic that runs out of situations says so."""
    variants = variants_of(DICE, 1)
    assert len({variant.situation for variant in islice(variants, 5)}) == 5
    with pytest.raises(QuizError, match="'dice' has only 5 different variants"):
        next(variants)


def test_each_letter_is_right_once_in_four_variants() -> None:
    """The right answers are spread evenly, in an order that depends on the seed."""
    keys = {
        "".join(variant.questions[0].letter for variant in islice(variants_of(DICE, seed), 4))
        for seed in range(20)
    }
    assert {"".join(sorted(key)) for key in keys} == {"ABCD"}
    assert len(keys) > 8


def test_the_laws_catch_a_poor_topic() -> None:
    """A rule of thumb, a repeated situation and a second right choice are each reported."""
    variants = list(islice(variants_of(DICE, 1), 4))
    for measure in ("length (en)", "length (zh)", "value"):
        fault = f"tenfold: choice 4 by {measure} is right in 100% of the variants"
        assert fault in quizzes.broken(variants)
    assert "two variants have the same situation" in quizzes.broken(variants * 2)
    (asked,) = variants[0].questions
    all_right = replace(
        asked,
        choices=tuple(replace(one, is_right=True) for one in asked.choices[:2]) + asked.choices[2:],
    )
    poor = replace(variants[0], questions=(all_right,))
    assert "tenfold: expected exactly one right choice" in quizzes.broken([poor])


def test_the_laws_catch_a_fixed_offset_from_a_given_number() -> None:
    """A student could add 3 to the number in the situation without reading the question."""

    def plus_three(random: Random) -> Variant:
        variant = dice(random)
        start = variant.questions[0].right.value // 10
        choices = [Choice(str(start + offset), WHY, (start + offset, 0)) for offset in (3, 4, 5, 6)]
        asked = question("sum", WHY, right=choices[0], wrong=choices[1:])
        return replace(variant, questions=(asked,))

    variants = variants_of(Topic("sums", WHY, plus_three), 1)
    faults = "\n".join(quizzes.broken(list(islice(variants, 4))))
    assert "sum: given 0 +3 as number 0 is right in 100%" in faults
    assert "sum: choice 1 by numeric order is right in 100%" in faults
