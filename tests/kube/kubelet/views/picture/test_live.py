"""Tests for the picture of a Pod in a lab."""

from support.picture_laws import said

from k8sedu.kube import kubelet
from k8sedu.kube.kubelet.story import HUNG_BEHAVIOR, HUNG_POD
from k8sedu.kube.kubelet.views.picture.layout import Wishes
from k8sedu.kube.kubelet.views.picture.live import draw_live_film


def draw(script, duration_s, before=None):
    run = kubelet.simulate(HUNG_POD, HUNG_BEHAVIOR, script, duration_s=duration_s)
    return draw_live_film(run, Wishes(), lambda scene, *_: scene, since_us=0, before=before)


def test_a_continued_film_is_the_film_of_the_whole_run():
    """After extensions and an action in the past, it reads as if it were drawn at once."""
    live = None
    for script, duration_s in (("", 23), ("", 47), ("", 80), ("at 64s kill shipper", 90)):
        live = draw(script, duration_s, live)
    whole = draw("at 64s kill shipper", 90)
    for time_us in range(0, 90_000_001, 2_500_000):
        frames = (
            film.document.frame_at(time_us)._replace(time_us=time_us) for film in (live, whole)
        )
        continued, expected = frames
        assert said(continued) == said(expected), time_us
        assert continued.scene.title == expected.scene.title, time_us


def test_the_window_follows_the_playhead():
    """It keeps its length."""
    axis = draw("", 125).document.frames[-1].scene.axis
    assert (axis.start_us, axis.end_us) == (70_000_000, 130_000_000)
