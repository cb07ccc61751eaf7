"""The picture of requests in words: a row for each request, value, lease and fault in view.

A span is a value or a lease, drawn as a bar. To spell something is to write it out unshortened.
The last argument of a `StateRow` or `Fact`, such as "faults", names its part of the picture.
"""

from collections.abc import Iterator
from functools import lru_cache

from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.key_labels import printable, spell_out
from k8sedu.etcd.views.requests import wording
from k8sedu.etcd.views.requests.captions import count_outcomes, explain_comparison, spell_event
from k8sedu.etcd.views.requests.history import SLOW_US, Exchange, History, Lease, Period, Value
from k8sedu.etcd.views.requests.layout import Lane, Row, Sheet
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.trace import Frozen

COMMITTED = Words("committed", "已提交")
MAX_SPANS = 12
"""A row with more values describes only the latest ones, and counts the others."""


def describe_sheet(sheet: Sheet, time_us: int, current: Exchange | None = None) -> Description:
    """Return what a period shows up to a time. `current` is the exchange with thick arrows."""
    start, end = map(_format_time, sheet.period)
    period = say("{a} to {b}", "{a}至 {b}", a=start, b=end)
    rows = [StateRow(Words("Time axis", "时间轴"), (Fact(period),), "timeline")]
    for lane in sheet.lanes:
        rows += _describe_lane(sheet, lane, time_us, current)
    for row in sheet.rows:
        rows += _describe_row(sheet, row, time_us)
    faults = [
        Fact(_add_time(fault.text, fault.time_us))
        for fault in sheet.faults
        if fault.time_us <= time_us
    ]
    for start_us, end_us in sheet.gaps:
        if start_us <= time_us:
            faults.append(Fact(_add_period(wording.NO_LEADER, (start_us, end_us), time_us)))
    if faults:
        rows.append(StateRow(Words("Cluster", "集群"), tuple(faults), "faults"))
    if current and current.command:
        sender = _add_time(wording.name_client(current.client), current.start_us)
        rows.append(StateRow(Words("Current request", "当前请求"), (Fact(sender),), "requests"))
    return tuple(rows)


def _describe_lane(
    sheet: Sheet, lane: Lane, time_us: int, current: Exchange | None
) -> Iterator[StateRow]:
    history = sheet.history
    elapsed_period = sheet.period[0], time_us
    for client in lane.clients:
        exchanges = [
            exchange
            for exchange in lane.exchanges
            if exchange.client == client and exchange.start_us <= time_us
        ]
        facts = [
            Fact(
                _add_period(wording.name_outage(outage), (outage.start_us, outage.end_us), time_us),
                "faults",
            )
            for outage in history.outages
            if outage.client == client and outage.touches(elapsed_period)
        ]
        facts += _describe_renewals(history, client, elapsed_period)
        facts += _describe_stalls(history, client, elapsed_period)
        if lane.is_dense:
            # Like the picture, count the requests, and give details only for the current one.
            count = sum(bool(exchange.command) for exchange in exchanges)
            facts.append(Fact(wording.count_requests(count), "requests"))
            facts += [Fact(text, "replies") for text in count_outcomes(exchanges, time_us)]
            exchanges = [current] if current and current.client == client else []
        yield StateRow(
            say("Client {c}", "客户端 {c}", c=wording.name_client(client)), tuple(facts), "clients"
        )
        for exchange in exchanges:
            commit_count = sum(commit.step.time_us <= time_us for commit in exchange.commits)
            row = _describe_exchange(exchange, commit_count, is_over=exchange.end_us <= time_us)
            yield row._replace(facts=(*row.facts, *_describe_mishaps(exchange, time_us)))


def _describe_stalls(history: History, client: str, period: Period) -> Iterator[Fact]:
    start_us, now_us = period
    for stall in history.stalls:
        if stall.client == client and stall.start_us <= now_us and stall.end_us >= start_us:
            text, *_ = wording.list_stall_wordings(stall.member)
            yield Fact(_add_period(text, (stall.start_us, stall.end_us), now_us), "replies")


