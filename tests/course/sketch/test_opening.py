"""An animation opens at the chosen moment, in a notebook and on a page."""

import pytest

from k8sedu.course import sketch
from k8sedu.stage import Document, Frame, Player, Scene


@pytest.mark.parametrize(("time_us", "step"), [(None, 2), (0, 0), (1_000, 1)])
def test_the_film_itself_starts_at_the_moment(time_us, step):
    """A page has only the film, and earlier steps stay in it."""
    frames = tuple(Frame(1_000 * number, "step", "", Scene(shapes=())) for number in range(3))
    player = sketch.open_at(Player(Document(title="Any run", frames=frames)), time_us, title="Mine")
    assert player.step == player.film.start == step
    assert (player.film.title, len(player.film.frames)) == ("Mine", 3)
