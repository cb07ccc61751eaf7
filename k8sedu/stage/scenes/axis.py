"""A linear time axis with a playhead, for pictures with lanes.

The lanes of one window of time are drawn once, and all frames of the window share them. A curtain
in the color of the paper covers what lies ahead of the playhead, and moves with the time. So a
frame costs the same however much has happened, and the lanes grow smoothly between two frames.

Shapes in layers below `CURTAIN` are uncovered by the playhead. Text must not be half covered, so it
goes into the layer `NOTES` and appears at its own time, with `opacity=since(time_us)`.

Left out: the choice of windows. Each subject knows which events belong together.
"""

from collections.abc import Iterator
from itertools import count
from typing import NamedTuple

from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width

CURTAIN = 5
NOTES = 6
PLAYHEAD = 7
"""The layers of a picture with a time axis."""
HEIGHT = 24.0
"""The room that the ticks and their labels need below `TimeAxis.bottom`."""
TICK_ROOM = 76.0


def since(time_us: int) -> Ramp:
    """Return the opacity of a shape that appears at a time.

    >>> since(500).at(499), since(500).at(500)
    (0.0, 1.0)
    """
    return Ramp(time_us, time_us, 0.0, 1.0)


def duration(span_us: float) -> str:
    """Format a time or a duration as people say it.

    >>> duration(2_400), duration(176_300), duration(1_500_000), duration(25_000_000)
    ('2.4 ms', '176 ms', '1.5 s', '25 s')
    """
    if span_us < 9_950:
        return f"{round(span_us / 1_000, 1):g} ms"
    if span_us < 999_500:
        return f"{round(span_us / 1_000)} ms"
    return f"{round(span_us / 1_000_000, 1):g} s"


class TimeAxis(NamedTuple):
    """A window of simulated time, and the area of the lanes that show it.

    Give it to the scene as `axis`; the player then puts its scrubber on the same axis.

    >>> axis = TimeAxis(0, 1_000_000, left=100, right=600, top=0, bottom=200)
    >>> axis.x(500_000), axis.time_at(350), list(axis.ticks())[1]
    (350.0, 500000, (200000, '200 ms'))
    """

    start_us: int
    end_us: int
    left: float
    right: float
    top: float
    bottom: float

    def x(self, time_us: float) -> float:
        """Return the place of a time. A time outside the window is at its edge."""
        share = (time_us - self.start_us) / max(self.end_us - self.start_us, 1)
        return self.left + min(max(share, 0.0), 1.0) * (self.right - self.left)

    def time_at(self, x: float) -> int:
        """Return the time at a place."""
        share = (x - self.left) / (self.right - self.left)
        return round(self.start_us + share * (self.end_us - self.start_us))

    def holds(self, time_us: float) -> bool:
        """Return whether a time is inside the window."""
        return self.start_us <= time_us <= self.end_us

    def ticks(self, room: float = TICK_ROOM) -> Iterator[tuple[int, str]]:
        """Yield round times with their labels, far enough apart to be read."""
        min_gap_us = (self.end_us - self.start_us) * room / (self.right - self.left)
        round_gaps_us = (digit * 10**power for power in count() for digit in (1, 2, 5))
        gap_us = next(candidate_us for candidate_us in round_gaps_us if candidate_us >= min_gap_us)
        is_in_seconds = gap_us >= 500_000 or self.end_us >= 10_000_000
        unit_us, unit = (1_000_000, "s") if is_in_seconds else (1_000, "ms")
        first_us = -(-self.start_us // gap_us) * gap_us  # rounded up to a whole gap
        for time_us in range(first_us, self.end_us + 1, gap_us):
            yield time_us, f"{time_us / unit_us:.10g} {unit}"

    def shapes(self) -> tuple[Shape, ...]:
        """Return the ruler, the curtain and the playhead. Call it once for each window."""
        width = self.right - self.left
        playhead_x = Ramp(self.start_us, self.end_us, self.left, self.right)
        curtain_width = Ramp(self.start_us, self.end_us, width, 0.0)
        height = self.bottom - self.top
        curtain = Rect(
            "axis/ahead", playhead_x, self.top, curtain_width, height, fill="paper", layer=CURTAIN
        )
        ruler = Group("axis/ruler", 0, 0, tuple(self.draw_ruler()), layer=NOTES)
        playhead = Line(
            "axis/playhead",
            playhead_x,
            self.top,
            playhead_x,
            self.bottom,
            stroke="ink",
            layer=PLAYHEAD,
        )
        return curtain, ruler, playhead

    def draw_ruler(self, room: float = TICK_ROOM) -> Iterator[Shape]:
        """Draw the line below the lanes, with ticks that are at least `room` apart."""
        y = self.bottom
        yield Line("axis/line", self.left, y, self.right, y, stroke="grey", width=1)
        for time_us, text in self.ticks(room):
            x = self.x(time_us)
            half_width = text_width(text) / 2
            # The axis usually ends at the edge of the paper, where a centered label would be cut.
            middle = min(max(x, half_width), self.right - half_width)
            yield Line(f"axis/tick/{time_us}", x, y, x, y + 4, stroke="grey", width=1)
            yield Label(f"axis/time/{time_us}", middle, y + 15, text, fill="muted")
