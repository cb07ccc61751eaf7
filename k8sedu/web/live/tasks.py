"""Check a lesson's tasks in the Python of a page, with the same `Task` as in a notebook.

A page does not run the whole lesson. It runs the lines that a check needs; see `needed`. These
lines come from the page itself, never from its address.
"""

import ast
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NotRequired, TypedDict, cast

from k8sedu.course import lessons
from k8sedu.course.sketch.picture import Sketch
from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.puzzle_tasks import choose_task_class
from k8sedu.course.steps.tasks import FAILED, Check, Task
from k8sedu.markup.needed import free_names, lines_for
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.player import Player
from k8sedu.web.live.cells import (
    CELL,
    LESSON,
    Show,
    build_namespace,
    choose_display_form,
    describe_cell_error,
    report,
)
from k8sedu.web.live.limits import CellError

CHART_PACKAGES = ("matplotlib", "pandas", "networkx")


class PageTask(TypedDict):
    """A task as a page stores it."""

    key: str
    """The key of its card in the page."""
    name: str
    """Its id, under which the browser remembers the reader's work."""
    text: str
    check: str
    """The expression that the lesson passes as the check."""
    on: str
    """The name of the variable, or the expression for the lab."""
    controls: list[str] | None
    cell: int
    """The position of its step among the lesson's code cells."""
    run: NotRequired[str]
    """The expression that the lesson passes as `run`."""
    draw: NotRequired[str]
    """The expression that the lesson passes as `draw`."""
    is_done: NotRequired[bool]


class _BrowserProgress(Progress):
    """Progress without a file: the browser remembers the points."""

    is_on = False


def evaluate(expression: str, lesson: Sequence[str], /, **given: object) -> Any:
    """Return the value of an expression after these cells; `given` replaces some of their names.

    >>> evaluate("size + 1", ["size = 2", "1 / 0"])
    3
    """
    namespace = _load_lesson_names(free_names(ast.parse(expression).body), lesson)
    namespace.update(given)
    return eval(expression, namespace)


def pose_beside(lab: Explorer, tasks: Sequence[PageTask], lesson: Sequence[str]) -> list[Task]:
    """Put tasks beside a lab, and return them."""
    lab_tasks = [
        _restore_task(page_task, _check_of(page_task, lab, lesson), lab) for page_task in tasks
    ]
    for task in lab_tasks:
        task.follow()
    return lab_tasks


def attempt(
    code: str, show: Show, tasks: Sequence[PageTask], lesson: Sequence[str], span: Sequence[int]
) -> None:
    """Run the reader's code in place of the lesson's cells in `span`, and show its verdicts."""
    start, end = span
    checks = [
        lines_for(_names_used_by(page_task), lesson[end : page_task["cell"] + 1])
        for page_task in tasks
    ]
    namespace: dict[str, Any] = {}

    def compute() -> object:
        body = ast.parse(code, CELL).body
        required_names = free_names(body).union(*(missing for _, missing in checks))
        namespace.update(_load_lesson_names(required_names, lesson[:start]))
        values = [_run_line(line, namespace, show) for line in body]
        for lines, _ in checks:
            exec(compile(ast.Module(lines, []), LESSON, "exec"), namespace)
        return values[-1] if values and not code.rstrip().endswith(";") else None

    has_run = report(compute, show)
    for page_task in tasks:
        # If the code has failed, the check is never called, and `bool` is only a placeholder.
        check = eval(page_task["check"], namespace) if has_run else bool
        task = _restore_task(page_task, check, page_task["on"])
        task.names = namespace
        if has_run:
            task.run = eval(page_task["run"], namespace) if "run" in page_task else None
            task.look()
            if "draw" in page_task:
                _show_result(task, page_task["draw"], show)
        else:
            task.reject(FAILED.in_())
        show("verdict", {"key": page_task["key"], "state": task.card.state})


def _names_used_by(task: PageTask) -> set[str]:
    expressions = (task["check"], task.get("run", ""), task.get("draw", ""))
    return free_names(ast.parse("\n".join(expressions)).body)


def _show_result(task: Task, draw: str, show: Show) -> None:
    """Show the animation or the sketch of what was judged. A page cannot draw charts."""
    with suppress(Exception):  # the value can be anything, and the card says what is wrong with it
        picture = eval(draw, task.names)(task.judged)
        kind, film = choose_display_form(
            _as_player(picture) if isinstance(picture, Sketch) else picture
        )
        if kind == "film":
            show(kind, film)


def _as_player(sketch: Sketch) -> Player:
    """Return a sketch as an animation of one step, because a page accepts no markup from Python."""
    page = (Frame(0, "sketch", "", sketch.scene),)
    phone = (Frame(0, "sketch", "", sketch.phone),)
    return Player(Document(title=sketch.scene.title, frames=page, phone=phone, pace="step"))


def _run_line(line: ast.stmt, namespace: dict[str, Any], show: Show) -> object:
    """Run a statement, and return its value. A chart that a page cannot draw is not a mistake."""
    if not isinstance(line, ast.Expr):
        exec(compile(ast.Module([line], []), CELL, "exec"), namespace)
        return None
    try:
        return eval(compile(ast.Expression(line.value), CELL, "eval"), namespace)
    except ModuleNotFoundError as error:
        if not str(error.name).startswith(CHART_PACKAGES):
            raise
        show("remark", describe_cell_error(error))
        return None


def _load_lesson_names(required_names: set[str], lesson: Sequence[str]) -> dict[str, Any]:
    return build_namespace(required_names, lesson, {"lessons": lambda: lessons})


def _check_of(task: PageTask, lab: Explorer, lesson: Sequence[str]) -> Check:
    """Return a task's check. If a page cannot build it, the lab works, and the card says why."""
    try:
        return cast(Check, evaluate(task["check"], lesson[: task["cell"] + 1], **{task["on"]: lab}))
    except Exception as error:  # a lesson's code can need anything
        problem = describe_cell_error(error)

    def refuse(_lab: object) -> bool:
        raise CellError(problem)

    return refuse


def _restore_task(stored: PageTask, check: Check, on: object) -> Task:
    progress = _BrowserProgress(Path(), "", step=stored["name"])
    task_class = choose_task_class(check)
    task = task_class(stored["text"], check, on, progress, controls=stored["controls"])
    task.card.change(done=stored.get("is_done", False))
    return task
