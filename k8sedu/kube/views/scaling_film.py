"""The picture of a cluster for a run with requests from outside: the load, the autoscaler's
calculation, and the Pods that it asks for.
"""

from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.filming import Filming, cut_moments, prepare_run
from k8sedu.kube.views.cluster.picture.parts import ALL_PARTS
from k8sedu.kube.views.scaling_run import ScalingRun, count_losses, duration_text, scaling_run
from k8sedu.language import Words, inflect
from k8sedu.stage.animation.document import Document
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

TITLE = Words("How many Pods are enough?", "多少个 Pod 才够？")


@animation
@takes("start_s")
def scaling_film(
    trace: Trace,
    *,
    start_s: float = 0,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the film of a run with requests from outside, which opens at `start_s`.

    Raises:
        ScalingError: the run has no such requests.
    """
    run = scaling_run(trace)
    trace = prepare_run(trace)
    end_us = None if end_ms is None else round(1e3 * end_ms)
    moments = cut_moments(trace, round(1e3 * (start_ms or 0)), end_us)
    if moments[-1].time_us == trace.duration_us:
        moments[-1] = moments[-1]._replace(caption=_write_balance(run, count_losses(trace, run)))
    filming = Filming(
        trace,
        moments,
        choose=lambda survey: tuple(survey.list_names("scaled")),
        opens_at_us=round(start_s * 1e6),
    )
    wishes = Wishes(ALL_PARTS, frozenset({"traffic", "timeline"}))
    return filming.make_film(wishes, title=TITLE, language=language, theme=theme)


def _write_balance(run: ScalingRun, losses: Words) -> Words:
    """Return what the clients have lost in a whole run, and what its Pods have cost."""
    cost = f"{run.pod_minutes:,.0f}"
    slowest = duration_text(run.slowest_us)
    verb = inflect(run.lost, "was", "were")
    return Words(
        f"**{losses.en} {verb} lost.** The slowest took {slowest}, and the run cost {cost}"
        " Pod-minutes.",
        f"**丢失 {losses.zh}。** 最慢的用时 {slowest}，共花费 {cost} Pod·分钟。",
    )
