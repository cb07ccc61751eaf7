"""What each step of a member's picture says: a headline, and a sentence with the reason."""

from collections.abc import Callable, Sequence

from k8sedu.etcd.member_decisions import MemberDecisions
from k8sedu.etcd.run_frames import cluster_frame_of, get_decisions
from k8sedu.etcd.views.answers import describe_answer, quote_command
from k8sedu.etcd.views.leadership import read_incident
from k8sedu.etcd.views.member.beats import Beat
from k8sedu.etcd.views.member.entry_names import inflect_entries
from k8sedu.etcd.views.member.moments import (
    INDEX,
    TERM,
    Commits,
    Disk,
    Moment,
    count_rows,
    find_new_rows,
    find_row,
    spell_entry,
)
from k8sedu.etcd.views.member.record_captions import describe_lost_entries
from k8sedu.etcd.views.requests.captions import Caption, narrate_fault, narrate_notice
from k8sedu.language import Words, inflect, join_with_and, plural, say
from k8sedu.raft.frames import Row

MAX_NAMES = 3
ONLY_THE_WAL_COUNTS = Words(
    "An entry counts for a member only when it is in that member’s WAL.",
    "条目写入一个成员的 WAL 之后，才算这个成员拥有它。",
)


def narrate(beat: Beat, commits: Commits) -> Caption:
    """Return the caption of a step."""
    if beat.event in NARRATORS:
        return NARRATORS[beat.event](beat, commits)
    return narrate_fault(read_incident(beat.step), None)


def _span_rows(rows: Sequence[Row]) -> range:
    return range(INDEX(rows[0]), INDEX(rows[-1]) + 1)


def _name_members(names: Sequence[str]) -> Words:
    if len(names) > MAX_NAMES:
        return say("{k} members", "{k} 个成员", k=len(names))
    return join_with_and(names)


def _list_disks(moment: Moment) -> dict[str, Disk]:
    return {moment.member: moment.disk, **dict(moment.peers)}


def _count_holders(moment: Moment, row: Row) -> int:
    """Return how many voting members have an entry in their WALs."""
    disks = _list_disks(moment)
    return sum(disks[name].find(INDEX(row)) == row for name in moment.voters)


def _read_decisions(beat: Beat, name: str) -> MemberDecisions:
    return get_decisions(cluster_frame_of(beat.step)["nodes"][name])


def _narrate_opening(beat: Beat, _: Commits) -> Caption:
    return Caption(
        say("Inside {n}: memory and disk", "{n} 的内部：内存与磁盘", n=beat.moment.member),
        Words(
            "Each column is a log index. A crash wipes the memory, but not the disk.",
            "每一列是一个日志索引。崩溃会清空内存，但不会清空磁盘。",
        ),
    )


def _narrate_ending(beat: Beat, commits: Commits) -> Caption:
    moment = beat.moment
    names = {"n": moment.member, "i": moment.store.last_index}
    headline = say("{n} has applied up to entry {i}", "{n} 已应用至条目 {i}", **names)
    if moment.is_down:
        headline = say("{n} is down, and only its disk remains", "{n} 已停止，只剩下磁盘", **names)
    elif not moment.store.last_index:
        headline = say("{n} has not applied any entry", "{n} 还没有应用任何条目", **names)
    if moment.member not in (*moment.voters, *moment.learners):
        sentence = say(
            "{n} is not a member of the cluster. A leader sends entries only to members.",
            "{n} 不是集群的成员。领导者只向成员发送条目。",
            **names,
        )
        return Caption(headline, sentence)
    return Caption(headline, _explain_lag(moment, commits))


def _explain_lag(moment: Moment, commits: Commits) -> Words:
    if unsaved := commits.find_unsaved(moment):
        return say(
            "{E} {is} committed and in the WAL, but not in the database.",
            "{E} 已提交，也在 WAL 里，但还不在数据库里。",
            **inflect_entries(unsaved),
        )
    if missing := range(moment.database.last_index + 1, moment.commit_index + 1):
        if moment.disk.find(missing[0]):
            return say(
                "The entry at index {i} of {n}’s WAL is not the one that is committed.",
                "{n} 的 WAL 在索引 {i} 上的条目不是已提交的那一个。",
                n=moment.member,
                i=missing[0],
            )
        return say(
            "{E} {is} committed, but {n}’s WAL lacks {it}.",
            "{E} 已提交，但 {n} 的 WAL 里没有{it}。",
            n=moment.member,
            **inflect_entries(missing),
        )
    if undecided := range(moment.commit_index + 1, moment.disk.last_index + 1):
        return say(
            "{E} {is} in the WAL, but not known to be committed.",
            "{E} 在 WAL 里，但还不知道是否已提交。",
            **inflect_entries(undecided),
        )
    return Words(
        "The database lacks no committed entry, so there is nothing to replay.",
        "数据库不缺任何已提交的条目，所以没有需要重放的内容。",
    )


