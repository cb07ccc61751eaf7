"""Tests for the bottom part of a schedule's picture."""

import pytest

from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.views.film import ScheduleError
from k8sedu.workload.views.overlay import FOOTER_Y, ROWS_OF_QUEUE, add_footer, expect_run_of


@pytest.mark.parametrize("waiting", [ROWS_OF_QUEUE, ROWS_OF_QUEUE + 3])
def test_a_long_queue_is_cut_above_the_foot_and_says_so(waiting: int) -> None:
    """No row of the queue overlaps the bottom part; hidden ones are counted, and the system's own
    drawing is visible.
    """
    rows = [Label(f"queue/{n}", 16, 40 + 30 * n, str(n)) for n in range(waiting)]
    scene = Scene(
        shapes=(*rows, Label("node/m1", 300, FOOTER_Y, "m1")), caption="", width=960, height=540
    )
    shown = add_footer(
        scene,
        Frozen(queue=tuple(range(waiting))),
        lambda frame: [Label("own", 8, FOOTER_Y, str(len(frame.queue)))],
    )
    names = [shape.id for shape in shown.shapes]
    assert all(
        getattr(shape, "y", 0) <= FOOTER_Y - 46
        for shape in shown.shapes
        if shape.id.startswith("queue/")
    )
    assert ("queue/more" in names) == (waiting > ROWS_OF_QUEUE)
    assert names[-1] == "own"
    assert "node/m1" in names


def test_a_run_of_another_system_is_told() -> None:
    """The error contains the system, and how to create a suitable run."""
    with pytest.raises(
        ScheduleError, match=r"got a trace of 'borg', expected a trace from mesos\.simulate"
    ):
        expect_run_of(Trace("borg", 0, Frozen(), ()), "mesos", made_by="mesos.simulate")
