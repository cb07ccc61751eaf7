"""What a message says: its content for the arrow, and one sentence on what it is for.

Raft's own messages are the same in etcd. The commands of clients and their answers differ, so etcd
has a subclass of `Wording`.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.raft.algorithm.replication import FAREWELL, LEASE
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.narration.missing_rules import BEHAVIOR_WITHOUT_RULE
from k8sedu.raft.views.source import scenario_text
from k8sedu.raft.views.words import MESSAGE_WORDS, command, format_entry_command, name_bare_entry
from k8sedu.sim.kinds import Kind
from k8sedu.trace import Trace

MAX_QUOTED_ENTRIES = 2
ASSUMED_RULES = {
    "client_request": ("client_sessions",),
    "append_entries": ("log_consistency_check",),
    "append_entries_reply": ("log_consistency_check", "truncate_on_conflict"),
    "request_vote": ("election_restriction",),
    "pre_vote": ("election_restriction",),
    "request_vote_reply": ("majority_size",),
    "pre_vote_reply": ("majority_size",),
}
"""Kind of message → the rules of Raft without which its usual sentence can be false."""


class Content(NamedTuple):
    """The clauses on an arrow, its color, and a sentence about it."""

    clauses: tuple[str | Words, ...]
    role: str
    sentence: Words
    surprise: Words | None = None
    """A headline for the message's arrival, if the diagram should end on it."""


class Wording:
    """The words for the messages of one Raft run."""

    def __init__(self, trace: Trace, flights: list[Flight]) -> None:
        """Take a run with all its messages."""
        self.trace = trace
        self.flights = flights

    @property
    def faults(self) -> Mapping[str, Kind]:
        """Kind of step → the fault that it records."""
        return FAULTS.index_by_step()

    @property
    def source(self) -> str:
        """The scenario of the run."""
        return scenario_text(self.trace)

    def is_ping(self, flight: Flight) -> bool:  # noqa: ARG002 - etcd's clients have pings
        """Return whether a message to or from a client only checks the connection."""
        return False

    def word_message(self, flight: Flight) -> Content:
        """Return what a message says."""
        content = self._word_by_kind(flight)
        rules_off = self.trace.parameters.get("rules_off", ())
        for rule in ASSUMED_RULES.get(flight.kind, ()):
            if rule in rules_off:
                templates = "A rule is switched off: {instead}.", "有一条规则被关闭了：{instead}。"
                return content._replace(
                    sentence=say(*templates, instead=BEHAVIOR_WITHOUT_RULE[rule])
                )
        return content

    def _word_by_kind(self, flight: Flight) -> Content:
        message = flight.message
        if flight.kind == "append_entries_reply" and self._refuses_old_term(flight):
            return _word_stale_refusal(message)
        if flight.kind == "client_request":
            return self.word_request(flight)
        if flight.kind == "client_reply":
            return self.word_reply(flight)
        if flight.kind == "append_entries":
            return self._word_append(message)
        if flight.kind == "propose":
            proposal = say("forward {c}", "转发 {c}", c=self.word_command(message.context))
            reason = Words("Only the leader can append a write.", "只有领导者能追加写入。")
            return Content((proposal,), "blue", reason)
        return _WORDERS.get(flight.kind, _word_by_name)(message)

    def _refuses_old_term(self, reply: Flight) -> bool:
        """Return whether a rejection is about the leader's term, and not about its entries."""
        if not reply.is_refusal:
            return False
        leader = frame_of(self.trace[reply.sent_after])["nodes"][reply.receiver]
        # The leader may have learned the newer term from another server in the meantime.
        steps = self.trace[reply.sent_after : reply.sent_after + 2]
        return leader["term"] < reply.term or any(
            (step.kind, step.actor) == ("refuse_stale", reply.sender) for step in steps
        )

    def word_command(self, data: str) -> str:
        """Return the command in a log entry."""
        return format_entry_command(data)

    def word_request(self, flight: Flight) -> Content:
        """Return a client's request with its serial number, by which servers recognize a retry."""
        context = flight.message.context
        serial = context.partition(" ")[0].rpartition(":")[2]
        text = f"#{serial} {command(context)}"
        if self.is_retry(flight):
            reason = Words(
                "A retry keeps its serial number, so the command takes effect at most once.",
                "重试沿用原来的序号，所以命令至多生效一次。",
            )
            return Content((text, Words("retry", "重试")), "ink", reason)
        reason = Words("The client waits for a reply.", "客户端等待回复。")
        return Content((text,), "ink", reason)

    def is_retry(self, request: Flight) -> bool:
        """Return whether a client has sent the same request before."""
        step = self.trace[request.sent_after]
        is_own_step = (step.actor, step.time_us) == (request.sender, request.sent_us)
        return is_own_step and step.detail.get("attempt", 1) > 1

    def word_reply(self, flight: Flight) -> Content:
        """Return the answer to a client, or the server that it should ask instead."""
        serial, _, text = flight.message.context.partition(" ")
        if flight.is_refusal:
            hint = (say("try {n}", "请找 {n}", n=text),) if text else ()
            reason = Words("This server cannot take the request.", "这台服务器不能受理这个请求。")
            if text == flight.sender:  # a leader that is transferring its leadership
                return Content((Words("not now", "现在不行"),), "vermillion", reason)
            return Content((Words("not leader", "不是领导者"), *hint), "vermillion", reason)
        answer = as_bilingual(text) if text else Words("no value", "没有值")
        reason = say("This answers request #{s}.", "这是对请求 #{s} 的回复。", s=serial)
        return Content(
            (say("#{s} returns {a}", "#{s} 返回 {a}", s=serial, a=answer),), "ink", reason
        )

    def _word_append(self, message: Message) -> Content:
        values = {"i": message.index, "t": message.log_term}
        previous = say("prev {i}, term {t}", "前一条 {i}，任期 {t}", **values)
        check = say(
            "A follower accepts it only if its own entry {i} has term {t}.",
            "只有自己的条目 {i} 属于任期 {t}，跟随者才会接受。",
            **values,
        )
        if not message.index:
            check = Words("It starts at the beginning of the log.", "它从日志的开头开始。")
        if not message.entries:
            return Content((Words("empty append", "空的追加"), previous), "blue", check)
        first = message.entries[0].index
        last = message.entries[-1].index
        span = f"{first}–{last}" if last > first else str(first)
        text = say("append {s}", "追加 {s}", s=span)
        if len(message.entries) <= MAX_QUOTED_ENTRIES:
            commands = join_with_commas(map(self._word_entry, message.entries), Words(", ", ", "))
            text = say("{a}: {c}", "{a}：{c}", a=text, c=commands)
        return Content((text, previous), "blue", check)

    def _word_entry(self, entry: Entry) -> str | Words:
        if entry.data:
            return self.word_command(entry.data)
        label = name_bare_entry(entry.term)
        # Of an entry in a given log, only the term is known.
        return say("{t} (empty)", "{t}（空）", t=label) if entry.kind == "no_op" else label


