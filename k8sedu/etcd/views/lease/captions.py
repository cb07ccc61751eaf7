"""The words of the lease picture: a headline for the run so far, and a sentence for each moment.

The bold beginning of a sentence stands alone on a slide.

`moment.former` and `moment.before` are the leader and the leases just before a moment.
`moment.lease` is the lease that it is about, or 0. A *lane* is a lease's row in the picture.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from k8sedu.etcd.views.answers import find_error, quote_command
from k8sedu.etcd.views.key_labels import (
    CAPTION_ROOM,
    HEADLINE_ROOM,
    fit_keys,
    spell_out,
)
from k8sedu.etcd.views.leadership import read_incident
from k8sedu.etcd.views.lease.headlines import (
    explain_missing_renewal,
    find_first_unrenewed,
    make_end_headline,
    make_reset_headline,
)
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment
from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import Frozen, Step


class Title(NamedTuple):
    """A headline, and the lease that it names, or 0. That lease must have a lane."""

    text: Words
    lease: int = 0


def caption(moment: Moment) -> Words:
    """Return what happens at a moment, and why."""
    if moment.former and not moment.leader:
        return _describe_lost_leader(moment)
    sentence = SENTENCES.get(moment.kind, _describe_fault)(moment)
    return fit_names(sentence, moment, CAPTION_ROOM)


def fit_names(sentence: Words, moment: Moment, width: float = HEADLINE_ROOM) -> Words:
    """Shorten the IDs of leases, and then the keys, as far as a sentence's width requires."""
    return fit_keys(fit_keys(sentence, moment.id_labels, width), moment.key_labels, width)


def list_titles(shown: Sequence[Moment], *, has_grants: bool = True) -> list[Title]:
    """Return the title of each moment: the latest turning point, or else the state. Without
    `has_grants`, a grant does not count as a turning point.
    """
    titles: list[Title] = []
    turning_point: Words | None = None
    for moment in shown:
        previous = turning_point
        turning_point = (
            headline(moment, previous) if has_grants or moment.kind != "lease_grant" else None
        )
        if turning_point is None:
            titles.append(_fit_title(_make_state_title(moment), moment))
        elif turning_point is previous:
            titles.append(titles[-1])
        else:
            titles.append(_fit_title(Title(turning_point, moment.lease), moment))
    return titles


def _fit_title(title: Title, moment: Moment) -> Title:
    return title._replace(text=fit_names(title.text, moment))


def count_leases(moment: Moment) -> Words:
    """Return a headline that names no lease."""
    count = len(moment.leases)
    if not count:
        return Words("etcd holds no lease", "etcd 中没有租约（lease）")
    return Words(f"etcd holds {plural(count, 'lease')}", f"etcd 中有 {count} 个租约")


def headline(moment: Moment, earlier: Words | None) -> Words | None:
    """Return the latest turning point up to a moment. `earlier` is the result for the previous
    moment. None means that the headline should just describe the state.
    """
    kind = moment.kind
    lease = moment.lease
    if kind == "lease_revoke":
        return make_end_headline(moment)
    if kind == "lease_expired":
        return Words(f"The TTL of lease {lease} has run out", f"租约 {lease} 的 TTL 已耗尽")
    if kind == "lessor_promoted" and moment.leases:
        return make_reset_headline(moment)
    if kind == "lease_grant":
        ttl_s = moment.leases[moment.lease].ttl_s
        return Words(
            f"Lease {lease} was granted with a TTL of {ttl_s} s",
            f"已发放租约 {lease}，TTL 为 {ttl_s} 秒",
        )
    # The earlier headline is out of date once the leader, the log or a lease's renewal changes.
    if moment.leader != moment.former or kind == "entries_lost":
        return None
    before = moment.before.get(moment.lease)
    after = moment.leases.get(moment.lease)
    if before is not None and after is not None and after.renewal != before.renewal:
        return None
    return earlier


def describe_lease_state(moment: Moment) -> Words:
    """Return a headline that describes the leases as they are."""
    return _make_state_title(moment).text


def _make_state_title(moment: Moment) -> Title:
    leases = moment.leases
    if not leases:
        return Title(count_leases(moment))
    if not moment.leader:
        return Title(Words("With no leader, no lease counts down", "没有领导者，租约就不倒计时"))
    unrenewed = find_first_unrenewed(moment)
    if unrenewed is not None:
        return Title(explain_missing_renewal(unrenewed), unrenewed.lease)
    renewed = [
        lease_state.lease for lease_state in leases.values() if lease_state.renewal == "renewed"
    ]
    if not renewed:
        return Title(Words("A client is waiting for its new lease", "客户端正在等待新租约"))
    if len(renewed) == 1:
        lease = renewed[0]
        return Title(
            say("KeepAlives renew lease {n}", "KeepAlive 不断为租约 {n} 续约", n=lease), lease
        )
    return Title(
        say("KeepAlives renew {n} leases", "KeepAlive 不断为 {n} 个租约续约", n=len(renewed))
    )


