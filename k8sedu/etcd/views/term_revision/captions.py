"""The headline and the sentence of each step in the picture of terms and revisions.

A step is a `Beat`. Its `reign` is the period of one leader, or a gap without a leader. `has_quorum`
is None while the voters are not known, which is why the code tests `is False`.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.etcd.errors import ProposalDroppedError
from k8sedu.etcd.views.answers import describe_answer, find_error
from k8sedu.etcd.views.key_labels import (
    CAPTION_ROOM,
    fit_command,
    fit_keys,
    spell_labels,
)
from k8sedu.etcd.views.member.entry_names import describe_change
from k8sedu.etcd.views.term_revision.catching_up import narrate_catch_up
from k8sedu.etcd.views.term_revision.history import Beat
from k8sedu.etcd.views.term_revision.moments import Moment, Write
from k8sedu.etcd.views.term_revision.notes import (
    ABSENCES,
    command_of,
    explain_no_revision,
    has_waited,
    name_write,
    obstacle_words,
)
from k8sedu.language import Words, as_bilingual, plural, say, sentences
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import Frozen

WRITE_ROOM = 315
"""The width in pixels that the other words of a headline leave for a write."""
LOST_WRITE_ROOM = 240
THREE_NUMBERS = Words(
    "The term counts elections, the log index counts entries, the revision counts changes.",
    "任期随选举增加，日志索引随条目增加，修订版本随数据的改动增加。",
)
TWO_NUMBERS = Words(
    "The term counts elections, and the revision counts changes to the data.",
    "任期随选举增加，修订版本随数据的改动增加。",
)


class Narration(NamedTuple):
    """What has happened, and why."""

    headline: Words
    sentence: Words


def narrate_beat(beat: Beat) -> Narration:
    """Return the headline and the sentence of a step."""
    labels = beat.labels
    describe = NARRATORS.get(beat.kind, _describe_other_fault)
    # Write the texts with the keys in full, and then shorten the keys as far as needed.
    headline, sentence = describe(beat._replace(labels=spell_labels(labels)))
    return Narration(fit_keys(headline, labels), fit_keys(sentence, labels, CAPTION_ROOM))


def _spell_write(write: Write, labels: Labels, room: float = WRITE_ROOM) -> str:
    """Name a put with its value, which tells two writes of one key apart."""
    if write.command.startswith("put "):
        return fit_command(write.command, labels, room)
    return name_write(write, labels)


def _is_missing(write: Write) -> bool:
    """Return whether a write certainly had no effect. That needs the ID of every attempt, since
    one whose ID is unknown may have been applied unnoticed.
    """
    return not write.is_applied and len(write.requests) > len(write.retries_us)


def _describe_forced_cluster(beat: Beat) -> Narration:
    return Narration(
        say("{n} is forced into a cluster of one", "{n} 被强制重建为单成员集群", n=beat.actor),
        Words(
            "It restarts from its disk, and keeps only the entries that it knows to be committed.",
            "它从磁盘重启，只保留已知提交的条目。",
        ),
    )


def _describe_state(beat: Beat) -> Narration:
    leader = beat.reign.leader
    term = beat.reign.term
    revision = beat.moment.entry.revision
    if beat.reign.is_gap:
        en = f"No leader, and the revision is {revision}"
        zh = f"没有领导者，修订版本是 {revision}"
    else:
        en = f"{leader} leads in term {term}, at revision {revision}"
        zh = f"{leader} 是任期 {term} 的领导者，修订版本是 {revision}"
    is_stuck = beat.moment.has_quorum is False
    return Narration(Words(en, zh), _describe_quorum(beat.moment) if is_stuck else THREE_NUMBERS)


def _describe_quorum(moment: Moment) -> Words:
    """Say how many members take part, and what follows from that."""
    running = sum(member.status == "up" for member in moment.members)
    size = len(moment.members)
    if moment.has_quorum is None:
        # Some of these servers may be spares or removed, and so not members.
        return Words(
            f"Servers running: {running} of {size}.", f"{size} 台服务器中有 {running} 台在运行。"
        )
    if moment.quorum is not None:
        running = moment.quorum.running
        size = moment.quorum.size
    en = f"Members running: {running} of {size}"
    zh = f"{size} 个成员中有 {running} 个在运行"
    if size < len(moment.members):
        en = f"Voting members running: {running} of {size}"
        zh = f"{size} 个有投票权的成员中有 {running} 个在运行"
    if moment.has_quorum:
        return Words(f"{en}, enough for a quorum.", f"{zh}，够法定人数。")
    if 2 * running > size:
        # A majority is running, so the cause is a partition, or a joint configuration.
        return Words(
            "No running member reaches a quorum, so nothing can be committed.",
            "没有一个运行中的成员凑得齐法定人数，无法提交任何条目。",
        )
    return Words(
        f"{en}. Without a quorum, nothing can be committed.",
        f"{zh}，不足法定人数，无法提交任何条目。",
    )


def chart_title(ending: Beat) -> Words:
    """Return the title of a whole run's chart, which is about its terms, not a single write."""
    return narrate_beat(ending._replace(scripted=())).headline