def _describe_mishaps(exchange: Exchange, time_us: int) -> Iterator[Fact]:
    """Yield the retries, and the messages that have been lost or have arrived late by a time."""
    for retry in exchange.requests[1:]:
        # A copy that the network has made was sent at the same time as its original.
        if exchange.start_us < retry.sent_us <= time_us:
            yield Fact(_add_time(Words("sent again", "再次发送"), retry.sent_us))
    for flight in (*exchange.requests, *exchange.replies):
        is_late = flight.end_us - flight.sent_us > SLOW_US
        if flight.end_us <= time_us and (flight.is_lost or is_late):
            noun = Words("a reply", "回复") if flight.is_reply else Words("the request", "请求")
            fate = Words("is lost", "丢失") if flight.is_lost else Words("arrives", "到达")
            text = _add_time(say("{m} {f}", "{m}{f}", m=noun, f=fate), flight.end_us)
            yield Fact(text, "replies" if flight.is_reply else "")


@lru_cache(maxsize=256)
def _describe_exchange(exchange: Exchange, commit_count: int, *, is_over: bool) -> StateRow:
    subject = _add_time(wording.name_client(exchange.client), exchange.start_us)
    reply = spell_reply(exchange) if is_over else Words("no reply yet", "尚无回复")
    if not exchange.command:
        # A watch's messages have no request.
        return StateRow(subject, (Fact(reply),), "replies")
    if is_over and exchange.is_slow:
        reply = _add_time(reply, exchange.end_us)
    request = say(
        "sends “{c}” to {m}",
        "向 {m} 发送“{c}”",
        c=printable(exchange.command),
        m=exchange.member or "etcd",
    )
    facts = [Fact(request), Fact(reply, "replies")]
    if exchange.is_slow:
        times_us = [commit.step.time_us for commit in exchange.commits[:commit_count]]
        facts += [Fact(_add_time(COMMITTED, time_us), "values") for time_us in times_us]
    return StateRow(subject, tuple(facts), "requests")


@lru_cache(maxsize=256)
def spell_reply(exchange: Exchange) -> Words:
    """Return a client's complete reply, without shortening names and values."""
    answer = exchange.answer
    if exchange.outcome == "pending":
        # The exchange has ended without a reply, as when its client crashes.
        return Words("abandoned", "已放弃")
    if exchange.outcome == "timed out":
        return wording.OUTCOME_STYLES["timed out"].name
    if exchange.outcome == "rejected":
        return say("rejected: {e}", "被拒绝：{e}", e=find_error(Frozen(answer)))
    if exchange.outcome == "events":
        events = join_with_commas(spell_event(event, spell_out) for event in answer["events"])
        return say("its watch receives {e}", "监视收到 {e}", e=events)
    texts = [say("succeeded at revision {revision}", "成功，修订版本是 {revision}", **answer)]
    if exchange.failed_comparison:
        why = explain_comparison(exchange.failed_comparison, spell_out)
        texts = [say("failed: it {e}", "失败：它{e}", e=why)]
    for key, value, revision, _ in answer.get("kvs", ()):
        # A value that was read has the same format as a watch's PUT event.
        record = spell_event(("PUT", key, value, revision), spell_out)
        texts.append(say("read {v}", "读到 {v}", v=record))
    if exchange.command.startswith("get ") and not answer["kvs"]:
        texts.append(Words("found no key", "没有找到键"))
    if "ttl_s" in answer:
        texts.append(as_bilingual(f"TTL {answer['ttl_s']} s"))
    if exchange.is_stale:
        texts.append(say("a stale reply from {member}", "这是来自 {member} 的过时回复", **answer))
    return join_with_commas(texts)