def key_count(count: int) -> Words:
    """Return a number of keys.

    >>> key_count(1).en, key_count(3).en
    ('1 key', '3 keys')
    """
    return Words(plural(count, "key"), f"{count} 个键")


def _join_caption(bold: tuple[str, str], why: tuple[str, str]) -> Words:
    """Join a bold statement and its reason, each given in English and Chinese."""
    bold_en, bold_zh = bold
    why_en, why_zh = why
    return Words(f"**{bold_en}:** {why_en}.", f"**{bold_zh}：**{why_zh}。")


# -- time that passes ------------------------------------------------------------------------------


def _describe_tick(moment: Moment) -> Words:
    if not moment.leases:
        return _join_caption(
            ("There is no lease", "当前没有租约"),
            ("a key without a lease stays until a client deletes it", "没有租约的键不会自动消失"),
        )
    if not moment.leader:
        return _join_caption(
            ("There is no leader", "没有领导者"),
            ("no member counts down, so no lease can expire", "没有成员倒计时，租约不会到期"),
        )
    lease_state = find_first_unrenewed(moment)
    if lease_state is None or lease_state.expiry_us is None:
        return _join_caption(
            (
                f"Only the leader {moment.leader} counts down",
                f"只有领导者 {moment.leader} 在倒计时",
            ),
            (
                "each KeepAlive restores the full TTL of its lease",
                "每个 KeepAlive 都会恢复完整的 TTL",
            ),
        )
    return _describe_countdown(moment, lease_state, lease_state.expiry_us)


def _describe_countdown(moment: Moment, lease_state: LeaseState, expiry_us: int) -> Words:
    lease = lease_state.lease
    deadline = duration(expiry_us)
    if expiry_us <= moment.time_us:
        return _join_caption(
            (f"Lease {lease} has expired", f"租约 {lease} 已到期"),
            ("it remains until its revocation is committed", "撤销请求提交之后，它才会消失"),
        )
    return _join_caption(
        (f"Lease {lease} is due to expire at {deadline}", f"租约 {lease} 预计在 {deadline} 到期"),
        ("without a KeepAlive, its TTL keeps falling", "没有 KeepAlive，TTL 就一直减少"),
    )


def _describe_expiry(moment: Moment) -> Words:
    lease = moment.lease
    return _join_caption(
        (f"The TTL of lease {lease} reaches 0", f"租约 {lease} 的 TTL 降到 0"),
        (
            f"{moment.leader} checks for that every 500 ms",
            f"{moment.leader} 每 500 毫秒检查一次",
        ),
    )


def _describe_old_deadline(moment: Moment) -> Words:
    lease = moment.lease
    return _join_caption(
        (f"Lease {lease} outlives its old deadline", f"租约 {lease} 过了原定的到期时间，仍然有效"),
        ("only the former leader knew that deadline", "只有原来的领导者知道这个时间"),
    )


# -- clients ---------------------------------------------------------------------------------------


def _describe_grant(moment: Moment) -> Words:
    lease = moment.lease
    ttl_s = moment.leases[moment.lease].ttl_s
    requested_s = moment.detail["ttl_s"]
    bold = (
        f"Lease {lease} is granted with a TTL of {ttl_s} s",
        f"发放租约 {lease}，TTL 为 {ttl_s} 秒",
    )
    if requested_s != ttl_s:
        return _join_caption(
            bold, (f"{requested_s} s is below the minimum", f"请求的 {requested_s} 秒低于最小值")
        )
    return _join_caption(bold, ("only the leader counts it down", "只有领导者为它倒计时"))