def _narrate_request(beat: Beat, _: Commits) -> Caption:
    request = beat.moment.request
    assert request is not None
    names = {"c": request.client, "n": beat.moment.member, "q": quote_command(request.command)}
    if request.outcome == "waits":
        return Caption(
            say("{c} sends {q} to {n}", "{c} 向 {n} 发送{q}", **names),
            say("{c} now waits for the response.", "{c} 开始等待响应。", **names),
        )
    if request.outcome == "unanswered":
        return Caption(
            say("{c} gets no response from {n}", "{c} 没有收到 {n} 的响应", **names),
            say("{c} does not know the result of {q}.", "{c} 不知道{q}的结果。", **names),
        )
    headline = describe_answer(request.command, beat.step.detail)
    if request.outcome == "ok" and request.entry:
        if beat.step.detail.get("succeeded", True):
            headline = say("{c} gets OK for {q}", "{c} 的{q}得到确认", **names)
        return Caption(
            headline,
            say(
                "{n} responded only after it had synced and applied entry {i}.",
                "{n} 在条目 {i} 落盘并应用之后才作出响应。",
                i=request.entry,
                **names,
            ),
        )
    return Caption(
        headline, say("This is {n}’s response to {c}.", "这是 {n} 给 {c} 的响应。", **names)
    )


def _narrate_append(beat: Beat, commits: Commits) -> Caption:
    moment = beat.moment
    rows = find_new_rows(beat.before.log, moment.log)
    words = {"n": moment.member, **inflect_entries(_span_rows(rows))}
    headline = say("{n} appends {e} to its Raft log", "{n} 把{e} 追加到 Raft 日志", **words)
    term, index, kind, data = rows[0]
    if old_row := find_row(beat.before.log, index):
        sentence = Words(
            "The leader has another entry at this index.", "领导者在这个索引上有另一个条目。"
        )
        if not commits.holds(old_row, moment):
            sentence = Words(
                "The old entry was never committed, and the leader has another one at this index.",
                "旧条目从未提交，而领导者在这个索引上有另一个条目。",
            )
        return Caption(
            say("{n} replaces entry {i}", "{n} 替换条目 {i}", i=index, **words), sentence
        )
    # A refused membership change also leaves an empty entry, but within a term.
    previous = find_row(moment.log, index - 1) or moment.disk.find(index - 1)
    begins_term = index == 1 or (previous is not None and TERM(previous) < term)
    if len(rows) == 1 and begins_term and not spell_entry(kind, data):
        sentence = Words(
            "Every new leader begins with an empty entry.", "每个新领导者都先写一个空条目。"
        )
        return Caption(headline, sentence)
    sentence = Words(
        "The Raft log is in memory. An entry survives a crash only once it is in the WAL.",
        "Raft 日志在内存里。条目写入 WAL 之后，才能在崩溃后保留。",
    )
    return Caption(headline, sentence)


def _narrate_trim(beat: Beat, _: Commits) -> Caption:
    member = beat.moment.member
    return Caption(
        say("{n} receives the leader’s snapshot", "{n} 收到领导者的快照", n=member),
        say(
            "The leader’s Raft log no longer has the entries that {n} lacks.",
            "领导者的 Raft 日志里已经没有 {n} 缺少的条目了。",
            n=member,
        ),
    )


def _narrate_fsync(beat: Beat, commits: Commits) -> Caption:
    name = beat.actor
    old = _list_disks(beat.before)[name]
    disk = _list_disks(beat.moment)[name]
    rows = find_new_rows(old.rows, disk.rows)
    if disk.snapshot_index > old.snapshot_index:
        return Caption(
            say("{n} stores the leader’s snapshot", "{n} 保存领导者的快照", n=name),
            say(
                "The snapshot stands for all entries up to {i}.",
                "这个快照代替了直到 {i} 的所有条目。",
                i=disk.snapshot_index,
            ),
        )
    if not rows:
        return Caption(
            say("{n}’s disk loses writes", "{n} 的磁盘丢失了写入", n=name),
            Words("The disk confirmed them before it had stored them.", "磁盘还没写完就确认了。"),
        )
    moment = beat.moment
    words = {"n": name, **inflect_entries(_span_rows(rows))}
    count = _count_holders(moment, rows[-1])
    size = len(moment.voters)
    headline = say("{E} {is} in {n}’s WAL", "{E} 已写入 {n} 的 WAL", **words)
    # With a majority, only the leader's knowledge is missing.
    has_majority = 2 * _count_holders(moment, rows[0]) > size
    if not has_majority and not commits.holds(rows[0], moment):
        headline = say("{h}, but not committed", "{h}，但尚未提交", h=headline)
    members = Words(inflect(size, "member"), "成员")
    if size <= len(moment.peers):
        members = Words(inflect(size, "voting member"), "有投票权的成员")
    sentence = say(
        "After this fsync, {k} of {size} {members} {has} {it} on disk.",
        "这次 fsync 之后，{size} 个{members}中有 {k} 个已把{it}写到磁盘上。",
        k=count,
        size=size,
        members=members,
        has=inflect(count, "has", "have"),
        **words,
    )
    return Caption(headline, sentence)


