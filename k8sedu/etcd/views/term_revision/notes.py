"""The notes and tooltips on the picture of terms and revisions."""

from itertools import pairwise

from k8sedu.etcd.views.key_labels import key_of, label_command, label_key, spell_key
from k8sedu.etcd.views.leader_band import SILENCE
from k8sedu.etcd.views.leadership import UNNAMED, Reign
from k8sedu.etcd.views.term_revision.moments import Entry, Obstacle, Write
from k8sedu.language import Words
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.axis import duration

SLOW_WRITE_US = 200_000
"""A write that takes longer is drawn as waiting, even if no obstacle is known."""
NO_REVISION = Words("no new revision", "没有新修订版本")
EMPTY = Words("empty entry", "空条目")
RETRIED = Words("retried later", "稍后重试")
REJECTED = Words("rejected", "被拒绝")
GIVEN_UP = Words("given up", "已放弃")
CATCHES_UP = Words("catches up →", "追上 →")
VERBS = {"delete_range": "delete", "lease_grant": "grant", "lease_revoke": "revoke"}
"""Kind of entry → its command, where they differ."""
OBSTACLES = {
    "stopped": (
        Words("It was sent to {}, which is down.", "它被发给了已停止的 {}。"),
        Words("sent to dead {}", "发给已停止的 {}"),
        Words("{} is down", "{} 已停止"),
    ),
    "paused": (
        Words("It was sent to {}, which is paused.", "它被发给了已暂停的 {}。"),
        Words("sent to paused {}", "发给已暂停的 {}"),
        Words("{} is paused", "{} 已暂停"),
    ),
    "cut": (
        Words(
            "It has to pass {}, which is cut off from the majority.",
            "它要经过 {}，而该成员与多数派断开了。",
        ),
        Words("sent to cut-off {}", "发给被隔离的 {}"),
        Words("{} is cut off", "{} 被隔离"),
    ),
    "held": (
        Words(
            "{} knows no leader, so it holds the write.",
            "{} 不知道谁是领导者，于是先保留这次写入。",
        ),
        Words("{} knows no leader", "{} 找不到领导者"),
        Words("no leader", "无领导者"),
    ),
    "unaware": (
        Words(
            "{} has not heard from the leader, so it holds the write.",
            "{} 没有收到领导者的消息，于是先保留这次写入。",
        ),
        Words("{} has not heard from the leader", "{} 未收到领导者消息"),
        Words("{} holds it", "{} 先保留"),
    ),
    "quorum": (
        Words(
            "{} cannot reach a quorum, which a commit needs.",
            "{} 凑不齐法定人数，而提交需要法定人数。",
        ),
        Words("{} has no quorum", "{} 凑不齐法定人数"),
        Words("no quorum", "不足法定人数"),
    ),
}
"""Kind of obstacle → its sentence, and its notes, the longest first."""
ADJECTIVES = {"stopped": "dead", "paused": "paused", "cut": "cut-off"}
ABSENCES = {
    "stopped": Words("down", "已停止"),
    "paused": Words("paused", "已暂停"),
    "cut": Words("cut off", "被隔离"),
}


def add_punctuation(text: Words, mark: str) -> Words:
    """Return a text with a colon or a comma at its end."""
    return Words(text.en + mark, text.zh + {":": "：", ",": "，"}[mark])


def name_write(write: Write, labels: Labels = NO_LABELS) -> str:
    """Return a write's command without its value.

    >>> name_write(Write(0, 0, "c1", "put a 1"))
    'put a'
    >>> name_write(Write(0, 0, "c1", "delete a c"))
    'delete a c'
    """
    verb, *arguments = write.command.split()
    if verb == "delete":  # without its end, a range would look like one key
        return label_command(write.command, labels)
    if key := key_of(write.command):
        return f"{verb} {label_key(key, labels)}"
    return verb if verb == "txn" else f"{verb} {arguments[0]}"


