"""The words of the picture of terms and revisions: the headline and the sentence of each step, and
the notes on the lanes.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.etcd.views.leader_band import SILENCE
from k8sedu.etcd.views.leadership import UNNAMED, Reign
from k8sedu.etcd.views.term_course import Beat
from k8sedu.etcd.views.term_moments import Entry, Obstacle, Write
from k8sedu.language import Words
from k8sedu.stage.axis import duration
from k8sedu.stage.text_metrics import fit

PATIENCE_US = 200_000
"""A write that takes longer is drawn as waiting, even if no obstacle is known."""
NO_REVISION = Words("no new revision", "没有新版本号")
EMPTY = Words("empty entry", "空条目")
RETRIED = Words("retried later", "稍后重试")
THREE_NUMBERS = Words(
    "The term counts elections, the log index counts entries, the revision counts changes.",
    "任期随选举增加，日志索引随条目增加，版本号随数据的改动增加。",
)
TWO_NUMBERS = Words(
    "The term counts elections, and the revision counts changes to the data.",
    "任期随选举增加，版本号随数据的改动增加。",
)
VERBS = {"delete_range": "delete", "lease_grant": "grant", "lease_revoke": "revoke"}
"""Kind of entry → its command, where they differ."""
OBSTACLES = {
    "stopped": (
        Words("sent to dead {}", "发给已停止的 {}"),
        Words("It was sent to {}, which is down.", "它被发给了已停止的 {}。"),
    ),
    "paused": (
        Words("sent to paused {}", "发给已暂停的 {}"),
        Words("It was sent to {}, which is paused.", "它被发给了已暂停的 {}。"),
    ),
    "cut": (
        Words("{} is cut off", "{} 被隔离"),
        Words(
            "It has to pass {}, which is cut off from the majority.",
            "它要经过 {}，而该成员与多数派断开了。",
        ),
    ),
    "held": (
        Words("{} knows no leader", "{} 没有领导者"),
        Words(
            "{} knows no leader, so it holds the write.",
            "{} 不知道谁是领导者，于是先保留这次写入。",
        ),
    ),
    "quorum": (
        Words("{} has no quorum", "{} 没有法定人数"),
        Words(
            "{} cannot reach a quorum, so nothing is committed.",
            "{} 凑不齐法定人数，无法提交任何条目。",
        ),
    ),
}
"""Kind of obstacle → its note and its sentence."""
ABSENCES = {
    "stopped": Words("down", "已停止"),
    "paused": Words("paused", "已暂停"),
    "cut": Words("cut off", "被隔离"),
}


class Said(NamedTuple):
    """What has happened, and why."""

    headline: Words
    sentence: Words


def said(beat: Beat) -> Said:
    """Return the headline and the sentence of a step."""
    return TELLERS.get(beat.kind, _other_fault)(beat)


# -- notes -----------------------------------------------------------------------------------------


def joined(words: Words, sign: str) -> Words:
    """Return a text with a colon or a comma at its end."""
    return Words(words.en + sign, words.zh + {":": "：", ",": "，"}[sign])


def short(write: Write, room: float = 96) -> str:
    """Return a write's command without its value.

    >>> (
    ...     short(Write(0, 0, "c1", "put a 1")),
    ...     short(Write(0, 0, "c1", "txn if mod a = 2 then put a 1")),
    ... )
    ('put a', 'txn')
    """
    verb, _, rest = write.command.partition(" ")
    if verb == "txn":
        return verb
    key = rest[1:].partition('"')[0] if rest.startswith('"') else rest.partition(" ")[0]
    return fit(f"{verb} {key}".strip(), room)


def has_waited(write: Write, time_us: int) -> bool:
    """Return whether a write counts as waiting at a time."""
    return bool(write.obstacles) or time_us - write.sent_us >= PATIENCE_US


def waited(name: str, span_us: int) -> Words:
    """Return the note on how long a write has waited."""
    return Words(f"{name} waits {duration(span_us)}", f"{name} 等待 {duration(span_us)}")


def obstacle_note(obstacle: Obstacle) -> Words:
    """Return the note on why a write waits."""
    return _filled(OBSTACLES[obstacle.kind][0], obstacle.member)


def failure(write: Write) -> Words:
    """Return the tooltip of a write that was given up."""
    return Words(f"{write.command}: not confirmed", f"{write.command}：未得到确认")


def no_revision(entry: Entry) -> Words:
    """Return why an entry made no revision."""
    detail = entry.detail
    if "error" in detail:
        return Words("etcd rejects the request", "etcd 拒绝了请求")
    if entry.kind == "delete_range" and not detail["range_end"]:
        key = fit(detail["key"], 70)
        return Words(f"there is no key {key}", f"键 {key} 不存在")
    if entry.kind == "txn" and not detail["succeeded"]:
        return Words("the condition is false", "条件不成立")
    return _UNCHANGED.get(entry.kind, Words("no key changes", "没有键被改动"))


_UNCHANGED = {
    "empty_entry": Words("a new leader’s empty entry", "新领导者的空条目"),
    "member_change": Words("a membership change", "成员变更"),
    "delete_range": Words("no key is in the range", "范围内没有键"),
    "compact": Words("compaction changes no key", "压缩不改动键"),
    "lease_grant": Words("a new lease has no keys", "新租约还没有键"),
    "lease_revoke": Words("the lease has no keys", "租约上没有键"),
}


def entry_tip(entry: Entry, *, has_log: bool) -> Words:
    """Return the tooltip of an entry."""
    made = f"revision {entry.revision}", f"版本号 {entry.revision}"
    en, zh = made if entry.is_change else NO_REVISION
    if not has_log:
        return Words(f"term {entry.term}: {en}", f"任期 {entry.term}：{zh}")
    what = _command(entry) if entry.is_change else no_revision(entry)
    return Words(
        f"entry {entry.number}, term {entry.term}: {what.en}, {en}",
        f"条目 {entry.number}，任期 {entry.term}：{what.zh}，{zh}",
    )


def cell_tip(name: str, first: int, last: int) -> Words:
    """Return the tooltip of a period in a member's lane."""
    if first == last:
        return Words(f"{name} at revision {first}", f"{name} 的版本号是 {first}")
    return Words(f"{name} from revision {first} to {last}", f"{name} 的版本号从 {first} 到 {last}")


