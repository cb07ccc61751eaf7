"""The moments of a scheduler as an animation, in all three forms."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from k8sedu.language import Words
from k8sedu.stage.animation.document import (
    Document,
    Frame,
    FramesOnDemand,
    Jump,
    Legend,
)
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.scenes.scene import Scene
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.decision.names import label_boards
from k8sedu.workload.views.decision.parts import PARTS
from k8sedu.workload.views.decision.scene import draw_cell
from k8sedu.workload.views.points import (
    find_retries,
    find_role,
    join_ending,
)

DrawBoard = Callable[..., Scene]
"""A function with the arguments of `draw_cell`."""
ChooseDrawing = Callable[[frozenset[str]], DrawBoard]
"""Returns the drawing for the parts that a walkthrough shows."""

LONGEST = 64
"""Letters of a caption on one line of a slide."""
LEGEND = (
    Legend(Words("what the scheduler is placing", "正在调度的对象"), role="orange"),
    Legend(Words("its request, to scale", "它的请求，按比例绘制"), role="orange", hollow=True),
    Legend(Words("feasible", "可行"), icon="check", role="green"),
    Legend(Words("rejected, with the reason", "被排除，附原因"), icon="cross", role="vermillion"),
    Legend(Words("a victim of preemption", "抢占的牺牲者"), role="vermillion", hollow=True),
)


def decision_film(
    moments: Sequence[Moment],
    *,
    title: str | Words,
    is_live: bool = False,
    draw_board: DrawBoard = draw_cell,
    labels: Labels | None = None,
    choose_drawing: ChooseDrawing | None = None,
    **more: Any,
) -> Document:
    """Return the moments as a film. `more` has fields of `Document`.

    The film of a lab (`is_live`) has no version for slides.
    """
    settings: dict[str, Any] = {
        "pace": "step",
        "spotlight": False,
        "legend": LEGEND,
        "parts": PARTS,
        **more,
    }
    story = [] if is_live else choose_steps(list(_find_points(moments)))
    if labels is None:
        labels = label_boards(moment.board for moment in moments)
    if story and "lecture" not in settings:
        slides = [on_slide(moments[point.place], point, labels, draw_board) for point in story]
        settings["lecture"] = lecture(title, slides)
    keys = {point.place for point in story}
    settings.setdefault("key_steps", frozenset(keys))
    return Document(
        title=title,
        frames=_on_demand(moments, PAGE, keys, labels, draw_board, choose_drawing=choose_drawing),
        phone=_on_demand(moments, PHONE, keys, labels, draw_board, choose_drawing=choose_drawing),
        **settings,
    )


def frames(moments: Sequence[Moment], form: Form, keys: Container[int] = ()) -> Iterator[Frame]:
    """Yield a frame for each moment. The player pauses at the places in `keys`."""
    labels = label_boards(moment.board for moment in moments)
    yield from _on_demand(moments, form, keys, labels, draw_cell)


def _on_demand(
    moments: Sequence[Moment],
    form: Form,
    keys: Container[int],
    labels: Labels,
    draw_board: DrawBoard,
    *,
    choose_drawing: ChooseDrawing | None = None,
) -> FramesOnDemand:
    def draw(drawing: DrawBoard, paper: Form, index: int) -> Frame:
        each = moments[index]
        scene = drawing(each.board, paper, title=each.title, caption=each.caption, labels=labels)
        return Frame(each.time_us, each.kind, each.actor, scene, is_key=index in keys)

    def redraw(staging: Staging, index: int) -> Frame:
        drawing = choose_drawing(staging.parts) if choose_drawing else draw_board
        return draw(drawing, staging.form, index)

    return FramesOnDemand(
        [each.time_us for each in moments], partial(draw, draw_board, form), redraw
    )


def on_slide(
    moment: Moment,
    point: Point | None = None,
    labels: Labels | None = None,
    draw_board: DrawBoard = draw_cell,
) -> Frame:
    """Return a moment for a slide, with its title. The end of a run also gives its reason."""
    if labels is None:
        labels = label_boards([moment.board])
    caption = Words(*(f"**{text}**" for text in moment.title))
    if moment.kind == "end":
        caption = join_ending(moment.title, moment.brief or moment.caption)
    elif point is not None:
        caption = point._replace(caption=caption).full_caption
    scene = draw_board(moment.board, SLIDE, caption=caption, labels=labels)
    return Frame(moment.time_us, moment.kind, moment.actor, scene, is_key=True)


def jumps(moments: Sequence[Moment], labels: Mapping[str, Words]) -> tuple[Jump, ...]:
    """Return a button for each of these kinds of moments."""
    return tuple(
        Jump(label, tuple(place for place, each in enumerate(moments) if each.kind == kind))
        for kind, label in labels.items()
    )


def _find_points(moments: Sequence[Moment]) -> Iterator[Point]:
    retries = set(find_retries((each.kind, each.actor) for each in moments))
    edges: dict[int, Role] = {0: "opening", len(moments) - 1: "ending"}
    causes = dict(_find_room_made(moments))
    for place, each in enumerate(moments):
        role = each.role or edges.get(place)
        if role is None and place not in retries:
            role = find_role(each.kind)
        if role is None and each.rank is not None:
            role = "detail"
        if role and role != "routine":
            # Outside a run, moments of one kind are different plugins or criteria.
            topic = "" if each.board.clock_us is None else each.kind
            yield Point(place, role, each.title, topic, cause=causes.get(place))


def _find_room_made(moments: Sequence[Moment]) -> Iterator[tuple[int, int]]:
    """Yield the placement of each task that had to wait, with the finish that made room for it."""
    refusals: dict[str, int] = {}
    finishes: dict[str, int] = {}
    for place, each in enumerate(moments):
        if each.kind == "refuse":
            refusals[each.actor] = place
        elif each.kind == "finish":
            finishes[each.actor] = place
        elif each.kind == "place":
            finish = finishes.get(each.board.chosen, -1)
            if refusals.pop(each.actor, place) < finish:
                yield place, finish
