"""Arrows for messages, whose direction cannot be seen while the picture waits.

A message flies for a few milliseconds, so a sentence about messages seldom stands at a moment that
has one. It gets the arrows of the last ones, or a reader on paper would never see them.
"""

from collections.abc import Iterator, Sequence

from k8sedu.stage.animation.document import Frame
from k8sedu.stage.scenes.motion import Ramp, number_at
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Line, Shape, Token

LOOK_BACK = 40
"""How many frames ago a message may have been in flight."""
MAX_TRAILS = 10
type Flight = tuple[Token, Ramp, Ramp]


def draw_current_trails(scene: Scene, time_us: int) -> list[Shape]:
    """Draw the paths of the messages in flight, unless they would hide the picture."""
    flights = [
        (token, x, y)
        for token, x, y in _find_flights(scene)
        if x.end_us > time_us and number_at(token.opacity, time_us)
    ]
    return _draw_trails(flights) if len(flights) <= MAX_TRAILS else []


def draw_last_trails(frames: Sequence[Frame], step: int) -> list[Shape]:
    """Draw the paths of the messages that were sent last, up to a frame."""
    for number in range(step, max(step - LOOK_BACK, -1), -1):
        frame = frames[number]
        flights = _find_flights(frame.scene)
        just_sent = [(token, x, y) for token, x, y in flights if x.start_us == frame.time_us]
        if just_sent:
            return _draw_trails(just_sent)
    return []


def _find_flights(scene: Scene) -> Iterator[Flight]:
    for shape in scene.shapes:
        if isinstance(shape, Token) and isinstance(shape.x, Ramp) and isinstance(shape.y, Ramp):
            yield shape, shape.x, shape.y


def _draw_trails(flights: Sequence[Flight]) -> list[Shape]:
    return [shape for flight in flights for shape in _draw_trail(*flight)]


def _draw_trail(token: Token, x: Ramp, y: Ramp) -> Iterator[Shape]:
    # A message that the network loses fades out on its way.
    is_lost = not number_at(token.opacity, x.end_us)
    yield Line(
        f"{token.id}/trail",
        x.start,
        y.start,
        x.end,
        y.end,
        stroke=token.stroke or token.fill,
        width=2,
        opacity=0.6,
        arrow=not is_lost,
        label=token.label,
    )
    if is_lost:
        yield Icon(f"{token.id}/cross/trail", x.end, y.end, "cross", size=15, fill="bad", layer=4)