def _narrate_replication(beat: Beat, _: Commits) -> Caption:
    old = dict(beat.before.arriving)
    new = dict(beat.moment.arriving)
    if names := [name for name, count in new.items() if count > old.get(name, 0)]:
        return Caption(
            say(
                "Entries are on their way to the {wal} of {m}",
                "条目正在送往 {m} 的 WAL",
                wal=inflect(len(names), "WAL"),
                m=_name_members(names),
            ),
            ONLY_THE_WAL_COUNTS,
        )
    names = [name for name, count in old.items() if count > new.get(name, 0)]
    return Caption(
        say(
            "No new entry reaches the WAL of {m}",
            "{m} 的 WAL 没有得到新条目",
            m=_name_members(names),
        ),
        ONLY_THE_WAL_COUNTS,
    )


def _narrate_commit(beat: Beat, _: Commits) -> Caption:
    moment = beat.moment
    indexes = range(beat.before.commit_index + 1, moment.commit_index + 1)
    words = {"n": beat.actor, **inflect_entries(indexes)}
    sentence = say(
        "{n} has learned that a majority has {it} on disk.",
        "{n} 得知多数成员已把{it}写到磁盘上。",
        **words,
    )
    if not moment.peers:
        sentence = say(
            "{n} is the only member, so its WAL is enough.",
            "{n} 是唯一的成员，写入它的 WAL 就够了。",
            **words,
        )
    return Caption(say("{E} {is} committed", "{E} 已提交", **words), sentence)


def _narrate_apply(beat: Beat, _: Commits) -> Caption:
    moment = beat.moment
    indexes = range(beat.before.store.last_index + 1, moment.store.last_index + 1)
    words = {"n": moment.member, **inflect_entries(indexes)}
    if beat.event == "replay":
        return Caption(
            say("{n} replays {e} from its WAL", "{n} 从 WAL 重放{e}", **words),
            say(
                "{n} now knows that {e} {is} committed, and the database lacked {it}.",
                "{n} 现在知道{e} 已提交，而数据库里没有{it}。",
                **words,
            ),
        )
    return Caption(
        say("{n} applies {e} to its store", "{n} 把{e} 应用到存储", **words),
        Words(
            "The store is in memory, and is saved in the database every 100 ms.",
            "存储在内存里，每 100 毫秒保存到数据库一次。",
        ),
    )


def _narrate_save(beat: Beat, _: Commits) -> Caption:
    moment = beat.moment
    indexes = range(beat.before.database.last_index + 1, moment.database.last_index + 1)
    words = {"n": moment.member, **inflect_entries(indexes)}
    return Caption(
        say("{n} saves {e} in its database", "{n} 把{e} 保存到数据库", **words),
        say(
            "This happens every 100 ms. A restart no longer has to replay {it}.",
            "每 100 毫秒保存一次。重启时不必再重放{it}。",
            **words,
        ),
    )


def _narrate_snapshot(beat: Beat, _: Commits) -> Caption:
    moment = beat.moment
    words = {"n": beat.actor, "i": beat.step.detail["index"]}
    headline = say("{n} takes a snapshot up to entry {i}", "{n} 生成快照，到条目 {i} 为止", **words)
    sentence = say(
        "A restart of {n} needs only the later entries of its WAL.",
        "{n} 重启时只需要 WAL 中此后的条目。",
        **words,
    )
    record = _read_decisions(beat, beat.actor).get("snapshot")
    if record and record["reason"] == "snapshot_count":
        headline = say(
            "{h} (snapshot_count={c})",
            "{h}（snapshot_count={c}）",
            h=headline,
            c=record["snapshot_count"],
        )
    dropped = len(beat.before.log) - len(moment.log)
    if dropped:
        sentence = say(
            "{n} drops {entries} from its Raft log in memory. The WAL stays as it is.",
            "{n} 从内存中的 Raft 日志里丢弃 {k} 个条目，WAL 保持不变。",
            entries=plural(dropped, "entry", "entries"),
            k=dropped,
            **words,
        )
    return Caption(headline, sentence)


