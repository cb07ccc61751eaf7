"""The picture of leases in words: each lease with its client and its keys, and the history.

A *lane* is a lease's row in the picture, and a `Life` is what happens to that lease. A string such
as "leases" or "clients" after a text names the parts of the picture that show the fact.
"""

from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from math import ceil
from operator import attrgetter

from k8sedu.etcd.reasons import UNCERTAIN_ERRORS
from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.client_faults import is_of_client
from k8sedu.etcd.views.description_rows import (
    MAX_EVENTS,
    History,
    TimedRow,
    describe_event,
    describe_leaders,
    describe_period,
    sample_events,
    state_fact,
)
from k8sedu.etcd.views.key_labels import spell_out
from k8sedu.etcd.views.leadership import Leadership
from k8sedu.etcd.views.lease.lives import KeyPeriod, Life
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment
from k8sedu.language import Words, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

MAX_LISTED = 8
"""How many keys of a lease, and how many leases without a lane, are named."""
EVENTS = {
    "lease_grant": (Words("lease {n} is granted", "发放租约 {n}"), "leases"),
    "lease_expired": (Words("the TTL of lease {n} reaches 0", "租约 {n} 的 TTL 降到 0"), "leases"),
    "lease_revoke": (Words("lease {n} is removed", "租约 {n} 被移除"), "leases"),
    "lease_checkpoint": (Words("lease {n} gets a checkpoint", "租约 {n} 记下检查点"), "leases"),
    "lease_lost": (
        Words("a KeepAlive finds no lease {n}", "KeepAlive 没有找到租约 {n}"),
        "leases",
    ),
    "rewrite": (Words("a put does not renew lease {n}", "put 没有为租约 {n} 续约"), "leases"),
    "renewal_ends": (Words("KeepAlives for lease {n} stop", "租约 {n} 停止续约"), "keepalives"),
    "old_deadline": (
        Words("lease {n} outlives its old deadline", "租约 {n} 过了原到期时间"),
        "resets",
    ),
}
"""Kind of moment → what it does to a lease, and the part that shows it."""
KEEP_ALIVES = {
    "keep_alive": Words("KeepAlives that renewed lease {n}", "租约 {n} 续约成功的 KeepAlive"),
    "keep_alive_lost": Words(
        "Failed or delayed KeepAlives for lease {n}", "租约 {n} 续约失败或被延误的 KeepAlive"
    ),
}
RENEWALS = {
    "renewed": state_fact("its client sends KeepAlives", "客户端在发送 KeepAlive", "keepalives"),
    "unwanted": state_fact("not being renewed", "无人续约", "keepalives"),
    "stopped": state_fact("its client has crashed", "客户端已崩溃", "clients"),
    "paused": state_fact("its client is paused", "客户端已暂停", "clients"),
    "cut": state_fact("its client is cut off", "客户端被隔离", "clients"),
}
ABSENCES = {
    "stopped": Words("{n} is down", "{n} 已停止"),
    "paused": Words("{n} is paused", "{n} 已暂停"),
}
KEY_STATE_TEXTS = {
    "": Words("{key} (attached since {a})", "{key}（自 {a} 起绑定）"),
    "deleted": Words("{key} (deleted at {b})", "{key}（{b} 时被删除）"),
    "detached": Words("{key} (detached at {b})", "{key}（{b} 时解绑）"),
    "free": Words("{key} (has had no lease since {a})", "{key}（自 {a} 起没有租约，仍然存在）"),
}
"""A key's state, which is empty while it is attached → a text on its period from `a` to `b`."""
_START = attrgetter("start_us")


