"""A rectangle on the stage for several shapes."""

from typing import NamedTuple


class Box(NamedTuple):
    """A rectangle, defined by its upper left corner and its size.

    >>> box = Box(0, 10, 20, 40)
    >>> box.middle, box.level
    (10.0, 30.0)
    """

    x: float
    y: float
    w: float
    h: float

    @property
    def middle(self) -> float:
        """The x coordinate of the box's center, where a line from above ends."""
        return self.x + self.w / 2

    @property
    def level(self) -> float:
        """The y coordinate of the box's center, where a line from the side ends."""
        return self.y + self.h / 2
