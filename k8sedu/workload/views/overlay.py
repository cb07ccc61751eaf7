"""An overlay for the film of a schedule, in which a cluster manager draws its own shapes, with the
scheduler or master in a footer.

The queue above the footer is shortened.
Left out: footers of other heights. Nine rows of the queue and four lines below them are the maximum
that is readable from the back of a room.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.views.film import ScheduleError
from k8sedu.workload.views.points import (
    steps_with_lines,
)
from k8sedu.workload.views.scene import FONT_SIZE, QUEUE_WIDTH

FOOTER_Y = 344.0
"""The vertical position of the footer's upper edge, in the scene's units."""

ROWS_OF_QUEUE = 9
_QUEUE_BOTTOM = FOOTER_Y - 70
_HIDDEN_COUNT_Y = FOOTER_Y - 46

type Draw = Callable[[Frozen], Iterable[Shape]]
"""The frame of a step → the shapes of the overlay."""


def expect_run_of(trace: Trace, system: str, *, made_by: str) -> None:
    """Check that a trace is from a run of this system.

    Raises:
        ScheduleError: the trace is from a different system.
    """
    if trace.system != system:
        raise ScheduleError(f"got a trace of {trace.system!r}, expected a trace from {made_by}")


def add_overlay(film: Document, trace: Trace, draw: Draw) -> Document:
    """Return the film of a schedule with the overlay on every frame."""
    run_frames = [step.frame for step in steps_with_lines(trace) if step.frame]
    pairs = zip(film.frames, run_frames, strict=True)
    return replace(
        film,
        frames=tuple(
            film_frame._replace(scene=add_footer(film_frame.scene, frame, draw))
            for film_frame, frame in pairs
        ),
    )


def add_footer(scene: Scene, frame: Frozen, draw: Draw) -> Scene:
    """Draw one frame: the queue ends above the footer with the number of hidden rows, and `draw`
    adds the overlay.
    """
    shapes = [shape for shape in scene.shapes if not _overlaps_footer(shape)]
    hidden = len(frame.queue) - ROWS_OF_QUEUE
    if hidden > 0:
        text = Words(f"and {hidden} more", f"还有 {hidden} 个")
        shapes.append(muted_text("queue/more", 16, _HIDDEN_COUNT_Y, text, size=FONT_SIZE))
    return replace(scene, shapes=(*shapes, *draw(frame)))


def draw_machine_note(shape_id: str, machine: Box, text: Words, role: str) -> Iterator[Shape]:
    """Return a few words at the bottom of a machine's box."""
    bounds = machine.x + 6, machine.y + machine.h - 22, machine.w - 12, 20
    return named_box(
        Rect(shape_id, *bounds, r=10, fill=f"tint:{role}", layer=5),
        TextRow("text", fit(text, machine.w - 24, FONT_SIZE)),
        size=FONT_SIZE,
    )


def _overlaps_footer(shape: Shape) -> bool:
    """Return whether this part of the queue overlaps the footer."""
    in_queue = (
        shape.id.startswith(("task/", "queue/")) and getattr(shape, "x", 999) < QUEUE_WIDTH + 10
    )
    return bool(in_queue and getattr(shape, "y", 0) > _QUEUE_BOTTOM)
