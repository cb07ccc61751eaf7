"""The score at the end of a lesson, which offers the missed questions again.

A lesson is finished by what the reader does, not by running its last cell: every question is
answered, correctly or not, and every task is solved. A skipped question is still open. An optional
question or task counts only once it has earned its point. A finished lesson stays finished, even if
a later edition has other questions and tasks.

Left out: a record of first attempts. A new answer replaces the old one, because the score is for
the reader, not for grading.
"""

from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

from k8sedu.course.steps.card import Card
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.questions import Question
from k8sedu.course.steps.tasks import Task
from k8sedu.language import Words

FINISHED = Words("Lesson finished", "本课已完成")
UNFINISHED = Words("Lesson not finished yet", "本课尚未完成")
QUESTIONS = Words("Correct answers: {} of {}", "答对的题目：{}/{}")
TASKS = Words("Solved tasks: {} of {}", "完成的任务：{}/{}")
OPEN = Words("To finish it, answer the open questions.", "回答剩下的题目后才能完成本课。")
SKIPPED_ALL = Words(
    "To finish it, answer the questions that you skipped.", "回答跳过的题目后才能完成本课。"
)
UNSEEN = Words("To finish it, run all cells above.", "运行上面的所有单元格后才能完成本课。")
UNSOLVED = Words("To finish it, solve the remaining tasks.", "完成剩下的任务即可完成本课。")
FINISHED_EARLIER = Words(
    "You finished this lesson earlier, so the open questions and tasks are optional.",
    "你之前已经完成了本课，剩下的题目和任务可以选做。",
)
RETRY_ONE = Words("Try the missed question again", "重做答错或跳过的题目")
RETRY = Words("Try the {} missed questions again", "重做答错或跳过的 {} 道题")


class Tally(NamedTuple):
    """The questions and tasks of a lesson."""

    questions: Sequence[Question]
    tasks: Sequence[Task]
    is_whole: bool = True
    """Whether the cells of all questions and tasks have run."""

    @property
    def missed(self) -> list[Question]:
        """The questions that were skipped, or answered incorrectly."""
        answered = [question for question in self.questions if question.is_answered]
        return [
            question
            for question in answered
            if question.answer is None or question.is_right is False
        ]

    @property
    def missing(self) -> Words | None:
        """What the reader has to do to finish the lesson; None if it is finished."""
        if not self.is_whole:
            return UNSEEN
        if not all(question.is_answered for question in self.questions):
            return OPEN
        # A skipped question counts as answered above, but has no answer.
        if any(question.answer is None for question in self.questions):
            return SKIPPED_ALL
        return None if all(task.is_done for task in self.tasks) else UNSOLVED

    def counts(self) -> list[dict[str, Any]]:
        """Return a line for the questions that have a right answer, and one for the tasks."""
        right = [question.is_right for question in self.questions if question.is_right is not None]
        solved = [task.is_done for task in self.tasks]
        return [
            {"text": template.in_().format(sum(marks), len(marks)), "marks": marks}
            for template, marks in ((QUESTIONS, right), (TASKS, solved))
            if marks
        ]


class Score:
    """The card with the score. It follows the answers and tasks above it."""

    def __init__(
        self, progress: Progress, expected: Collection[str] = (), optional: Collection[str] = ()
    ) -> None:
        """Begin without questions and tasks; `follow` adds them.

        Args:
            progress: where the lesson is marked as finished.
            expected: the ids of the questions and tasks that the lesson requires.
            optional: the ids of its other questions and tasks.
        """
        self._progress = progress
        self._expected = set(expected)
        self._optional = set(optional)
        self._followed: list[Question | Task] = []
        self._is_finished = progress.is_finished()
        self.tally = Tally((), ())
        self.card = Card("score", {}, plain="", state={})
        self.card.observe(lambda _: self._forward_retry_answer(), "state")

    def follow(self, steps: Sequence[Question | Task]) -> None:
        """Count these steps. Call it again when a cell has replaced one of them."""
        for step in steps:
            if step not in self._followed:
                step.listeners.append(self._update_tally)
        self._followed = list(steps)
        self._update_tally()

    def detach(self) -> None:
        """Stop counting, and let go of the steps and their labs."""
        for step in self._followed:
            step.listeners.remove(self._update_tally)
        self._followed = []
        self.tally = Tally((), ())

    def _update_tally(self) -> None:
        steps = [
            step for step in self._followed if step.id not in self._optional or _has_point(step)
        ]
        self.tally = Tally(
            [step for step in steps if isinstance(step, Question)],
            [step for step in steps if isinstance(step, Task)],
            is_whole=self._expected <= {step.id for step in steps},
        )
        missing = self.tally.missing
        if missing is None and not self._is_finished:
            self._progress.finish()
            self._is_finished = True
        if missing and self._is_finished:
            missing = FINISHED_EARLIER
        self._update_card(missing)

    def _update_card(self, missing: Words | None) -> None:
        missed = self.tally.missed
        title = (FINISHED if self._is_finished else UNFINISHED).in_()
        counts = self.tally.counts()
        lines = [title, *(count["text"] for count in counts)]
        self.card.plain = "\n".join(f"<p>{line}</p>" for line in lines)
        retry_label = RETRY_ONE.in_() if len(missed) == 1 else RETRY.in_().format(len(missed))
        # An open question is left out, because its form contains the answer.
        explanations = {
            question.id: question.explained for question in self._list_retry_questions()
        }
        self.card.card = {
            **self.card.card,
            "title": title,
            "missing": missing.in_() if missing else "",
            "counts": counts,
            "retry": retry_label,
            "missed": [question.id for question in missed],
            "questions": explanations,
        }

    def _list_retry_questions(self) -> list[Question]:
        """Return the missed questions, and those of the round that the reader is in."""
        missed = self.tally.missed
        # The card's queue has the ids of the questions that the reader is trying again.
        queue = self.card.state.get("queue") or ()
        return [
            question
            for question in self.tally.questions
            if question in missed or question.id in queue
        ]

    def _forward_retry_answer(self) -> None:
        """Pass an answer on the card on to the first question in its queue."""
        queue = self.card.state.get("queue")
        answer = self.card.state.get("answer")
        for question in self.tally.questions:
            if queue and answer is not None and question.id == queue[0]:
                question.card.change(answer=answer, skipped=False)


def _has_point(step: Question | Task) -> bool:
    return step.is_done if isinstance(step, Task) else bool(step.is_right)