def _summarize_run(beat: Beat) -> Narration:
    """Sum up a run by its most remarkable fact. The cases are in order of importance."""
    assert beat.former is not None
    first_term = beat.former.term
    last_term = beat.reign.term
    revision = beat.moment.entry.revision
    sentence = _describe_state(beat).sentence if beat.moment.members else TWO_NUMBERS
    if beat.moment.kind == "violation":
        en = "The run ends here: an invariant is violated"
        zh = "运行到此结束：违反了不变量"
    elif beat.moment.fell_us >= 0:  # -1 if the revision never fell
        en = "Committed entries were lost, so the revision fell"
        zh = "已提交的条目丢失，修订版本因此回退"
    elif beat.term > last_term and beat.moment.has_quorum is not False:
        en = f"Term {beat.term} has no leader, and the revision is {revision}"
        zh = f"任期 {beat.term} 没有领导者，修订版本是 {revision}"
    elif beat.term > last_term:
        en = f"Without a quorum, the term climbs to {beat.term}; the revision stays {revision}"
        zh = f"凑不齐法定人数，任期升到 {beat.term}，修订版本仍是 {revision}"
    elif beat.moment.members and beat.moment.has_quorum is False:
        en = f"Without a quorum, the revision stays at {revision}"
        zh = f"凑不齐法定人数，修订版本停在 {revision}"
    elif lost_writes := [write for write in beat.scripted if _is_missing(write)]:
        command = _spell_write(lost_writes[-1], beat.labels, LOST_WRITE_ROOM)
        en = f"Revision {revision} does not include “{command}”"
        zh = f"修订版本 {revision} 不包含“{command}”"
    elif first_term < last_term:
        en = f"From term {first_term} to term {last_term}, the revision never falls"
        zh = f"从任期 {first_term} 到任期 {last_term}，修订版本从不回退"
    elif last_term and not (beat.reign.is_gap and beat.moment.members):
        en = f"In term {last_term}, the revision reaches {revision}"
        zh = f"任期 {last_term} 内，修订版本到达 {revision}"
        if revision == 1:
            en = f"In term {last_term}, the revision stays at 1"
            zh = f"任期 {last_term} 内，修订版本一直是 1"
    else:
        en, zh = _describe_state(beat).headline
    return Narration(Words(en, zh), sentence)


