"""Captions that etcd adds to Raft's: the applied request, and its effect on revision, leases and
watches.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from k8sedu.etcd.errors import NoLeaderError
from k8sedu.etcd.views.member import request_captions
from k8sedu.etcd.views.member.request_captions import describe_dropped_proposal
from k8sedu.etcd.views.txn.rows import compare_text
from k8sedu.language import Words, say
from k8sedu.trace import Frozen, Step

CaptionWriter = Callable[[str, Frozen], Words]


def sentence(steps: Sequence[Step]) -> Words | None:
    """Return the caption of the last of these steps that has one; several applied entries share one
    caption.
    """
    captioned_steps = [step for step in steps if step.kind in SENTENCES]
    if not captioned_steps:
        return None
    # Only a step that applies a log entry has both details.
    entry_steps = [
        step for step in captioned_steps if "index" in step.detail and "changed" in step.detail
    ]
    if len(entry_steps) > 1:
        first = entry_steps[0].detail["index"]
        last = entry_steps[-1].detail["index"]
        revision = entry_steps[-1].detail["revision"]
        actor = entry_steps[0].actor
        return Words(
            f"**{actor} applies entries {first} to {last}**: revision {revision}.",
            f"**{actor} 应用第 {first} 到 {last} 条日志**：修订版本 {revision}。",
        )
    step = captioned_steps[-1]
    return SENTENCES[step.kind](step.actor, step.detail)


def _make_entry_describer(template: str) -> CaptionWriter:
    """Return a function that captions an applied entry with its command and the revision."""

    def describe(actor: str, detail: Frozen) -> Words:
        defaults = {"key": "", "value": "", "lease": 0, "ttl_s": 0, "at": 0, "remaining_s": 0}
        command = template.format(**{**defaults, **detail}).strip()
        if "error" in detail:
            return Words(
                f"**{actor} rejects {command}**: {detail['error']}.",
                f"**{actor} 拒绝 {command}**：{detail['error']}。",
            )
        verb_en, verb_zh = ("is now", "变为") if detail["changed"] else ("stays", "仍是")
        revision = detail["revision"]
        return Words(
            f"**{actor} applies {command}**; its revision {verb_en} {revision}.",
            f"**{actor} 应用 {command}**；它的修订版本 {verb_zh} {revision}。",
        )

    return describe


def _describe_txn(actor: str, detail: Frozen) -> Words:
    if "error" in detail:
        return Words(
            f"**{actor} rejects the transaction**: {detail['error']}.",
            f"**{actor} 拒绝该事务**：{detail['error']}。",
        )
    compares = detail["account"]["txn"]["compare"]
    condition = compare_text(compares[0]) if compares else "nothing"
    if len(compares) > 1:
        condition += " …"
    branch = "then" if detail["succeeded"] else "else"
    revision = detail["revision"]
    en = (
        f"**{actor} applies a transaction**: if {condition}, so {branch} runs; revision {revision}."
    )
    zh = f"**{actor} 应用一个事务**：if {condition}，执行 {branch}；修订版本 {revision}。"
    return Words(en, zh)


def _describe_empty_entry(actor: str, detail: Frozen) -> Words:
    return Words(
        f"**{actor} applies an empty entry**: a new term, no new revision ({detail['revision']}).",
        f"**{actor} 应用空条目**：任期变了，修订版本不变（{detail['revision']}）。",
    )


def _describe_keep_alive(actor: str, detail: Frozen) -> Words:
    ttl_s = detail["ttl_s"]
    lease = detail["lease"]
    if not ttl_s:
        return Words(
            f"**Lease {lease} no longer exists** on {actor}.",
            f"**{actor} 上已没有租约 {lease}**。",
        )
    return Words(
        f"**{actor} renews lease {lease}** for {ttl_s} s; this writes nothing to the log.",
        f"**{actor} 把租约 {lease} 重新计时** {ttl_s} 秒；不写日志。",
    )


def _describe_lease_proposal(proposal: Words, caption: Words, actor: str, detail: Frozen) -> Words:
    if "transferee" in detail:
        return describe_dropped_proposal(actor, detail, say(*proposal, lease=detail["lease"]))
    return say(*caption, n=actor, lease=detail["lease"])


def _describe_promotion(actor: str, detail: Frozen) -> Words:
    count = len(detail["leases"])
    return Words(
        f"**{actor} now counts down the leases**, each from its full TTL ({count} in total).",
        f"**{actor} 开始为租约倒计时**，全部从头计时：共 {count} 个。",
    )


def _describe_watch_event(actor: str, detail: Frozen) -> Words:
    last = detail["last"]
    first = detail["first"]
    revisions = f"revision {first}" if first == last else f"revisions {first} to {last}"
    member = detail["member"]
    return Words(
        f"**{actor} receives {revisions}** from {member}.",
        f"**{actor} 从 {member} 收到**修订版本 {first} 到 {last} 的变化。",
    )


def _describe_watch_move(actor: str, detail: Frozen) -> Words:
    left = detail["left"]
    en = f"**{actor} moves its watch to {detail['to']}**"
    zh = f"**{actor} 把监视转到 {detail['to']}**"
    if detail["why"] == NoLeaderError.message:
        en += f", because {left} has no leader"
        zh += f"，因为 {left} 没有领导者"
    revisions = {revision for _, revision in detail["watches"]}
    # A watch that was never confirmed has no revision yet, and several watches may differ.
    if len(revisions) > 1 or 0 in revisions:
        return Words(f"{en}.", f"{zh}。")
    (first,) = revisions
    return Words(
        f"{en}. It asks for the changes from revision {first} on.",
        f"{zh}。它请求从修订版本 {first} 开始的变化。",
    )


def _describe_canceled_watch(actor: str, detail: Frozen) -> Words:
    en = zh = detail["reason"]
    if oldest := detail["compact_revision"]:
        en = f"it needs changes from before revision {oldest}, which compaction has discarded"
        zh = f"它需要修订版本 {oldest} 之前的变化，而这些变化已被压缩"
    return Words(
        f"**The watch of {actor} is canceled**: {en}.", f"**{actor} 的监视被取消**：{zh}。"
    )


def _describe_revocation(actor: str, detail: Frozen) -> Words:
    lease = detail["lease"]
    if "error" in detail:
        return Words(
            f"**{actor} cannot revoke lease {lease}**: {detail['error']}.",
            f"**{actor} 无法结束租约 {lease}**：{detail['error']}。",
        )
    if not detail["changed"]:
        return Words(
            f"**{actor} revokes lease {lease}**; it had no keys.",
            f"**{actor} 结束租约 {lease}**；它没有键。",
        )
    revision = detail["revision"]
    return Words(
        f"**{actor} revokes lease {lease}**: all its keys are deleted as revision {revision}.",
        f"**{actor} 结束租约 {lease}**：其上的键在修订版本 {revision} 中一起删除。",
    )


def _describe_alarm(actor: str, detail: Frozen) -> Words:
    if detail["action"] == "ACTIVATE":
        return Words(
            f"**The database has reached its quota.** {actor} rejects puts until the alarm"
            f" {detail['alarm']} is disarmed.",
            f"**数据库达到配额。** 在解除警报 {detail['alarm']} 之前，{actor} 拒绝写入。",
        )
    if detail["action"] == "DEACTIVATE":
        return Words(
            f"**The alarm is disarmed:** {actor} accepts puts again.",
            f"**警报已解除：** {actor} 重新接受写入。",
        )
    return Words(f"**{actor} lists the alarms.**", f"**{actor} 列出警报。**")


def _describe_pending_write(actor: str, detail: Frozen) -> Words:
    if "to" in detail:
        return Words(
            f"**{actor} now knows the leader:** it forwards the pending write to {detail['to']}.",
            f"**{actor} 现在知道谁是领导者了：** 把一直在等待的写入转给 {detail['to']}。",
        )
    return Words(
        f"**{actor} is now leader:** the pending write becomes entry {detail['index']}.",
        f"**{actor} 成为领导者：** 一直在等待的写入成为第 {detail['index']} 条日志。",
    )


def _describe_lost_lease(actor: str, detail: Frozen) -> Words:
    if detail.get("gave_up"):
        return Words(
            f"**{actor} gives up lease {detail['lease']}:** no renewal was confirmed in time.",
            f"**{actor} 放弃租约 {detail['lease']}：** 续约没有及时得到确认。",
        )
    return Words(
        f"**{actor} learns that lease {detail['lease']} no longer exists.**",
        f"**{actor} 得知租约 {detail['lease']} 已失效。**",
    )


SENTENCES: dict[str, CaptionWriter] = {
    **request_captions.SENTENCES,
    "put": _make_entry_describer("put {key} {value}"),
    "delete_range": _make_entry_describer("delete {key}"),
    "compact": _make_entry_describer("compact {at}"),
    "lease_grant": _make_entry_describer("grant {lease} {ttl_s}"),
    "lease_checkpoint": _make_entry_describer("checkpoint {lease} {remaining_s}"),
    "lease_revoke": _describe_revocation,
    "txn": _describe_txn,
    "empty_entry": _describe_empty_entry,
    "keep_alive": _describe_keep_alive,
    "keep_alive_sent": lambda actor, detail: Words(
        f"**{actor} sends a keep-alive** for lease {detail['lease']} to {detail['to']}.",
        f"**{actor} 为租约 {detail['lease']} 发送续约** 给 {detail['to']}。",
    ),
    "lessor_promoted": _describe_promotion,
    "lessor_demoted": lambda actor, _: Words(
        f"**{actor} is no longer leader**, so it stops counting down.",
        f"**{actor} 不再是领导者**，停止为租约倒计时。",
    ),
    "lease_expired": lambda actor, detail: Words(
        f"**Lease {detail['lease']} has expired**; {actor} proposes to revoke it.",
        f"**租约 {detail['lease']} 到期**；{actor} 提出撤销。",
    ),
    "propose_lease_end": partial(
        _describe_lease_proposal,
        Words("the revocation of lease {lease}", "撤销租约 {lease} 的请求"),
        Words(
            "**{n} proposes to revoke lease {lease}**, as a log entry.",
            "**{n} 提出撤销租约 {lease}**，作为日志条目。",
        ),
    ),
    "alarm": _describe_alarm,
    "propose_waiting": _describe_pending_write,
    "propose_checkpoint": partial(
        _describe_lease_proposal,
        Words("the checkpoint of lease {lease}", "租约 {lease} 的检查点"),
        Words(
            "**{n} stores the remaining time of lease {lease}**, as a log entry.",
            "**{n} 保存租约 {lease} 的剩余时间**，作为日志条目。",
        ),
    ),
    "member_change": lambda actor, detail: Words(
        f"**{actor} applies a membership change:** {detail['change']}.",
        f"**{actor} 应用成员变更：** {detail['change']}。",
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
    "entries_skipped": lambda actor, detail: Words(
        f"**{actor} skips entries {detail['first']} to {detail['last']}**: they are already in its database.",
        f"**{actor} 跳过第 {detail['first']} 到 {detail['last']} 条**：数据库里已经有了。",
    ),
    "client_crash": lambda actor, _: Words(
        f"**{actor} crashes**; its leases are no longer renewed.",
        f"**{actor} 崩溃**；不再续约。",
    ),
    "client_restart": lambda actor, _: Words(
        f"**{actor} restarts** without any state.", f"**{actor} 重新启动**，没有任何状态。"
    ),
    "watch_event": _describe_watch_event,
    "watch_response": lambda actor, detail: Words(
        f"**{actor} sends {detail['client']} the changes** up to revision {detail['last']}.",
        f"**{actor} 向 {detail['client']} 推送**到修订版本 {detail['last']} 的变化。",
    ),
    "watch_created": lambda actor, detail: Words(
        f"**The watch of {actor} is open**, starting at revision {detail['start_revision']}.",
        f"**{actor} 的监视（watch）已建立**，从修订版本 {detail['start_revision']} 开始。",
    ),
    "watch_reconnect": _describe_watch_move,
    "watch_canceled": _describe_canceled_watch,
    "snapshot_installed": lambda actor, detail: Words(
        f"**{actor} loads the leader's snapshot**: revision {detail['revision']}.",
        f"**{actor} 载入领导者的快照**：修订版本 {detail['revision']}。",
    ),
}
"""Kind of etcd's own steps → its caption."""