def _narrate_installation(beat: Beat, _: Commits) -> Caption:
    words = {"n": beat.moment.member, "i": beat.moment.store.last_index}
    return Caption(
        say("{n} loads the leader’s snapshot", "{n} 载入领导者的快照", **words),
        say(
            "Its store and its database jump to entry {i}, without a replay.",
            "它的存储和数据库直接跳到条目 {i}，不需要重放。",
            **words,
        ),
    )


def _list_changed_members(beat: Beat) -> list[str]:
    changes = (pair for pair in beat.moment.statuses if pair not in beat.before.statuses)
    return [name for name, _ in changes] or [beat.actor]


def name_power_event(beat: Beat) -> Words:
    """Return the headline of a crash or a restart, with all members that it affects."""
    names = _list_changed_members(beat)
    verb = Words(inflect(len(names), "crashes", "crash"), "崩溃")
    if beat.event == "restart":
        verb = Words(inflect(len(names), "restarts", "restart"), "重启")
    return say("{m} {v}", "{m} {v}", m=_name_members(names), v=verb)


def _narrate_crash(beat: Beat, commits: Commits) -> Caption:
    moment = beat.moment
    names = _list_changed_members(beat)
    headline = name_power_event(beat)
    for name in [moment.member] if moment.member in names else names:
        record = _read_decisions(beat, name).get("crash")
        if record and (loss := describe_lost_entries(name, record)):
            return Caption(headline, loss)
    if moment.member not in names:
        return Caption(headline, Words("A WAL survives a crash.", "WAL 在崩溃后仍然保留。"))
    if moment.database.last_index < beat.before.database.last_index <= moment.disk.last_index:
        sentence = say(
            "A forced restart discards the last batch of {n}’s database. The WAL still has it.",
            "强制重启会丢弃 {n} 数据库的最后一批写入，但 WAL 里还有。",
            n=moment.member,
        )
        return Caption(headline, sentence)
    return Caption(headline, _explain_lag(moment, commits))


def _narrate_restart(beat: Beat, _: Commits) -> Caption:
    moment = beat.moment
    names = _list_changed_members(beat)
    headline = name_power_event(beat)
    sentence = Words(
        "A member restarts with only what is on its own disk.",
        "成员重启时，只有自己磁盘上的数据。",
    )
    if moment.member in names:
        sentence = say(
            "{n} loads its store from the database, and its Raft log from the WAL.",
            "{n} 从数据库载入存储，从 WAL 载入 Raft 日志。",
            n=moment.member,
        )
    if moment.member in names and count_rows(moment.log, moment.store.last_index) < len(moment.log):
        sentence = say(
            "{n}’s WAL is ahead of its database. A member replays only what it knows is committed.",
            "{n} 的 WAL 比数据库更新。成员只重放已知提交的条目。",
            n=moment.member,
        )
    return Caption(headline, sentence)


def _narrate_leader(beat: Beat, _: Commits) -> Caption:
    name = _list_changed_members(beat)[0]
    if (name, "leader") in beat.moment.statuses:
        return Caption(
            say("{n} is elected leader", "{n} 当选领导者", n=name),
            Words("Only a leader can commit entries.", "只有领导者才能提交条目。"),
        )
    return Caption(
        say("{n} steps down", "{n} 退位", n=name),
        Words("It no longer commits entries.", "它不再提交条目。"),
    )


NARRATORS: dict[str, Callable[[Beat, Commits], Caption]] = {
    "start": _narrate_opening,
    "end": _narrate_ending,
    "client_request": _narrate_request,
    "client_reply": _narrate_request,
    "client_gives_up": _narrate_request,
    "append": _narrate_append,
    "trim": _narrate_trim,
    "fsync": _narrate_fsync,
    "replicate": _narrate_replication,
    "commit": _narrate_commit,
    "apply": _narrate_apply,
    "replay": _narrate_apply,
    "save": _narrate_save,
    "snapshot": _narrate_snapshot,
    "snapshot_installed": _narrate_installation,
    "crash": _narrate_crash,
    "restart": _narrate_restart,
    "leader": _narrate_leader,
    "violation": lambda beat, _: narrate_notice(beat.step),
}
"""An event → its caption. Other faults have the captions of the view `requests`."""