def _describe_entry(beat: Beat) -> Narration:
    entry = beat.moment.entry
    revision = entry.revision
    command = command_of(entry, beat.labels)
    if beat.moment.fell_us == entry.time_us:
        return Narration(
            Words(f"The revision falls to {revision}", f"修订版本回退到 {revision}"),
            Words(
                "This leader lacks entries that had been committed.",
                "这位领导者缺少一些已经提交的条目。",
            ),
        )
    if len(beat.entries) > 1:
        return _describe_batch(beat)
    if "error" in entry.detail and (write := beat.moment.write):
        return Narration(
            describe_answer(write.command, entry.detail, beat.labels), _describe_same_revision(beat)
        )
    if not entry.is_change:
        return _describe_no_change(beat)
    if beat.result and entry.kind == "put" and (write := beat.moment.write):
        # The put is a line of the script, so quote it with its value.
        command = as_bilingual(f"“{_spell_write(write, beat.labels)}”")
    headline = Words(
        f"{command.en} makes revision {revision}", f"{command.zh} 产生修订版本 {revision}"
    )
    return Narration(headline, _explain_commit(beat.moment, beat.labels))


def _describe_no_change(beat: Beat) -> Narration:
    entry = beat.moment.entry
    why = explain_no_revision(entry, beat.labels)
    subject = Words(f"Entry {entry.number}", f"条目 {entry.number} ")
    if write := beat.moment.write:
        subject = as_bilingual(f"“{name_write(write, beat.labels)}”")
    headline = Words(
        f"{subject.en} makes no revision: it stays at {entry.revision}",
        f"{subject.zh}不产生修订版本，仍是 {entry.revision}",
    )
    sentence = Words(
        f"The log index grows, but the data stays the same ({why.en}).",
        f"日志索引增加了，但数据没有变（{why.zh}）。",
    )
    if entry.kind == "member_change":
        change = describe_change(entry.detail["change"])
        sentence = say("This entry {c}.", "这个条目{c}。", c=change)
    return Narration(headline, sentence)


def _describe_batch(beat: Beat) -> Narration:
    """Describe entries that are committed together."""
    first = beat.entries[0].entry
    last = beat.entries[-1].entry
    changes = [moment for moment in beat.entries if moment.entry.is_change]
    en = f"Entries {first.number} to {last.number}"
    zh = f"条目 {first.number} 到 {last.number}"
    before = last.revision - len(changes)
    after = last.revision
    headline = Words(
        f"{en} raise the revision from {before} to {after}",
        f"{zh} 使修订版本从 {before} 增加到 {after}",
    )
    if not changes:
        headline = Words(f"{en} leave the revision at {after}", f"{zh} 之后，修订版本仍是 {after}")
    if late := [moment for moment in changes if moment.late]:
        return Narration(headline, _explain_commit(late[0], beat.labels))
    no_ops = [moment.entry for moment in beat.entries if not moment.entry.is_change]
    if len(no_ops) == 1:
        index = no_ops[0].number
        why = explain_no_revision(no_ops[0], beat.labels)
        en = f"They are committed together. Entry {index} makes no revision ({why.en})."
        return Narration(
            headline, Words(en, f"它们一起提交。条目 {index} 不产生修订版本（{why.zh}）。")
        )
    count = len(beat.entries)
    en = f"They are committed together. Entries that change the data: {len(changes)} of {count}."
    return Narration(
        headline, Words(en, f"这 {count} 个条目一起提交，其中 {len(changes)} 个改动了数据。")
    )


