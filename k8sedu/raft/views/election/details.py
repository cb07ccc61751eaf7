"""The details panel of a server, message or log entry: rows with a label and a value."""

from functools import lru_cache
from typing import Any

from k8sedu.language import Words, plural, say
from k8sedu.raft.frames import MessageFrame, NodeFrame
from k8sedu.raft.views.moment import (
    context,
    describe_vote_count,
    granting_voters,
    hint,
    last_entry,
    log_position,
)
from k8sedu.raft.views.words import MESSAGE_WORDS, ROLE_NAMES, STATUS_WORDS, command
from k8sedu.stage.scenes.motion import Countdown, Text
from k8sedu.stage.scenes.shapes import Detail

NONE = "–"
TERM = Words("term", "任期")
LOG = Words("log", "日志")
STATE = Words("state", "状态机")
CONTENT = Words("content", "内容")
IN_FLIGHT = Words("in flight", "途中")
WILL_BE_LOST = Words("being lost", "正在丢失")
ARRIVES = Words("due in {} ms", "还有 {} ms 的路程")
NOT_KNOWN = Words("not known to be committed", "尚不知是否已提交")
MAX_STATE_PAIRS = 4


def node_details(node: NodeFrame, note: Words | None = None) -> tuple[Detail, ...]:
    """Return the rows of a server: role, vote or votes, log, state. The rows are always the
    same, so the panel does not jump. `note` is for servers without a vote.
    """
    index, term = last_entry(node)
    role = _describe_role(node["status"], node["role"], node["term"], note)
    votes_label = Words("votes", "选票") if node["votes"] else Words("voted for", "投票给")
    return (
        (node["id"], role),
        (votes_label, _describe_votes(node)),
        (LOG, _describe_log(index, term, node["commit_index"])),
        (STATE, state_text(node["machine"])),
    )


@lru_cache(maxsize=256)
def _describe_role(status: str, role: str, term: int, note: Words | None) -> Words:
    if status != "up":
        return say("{s}, term {t}", "{s}，任期 {t}", s=STATUS_WORDS[status], t=term)
    name = ROLE_NAMES[role] if note is None or role != "follower" else note
    return say("{r}, term {t}", "{r}，任期 {t}", r=name, t=term)


def _describe_votes(node: NodeFrame) -> Text:
    """Return a candidate's tally, or else the server that this one has voted for."""
    if node["votes"]:
        return (
            describe_vote_count(node, granting_voters(node))
            if not node["outgoing"]
            else f"{len(granting_voters(node))} / {len(node['votes'])}"
        )
    return node["voted_for"] or NONE


@lru_cache(maxsize=256)
def _describe_log(index: int, term: int, commit_index: int) -> Text:
    if not index:
        return Words("empty", "空")
    return say(
        "to index {i} (term {t}), commit {c}",
        "索引 {i}（任期 {t}），提交到 {c}",
        i=index,
        t=term,
        c=commit_index,
    )


def state_text(machine: Any) -> str:
    """Return the applied state in one short line.

    >>> state_text({"x": "4", "y": "2"}), state_text({})
    ('x=4, y=2', '–')
    """
    pairs = [f"{key}={value}" for key, value in machine.items()]
    if not pairs:
        return NONE
    ellipsis = " …" if len(pairs) > MAX_STATE_PAIRS else ""
    return ", ".join(pairs[:MAX_STATE_PAIRS]) + ellipsis


def message_details(message: MessageFrame) -> tuple[Detail, ...]:
    """Return the rows of a message: its kind, its content, and either its time of arrival or a note
    that the message is lost.
    """
    kind = MESSAGE_WORDS.get(message["kind"], message["kind"])
    arrival: Text = WILL_BE_LOST if message["lost"] else Countdown(message["due_us"], ARRIVES)
    link = f"{message['sender']} → {message['receiver']}"
    term = str(message["term"]) if message["term"] else NONE
    return (link, kind), (TERM, term), (CONTENT, _summarize_message(message)), (IN_FLIGHT, arrival)


def _summarize_message(message: MessageFrame) -> Text:
    """Summarize a message in a few words; the trace's table has its full text form."""
    kind = message["kind"]
    (index, term) = log_position(message)
    if kind in ("client_request", "client_reply", "propose"):
        return shorten_to_row(command(context(message))) or NONE
    if kind.endswith("vote_reply"):
        return Words("no", "不同意") if message["reject"] else Words("yes", "同意")
    if kind == "append_entries":
        return _describe_sent_entries(message["entries"], index, term)
    if kind == "append_entries_reply":
        if message["reject"]:
            return say("no; try from index {h}", "不行；从索引 {h} 试起", h=hint(message))
        return say("stored up to index {i}", "已存到索引 {i}", i=index)
    if kind in ("request_vote", "pre_vote"):
        return (
            say("my log ends at {i} (term {t})", "我的日志到 {i}（任期 {t}）", i=index, t=term)
            if index
            else Words("my log is empty", "我的日志为空")
        )
    return say("to index {i}", "到索引 {i}", i=index) if kind == "install_snapshot" else NONE


@lru_cache(maxsize=256)
def _describe_sent_entries(count: int, index: int, term: int) -> Words:
    return say(
        "{c} after index {i} (term {t})",
        "索引 {i}（任期 {t}）之后 {n} 条",
        c=plural(count, "entry", "entries"),
        n=count,
        i=index,
        t=term,
    )


def shorten_to_row(text: str, limit: int = 40) -> str:
    """Shorten a string to fit one row."""
    return text if len(text) <= limit else text[: limit - 1] + "…"


def entry_details(name: str, row: Any, *, is_committed: bool) -> tuple[Detail, ...]:
    """Return the rows of a log entry: its position, its content, and whether it is committed."""
    term, index, kind, data = row
    command_text: Text = {
        "no_op": Words("empty entry", "空条目"),
        "change": say("membership: {d}", "成员变更：{d}", d=data),
    }.get(kind, shorten_to_row(command(data)) or Words("empty", "空"))
    position = say("index {i}, term {t}", "索引 {i}，任期 {t}", i=index, t=term)
    status = Words("committed", "已提交") if is_committed else NOT_KNOWN
    return (
        (f"{name}[{index}]", position),
        (Words("command", "命令"), command_text),
        (Words("status", "状态"), status),
    )
