"""The lab of a question. It opens from the answer, and its card offers "Use as my answer".

A kernel cannot write to a cell, so the card always carries the text that the cell would get. The
browser hands it to the JupyterLab extension, or else to the clipboard (`stage/js/answer.js`).
"""

import sys
from collections import Counter
from collections.abc import Callable
from functools import partial
from hashlib import sha256
from html import escape
from typing import Any, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import CheckError
from k8sedu.homework.assignment.pasted_answers import assigns_variable
from k8sedu.homework.assignment.values import write_assignment
from k8sedu.homework.labs.answer_cells import ANSWER_CELLS
from k8sedu.homework.labs.scripts import (
    FAILURE,
    Script,
    ScriptError,
    describe_failure,
    format_start,
    repeats_start,
)
from k8sedu.host.running_notebook import find_shell, follow_cells
from k8sedu.language import Words, duration, plural, say
from k8sedu.puzzles.designs import Design, list_added_lines
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.puzzle_lab import PuzzleLab
from k8sedu.stage.widgets.puzzle_panel import build_plain_card
from k8sedu.trace import Trace
from k8sedu.trace.moments import end_of

HEADING = Words("Your answer", "你的答案")
INSTRUCTION = "The checks look at this run up to {end}.", "检查只看这次运行的前 {end}。"
NO_SETTINGS = Words("The settings belong to the question.", "这些设置是题目的一部分。")
NO_ACTIONS = Words("Act in the lab first.", "请先在实验中操作。")
IS_SAME = Words("Your answer has this script.", "你的答案就是这个脚本。")
DIFFERS = Words("This script is not your answer yet.", "这个脚本还不是你的答案。")
LABELS = {
    "use": Words("Use as my answer", "用作我的答案"),
    "differs": DIFFERS,
    "edited": Words(
        "You have edited the answer cell. Run it to compare it with this script.",
        "你修改了答案单元格。请运行它，再与这个脚本比较。",
    ),
    "paste": Words(
        "Your answer has not changed yet, because only k8sedu’s JupyterLab extension can write a"
        " cell. Replace the text of the answer cell above with this, and run that cell.",
        "你的答案还没有改变，因为只有 k8sedu 的 JupyterLab 扩展才能写入单元格。"
        "请用下面的文本替换上方答案单元格的内容，然后运行该单元格。",
    ),
}
BROKEN = "Your answer cannot run: {error}", "你的答案无法运行：{error}"
UNREADABLE = (
    "The lab opens without your answer, which cannot run: {error}",
    "你的答案无法运行，所以实验没有载入它：{error}",
)


class Question(Protocol):
    """What a lab needs from its `LabQuestion`."""

    start: Trace
    puzzle: Puzzle | None
    end_us: int
    controls: Any
    view: str | None
    options: dict[str, Any]

    def read_design(self, answer: Any) -> Design:
        """Return the lines and manifests of an answer that count."""

    def check_run_size(self, design: Design) -> None:
        """Raise an error if the checks refuse a design as too large."""

    def run_within_limits[ResultT](self, simulate: Callable[[], ResultT]) -> ResultT:
        """Call a function that simulates an answer, unless that run is too large."""


