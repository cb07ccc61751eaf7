"""Go through a lesson in its kernel as a lecturer would: solve each task as soon as it is set.

Questions, answers and tasks become outputs whose metadata has their Markdown, so that a deck
typesets them like any other text.
"""

import json
import sys
from collections.abc import Mapping
from contextlib import redirect_stdout
from html import unescape
from io import StringIO
from typing import Any

import pandas as pd

from k8sedu.course.lessons import _Current
from k8sedu.course.steps.forms import substitute_values
from k8sedu.course.steps.markup import parts
from k8sedu.course.steps.predictions import display
from k8sedu.course.steps.questions import Question
from k8sedu.course.steps.tasks import Task
from k8sedu.language import localize
from k8sedu.markup.needed import assigned_names
from k8sedu.slides.lessons.pictures import draw_lab, show_film, show_player, write_table
from k8sedu.slides.lessons.results import show_result, show_run
from k8sedu.stage.animation.document import Choice, Prompt, Slider
from k8sedu.stage.widgets.explore import RECORDED_CALL, Explorer
from k8sedu.stage.widgets.player import Player


class Lecturer:
    """Follows the lesson that runs in a shell."""

    def __init__(self, shell: Any) -> None:
        """Make the shell show every animation and table in its form for slides."""
        shell.display_formatter.ipython_display_formatter.for_type(Player, show_player)
        html = shell.display_formatter.formatters["text/html"]
        html.for_type(pd.DataFrame, write_table)
        self._posed: set[str] = set()
        self._answered: set[str] = set()

    def report(self) -> None:
        """Report what the last cell has asked or answered, and demonstrate its task."""
        for step in _Current.steps:
            is_new = step.id not in self._posed
            self._posed.add(step.id)
            if isinstance(step, Question):
                self._report_question(step, is_new=is_new)
            elif is_new:
                _demonstrate_task(step)

    def _report_question(self, question: Question, *, is_new: bool) -> None:
        fields = {"question": question.id, "values": _write_values(question.values or {})}
        if is_new and question.lab_pause:
            lab, pause_us = question.lab_pause
            show_film(draw_lab(lab, 0, pause_us), lab, is_lab=True)
            _publish_part("question", question.id, question.source, **fields)
            show_film(draw_lab(lab, pause_us, lab.film.last_us), lab)
        elif is_new:
            _publish_part("question", question.id, question.source, **fields)
        if question.values is not None and question.id not in self._answered:
            self._answered.add(question.id)
            _publish_part("answer", question.id, question.source, **fields)


def _demonstrate_task(task: Task) -> None:
    subject = task.subject
    text = task.card.card["source"]
    terminal: list[tuple[str, str]] = []
    code = ""
    if isinstance(subject, Explorer):
        show_player(subject)
        _publish_part("task", task.id, text)
        terminal = _solve_in_lab(task, subject)
    else:
        starter_code = "\n\n".join(
            source for source in task.own_code if subject in assigned_names(source)
        )
        has_picture = show_run(task, task.names.get(str(subject)), is_lab=True)
        _publish_part("task", task.id, text, code="" if has_picture else starter_code)
        _solve_silently(task)
        lines = parts(text).text("solution").splitlines()
        if task.slide is None and show_run(task, task.names.get(str(subject))):
            # The unchanged lines only set up the run.
            lines = [line for line in lines if line not in starter_code.splitlines()]
        elif str(subject) in task.names and (printed := show_result(task, "\n".join(lines))):
            terminal = [("", printed)]
        code = "\n".join(lines)
    verdict = task.judge()
    if not verdict.is_done:
        sys.stderr.write("the task is not solved by its own solution\n")
    values = _write_values(verdict.values)
    _publish_part("solution", task.id, text, values=values, code=code, terminal=terminal)


def _solve_silently(task: Task) -> None:
    # `problems` solves the task only once, even if an answer waits for the same task.
    with redirect_stdout(StringIO()):
        _ = task.problems


def _solve_in_lab(task: Task, lab: Explorer) -> list[tuple[str, str]]:
    """Show the result of the solution, and return its settings and commands with outputs."""
    terminal: list[tuple[str, str]] = []
    earlier_event_count = len(lab.events)
    digest = lab.run_digest

    def record_command() -> None:
        event = lab.events[-1]
        prompt = next(
            (control for control in lab.film.controls if isinstance(control, Prompt)), None
        )
        if prompt is not None and (event.action == RECORDED_CALL or event.control == prompt.id):
            commands = (
                json.loads(str(event.value))[0] if event.action == RECORDED_CALL else [event.value]
            )
            terminal.append(("; ".join(map(str, commands)), localize(prompt.printed, None)))
        elif prompt is not None and lab.run_digest == digest:  # a menu item that only explains
            terminal.append(("", localize(prompt.printed, None)))
        for control in lab.film.controls:
            if isinstance(control, Choice | Slider) and control.id == event.control:
                options = dict(control.options) if isinstance(control, Choice) else {}
                value = localize(options.get(str(event.value), str(event.value)), None)
                terminal.append((f"{localize(control.label, None)}: {value}", ""))

    lab.listeners.append(record_command)
    _solve_silently(task)
    lab.listeners.remove(record_command)
    # Commands that only read change nothing in the picture.
    if not any(output for _, output in terminal) or lab.run_digest != digest:
        start_us = min((event.time_us for event in lab.events[earlier_event_count:]), default=0)
        end_us = lab.film.frames[lab.pause_step].time_us
        # A new setting repeats the whole run.
        period = (start_us, end_us) if start_us < end_us else (0, lab.film.last_us)
        show_film(draw_lab(lab, *period), lab)
        lab.stand_at(end_us)
    return terminal


def _write_values(values: Mapping[str, object]) -> dict[str, str]:
    """Return the values of a run as a text shows them."""
    return {
        name: unescape(substitute_values("{it}", {"it": value})) for name, value in values.items()
    }


def _publish_part(kind: str, step: str, text: str, **fields: object) -> None:
    part = {"kind": kind, "step": step, "text": text, **fields}
    display({"text/plain": ""}, raw=True, metadata={"part": part})
