"""Captions that etcd adds to Raft's: the applied request, and its effect on revision, leases and
watches.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from k8sedu.etcd.views.member import request_captions
from k8sedu.etcd.views.txn.rows import compare_text
from k8sedu.language import Words
from k8sedu.trace import Frozen, Step

Say = Callable[[str, Frozen], Words]


def sentence(steps: Sequence[Step]) -> Words | None:
    """Return the caption of the last of these steps that has one; several applied entries share one
    caption.
    """
    captioned = [step for step in steps if step.kind in SENTENCES]
    if not captioned:
        return None
    applied = [step for step in captioned if "index" in step.detail and "changed" in step.detail]
    if len(applied) > 1:
        first = applied[0].detail["index"]
        last = applied[-1].detail["index"]
        revision = applied[-1].detail["revision"]
        actor = applied[0].actor
        return Words(
            f"**{actor} applies entries {first} to {last}**: revision {revision}.",
            f"**{actor} 应用第 {first} 到 {last} 条日志**：修订版本 {revision}。",
        )
    step = captioned[-1]
    return SENTENCES[step.kind](step.actor, step.detail)


def _applied(command: str) -> Say:
    """Return a function that captions an applied entry with its command and the revision."""

    def say(actor: str, d: Frozen) -> Words:
        defaults = {"key": "", "value": "", "lease": 0, "ttl_s": 0, "at": 0, "remaining_s": 0}
        line = command.format(**{**defaults, **d}).strip()
        if "error" in d:
            return Words(
                f"**{actor} rejects {line}**: {d['error']}.",
                f"**{actor} 拒绝 {line}**：{d['error']}。",
            )
        verb_en, verb_zh = ("is now", "变为") if d["changed"] else ("stays", "仍是")
        revision = d["revision"]
        return Words(
            f"**{actor} applies {line}**; its revision {verb_en} {revision}.",
            f"**{actor} 应用 {line}**；它的修订版本 {verb_zh} {revision}。",
        )

    return say


def _txn(actor: str, d: Frozen) -> Words:
    if "error" in d:
        return Words(
            f"**{actor} rejects the transaction**: {d['error']}.",
            f"**{actor} 拒绝该事务**：{d['error']}。",
        )
    rows = d["account"]["txn"]["compare"]
    asked = compare_text(rows[0]) if rows else "nothing"
    if len(rows) > 1:
        asked += " …"
    branch = "then" if d["succeeded"] else "else"
    revision = d["revision"]
    en = f"**{actor} applies a transaction**: if {asked}, so {branch} runs; revision {revision}."
    zh = f"**{actor} 应用一个事务**：if {asked}，执行 {branch}；修订版本 {revision}。"
    return Words(en, zh)


def _empty(actor: str, d: Frozen) -> Words:
    return Words(
        f"**{actor} applies an empty entry**: a new term, no new revision ({d['revision']}).",
        f"**{actor} 应用空条目**：任期变了，修订版本不变（{d['revision']}）。",
    )


def _keep_alive(actor: str, d: Frozen) -> Words:
    ttl_s = d["ttl_s"]
    lease = d["lease"]
    if not ttl_s:
        return Words(
            f"**Lease {lease} no longer exists** on {actor}.",
            f"**{actor} 上已没有租约 {lease}**。",
        )
    return Words(
        f"**{actor} renews lease {lease}** for {ttl_s} s; this writes nothing to the log.",
        f"**{actor} 把租约 {lease} 重新计时** {ttl_s} 秒；不写日志。",
    )


def _promoted(actor: str, d: Frozen) -> Words:
    count = len(d["leases"])
    return Words(
        f"**{actor} now counts down the leases**, each from its full TTL ({count} in total).",
        f"**{actor} 开始为租约倒计时**，全部从头计时：共 {count} 个。",
    )


def _event(actor: str, d: Frozen) -> Words:
    last = d["last"]
    first = d["first"]
    which = f"revision {first}" if first == last else f"revisions {first} to {last}"
    member = d["member"]
    return Words(
        f"**{actor} receives {which}** from {member}.",
        f"**{actor} 从 {member} 收到**修订版本 {first} 到 {last} 的变化。",
    )


def _revoked(actor: str, d: Frozen) -> Words:
    lease = d["lease"]
    if "error" in d:
        return Words(
            f"**{actor} cannot revoke lease {lease}**: {d['error']}.",
            f"**{actor} 无法结束租约 {lease}**：{d['error']}。",
        )
    if not d["changed"]:
        return Words(
            f"**{actor} revokes lease {lease}**; it had no keys.",
            f"**{actor} 结束租约 {lease}**；它没有键。",
        )
    revision = d["revision"]
    return Words(
        f"**{actor} revokes lease {lease}**: all its keys are deleted as revision {revision}.",
        f"**{actor} 结束租约 {lease}**：其上的键在修订版本 {revision} 中一起删除。",
    )


def _alarm(actor: str, d: Frozen) -> Words:
    if d["action"] == "ACTIVATE":
        return Words(
            f"**The database has reached its quota.** {actor} rejects puts until the alarm"
            f" {d['alarm']} is disarmed.",
            f"**数据库达到配额。** 在解除警报 {d['alarm']} 之前，{actor} 拒绝写入。",
        )
    if d["action"] == "DEACTIVATE":
        return Words(
            f"**The alarm is disarmed:** {actor} accepts puts again.",
            f"**警报已解除：** {actor} 重新接受写入。",
        )
    return Words(f"**{actor} lists the alarms.**", f"**{actor} 列出警报。**")


def _sent_late(actor: str, d: Frozen) -> Words:
    if "to" in d:
        return Words(
            f"**{actor} now knows the leader:** it forwards the pending write to {d['to']}.",
            f"**{actor} 现在知道谁是领导者了：** 把一直在等待的写入转给 {d['to']}。",
        )
    return Words(
        f"**{actor} is now leader:** the pending write becomes entry {d['index']}.",
        f"**{actor} 成为领导者：** 一直在等待的写入成为第 {d['index']} 条日志。",
    )


def _describe_lost_lease(actor: str, d: Frozen) -> Words:
    if d.get("gave_up"):
        return Words(
            f"**{actor} gives up lease {d['lease']}:** no renewal was confirmed in time.",
            f"**{actor} 放弃租约 {d['lease']}：** 续约没有及时得到确认。",
        )
    return Words(
        f"**{actor} learns that lease {d['lease']} no longer exists.**",
        f"**{actor} 得知租约 {d['lease']} 已失效。**",
    )


SENTENCES: dict[str, Say] = {
    **request_captions.SENTENCES,
    "put": _applied("put {key} {value}"),
    "delete_range": _applied("delete {key}"),
    "compact": _applied("compact {at}"),
    "lease_grant": _applied("grant {lease} {ttl_s}"),
    "lease_checkpoint": _applied("checkpoint {lease} {remaining_s}"),
    "lease_revoke": _revoked,
    "txn": _txn,
    "empty_entry": _empty,
    "keep_alive": _keep_alive,
    "keep_alive_sent": lambda actor, d: Words(
        f"**{actor} sends a keep-alive** for lease {d['lease']} to {d['to']}.",
        f"**{actor} 为租约 {d['lease']} 发送续约** 给 {d['to']}。",
    ),
    "lessor_promoted": _promoted,
    "lessor_demoted": lambda actor, _: Words(
        f"**{actor} is no longer leader**, so it stops counting down.",
        f"**{actor} 不再是领导者**，停止为租约倒计时。",
    ),
    "lease_expired": lambda actor, d: Words(
        f"**Lease {d['lease']} has expired**; {actor} proposes to revoke it.",
        f"**租约 {d['lease']} 到期**；{actor} 提出撤销。",
    ),
    "propose_lease_end": lambda actor, d: Words(
        f"**{actor} proposes to revoke lease {d['lease']}**, as a log entry.",
        f"**{actor} 提出撤销租约 {d['lease']}**，作为日志条目。",
    ),
    "alarm": _alarm,
    "propose_waiting": _sent_late,
    "propose_checkpoint": lambda actor, d: Words(
        f"**{actor} stores the remaining time of lease {d['lease']}**, as a log entry.",
        f"**{actor} 保存租约 {d['lease']} 的剩余时间**，作为日志条目。",
    ),
    "member_change": lambda actor, d: Words(
        f"**{actor} applies a membership change:** {d['change']}.",
        f"**{actor} 应用成员变更：** {d['change']}。",
    ),
    "client_pause": lambda actor, _: Words(
        f"**{actor} is paused**, like a process in a long garbage collection. It stops renewing"
        " leases.",
        f"**{actor} 暂停**，好比进程在做很长的 GC；不再续约。",
    ),
    "client_resume": lambda actor, _: Words(
        f"**{actor} resumes.** It is unaware of the pause and believes that it still holds its"
        " leases.",
        f"**{actor} 恢复运行。** 对它来说时间没有流逝：它以为租约都还在。",
    ),
    "lease_lost": _describe_lost_lease,
    "entries_skipped": lambda actor, d: Words(
        f"**{actor} skips entries {d['first']} to {d['last']}**: they are already in its database.",
        f"**{actor} 跳过第 {d['first']} 到 {d['last']} 条**：数据库里已经有了。",
    ),
    "client_crash": lambda actor, _: Words(
        f"**{actor} crashes**; its leases are no longer renewed.",
        f"**{actor} 崩溃**；不再续约。",
    ),
    "client_restart": lambda actor, _: Words(
        f"**{actor} restarts** without any state.", f"**{actor} 重新启动**，没有任何状态。"
    ),
    "watch_event": _event,
    "watch_response": lambda actor, d: Words(
        f"**{actor} sends {d['client']} the changes** up to revision {d['last']}.",
        f"**{actor} 向 {d['client']} 推送**到修订版本 {d['last']} 的变化。",
    ),
    "watch_created": lambda actor, d: Words(
        f"**The watch of {actor} is open**, starting at revision {d['start_revision']}.",
        f"**{actor} 的监视（watch）已建立**，从修订版本 {d['start_revision']} 开始。",
    ),
    "watch_reconnect": lambda actor, d: Words(
        f"**{actor} moves its watch to {d['to']}** and resumes where it left off.",
        f"**{actor} 把监视转到 {d['to']}**，从断点继续。",
    ),
    "watch_canceled": lambda actor, d: Words(
        f"**The watch of {actor} is cancelled**: {d['reason']}.",
        f"**{actor} 的监视被取消**：{d['reason']}。",
    ),
    "snapshot_installed": lambda actor, d: Words(
        f"**{actor} loads the leader's snapshot**: revision {d['revision']}.",
        f"**{actor} 载入领导者的快照**：修订版本 {d['revision']}。",
    ),
}
"""Kind of etcd's own steps → its caption."""
