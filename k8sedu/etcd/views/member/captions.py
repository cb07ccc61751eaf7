"""Captions that etcd adds to Raft's: the applied request, and its effect on revision, leases and
watches.
"""

from collections.abc import Callable, Sequence
from functools import partial

from k8sedu.etcd.errors import NoLeaderError
from k8sedu.etcd.run_frames import cluster_frame_of, get_decisions
from k8sedu.etcd.views.key_labels import printable
from k8sedu.etcd.views.member import request_captions
from k8sedu.etcd.views.member.entry_names import describe_change, inflect_entries
from k8sedu.etcd.views.member.request_captions import describe_dropped_proposal
from k8sedu.etcd.views.txn.rows import compare_text
from k8sedu.language import Words, join_with_and, plural, say, sentences
from k8sedu.trace import Frozen, Step

type CaptionWriter = Callable[[str, Frozen], Words]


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
    return SENTENCES[step.kind](step.actor, Frozen(step.detail, **_read_facts(step)))


def _read_facts(step: Step) -> dict[str, object]:
    """Return what a caption needs from the frame. Without a frame, it leaves those clauses out."""
    if step.frame is None:
        return {}
    frame = cluster_frame_of(step)
    if client := frame["clients"].get(step.actor):
        return {"kept_leases": tuple(lease for lease, _ in client["leases"])}
    node = frame["nodes"].get(step.actor)
    if node is None:
        return {}
    quota = get_decisions(node).get("quota")
    is_refused = quota is not None and quota["request"] == step.detail.get("request")
    return {
        "quota": quota if is_refused else None,
        "has_checkpoints": any(lease["checkpoint_s"] for lease in node["leases"].values()),
    }


def _make_entry_describer(template: str) -> CaptionWriter:
    """Return a function that captions an applied entry with its command and the revision."""

    def describe(actor: str, detail: Frozen) -> Words:
        defaults = {"key": "", "value": "", "lease": 0, "ttl_s": 0, "at": 0, "remaining_s": 0}
        command = template.format(**{**defaults, **detail}).strip()
        if range_end := detail.get("range_end"):
            command += f" to {printable(range_end)}"
        if "key" in detail and detail.get("lease"):
            command += f" lease {detail['lease']}"
        if "error" in detail:
            return Words(
                f"**{actor} rejects {command}**: {detail['error']}.",
                f"**{actor} 拒绝 {command}**：{detail['error']}。",
            )
        verb_en, verb_zh = ("is now", "变为") if detail["changed"] else ("stays", "仍是")
        revision = detail["revision"]
        return Words(
            f"**{actor} applies {command}**; its revision {verb_en} {revision}.",
            f"**{actor} 应用 {command}**；它的修订版本{verb_zh} {revision}。",
        )

    return describe


def _describe_txn(actor: str, detail: Frozen) -> Words:
    if "error" in detail:
        return Words(
            f"**{actor} rejects the transaction**: {detail['error']}.",
            f"**{actor} 拒绝该事务**：{detail['error']}。",
        )
    compares = detail["account"]["txn"]["compare"]
    words = {"n": actor, "r": detail["revision"]}
    if not compares:
        return say(
            "**{n} applies a transaction** without a condition; revision {r}.",
            "**{n} 应用一个没有条件的事务**；修订版本 {r}。",
            **words,
        )
    condition = Words("its condition", "它的条件")
    if len(compares) == 1:
        condition = say("“{c}”", "“{c}”", c=compare_text(compares[0]))
    if detail["succeeded"]:
        return say(
            "**{n} applies a transaction**: {c} is true, so the then branch runs; revision {r}.",
            "**{n} 应用一个事务**：{c}成立，执行 then 分支；修订版本 {r}。",
            c=condition,
            **words,
        )
    return say(
        "**{n} applies a transaction**: {c} is false, so the else branch runs; revision {r}.",
        "**{n} 应用一个事务**：{c}不成立，执行 else 分支；修订版本 {r}。",
        c=condition,
        **words,
    )


def _describe_empty_entry(actor: str, detail: Frozen) -> Words:
    return say(
        "**{n} applies an empty entry** of term {term}; its revision stays {revision}.",
        "**{n} 应用任期 {term} 的空条目**；它的修订版本仍是 {revision}。",
        n=actor,
        **detail,
    )


