"""The period and the zoom of a walkthrough."""

import pytest
from support.tiny_film import make_film

from k8sedu.stage import Frame, Scene
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.walkthroughs.framing import choose_period, limit_zoom
from k8sedu.stage.walkthroughs.places import Place


@pytest.mark.parametrize(
    ("times_us", "given", "period"),
    [
        ((250, 1100), (None, None), (100, 1250)),
        ((251, 1100), (None, None), (200, 1235)),
        ((100,), (None, None), (100, 5000)),
        ((250, 1000), (0, None), (0, 1150)),
        ((250, 1100), (None, 3000), (100, 3000)),
    ],
)
def test_the_axis_runs_on_for_15_percent(times_us, given, period):
    """After a longer wait than that, it begins where the view's own axis does."""
    film = make_film(Frame(100, "", "", Scene(shapes=(), axis=TimeAxis(200, 5000, 0, 500, 0, 99))))
    places = [Place(0, time_us) for time_us in times_us]
    assert choose_period(film, places, start_us=given[0], end_us=given[1]) == period


@pytest.mark.parametrize("widest", [Box(0, 0, 650, 100), Box(0, 0, 550, 400), Box(0, 0, 900, 100)])
def test_a_view_is_at_most_30_percent_closer_than_another(widest):
    """It widens around its middle."""
    scene = Scene(shapes=(), width=650, height=400)
    assert limit_zoom([scene, scene], [widest, Box(250, 9, 100, 50)]) == [
        widest,
        Box(50, 9, 500, 50),
    ]
