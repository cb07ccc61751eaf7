"""The time of a picture whose rows follow the order of events, such as a sequence diagram."""

from bisect import bisect_left
from operator import itemgetter
from typing import NamedTuple


class RowAxis(NamedTuple):
    """Where the moments of a period are. Time runs downward, but not to scale.

    >>> axis = RowAxis(0, 9_000, ((0, 10), (1_000, 30), (9_000, 50)), left=60, top=20, bottom=99)
    >>> axis.find_y(1_000), axis.find_y(5_000), axis.find_y(0)
    (30, 40.0, None)
    """

    start_us: int
    end_us: int
    rows: tuple[tuple[int, float], ...]
    """Times in ascending order, each with the y of its first row. Some may be out of view."""
    left: float
    """Where the column of times ends."""
    top: float
    bottom: float

    def holds(self, time_us: float) -> bool:
        """Return whether a time is inside the period."""
        return self.start_us <= time_us <= self.end_us

    def find_y(self, time_us: int) -> float | None:
        """Return the height of a time, if it is in view. One without a row is between two rows."""
        position = bisect_left(self.rows, time_us, key=itemgetter(0))
        if position == len(self.rows):
            return None
        later_us, y = self.rows[position]
        if later_us != time_us:
            if not position:
                return None
            earlier_us, earlier_y = self.rows[position - 1]
            y = earlier_y + (y - earlier_y) * (time_us - earlier_us) / (later_us - earlier_us)
        return y if self.top <= y <= self.bottom else None