def _describe_key_changes(moment: Moment) -> Words:
    last = moment.changes[-1]
    revision = moment.detail["revision"]
    key = spell_out(last.key)
    lease = last.lease
    count = len({change.key for change in moment.changes})
    if count > 1:
        return _join_caption(
            (f"{count} keys join or leave a lease", f"{count} 个键绑定或脱离租约"),
            (f"one request changes them in revision {revision}", f"同属修订版本 {revision}"),
        )
    if last.how == "deleted":
        return _join_caption(
            (f"A client deletes {key}", f"客户端删除 {key}"),
            (f"lease {lease} remains", f"租约 {lease} 仍然存在"),
        )
    if last.how == "detached":
        return _join_caption(
            (
                f"A put without a lease detaches {key} from lease {lease}",
                f"不带租约的 put 使 {key} 脱离租约 {lease}",
            ),
            ("the key stays", "这个键会一直保留"),
        )
    if len(moment.changes) > 1:
        # One key with two changes has left one lease and joined another.
        return _join_caption(
            (f"{key} moves to lease {lease}", f"{key} 改绑到租约 {lease}"),
            ("a key belongs to at most one lease", "一个键最多属于一个租约"),
        )
    return _join_caption(
        (f"{key} is attached to lease {lease}", f"{key} 绑定到租约 {lease}"),
        ("the key lives as long as the lease", "租约存在多久，键就存在多久"),
    )


def _describe_free_key(moment: Moment) -> Words:
    key = spell_out(moment.detail["key"])
    if moment.detail["key"] not in moment.free_keys:
        return _join_caption(
            (f"A client deletes {key}", f"客户端删除 {key}"), ("it had no lease", "它没有租约")
        )
    return _join_caption(
        (f"{key} is put again, without a lease", f"{key} 被重新写入，不带租约"),
        ("it will not expire", "它不会到期"),
    )


def _describe_keep_alive(moment: Moment) -> Words:
    lease = moment.lease
    ttl_s = moment.detail["ttl_s"]
    client = moment.detail["client"]
    sender_en = f" from {client}" if client else ""
    sender_zh = client or "客户端"
    bold = (
        f"A KeepAlive{sender_en} renews lease {lease}",
        f"{sender_zh} 的 KeepAlive 为租约 {lease} 续约",
    )
    why = f"the TTL is {ttl_s} s again, with no log entry", f"TTL 回到 {ttl_s} 秒，不写日志"
    return _join_caption(bold, why)


def _describe_lost_keep_alive(moment: Moment) -> Words:
    lease = moment.lease
    why = "it does not reach the leader", "它没有到达领导者"
    if not moment.leader:
        why = "only a leader can renew a lease", "只有领导者能续约"
    elif moment.detail.get("failure") == "late":
        why = "it arrives after the TTL has run out", "它到达时 TTL 已经耗尽"
    return _join_caption(
        (
            f"A KeepAlive from {moment.actor} fails to renew lease {lease}",
            f"{moment.actor} 的 KeepAlive 没能为租约 {lease} 续约",
        ),
        why,
    )


def _describe_renewal_end(moment: Moment) -> Words:
    lease = moment.lease
    if moment.detail.get("gave_up"):
        return _join_caption(
            (f"{moment.actor} gives up lease {lease}", f"{moment.actor} 放弃租约 {lease}"),
            ("no renewal was confirmed in time", "续约没有及时得到确认"),
        )
    return _join_caption(
        (f"{moment.actor} stops renewing lease {lease}", f"{moment.actor} 不再为租约 {lease} 续约"),
        ("the lease lasts until its TTL runs out", "租约会保留到 TTL 耗尽"),
    )


def _describe_lost_lease(moment: Moment) -> Words:
    lease = moment.lease
    return _join_caption(
        (
            f"{moment.actor} learns that lease {lease} is gone",
            f"{moment.actor} 得知租约 {lease} 已失效",
        ),
        ("its KeepAlive is answered with a TTL of 0", "它的 KeepAlive 得到的回复是 TTL 为 0"),
    )


def _describe_failed_request(moment: Moment) -> Words:
    if moment.detail.get("is_expiry"):
        leader = moment.actor
        lease = moment.lease
        return _join_caption(
            (f"{leader} cannot revoke lease {lease} yet", f"{leader} 暂时不能撤销租约 {lease}"),
            ("it is transferring leadership", "它正在移交领导权"),
        )
    command = quote_command(moment.detail["command"], moment.key_labels)
    reason = find_error(moment.detail)
    if not reason:
        return _join_caption(
            (f"{command} gets no answer", f"{command}没有得到回复"),
            ("it may or may not have taken effect", "无法确定它是否已生效"),
        )
    return _join_caption((f"{command} is rejected", f"{command}被拒绝"), (reason, reason))


def _describe_rewrite(moment: Moment) -> Words:
    key = spell_out(moment.detail["key"])
    lease = moment.lease
    return _join_caption(
        (f"Writing {key} does not renew lease {lease}", f"写入 {key} 不会为租约 {lease} 续约"),
        ("a client must send a KeepAlive for that", "客户端必须发送 KeepAlive 才能续约"),
    )


