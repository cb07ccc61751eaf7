"""States and curves over time, in the colors and shapes of the lessons on Pods and scaling."""

from collections.abc import Iterator, Mapping, Sequence

from k8sedu.kube.views.looks import POD_LOOKS, Look
from k8sedu.kube.views.recent_curves import FLOOR, LEFT, Lane, draw_lanes
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_text, bold_right
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

type States = Sequence[tuple[float, Look]]
"""Each state with the second at which it begins."""

WIDTH = 760.0
ROW = 40.0
_RULER_HEIGHT = 24
_MARK_HEIGHT = 22
_BAR_HEIGHT = 28
STARTING = POD_LOOKS["ContainerCreating"]
RESPONDING = Look(Words("responding", "正常响应"), "check", "green", "pale")
RESTARTED = Look(Words("restarted", "已重启"), "restart", "purple", "pale")


def draw_states(rows: Mapping[Words, States], end_s: float, mark_s: float | None = None) -> Scene:
    """Draw a bar for each state of each row, and optionally mark the time of a mistake."""
    left = max(widest(name, 15) for name in rows) + 14
    top = 0 if mark_s is None else _MARK_HEIGHT
    axis = TimeAxis(0, round(end_s * 1e6), left, WIDTH, top, top + ROW * len(rows))
    shapes = [_draw_ruler(axis)]
    for number, (name, states) in enumerate(rows.items()):
        y = top + ROW * (number + 0.5)
        shapes.append(bold_right(f"row/{number}", left - 10, y, name, size=14))
        shapes += _draw_bars(f"row/{number}", states, axis, y)
    if mark_s is not None:
        x = axis.x(mark_s * 1e6)
        shapes.append(Icon("mistake", x, 9, "cross", size=16, fill="vermillion"))
        # The line is behind the bars, so that it crosses no label.
        shapes.insert(0, Line("mistake/line", x, 18, x, axis.bottom, stroke="vermillion", width=2))
    return Scene(shapes=tuple(shapes), width=WIDTH, height=axis.bottom + _RULER_HEIGHT)


def _draw_bars(row: str, states: States, axis: TimeAxis, y: float) -> Iterator[Shape]:
    """Draw a bar for each change of state. A narrow one has only its icon, or only its color."""
    changes = []
    previous_look = None
    for start_s, look in states:
        if look != previous_look:
            changes.append((start_s, look))
        previous_look = look
    top = y - _BAR_HEIGHT // 2
    edges = [*(axis.x(second * 1e6) for second, _ in changes), axis.right]
    for number, (_, look) in enumerate(changes):
        name = f"{row}/{number}"
        x = edges[number]
        width = edges[number + 1] - x
        if width > 0:
            yield Rect(
                name, x, top, width, _BAR_HEIGHT, r=3, fill=look.paint().fill, stroke=look.role
            )
        if width > 20:
            yield Icon(f"{name}/icon", x + 11, y, look.icon, size=12, fill="ink")
        if width > widest(look.words, 13) + 24:
            yield body_text(f"{name}/text", x + 21, y, look.words, size=13)


def draw_curve(lane: Lane, end_s: int, levels: Mapping[str, float] | None = None) -> Scene:
    """Draw one curve, and a labeled line at each of up to two levels, in the unit of the curve."""
    axis = TimeAxis(0, end_s * 10**6, LEFT, WIDTH, 0, FLOOR)
    shapes = [*draw_lanes([lane], Ramp(0, axis.end_us, LEFT, WIDTH)), _draw_ruler(axis)]
    for number, (text, level) in enumerate((levels or {}).items()):
        y = FLOOR - (FLOOR - 30) * level / lane.top  # `draw_lanes` leaves 30 above its scale
        shapes.append(Line(f"level/{number}", LEFT, y, WIDTH, y, stroke="ink", dashed=True))
        # The first label is above its line and the second below, because the levels may be equal.
        y = min(y + 12, FLOOR - 12) if number else y - 12
        shapes.append(body_text(f"level/{number}/text", 440 - 240 * number, y, text, size=14))
    return Scene(shapes=tuple(shapes), width=WIDTH, height=FLOOR + _RULER_HEIGHT)


def _draw_ruler(axis: TimeAxis) -> Shape:
    return next(shape for shape in axis.shapes() if shape.id == "axis/ruler")