def has_waited(write: Write, time_us: int) -> bool:
    """Return whether a write counts as waiting at a time."""
    return bool(write.obstacles) or time_us - write.sent_us >= SLOW_WRITE_US


def label_waiting_write(name: str) -> Words:
    """Return the note on a write that still waits."""
    return Words(f"{name} waits", f"{name} 等待")


def list_wait_wordings(name: str, count: int, span_us: int) -> list[Words]:
    """Return the wordings for a wait that is over, the longest first. If several writes waited,
    the span is that of the longest wait.
    """
    span = duration(span_us)
    if count > 1:
        full = Words(f"{count} writes wait up to {span}", f"{count} 次写入最多等待 {span}")
        brief = Words(f"{count} writes wait", f"{count} 次写入等待")
        return [full, brief, Words(f"{count} writes", f"{count} 次写入")]
    full = Words(f"{name} waits {span}", f"{name} 等待 {span}")
    brief = Words(f"{name}: {span}", f"{name}：{span}")
    return [full, brief, Words(name, name)]


def obstacle_words(obstacle: Obstacle, reign: Reign) -> list[Words]:
    """Return why a write waits under a reign: as a sentence, and then as notes."""
    kind = "unaware" if obstacle.kind == "held" and reign.leader else obstacle.kind
    member = obstacle.member
    texts = [Words(en.format(member), zh.format(member)) for en, zh in OBSTACLES[kind]]
    if not obstacle.via or kind not in ABSENCES:
        return texts
    via = obstacle.via
    en, zh = ABSENCES[kind]
    target = Words(f"{ADJECTIVES[kind]} {member}", f"{zh}的 {member}")
    sentence = Words(
        f"{via} forwarded it to {member}, which is {en}.", f"{via} 把它转发给了{target.zh}。"
    )
    long_note = Words(f"{via} forwards to {target.en}", f"{via} 转发给{target.zh}")
    short_note = Words(f"{via} → {target.en}", f"{via} → {member} {zh}")
    return [sentence, long_note, short_note, texts[-1]]


def list_retry_wordings(write: Write) -> list[Words]:
    """Return the wordings for a write that its client sent again, the longest first.

    >>> list_retry_wordings(Write(0, 0, "c1", "put a 1", retries_us=(500_000, 1_000_000)))[0].en
    'client times out every 500 ms'
    """
    intervals = [
        duration(end - start) for start, end in pairwise((write.sent_us, *write.retries_us))
    ]
    en = f"after {intervals[0]}"
    zh = f"{intervals[0]} 后"
    # A client that is paused meanwhile retries at uneven intervals.
    if len(intervals) > 1 and len(set(intervals)) == 1:
        en = f"every {intervals[0]}"
        zh = f"每 {intervals[0]} "
    return [
        Words(f"client times out {en}", f"客户端超时，{zh}重试"),
        Words(f"retried {en}", f"{zh}重试"),
    ]


def describe_unconfirmed_write(write: Write) -> Words:
    """Return the tooltip of a write that was given up."""
    if write.error:
        return Words(f"{write.command}: rejected", f"{write.command}：被拒绝")
    return Words(f"{write.command}: not confirmed", f"{write.command}：未得到确认")


def explain_no_revision(entry: Entry, labels: Labels = NO_LABELS) -> Words:
    """Return why an entry made no revision."""
    detail = entry.detail
    if "error" in detail:
        return Words("etcd rejects the request", "etcd 拒绝了请求")
    if entry.kind == "delete_range" and not detail["range_end"]:
        key = label_key(detail["key"], labels)
        return Words(f"there is no key {key}", f"键 {key} 不存在")
    if entry.kind == "txn" and not detail["succeeded"]:
        return Words("the condition is false", "条件不成立")
    if entry.kind == "empty_entry" and not entry.begins_term:
        return Words("a refused membership change", "被拒绝的成员变更")
    return _UNCHANGED.get(entry.kind, Words("no key changes", "没有键被改动"))


