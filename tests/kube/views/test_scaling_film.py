"""Tests for the pictures of an autoscaler: they match the run, in both languages."""

from __future__ import annotations

from itertools import pairwise

import pytest

from k8sedu import kube
from k8sedu.kube.views.scaling_film import scaling_film
from k8sedu.kube.views.scaling_run import ScalingError, scaling_run
from k8sedu.kube.views.scaling_words import beats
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


def test_the_film_tells_every_change_of_the_count(rush: Trace) -> None:
    """The film has a step for each change of the number of Pods, for the losses, for reaching the
    maximum, and for Pods that are kept without load.
    """
    told, run = beats(scaling_run(rush)), scaling_run(rush)
    changes = [each.wanted for each in run.decisions if each.wanted != each.before]
    assert [beat.wanted for beat in told if beat.kind in {"up", "down"}] == changes
    assert {"start", "lost", "held", "end"} <= {beat.kind for beat in told}
    for beat in told:
        assert all(text.count("**") == 2 for text in beat.words)


def test_the_sheet_uncovers_what_has_happened(rush: Trace) -> None:
    """The cover over the curves ends each frame where it begins the next one, so it never jumps."""
    frames = scaling_film(rush).frames
    for before, after in pairwise(frames):
        before.scene.check()
        old, new = (frame.scene.find("now") for frame in (before, after))
        assert old.x1.at(after.time_us) == new.x1.at(after.time_us)  # type: ignore[attr-defined]  # a line whose place is a ramp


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
    for start_s, opening in ((0, "**2 Pods serve** 40"), (130, "**5 Pods serve** 20")):
        lecture = scaling_film(rush, start_s=start_s).lecture
        assert lecture is not None
        first, last = lecture.frames[0], lecture.frames[-1]
        assert str(first.scene.caption[0]).startswith(opening)
        assert first.time_us >= start_s * 1_000_000
        assert last.scene.caption[0] == f"**{lost} requests were lost.**"
        assert last.scene.find("lost/count").text[0] == f"{lost} lost"  # type: ignore[attr-defined]  # a label
