"""The film of a node's Pods: what their containers share, and what the kubelet does to them.

`picture` draws it.
"""

from typing import SupportsIndex

from k8sedu.kube.kubelet.views.picture.filming import Artist, Filming, Window, cut_moments
from k8sedu.kube.kubelet.views.picture.history import FilmError as FilmError  # noqa: PLC0414 (exported from here)
from k8sedu.kube.kubelet.views.picture.history import History
from k8sedu.kube.kubelet.views.picture.layout import Wishes
from k8sedu.kube.kubelet.views.picture.moments import STATUS, Moment
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes


@animation
@takes("pod", "start_s")
def film(
    trace: Trace,
    *,
    pod: str = "",
    start_s: float = 0,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the animation of a node's Pods.

    Args:
        trace: a run of `kube.kubelet.simulate` with frames.
        pod: the Pod to show in full; by default, the one to which something last happened.
        start_s: the second at which the animation starts.
        start_ms: the same in milliseconds.
        end_ms: the time at which the animation ends; by default, the end of the run.
        language: "en" or "zh"; by default, the language of the page.
        theme: "light" or "dark"; by default, the theme of the page.

    Raises:
        FilmError: the run is from another system, has no frames, or has no such Pod.
    """
    history = History(trace)
    history.check_pod(pod)
    start_us = round(1e6 * start_s if start_ms is None else 1e3 * start_ms)
    moments = cut_moments(history, start_us, None if end_ms is None else round(1e3 * end_ms))
    return Filming(history, moments).make_film(Wishes(pod=pod), language=language, theme=theme)


play = player_of(film, "play")


def node_scene(trace: Trace, step: SupportsIndex | Step = -1) -> Scene:
    """Return the picture of a run after one step.

    Raises:
        FilmError: see `film`.
    """
    history = History(trace)
    chosen = trace.step(step)
    events = (event for event in history.events if event.beat and chosen in event.beat.steps)
    moment = next(events, Moment(chosen.time_us, STATUS, chosen.index))
    window = Window((0, max(trace.duration_us, 1)), chosen.time_us)
    return Artist(history).draw(moment, PAGE, Wishes(), window)