_UNCHANGED = {
    "empty_entry": Words("a new leader’s empty entry", "新领导者的空条目"),
    "member_change": Words("a membership change", "成员变更"),
    "delete_range": Words("no key is in the range", "范围内没有键"),
    "alarm": Words("an alarm changes no key", "警报不改动键"),
    "compact": Words("compaction changes no key", "压缩不改动键"),
    "lease_grant": Words("a new lease has no keys", "新租约还没有键"),
    "lease_revoke": Words("the lease has no keys", "租约上没有键"),
}


def entry_tip(entry: Entry, *, has_log: bool) -> Words:
    """Return the tooltip of an entry."""
    revision = f"revision {entry.revision}", f"修订版本 {entry.revision}"
    en, zh = revision if entry.is_change else NO_REVISION
    if not has_log:
        return Words(f"term {entry.term}: {en}", f"任期 {entry.term}：{zh}")
    action = command_of(entry) if entry.is_change else explain_no_revision(entry)
    name = Words(
        f"entry {entry.number}, term {entry.term}", f"条目 {entry.number}，任期 {entry.term}"
    )
    return Words(f"{name.en}: {action.en}, {en}", f"{name.zh}：{action.zh}，{zh}")


def cell_tip(name: str, first: int, last: int) -> Words:
    """Return the tooltip of a period in a member's lane."""
    if first == last:
        return Words(f"{name} at revision {first}", f"{name} 的修订版本是 {first}")
    return Words(
        f"{name} from revision {first} to {last}", f"{name} 的修订版本从 {first} 到 {last}"
    )


def gap_note(gap: Reign, reign: Reign) -> list[str | Words]:
    """Return the two lines that say how long a gap lasted."""
    span = duration(reign.start_us - gap.start_us)
    leader = reign.leader
    if leader == UNNAMED:
        return [SILENCE, span]
    verb = Words("resumes", "恢复") if reign.cause == "resume" else Words("is elected", "当选")
    return [Words(f"{span} until {leader}", f"{span} 后"), Words(verb.en, f"{leader} {verb.zh}")]


def transfer_note(gap: Reign, reign: Reign) -> list[str | Words]:
    """Return the two lines that say how long a transfer of leadership took."""
    span = duration(reign.start_us - gap.start_us)
    return [
        Words(f"transfer to {reign.leader}:", f"移交给 {reign.leader}："),
        Words(f"no leader for {span}", f"{span} 内没有领导者"),
    ]


def lost_terms(gap: Reign, reign: Reign) -> Words:
    """Return the note on the terms between two leaders."""
    first = gap.term + 1
    last = reign.term - 1
    noun = "term" if first == last else "terms"
    numbers = str(first) if first == last else f"{first}–{last}"
    is_recorded = reign.leader == UNNAMED
    en, zh = ("no response", "无响应") if is_recorded else ("no winner", "无人当选")
    return Words(f"{noun} {numbers}: {en}", f"任期 {numbers}：{zh}")


def list_absence_wordings(state: str, revision: int) -> list[str | Words]:
    """Return the wordings for a member that is away, the longest first."""
    en, zh = ABSENCES[state]
    return [Words(f"{en}, stays at {revision}", f"{zh}，停在 {revision}"), ABSENCES[state]]


def command_of(entry: Entry, labels: Labels = NO_LABELS) -> Words:
    """Return what an entry that changes data does, as the subject of a sentence."""
    detail = entry.detail
    if entry.kind == "lease_revoke":
        return Words(f"The end of lease {detail['lease']}", f"租约 {detail['lease']} 的结束")
    text = VERBS.get(entry.kind, entry.kind)
    if "key" in detail:
        text += f" {spell_key(detail['key'], labels)}"
    return Words(f"“{text}”", f"“{text}”")
