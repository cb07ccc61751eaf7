"""Tasks that check themselves.

    lessons.task(TEXT, came_back, on=cluster)       # beside a lab, with what is on screen
    lessons.task(TEXT, has_probe, on="manifest")    # after each cell, with the value of a variable

A check returns whether the task is done. It can also return the name of a `not yet` reply, or a
`verdict` with values for the texts. A task on a variable may first `run` its value. The check and
the picture then receive the same result, so that they cannot disagree.

The verdict always describes the current lab or code. Only the point for a solved task is
remembered. A failed check shows "Not yet" only after the reader has attempted the task.

A task's *subject* is a lab (usually an `Explorer`) or, as a string, the name of a variable. The
verdict on its card is "right", "open" for "Not yet", or None while there is nothing to say.
"""

import re
import sys
from collections.abc import Callable, Sequence
from functools import cached_property
from textwrap import dedent
from typing import Any

from k8sedu.course.steps.attempts import KERNEL, CellRun, TaskCode
from k8sedu.course.steps.card import Card
from k8sedu.course.steps.forms import StepError, html, substitute_values
from k8sedu.course.steps.lab_cards import LabCards, LabExercise, heading_of, known_controls
from k8sedu.course.steps.markup import Marked, parts
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.result_picture import ResultPicture
from k8sedu.course.steps.verdict import Verdict
from k8sedu.errors import K8sEduError
from k8sedu.host.running_notebook import find_user_names
from k8sedu.language import Words
from k8sedu.stage.widgets.explore import Explorer

STOPPED = Words("The check stopped: {}", "检查中断：{}")
GONE = Words(
    "Something that this task needs is missing. If you have deleted it, press *undo*.",
    "这个任务要用的东西不见了。如果是你删掉的，按“撤销”。",
)
HOW_TO_RUN = Words(
    "Edit the code, then press Shift+Enter to run it and have it checked.",
    "修改代码后，按 Shift+Enter 运行，结果会自动检查。",
)
FAILED = Words(
    "The code stopped with an error. Correct it, and run it again.",
    "代码运行出错。请改正后重新运行。",
)
UNDEFINED = Words("The code must define `{}`.", "代码里必须定义 `{}`。")
CODE = re.compile(r"```(?P<language>\w*)\n(?P<code>.*?)```", re.DOTALL)


type Check = Callable[[Any], "bool | str | Verdict"]