def is_read_confirmation(message: Message) -> bool:
    """Return whether a heartbeat, or its reply, belongs to a read."""
    return message.context not in ("", FAREWELL) and not message.context.startswith(LEASE)


def word_commit_notice(message: Message) -> Content:
    """Return the content of a message whose only news is the leader's commit index."""
    reason = say(
        "A follower applies entries up to {i} only after it learns that they are committed.",
        "跟随者得知条目已提交到 {i} 之后，才会应用它们。",
        i=message.commit,
    )
    return Content((say("commit {i}", "提交 {i}", i=message.commit),), "blue", reason)


def _word_stale_refusal(message: Message) -> Content:
    values = {"n": message.sender, "t": message.term}
    reason = say(
        "{n} is in term {t}, so it rejects a message from an earlier term.",
        "{n} 处于任期 {t}，所以拒绝来自更早任期的消息。",
        **values,
    )
    return Content((say("no, term {t}", "拒绝，任期 {t}", **values),), "vermillion", reason)


def _word_acknowledgment(message: Message) -> Content:
    values = {"n": message.sender, "i": message.index, "h": message.reject_hint, "t": message.term}
    if not message.reject and not message.index:
        reason = say("{n} is in term {t}.", "{n} 处于任期 {t}。", **values)
        return Content((say("term {t}", "任期 {t}", **values),), "green", reason)
    if not message.reject:
        reason = say(
            "{n}’s log matches the leader’s up to entry {i}.",
            "{n} 的日志直到条目 {i} 都与领导者一致。",
            **values,
        )
        return Content((say("ok, up to {i}", "接受，到 {i}", **values),), "green", reason)
    reason = say(
        "{n}’s log fails the consistency check at entry {i}, so the leader must start earlier.",
        "{n} 的日志在条目 {i} 处没有通过一致性检查，领导者必须从更早的位置发起。",
        **values,
    )
    hint = say("hint {h}", "提示 {h}", **values)
    if message.log_term:
        hint = say("{h}, term {t}", "{h}，任期 {t}", h=hint, t=message.log_term)
    return Content((say("reject {i}", "拒绝 {i}", **values), hint), "vermillion", reason)


