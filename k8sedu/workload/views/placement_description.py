"""The chart of placements in words: which tasks are in each lane, and when.

Left out: the marked faults, which `k8sedu.stage.plots.incidents` describes.
"""

from collections.abc import Mapping

from k8sedu.language import Words, join_with_and, join_with_commas, say
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.trace import Frozen
from k8sedu.workload.views.placement_lanes import IDLE, QUEUE, Bar, Lanes

MAX_BARS = 30
"""The further bars of a lane are only counted. The chart has no room for their names either."""
OUTCOMES = {
    "finished": Words("finished", "已完成"),
    "deleted": Words("deleted", "被删除"),
    "preempted": Words("preempted", "被抢占"),
    "failed": Words("failed", "失败"),
    "lost": Words("lost", "丢失"),
    "evicted": Words("evicted", "被驱逐"),
}


def describe_chart(
    lanes: Lanes,
    owners: Mapping[str, str],
    jobs: Mapping[str, Frozen],
    period: tuple[float, float],
) -> Description:
    """Describe a period, which is in seconds. What happens after it is not given away."""
    rows = []
    priorities = {name: job.priority for name, job in jobs.items()}
    if len(set(priorities.values())) == 1:
        priorities = {}
    for name, bars in lanes.items():
        facts = [_describe_bar(bar, owners, priorities, period) for bar in bars[:MAX_BARS]]
        if hidden := sum(bar.tasks for bar in bars[MAX_BARS:]):
            facts.append(Fact(Words(f"and {hidden} more", f"另有 {hidden} 个")))
        if facts:
            rows.append(StateRow(name or Words("Pending", "等待中"), tuple(facts)))
    if empty := [name for name, bars in lanes.items() if not bars and name not in {QUEUE, IDLE}]:
        rows.append(StateRow(join_with_and(empty), (Fact(Words("empty", "空")),)))
    return tuple(rows)


def _describe_bar(
    bar: Bar, owners: Mapping[str, str], priorities: Mapping[str, int], period: tuple[float, float]
) -> Fact:
    placement = bar.placement
    start_s, end_s = period
    first = format_seconds(max(bar.start_s, start_s))
    last = format_seconds(min(bar.end_s, end_s))
    details: list[str | Words] = [Words(f"{first} to {last} s", f"{first} 至 {last} 秒")]
    if priorities:
        details.append(say("priority {n}", "优先级 {n}", n=priorities[placement.job]))
    if not bar.lane and placement.pending_reason:
        details.append(placement.pending_reason)
    if bar.lane and bar.end_s <= end_s and placement.outcome in OUTCOMES:
        details.append(OUTCOMES[placement.outcome])
    name = bar.add_count(bar.name(owners))
    return Fact(say("{name} ({x})", "{name}（{x}）", name=name, x=join_with_commas(details)))


def format_seconds(time_s: float) -> str:
    """Return a time with at most two decimals."""
    return f"{round(time_s, 2):g}"
