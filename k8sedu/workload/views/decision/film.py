"""The moments of a scheduler as an animation, in all three forms."""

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

type DrawBoard = Callable[..., Scene]
"""A function with the arguments of `draw_cell`."""
type ChooseDrawing = Callable[[frozenset[str]], DrawBoard]
"""Returns the drawing for the parts that a walkthrough shows."""
type DrawingOf = Callable[[Moment, frozenset[str] | None], DrawBoard]
"""Returns the drawing of one moment. Outside a walkthrough, it gets None for the parts."""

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
    drawing_of: DrawingOf | None = None,
    objects: float = 0,
    **more: Any,
) -> Document:
    """Return the moments as a film. `more` has fields of `Document`.

    The film of a lab (`is_live`) has no version for slides. For `objects`, see `FramesOnDemand`.
    A film with several pictures passes `drawing_of` instead of `draw_board` and `choose_drawing`.
    """
    drawing_of = drawing_of or partial(_choose_for_all_moments, draw_board, choose_drawing)
    settings: dict[str, Any] = {
        "pace": "step",
        "spotlight": False,
        "legend": LEGEND,
        "parts": PARTS,
        **more,
    }
    points = [] if is_live else choose_steps(list(_find_points(moments)))
    if labels is None:
        labels = label_boards(moment.board for moment in moments)
    if points and "lecture" not in settings:
        key_moments = ((moments[point.place], point) for point in points)
        slides = [
            on_slide(moment, point, labels, drawing_of(moment, None))
            for moment, point in key_moments
        ]
        settings["lecture"] = lecture(title, slides)
    key_steps = {point.place for point in points}
    settings.setdefault("key_steps", frozenset(key_steps))
    return Document(
        title=title,
        frames=_build_lazy_frames(moments, PAGE, key_steps, labels, drawing_of, objects=objects),
        phone=_build_lazy_frames(moments, PHONE, key_steps, labels, drawing_of, objects=objects),
        **settings,
    )


def frames(moments: Sequence[Moment], form: Form, keys: Container[int] = ()) -> Iterator[Frame]:
    """Yield a frame for each moment. The player pauses at the places in `keys`."""
    labels = label_boards(moment.board for moment in moments)
    yield from _build_lazy_frames(moments, form, keys, labels, lambda *_: draw_cell)


def _choose_for_all_moments(
    draw_board: DrawBoard,
    choose_drawing: ChooseDrawing | None,
    _: Moment,
    parts: frozenset[str] | None,
) -> DrawBoard:
    return choose_drawing(parts) if choose_drawing and parts is not None else draw_board


def _build_lazy_frames(
    moments: Sequence[Moment],
    form: Form,
    key_steps: Container[int],
    labels: Labels,
    drawing_of: DrawingOf,
    *,
    objects: float = 0,
) -> FramesOnDemand:
    def draw(parts: frozenset[str] | None, target_form: Form, index: int) -> Frame:
        moment = moments[index]
        scene = drawing_of(moment, parts)(
            moment.board, target_form, title=moment.title, caption=moment.caption, labels=labels
        )
        return Frame(moment.time_us, moment.kind, moment.actor, scene, is_key=index in key_steps)

    def redraw(staging: Staging, index: int) -> Frame:
        return draw(staging.parts, staging.form, index)

    return FramesOnDemand(
        [moment.time_us for moment in moments],
        partial(draw, None, form),
        redraw,
        objects=objects,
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
        Jump(label, tuple(index for index, moment in enumerate(moments) if moment.kind == kind))
        for kind, label in labels.items()
    )


def _find_points(moments: Sequence[Moment]) -> Iterator[Point]:
    retries = set(find_retries((moment.kind, moment.actor) for moment in moments))
    edge_roles: dict[int, Role] = {0: "opening", len(moments) - 1: "ending"}
    causes = dict(_find_enabling_finishes(moments))
    for index, moment in enumerate(moments):
        role = moment.role or edge_roles.get(index)
        if role is None and index not in retries:
            role = find_role(moment.kind)
        if role is None and moment.rank is not None:
            role = "detail"
        if role and role != "routine":
            # Outside a run, moments of one kind are different plugins or criteria.
            topic = "" if moment.board.clock_us is None else moment.kind
            yield Point(index, role, moment.title, topic, cause=causes.get(index))


def _find_enabling_finishes(moments: Sequence[Moment]) -> Iterator[tuple[int, int]]:
    """Yield the placement of each task that had to wait, with the finish that made room for it."""
    refusals: dict[str, int] = {}
    finishes: dict[str, int] = {}
    for index, moment in enumerate(moments):
        if moment.kind == "refuse":
            refusals[moment.actor] = index
        elif moment.kind == "finish":
            finishes[moment.actor] = index
        elif moment.kind == "place":
            finish = finishes.get(moment.board.chosen, -1)
            if refusals.pop(moment.actor, index) < finish:
                yield index, finish
