"""The words of a member's picture, and its state as rows for a screen reader."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.etcd.views.key_labels import spell_out
from k8sedu.etcd.views.member.entry_names import name_entries
from k8sedu.etcd.views.member.layout import Columns
from k8sedu.etcd.views.member.moments import (
    INDEX,
    Commits,
    Disk,
    Moment,
    Request,
    State,
    count_rows,
    spell_entry,
)
from k8sedu.etcd.views.member.parts import PARTS
from k8sedu.etcd.views.member.shapes import EMPTY, count_entries, spell_values
from k8sedu.etcd.views.participants import STATES
from k8sedu.language import Words, say
from k8sedu.raft.frames import Row
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

BOX_NAMES = {"memory": Words("memory", "内存"), "disk": Words("disk", "磁盘")}
ROW_NAMES = {
    "client": Words("client", "客户端"),
    "log": Words("Raft log", "Raft 日志"),
    "store": Words("store", "存储"),
    "wal": Words("WAL", "WAL"),
    "database": Words("database", "数据库"),
    "snapshot": Words("snapshot", "快照"),
}
NOTHING = {
    "log": Words("no entries", "没有条目"),
    "store": Words("nothing applied", "尚未应用条目"),
    "database": Words("nothing saved", "尚未保存条目"),
    "snapshot": Words("none yet", "还没有"),
}
REACHES = {
    "store": Words("applied up to entry {i}", "已应用至条目 {i}"),
    "database": Words("saved up to entry {i}", "已保存至条目 {i}"),
    "snapshot": Words("up to entry {i}", "到条目 {i}"),
}
OUTCOMES = {
    "waits": Words("waits", "等待中"),
    "ok": Words("OK", "已确认"),
    "rejected": Words("rejected", "被拒绝"),
    "unanswered": Words("no response", "没有响应"),
}
WIPED = Words("wiped by the crash", "崩溃后已清空")
NOT_SAVED = Words("not saved", "未保存")
ON_ITS_WAY = Words("on its way", "在途中")


class Arrow(NamedTuple):
    """A movement from one row to another, in the column of an entry."""

    name: str
    source: str
    target: str
    entry: int
    label: Words | None = None
    is_pending: bool = False


def list_arrows(moment: Moment, event: str) -> Iterator[Arrow]:
    """Yield the arrows of an event, and that of a disk write which has not finished."""
    applied_index = moment.store.last_index
    if event == "fsync" and moment.disk.rows:
        yield Arrow("fsync", "log", "wal", moment.disk.last_index, Words("fsync", "fsync"))
    elif unsynced := moment.unsynced:
        label = None if event == "replay" else Words("writing", "写入中")
        yield Arrow("fsync", "log", "wal", unsynced[-1], label, is_pending=True)
    if event == "restart" and moment.log:
        yield Arrow("read", "wal", "log", INDEX(moment.log[-1]), Words("read", "读取"))
    if not applied_index:
        return
    if event == "restart":
        yield Arrow("load", "database", "store", applied_index, Words("load", "载入"))
    elif event == "apply":
        yield Arrow("apply", "log", "store", applied_index)
    elif event == "replay":
        yield Arrow("replay", "wal", "store", applied_index, Words("replay", "重放"))
    elif event == "save":
        yield Arrow("save", "store", "database", applied_index, Words("save", "保存"))


def find_replayed(moment: Moment, unsaved: range, event: str) -> range:
    """Return the entries that a member replays in this step, or has to replay after its crash."""
    if moment.is_down:
        return unsaved
    if event == "replay":
        return range(unsaved.start, moment.store.last_index + 1)
    recovered_index = INDEX(moment.recovered) if moment.recovered else 0
    return range(moment.store.last_index + 1, min(unsaved.stop, recovered_index + 1))


def _list_numbers(indexes: range) -> str:
    return str(indexes[0]) if len(indexes) == 1 else f"{indexes[0]}–{indexes[-1]}"


def name_gap(indexes: range) -> Words:
    """Return the label of the entries that the database lacks."""
    if len(indexes) == 1:
        return NOT_SAVED
    return say("{i} not saved", "{i} 未保存", i=_list_numbers(indexes))


def announce_replay(indexes: range) -> Words:
    """Return the note beside the entries that the database lacks."""
    return say("a restart replays {i}", "重启要重放 {i}", i=_list_numbers(indexes))


@lru_cache(maxsize=256)
def list_reaches(row: str, index: int) -> tuple[Words, ...]:
    """Return how far a bar reaches, in ever fewer words."""
    forms = dict.fromkeys([REACHES[row], REACHES["snapshot"], Words("up to {i}", "到 {i}")])
    return tuple(say(*form, i=index) for form in forms)


def name_wal(member: str) -> Words:
    """Return the name of another member's row."""
    return say("{n}’s WAL", "{n} 的 WAL", n=member)


@lru_cache(maxsize=1024)
def describe_entry(index: int, command: str, term: int) -> Words:
    """Return an entry with its whole command."""
    text = spell_out(command) if command else EMPTY
    return say("entry {i} of term {t}: {c}", "条目 {i}（任期 {t}）：{c}", i=index, t=term, c=text)