def _word_vote_request(message: Message) -> Content:
    name = "PreVote" if message.kind == "pre_vote" else "RequestVote"
    values = {"k": name, "t": message.term, "i": message.index, "l": message.log_term}
    request = say("{k}, term {t}", "{k}，任期 {t}", **values)
    log = say("last {i}, term {l}", "最后一条 {i}，任期 {l}", **values)
    reason = Words(
        "A server agrees only if the sender’s log is at least as up to date as its own.",
        "只有发送方的日志至少和自己的一样新，服务器才会同意。",
    )
    return Content((request, log) if message.index else (request,), "purple", reason)


def _word_vote(message: Message) -> Content:
    reason = Words("A candidate needs the votes of a majority.", "候选人需要多数服务器的选票。")
    is_trial = message.kind == "pre_vote_reply"
    if is_trial:
        reason = Words(
            "An election begins only if a majority would vote.",
            "多数服务器愿意投票，选举才会开始。",
        )
    if message.reject:
        return Content(
            (say("no, term {t}", "拒绝，任期 {t}", t=message.term),), "vermillion", reason
        )
    answer = Words("would vote", "愿意投票") if is_trial else Words("vote granted", "同意投票")
    return Content((answer,), "green", reason)


def _word_heartbeat(message: Message) -> Content:
    if is_read_confirmation(message):
        reason = Words(
            "Before it serves a read, the leader checks that a majority still follows it.",
            "领导者在响应读请求之前，先确认多数服务器仍然跟随自己。",
        )
        return Content((Words("heartbeat for read", "为读取发的心跳"),), "sky", reason)
    reason = Words("A heartbeat says who leads this term.", "心跳表明谁是这个任期的领导者。")
    return Content((say("heartbeat, term {t}", "心跳，任期 {t}", t=message.term),), "sky", reason)


def _word_heartbeat_reply(message: Message) -> Content:
    values = {"n": message.sender, "t": message.term}
    reason = say(
        "{n} has heard the leader of term {t}.", "{n} 收到了任期 {t} 的领导者的消息。", **values
    )
    return Content((say("ok, term {t}", "确认，任期 {t}", **values),), "green", reason)


def _word_read_index(message: Message) -> Content:
    if not message.is_reply:
        reason = Words(
            "The follower asks the leader which entries it must apply before it can answer.",
            "跟随者询问领导者：要应用到哪个条目，才能回答读请求。",
        )
        return Content(("ReadIndex?",), "sky", reason)
    values = {"n": message.receiver, "i": message.index}
    reason = say(
        "{n} must have applied entry {i} before it answers the read.",
        "{n} 必须先应用条目 {i}，才能回答读请求。",
        **values,
    )
    return Content((say("read index {i}", "读索引 {i}", **values),), "sky", reason)


def _word_snapshot(message: Message) -> Content:
    reason = Words(
        "The leader has already discarded the entries that the follower lacks.",
        "跟随者缺少的条目，领导者已经丢弃了。",
    )
    return Content((say("snapshot up to {i}", "快照，到 {i}", i=message.index),), "blue", reason)


def _word_by_name(message: Message) -> Content:
    reason = Words("This message belongs to a leadership transfer.", "这条消息用于移交领导权。")
    return Content((MESSAGE_WORDS[message.kind].en,), "purple", reason)


_WORDERS = {
    "append_entries_reply": _word_acknowledgment,
    "request_vote": _word_vote_request,
    "pre_vote": _word_vote_request,
    "request_vote_reply": _word_vote,
    "pre_vote_reply": _word_vote,
    "heartbeat": _word_heartbeat,
    "heartbeat_reply": _word_heartbeat_reply,
    "read_index": _word_read_index,
    "read_index_reply": _word_read_index,
    "install_snapshot": _word_snapshot,
}
