"""Chart titles: one sentence per chart on what to see, computed from its run.

A fixed title would be wrong for half of the runs.

Left out: details; the captions of the player explain individual steps.
"""

from collections.abc import Sequence
from statistics import median

from k8sedu.language import Words, inflect, plural, say
from k8sedu.raft.frames import frame_of
from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.views.election.endings import find_obstacle
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.moment import Past
from k8sedu.raft.views.plots.spans import Reign, names, reigns, require_framed_steps
from k8sedu.stage.rendering.svg import milliseconds
from k8sedu.trace import Trace


def summarize_terms(
    trace: Trace, *, start_us: int = 0, end_us: int | None = None, lanes: Sequence[str] = ()
) -> Words:
    """Describe the leaders between two times, including one that already leads at the start. If a
    chart has only some `lanes`, no other server is named.
    """
    last_us = trace.duration_us if end_us is None else min(end_us, trace.duration_us)
    leaders = _describe_leaders(trace, start_us, last_us, lanes or names(trace))
    obstacle = find_obstacle(frame_of(trace.at(last_us)), Past.of(trace))
    return (
        say("{a}; in the end, {b}", "{a}；最终 {b}", a=leaders, b=obstacle) if obstacle else leaders
    )


def _describe_leaders(trace: Trace, start_us: int, last_us: int, lanes: Sequence[str]) -> Words:
    leaders = [
        reign
        for reign in reigns(trace)
        if reign.start_us <= last_us
        and (reign.start_us >= start_us or _is_leading(trace, reign, start_us))
    ]
    if not leaders:
        return _describe_no_leader(start_us, last_us)
    if any(reign.leader not in lanes for reign in leaders):
        return _describe_shown_leaders([reign for reign in leaders if reign.leader in lanes])
    first = leaders[0]
    last = leaders[-1]
    if len(leaders) == 1:
        return _describe_only_leader(trace, first, last_us)
    if len(leaders) <= 4:
        return _list_leaders(first, leaders[1:])
    english = (
        f"{len(leaders)} terms have a leader, from {first.leader} in term"
        f" {first.term} to {last.leader} in term {last.term}"
    )
    chinese = (
        f"{len(leaders)} 个任期有领导者：从任期 {first.term} 的 {first.leader} 到任期"
        f" {last.term} 的 {last.leader}"
    )
    return Words(english, chinese)


def _list_leaders(first: Reign, successors: Sequence[Reign]) -> Words:
    english = f"{first.leader} leads term {first.term}"
    chinese = f"{first.leader} 领导任期 {first.term}"
    for reign in successors:
        english += f", then {reign.leader} term {reign.term}"
        chinese += f"，其后 {reign.leader} 领导任期 {reign.term}"
    return Words(english, chinese)


def _describe_shown_leaders(leaders: Sequence[Reign]) -> Words:
    if not leaders:
        return Words("None of the servers shown is a leader", "图中的服务器都不是领导者")
    return say(
        "Of the servers shown, {n} is the last to lead, in term {t}",
        "图中的服务器里，最后一位领导者是任期 {t} 的 {n}",
        n=leaders[-1].leader,
        t=leaders[-1].term,
    )


def _is_leading(trace: Trace, reign: Reign, time_us: int) -> bool:
    node = frame_of(trace.at(time_us))["nodes"][reign.leader]
    return (node["role"], node["term"]) == ("leader", reign.term) and node["status"] != "stopped"


def _describe_no_leader(start_us: int, end_us: int) -> Words:
    start_ms = milliseconds(start_us)
    end_ms = milliseconds(end_us)
    if start_us:
        return Words(
            f"No server leads from {start_ms} to {end_ms} ms",
            f"{start_ms} 到 {end_ms} ms 没有领导者",
        )
    return Words(f"No server becomes leader within {end_ms} ms", f"{end_ms} ms 内无人当选领导者")


