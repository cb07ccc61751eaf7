"""The film of a cluster: what its controllers want, see and do, with all commands and faults.

Left out: status updates that change nothing in the picture, and lease renewals. `scheduler.views`
and `proxy.views` show single components in detail.
"""

from bisect import bisect_left
from dataclasses import replace
from functools import partial
from operator import attrgetter
from typing import Literal, SupportsIndex

from k8sedu.errors import choices
from k8sedu.kube.api.kinds import KINDS_BY_ALIAS
from k8sedu.kube.views.cluster.decisions.recorded import read_decisions
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.artist import Artist, Window
from k8sedu.kube.views.cluster.picture.filming import FilmError as FilmError  # noqa: PLC0414 (exported from here)
from k8sedu.kube.views.cluster.picture.filming import Filming, cut_moments, make_tick, prepare_run
from k8sedu.kube.views.cluster.picture.moments import CHANGE, Moment, list_moments
from k8sedu.kube.views.cluster.picture.parts import ALL_PARTS, PARTS
from k8sedu.kube.views.cluster.picture.survey import Survey
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.masks import Mask
from k8sedu.stage.scenes.parts import Names, split_names
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes

type Shows = Literal["all", "pods"]
"""Whether a film always has the control plane, or only if the run involves it."""


@animation
@takes("only", "start_s")
def cluster_film(
    trace: Trace,
    *,
    only: Names | None = None,
    start_s: float = 0,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the animation of what a cluster's controllers want, see and do.

    >>> from k8sedu import kube
    >>> run = kube.simulate("at 0s create deployment web --image=web:1 --replicas=2", duration="5s")
    >>> cluster_film(run).frames[-1].scene.title.en
    'Deployment web has 2 Pods ready'

    Raises:
        FilmError: the run has no frames, or no workload with a name in `only`.
    """
    filming = film_period(trace, only=only, start_s=start_s, start_ms=start_ms, end_ms=end_ms)
    return filming.make_film(Wishes(ALL_PARTS), language=language, theme=theme)


def film_period(
    trace: Trace,
    *,
    only: Names | None = None,
    start_s: float,
    start_ms: float | None,
    end_ms: float | None,
) -> Filming:
    """Return a period of a run. With `start_s`, requests are counted only from then on."""
    start_us = round(1e6 * start_s if start_ms is None else 1e3 * start_ms)
    end_us = None if end_ms is None else round(1e3 * end_ms)
    trace = prepare_run(trace)
    moments = cut_moments(trace, start_us, end_us)
    choose = partial(find_workloads, only=only)
    return Filming(trace, moments, choose=choose, counted_from_us=round(start_s * 1e6))


def film(
    trace: Trace,
    *,
    start_s: float = 0,
    since_s: float = 0,
    shows: Shows = "all",
    language: str | None = None,
    theme: PageTheme = "auto",
    is_live: bool = False,  # noqa: ARG001 (frames are now always drawn when they are read)
) -> Document:
    """Return the film of a cluster's run, as a document that the stage can play.

    Args:
        trace: a run of `kube.simulate` with frames.
        start_s: the time at which the film opens, and from which requests are counted.
        since_s: the time before which everything is left out, so that a long session is drawn
            quickly.
        shows: with "pods", the control plane appears only if the run involves it.
        language: "en" or "zh"; by default, the language of the page.
        theme: "light" or "dark"; by default, the theme of the page.
        is_live: has no effect.

    Raises:
        FilmError: the trace is not a run of `kube.simulate`, or has no frames.
    """
    start_us = round(start_s * 1e6)
    trace = prepare_run(trace)
    moments = cut_moments(trace, round(since_s * 1e6), shows_rules=shows == "all")
    filming = Filming(trace, moments, counted_from_us=start_us, opens_at_us=start_us)
    return filming.make_film(wish_for(shows), language=language, theme=theme)


def wish_for(shows: Shows) -> Wishes:
    """Return the parts behind the argument `shows`."""
    return Wishes(ALL_PARTS, frozenset({"control_plane"} if shows == "all" else ()))


def draw_state(frame: Frozen, *, only: tuple[str, ...] = ()) -> Scene:
    """Return the picture of a frame without its run."""
    trace = Trace("kube", 0, Frozen(), (Step(0, 0, "end", "", Frozen(because=-1), frame),))
    return _draw_still(trace, make_tick(trace, 0, last=0), only)


def _draw_still(
    trace: Trace, moment: Moment, only: tuple[str, ...] = (), hide: Names = ()
) -> Scene:
    artist = Artist(trace, Survey.of(trace, moment.last, moment.last), only=only)
    visible = PARTS.choose(hide=hide) - {"timeline"}
    return Mask(PARTS, visible).apply(artist.draw(moment, PAGE, Wishes(visible), Window((0, 0), 0)))


def cluster_scene(trace: Trace, step: SupportsIndex | Step = -1, *, hide: Names = ()) -> Scene:
    """Return a single picture of a run of `kube.simulate`, without the chart over time, and without
    the parts in `hide`.

    Raises:
        NoFramesError: the run was recorded without frames.
    """
    chosen_step = trace.step(step)
    chosen_step.expect_frame()
    index = chosen_step.index
    trace = prepare_run(trace)
    time_us = chosen_step.time_us
    first = bisect_left(trace.steps, time_us, key=attrgetter("time_us"))
    moments = list_moments(replace(trace, steps=trace.steps[: index + 1]), first)
    moment = moments[-1] if moments and moments[-1].last == index else None
    # A step that the film leaves out gets a moment of its own.
    moment = moment or Moment(
        time_us, CHANGE, index, read_decisions(chosen_step.frame), (trace[index],)
    )
    return _draw_still(trace, moment, hide=hide)


def find_workloads(survey: Survey, only: Names | None) -> tuple[str, ...]:
    """Return the workloads that a user has named, as `web` or `deployment/web`.

    Raises:
        FilmError: the run has no such workload.
    """
    workloads = [name for name in survey.list_names("workload") if "/" in name]
    chosen: list[str] = []
    for text in split_names(only):
        prefix, _, rest = text.partition("/")
        kind = (
            KINDS_BY_ALIAS[prefix.lower()].KIND if rest and prefix.lower() in KINDS_BY_ALIAS else ""
        )
        key = rest if kind else text
        matches = [name for name in workloads if name.startswith(kind) and name.endswith(f"/{key}")]
        if not matches:
            names = (label_object(name.partition("/")[2]) for name in workloads)
            raise FilmError(
                f"the run has no workload {text!r}{choices(names, nothing='it has none')}"
            )
        chosen += matches
    return tuple(dict.fromkeys(chosen))
