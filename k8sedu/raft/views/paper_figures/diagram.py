"""The role diagram, drawn from the state machine's own table.

The diagram is always up to date: its arrows are `k8sedu.raft.algorithm.roles.TRANSITIONS`, and the
state machine rejects every transition that is not in it. A new row of the table appears here
automatically; only the positions of the labels are set by hand, so that nothing overlaps.

Source: raft.pdf Figure 4; thesis §9.6 for the pre-candidate.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import Path as File
from typing import Any, Literal, NamedTuple

from k8sedu.host.files import write_whole
from k8sedu.host.suffixes import suffix_for
from k8sedu.language import Words, localize
from k8sedu.raft.algorithm.roles import ROLE_WORDS, ROLES, TRANSITIONS
from k8sedu.stage import export
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.export.svg import check_fonts
from k8sedu.stage.rendering.dark_theme import combine_themes_in_html
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.scenes.outlines import arrow_head, format_svg_number
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Anchor, Circle, Icon, Label, Line, Path, Shape
from k8sedu.stage.scenes.text_metrics import wrap
from k8sedu.stage.scenes.theme import Theme

RADIUS = 56.0
WIDE_RADIUS = 70.0
"""The radius of the pre-candidate, whose name is longer."""
FONT_SIZE = 16.5
LINE_HEIGHT = 19.0
_ARROW_HEAD_LENGTH = 12

type _Point = tuple[float, float]


type Paper = Literal["auto", "light", "dark"]
"""`auto` follows the page's theme, and is light in a file."""


@dataclass(frozen=True, slots=True)
class Picture:
    """A still image that a notebook displays in its own theme, light or dark.

    >>> role_diagram().svg().startswith("<svg")
    True
    """

    scene: Scene
    title: str | Words = ""
    language: str | None = None
    theme: Paper = "auto"

    def svg(self, theme: Theme | None = None) -> str:
        """Return the picture as SVG text, always with the same bytes."""
        effective_theme: Theme = theme or ("dark" if self.theme == "dark" else "light")
        return still(self.scene, title=self.title, theme=effective_theme, language=self.language)

    def save(self, path: str | File) -> File:
        """Write the picture as SVG, PNG, PDF or PPTX, as the suffix of `path` says."""
        if suffix_for("a picture", path, (".svg", ".png", ".pdf", ".pptx")) != ".svg":
            frames = (Frame(0, "", "", self.scene),)
            film = Document(
                title=self.title, frames=frames, language=self.language, theme=self.theme
            )
            return export.save(film, path)
        text = self.svg()
        check_fonts(text)
        write_whole(File(path), text)
        return File(path)

    def _repr_svg_(self) -> str:
        return self.svg()

    def _repr_html_(self) -> str | None:
        if self.theme != "auto":
            return None
        return combine_themes_in_html(self.svg("light"), self.svg("dark"))

    def __repr__(self) -> str:
        title = localize(self.title, self.language)
        return f"Picture({title!r})"


class Route(NamedTuple):
    """The course of an arrow: its curvature to the left, and the position of its label relative to
    its middle.

    An arrow back to its own role is a loop, for which `bow` is the direction in degrees clockwise
    from twelve o'clock. `rise` is the share of the label's lines above that point: 1 for all, 0 for
    none. `room` is the width at which the label wraps.
    """

    bow: float = 0
    dx: float = 0
    dy: float = 0
    anchor: Anchor = "middle"
    rise: float = 0.5
    room: float = 210


PLACES = {
    "follower": (152.0, 236.0),
    "candidate": (478.0, 236.0),
    "leader": (812.0, 236.0),
    "pre_candidate": (548.0, 456.0),
}
"""The positions of the roles."""

