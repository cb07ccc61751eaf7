"""A scene as a matplotlib figure has the scene's shapes, at their places, in any size."""

import matplotlib.pyplot as plt
import pytest
from support.sample_film import specimen

from k8sedu.stage import Circle, Label
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.figure import figure
from k8sedu.stage.scenes.axis import TimeAxis, since
from k8sedu.stage.scenes.forms import PAGE

AXIS = TimeAxis(1_000_000, 3_000_000, 150, 750, 0, 400)
SCENE = PAGE.scene(
    [
        Circle("fault/2500000", AXIS.x(2_500_000), 100, 5, fill="bad"),
        Label("price", 300, 50, "$5 or $6"),
        Label("later", 300, 80, "not yet", opacity=since(2_900_000)),
        *AXIS.shapes(),
    ],
    axis=AXIS,
)


@pytest.fixture(autouse=True)
def _close_figures():
    yield
    plt.close("all")


def test_x_is_the_time():
    """A user's own mark at a time lands on the shape that has this time."""
    ax = figure(SCENE, 2_600_000)
    ax.figure.draw_without_rendering()
    (mark,) = (patch for patch in ax.patches if patch.get_gid() == "fault/2500000")
    box = mark.get_window_extent()
    assert (box.x0 + box.x1) / 2 == pytest.approx(ax.transData.transform((2_500_000, 0))[0], abs=1)


def test_only_what_has_happened_is_written_and_text_stays_text():
    """A label from the future is absent, and dollar signs start no formula."""
    texts = {text.get_text(): text for text in figure(SCENE, 2_600_000).texts}
    assert "not yet" not in texts
    assert not texts["$5 or $6"].get_parse_math()


def test_letters_grow_with_the_axes():
    """In a user's Axes of any size, a label covers the same share of the picture."""
    shares = []
    for inches in (5, 12):
        ax = figure(SCENE, 2_600_000, ax=plt.subplots(figsize=(inches, inches))[1])
        ax.figure.draw_without_rendering()
        shares.append(ax.texts[0].get_window_extent().width / ax.get_window_extent().width)
    assert shares[0] == pytest.approx(shares[1], rel=0.1)


def test_every_kind_of_shape_is_drawn_with_the_same_bytes():
    """Two figures of one scene are equal, byte for byte."""
    frame = specimen().frames[-1]
    first, second = (charts.svg(figure(frame.scene, frame.time_us)) for _ in range(2))
    assert first == second
    assert 'id="node/' in first
