"""Pick wrong choices so that comparing the four choices does not reveal the right one.

Most misconceptions err in a fixed direction. With the same three in every variant, the answer would
always be, say, the second smallest number. So only the *trap*, the most tempting misconception, is
always offered. The other two are misconceptions or *slips*, such as an off-by-one error. They are
picked to defeat the guessing *shortcuts* that have worked best in the variants so far: a fixed rank
by length, resemblance or value, or a fixed offset from another choice.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import combinations
from random import Random
from typing import Any

from k8sedu.language import LANGUAGES, Words, localize
from k8sedu.quiz.model import CHOICES, Choice, Question

CANDIDATES = 20
"""The maximum number of sets of choices that are compared for one question."""
POINTS = 12
"""What a right guess earns. One to four tied choices share it without a remainder."""
SLIP_COST = 100
"""Makes a misconception win over a slip that would hide the answer only a little better."""


def add_distractors(
    asked: Question, wrong: Sequence[Choice], slips: Iterable[Choice] = (), *, trap: object = None
) -> Question:
    """Return a question with all its distractors. `Balance` later picks three of them.

    `trap` is the value of the wrong choice that every variant offers; by default, the first.
    """
    # Reversed, so that the first of several choices with the same value wins.
    mistakes = {choice.value: choice for choice in reversed(wrong)}
    used = {asked.right.value, *mistakes}
    trap_choice = mistakes.pop(wrong[0].value if trap is None else trap)
    slips = (*slips, *_list_miscounts(asked.right, trap_choice))
    slips_by_value = {slip.value: slip for slip in slips if slip.value not in used}
    return replace(
        asked, mistakes=(trap_choice, *mistakes.values()), slips=tuple(slips_by_value.values())
    )


def _list_miscounts(right: Choice, trap: Choice) -> Iterator[Choice]:
    """Yield the numbers next to a small whole answer, and the one opposite the trap."""
    if isinstance(right.value, int) and right.value < 100:
        texts = [localize(right.text, code) for code in LANGUAGES]
        offsets = (-2, -1, 1, 2, right.value - trap.value)
        for value in (right.value + offset for offset in offsets if right.value + offset >= 0):
            en, zh = (text.replace(str(right.value), str(value)) for text in texts)
            yield Choice(en if isinstance(right.text, str) else Words(en, zh), right.reason, value)


class Balance:
    """For one kind of question, how many points each shortcut is ahead of blind guessing."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._advantages: dict[object, int] = defaultdict(int)

    def pick_choices(self, asked: Question) -> Question:
        """Return the question with its trap and two more of its distractors, if it has any."""
        if not asked.mistakes:
            return asked
        # Without a warm-up, the first variant of every exam would have the same pattern.
        if not self._advantages:
            for _ in range(self._random.randint(4, 9)):
                self._pick_best(asked)
        return self._pick_best(asked)

    def _pick_best(self, question: Question) -> Question:
        trap, *mistakes = question.mistakes
        pairs = list(combinations((*mistakes, *question.slips), CHOICES - 2))
        candidates = []
        for pair in self._random.sample(pairs, min(CANDIDATES, len(pairs))):
            choices = (question.right, trap, *pair)
            advantages = {
                shortcut: self._advantages[shortcut] + gain
                for shortcut, gain in _score_shortcuts(choices)
            }
            # Only shortcuts that beat guessing count, and the square penalizes the best ones most.
            cost = sum(
                max(advantages[shortcut], 0) ** 2 - max(self._advantages[shortcut], 0) ** 2
                for shortcut in advantages
            )
            cost += SLIP_COST * sum(choice not in mistakes for choice in pair)
            candidates.append((cost, choices, advantages))
        _, choices, advantages = min(candidates, key=lambda candidate: candidate[0])
        self._advantages.update(advantages)
        return replace(question, choices=choices)


def _score_shortcuts(choices: Sequence[Choice]) -> Iterator[tuple[object, int]]:
    """Yield each shortcut with what it earns beyond a blind guess, if the first choice is right."""
    values = [
        choice.value if isinstance(choice.value, tuple) else (choice.value,) for choice in choices
    ]
    lengths = [len(localize(choice.text, "en")) for choice in choices]
    distances = [sum(len(set(value) ^ set(other)) for other in values) for value in values]
    sortable_values = [() if None in value else value for value in values]
    measures: list[list[Any]] = [lengths, distances, sortable_values]
    if all(value and isinstance(value[-1], int) for value in values):
        for end in (0, -1):
            numbers = [value[end] for value in values]
            measures.append(numbers)
            for offset in sorted({number - other for number in numbers for other in numbers} - {0}):
                picks = [number - offset in numbers for number in numbers]
                yield ("offset", end, offset), _score_guess(picks)
    for measure, sizes in enumerate(measures):
        for rank, size in enumerate(sorted(sizes)):
            yield (
                ("rank", measure, rank),
                _score_guess([other_size == size for other_size in sizes]),
            )


def _score_guess(picks: list[bool]) -> int:
    """Return how much better it is to guess among the picked choices than among all of them."""
    includes_answer = picks[0]
    expected_points = POINTS // picks.count(True) if includes_answer else 0
    return expected_points - POINTS // CHOICES