class AnswerLab:
    """Ties a lab, `widget`, to an answer cell."""

    def __init__(self, question: Question, cell: str, variable: str) -> None:
        """Open the lab with the lines of the current answer."""
        self._question = question
        self._cell = cell
        self._variable = variable
        self._refused: tuple[Design, str] | None = None
        """The answer that the lab could not open, and the reason."""
        self.widget = self._open_widget()
        self.widget.history.check = self._read_lab
        design = self._load_answer(ANSWER_CELLS.read(cell, variable))
        # Actions that are not in the answer yet are stored beside the notebook, as in any lab. They
        # continue this very answer, and must not be repeated on top of another one.
        self.widget.opened = None
        identity = repr((question.start.script, question.start.seed, str(design)))
        self.widget.stored_name = f"answer {sha256(identity.encode()).hexdigest()[:12]}"
        self.widget.listeners.append(self._show_card)
        follow_cells("post_run_cell", self._show_card)
        self._show_card()

    def retire(self) -> None:
        """Stop following the notebook, because another lab has replaced this one."""
        if shell := find_shell():
            shell.events.unregister("post_run_cell", self._show_card)

    def remind(self, answer: Any) -> str:
        """Return a reminder if the answer cell has failed, or lacks actions from the lab."""
        try:
            in_answer = self._question.read_design(answer)
        except K8sEduError:
            in_answer = Design()  # the checks give the reason
        else:
            if failure := self._describe_late_failure():
                return failure
        if self.widget.is_untouched:
            return ""
        in_lab = self._read_lab()
        missing = Counter(in_lab.lines) - Counter(in_answer.lines)
        count = missing.total() or sum(
            in_answer.files.get(name) != text for name, text in in_lab.files.items()
        )
        if not count:
            return ""
        forms = (
            "Your lab has {actions} that your answer lacks. Only the answer is checked and graded;"
            " to replace it, click “Use as my answer” in the lab.",
            "实验中有 {n} 个操作不在你的答案里。检查和批改都只看答案；"
            "要替换答案，请点击实验中的“用作我的答案”。",
        )
        return say(*forms, actions=plural(count, "action"), n=count).in_()

    def _open_widget(self) -> PuzzleLab:
        question = self._question
        if question.puzzle:
            sliders = {} if question.controls is None else {"controls": question.controls}
            puzzle_lab: PuzzleLab = question.puzzle.lab(**sliders, **question.options)
            return puzzle_lab
        lab = question.start.lab(question.view, **question.options)
        if not isinstance(lab, PuzzleLab) or lab.film.script is None:
            raise CheckError(f"the lab {question.view!r} has no script, expected one that has")
        if hasattr(type(lab), "fix_script"):
            lab.fix_script()  # a cluster's lab knows its opening
        settings = lab.film.script.settings
        ids = [control.id for control in lab.film.controls if control.id not in settings]
        if unknown := sorted({*(question.controls or ())} - {*ids, *lab.occasional}):
            raise CheckError(
                f"the lab has no control {unknown[0]!r}, expected one of {', '.join(ids)}"
            )
        lab.offered_controls = ids if question.controls is None else question.controls
        lab.check_typed_lines = lambda lines: question.read_design(Script(tuple(lines), {}))
        handle_event = lab.on_action

        def refuse_settings(event: Event) -> Document | None:
            if event.control in settings:
                raise ScriptError(NO_SETTINGS.in_())
            return handle_event(event)

        lab.on_action = refuse_settings
        return lab

    def _load_answer(self, answer: Any) -> Design:
        """Add the answer's lines to the lab, and return them."""
        question = self._question
        design = Design()
        start_us = end_of(question.start)
        pause_us = start_us if start_us < question.end_us else 0
        try:
            design = question.read_design(answer)
            if lines := self._schedule_lines(design):
                question.check_run_size(design)
                question.run_within_limits(partial(self.widget.load_lines, lines, design.files))
                pause_us = lines[-1].at_us
        except K8sEduError as error:
            self._refused = design, str(error)
            sys.stderr.write(f"{say(*UNREADABLE, error=str(error)).in_()}\n")
        if not question.puzzle:
            self.widget.stand_at(pause_us)  # the times count, so the lab waits for the student
        return design

    def _schedule_lines(self, design: Design) -> list[Fault]:
        """Return the lines with their times. One that no check reaches could be hours away."""
        question = self._question
        if question.puzzle:
            lines, begin_us = question.puzzle.schedule_design(design)
            end_us = begin_us + max(trial.duration_us for trial in question.puzzle.trials)
        else:
            lines = list(read_faults(design.lines, question.start.system))
            end_us = question.end_us
        return [line for line in lines if line.at_us <= end_us]

    def _read_lab(self) -> Design:
        run = self.widget.trace
        lines = list_added_lines(self._question.start, run)
        return self._question.read_design(Script(lines, run.parameters.get("files", {})))

    def _show_card(self, *_: object) -> None:
        design = self._read_lab()
        state = self._compare_answer(design)
        offer = {
            "cell": self._cell,
            "source": self._write_cell(design),
            "last_run": ANSWER_CELLS.find_run(self._cell, self._variable).source,
            "has_lines": bool(design.lines),
            "is_open": bool(design.lines) and state != IS_SAME.in_(),
            "state": state,
            **{name: words.in_() for name, words in LABELS.items()},
        }
        self.widget.card_extras = {"answer": offer}
        card = self.widget.card if self._question.puzzle else self._build_card()
        self.widget.card = card | self.widget.card_extras

    def _compare_answer(self, design: Design) -> str:
        """Return the sentence on how the answer cell relates to the lab's design."""
        value = ANSWER_CELLS.read(self._cell, self._variable)
        try:
            answer = self._question.read_design(value)
        except K8sEduError as error:
            has_failed = isinstance(value, dict) and FAILURE in value
            return str(error) if has_failed else say(*BROKEN, error=str(error)).in_()
        if self._refused and answer.lines and answer == self._refused[0]:
            return say(*BROKEN, error=self._refused[1]).in_()
        if failure := self._describe_late_failure():
            return failure
        if not design.lines:
            return NO_ACTIONS.in_()
        return (IS_SAME if design == answer else DIFFERS).in_()

    def _describe_late_failure(self) -> str:
        """Say if the answer cell has failed after it has set the answer, which then counts."""
        run = ANSWER_CELLS.find_run(self._cell, self._variable)
        is_late = run.error and assigns_variable(run.source, self._variable)
        return describe_failure(run.error) if is_late else ""

    def _write_cell(self, design: Design) -> str:
        start = self._question.start
        text = str(design)
        # A student may repeat the start's lines on purpose, and reading drops one copy of them.
        if design.lines and repeats_start(read_faults(design.lines, start.system), start):
            text = "\n".join([*format_start(start), text])
        return write_assignment(self._variable, text)

    def _build_card(self) -> dict[str, Any]:
        controls = self._question.controls
        card = build_plain_card(
            HEADING, escape(say(*INSTRUCTION, end=duration(self._question.end_us)).in_())
        )
        return card | {"controls": None if controls is None else list(controls)}