def gap_note(gap: Reign, reign: Reign) -> list[str | Words]:
    """Return the two lines that say how long a gap lasted."""
    span, who = duration(reign.start_us - gap.start_us), reign.leader
    if who == UNNAMED:
        return [SILENCE, span]
    ends = Words("resumes", "恢复") if reign.cause == "resume" else Words("is elected", "当选")
    return [Words(f"{span} until {who}", f"{span} 后"), Words(ends.en, f"{who} {ends.zh}")]


def lost_terms(gap: Reign, reign: Reign) -> Words:
    """Return the note on the terms between two leaders."""
    first, last = gap.term + 1, reign.term - 1
    terms = f"term {first}" if first == last else f"terms {first}–{last}"
    is_recorded = reign.leader == UNNAMED
    en, zh = ("no response", "无响应") if is_recorded else ("no winner", "无人当选")
    return Words(f"{terms}: {en}", f"任期 {terms.partition(' ')[2]}：{zh}")


def absence(state: str, revision: int) -> list[str | Words]:
    """Return the wordings for a member that is away, the longest first."""
    en, zh = ABSENCES[state]
    return [Words(f"{en}, stays at {revision}", f"{zh}，停在 {revision}"), ABSENCES[state]]


def catching_up(revision: int) -> list[str | Words]:
    """Return the wordings for a member that is back, the longest first."""
    return [Words(f"catches up to {revision}", f"追到 {revision}"), Words("catches up", "追上")]


# -- steps -----------------------------------------------------------------------------------------


def _state(beat: Beat) -> Said:
    who, term, revision = beat.reign.leader, beat.reign.term, beat.moment.entry.revision
    if beat.reign.is_gap:
        en, zh = f"No leader, and the revision is {revision}", f"没有领导者，版本号是 {revision}"
    else:
        en = f"{who} leads in term {term}, at revision {revision}"
        zh = f"{who} 是任期 {term} 的领导者，版本号是 {revision}"
    return Said(Words(en, zh), THREE_NUMBERS)


def _summary(beat: Beat) -> Said:
    assert beat.former is not None
    first, last, revision = beat.former.term, beat.reign.term, beat.moment.entry.revision
    sentence = THREE_NUMBERS if beat.moment.members else TWO_NUMBERS
    if beat.moment.kind == "violation":
        en, zh = "The run ends here: an invariant is violated", "运行到此结束：违反了不变量"
    elif beat.moment.fell_us >= 0:
        en, zh = (
            "Committed entries were lost, so the revision fell",
            "已提交的条目丢失，版本号因此回退",
        )
    elif first < last:
        en = f"From term {first} to term {last}, the revision never falls"
        zh = f"从任期 {first} 到任期 {last}，版本号从不回退"
    elif last and not (beat.reign.is_gap and beat.moment.members):
        en, zh = (
            f"In term {last}, the revision reaches {revision}",
            f"任期 {last} 内，版本号到达 {revision}",
        )
    else:
        en, zh = _state(beat).headline
    return Said(Words(en, zh), sentence)


