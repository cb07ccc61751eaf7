"""Captions for the lease film: what happens at each moment, and why."""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.etcd.views.lease_moments import Held, Moment, counting, ended, leases, renewed_by
from k8sedu.language import Words


def caption(moment: Moment) -> Words:
    """Return the caption of a moment."""
    return SENTENCES.get(moment.kind, _plainly)(moment)


def _plainly(m: Moment) -> Words:
    kind = m.kind.replace("_", " ")
    return Words(f"**{m.actor or 'etcd'}: {kind}.**", f"**{m.actor or 'etcd'}：{kind}。**")


def _start(_: Moment) -> Words:
    return Words(
        "**No lease yet.** Followers store leases too, but only the leader counts them down.",
        "**还没有租约（lease）。** follower 也保存租约，但只有 leader 的时钟在倒数。",
    )


def _tick(m: Moment) -> Words:
    held = leases(m.frame)
    if not held:
        return Words("**There are no leases.**", "**当前没有租约。**")
    if counting(m.frame) is None:
        return Words(
            "**There is no leader, so no lease counts down.** No lease can expire now.",
            "**没有 leader，租约就不倒计时。** 此时任何租约都不会到期。",
        )
    silent = [lease for lease in held if not renewed_by(m.frame, lease.lease)]
    if silent:
        first = min(silent, key=lambda lease: lease.expiry_us or 0)
        return _silent(first, m.time_us)
    return Words(
        "**The leases count down.** Clients renew their leases three times per TTL.",
        "**租约正在倒计时。** 客户端在每个 TTL 内续约三次。",
    )


