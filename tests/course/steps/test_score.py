"""Tests for the score: a lesson is finished by answers and solved tasks, not by running it."""

import json
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from k8sedu.course.steps.navigation import standing_of
from k8sedu.course.steps.progress import FILE, Progress, read
from k8sedu.course.steps.questions import Question
from k8sedu.course.steps.score import OPEN, SKIPPED_ALL, UNSOLVED, Score
from k8sedu.course.steps.tasks import Task
from k8sedu.language import Words

CHOICE = "Who leads?\n\n( ) n1\n(x) n2\n\n---\n**{leader}** leads."
TASK = "Stop it.\n\nsolution: Press the button.\ndone: It is stopped."
SKIP, WRONG, RIGHT = {"skipped": True}, {"answer": 0}, {"answer": 1}


@pytest.fixture
def progress(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Progress:
    """The progress in a new lesson."""
    monkeypatch.setattr(Progress, "is_on", True)
    return Progress(tmp_path, "own")


def is_finished(progress: Progress) -> bool:
    """Return whether the map would show a tick."""
    return bool(read(progress.folder).get("own", {}).get("finished"))


@pytest.mark.parametrize(
    ("states", "is_solved", "finishes"),
    [
        ([{}, {}], False, False),
        ([RIGHT, {}], True, False),
        ([SKIP, SKIP], False, False),
        ([SKIP, SKIP], True, False),
        ([RIGHT, SKIP], True, False),
        ([RIGHT, RIGHT], False, False),
        ([WRONG, RIGHT], True, True),
        ([], False, False),
        ([], True, True),
    ],
)
def test_what_finishes_a_lesson(
    progress: Progress, states: list[dict[str, Any]], is_solved: bool, finishes: bool
) -> None:
    """The reader may answer after the last cell has run, as after Run All."""
    questions = [Question(f"No. {number}: {CHOICE}", progress) for number in range(len(states))]
    task, score = Task(TASK, bool, is_solved, progress), Score(progress)
    score.follow([*questions, task])
    assert not is_finished(progress)
    for question, state in zip(questions, states, strict=True):
        question.card.change(**state)
    task.look()
    assert is_finished(progress) is finishes
    assert bool(score.card.card["missing"]) is not finishes


def test_the_last_cell_alone_finishes_nothing(progress: Progress) -> None:
    """The lesson's source has a question whose cell has not run."""
    score = Score(progress, ["votes"])
    assert score.tally.counts() == []
    score.follow([])
    assert not is_finished(progress)


@pytest.mark.parametrize(
    ("marks", "wrong", "right"),
    [
        ("( ) n1\n(x) n2", 0, 1),
        ("1. a\n2. b\n3. c", [1, 0, 2], [0, 1, 2]),
        ("= 600 to 700 ms", 0, 700),
        ("places: a, b\none -> b\ntwo -> a", [1, 1], [1, 0]),
    ],
)
def test_a_missed_question_is_offered_again(
    progress: Progress, marks: str, wrong: object, right: object
) -> None:
    """The new answer is stored and counted. A question without a right answer does not count."""
    question, opinion = Question(f"Which?\n\n{marks}", progress), Question("Why?", progress)
    score = Score(progress)
    score.follow([question, opinion])
    assert score.card.card["questions"] == {}, "an open question gives away no answer"
    question.card.change(answer=wrong)
    opinion.card.change(answer="Because.")
    assert score.card.card["counts"][0]["text"] == "Correct answers: 0 of 1"
    assert score.card.card["missed"] == [question.id]
    score.card.change(queue=[question.id], answer=right)
    assert score.card.card["counts"][0]["text"] == "Correct answers: 1 of 1"
    assert (score.card.card["missed"], progress.answer(question.id)) == ([], right)
    assert question.id in score.card.card["questions"], "the card still shows the reply"


def test_an_optional_step_only_adds_its_point(progress: Progress) -> None:
    """The lesson is finished without it, and a wrong answer to it costs nothing."""
    required, optional = (Question(f"No. {number}: {CHOICE}", progress) for number in range(2))
    score = Score(progress, [required.id], [optional.id])
    score.follow([required, optional])
    required.card.change(**RIGHT)
    assert is_finished(progress)
    for state, marks in ((WRONG, [True]), (RIGHT, [True, True])):
        optional.card.change(**state)
        assert score.card.card["counts"][0]["marks"] == marks


def test_a_missed_question_is_explained_with_the_latest_run(progress: Progress) -> None:
    """The reader edits an experiment after the score has appeared."""
    question = Question(CHOICE, progress)
    question.card.change(**WRONG)
    question.reveal(leader="n2")
    score = Score(progress)
    score.follow([question])
    question.reveal(leader="n5")
    assert "n5" in score.card.card["questions"][question.id]["answer"]


@pytest.mark.parametrize("was_finished", [True, False])
def test_a_new_edition_keeps_a_lesson_finished(progress: Progress, was_finished: bool) -> None:
    """The file is in the format of 0.6.0. Its ids are gone, and the lesson has a new task."""
    entry = {"answers": {"retired": 1}, "tasks": ["retired-task"], "finished": was_finished}
    stored = json.dumps({"format": 2, "lessons": {"borg": entry}})
    (progress.folder / FILE).write_text(stored, encoding="utf-8")
    today = Progress(progress.folder, "borg", step="new-task")
    score = Score(today, ["new-task"])
    score.follow([Task(TASK, bool, None, today)])
    today.keep_answer("new-question", 0)
    assert (score.card.card["title"] == "Lesson finished") is was_finished
    assert score.card.card["counts"][0]["text"] == "Solved tasks: 0 of 1"
    standing = standing_of(read(progress.folder))
    assert ("borg" in standing.finished) is was_finished
    assert standing.begun.get("borg", 0) == 0


@pytest.mark.parametrize("is_solved", list(product([False, True], repeat=3)))
def test_every_required_task_must_be_solved(
    progress: Progress, is_solved: tuple[bool, ...]
) -> None:
    """Two tasks are required. The third is optional, and cannot stand in for either."""
    tasks = [
        Task(f"No. {number}: {TASK}", bool, result, progress)
        for number, result in enumerate(is_solved)
    ]
    score = Score(progress, [task.id for task in tasks[:2]], [tasks[2].id])
    score.follow(tasks)
    for task in tasks:
        task.look()
    finishes = all(is_solved[:2])
    title = "Lesson finished" if finishes else "Lesson not finished yet"
    count = f"Solved tasks: {sum(is_solved)} of {2 + is_solved[2]}"
    assert is_finished(progress) is finishes
    assert score.card.plain == f"<p>{title}</p>\n<p>{count}</p>"
    assert score.card.card["missing"] == ("" if finishes else UNSOLVED.en)


@pytest.mark.parametrize(
    ("states", "advice", "retry"),
    [
        ([{}, SKIP], OPEN, "Try the missed question again"),
        ([WRONG, SKIP], SKIPPED_ALL, "Try the 2 missed questions again"),
    ],
)
def test_the_card_says_what_is_left(
    progress: Progress, states: list[dict[str, Any]], advice: Words, retry: str
) -> None:
    """An open question comes before a skipped one, and is not among the missed ones."""
    questions = [Question(f"No. {number}: {CHOICE}", progress) for number in range(2)]
    score = Score(progress)
    score.follow(questions)
    for question, state in zip(questions, states, strict=True):
        question.card.change(**state)
    assert (score.card.card["missing"], score.card.card["retry"]) == (advice.en, retry)


def test_a_retry_answers_only_its_own_question(progress: Progress) -> None:
    """Beginning a round changes no answer, and a skipped question is no longer skipped."""
    first, second = (Question(f"No. {number}: {CHOICE}", progress) for number in range(2))
    score = Score(progress)
    score.follow([first, second])
    first.card.change(**WRONG)
    second.card.change(**SKIP)
    score.card.change(queue=[first.id, second.id])
    score.card.change(queue=[second.id], **RIGHT)
    assert (first.answer, second.answer, second.card.state["skipped"]) == (0, 1, False)
    assert is_finished(progress)