def _describe_script_line(moment: Moment) -> Words:
    assert moment.result is not None
    lease_state = moment.leases.get(moment.lease)
    if (
        lease_state
        and lease_state.expiry_us
        and moment.result.command.startswith("time_to_live")
        and not lease_state.has_expired
    ):
        remaining = duration(lease_state.expiry_us - moment.time_us)
        return _join_caption(
            moment.result.headline, (f"{remaining}, rounded down", f"由 {remaining} 向下取整")
        )
    return say("**{line}.**", "**{line}。**", line=moment.result.headline)


def _find_overdue(moments: Sequence[Moment]) -> Moment | None:
    """Return an expiry whose revocation was proposed a while ago, and is still not committed."""
    last = moments[-1]
    if last.kind == "violation":
        return None
    expiries = {moment.lease: moment for moment in moments if moment.kind == "lease_expired"}
    for lease, lease_state in last.leases.items():
        # `endings` has the proposed revocations. Once a new leader has restarted the countdown, the
        # lease is no longer stuck.
        is_stuck = lease_state.endings and (lease_state.has_expired or not last.leader)
        if is_stuck and lease in expiries and last.time_us - expiries[lease].time_us > SECOND_US:
            return expiries[lease]
    return None


def _explain_overdue(expiry: Moment) -> tuple[Title, Words]:
    lease = expiry.lease
    title = Words(
        f"Lease {lease} expired, but its revocation is not committed",
        f"租约 {lease} 已到期，但撤销尚未提交",
    )
    explanation = _join_caption(
        (f"Lease {lease} still exists", f"租约 {lease} 仍然存在"),
        ("deleting it and its keys needs a quorum", "删除它和它的键需要法定人数"),
    )
    return _fit_title(Title(title, lease), expiry), explanation


def explain_end(shown: Sequence[Moment]) -> tuple[Title, Words]:
    """Return the headline and the caption that say how a period has ended, and why."""
    last = shown[-1]
    ends = [moment for moment in shown if moment.kind == "lease_revoke"]
    if overdue := _find_overdue(shown):
        return _explain_overdue(overdue)
    if not ends or last.kind == "violation" or (last.leases and not last.leader):
        # A headline about a grant would not say what became of the lease.
        return list_titles(shown, has_grants=False)[-1], caption(last)
    end = ends[-1]
    lease = end.lease
    title = make_end_headline(end)
    time = duration(end.time_us)
    why = "a client revoked it", "客户端撤销了它"
    if end.is_expiry:
        why = "no KeepAlive reached the leader in time", "没有 KeepAlive 及时到达领导者"
        if end.changes and any(
            (moment.kind, moment.lease) == ("rewrite", end.lease) for moment in shown
        ):
            title = Words(
                f"Lease {lease} expired: writing a key does not renew it",
                f"租约 {lease} 已到期：写入键不会续约",
            )
    if end.lease in last.leases:
        # A new lease has been granted with the same ID.
        title = Words(
            f"Lease {lease} was removed at {time}; only then was its ID free",
            f"租约 {lease} 在 {time} 被移除，此后它的 ID 才能再用",
        )
    bold = f"Lease {lease} ended at {time}", f"租约 {lease} 在 {time} 结束"
    return _fit_title(Title(title, lease), end), _join_caption(bold, why)


def _describe_revocation(moment: Moment) -> Words:
    lease = moment.lease
    count = len(moment.changes)
    revision = moment.detail["revision"]
    why = "a client has revoked the lease", "客户端撤销了这个租约"
    if moment.is_expiry:
        why = "the leader has revoked the expired lease", "领导者撤销了到期的租约"
    if not count:
        return _join_caption(
            (f"Lease {lease} ends with no new revision", f"租约 {lease} 结束，修订版本不变"), why
        )
    keys = "the key" if count == 1 else f"all {count} keys"
    return _join_caption(
        (
            f"Revision {revision} deletes {keys} of lease {lease}",
            f"租约 {lease} 的 {count} 个键在修订版本 {revision} 中被删除",
        ),
        why,
    )


# -- members ---------------------------------------------------------------------------------------