class Describer:
    """Describes the moments of one window."""

    def __init__(
        self, lives: Mapping[int, Life], leaders: Leadership, period: tuple[int, int]
    ) -> None:
        """Describe the leaders and faults. A lease's history is built when it is first shown."""
        self._lives = lives
        self._period = period
        self._events = []
        for incident in leaders.between(*period):
            part = "clients" if is_of_client(incident) else "leader"
            self._events.append(describe_event(incident.time_us, [Fact(incident.text)], part))
        self._events += describe_leaders(leaders, *period, "leader")
        self._histories: dict[tuple[int, ...], History] = {}

    def describe(self, m: Moment, lanes: Sequence[int], hidden: Sequence[int]) -> Description:
        """Return the state at a moment, and the history up to it. Leases that are `hidden` have no
        lane, and are only listed.
        """
        count = state_fact("{n} in etcd now", "etcd 中现有 {n} 个", n=len(m.leases))
        rows = [_describe_members(m), StateRow(Words("Leases", "租约"), (count,), "leases")]
        for lease in lanes:
            rows += _describe_lane(self._lives[lease], m)
        if hidden:
            facts = _add_omitted_count(
                [Fact(str(lease)) for lease in hidden[:MAX_LISTED]], len(hidden)
            )
            rows.append(
                StateRow(Words("Leases that are not drawn", "未画出的租约"), facts, "leases")
            )
        return (*rows, *self._build_history(tuple(lanes)).list_until(m.time_us))

    def _build_history(self, lanes: tuple[int, ...]) -> History:
        if lanes not in self._histories:
            rows = list(self._events)
            is_sampled = False
            for lease in lanes:
                for events_of_kind in _group_events(self._lives[lease]):
                    rows += sample_events(events_of_kind)
                    is_sampled = is_sampled or len(events_of_kind) > MAX_EVENTS
            period = describe_period(*self._period, is_sampled=is_sampled)
            self._histories[lanes] = History([TimedRow(0, period), *rows])
        return self._histories[lanes]


def _describe_members(moment: Moment) -> StateRow:
    facts = [state_fact("no leader", "没有领导者")]
    if moment.paused_leader:
        facts = [state_fact("no running leader", "没有正在运行的领导者")]
    elif moment.leader:
        facts = [state_fact("{n} leads", "领导者是 {n}", n=moment.leader)]
    for name, node in moment.frame["nodes"].items():
        if node["status"] in ABSENCES:
            facts.append(state_fact(*ABSENCES[node["status"]], n=name))
    return StateRow(Words("Members", "成员"), tuple(facts), "leader")


def _describe_lane(life: Life, moment: Moment) -> Iterator[StateRow]:
    lease_state = moment.leases.get(life.lease)
    if lease_state:
        status = RENEWALS[lease_state.renewal]
    elif ends := [end for end in life.ends if end.step <= moment.step]:
        # The lease is gone, so describe it as it was just before its end.
        lease_state = ends[-1].before[life.lease]
        status = state_fact("revoked and gone", "已撤销，不再存在")
        if ends[-1].is_expiry:
            status = state_fact("expired and gone", "已到期，不再存在")
    else:
        # The lease has not been granted yet.
        return
    facts = [state_fact("TTL {t} s", "TTL 为 {t} 秒", t=lease_state.ttl_s)]
    if lease_state.client:
        facts.append(state_fact("client {n}", "客户端 {n}", "clients", n=lease_state.client))
    yield StateRow(say("Lease {n}", "租约 {n}", n=life.lease), (*facts, status), "leases")
    if life.lease in moment.leases:
        yield _describe_countdown(lease_state, moment)
    keys = [key for key, periods in life.keys.items() if periods[0].start_us <= moment.time_us]
    if keys:
        facts = [_describe_key(life, key, moment.time_us) for key in keys[:MAX_LISTED]]
        subject = say("Keys of lease {n}", "租约 {n} 的键", n=life.lease)
        yield StateRow(subject, _add_omitted_count(facts, len(keys)), "keys")
    yield from _describe_keep_alives(life, moment.time_us)


def _add_omitted_count(facts: Sequence[Fact], total: int) -> tuple[Fact, ...]:
    if total == len(facts):
        return tuple(facts)
    return (*facts, state_fact("and {n} more", "另有 {n} 个", n=total - len(facts)))


def _describe_countdown(lease_state: LeaseState, moment: Moment) -> StateRow:
    """The remaining TTL has a row of its own, because it changes in every frame."""
    remaining: str | Words = Words("on hold", "暂停计时")
    if paused := moment.paused_leader:
        remaining = say(
            "known only to the paused leader {n}", "只有暂停的领导者 {n} 知道", n=paused
        )
    if lease_state.expiry_us is not None:
        remaining_us = max(lease_state.expiry_us - moment.time_us, 0)
        remaining = duration(remaining_us)
        # The countdown in the picture shows whole seconds.
        seconds = ceil(remaining_us / SECOND_US)
        if remaining != duration(seconds * SECOND_US):
            if remaining == duration((seconds - 1) * SECOND_US):
                remaining = f"{ceil(remaining_us / 1000) / 1000:.12g} s"
            templates = "{s} s (rounded up from {t})", "{s} 秒（由 {t} 向上取整）"
            remaining = say(*templates, s=seconds, t=remaining)
    subject = say("Remaining TTL of lease {n}", "租约 {n} 的剩余 TTL", n=lease_state.lease)
    return StateRow(subject, (Fact(remaining),), "leases")