class Task:
    """One task of a lesson."""

    def __init__(
        self,
        text: str,
        check: Any,
        on: Any,
        progress: Progress,
        *,
        controls: Sequence[str] | None = None,
    ) -> None:
        """Read the text. `show` displays the task and begins to check it."""
        self._text: Marked = parts(text)
        self._progress = progress
        self._subject: Any = None
        self._is_attempted = False
        self._is_new = True
        """Whether the cell that first set the task is still running."""
        self._consequence_step: int | None = None
        """The step that shows the consequence of the reader's last action."""
        self.name = self._text.name
        self.id = progress.id_of(self.name)
        if not self._text.text("solution") or not self._text.text("done"):
            raise StepError(f"the task {self.name!r} needs the parts 'solution:' and 'done:'")
        hints = [html(item.whole) for item in self._text.under("hint")]
        solution = html(self._text.text("solution"))
        advice = HOW_TO_RUN.in_() if isinstance(on, str) else ""
        content = {
            "text": html(self._text.body),
            "hints": hints,
            "solution": solution,
            "heading": heading_of("task", 0, 1),
            "advice": advice,
            "name": self.id,
            "source": text,
        }
        plain = f'<div class="k8sedu-task">{content["text"]}</div>'
        self.card = Card("task", content, plain=plain, state={"done": progress.is_solved(self.id)})
        self.listeners: list[Callable[[], None]] = []
        """Functions that are called when the task is solved for the first time."""
        self.run: Callable[[Any], object] | None = None
        """Turns the variable's value into what is checked and drawn."""
        self._checked_values: list[object] = []
        """What the latest check received, as the only item, because that may be None. Empty if the
        attempt could not be run.
        """
        self.result = ResultPicture()
        self.card.repeat_pictures = self.result.send
        self.slide: Callable[[Any], object] | None = None
        """Draws the solution for a deck."""
        self.names = find_user_names()
        """The variables of the reader's code."""
        self.attach(check, on, controls)

    @property
    def is_done(self) -> bool:
        """Return whether the reader has solved the task, now or earlier."""
        return bool(self.card.state.get("done"))

    @property
    def subject(self) -> Any:
        """Return the lab of the task, or the name of its variable."""
        return self._subject

    @property
    def judged(self) -> object:
        """Return what the latest check of a variable received.

        Raises:
            LookupError: the attempt could not be run.
        """
        return self._checked_values[0]

    @property
    def own_code(self) -> list[str]:
        """Return the cells that the reader edits, as the lesson provides them."""
        return list(self._code.own.values())

    def attach(
        self, check: Any, on: Any, controls: Sequence[str] | None, code: TaskCode | None = None
    ) -> None:
        """Set what is checked, and how. A cell that runs again does this to its earlier task, which
        keeps its hints, and its verdict unless the lab is a new one.
        """
        self.detach()
        is_lab = isinstance(on, Explorer)
        if on is not self._subject and not isinstance(on, str):
            self._is_attempted = False
            self._consequence_step = None
            self._clear_verdict()
        self._check: Check = check
        self._subject = on
        self._controls = known_controls(on, controls) if is_lab else None
        self._code = code or TaskCode(on if isinstance(on, str) else "")
        # A live page finds the task's lab or code by these entries.
        self.card.card = self.card.card | {
            "lab": on.key if is_lab else "",
            "controls": self._controls,
            "variable": self._code.variable,
            "cells": list(self._code.own),
        }

    def detach(self) -> None:
        """Stop checking."""
        if self._after_cell in KERNEL.listeners:
            KERNEL.listeners.remove(self._after_cell)
        if self._after_action in getattr(self._subject, "listeners", ()):
            self._subject.listeners.remove(self._after_action)
            if isinstance(self._subject, Explorer):
                self._subject.unobserve(self._after_playhead_move, "step")
                LabCards.of(self._subject).unfollow(self.card)

    def show(self) -> None:
        """Display the task, and check it after each action or each cell."""
        if Progress.is_on:  # a page or a deck shows the task before any attempt
            self.result.show()
            self.follow()
        self.card.show(is_carried=isinstance(self._subject, Explorer))

    def follow(self) -> None:
        """Check what the reader has done so far, and everything that they do from now on."""
        self.detach()
        if isinstance(self._subject, str):
            self._follow_code()
            return
        lab = self._subject
        lab.listeners.append(self._after_action)
        if not isinstance(lab, Explorer):
            return
        cards = LabCards.of(lab)
        cards.add(LabExercise(self.id, self.card, self._controls))
        lab.observe(self._after_playhead_move, "step")
        if lab.kept:
            # The lab has restored the reader's actions. They count as an attempt only at its first
            # task, because they may all belong to that one.
            self._is_attempted |= cards.posed[0].card is self.card
            self._check_when_seen()
            if self.is_done and self.card.state.get("verdict") == "open":
                # The playhead is not stored, and the reader may have played on to solve the task.
                self._consequence_step = len(lab.film.frames) - 1
                self._show_verdict()

    def _follow_code(self) -> None:
        KERNEL.watch()
        KERNEL.listeners.append(self._after_cell)
        if self._is_new and (self._code.own or self._code.others):
            # The reader may have edited and run the code above before this task's cell ran.
            self._is_new = False
            attempts = list(filter(self._code.is_attempt, KERNEL.runs))
            if attempts:
                self._after_cell(attempts[-1])

    def _after_cell(self, run: CellRun) -> None:
        code = self._code
        is_attempt = code.is_attempt(run) and not self._is_new
        self._is_new = False
        self._is_attempted |= is_attempt
        if is_attempt and run.has_failed:
            self.reject(FAILED.in_())
        elif code.drops_variable(run):
            self.reject(UNDEFINED.in_().format(code.variable))
        elif code.may_change(run):
            self._show_verdict()

    def _after_action(self) -> None:
        lab = self._subject
        if not isinstance(lab, Explorer):
            self.look()
        elif not lab.is_resuming:  # the film is out of date until the last restored action
            self._is_attempted = not lab.is_untouched and LabCards.of(lab).current.card is self.card
            self._check_when_seen()

    def look(self, *, is_attempt: bool = True) -> None:
        """Check the task, and show the verdict. Without an attempt, only a success is shown."""
        self._is_attempted |= is_attempt
        self._check_when_seen()

    def reject(self, reason: str) -> None:
        """Show why an attempt cannot be checked."""
        self.result.clear()
        self.card.change(verdict="open", reply=html(reason), is_drawn=None)

    def _check_when_seen(self) -> None:
        """In a lab that the reader watches, wait until the picture shows the action's result."""
        lab = self._subject
        if isinstance(lab, Explorer):
            # Without a start, as after "undo", the browser keeps its time and chooses the step.
            keeps_time = lab.is_watched and lab.film.start is None and not lab.film.plays
            self._consequence_step = 0 if keeps_time else lab.pause_step
            if lab.is_watched and lab.step < lab.pause_step:
                self._clear_verdict()
                return
        self._show_verdict()

    def _after_playhead_move(self, _change: object) -> None:
        """Judge the step at which the reader has stopped. An earlier step than the consequence may
        be a passing state, or the time before the action.
        """
        lab = self._subject
        if self._consequence_step is None or lab.is_acting or lab.is_watched:
            return
        if lab.step >= self._consequence_step:
            self._show_verdict()
        else:
            self._clear_verdict()

    def _clear_verdict(self) -> None:
        self.card.change(verdict=None, reply=None)

    def _ipython_display_(self) -> None:
        """Show nothing at the end of a cell, because `show` has displayed the task already."""

    def judge(self, step: int | None = None) -> Verdict:
        """Run the check. In a lab, it sees the run up to `step`: by default, the step on screen or
        the one at which the playback will pause.
        """
        subject = self._subject
        self._checked_values = []
        if isinstance(subject, str):
            if subject not in self.names:
                return Verdict(is_done=False)
            value = self.names[subject]
            subject = value if self.run is None else self.run(value)
            self._checked_values = [subject]
        elif isinstance(subject, Explorer):
            visible_step = max(subject.step, self._consequence_step or 0) if step is None else step
            subject = subject.on_screen(visible_step)
        result = self._check(subject)
        if isinstance(result, str):
            return Verdict(is_done=False, reply=result)
        return result if isinstance(result, Verdict) else Verdict(is_done=bool(result))

    def _show_verdict(self) -> None:
        """Show the verdict on the current state, and award the point."""
        is_right, reply = self._run_check()
        if not is_right and not self._is_attempted:
            self._clear_verdict()
            return
        was_done = self.is_done
        kind = "right" if is_right else "open"
        if isinstance(self._subject, str):
            self._draw_judged()
        is_drawn = self.result.is_drawn or None  # a state has no entry for what is absent
        self.card.change(done=was_done or is_right, verdict=kind, reply=reply, is_drawn=is_drawn)
        if is_right and not was_done:
            self._progress.keep_solved(self.id)
            for listener in self.listeners:
                listener()

    def _draw_judged(self) -> None:
        if self._checked_values and self._subject in self.names:
            self.result.redraw(self.judged)
        else:
            self.result.clear()

    def _run_check(self) -> tuple[bool, str]:
        """Return whether the check passes, and the reply as HTML."""
        if isinstance(self._subject, str) and self._subject not in self.names:
            return False, html(UNDEFINED.in_().format(self._subject))
        try:
            result = self.judge()
        except Exception as error:  # a student's code can raise anything
            # Python's messages contain names such as <lambda>, which are not HTML.
            return False, html(self._explain_error(error).replace("<", "\\<"))
        name = "done" if result.is_done else f"not yet {result.reply}".strip()
        return bool(result.is_done), substitute_values(html(self._text.text(name)), result.values)

    def _explain_error(self, error: Exception) -> str:
        """Return why the check raised an error. In a laboratory, a missing key is an object that
        the reader has deleted.
        """
        # Not an import: that is slow, and a page about Raft does not have the module.
        manifest = sys.modules.get("k8sedu.kube.api.manifest")
        if isinstance(error, KeyError | AttributeError) and not isinstance(self._subject, str):
            return GONE.in_()
        if (
            manifest
            and isinstance(error, manifest.ManifestError)
            and isinstance(self._subject, str)
        ):
            # If the check has built the manifest, its line numbers mean nothing to the reader.
            has_lines = "\n" in str(self.names.get(self._subject)).strip()
            return STOPPED.in_().format(error if has_lines else error.problem)
        message = (
            str(error) if isinstance(error, K8sEduError) else f"{type(error).__name__}: {error}"
        )
        return STOPPED.in_().format(message)

    def solve(self) -> None:
        """Carry out the solution that the reader can see: Python code, or lines for the
        laboratory.
        """
        for match in CODE.finditer(self._text.text("solution")):
            code = dedent(match["code"])
            if match["language"] == "python":
                exec(code, self.names)  # the lesson's own code
            else:
                for line in filter(None, map(str.strip, code.splitlines())):
                    self._subject.type(line)

    @cached_property
    def problems(self) -> list[str]:
        """Return the problems of the task, after trying it once as a reader would."""
        problems = [] if self.card.card["hints"] else [f"{self.name!r} has no hint"]
        if self.judge().is_done:
            problems.append(f"{self.name!r} is already solved before the reader begins")
        self.solve()
        if isinstance(self._subject, Explorer):
            self._consequence_step = self._subject.pause_step
        if not self.judge().is_done:
            problems.append(f"{self.name!r} is not solved by its own solution")
        elif isinstance(self._subject, str) and (reason := self.result.find_problem(self.judged)):
            problems.append(f"{self.name!r} cannot draw its own solution: {reason}")
        return problems
