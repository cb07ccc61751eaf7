"""The outcomes that the effect of a line can return, and their words.

An effect that returns nothing is done. Any other outcome has the code of a reason. A run stores
only this code and its values, so the words can change without changing a run. `REASONS` has the
codes that several systems share, and a system passes its own to `Kinds`.
"""

from k8sedu.language import Words, as_bilingual, join_with_and, join_with_commas, say
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace import Frozen
from k8sedu.trace.script import (
    DONE,
    NO_EFFECT,
    NOT_REACHED,
    REFUSED,
    UNKNOWN,
    WAITING,
    LineRecord,
    Outcome,
)

REASONS = {
    NOT_REACHED: Words("the run ends first", "运行在此之前已经结束"),
    "not_recorded": Words("the run does not record it", "这次运行没有记录"),
    "error": as_bilingual("{message}"),
    "unchanged": Words("it changes nothing", "它没有改变任何东西"),
    "already_down": Words("{n} is already down", "{n} 已经宕机"),
    "already_running": Words("{n} is already running", "{n} 本来就在运行"),
    "already_paused": Words("{n} is already paused", "{n} 已经暂停"),
    "crashed": Words("{n} has crashed", "{n} 已经崩溃"),
    "paused": Words("{n} is paused", "{n} 处于暂停状态"),
    "already_cut": Words("these links are already cut", "这些链路已经断开"),
    "no_links": Words("all nodes are on the same side", "所有节点都在同一侧"),
    "not_cut": Words("no link is cut", "没有断开的链路"),
    "not_cut_off": Words("{n} is not cut off from the largest side", "{n} 没有与最大的一侧断开"),
    "not_in_flight": Words("the message is not in flight", "这条消息不在途中"),
    "no_message_yet": Words(
        "{sender} has not sent another {message_kind} to {receiver} yet",
        "{sender} 还没有向 {receiver} 发送下一条 {message_kind}",
    ),
}
"""Code → a clause. It can use the line's targets as `{n}`, its arguments, and the values."""
PREDICATES = {
    DONE: Words("is done", "已完成"),
    NO_EFFECT: Words("has no effect", "没有效果"),
    REFUSED: Words("is refused", "被拒绝"),
    WAITING: Words("is waiting", "正在等待"),
    UNKNOWN: Words("has an unknown outcome", "的结果未知"),
}


def no_effect(reason: str, /, **values: object) -> Outcome:
    """Return the outcome of a line that changes nothing."""
    return Outcome(NO_EFFECT, reason, Frozen(values))


def refuse(reason: str, /, **values: object) -> Outcome:
    """Return the outcome of a line that the system does not accept."""
    return Outcome(REFUSED, reason, Frozen(values))


def waiting(reason: str, /, **values: object) -> Outcome:
    """Return the outcome of a line whose effect comes later, if at all."""
    return Outcome(WAITING, reason, Frozen(values))


def describe_reason(system: str, line: LineRecord) -> Words:
    """Return the reason for a line's last outcome as a clause, which is empty if it has none."""
    _, outcome = line.outcomes[-1]
    # A store without a cluster, "etcd-store", has the commands of "etcd".
    vocabulary = vocabulary_of(system.partition("-")[0])
    templates = {**REASONS, **getattr(vocabulary, "reasons", {})}
    if outcome.reason not in templates:
        # A later release can record reasons that this one does not know.
        return as_bilingual(outcome.reason.replace("_", " "))
    values = {"n": join_with_and(line.targets), **line.arguments, **outcome.values}
    reason = say(*templates[outcome.reason], **values)
    advise = getattr(vocabulary, "advise_on_refusal", None)
    advice = advise(line.text, reason.en) if advise and outcome.name == REFUSED else None
    return join_with_commas([reason, advice], Words("; ", "；")) if advice else reason


def describe_outcome(system: str, line: LineRecord) -> Words:
    """Return a caption with a line, its last outcome and the reason.

    >>> from k8sedu import raft
    >>> run = raft.simulate("at 900ms restart n1", size=3, duration="1s")
    >>> describe_outcome("raft", run.script[0]).en
    '**“restart n1” has no effect:** n1 is already running.'
    """
    lead = name_outcome(line)
    if not line.reason:
        return say("**{lead}.**", "**{lead}。**", lead=lead)
    reason = Words(*(text.rstrip(".。") for text in describe_reason(system, line)))
    return say("**{lead}:** {reason}.", "**{lead}：**{reason}。", lead=lead, reason=reason)


def name_outcome(line: LineRecord) -> Words:
    """Return a label with a line and its last outcome, such as `“resume m2” has no effect`."""
    return say("“{line}” {says}", "“{line}”{says}", line=line.text, says=PREDICATES[line.outcome])