def _explain_commit(moment: Moment, labels: Labels) -> Words:
    """Say what is remarkable about an entry that changes data."""
    entry = moment.entry
    write = moment.write
    # A late write has already ended: it was applied once before, or its client gave up.
    late_write = moment.late
    index = entry.number
    name = name_write(late_write, labels) if late_write else ""
    if late_write is not None and late_write.is_applied:
        return Words(
            f"The client retried “{name}”, so entry {index} applies the same write again.",
            f"客户端重试过“{name}”，所以条目 {index} 把同一次写入又执行了一遍。",
        )
    if late_write is not None:
        return Words(
            f"“{name}” was never confirmed, but still takes effect as entry {index}.",
            f"“{name}”一直未得到确认，但它仍作为条目 {index} 生效了。",
        )
    if write is not None and has_waited(write, entry.time_us):
        wait = duration(entry.time_us - write.sent_us)
        if count := len(write.retries_us):
            timeouts = plural(count, "client timeout")
            return Words(
                f"After {wait} and {timeouts}, the write is committed as entry {index}.",
                f"等待 {wait}、客户端超时 {count} 次后，这次写入作为条目 {index} 提交。",
            )
        return Words(
            f"After {wait}, the write is committed as entry {index}.",
            f"等待 {wait} 后，这次写入作为条目 {index} 提交。",
        )
    lagging = [
        member for member in moment.members if member.state != "up" and member.applied < index
    ]
    if len(lagging) == 1:
        en, zh = ABSENCES[lagging[0].state]
        member_name = lagging[0].name
        revision = lagging[0].revision
        return Words(
            f"A quorum commits entry {index}, while {member_name} is {en} and stays at revision {revision}.",
            f"多数派提交了条目 {index}；{member_name} {zh}，停在修订版本 {revision}。",
        )
    if lagging:
        return Words(
            f"A quorum commits entry {index}, while {len(lagging)} members fall behind.",
            f"多数派提交了条目 {index}，另有 {len(lagging)} 个成员落后。",
        )
    return Words(
        f"Entry {index} is committed and changes the data, so the revision grows by one.",
        f"条目 {index} 已提交并改动了数据，所以修订版本加一。",
    )


def _describe_waiting_write(beat: Beat) -> Narration:
    write = beat.moment.write
    assert write is not None
    obstacle = write.obstacles[-1]
    command = name_write(write, beat.labels)
    sentence, *_ = obstacle_words(obstacle, beat.reign)
    if beat.moment.has_quorum is False and obstacle.kind != "quorum":
        # No other member could help, so this is the reason that matters.
        sentence = _describe_quorum(beat.moment)
    return Narration(Words(f"“{command}” has to wait", f"“{command}”只能等待"), sentence)


def _describe_retry(beat: Beat) -> Narration:
    write = beat.moment.write
    assert write is not None
    command = name_write(write, beat.labels)
    wait = duration(beat.time_us - write.sent_us)
    en = f"With no answer after {wait}, its own timeout makes it try {write.member}"
    zh = f"等了 {wait} 仍没有应答，客户端超时，改试 {write.member}"
    member = beat.moment.member(write.member)
    if member is not None and member.state != "up":
        absence = ABSENCES[member.state]
        en = f"{en}, which is {absence.en}"
        zh = f"{zh}，但该成员{absence.zh}"
    client = write.client
    headline = Words(f"Client {client} retries “{command}”", f"客户端 {client} 重试“{command}”")
    is_stuck = beat.moment.has_quorum is False
    return Narration(
        headline, _describe_quorum(beat.moment) if is_stuck else Words(f"{en}.", f"{zh}。")
    )


def _describe_failed_write(beat: Beat) -> Narration:
    write = beat.moment.write
    assert write is not None
    command = _spell_write(write, beat.labels)
    if write.is_applied:
        return Narration(
            say("“{c}” succeeds in another log", "“{c}”在另一份日志中成功", c=command),
            Words(
                "The members’ logs have diverged, and the picture follows the one of the highest term.",
                "各成员的日志已经分叉，图中只跟踪任期最高的那一份。",
            ),
        )
    if write.error:
        error = find_error(Frozen(error=write.error))
        sentence = say("The error is “{e}”.", "错误是“{e}”。", e=error)
        if write.error == ProposalDroppedError.message:
            sentence = Words(
                f"{write.member} accepts no writes while it transfers leadership.",
                f"{write.member} 在移交领导权期间不接受写入。",
            )
        return Narration(Words(f"“{command}” is rejected", f"“{command}”被拒绝"), sentence)
    if write.client:
        sentence = Words(
            f"{write.client} stops waiting. A write can take effect even after its client gives up.",
            f"{write.client} 不再等待。即使客户端已放弃，写入仍有可能生效。",
        )
    else:
        sentence = Words(
            "No leader has committed it, and no client retries it.",
            "没有领导者提交它，也没有客户端重试。",
        )
    return Narration(Words(f"“{command}” is not confirmed", f"“{command}”未得到确认"), sentence)


