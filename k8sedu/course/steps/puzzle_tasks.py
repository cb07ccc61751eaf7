"""A puzzle as a lesson's task.

    lessons.task(TEXT, puzzle, on=lab)    # with lab = puzzle.lab()

The card has the verdict of the lab's last test, for as long as the design stays the same. The
playhead does not matter, because the trials are runs of their own.
"""

from collections.abc import Sequence
from html import escape
from typing import Any

from k8sedu.course.steps.attempts import TaskCode
from k8sedu.course.steps.forms import StepError, html
from k8sedu.course.steps.tasks import Task
from k8sedu.course.steps.verdict import Verdict
from k8sedu.language import localize
from k8sedu.puzzles.puzzle import Puzzle


class PuzzleTask(Task):
    """A task whose check is a puzzle. Its replies come from the trials, followed by `done:`."""

    def attach(
        self, check: Any, on: Any, controls: Sequence[str] | None, code: TaskCode | None = None
    ) -> None:
        """Set the puzzle and its lab. A text without hints gets those of the puzzle."""
        posed = getattr(on, "puzzle", None)
        if posed is None or posed.title != check.title:
            raise StepError("a puzzle needs its own lab; pass the result of puzzle.lab() as on=")
        if controls is not None:
            raise StepError("got controls= for a puzzle, expected them as an argument of Puzzle")
        super().attach(check, on, None, code)
        if not self._text.under("hint"):
            hints = [html(localize(hint)) for hint in check.hints]
            self.card.card = self.card.card | {"hints": hints}

    def judge(self, step: int | None = None) -> Verdict:  # noqa: ARG002 (trials have no playhead)
        """Judge the lab's design, whether or not the reader has tested it."""
        lab = self._subject
        verdict = lab.puzzle.judge(lab.design) if lab.verdict is None else lab.verdict
        return Verdict(verdict.is_solved)

    def _check_when_seen(self) -> None:
        self._is_attempted = True
        if self._subject.verdict is None:
            self._clear_verdict()
        else:
            self._show_verdict()

    def _run_check(self) -> tuple[bool, str]:
        verdict = self._subject.verdict
        reply = f"<p>{escape(verdict.describe(has_picture=True).in_())}</p>"
        return verdict.is_solved, reply + (html(self._text.text("done")) if verdict else "")


def choose_task_class(check: object) -> type[Task]:
    """Return the class of the task that has this check."""
    return PuzzleTask if isinstance(check, Puzzle) else Task
