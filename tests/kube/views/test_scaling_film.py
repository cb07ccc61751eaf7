"""Tests for the pictures of an autoscaler: they match the run, in both languages."""

from itertools import groupby

import pytest
from support.picture_laws import said

from k8sedu import kube
from k8sedu.kube.views.scaling_film import scaling_film
from k8sedu.kube.views.scaling_run import ScalingError, scaling_run
from k8sedu.trace import Trace


@pytest.fixture(scope="module")
def rush() -> Trace:
    """Return a run with thirty times the load for a minute, and Pods that take half a minute to
    start.
    """
    return kube.autoscale(
        "40/s for 1 min, then 1200/s for 1 min, then 20/s, each takes 5ms",
        start_s=30,
        duration_s=600,
    )


def test_a_run_is_added_up(rush: Trace) -> None:
    """The loss is the last total, and two idle Pods use twenty Pod minutes in ten minutes."""
    assert scaling_run(rush).lost == rush.where("traffic")[-1].detail.lost > 0
    calm = scaling_run(kube.autoscale("10/s", duration_s=605))
    assert (calm.lost, round(calm.pod_minutes), calm.most) == (0, 20, 10)


def test_the_film_shows_every_change_of_the_count(rush: Trace) -> None:
    """Each has a frame in which the autoscaler acts, with the new number below its calculation."""
    changes = [turn.wanted for turn in scaling_run(rush).decisions if turn.wanted != turn.before]
    effect = "scaler/HorizontalPodAutoscaler/default/web/effect/text"
    frames = scaling_film(rush).frames
    texts = [said(frame).get(effect, "") for frame in frames if frame.kind != "tick"]
    effects = [text for text, _ in groupby(texts) if text.startswith("sets")]
    assert effects == [f"sets replicas to {count}" for count in changes]
    assert "down_window" in {frame.kind for frame in frames}


def test_the_chart_has_one_time_axis(rush: Trace) -> None:
    """Title, curves and losses have the same source and the same time axis."""
    ax = kube.views.scaling_timeline(rush, language="zh")
    lost = scaling_run(rush).lost
    assert f"丢失 {lost:,} 个请求" in ax.get_title(loc="left")
    assert ax.get_xlim()[1] == rush.duration_us


def test_a_run_without_load_is_refused() -> None:
    """The error names the missing line."""
    with pytest.raises(ScalingError, match="requests to web"):
        scaling_run(kube.simulate(duration_s=1, nodes=1, frames=False))


def test_a_slide_shows_the_loss_and_begins_where_it_is_told(rush: Trace) -> None:
    """The last picture has the number of lost requests, and a later start keeps those before it."""
    lost = f"{kube.views.lost_requests(rush, 'web'):,}"
    for start_s in (0, 130):
        lecture = scaling_film(rush, start_s=start_s).lecture
        assert lecture.frames[0].time_us >= start_s * 1_000_000
        assert f"{lost} lost" in str(said(lecture.frames[-1]))
