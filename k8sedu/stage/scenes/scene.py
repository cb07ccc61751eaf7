"""A scene: one instant of a run as data, before it is drawn.

Views return scenes. A scene contains the shapes on the stage, the shapes on the card next to it,
and a caption that explains the step. It has no pixels or colors, so you can test it (“is there a
crown on n3?”), compare it, draw it as a still, or play it.

The stage and the card have separate coordinates. So the same scene also fits on a narrow page,
where the card moves below the stage.

Left out: layout. Each view places its own shapes; `text_width` and `fit` (`text_metrics`) help to
fit text.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.panels import Panel
from k8sedu.stage.scenes.row_axis import RowAxis
from k8sedu.stage.scenes.shapes import Detail, Group, Shape

STAGE_WIDTH = 590.0
STAGE_HEIGHT = 384.0
CARD_WIDTH = 302.0


class SceneError(K8sEduError, ValueError):
    """Raised for an invalid scene."""


class Handle(NamedTuple):
    """A shape that the reader of a lab moves sideways, by dragging or with the arrow keys.

    `stops` are its possible places from left to right, each an x coordinate on the stage with the
    value that the lab then gets for `control`. The shape is now at the stop with `value`.
    A screen reader says the `unit` after a value.
    """

    shape: str
    control: str
    stops: tuple[tuple[float, float], ...]
    value: float
    unit: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Scene:
    """One instant as shapes.

    Args:
        shapes: the shapes on the stage, an area of `width` × `height`.
        card: the shapes on the card, an area of `card_width` × `card_height`; the player shows the
            details of the selected shape below it.
        caption: one sentence that explains the step; the part between `**` is bold.
        title: what has happened up to this step, as a headline; by default, the film's title.
        subtitle: text to the right of the title; the player adds the time.
        focus: id of the most important shape in this step; its details are shown until you select a
            different shape.
        card_width: width of the card; 0 for no card, in which case the stage should be 904 wide.
        panels: the layout on a phone, for a picture that is too wide there; see `panels`.
        axis: the time axis of the picture, on which the player then puts its scrubber.
        stages: the names of the steps of the current operation, for the scrubber of a picture
            without time; `stage` is the number of this step among them.
        handles: the shapes that can be dragged in a lab.
        viewport: the area of the stage that is enlarged to fill it; see `zoom`.
        description: the state that the shapes show, as a few rows of words; see `descriptions`.
        row_axis: where the times of a sequence diagram are, for the notes of a walkthrough.

    >>> from k8sedu.stage.scenes.shapes import Circle
    >>> scene = Scene(
    ...     shapes=(Circle("node/n1", 100, 100, 34, fill="term-1"),),
    ...     caption=Words("**n1 starts**", "**n1 启动**"),
    ... )
    >>> scene.find("node/n1").fill
    'term-1'
    """

    shapes: tuple[Shape, ...]
    card: tuple[Shape, ...] = ()
    caption: str | Words = ""
    title: str | Words = ""
    subtitle: str | Words = ""
    details: tuple[Detail, ...] = ()
    focus: str | None = None
    width: float = STAGE_WIDTH
    height: float = STAGE_HEIGHT
    card_width: float = CARD_WIDTH
    card_height: float = field(default=0.0)
    panels: tuple[Panel, ...] = ()
    axis: TimeAxis | None = None
    stages: tuple[str | Words, ...] = ()
    stage: int = 0
    handles: tuple[Handle, ...] = ()
    viewport: Box | None = None
    description: Description = ()
    row_axis: RowAxis | None = field(default=None, compare=False)  # it is not drawn

    def find(self, id: str) -> Shape:  # noqa: A002 - the field's own name
        """Return the shape with this id, on the stage or the card.

        Raises:
            SceneError: there is no such shape.
        """
        for shape in walk((*self.shapes, *self.card)):
            if shape.id == id:
                return shape
        raise SceneError(f"the scene has no shape {id!r}")

    def check(self) -> None:
        """Raise an error if an id occurs twice or a clickable shape has no label. O(shapes)."""
        used_ids: set[str] = set()
        for shape in walk((*self.shapes, *self.card)):
            if shape.id in used_ids:
                raise SceneError(
                    f"two shapes of one scene have the id {shape.id!r}; ids must be unique"
                )
            if (shape.details or shape.menu) and not shape.label:
                raise SceneError(
                    f"the shape {shape.id!r} can be clicked but has no label; screen readers need"
                    " one"
                )
            used_ids.add(shape.id)


def walk(shapes: tuple[Shape, ...]) -> Iterator[Shape]:
    """Yield all shapes; a group comes before its contents."""
    for shape in shapes:
        yield shape
        if isinstance(shape, Group):
            yield from walk(shape.shapes)