def _describe_keep_alive(actor: str, detail: Frozen) -> Words:
    ttl_s = detail["ttl_s"]
    lease = detail["lease"]
    if not ttl_s:
        return Words(
            f"**{actor} has no lease {lease}** to renew.",
            f"**{actor} 上没有租约 {lease}**，无法续约。",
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
    if not count:
        return say("{n} has no lease to count down.", "{n} 没有需要倒计时的租约。", n=actor)
    words = {"n": actor, "k": count, "leases": plural(count, "lease")}
    if detail.get("has_checkpoints"):
        return say(
            "**{n} now counts down {leases}.** A countdown restarts from its last checkpoint.",
            "**{n} 开始为 {k} 个租约倒计时。** 倒计时从上一个检查点重新开始。",
            **words,
        )
    return say(
        "**{n} now counts down {leases}.** A new leader starts again from the full TTL.",
        "**{n} 开始为 {k} 个租约倒计时。** 新领导者从完整的 TTL 重新计时。",
        **words,
    )


def _make_client_describer(lead: Words, effect: Words) -> CaptionWriter:
    """Return a function that captions a client's fault, with its effect if it renews leases."""

    def describe(actor: str, detail: Frozen) -> Words:
        leases = detail.get("kept_leases")
        if not leases:
            return say(*lead, n=actor)
        noun = Words("lease" if len(leases) == 1 else "leases", "租约")
        names = say("{noun} {ids}", "{noun} {ids}", noun=noun, ids=join_with_and(leases))
        return sentences(say(*lead, n=actor), say(*effect, leases=names))

    return describe


def _describe_watch_event(actor: str, detail: Frozen) -> Words:
    last = detail["last"]
    first = detail["first"]
    revisions = f"revision {first}" if first == last else f"revisions {first} to {last}"
    numbers = str(first) if first == last else f"{first} 到 {last}"
    member = detail["member"]
    return Words(
        f"**{actor} receives {revisions}** from {member}.",
        f"**{actor} 从 {member} 收到**修订版本 {numbers} 的变化。",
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
    if len(revisions) != 1 or 0 in revisions:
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
            f"**{actor} applies the alarm {detail['alarm']}.** An alarm blocks puts until it is"
            " disarmed; compact and defrag do not disarm it.",
            f"**{actor} 应用警报 {detail['alarm']}。** 警报在解除之前会阻止 put；compact 和 defrag"
            " 不会解除警报。",
        )
    if detail["action"] == "DEACTIVATE":
        return Words(f"**{actor} disarms any active alarm.**", f"**{actor} 解除所有警报。**")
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
        f"**{actor} learns that lease {detail['lease']} does not exist.**",
        f"**{actor} 得知租约 {detail['lease']} 不存在。**",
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
        f"**{actor} is no longer leader.** Only a leader counts down leases.",
        f"**{actor} 不再是领导者。** 只有领导者才为租约倒计时。",
    ),
    "lease_expired": lambda actor, detail: Words(
        f"**Lease {detail['lease']} has expired** on {actor}’s clock.",
        f"按 {actor} 的时钟，**租约 {detail['lease']} 已到期**。",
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
    "member_change": lambda actor, detail: say(
        "**{n} applies a membership change**, which {c}.",
        "**{n} 应用成员变更**：它{c}。",
        n=actor,
        c=describe_change(detail["change"]),
    ),
    "client_pause": _make_client_describer(
        Words(
            "**{n} is paused**, like a process in a long garbage collection.",
            "**{n} 暂停**，好比进程在做很长的 GC。",
        ),
        Words("It stops renewing {leases}.", "它停止为{leases} 续约。"),
    ),
    "client_resume": _make_client_describer(
        Words("**{n} resumes**, unaware of the pause.", "**{n} 恢复运行**，并不知道自己暂停过。"),
        Words("It believes that it still holds {leases}.", "它以为自己仍持有{leases}。"),
    ),
    "lease_lost": _describe_lost_lease,
    "entries_skipped": lambda actor, detail: say(
        "**{n} skips {e}**, because its database already has {it}.",
        "**{n} 跳过{e}**：数据库里已经有{it}了。",
        n=actor,
        **inflect_entries(range(detail["first"], detail["last"] + 1)),
    ),
    "client_crash": _make_client_describer(
        Words("**{n} crashes** and loses its state.", "**{n} 崩溃**，丢失了所有状态。"),
        Words("It stops renewing {leases}.", "它停止为{leases} 续约。"),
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
        f"**{actor} loads a leader’s snapshot** up to entry {detail['index']}: revision {detail['revision']}.",
        f"**{actor} 载入领导者的快照**，到条目 {detail['index']} 为止：修订版本 {detail['revision']}。",
    ),
}
"""Kind of etcd's own steps → its caption."""
