"""The chart of placements over time, with the reasons of kube-scheduler."""

from collections.abc import Iterable

from matplotlib.axes import Axes

from k8sedu.kube.scheduler.views.plugin_colors import word_reason
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.placement_chart import draw_placements


@chart
@takes("only")
@keep_text_plain()
def placement_timeline(
    run: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw where each Pod is over time. `only` names nodes, owners, jobs, tasks or Pods.

    If the bars have no room for names, and their owners outnumber the colors, the chart shows each
    node's requests instead. To see single Pods, choose fewer with `only`, or give a taller `ax`.
    """
    return draw_placements(
        run,
        word_reason,
        ax=ax,
        period_ms=(start_ms, end_ms),
        only=only,
        language=language,
        theme=theme,
    )
