"""Wrong answers do not point to the right one."""

from collections import Counter
from random import Random

import pytest

from k8sedu.language import Words
from k8sedu.quiz.model import Choice, Question, UnsuitableError
from k8sedu.quiz.topics.distractors import number_question

WHY = Words("Because.", "因为。")


def asked(seed: int, right: int, wrong: list[int]) -> Question:
    """Return a question with these numbers."""
    choices = [Choice(str(number), WHY, number) for number in (right, *wrong)]
    return number_question(Random(seed), "sum", WHY, right=choices[0], wrong=choices[1:])


def test_the_right_number_takes_every_possible_rank_about_equally_often() -> None:
    """With two smaller and three larger mistakes, it is the first, second or third number."""
    questions = [asked(seed, 5, [3, 4, 6, 7, 8]) for seed in range(300)]
    ranks = Counter(sum(choice.value < 5 for choice in each.choices) for each in questions)
    assert sorted(ranks) == [0, 1, 2]
    assert min(ranks.values()) > 75


@pytest.mark.parametrize("wrong", [[3, 4, 5, 6], [3, 3, 4]])
def test_a_situation_in_which_a_trap_does_not_work_is_drawn_again(wrong: list[int]) -> None:
    """A misconception must not lead to the right answer, and three different ones must be left."""
    with pytest.raises(UnsuitableError):
        asked(0, 5, wrong)