ROUTES = {
    ("follower", "candidate"): Route(bow=16, dy=-7, rise=1),
    ("candidate", "follower"): Route(bow=16, dx=24, dy=6, rise=0, room=175),
    ("candidate", "leader"): Route(dy=-8, rise=1),
    ("leader", "follower"): Route(bow=-150, dy=-8, rise=1, room=420),
    ("follower", "pre_candidate"): Route(bow=-84, dx=-14, dy=14, anchor="end", room=260),
    ("pre_candidate", "follower"): Route(dx=-34, dy=48, room=130),
    ("pre_candidate", "candidate"): Route(bow=14, dx=-12, dy=-16, anchor="end", room=110),
    ("candidate", "pre_candidate"): Route(bow=14, dx=10, anchor="start"),
    ("follower", "follower"): Route(bow=-38, dy=-14, rise=1, room=130),
    ("candidate", "candidate"): Route(bow=0, dy=-6, rise=1, room=260),
    ("pre_candidate", "pre_candidate"): Route(bow=90, dx=8, anchor="start"),
}
"""(Source, target) → the course of the arrow. All other arrows are straight."""

ROLE_STYLES: dict[str, dict[str, Any]] = {
    "follower": {"stroke": "blue", "width": 2.5},
    "pre_candidate": {"stroke": "muted", "width": 2.5, "dashed": True},
    "candidate": {"stroke": "orange", "width": 3.5, "dashed": True},
    "leader": {"stroke": "blue", "fill": "blue"},
}
"""The look of each role, the same in all films: hollow, dashed, or filled with a crown."""


def role_diagram(
    language: str | None = None, theme: Paper = "auto", *, pre_vote: bool = True
) -> Picture:
    """Draw the roles of a Raft server and all transitions between them; without PreVote there are
    three roles.

    >>> role_diagram().scene.find("edge/candidate/leader").label.en
    'candidate → leader: receives votes from majority'
    """
    roles = [role for role in ROLES if pre_vote or role != "pre_candidate"]
    pairs = dict.fromkeys(
        (source, target)
        for source, target, *_ in TRANSITIONS
        if source in roles and target in roles
    )
    shapes = [shape for source, target in pairs for shape in _draw_transition(source, target)]
    shapes += [shape for role in roles for shape in _draw_role(role)]
    caption = Words(
        "**Every server starts as a follower.** It starts an election if it receives nothing from a"
        " leader, and becomes leader only with a majority of votes.",
        "**每台服务器启动时都是跟随者。** 收不到领导者的消息就发起选举；获得多数选票才成为领导者。",
    )
    scene = Scene(
        shapes=(*_draw_start_arrow(), *shapes),
        caption=caption,
        width=904,
        height=530 if pre_vote else 330,
        card_width=0,
    )
    return Picture(
        scene,
        Words("One server, one role at a time", "一台服务器，同一时刻只有一个角色"),
        language,
        theme,
    )


def _draw_role(role: str) -> Iterator[Shape]:
    x, y = PLACES[role]
    name = ROLE_WORDS[role]
    style = ROLE_STYLES[role]
    yield Circle(f"role/{role}", x, y, _radius_at((x, y)), label=name, **{"fill": "paper", **style})
    ink = f"on:{style['fill']}" if "fill" in style else "ink"
    if role == "leader":
        yield Icon("role/leader/crown", x, y - 30, "crown", size=22, fill=ink)
    # The Chinese name is followed by the English term, which gets a line of its own.
    chinese, _, english = name.zh.partition(" ")
    yield Label(
        f"role/{role}/name",
        x,
        y - 1,
        Words(name.en, chinese),
        size=FONT_SIZE,
        weight=600,
        fill=ink,
    )
    yield Label(f"role/{role}/term", x, y + 18, Words("", english), size=FONT_SIZE, fill=ink)


def _radius_at(center: tuple[float, float]) -> float:
    return WIDE_RADIUS if center == PLACES["pre_candidate"] else RADIUS


def _draw_start_arrow() -> Iterator[Shape]:
    x, y = PLACES["follower"]
    yield Line("edge/start", x - RADIUS - 62, y, x - RADIUS - 5, y, stroke="muted", arrow=True)
    yield Label(
        "edge/start/words",
        x - RADIUS - 44,
        y + 16,
        Words("starts up", "启动"),
        size=FONT_SIZE,
        fill="muted",
    )