def _describe_catch_up(beat: Beat) -> Narration:
    member = beat.moment.member(beat.actor)
    assert member is not None
    assert beat.moment.missed is not None
    old_revision, _ = beat.moment.missed
    return Narration(*narrate_catch_up(member, old_revision))


def _describe_election(beat: Beat) -> Narration:
    leader = beat.actor
    term = beat.reign.term
    revision = beat.moment.entry.revision
    headline = Words(f"{leader} is elected in term {term}", f"{leader} 在任期 {term} 当选")
    moment = beat.moment
    member = moment.member(leader)
    if member and member.revision < revision and (moment.is_reconfigured or moment.has_lost_writes):
        # This leader may never reach the revision that was committed before.
        rule = Words(
            "An election raises the term. It changes no data.", "选举使任期增加，但不改动数据。"
        )
        return Narration(headline, rule)
    gap = beat.former
    is_quiet = gap is not None and gap.is_gap and beat.moment.entry.time_us <= gap.start_us
    if gap is None or not is_quiet or gap.cause == "start":
        en = (
            f"An election raises the term. It changes no data, so the revision stays at {revision}."
        )
        return Narration(
            headline, Words(en, f"选举使任期增加，但不改动数据，所以修订版本仍是 {revision}。")
        )
    gap_length = duration(beat.time_us - gap.start_us + gap.leaderless_us)
    en = f"After {gap_length} without a leader, the term has grown, and the revision is still {revision}."
    return Narration(
        headline,
        Words(en, f"经过 {gap_length} 没有领导者的时间，任期增加了，修订版本仍是 {revision}。"),
    )


def _describe_step_down(beat: Beat) -> Narration:
    name = beat.actor
    member = beat.moment.member(beat.actor)
    headline = Words(f"{name} steps down: there is no leader", f"{name} 退位，没有领导者")
    if beat.moment.has_quorum is not False and not (member and member.is_cut):
        return Narration(headline, _NO_WRITES)
    return Narration(
        headline, sentences(Words("It cannot reach a quorum.", "它凑不齐法定人数。"), _NO_WRITES)
    )


_NO_WRITES = Words(
    "Without a leader, no new write can be committed.",
    "没有领导者，新的写入就无法提交。",
)


def _describe_member_stop(beat: Beat) -> Narration:
    assert beat.incident is not None
    en, zh = beat.incident.text
    # The member was the leader if this very step has ended a leader's reign.
    was_leader = beat.reign.step == beat.step and beat.former is not None and beat.former.leader
    if not was_leader:
        return Narration(beat.incident.text, _describe_quorum(beat.moment))
    is_stuck = beat.moment.has_quorum is False
    sentence = _describe_quorum(beat.moment) if is_stuck else _NO_WRITES
    return Narration(Words(f"The leader {en}", f"领导者 {zh}"), sentence)


def _describe_member_start(beat: Beat) -> Narration:
    member = beat.moment.member(beat.actor)
    assert beat.incident is not None
    assert member is not None
    en, zh = beat.incident.text
    behind = beat.moment.entry.revision - member.revision
    headline = Words(f"{en} at revision {member.revision}", f"{zh}，修订版本是 {member.revision}")
    if unsaved := beat.moment.unsaved_revision:
        en = f"It had reached revision {unsaved} in memory, but its backend on disk had not."
        zh = f"它在内存中已到达修订版本 {unsaved}，但磁盘上的后端还没有。"
        if beat.moment.has_lost_writes:
            en = f"It had reached revision {unsaved}, but its disk lost writes that it had confirmed."
            zh = f"它曾到达修订版本 {unsaved}，但磁盘丢失了已确认的写入。"
        return Narration(headline, Words(en, zh))
    if beat.reign.is_gap or beat.moment.has_quorum is False:
        return Narration(headline, _describe_quorum(beat.moment))
    if behind <= 0:
        return Narration(
            headline, Words("It has not missed any revision.", "它没有错过任何修订版本。")
        )
    count = plural(behind, "revision")
    en = f"It is {count} behind the cluster."
    return Narration(headline, Words(en, f"它比集群落后 {behind} 个修订版本。"))