def _describe_row(sheet: Sheet, row: Row, time_us: int) -> Iterator[StateRow]:
    part = "values" if isinstance(row.spans[0], Value) else "leases"
    spans = sorted(
        (span for span in row.spans if span.start_us <= time_us), key=lambda span: span.start_us
    )
    subject = _name_span(row.spans[0]) if len(row.subjects) == 1 else row.name
    if not spans:
        yield StateRow(subject, (Fact(Words("not created yet", "尚未创建")),), part)
    elif len(spans) > MAX_SPANS:
        earlier_count = len(spans) - MAX_SPANS
        count = Words(plural(earlier_count, "earlier write"), f"此前还有 {earlier_count} 次写入")
        yield StateRow(subject, (Fact(count),), part)
    for span in spans[-MAX_SPANS:]:
        state = describe_span(span, is_over=span.end_us <= time_us)
        if isinstance(span, Lease):
            renewals = _count_keep_alives(span.renewals_us, (sheet.period[0], time_us))
            restarts = [
                Fact(_add_time(wording.RESTARTS[0], restart_us))
                for restart_us in span.restarts_us
                if restart_us <= time_us
            ]
            state = state._replace(facts=(*state.facts, *renewals, *restarts))
        yield state


@lru_cache(maxsize=256)
def describe_span(span: Value | Lease, *, is_over: bool) -> StateRow:
    """Return the row of a value or a lease."""
    facts = [Fact(spell_span(span)), Fact(_add_time(COMMITTED, span.start_us))]
    if span.writer:
        facts.append(Fact(say("by {c}", "来自 {c}", c=wording.name_client(span.writer)), "clients"))
    if is_over:
        ending = wording.name_ending(span) or Words("replaced", "被覆盖")
        facts.append(Fact(_add_time(ending, span.end_us)))
    else:
        facts.append(Fact(Words("current", "当前有效")))
    return StateRow(
        _name_span(span), tuple(facts), "values" if isinstance(span, Value) else "leases"
    )


def spell_span(span: Value | Lease) -> Words:
    """Return the whole text of a bar."""
    if isinstance(span, Lease):
        return as_bilingual(f"TTL {span.ttl_s} s")
    texts = [
        say("value {v}", "值 {v}", v=spell_out(span.text)),
        wording.name_revision(span.revision),
    ]
    return join_with_commas([*texts, wording.name_lease(span.lease)] if span.lease else texts)


def _name_span(span: Value | Lease) -> Words:
    if isinstance(span, Lease):
        return say("Lease {n}", "租约 {n}", n=span.lease)
    return say("Key {k}", "键 {k}", k=printable(span.key))


def _describe_renewals(history: History, client: str, period: Period) -> Iterator[Fact]:
    keep_alives = history.keep_alives.get(client, [])
    in_view = [
        keep_alive for keep_alive in keep_alives if period[0] <= keep_alive.time_us <= period[1]
    ]
    yield from _count_keep_alives([keep_alive.time_us for keep_alive in in_view], period)
    if unconfirmed := [keep_alive for keep_alive in in_view if not keep_alive.is_confirmed]:
        text = say("{n} unconfirmed, the first", "{n} 次未获确认，第一次", n=len(unconfirmed))
        yield Fact(_add_time(text, unconfirmed[0].time_us), "leases")
    for step in history.list_lost_leases(client, period):
        full_text, *_ = wording.list_lease_loss_wordings(step.detail["lease"])
        yield Fact(_add_time(full_text, step.time_us), "leases")


def _count_keep_alives(times_us: list[int], period: tuple[int, int]) -> Iterator[Fact]:
    if in_view := [time_us for time_us in times_us if period[0] <= time_us <= period[1]]:
        count = len(in_view)
        text = Words(f"{plural(count, 'KeepAlive')}, the last", f"{count} 次续约，最近一次")
        yield Fact(_add_time(text, in_view[-1]), "leases")


def _format_time(time_us: int) -> Words:
    seconds = round(time_us / 1e6, 2)
    return Words(f"{seconds:g} s", f"{seconds:g} 秒")


def _add_time(text: Words, time_us: int) -> Words:
    time = _format_time(time_us)
    return Words(f"{text.en} at {time.en}", f"{text.zh}（{time.zh}）")


def _add_period(text: Words, period: tuple[int, int], now_us: int) -> Words:
    start, end = map(_format_time, period)
    if period[1] > now_us:
        return say("{t} since {a}", "{t}（从 {a}起）", t=text, a=start)
    return say("{t} from {a} to {b}", "{t}（{a}至 {b}）", t=text, a=start, b=end)
