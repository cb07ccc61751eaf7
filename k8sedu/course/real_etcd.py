"""Charts that set a recording of a real etcd beside the model. See `k8sedu.etcd.specimens`."""

from collections.abc import Iterable
from statistics import mean

from matplotlib.axes import Axes

from k8sedu.etcd import specimens
from k8sedu.etcd.views.lease.charts import countdowns
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import colour
from k8sedu.trace import Trace

MODEL = Words("model", "模型")
REAL = Words("real etcd", "真实的 etcd")
FAILOVERS = Words(
    "Mean failover: {:,.0f} ms in the model, {:,.0f} ms in real etcd",
    "平均故障转移时间：模型 {:,.0f} ms，真实的 etcd {:,.0f} ms",
)
LEASE = Words("A real lease of {} s lasts {:.1f} s", "真实的 {} 秒租约持续了 {:.1f} 秒")
SIZE = (6.4, 3.4)


@keep_text_plain()
def plot_failovers(model_ms: Iterable[float]) -> Axes:
    """Plot the share of crashes after which a leader has been elected, by time since the crash."""
    model = sorted(model_ms)
    real = sorted(specimens.failovers_ms())
    ax = charts.axes(
        title=FAILOVERS.in_().format(mean(model), mean(real)),
        x=Words("time since the leader crashed (ms)", "领导者崩溃后的时间（ms）"),
        y=Words("has a new leader (%)", "已有新领导者（%）"),
        size=SIZE,
    )
    with charts.style():
        for name, times, role, line in ((MODEL, model, "blue", "-"), (REAL, real, "orange", ".-")):
            shares = [100 * count / len(times) for count in range(len(times) + 1)]
            color = colour(role, "light")
            ax.step([0, *times], shares, line, where="post", color=color, label=name.in_())
        ax.legend(loc="upper left")
    return ax


def _compute_ttl_curve(run: Trace) -> list[tuple[float, float]]:
    """Return (time since the grant, remaining TTL) in seconds at each corner of the first lease."""
    periods = countdowns(run)
    points = []
    for period in periods:
        if period.lease != periods[0].lease:
            continue
        expiry_us = period.start_us + period.ttl_us
        for time_us in (period.start_us, min(expiry_us, period.end_us), period.end_us):
            elapsed_us = time_us - periods[0].start_us
            remaining_us = max(expiry_us - time_us, 0)
            points.append((elapsed_us / 1e6, remaining_us / 1e6))
    return points


@keep_text_plain()
def plot_lease(run: Trace) -> Axes:
    """Plot the remaining TTL of a run's first lease and of the real one, from their grants on."""
    real = specimens.lease_failover()
    ax = charts.axes(
        title=LEASE.in_().format(real["ttl_s"], real["deleted_ms"] / 1000),
        x=Words("time since the grant (s)", "发放后的时间（s）"),
        y=Words("remaining TTL (s)", "剩余 TTL（s）"),
        size=SIZE,
    )
    model = _compute_ttl_curve(run)
    # etcd rounds down, so it first answers 3 just after the remaining time has passed 4 s.
    answers = [(time_ms / 1000, ttl_s + 1) for time_ms, ttl_s in real["answers"]]
    gap_s = (real["crash_ms"] / 1000, real["elected_ms"] / 1000)
    orange = colour("orange", "light")
    with charts.style():
        ax.plot(*zip(*model, strict=True), color=colour("blue", "light"), label=MODEL.in_())
        ax.plot(*zip(*answers, strict=True), "o", color=orange, label=REAL.in_())
        deletion_label = Words("its key is deleted", "键被删除")
        ax.plot(
            real["deleted_ms"] / 1000,
            0,
            "X",
            color=orange,
            markersize=10,
            label=deletion_label.in_(),
        )
        gap_label = Words("it has no leader", "没有领导者")
        ax.axvspan(*gap_s, color=orange, alpha=0.15, linewidth=0, label=gap_label.in_())
        ax.legend(loc="upper right")
    return ax