def describe_moment(moment: Moment, commits: Commits, columns: Columns, event: str) -> Description:
    """Return the rows of the picture in words."""
    status = STATES[moment.status][0] if moment.status in STATES else Words("running", "运行中")
    memory = [Fact(status), Fact(WIPED)] if moment.is_down else [Fact(status)]
    rows = [*_describe_request(moment.request), StateRow(moment.member, tuple(memory), "memory")]
    if not moment.is_down:
        log = tuple(_describe_rows(moment.log, moment, commits, columns))
        rows.append(StateRow(ROW_NAMES["log"], log or (Fact(count_entries(0)),), "log"))
        rows.append(_describe_state("store", moment.store))
    wal = _describe_disk(moment.disk, moment, commits, columns)
    if unsynced := moment.unsynced:
        wal.append(Fact(say("a slot for {e}", "为{e} 留出的空位", e=name_entries(unsynced))))
    rows.append(StateRow(ROW_NAMES["wal"], tuple(wal), "wal"))
    rows += _describe_arrows(moment, event)
    if columns.newest:
        text = say("log indexes 1 to {i}", "日志索引 1 到 {i}", i=columns.newest)
        rows.append(StateRow(text, parts="indexes"))
    database = _describe_state("database", moment.database)
    if unsaved := commits.find_unsaved(moment):
        lag = say("{e} not saved", "{e} 未保存", e=name_entries(unsaved))
        facts = (*database.facts, Fact(lag), Fact(announce_replay(unsaved), "replay"))
        database = database._replace(facts=facts)
    rows += (database, _describe_state("snapshot", State(moment.disk.snapshot_index)))
    if moment.commit_index:
        text = say("committed up to entry {i}", "已提交到条目 {i}", i=moment.commit_index)
        rows.append(StateRow(text, parts="commit"))
    return (*rows, *_describe_peers(moment, commits, columns))


def _describe_request(request: Request | None) -> Iterator[StateRow]:
    if request is None:
        return
    facts = [Fact(spell_out(request.command)), Fact(OUTCOMES[request.outcome])]
    if request.value is not None:
        facts.append(Fact(say("reads {v}", "读到 {v}", v=spell_out(request.value))))
    yield StateRow(say("client {c}", "客户端 {c}", c=request.client), tuple(facts), "client")


def _describe_state(row: str, state: State) -> StateRow:
    reach = list_reaches(row, state.last_index)[0] if state.last_index else NOTHING[row]
    return StateRow(ROW_NAMES[row], tuple(map(Fact, (reach, *spell_values(state.kvs or ())))), row)


def _describe_rows(
    rows: Sequence[Row], moment: Moment, commits: Commits, columns: Columns
) -> Iterator[Fact]:
    count = count_rows(rows, columns.folded)
    if count:
        yield Fact(name_entries(range(INDEX(rows[0]), INDEX(rows[count - 1]) + 1)))
    for row in rows[count:]:
        _, index, kind, data = row
        yield _describe_command(index, spell_entry(kind, data), commits.holds(row, moment))


@lru_cache(maxsize=1024)
def _describe_command(index: int, command: str, is_committed: bool) -> Fact:  # noqa: FBT001 - a cached call is quicker without keywords
    text = say("entry {i} {c}", "条目 {i} {c}", i=index, c=spell_out(command) if command else EMPTY)
    return Fact(
        text
        if is_committed
        else say("{e} (not known to be committed)", "{e}（尚不知是否已提交）", e=text)
    )


def _describe_disk(disk: Disk, moment: Moment, commits: Commits, columns: Columns) -> list[Fact]:
    facts = list(_describe_rows(disk.rows, moment, commits, columns))
    if disk.snapshot_index:
        text = say(
            "{e} before the snapshot at {i}",
            "快照（到条目 {i}）之前有 {e}",
            e=count_entries(len(disk.covered)),
            i=disk.snapshot_index,
        )
        facts.insert(0, Fact(text))
    return facts or [Fact(count_entries(0))]


def _describe_arrows(moment: Moment, event: str) -> Iterator[StateRow]:
    for arrow in list_arrows(moment, event):
        if arrow.label:
            text = say("{a}: entry {i}", "{a}：条目 {i}", a=arrow.label, i=arrow.entry)
            yield StateRow(text, parts=" ".join(sorted(PARTS.owners(f"arrow/{arrow.name}"))))


def _describe_peers(moment: Moment, commits: Commits, columns: Columns) -> Iterator[StateRow]:
    statuses = dict(moment.statuses)
    arriving = dict(moment.arriving)
    for name, disk in moment.peers:
        facts = _describe_disk(disk, moment, commits, columns)
        if name in arriving:
            count = count_entries(arriving[name])
            facts.append(Fact(say("{e} on the way", "{e}传输中", e=count)))
        if statuses[name] in STATES:
            facts.append(Fact(STATES[statuses[name]][0]))
        yield StateRow(name_wal(name), tuple(facts), "peers")
