"""Show what the solution of a code task produces."""

import ast
import re
import sys
from collections.abc import Callable
from contextlib import ExitStack, redirect_stdout
from functools import partial
from io import StringIO
from textwrap import dedent
from unittest.mock import patch

from k8sedu.course.steps.outputs import displayable
from k8sedu.course.steps.predictions import display
from k8sedu.course.steps.tasks import CODE, Task
from k8sedu.errors import K8sEduError
from k8sedu.markup.needed import assigned_names
from k8sedu.slides.lessons.pictures import show_film
from k8sedu.trace import Trace


def show_result(task: Task, solution: str) -> str:
    """Show the result of a solved task, and return the part of it that is plain text.

    It is the author's picture, else the output of the task's cell, else the run of its check.
    """
    if task.slide is not None:
        display(displayable(partial(task.slide, task.judged)))
        return ""
    with redirect_stdout(StringIO()) as printed:
        value = _finish_cell(task, solution)
    if isinstance(value, str | int | float | list | tuple | dict):
        return f"{printed.getvalue()}{value}"
    if value is not None:
        display(value)
    elif not printed.getvalue():
        show_run(task, _find_checked_run(task))
    return printed.getvalue().rstrip()


def show_run(task: Task, run: object, *, is_lab: bool = False) -> bool:
    """If a value is a run, play the view that the task's cell names, and return True."""
    # In `run.play("election")`, the view is "election".
    view = re.search(r'\.(?:play|plot)\("(\w+)"', "\n".join(task.own_code))
    if not isinstance(run, Trace):
        return False
    try:
        player = run.play(view[1] if view else None)
        show_film(player.film, player, is_lab=is_lab)
    except K8sEduError:  # the view is only a chart, or the run has no frames
        return False
    return True


def _finish_cell(task: Task, solution: str) -> object:
    """Run the task's code that follows what the solution replaces, and return its last value."""
    solved_names = {task.subject}
    for block in CODE.finditer(solution):
        solved_names.update(assigned_names(dedent(block["code"])))
    try:
        statements = ast.parse("\n".join(task.own_code)).body
    except SyntaxError:  # IPython's own syntax, such as %time
        return None
    # Walk back to the last statement that the solution replaces. `assigned_names` counts a method
    # call as a change, but `run.play(…)` and `run.plot(…)` only show the result.
    trailing_statements: list[ast.stmt] = []
    for statement in reversed(statements):
        code = ast.unparse(statement)
        if solved_names & assigned_names(code) and not re.match(r"\w+\.(?:play|plot)\(", code):
            break
        trailing_statements.insert(0, statement)
    if not trailing_statements or not isinstance(trailing_statements[-1], ast.Expr):
        return None
    *setup, expression = map(ast.unparse, trailing_statements)
    exec("\n".join(setup), task.names)  # the lesson's own code
    value = eval(expression, task.names)
    # As in Jupyter, a final semicolon hides the value.
    return None if task.own_code[-1].endswith(";") else value


def _find_checked_run(task: Task) -> object:
    """Return the first run that the check simulates. Later ones try special cases."""
    runs: list[object] = []

    def record(simulate: Callable[..., object], /, *args: object, **options: object) -> object:
        if "frames" in options and not runs:  # a check may omit them to save time
            options["frames"] = True
        runs.append(simulate(*args, **options))
        return runs[-1]

    # The check may use any system, so wrap the `simulate` of every loaded package.
    with ExitStack() as patches, redirect_stdout(StringIO()):
        for name, module in list(sys.modules.items()):
            if not name.startswith("k8sedu."):
                continue
            attributes = {*dir(module), *vars(module)}
            is_package = "__path__" in attributes
            if is_package and "simulate" in attributes:
                recorder = partial(record, module.simulate)
                patches.enter_context(patch.object(module, "simulate", recorder))
        task.judge()
    return next(iter(runs), None)
