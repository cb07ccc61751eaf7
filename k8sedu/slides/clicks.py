"""Where an animation on a slide waits for a click, and at which of these steps its answer begins.

reveal.js needs the steps when it starts, which is before the players do. So they are read from the
cell's output.
"""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.stage.browser.embedding import read_page_part


class Clicks(NamedTuple):
    """The steps of an animation, as numbers of the frames that a slide shows."""

    stops: tuple[int, ...] = ()
    is_walkthrough: bool = False
    answer: int | None = None
    """The first sentence with `answer=True`."""

    @property
    def question(self) -> tuple[int, ...]:
        """The sentences before the answer. Without a mark, the last of several is the answer.

        >>> Clicks((0, 4, 9), answer=4).question, Clicks((0, 4, 9)).question
        ((0,), (0, 4))
        """
        if self.answer is None:
            return self.stops[:-1] or self.stops
        return tuple(stop for stop in self.stops if stop < self.answer)


@lru_cache(maxsize=32)
def read_clicks(player: str) -> Clicks:
    """Return the steps of the animation in a player's HTML."""
    document = read_page_part(player)
    film = document.get("lecture") or document
    frames = film.get("frames", ())
    first_stop = (document.get("start") or 0) if film is document else 0
    pauses = {number for number, (read_ms, _) in enumerate(film.get("stops", ())) if read_ms}
    later_stops = sorted(number for number in {*pauses, len(frames) - 1} if number > first_stop)
    answer = next((number for number, frame in enumerate(frames) if "answer" in frame), None)
    return Clicks((first_stop, *later_stops), "is_walkthrough" in film, answer)