def _entry(beat: Beat) -> Said:
    entry, write = beat.moment.entry, beat.moment.write
    index, revision, what = entry.number, entry.revision, _command(entry)
    if beat.moment.fell_us == beat.time_us:
        return Said(
            Words(f"The revision falls to {revision}", f"版本号回退到 {revision}"),
            Words(
                "This leader lacks entries that had been committed.",
                "这位领导者缺少一些已经提交的条目。",
            ),
        )
    if not entry.is_change:
        why = no_revision(entry)
        return Said(
            Words(
                f"Entry {index} makes no revision: it stays at {revision}",
                f"条目 {index} 不产生版本号，仍是 {revision}",
            ),
            Words(
                f"The log index grows, but the data stays the same ({why.en}).",
                f"日志索引增加了，但数据没有变（{why.zh}）。",
            ),
        )
    headline = Words(f"{what.en} makes revision {revision}", f"{what.zh} 产生版本号 {revision}")
    if write is not None and has_waited(write, beat.time_us):
        span = duration(beat.time_us - write.sent_us)
        en = f"After {span}, the write is committed as entry {index}, and the revision continues."
        return Said(
            headline, Words(en, f"等待 {span} 后，这次写入作为条目 {index} 提交，版本号继续增加。")
        )
    en = f"Entry {index} is committed and changes the data, so the revision grows by one."
    return Said(headline, Words(en, f"条目 {index} 已提交并改动了数据，所以版本号加一。"))


def _command(entry: Entry) -> Words:
    detail = entry.detail
    if entry.kind == "lease_revoke":
        return Words(f"The end of lease {detail['lease']}", f"租约 {detail['lease']} 的结束")
    text = fit(f"{VERBS.get(entry.kind, entry.kind)} {detail.get('key', '')}".strip(), 150)
    return Words(f"“{text}”", f"“{text}”")


def _waits(beat: Beat) -> Said:
    write = beat.moment.write
    assert write is not None
    obstacle, what = write.obstacles[-1], short(write, 150)
    sentence = _filled(OBSTACLES[obstacle.kind][1], obstacle.member)
    return Said(Words(f"“{what}” has to wait", f"“{what}”只能等待"), sentence)


def _retry(beat: Beat) -> Said:
    write = beat.moment.write
    assert write is not None
    what, span = short(write, 150), duration(beat.time_us - write.sent_us)
    return Said(
        Words(f"{write.client} sends “{what}” again", f"{write.client} 重新发送“{what}”"),
        Words(
            f"There is no answer after {span}, so the client tries {write.member}.",
            f"等了 {span} 仍没有应答，客户端改试 {write.member}。",
        ),
    )


def _failed(beat: Beat) -> Said:
    write = beat.moment.write
    assert write is not None
    what = short(write, 150)
    if write.client:
        sentence = Words(
            f"{write.client} stops waiting. If a leader has the write, it may still take effect.",
            f"{write.client} 不再等待。如果领导者已收到这次写入，它仍可能生效。",
        )
    else:
        sentence = Words(
            "No leader has committed it, and no client retries it.",
            "没有领导者提交它，也没有客户端重试。",
        )
    return Said(Words(f"“{what}” is not confirmed", f"“{what}”未得到确认"), sentence)


def _caught_up(beat: Beat) -> Said:
    member, missed = beat.moment.member(beat.actor), beat.moment.missed
    assert member is not None
    assert missed is not None
    who, first, last = member.name, missed[1] + 1, member.applied
    en, zh = (f"entries {first} to {last}", f"条目 {first} 到 {last}")
    if first >= last:
        en, zh = f"entry {last}", f"条目 {last}"
    headline = Words(
        f"{who} catches up, from revision {missed[0]} to {member.revision}",
        f"{who} 追了上来，版本号从 {missed[0]} 到 {member.revision}",
    )
    if missed[0] == member.revision:
        headline = Words(
            f"{who} catches up, still at revision {missed[0]}",
            f"{who} 追了上来，版本号仍是 {missed[0]}",
        )
    return Said(
        headline,
        Words(
            f"It had missed {en}, and now has the same data as the leader.",
            f"它错过了{zh}，现在数据与领导者一致。",
        ),
    )