def _draw_transition(source: str, target: str) -> Iterator[Shape]:
    """Draw one arrow and its label; several events with the same source and target share it."""
    route = ROUTES.get((source, target), Route())
    events = [transition.label for transition in TRANSITIONS if transition[:2] == (source, target)]
    if source == target:
        path, (x, y) = _build_loop_path(PLACES[source], route)
    else:
        path, (x, y) = _build_arc_path(PLACES[source], PLACES[target], route)
    color = "muted" if "pre_candidate" in (source, target) else "ink"
    english = "; ".join(event.en for event in events)
    chinese = "；".join(event.zh for event in events)
    name = Words(f"{source} → {target}: {english}", f"{source} → {target}：{chinese}")
    yield Path(f"edge/{source}/{target}", path, stroke=color, label=name)
    lines = [line for event in events for line in _wrap_label(event, route.room)]
    top = y + route.dy - LINE_HEIGHT * (len(lines) * route.rise - 0.5)
    for row, line in enumerate(lines):
        position = (x + route.dx, top + row * LINE_HEIGHT)
        yield Label(
            f"edge/{source}/{target}/{row}",
            *position,
            line,
            anchor=route.anchor,
            size=FONT_SIZE,
            fill=color,
            halo="paper",
        )


def _wrap_label(label: Words, width: float) -> list[Words]:
    """Wrap a label so that it fits between two roles, in both languages."""
    return [
        Words(*pair)
        for pair in zip_longest(
            wrap(label.en, width, FONT_SIZE), wrap(label.zh, width, FONT_SIZE), fillvalue=""
        )
    ]


def _build_arc_path(start: _Point, end: _Point, route: Route) -> tuple[str, _Point]:
    """Return the path of an arrow between two circles, and its middle."""
    x1, y1 = start
    x2, y2 = end
    length = math.hypot(x2 - x1, y2 - y1)
    normal_x = (y2 - y1) / length
    normal_y = (x1 - x2) / length
    apex_x = (x1 + x2) / 2 + route.bow * normal_x
    apex_y = (y1 + y2) / 2 + route.bow * normal_y
    # A quadratic Bézier curve gets only halfway to its control point.
    control = apex_x + route.bow * normal_x, apex_y + route.bow * normal_y
    tail = _move_toward(start, control, _radius_at(start) + 3)
    tip = _move_toward(end, control, _radius_at(end) + 5)
    head = arrow_head(*_move_toward(tip, control, _ARROW_HEAD_LENGTH), *tip)
    path = f"M{_format_point(tail)}Q{_format_point(control)} {_format_point(tip)}{head}"
    return path, _find_midpoint(_find_midpoint(tail, tip), control)


def _build_loop_path(center: _Point, route: Route) -> tuple[str, _Point]:
    """Return the path of an arrow from a circle back to itself, and its outermost point."""
    radius = _radius_at(center)
    # For a loop, `bow` is a direction in degrees. The ends lie on both sides of it, just outside
    # the circle, and the control points of the cubic Bézier curve farther out and farther apart.
    tail = _point_on_circle(center, radius + 4, route.bow - 17)
    tip = _point_on_circle(center, radius + 4, route.bow + 17)
    tail_control = _point_on_circle(center, radius + 56, route.bow - 24)
    tip_control = _point_on_circle(center, radius + 56, route.bow + 24)
    points = " ".join(map(_format_point, (tail_control, tip_control, tip)))
    curve = f"M{_format_point(tail)}C{points}"
    head = arrow_head(*_move_toward(tip, tip_control, _ARROW_HEAD_LENGTH), *tip)
    return curve + head, _point_on_circle(center, radius + 42, route.bow)


def _find_midpoint(start: _Point, end: _Point) -> _Point:
    x1, y1 = start
    x2, y2 = end
    return 0.5 * x1 + 0.5 * x2, 0.5 * y1 + 0.5 * y2


def _move_toward(start: _Point, end: _Point, distance: float) -> _Point:
    x1, y1 = start
    x2, y2 = end
    length = math.hypot(x2 - x1, y2 - y1)
    return x1 + (x2 - x1) * distance / length, y1 + (y2 - y1) * distance / length


def _point_on_circle(center: _Point, radius: float, degrees: float) -> _Point:
    angle = math.radians(degrees)
    return center[0] + radius * math.sin(angle), center[1] - radius * math.cos(angle)


def _format_point(point: tuple[float, float]) -> str:
    return f"{format_svg_number(point[0])},{format_svg_number(point[1])}"
