"""The moments that users give to the verbs of a run."""

import matplotlib.pyplot as plt
import pytest

from k8sedu import raft


@pytest.mark.filterwarnings("error")
def test_the_time_of_a_step_needs_no_unit():
    """A typed number as small as that is still more likely to mean seconds."""
    run = raft.simulate("at 1ms crash n1", duration="1.5s")
    step = next(step for step in run if step.kind == "crash")
    plt.close(run.plot(at=step.time_ms).figure)
    run.play(start=step.time_ms)
    for number in (1, 1.2):
        with pytest.warns(Warning, match=f"start={number} means {number} ms"):
            run.play(start=number)
