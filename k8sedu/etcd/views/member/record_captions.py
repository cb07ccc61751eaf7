"""A member's records in words, for both its picture and `explain`.

Each function reads one record of `k8sedu.etcd.member_decisions`, and no other state.
"""

from k8sedu.etcd.member_decisions import (
    CrashRecord,
    InstallRecord,
    QuotaRecord,
    ReplayRecord,
    SnapshotRecord,
    StartRecord,
    TimeoutRecord,
    WriteRecord,
)
from k8sedu.etcd.views.member.entry_names import inflect_entries, list_entries_after
from k8sedu.language import Words, duration, plural, say, sentences

LONG_WAL = 20
"""From this number of entries on, the caption of a restart says why the WAL is so long."""


def describe_lost_entries(name: str, crash: CrashRecord) -> Words | None:
    """Return which entries a crash has removed from a member's log, if any."""
    if confirmed := list_entries_after(crash["wal_index"], crash["synced_index"]):
        if crash["saved_index"] > crash["wal_index"]:
            return say(
                "{n}’s WAL loses {e}, confirmed too early by the disk. Its database falls back too.",
                "{n} 的 WAL 丢失了磁盘过早确认的{e}，数据库也随之回退。",
                n=name,
                **inflect_entries(confirmed),
            )
        return say(
            "{n}’s WAL loses {e}: the disk had confirmed {it} too early.",
            "{n} 的 WAL 丢失了{e}：磁盘过早地确认了{it}。",
            n=name,
            **inflect_entries(confirmed),
        )
    if unsynced := list_entries_after(crash["synced_index"], crash["log_index"]):
        return say(
            "{n} loses {e}, because the fsync had not finished.",
            "fsync 还没有完成，所以 {n} 丢失了{e}。",
            n=name,
            **inflect_entries(unsynced),
        )
    return None


def describe_unsaved_entries(name: str, crash: CrashRecord) -> Words | None:
    """Return which applied entries only the WAL has kept through a crash, if any."""
    last = min(crash["applied_index"], crash["wal_index"])
    unsaved = list_entries_after(crash["database_index"], last)
    if not unsaved:
        return None
    return say(
        "{n} had applied {e} only in memory: its WAL has {it}, but its database does not. The"
        " database is saved every 100 ms.",
        "{n} 只在内存中应用了{e}：WAL 里有{it}，数据库里没有。数据库每 100 毫秒保存一次。",
        n=name,
        **inflect_entries(unsaved),
    )


def describe_start(
    name: str, start: StartRecord, crash: CrashRecord, *, snapshot_count: int
) -> Words:
    """Return what a member has read from its disk at a restart."""
    words = {"n": name, "r": start["revision"], "old": crash["revision"]}
    lead = say(
        "{n} restarts from its database, at revision {r}.",
        "{n} 从数据库重启，修订版本是 {r}。",
        **words,
    )
    if start["revision"] < crash["revision"]:
        lead = say(
            "{n} restarts from its database, at revision {r}; before the crash, it was at {old}.",
            "{n} 从数据库重启，修订版本是 {r}；崩溃前是 {old}。",
            **words,
        )
    entries = list_entries_after(start["snapshot_index"], start["wal_index"])
    if not entries:
        return lead
    reading = say("It reads {e} from its WAL.", "它从 WAL 读取{e}。", **inflect_entries(entries))
    if start["snapshot_index"]:
        reading = say(
            "It reads only {e} from its WAL, because a snapshot covers the earlier ones.",
            "它只从 WAL 读取{e}，因为快照涵盖了更早的条目。",
            **inflect_entries(entries),
        )
    elif len(entries) >= LONG_WAL:
        reading = say(
            "It reads all {k} entries of its WAL, because it has no snapshot (snapshot_count={c}).",
            "它没有快照（snapshot_count={c}），所以读取 WAL 中的全部 {k} 个条目。",
            k=len(entries),
            c=snapshot_count,
        )
    return sentences(lead, reading)


def describe_replay(name: str, replay: ReplayRecord) -> Words:
    """Return which entries a member has applied from its own WAL."""
    return say(
        "{n} has replayed {e} from its WAL, because its database lacked {it}. Its revision is now"
        " {r}.",
        "{n} 已从 WAL 重放{e}，因为数据库里没有{it}。它的修订版本现在是 {r}。",
        n=name,
        r=replay["revision"],
        **inflect_entries(range(replay["first"], replay["last"] + 1)),
    )


def describe_snapshot(snapshot: SnapshotRecord) -> Words:
    """Return why a member has taken a snapshot, and what it keeps for slow followers."""
    words = {"n": snapshot["member"], "i": snapshot["index"], "c": snapshot["snapshot_count"]}
    lead = say(
        "{n} takes a snapshot up to entry {i}, as the script asks.",
        "{n} 按脚本的要求生成快照，到条目 {i} 为止。",
        **words,
    )
    if snapshot["reason"] == "snapshot_count":
        lead = say(
            "{n} takes a snapshot up to entry {i}, as it does after every {k} (snapshot_count).",
            "{n} 生成快照，到条目 {i} 为止；它每应用 {c} 个条目就生成一次（snapshot_count）。",
            k=plural(snapshot["snapshot_count"], "entry", "entries"),
            **words,
        )
    kept = Words(
        "Its Raft log keeps none of these entries for slow followers (catch_up_entries=0).",
        "它的 Raft 日志不为落后的跟随者保留其中任何条目（catch_up_entries=0）。",
    )
    if count := snapshot["catch_up_entries"]:
        kept = say(
            "Its Raft log keeps at most {k} of these entries for slow followers"
            " (catch_up_entries).",
            "它的 Raft 日志最多为落后的跟随者保留其中 {k} 个条目（catch_up_entries）。",
            k=count,
        )
    return sentences(lead, kept)


def explain_install(name: str, install: InstallRecord) -> Words:
    """Return why a leader has sent a snapshot instead of entries."""
    return say(
        "{leader}’s Raft log no longer had the entries up to {dropped_index}, and {n} needed some"
        " of them.",
        "{leader} 的 Raft 日志里已没有 {dropped_index} 及之前的条目，而 {n} 需要其中一些。",
        n=name,
        **install,
    )


def describe_write(name: str, write: WriteRecord) -> Words:
    """Return how long a write to the WAL takes, and which setting decides that."""
    return say(
        "{n} begins a write to its WAL, for which its disk needs {t} ({setting}).",
        "{n} 开始写 WAL，它的磁盘写一次需要 {t}（{setting}）。",
        n=name,
        t=duration(write["end_us"] - write["start_us"]),
        setting="disk_ms" if write["fault"] is None else "slow_disk",
    )


def explain_quota(quota: QuotaRecord) -> Words:
    """Return why a member refuses a write, and what it does instead."""
    return say(
        "Its database takes {size_bytes} bytes, and this write does not fit within the quota of"
        " {quota_bytes} (quota_bytes). It proposes the alarm NOSPACE instead.",
        "它的数据库占用 {size_bytes} 字节，{quota_bytes} 字节的配额容不下这次写入"
        "（quota_bytes）。它转而提议 NOSPACE 警报。",
        **quota,
    )


def describe_timeout(name: str, timeout: TimeoutRecord) -> Words:
    """Return after what time a member gives up a request."""
    return say(
        "{n} gives up {c}’s request. A member waits {t}: 5 s, plus two election timeouts of {e}.",
        "{n} 放弃了 {c} 的请求。成员最多等待 {t}：5 秒，加上两个 {e}的选举超时。",
        n=name,
        c=timeout["client"],
        t=duration(timeout["timeout_us"]),
        e=duration(timeout["election_us"]),
    )
