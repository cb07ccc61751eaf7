"""The function that shows any run of a cluster as a film, with a choice of views."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Literal, cast

from k8sedu.kube.views.cluster.film import FilmError, film
from k8sedu.kube.views.cluster.traffic import estimate_requests
from k8sedu.kube.views.ordinals import ordinals_film
from k8sedu.kube.views.scaling_film import scaling_film
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.run_recipes import Origin
from k8sedu.stage.widgets.sentence import NO_RUN, Sentence
from k8sedu.trace import Frozen, Step, Trace

type View = Literal["cluster", "scaling", "ordinals"]
FILMS: dict[str, Callable[..., Document]] = {
    "cluster": partial(film, shows="pods"),
    "scaling": scaling_film,
    "ordinals": ordinals_film,
}


def play(
    trace: Trace | None,
    view: View | None = None,
    *,
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Player:
    """Show a run as an animation. `.save("kube.html")` writes it to a single HTML file.

    Args:
        trace: a run of `kube.simulate` with frames, of `kube.autoscale` or `kube.find_violation`.
            If the search has found nothing, a sentence says so.
        view: "cluster", all workloads; "scaling", those with an autoscaler, which is the default
            for `kube.autoscale`; "ordinals", a StatefulSet.
        start_s: the time at which the film opens, and from which requests are counted. You can
            still go back to earlier steps with the arrow keys.
        end_s: the time at which the film ends; by default, the end of the run.
        language: "en" or "zh"; by default, the language of the page.
        theme: "light" or "dark"; by default, the theme of the page.

    Raises:
        FilmError, ScalingError, OrdinalsError: the run has no data for this view.
    """
    if trace is None:
        return cast(Player, Sentence(NO_RUN))
    name = view or ("scaling" if "hpa" in trace.parameters else "cluster")
    if name not in FILMS:
        raise FilmError(f"got the view {name!r}, expected one of {', '.join(FILMS)}.")
    clipped = trace if end_s is None else until(trace, round(end_s * 1e6))
    document = FILMS[name](clipped, start_s=start_s, language=language, theme=theme)
    player = Player(document)
    player.origin = Origin(trace, name)
    player.is_private = trace.is_private
    return player


def until(trace: Trace, end_us: int) -> Trace:
    """Return the part of a run before a time, excluding the steps at exactly that time.

    The last step is `end`, as in a run that really ended at that time. Requests are counted in the
    frames of other steps, so their number at the end is estimated from the steps before and after
    it.
    """
    if end_us >= trace.duration_us:
        return trace
    last = trace.at(end_us - 1)
    after = trace[last.index + 1]
    has_requests = "services" in (last.frame or ()) and after.frame is not None
    end = Step(
        index=last.index + 1,
        time_us=end_us,
        kind="end",
        actor="",
        detail=Frozen(because=-1),
        frame=estimate_requests(last, after, end_us) if has_requests else last.frame,
    )
    script = trace.script.rewind_to(end_us - 1, step_count=end.index)
    return replace(trace, steps=(*trace.steps[: end.index], end), script=script)
