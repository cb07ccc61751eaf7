"""Tests for names and disks in a running cluster: after a node fails, the replacement Pod finds the
data of the previous one.
"""

from pathlib import Path

import pytest

import k8sedu
from k8sedu.kube.sim import run_scenario
from k8sedu.kube.views.ordinal_charts import ordinal_timeline
from k8sedu.kube.views.ordinals import OrdinalsError, ordinals_film
from k8sedu.trace import Trace

SCENARIO = Path(k8sedu.__file__).parent / "kube" / "scenarios" / "database.scenario"


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run in which the node of db-0 fails, and later gets the `out-of-service` taint."""
    return run_scenario(SCENARIO)


def test_nobody_takes_over_from_a_silent_node(run: Trace) -> None:
    """There is never a second db-0: the Pod is Terminating until the node gets the `out-of-service`
    taint.
    """
    pods = [
        (step.time_us, step.frame.pods["default/db-0"])
        for step in run
        if step.frame is not None and "default/db-0" in step.frame.pods
    ]
    assert [pod.phase for time_us, pod in pods if time_us < 395_000_000][-1] == "Terminating"
    assert min(time_us for time_us, pod in pods if pod.node not in {"", "node-1"}) > 395_000_000


def test_the_next_pod_finds_the_old_data(run: Trace) -> None:
    """The new Pod runs on a different node, with the same name and disk."""
    last = run[-1].frame
    assert last is not None
    assert last.pods["default/db-0"].node not in {"", "node-1"}
    assert last.disks["default/data-db-0"].node == last.pods["default/db-0"].node
    assert run.where("answer")[-1].detail.lines == ("order 1",)


def test_it_is_seen(run: Trace) -> None:
    """The claim of db-0 stands in the columns of two nodes. The chart has a lane for each name."""
    scenes = [frame.scene for frame in ordinals_film(run, language="en").frames]
    shapes = [shape for scene in scenes for shape in scene.shapes]
    assert len({shape.x for shape in shapes if shape.id == "claim/default/data-db-0"}) >= 2
    labels = ordinal_timeline(run).get_yticklabels()
    assert [label.get_text() for label in labels] == ["db-0", "db-1", "db-2"]
    with pytest.raises(OrdinalsError, match="no StatefulSet 'web'"):
        ordinals_film(run, "web")


def test_on_a_slide_the_disk_follows_its_pod(run: Trace) -> None:
    """The new Pod starts first. Its disk comes later, and the last picture has both on one node."""
    lecture = ordinals_film(run, start_s=20).lecture
    assert lecture is not None
    places = [
        [frame.scene.find(name).x for name in ("pod/default/db-0", "claim/default/data-db-0")]
        for frame in lecture.frames
        if any(shape.id == "pod/default/db-0" for shape in frame.scene.shapes)
    ]
    assert any(pod_x != claim_x for pod_x, claim_x in places)
    assert places[-1][0] == places[-1][1] != places[0][0]
