"""Why a node's rules are late, in words. The facts are those of `kube.proxy.sync_records`; a run
that was saved without them gets no reason.
"""

from collections.abc import Iterator
from itertools import pairwise

from k8sedu.kube.proxy.frames import SyncFrame, frame_of
from k8sedu.language import Words, duration, plural, say
from k8sedu.trace import Step, Trace

NOTABLE_DELAY_MS = 200
"""A delay is named as a cause from this length on. All the default ones are shorter."""


def format_period(period_ms: float) -> Words:
    """Return the exact value of a setting.

    >>> format_period(1_250).en, format_period(300).en
    ('1.25 s', '300 ms')
    """
    if period_ms < 1_000:
        return say("{n:g} ms", "{n:g} 毫秒", n=period_ms)
    return say("{n:g} s", "{n:g} 秒", n=period_ms / 1_000)


def format_span(span_ms: tuple[int, int]) -> Words:
    """Return a setting that has a minimum and a maximum.

    >>> format_span((10, 60)).en, format_span((2_000, 2_000)).en
    ('10 to 60 ms', '2 s')
    """
    least_ms, most_ms = span_ms
    if least_ms == most_ms:
        return format_period(most_ms)
    return say("{least} to {most} ms", "{least} 到 {most} 毫秒", least=least_ms, most=most_ms)


def describe_holdup(run: Trace, step: Step, node: str, time_us: int) -> Words | None:
    """Return what keeps a kube-proxy from updating its stale rules, as a predicate. `step` is the
    last one up to that time.
    """
    proxy = frame_of(step).nodes[node]
    if not hasattr(proxy, "routes"):
        return None
    if proxy.is_syncing:
        count = round(run.parameters.services)
        return Words(
            f"is writing its rules, in a cluster with {plural(count, 'Service')}",
            f"正在写规则，集群有 {count} 个 Service",
        )
    sync = _find_next_sync(run, step, node, time_us)
    if sync is None:
        return say(
            "has not been notified of the change: its watch has a delay of {span}",
            "还没有收到这次变化的通知：它的监视有 {span}的延迟",
            span=format_span(run.parameters.watch_delay_ms),
        )
    waits = [wait for wait in sync.waits if wait.since_us <= time_us]
    if not waits or waits[-1].reason != "min_sync_period":
        return None  # it starts in this instant
    return say(
        "is waiting for the minimum sync period of {period} to pass",
        "正在等 {period}的最小同步周期过去",
        period=format_period(waits[-1].period_ms),
    )


def _find_next_sync(run: Trace, step: Step, node: str, time_us: int) -> SyncFrame | None:
    """Return the sync that a change has asked for by this time, and that has not started."""
    sync = frame_of(step).nodes[node].next_sync
    # A notification is not a step, so only the next frame has those that came after this step.
    if step.time_us < time_us and step.index + 1 < len(run):
        following = run[step.index + 1]
        proxy = frame_of(following).nodes[node]
        has_started = following.kind == "sync_started" and following.actor == node
        sync = proxy.last_sync if has_started else proxy.next_sync
    return sync if sync is not None and sync.asked_us <= time_us else None


def describe_waits(step: Step) -> Iterator[Words]:
    """Yield each thing for which the sync of this step had to wait, with the time."""
    sync: SyncFrame | None = getattr(frame_of(step).nodes[step.actor], "last_sync", None)
    if sync is None or sync.started_us is None:
        return
    times_us = [*(wait.since_us for wait in sync.waits), sync.started_us]
    for wait, (since_us, until_us) in zip(sync.waits, pairwise(times_us), strict=True):
        templates = "{time} for the previous sync to end", "上一次同步结束（{time}）"
        if wait.reason == "min_sync_period":
            templates = (
                "{time} for the minimum sync period of {period}",
                "{period}的最小同步周期过去（{time}）",
            )
        if since_us < until_us:
            period = format_period(wait.period_ms)
            yield say(*templates, time=duration(until_us - since_us), period=period)