def _describe_only_leader(trace: Trace, reign: Reign, end_us: int) -> Words:
    """Describe the only leader of a chart, and what has become of it."""
    status = frame_of(trace.at(end_us))["nodes"][reign.leader]["status"]
    if not _is_leading(trace, reign, end_us):
        outcome = Words("and no leader follows it", "其后再无领导者")
    elif status == "paused":
        outcome = Words("and is then paused", "其后被暂停")
    else:
        outcome = Words("and remains leader", "此后一直是领导者")
    elected_ms = milliseconds(reign.start_us)
    english = f"{reign.leader} wins term {reign.term} after {elected_ms} ms, {outcome.en}"
    chinese = f"{reign.leader} 在 {elected_ms} ms 时赢得任期 {reign.term}，{outcome.zh}"
    return Words(english, chinese)


def summarize_messages(messages: Sequence[Flight]) -> Words:
    """Describe the number of messages, their typical latency, and the number of lost ones."""
    if not messages:
        return Words("No messages are sent", "没有发送消息")
    lost_count = sum(flight.is_lost for flight in messages)
    latencies_us = [flight.end_us - flight.sent_us for flight in messages if not flight.is_lost]
    median_ms = f"{median(latencies_us) / 1000:.1f}" if latencies_us else ""
    count = plural(len(messages), "message")
    english = f"{count}, typically {median_ms} ms in flight" if latencies_us else count
    chinese = (
        f"{len(messages)} 条消息，途中通常耗时 {median_ms} ms"
        if latencies_us
        else f"{len(messages)} 条消息"
    )
    if not lost_count:
        return Words(f"{english}; none lost", f"{chinese}；无一丢失")
    return Words(
        f"{english}; {lost_count} {inflect(lost_count, 'is', 'are')} lost",
        f"{chinese}；丢失 {lost_count} 条",
    )


def summarize_commits(trace: Trace, *, start_us: int = 0, end_us: int | None = None) -> Words:
    """Describe how many entries were committed between two times, and how much later the followers
    learned of these commits.
    """
    last_us = trace.duration_us if end_us is None else end_us
    commit_times = {
        index: times
        for index, times in _collect_commit_times(trace).items()
        if start_us <= min(times) <= last_us
    }
    if not commit_times:
        return Words("No new entry is committed", "没有新的条目被提交")
    lags = [
        time_us - min(times)
        for times in commit_times.values()
        for time_us in times
        if time_us > min(times)
    ]
    count = f"{len(commit_times)} {inflect(len(commit_times), 'entry is', 'entries are')} committed"
    if not lags:
        return Words(count, f"提交了 {len(commit_times)} 个条目")
    lag_ms = milliseconds(median(lags))
    return Words(
        f"{count}; the leader knows first, followers typically {lag_ms} ms later",
        f"提交了 {len(commit_times)} 个条目；领导者最先知道，跟随者通常晚 {lag_ms} ms",
    )


def _collect_commit_times(trace: Trace) -> dict[int, list[int]]:
    """Return, for each log index, the times at which the servers learned that its entry was
    committed.
    """
    highest_indexes = dict.fromkeys(names(trace), 0)
    commit_times: dict[int, list[int]] = {}
    for step in require_framed_steps(trace):
        nodes = frame_of(step)["nodes"]
        for name, highest_index in highest_indexes.items():
            commit_index = nodes[name]["commit_index"]
            for index in range(highest_index + 1, commit_index + 1):
                commit_times.setdefault(index, []).append(step.time_us)
            highest_indexes[name] = max(highest_index, commit_index)
    return commit_times


def summarize_elections(curves: Sequence[Curve]) -> Words:
    """Compare the median elections of the fastest and the slowest range of timeouts."""
    completed = [curve for curve in curves if curve.median_ms is not None]
    if not completed:
        return Words("No election completes", "没有一次选举完成")
    fast = min(completed, key=lambda curve: curve.median_ms or 0.0)
    slow = max(completed, key=lambda curve: curve.median_ms or 0.0)
    # `milliseconds` formats a time that is given in microseconds.
    fast_ms = milliseconds((fast.median_ms or 0.0) * 1000)
    slow_ms = milliseconds((slow.median_ms or 0.0) * 1000)
    english = f"Median election: {fast_ms} ms with timeouts {fast.name}"
    chinese = f"超时为 {fast.name} ms 时，半数选举在 {fast_ms} ms 内结束"
    if fast is slow:
        return Words(english, chinese)
    return Words(
        f"{english}, {slow_ms} ms with {slow.name}", f"{chinese}；{slow.name} ms 时需 {slow_ms} ms"
    )
