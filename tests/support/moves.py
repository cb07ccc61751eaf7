"""A wrong and a right move for any question or task, found without knowing the lesson."""

import re
from textwrap import dedent
from typing import Any

from k8sedu.course.steps.forms import Form
from k8sedu.course.steps.markup import parts
from k8sedu.course.steps.tasks import CODE
from k8sedu.stage.animation.document import Button, Prompt
from k8sedu.stage.widgets.explore import Beginning, Event, Explorer

PLACEHOLDER = re.compile(r"(?<![$\w{])\{[a-z_]\w*\}")
"""A `{name}` that has not been replaced with a value."""


def answer_to(form: Form, *, is_right: bool) -> Any:
    """Return an answer as the browser stores it. Any answer in words is accepted."""
    miss = 0 if is_right else 1
    match form["type"]:
        case "choice":
            return (form["right"] + miss) % len(form["choices"])
        case "order":
            return sorted(form["shown"]) if is_right else form["shown"]
        case "number":
            return form["high"] + miss
        case "rows":
            return [(row["right"] + miss) % len(form["places"]) for row in form["rows"]]
    return "I think so." if is_right else "I doubt it."


def solution_code(text: str) -> str:
    """Return the Python in the solution of a task."""
    blocks = CODE.finditer(parts(text).text("solution"))
    return "\n".join(dedent(block["code"]) for block in blocks if block["language"] == "python")


def miss_in(lab: Explorer, needed: list[str] | None) -> Event:
    """Do something beside the point in a lab, as a browser would, and return the event. `needed`
    has the task's own controls, which might solve it.
    """
    controls = lab.film.controls
    moves: list[tuple[str, object]] = [
        (each.id, "get nothing") for each in controls if isinstance(each, Prompt)
    ]
    moves += [(each.id, True) for each in controls if each.id == "undo"]
    others = sorted(controls, key=lambda each: each.id in (needed or ()))
    moves += [(each.id, True if isinstance(each, Button) else each.value) for each in others]
    if getattr(lab, "puzzle", None):  # only a test brings a verdict, and the start must fail it
        moves = [("test", True)]
    count = len(lab.events)
    for control, value in moves:
        place = {"time_us": lab.now_us, "step": lab.step}
        lab._handle_browser_message(None, {"control": control, "value": value, **place}, None)
        if len(lab.events) > count:
            lab.step = lab.pause_step
            return lab.events[-1]
    raise AssertionError(f"{lab!r} accepts none of {moves}")


def return_to(lab: Explorer, state: Beginning) -> None:
    """Start afresh from an earlier state, which is faster than repeating the actions up to it."""
    beginning = lab._beginning
    lab._beginning = state
    lab.start_afresh()
    lab._beginning = beginning