def _describe_network_fault(beat: Beat) -> Narration:
    headline = _make_fault_headline(beat)
    members = beat.moment.members
    # Isolating one member can also leave the others without a majority, and so "cut off".
    if beat.kind == "partition" and not beat.actor and all(member.is_cut for member in members):
        headline = Words("No side of the partition has a majority", "分区的任何一侧都不构成多数派")
    leader = beat.moment.member(beat.reign.leader)
    if beat.moment.has_quorum is False:
        return Narration(headline, _describe_quorum(beat.moment))
    if leader is not None and leader.is_cut:
        en = f"{leader.name} still acts as the leader, but cannot commit without a quorum."
        zh = f"{leader.name} 仍以领导者自居，但凑不齐法定人数，无法提交。"
    elif beat.kind == "heal":
        en = "A member can catch up only while a leader reaches it."
        zh = "成员只有在领导者联系得上它时，才能追上进度。"
    elif beat.moment.quorum and not beat.moment.quorum.has_cut_link:
        en = "This cut affects only clients. No link between members is cut."
        zh = "这次断开只影响客户端，成员之间的链路都没有断。"
    else:
        en = "A member that the leader cannot reach gets no new entries, so it falls behind."
        zh = "领导者联系不上的成员收不到新条目，于是逐渐落后。"
    return Narration(headline, Words(en, zh))


def _make_fault_headline(beat: Beat) -> Words:
    """Return the text of a fault with a capital letter, unless it begins with a name."""
    assert beat.incident is not None, beat.kind
    en, zh = beat.incident.text
    is_name = any(letter.isdigit() for letter in en.partition(" ")[0])
    return Words(en if is_name else en.capitalize(), zh)


def _describe_other_fault(beat: Beat) -> Narration:
    return Narration(
        beat.result.headline if beat.result else _make_fault_headline(beat),
        _describe_same_revision(beat),
    )


def _describe_same_revision(beat: Beat) -> Words:
    revision = beat.moment.entry.revision
    return Words(
        f"The revision is {revision}. Only a committed change raises it.",
        f"修订版本是 {revision}。只有已提交的改动才会使它增加。",
    )


def _describe_futile_campaign(beat: Beat) -> Narration:
    term = beat.moment.futile_term
    return Narration(
        Words(
            f"{beat.actor} starts term {term}, but reaches no quorum",
            f"{beat.actor} 开始任期 {term}，但凑不齐法定人数",
        ),
        Words(
            "Each election raises the candidate’s term, even if it cannot be won.",
            "每次选举都会增加候选人的任期，即使它不可能获胜。",
        ),
    )


def _describe_new_attempt(beat: Beat) -> Narration:
    return Narration(
        say("{n} starts term {t}", "{n} 开始任期 {t}", n=beat.actor, t=beat.moment.highest_term),
        Words(
            "The previous election has no winner so far. Each attempt raises the term.",
            "上一次选举到现在还没有胜者。每次尝试都会增加任期。",
        ),
    )


NARRATORS: dict[str, Callable[[Beat], Narration]] = {
    "start": _describe_state,
    "window": _describe_state,
    "end": _summarize_run,
    "entry": _describe_entry,
    "campaign": _describe_futile_campaign,
    "new_attempt": _describe_new_attempt,
    "waits": _describe_waiting_write,
    "retry": _describe_retry,
    "failed": _describe_failed_write,
    "caught_up": _describe_catch_up,
    "become_leader": _describe_election,
    "become_follower": _describe_step_down,
    "force_new_cluster": _describe_forced_cluster,
    "crash": _describe_member_stop,
    "pause": _describe_member_stop,
    "restart": _describe_member_start,
    "resume": _describe_member_start,
    "partition": _describe_network_fault,
    "heal": _describe_network_fault,
}
"""Kind of step → the function that describes it."""
