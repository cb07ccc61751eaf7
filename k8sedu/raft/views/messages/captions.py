"""A step of the sequence diagram in words: a headline, and one sentence."""

from collections.abc import Sequence

from k8sedu.language import Words, as_bilingual, join_with_and, plural, say
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.messages.happenings import Happening
from k8sedu.raft.views.messages.timeline import Beat, Traffic
from k8sedu.stage.animation.story import Role
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.sequence.film import READING, TITLE, Caption
from k8sedu.stage.sequence.marks import Banner, Sign
from k8sedu.stage.sequence.placement import format_time

QUOTE_WIDTH = 200
MAX_NAMED_RECEIVERS = 2
LOSSES = {
    "partition": Words(
        "It meets a cut link on its way to {n}.", "它发往 {n}，但途经的链路是断开的。"
    ),
    "receiver is down": Words("{n} is down.", "{n} 已停止运行。"),
    "dropped on purpose": Words(
        "The script drops it on its way to {n}.", "脚本丢弃了这条发给 {n} 的消息。"
    ),
}
OTHER_LOSS = Words("The network loses it on its way to {n}.", "网络丢失了这条发给 {n} 的消息。")
SENTENCES = {
    "commit": Words("A quorum has confirmed the entry.", "已有法定人数的服务器确认了这个条目。"),
    "client_gives_up": Words(
        "The client cannot tell whether its request has taken effect.",
        "客户端无法知道请求是否已经生效。",
    ),
}
"""Kind of step → what it means."""


def narrate(traffic: Traffic, beats: Sequence[Beat], turn: int) -> Caption:
    """Return the caption of a step. The last one recalls the most surprising or latest result."""
    if turn == 0:
        return Caption(TITLE, READING)
    if turn < len(beats) - 1:
        return _narrate_beat(traffic, beats[turn])
    replies = [beat for beat in beats if beat.ended and beat.ended.kind == "client_reply"]
    results = [
        *(beat for beat in beats if beat.kind == "violation"),
        *(beat for beat in reversed(replies) if _is_surprise(traffic, beat)),
        *replies[-1:],
        *_list_repairs(beats)[-1:],
        *(beat for beat in reversed(beats) if _has_outcome(beat)),
    ]
    if results:
        return _narrate_beat(traffic, results[0])
    count = len(traffic.flights)
    headline = say(
        "{m} in this period", "这段时间共有 {n} 条消息", m=plural(count, "message"), n=count
    )
    return Caption(headline, READING)


def rate_beat(beat: Beat) -> tuple[Role, str]:
    """Return the role of a step in the story, and the topic that it shares with its repetitions."""
    kinds = {happening.step.kind for happening in beat.happenings}
    if "become_leader" in kinds:
        return "leader", "leader"
    if any(happening.part == "faults" for happening in beat.happenings):
        return "line", beat.kind
    if beat.kind in ("client_request", "client_gives_up"):
        return "line", "request"
    if beat.ended and beat.ended.kind == "client_reply":
        return "outcome", "reply"
    if beat.ended and beat.ended.why_lost == "dropped on purpose":
        return "line", "drop"
    is_refusal = beat.ended is not None and beat.ended.is_refusal
    return "detail", f"{beat.kind} {is_refusal} {'commit' in kinds}"


def _list_repairs(beats: Sequence[Beat]) -> list[Beat]:
    """Return the steps in which a follower's acceptance follows its rejection."""
    repairs = []
    rejecting: set[str] = set()
    for beat in beats:
        reply = beat.ended
        if reply is None or reply.kind != "append_entries_reply" or reply.is_lost:
            continue
        if reply.is_refusal:
            rejecting.add(reply.sender)
        elif reply.sender in rejecting:
            rejecting.remove(reply.sender)
            repairs.append(beat)
    return repairs


def _has_outcome(beat: Beat) -> bool:
    signs = (event for event in beat.happenings if isinstance(event.mark, Sign))
    return any(event.step.kind in ("commit", "become_leader") for event in signs)


def _is_surprise(traffic: Traffic, beat: Beat) -> bool:
    reply = beat.ended
    return reply is not None and not reply.is_lost and bool(traffic.word_message(reply).surprise)


def _narrate_beat(traffic: Traffic, beat: Beat) -> Caption:
    events = [event for event in beat.happenings if isinstance(event.mark, Sign | Banner)]
    if events:
        return _narrate_event(traffic, beat, events[-1])
    if beat.ended:
        return _narrate_end(traffic, beat.ended)
    if beat.sent:
        return _narrate_sending(traffic, beat.sent)
    headline = next(state.headline for state in reversed(beat.happenings) if state.headline.en)
    return Caption(headline, _tell_time(beat))


def _narrate_event(traffic: Traffic, beat: Beat, event: Happening) -> Caption:
    sentence = SENTENCES.get(event.step.kind)
    if sentence is None and beat.ended:
        sentence = say("{h}.", "{h}。", h=_narrate_end(traffic, beat.ended).headline)
    elif sentence is None and beat.sent:
        sentence = say("{h}.", "{h}。", h=_narrate_sending(traffic, beat.sent).headline)
    return Caption(event.headline, sentence or _tell_time(beat))


def _tell_time(beat: Beat) -> Words:
    return say("This happens at {t}.", "这发生在 {t}。", t=format_time(beat.time_us))


def _narrate_sending(traffic: Traffic, flights: Sequence[Flight]) -> Caption:
    content = traffic.word_message(flights[0])
    names = dict.fromkeys(
        flight.receiver
        for flight in flights
        if traffic.word_message(flight).clauses == content.clauses
    )
    receivers = join_with_and(names)
    if len(names) > MAX_NAMED_RECEIVERS:
        receivers = say("{k} servers", "{k} 台服务器", k=len(names))
    values = {"n": flights[0].sender, "m": _quote(traffic, flights[0]), "r": receivers}
    return Caption(say("{n} sends {m} to {r}", "{n} 向 {r} 发送{m}", **values), content.sentence)


def _narrate_end(traffic: Traffic, flight: Flight) -> Caption:
    content = traffic.word_message(flight)
    values = {"n": flight.receiver, "m": _quote(traffic, flight), "s": flight.sender}
    if flight.is_lost:
        reason = say(*LOSSES.get(flight.why_lost, OTHER_LOSS), **values)
        return Caption(say("{m} from {s} is lost", "{s} 发出的{m}丢失了", **values), reason)
    if flight.end_step and flight.end_step.time_us > flight.end_us:
        reason = say(
            "It waits, because {n} is paused or writing to its disk.",
            "{n} 正暂停或正在写磁盘，所以消息先排队等待。",
            **values,
        )
        return Caption(say("{m} reaches {n}", "{m}到达 {n}", **values), reason)
    headline = content.surprise or say("{n} receives {m} from {s}", "{n} 收到 {s} 的{m}", **values)
    return Caption(headline, content.sentence)


def _quote(traffic: Traffic, flight: Flight) -> Words:
    text = as_bilingual(traffic.word_message(flight).clauses[0])
    return say("“{t}”", "“{t}”", t=fit(text, QUOTE_WIDTH))
