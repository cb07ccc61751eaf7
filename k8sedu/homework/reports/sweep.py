"""Compare the points that one answer earns with the parameters of many students.

An answer is code that reads `given`, so it is the same work for every seed. If it is right for one
student and wrong for another, the grade depends on luck. `trial` grades the answers, and this
module finds the differences.

>>> found = [Earned("q5", "", seed, 1 if seed == 2 else 3, 3) for seed in range(4)]
>>> print(*differences(found))
q5: the reference solution earns 3 of 3 points with 3 of 4 seeds, but 1 with seed 2
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.marking.cell_checks import judged_cell
from k8sedu.homework.marking.examined import Examined
from k8sedu.language import inflect, plural

NAMED_MAX = 8
"""Maximum number of seeds that a sentence lists for one number of points."""


class Earned(NamedTuple):
    """The points of one answer with one seed."""

    question: str
    answer: str
    """The name of the misconception or alternative; empty for the reference solution."""
    seed: int
    points: float
    most: float
    """The maximum points of the question's checks."""
    lost: tuple[str, ...] = ()
    """The labels of the checks that cost points."""


class Difference(NamedTuple):
    """An answer whose points depend on the seed."""

    question: str
    answer: str
    most: float
    seeds: dict[float, list[int]]
    """Points → the seeds with which the answer earns them. The usual points are first."""

    @property
    def changes_verdict(self) -> bool:
        """Return True if the answer is right with some seeds. Otherwise, it is always wrong, and
        only its partial credit differs.
        """
        return self.most in self.seeds

    @property
    def says(self) -> str:
        """Return a sentence that names the seeds that differ."""
        (usual_points, seeds), *others = self.seeds.items()
        subject = f"the answer {self.answer!r}" if self.answer else "the reference solution"
        count = sum(map(len, self.seeds.values()))
        exceptions = " and ".join(
            f"{points:g} with {_format_seeds(seeds)}" for points, seeds in others
        )
        score = f"{usual_points:g} of {self.most:g} {inflect(self.most, 'point')}"
        frequency = f"{len(seeds)} of {plural(count, 'seed')}"
        return f"{subject} earns {score} with {frequency}, but {exceptions}"

    def __str__(self) -> str:
        return f"{self.question}: {self.says}"


def score_questions(
    assignment: Assignment, examined: Examined, questions: Collection[str], answer: str, seed: int
) -> Iterator[Earned]:
    """Judge these questions of a run, and yield the points of each."""
    for question in (candidate for candidate in assignment.questions if candidate.id in questions):
        checks = [
            check
            for cell in question.tests
            for check in judged_cell(examined.asked[cell.grade_id], cell.points, examined.found)
        ]
        points = round(sum(check.points for check in checks), 2)
        max_points = round(sum(check.max for check in checks), 2)
        failed_labels = tuple(check.label for check in checks if check.fault and check.max)
        yield Earned(
            question=question.id,
            answer=answer,
            seed=seed,
            points=points,
            most=max_points,
            lost=failed_labels,
        )


def differences(scores: Iterable[Earned]) -> list[Difference]:
    """Return the answers that do not earn the same points with all seeds."""
    table: dict[tuple[str, str, float], dict[float, list[int]]] = defaultdict(dict)
    for score in sorted(scores):
        table[score.question, score.answer, score.most].setdefault(score.points, []).append(
            score.seed
        )
    return [
        Difference(*key, dict(sorted(seeds.items(), key=lambda item: -len(item[1]))))
        for key, seeds in table.items()
        if len(seeds) > 1
    ]


def _format_seeds(seeds: Sequence[int]) -> str:
    numbers = ", ".join(map(str, seeds[:NAMED_MAX]))
    if len(seeds) > NAMED_MAX:
        return f"{plural(len(seeds), 'seed')} ({numbers}, …)"
    return f"seeds {numbers}" if len(seeds) > 1 else f"seed {numbers}"