def _describe_new_leader(moment: Moment) -> Words:
    if not moment.leases:
        return _join_caption(
            (f"{moment.actor} becomes the leader", f"{moment.actor} 成为领导者"),
            ("only the leader counts leases down", "只有领导者为租约倒计时"),
        )
    bold = (
        f"The new leader {moment.actor} resets every TTL",
        f"新领导者 {moment.actor} 重置所有 TTL",
    )
    if any(lease_state.checkpoint_s for lease_state in moment.leases.values()):
        return _join_caption(
            bold, ("it starts from a checkpoint where there is one", "有检查点的从检查点算起")
        )
    return _join_caption(
        bold, ("it does not know how much time was left", "它不知道原来还剩多少时间")
    )


def _describe_lost_leader(moment: Moment) -> Words:
    leader = moment.former
    if moment.kind == "crash":
        return _join_caption(
            (f"The leader {leader} crashes", f"领导者 {leader} 崩溃"),
            (
                "the deadlines were only in its memory, so the countdown stops",
                "到期时间只在它的内存里，倒计时随之停止",
            ),
        )
    en, zh = ("is paused", "暂停") if moment.kind == "pause" else ("steps down", "退位")
    return _join_caption(
        (f"The leader {leader} {en}", f"领导者 {leader} {zh}"),
        ("no lease can expire until there is a leader again", "再次有领导者之前，租约不会到期"),
    )


def _describe_checkpoint(moment: Moment) -> Words:
    lease = moment.lease
    remaining_s = moment.detail["remaining_s"]
    return _join_caption(
        (
            f"A checkpoint logs {remaining_s} s for lease {lease}",
            f"检查点记下租约 {lease} 还剩 {remaining_s} 秒",
        ),
        ("a new leader starts from the last checkpoint", "新领导者会从最近的检查点算起"),
    )


def _describe_fault(moment: Moment) -> Words:
    fault = read_incident(
        Step(
            index=moment.step,
            time_us=moment.time_us,
            kind=moment.kind,
            actor=moment.actor,
            detail=moment.detail,
            frame=Frozen(moment.frame),
        )
    )
    en, zh = fault.text
    if moment.kind == "partition" and (lease_state := moment.leases.get(moment.lease)):
        en, zh = explain_missing_renewal(lease_state)
    elif not en.startswith((*moment.frame["nodes"], *moment.frame["clients"])):
        # Capitalize the sentence, unless it begins with a name such as n1.
        en = en[:1].upper() + en[1:]
    return _join_caption((en, zh), _explain_fault_effect(moment))


def _explain_fault_effect(moment: Moment) -> tuple[str, str]:
    """Return what a fault means for leases, if it does not end the leadership."""
    if moment.lease:
        lease = moment.lease
        return (
            f"etcd only sees that KeepAlives for lease {lease} no longer arrive",
            f"etcd 只会发现租约 {lease} 的 KeepAlive 不再到来",
        )
    if moment.kind == "client_restart":
        return "it must renew its leases or ask for new ones", "它必须续约，或者申请新的租约"
    if not moment.leader:
        return "there is no leader, so no lease counts down", "没有领导者，租约不倒计时"
    if not moment.leases:
        return "there is no lease to count down", "没有需要倒计时的租约"
    if not moment.former:
        # The gap has ended without an election, so a paused leader has resumed.
        return "it still has its old deadlines", "它仍然记得原来的到期时间"
    return f"{moment.leader} keeps counting down", f"{moment.leader} 继续倒计时"


SENTENCES: dict[str, Callable[[Moment], Words]] = {
    "start": _describe_tick,
    "tick": _describe_tick,
    "end": _describe_tick,
    "lease_grant": _describe_grant,
    "put": _describe_key_changes,
    "delete_range": _describe_key_changes,
    "txn": _describe_key_changes,
    "rewrite": _describe_rewrite,
    "free_key": _describe_free_key,
    "line": _describe_script_line,
    "keep_alive": _describe_keep_alive,
    "keep_alive_lost": _describe_lost_keep_alive,
    "renewal_ends": _describe_renewal_end,
    "lease_lost": _describe_lost_lease,
    "request_failed": _describe_failed_request,
    "lease_expired": _describe_expiry,
    "old_deadline": _describe_old_deadline,
    "lease_revoke": _describe_revocation,
    "lease_checkpoint": _describe_checkpoint,
    "lessor_promoted": _describe_new_leader,
    "entries_lost": lambda moment: _join_caption(
        (f"{moment.actor} has different leases", f"{moment.actor} 上的租约与之前不同"),
        ("committed entries were lost", "已提交的日志条目丢失了"),
    ),
    "violation": lambda moment: _join_caption(
        ("An invariant is violated", "违反了不变式"),
        (moment.detail["invariant"], moment.detail["invariant"]),
    ),
}
"""Kind of moment → its caption. All other kinds are faults."""