def _elected(beat: Beat) -> Said:
    who, term, revision = beat.actor, beat.reign.term, beat.moment.entry.revision
    headline = Words(f"{who} is elected in term {term}", f"{who} 在任期 {term} 当选")
    gap = beat.former
    if gap is None or not gap.is_gap or gap.cause == "start":
        en = (
            f"An election raises the term. It changes no data, so the revision stays at {revision}."
        )
        return Said(
            headline, Words(en, f"选举使任期增加，但不改动数据，所以版本号仍是 {revision}。")
        )
    span = duration(beat.time_us - gap.start_us)
    en = f"After {span} without a leader, the term has grown, and the revision is still {revision}."
    return Said(
        headline, Words(en, f"经过 {span} 没有领导者的时间，任期增加了，版本号仍是 {revision}。")
    )


def _stepped_down(beat: Beat) -> Said:
    who = beat.actor
    return Said(
        Words(f"{who} steps down: there is no leader", f"{who} 退位，没有领导者"), _NO_WRITES
    )


_NO_WRITES = Words(
    "No new write can be committed until a majority elects a leader.",
    "在多数派选出领导者之前，新的写入都无法提交。",
)


def _stopped(beat: Beat) -> Said:
    assert beat.incident is not None
    en, zh = beat.incident.text
    if beat.reign.step == beat.step and beat.former is not None and beat.former.leader:
        return Said(Words(f"The leader {en}", f"领导者 {zh}"), _NO_WRITES)
    member = beat.moment.member(beat.actor)
    assert member is not None
    up, size = sum(each.status == "up" for each in beat.moment.members), len(beat.moment.members)
    return Said(
        beat.incident.text,
        Words(
            f"It stays at revision {member.revision}. Members still running: {up} of {size}.",
            f"它停在版本号 {member.revision}。{size} 个成员中还有 {up} 个在运行。",
        ),
    )


def _started(beat: Beat) -> Said:
    member = beat.moment.member(beat.actor)
    assert beat.incident is not None
    assert member is not None
    (en, zh), behind = beat.incident.text, beat.moment.entry.revision - member.revision
    headline = Words(f"{en} at revision {member.revision}", f"{zh}，版本号是 {member.revision}")
    if behind <= 0:
        return Said(headline, Words("It has not missed any revision.", "它没有错过任何版本。"))
    count = f"{behind} revision{'s' * (behind > 1)}"
    en = f"It is {count} behind, until a leader sends it the missing entries."
    return Said(headline, Words(en, f"它落后 {behind} 个版本，要等领导者发来缺少的条目。"))


def _network(beat: Beat) -> Said:
    assert beat.incident is not None
    cut = [member.name for member in beat.moment.members if member.is_cut]
    if not cut:
        en, zh = (
            "Members catch up as soon as the leader reaches them.",
            "只要领导者能联系上，成员就会追上来。",
        )
        if beat.kind == "partition":
            en, zh = (
                "Only a leader that reaches a majority can commit.",
                "只有能联系上多数派的领导者才能提交。",
            )
        return Said(beat.incident.text, Words(en, zh))
    if len(cut) == len(beat.moment.members):
        headline = Words("A partition leaves no majority", "网络分区后没有多数派")
    elif len(cut) == 1:
        headline = Words(f"{cut[0]} is cut off", f"{cut[0]} 被隔离")
    else:
        headline = Words(f"{', '.join(cut)} are cut off", f"{'、'.join(cut)} 被隔离")
    en = "A member that cannot reach a majority cannot commit, even if it leads."
    return Said(headline, Words(en, "联系不上多数派的成员无法提交，即使它是领导者。"))


def _other_fault(beat: Beat) -> Said:
    assert beat.incident is not None, beat.kind
    (en, zh), revision = beat.incident.text, beat.moment.entry.revision
    return Said(
        Words(en if beat.actor and en.startswith(beat.actor) else en.capitalize(), zh),
        Words(
            f"The revision is {revision}. Only a committed change raises it.",
            f"版本号是 {revision}。只有已提交的改动才会使它增加。",
        ),
    )


def _filled(template: Words, name: str) -> Words:
    return Words(template.en.format(name), template.zh.format(name))


TELLERS: dict[str, Callable[[Beat], Said]] = {
    "start": _state,
    "window": _state,
    "end": _summary,
    "entry": _entry,
    "waits": _waits,
    "retry": _retry,
    "failed": _failed,
    "caught_up": _caught_up,
    "become_leader": _elected,
    "become_follower": _stepped_down,
    "crash": _stopped,
    "pause": _stopped,
    "restart": _started,
    "resume": _started,
    "partition": _network,
    "heal": _network,
}
"""Kind of step → the function that describes it."""
