"""A small lab with everything that the player's frame shows: a time axis in two windows, a handle,
shapes that belong together, and each kind of control. `operations` is a film with named steps.
"""

from collections.abc import Iterator
from typing import Any

from k8sedu.language import Words
from k8sedu.stage.animation.document import (
    Action,
    Button,
    Choice,
    Document,
    Frame,
    Mark,
    Range,
    Slider,
    Toggle,
)
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.stage.scenes.scene import Handle
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Rect, Shape

STEP_US, WINDOW_US, STEPS = 100_000, 1_000_000, 20
LEFT = 126.0
STAGES = ("1 queue", "2 feasibility", "3 scoring", "4 preemption")
CONTROLS = (
    Button("crash", Words("Stop the leader", "停止领导者"), is_harmful=True),
    Range("timeout", "election timeout", 50, 500, 10, (150, 300), "{}–{} ms"),
    Choice("priority", "priority", (("110", "batch 110"), ("200", "production 200")), "200"),
    Slider("size", "servers", 1, 7, 1, 5),
    Toggle("loss", "lose messages", value=False),
    Button("undo", "undo"),
)


def lanes(*, crash_us: int = 300_000, **fields: Any) -> Document:
    """Return a film with a write every 100 ms, and a crash that can be dragged."""
    usual: dict[str, Any] = {
        "title": "Lanes",
        "frames": tuple(_frames(PAGE, crash_us)),
        "phone": tuple(_frames(PHONE, crash_us)),
        "marks": (Mark(crash_us, "cross", "n1 crashes"), Mark(1_500_000, "crown", "n2 leads")),
        "menus": {"server": (Action("stop", "Stop"), Action("pause", "Pause"))},
        "controls": CONTROLS,
        "end_us": 2 * WINDOW_US,
        "spotlight": False,
    }
    return Document(**usual | fields)


def _frames(form: Form, crash_us: int) -> Iterator[Frame]:
    left = LEFT if form is PAGE else 40.0
    for number in range(STEPS):
        time_us = number * STEP_US
        start_us = time_us // WINDOW_US * WINDOW_US
        axis = TimeAxis(start_us, start_us + WINDOW_US, left, form.width, 200, form.height - 24)
        stops = tuple((axis.x(each), each) for each in range(0, WINDOW_US, STEP_US))
        handles = (Handle(f"fault/{crash_us}", "when", stops, crash_us),)
        scene = form.scene(
            _shapes(axis, crash_us),
            title=Words(f"The client has written {number} times", f"客户端已写入 {number} 次"),
            caption=f"Write {number} goes to the leader.",
            axis=axis,
            handles=handles if axis.holds(crash_us) else (),
        )
        yield Frame(time_us, "write", "n1", scene)


def _shapes(axis: TimeAxis, crash_us: int) -> Iterator[Shape]:
    rows = (("role", "leader"), ("term", "1"))
    yield Circle("n1", 180, 100, 30, fill="blue", label="n1", details=rows, menu="server")
    yield Rect("lane", axis.left, 230, axis.right - axis.left, 40, fill="tint:blue")
    for time_us in range(axis.start_us + STEP_US, axis.end_us, STEP_US):
        x, number = axis.x(time_us), time_us // STEP_US
        details = (("revision", str(number)),)
        name = f"write {number}"
        yield Circle(f"write#{number}", x, 250, 8, fill="ink", label=name, details=details)
        yield Rect(f"entry#{number}", x - 8, 290, 16, 16, fill="blue")
    late = (Label("late/text", 0, 0, "late"),)
    yield Group(
        "late", 300, 100, late, opacity=since(500_000), layer=NOTES, label="late", details=rows
    )
    if axis.holds(crash_us):
        x = axis.x(crash_us)
        yield Circle(f"fault/{crash_us}", x, 340, 9, fill="vermillion", layer=NOTES, label="crash")
    yield from axis.shapes()


def operations() -> Document:
    """Return two operations with the same four named steps, each of two frames."""
    frames = []
    for number in range(16):
        shapes = (Circle("task", 60 + 40 * number, 100, 12, fill="orange"),)
        scene = PAGE.scene(shapes, caption=f"Step {number}.", stages=STAGES, stage=number // 2 % 4)
        frames.append(Frame(number, "step", "", scene))
    return Document(title="Operations", frames=tuple(frames), pace="step")
