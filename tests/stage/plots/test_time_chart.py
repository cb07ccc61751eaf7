"""A chart in seconds, and the older function that draws it in microseconds."""

from functools import cache

import matplotlib.pyplot as plt
import pytest
from matplotlib.axes import Axes

from k8sedu import Trace, etcd, scheduler, service, workload
from k8sedu.etcd.views.term_revision.timelines import watch_lanes
from k8sedu.kube.scheduler.builders import node, pod

IN_MICROSECONDS = {
    "watches": watch_lanes,
    "utilization": workload.views.utilisation_timeline,
}


@cache
def simulate_for(view: str) -> Trace:
    if view == "watches":
        clients = etcd.Clients(writers=1, watchers=1)
        return etcd.simulate("at 0 timeout n1; at 1s crash n3", clients=clients, duration="4s")
    if view == "failover":
        return service.simulate("at 1s kill web-1", duration="4s")
    objects = [node("n1"), pod("web", cpu="3"), pod("db", cpu="3")]
    return scheduler.simulate("at 100 delete web; at 2s crash n1", objects=objects, duration="4s")


def list_xs(ax: Axes) -> list[float]:
    lines = (line for line in ax.lines if line.get_transform() is not ax.get_yaxis_transform())
    return [
        *ax.get_xlim(),
        *(x for line in lines for x in line.get_xdata()),
        *(x for bar in ax.patches for x in bar.get_bbox().intervalx),
        *(x for dots in ax.collections for x, _ in dots.get_offsets()),
    ]


@pytest.mark.parametrize("view", IN_MICROSECONDS)
def test_only_the_unit_differs(view: str) -> None:
    """The data of the artists are in seconds, too, not only the axis."""
    run = simulate_for(view)
    expected = [us / 1e6 for us in list_xs(IN_MICROSECONDS[view](run))]
    assert list_xs(run.plot(view)) == pytest.approx(expected)


@pytest.mark.parametrize("view", [*IN_MICROSECONDS, "queue", "failover"])
def test_a_period_has_no_labels_outside_it(view: str) -> None:
    """Without an end, it lasts until the end of the run."""
    ax = simulate_for(view).plot(view, start="3s")
    assert ax.get_xlim() == (3, 4)
    assert all(3 <= text.get_position()[0] <= 4 for text in ax.texts)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("setting", ["figure.constrained_layout.use", "figure.autolayout"])
def test_fixed_margins_yield_to_a_layout_engine(setting: str) -> None:
    """Matplotlib would warn about them, and the legend would cover the label of the axis."""
    with plt.rc_context({setting: True}):
        ax = simulate_for("failover").plot()
        ax.figure.draw_without_rendering()
    assert not ax.get_legend().get_window_extent().overlaps(ax.xaxis.label.get_window_extent())
