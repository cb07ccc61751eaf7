"""The names above the lifelines of a sequence diagram."""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.stage.scenes.shapes import Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.sequence.marks import Activity

CLOCK_WIDTH = 62.0
"""The room for the times, to the left of all lifelines."""
HEADER_HEIGHT = 22.0


class Lane(NamedTuple):
    """Where a lifeline is, the room for its head, and its name as it fits there."""

    x: float
    room: float
    label: str | Words


class Head(NamedTuple):
    """What a lifeline stands for at one moment."""

    name: str
    activity: Activity
    state: Words
    """For the description of the picture."""
    role: str | Words = ""
    """It follows the name if there is room."""
    is_client: bool = False


@lru_cache(maxsize=256)
def draw_head(head: Head, lane: Lane) -> tuple[Shape, Shape]:
    """Return a box that is filled while a server leads, or a pill for a client."""
    with_role = say("{n}, {r}", "{n}，{r}", n=lane.label, r=head.role)
    has_role = head.role and widest(with_role, weight=600) <= lane.room - 4
    text = with_role if has_role else lane.label
    is_leader = head.activity == "leading"
    width = min(max(widest(text, weight=600) + 8, 36), lane.room)
    box = Rect(
        f"lane/{head.name}/box",
        *(lane.x - width / 2, 1, width, HEADER_HEIGHT),
        r=HEADER_HEIGHT / 2 if head.is_client else 5,
        fill="blue" if is_leader else "card",
        stroke={"leading": "blue", "down": "bad"}.get(head.activity, "muted"),
        width=1,
        dashed=head.activity == "down",
    )
    ink = "on:blue" if is_leader else "ink"
    y = 1 + HEADER_HEIGHT / 2
    name_id = f"lane/{head.name}/name"
    return box, Label(name_id, lane.x, y, text, weight=600, fill=ink, label=head.name)