def _find_key_period(periods: Sequence[KeyPeriod], now_us: int) -> KeyPeriod | None:
    """Return the latest period that has begun by a time."""
    count = bisect_right(periods, now_us, key=_START)
    return periods[count - 1] if count else None


def _describe_key(life: Life, key: str, now_us: int) -> Fact:
    period = _find_key_period(life.keys[key], now_us)
    assert period is not None
    # `how` says how a period ends: "deleted" or "detached".
    state = period.how if period.end_us <= now_us else ""
    free_period = _find_key_period(life.free.get(key, ()), now_us)
    if state and free_period and free_period.start_us >= period.end_us:
        # After leaving the lease, the key has existed without one.
        if free_period.how and free_period.end_us <= now_us:
            period = free_period
            state = free_period.how
        elif now_us <= free_period.end_us:
            period = free_period
            state = "free"
    return state_fact(
        *KEY_STATE_TEXTS[state],
        key=spell_out(key),
        a=duration(period.start_us),
        b=duration(period.end_us),
    )


def _describe_keep_alives(life: Life, now_us: int) -> Iterator[StateRow]:
    past = [
        moment for moment in life.moments if moment.lease == life.lease and moment.time_us <= now_us
    ]
    for kind, subject in KEEP_ALIVES.items():
        times_us = [moment.time_us for moment in past if moment.kind == kind]
        if not times_us:
            continue
        facts = [
            state_fact("{n} in this period", "这段时间内 {n} 次", n=len(times_us)),
            state_fact("the latest at {t}", "最近一次在 {t}", t=duration(times_us[-1])),
        ]
        if len(times_us) > 1:
            interval = duration(times_us[-1] - times_us[-2])
            facts.append(state_fact("{t} after the one before", "距上一次 {t}", t=interval))
        yield StateRow(say(*subject, n=life.lease), tuple(facts), "keepalives")


def _group_events(life: Life) -> list[list[TimedRow]]:
    """Return the marks of a lane, kind by kind."""
    by_kind: dict[str, list[TimedRow]] = {}
    for moment in life.moments:
        if row := _describe_mark(moment, life.lease):
            by_kind.setdefault(moment.kind, []).append(row)
    return list(by_kind.values())


def _describe_mark(moment: Moment, lease: int) -> TimedRow | None:
    if moment.kind == "lessor_promoted" and (expiry_us := moment.leases[lease].expiry_us):
        templates = "the new leader resets lease {n} to {t}", "新领导者把租约 {n} 重置到 {t}"
        fact = state_fact(*templates, n=lease, t=duration(expiry_us - moment.time_us))
        return describe_event(moment.time_us, [fact], "resets")
    if moment.lease != lease:
        return None
    if moment.kind in ("request_failed", "line"):
        return describe_event(moment.time_us, [_describe_answer(moment)], "leases")
    if moment.kind not in EVENTS:
        return None
    wording, part = EVENTS[moment.kind]
    facts = [state_fact(*wording, n=lease)]
    if moment.kind == "lease_revoke" and moment.detail["changed"]:
        templates = "revision {n} deletes its keys", "它的键在修订版本 {n} 中被删除"
        facts.append(state_fact(*templates, "notes keys", n=moment.detail["revision"]))
    return describe_event(moment.time_us, facts, part)


def _describe_answer(moment: Moment) -> Fact:
    command = spell_out(moment.detail["command"])
    if find_error(moment.detail) and moment.detail.get("error") not in UNCERTAIN_ERRORS:
        return state_fact("“{c}” is rejected", "“{c}”被拒绝", c=command)
    if "ttl_s" in moment.detail:
        return state_fact(
            "“{c}” returns {t} s", "“{c}”返回 {t} 秒", c=command, t=moment.detail["ttl_s"]
        )
    return state_fact("“{c}” times out", "“{c}”超时", c=command)


def format_ttl(ttl_s: int) -> str:
    """Format a TTL with at most three digits.

    >>> format_ttl(600), format_ttl(86_400), format_ttl(9_000_000_000)
    ('600 s', '24 h', '285 y')
    """
    units = ((1, "s"), (60, "min"), (3_600, "h"), (86_400, "d"), (31_557_600, "y"))
    size, unit = next((size, unit) for size, unit in units if ttl_s < 1_000 * size)
    return f"{round(ttl_s / size)} {unit}"