def _silent(lease: Held, now_us: int) -> Words:
    left_s = max(0, -((now_us - (lease.expiry_us or 0)) // 1_000_000))
    count = len(lease.keys)
    return Words(
        f"**No client renews lease {lease.lease}:** in {left_s} s, {_keys(count)} will be deleted.",
        f"**没有客户端为租约 {lease.lease} 续约：** 还剩 {left_s} 秒，届时其 {count} 个键将被删除。",
    )


def _keys(count: int) -> str:
    return "no key" if not count else "its key" if count == 1 else f"its {count} keys"


def _wish(m: Moment) -> Words:
    if m.detail.get("accepted") is False:
        why = m.detail.get("why", "")
        return Words(
            f"**{m.detail['command']}**: no member accepts it, {why}.",
            f"**{m.detail['command']}**：无人受理（{why}）。",
        )
    return Words(
        f"**{m.actor or 'A client'} asks:** {m.detail['command']}.",
        f"**{m.actor or '客户端'} 请求：** {m.detail['command']}。",
    )


def _gives_up(m: Moment) -> Words:
    return Words(
        f"**{m.actor} gives up on** {m.detail['command']}: it received no response, so it does not"
        " know whether the request took effect.",
        f"**{m.actor} 放弃** {m.detail['command']}：没有收到答复，不知道是否生效。",
    )


def _grant(m: Moment) -> Words:
    lease, ttl_s = m.detail["lease"], m.detail["ttl_s"]
    if "error" in m.detail:
        return Words(
            f"**Lease {lease} is rejected:** {m.detail['error']}.",
            f"**租约 {lease} 被拒绝：** {m.detail['error']}。",
        )
    held = next((held for held in leases(m.frame) if held.lease == lease), None)
    more = ("", "")
    if held is not None and held.ttl_s != ttl_s:
        more = (
            f" The client requested {ttl_s} s; the minimum is {held.ttl_s} s.",
            f"请求 {ttl_s} 秒，最小值为 {held.ttl_s} 秒。",
        )
    ttl_s = ttl_s if held is None else held.ttl_s
    return Words(
        f"**Lease {lease} is granted for {ttl_s} s.** This creates a log entry but no"
        f" revision.{more[0]}",
        f"**租约 {lease} 获准，TTL 为 {ttl_s} 秒。** 这是日志中的一个条目，但不产生"
        f" revision。{more[1]}",
    )


def _changed(m: Moment) -> Words:
    if "error" in m.detail:
        return Words(f"**Rejected:** {m.detail['error']}.", f"**被拒绝：** {m.detail['error']}。")
    lease, revision, key = m.detail.get("lease"), m.detail["revision"], m.detail.get("key", "")
    if lease:
        return Words(
            f"**{key} is attached to lease {lease}** at revision {revision}: it exists as long as"
            " the lease.",
            f"**{key} 绑定到租约 {lease}**（revision {revision}）：租约存在多久，键就存在多久。",
        )
    if m.kind == "put":
        return Words(
            f"**{key} is put without a lease**, so it is no longer attached to one (revision"
            f" {revision}).",
            f"**写入 {key} 时没有带租约**，它不再绑定任何租约（revision {revision}）。",
        )
    return Words(
        f"**The keys of a lease change** (revision {revision}).",
        f"**租约上的键有变化**（revision {revision}）。",
    )


def _sent(m: Moment) -> Words:
    held = next((held for held in leases(m.frame) if held.lease == m.detail["lease"]), None)
    left = ("", "")
    if held is not None and held.expiry_us is not None:
        left_s = max(0.0, (held.expiry_us - m.time_us) / 1e6)
        left = (f", with {left_s:.1f} s left", f"，还剩 {left_s:.1f} 秒")
    to = m.detail["to"]
    return Words(
        f"**{m.actor} sends a keep-alive for lease {m.detail['lease']}** to {to}{left[0]}.",
        f"**{m.actor} 为租约 {m.detail['lease']} 发送续约（keep-alive）** 给 {to}{left[1]}。",
    )


def _kept(m: Moment) -> Words:
    lease, ttl_s, revision = m.detail["lease"], m.detail["ttl_s"], m.detail["revision"]
    if not ttl_s:
        return Words(
            f"**Too late:** lease {lease} no longer exists on {m.actor}, which answers with a TTL"
            " of 0.",
            f"**太迟了：** {m.actor} 上已没有租约 {lease}，答复的 TTL 为 0。",
        )
    return Words(
        f"**{m.actor} renews lease {lease}:** {ttl_s} s. Nothing is written to the log; the"
        f" revision stays {revision}.",
        f"**{m.actor} 为租约 {lease} 续约：** 重新计时 {ttl_s} 秒。不写日志，revision 仍是"
        f" {revision}。",
    )


def _expired(m: Moment) -> Words:
    lease = m.detail["lease"]
    return Words(
        f"**Lease {lease} has expired.** {m.actor} must not delete its keys on its own, so it"
        " proposes the revocation as a log entry.",
        f"**租约 {lease} 到期。** {m.actor} 不能独自删除：它把“撤销租约”作为日志条目提出。",
    )


def _revoked(m: Moment) -> Words:
    lease, gone = m.detail["lease"], ended(m)
    if "error" in m.detail:
        return Words(
            f"**Cannot revoke lease {lease}:** {m.detail['error']}.",
            f"**无法撤销租约 {lease}：** {m.detail['error']}。",
        )
    if gone is None or not gone.keys:
        return Words(
            f"**Lease {lease} ends.** It had no keys, so there is no new revision.",
            f"**租约 {lease} 结束。** 它没有键，所以没有新的 revision。",
        )
    listed, revision = (
        ", ".join(gone.keys[:3]) + (" …" if len(gone.keys) > 3 else ""),
        m.detail["revision"],
    )
    return Words(
        f"**Lease {lease} ends, and a single revision, {revision}, deletes all its keys** in key"
        f" order: {listed}.",
        f"**租约 {lease} 结束，一个 revision（{revision}）按键的顺序删除它的所有键：** {listed}。",
    )


def _promoted(m: Moment) -> Words:
    if not m.detail["leases"]:
        return Words(
            f"**{m.actor} becomes leader:** from now on, it counts down the leases.",
            f"**{m.actor} 成为 leader：** 从现在起由它为租约倒计时。",
        )
    return Words(
        f"**{m.actor} becomes leader and restarts every countdown**, plus an election timeout:"
        " leases may last longer than granted, never shorter.",
        f"**{m.actor} 成为 leader，所有倒计时从头开始**，并加上一次选举的时间：只会更长，不会更短。",
    )


def _crash(m: Moment) -> Words:
    was = m.before["nodes"].get(m.actor)
    if was is not None and was["is_primary"]:
        return Words(
            f"**{m.actor} crashes, and the countdowns are lost.** The others know the leases, but"
            " not their remaining time.",
            f"**{m.actor} 崩溃，倒计时也随之丢失。** 其他成员知道有哪些租约，但不知道还剩多少时间。",
        )
    return Words(
        f"**{m.actor} crashes;** it did not count down, so no lease is affected.",
        f"**{m.actor} 崩溃；** 它不负责倒计时，租约不受影响。",
    )


def _restart(m: Moment) -> Words:
    return Words(
        f"**{m.actor} restarts** and reads its leases from the log; it counts down only if it is"
        " elected.",
        f"**{m.actor} 重新启动**，从日志中恢复租约；除非当选，否则不倒计时。",
    )


def _client_crash(m: Moment) -> Words:
    mine = [str(row[0]) for row in m.before["clients"][m.actor]["leases"]]
    if not mine:
        return Words(
            f"**{m.actor} crashes.** It held no lease.", f"**{m.actor} 崩溃。** 它没有持有租约。"
        )
    listed = ", ".join(mine)
    return Words(
        f"**{m.actor} crashes** without notice; etcd only sees that lease {listed} is no longer"
        " renewed.",
        f"**{m.actor} 崩溃。** 没有人通知 etcd；etcd 只会发现租约 {listed} 不再续约。",
    )


def _checkpoint(m: Moment) -> Words:
    lease, rest = m.detail["lease"], m.detail["remaining_s"]
    return Words(
        f"**A checkpoint:** the log records that lease {lease} has {rest} s left, so that a new"
        " leader need not start from the full TTL.",
        f"**检查点：** 日志记下租约 {lease} 还剩 {rest} 秒，新 leader 不必从头计时。",
    )


SENTENCES: dict[str, Callable[[Moment], Words]] = {
    "start": _start,
    "tick": _tick,
    "client_request": _wish,
    "client_gives_up": _gives_up,
    "client_reply": lambda m: Words(
        f"**{m.actor}’s request is rejected:** {m.detail['command']}: {m.detail['error']}.",
        f"**{m.actor} 的请求 {m.detail['command']} 被拒绝**：{m.detail['error']}。",
    ),
    "lease_grant": _grant,
    "put": _changed,
    "delete_range": _changed,
    "txn": _changed,
    "keep_alive_sent": _sent,
    "keep_alive": _kept,
    "lease_expired": _expired,
    "lease_revoke": _revoked,
    "lease_checkpoint": _checkpoint,
    "lessor_promoted": _promoted,
    "crash": _crash,
    "restart": _restart,
    "client_crash": _client_crash,
    "client_restart": lambda m: Words(
        f"**{m.actor} restarts** without any state, so it does not know its leases.",
        f"**{m.actor} 重新启动**，没有任何状态，也不知道自己的租约。",
    ),
    "lease_lost": lambda m: Words(
        f"**{m.actor} learns that lease {m.detail['lease']} no longer exists**, and neither do its"
        " keys.",
        f"**{m.actor} 得知租约 {m.detail['lease']} 已不存在**，其上的键也都没了。",
    ),
    "pause": lambda m: Words(
        f"**{m.actor} is paused;** time keeps passing.", f"**{m.actor} 暂停；** 真实时间仍在流逝。"
    ),
    "resume": lambda m: Words(f"**{m.actor} resumes.**", f"**{m.actor} 恢复运行。**"),
    "partition": lambda _: Words(
        "**The network is partitioned:** keep-alives between the sides are lost.",
        "**网络分区：** 跨越分区的续约消息会丢失。",
    ),
    "heal": lambda _: Words("**The network is restored.**", "**网络恢复。**"),
    "clock_drift": lambda m: Words(
        f"**The clock of {m.actor or 'a member'} drifts** from now on, and so do its countdowns.",
        f"**{m.actor or '某成员'} 的时钟从现在起漂移**；租约按它倒计时。",
    ),
    "violation": lambda m: Words(
        f"**An invariant is violated:** {m.detail.get('message', '')}",
        f"**违反了不变式：** {m.detail.get('message', '')}",
    ),
    "end": _tick,
}
"""Kind of moment → its caption."""
