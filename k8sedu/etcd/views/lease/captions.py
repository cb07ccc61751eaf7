"""The words of the lease picture: a headline for the run so far, and a sentence for each moment.

The bold beginning of a sentence stands alone on a slide.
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
from k8sedu.etcd.views.lease.moments import SECOND_US, Held, Moment, lease_of
from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import Step


class Title(NamedTuple):
    """A headline, and the lease that it names, or 0. That lease must have a lane."""

    text: Words
    lease: int = 0


def caption(moment: Moment) -> Words:
    """Return what happens at a moment, and why."""
    if moment.former and not moment.leader:
        return _leader_lost(moment)
    sentence = SENTENCES.get(moment.kind, _fault)(moment)
    return fit_names(sentence, moment, CAPTION_ROOM)


def fit_names(sentence: Words, moment: Moment, width: float = HEADLINE_ROOM) -> Words:
    """Shorten the IDs of leases, and then the keys, as far as a sentence's width requires."""
    return fit_keys(fit_keys(sentence, moment.id_labels, width), moment.key_labels, width)


def list_titles(shown: Sequence[Moment], *, has_grants: bool = True) -> list[Title]:
    """Return the title of each moment: the latest turning point, or else the state."""
    titles: list[Title] = []
    news: Words | None = None
    for moment in shown:
        earlier = news
        news = headline(moment, earlier) if has_grants or moment.kind != "lease_grant" else None
        if news is None:
            titles.append(_fit_title(_title_state(moment), moment))
        elif news is earlier:
            titles.append(titles[-1])
        else:
            titles.append(_fit_title(Title(news, moment.lease), moment))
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
        return _end_headline(moment)
    if kind == "lease_expired":
        return Words(f"The TTL of lease {lease} has run out", f"租约 {lease} 的 TTL 已耗尽")
    if kind == "lessor_promoted" and moment.leases:
        return _reset_headline(moment)
    if kind == "lease_grant":
        ttl_s = moment.leases[moment.lease].ttl_s
        return Words(
            f"Lease {lease} was granted with a TTL of {ttl_s} s",
            f"已发放租约 {lease}，TTL 为 {ttl_s} 秒",
        )
    if moment.leader != moment.former or kind == "entries_lost":
        return None
    was = moment.before.get(moment.lease)
    held = moment.leases.get(moment.lease)
    if was is not None and held is not None and held.renewal != was.renewal:
        return None
    return earlier


def state(moment: Moment) -> Words:
    """Return a headline that describes the leases as they are."""
    return _title_state(moment).text


def _title_state(moment: Moment) -> Title:
    leases = moment.leases
    if not leases:
        return Title(count_leases(moment))
    if not moment.leader:
        return Title(Words("With no leader, no lease counts down", "没有领导者，租约就不倒计时"))
    silent = _first_silent(moment)
    if silent is not None:
        return Title(_silence(silent), silent.lease)
    renewed = [held.lease for held in leases.values() if held.renewal == "renewed"]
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


def _said(bold: tuple[str, str], why: tuple[str, str]) -> Words:
    """Join a bold statement and its reason, each given in English and Chinese."""
    bold_en, bold_zh = bold
    why_en, why_zh = why
    return Words(f"**{bold_en}:** {why_en}.", f"**{bold_zh}：**{why_zh}。")


# -- headlines -------------------------------------------------------------------------------------


def _end_headline(m: Moment) -> Words:
    lease = m.lease
    count = len(m.changes)
    en, zh = ("expired", "已到期") if m.is_expiry else ("was revoked", "已被撤销")
    was = m.before[m.lease]
    if m.is_expiry and was.was_reset and was.has_expired:
        return Words(
            f"Lease {lease} expired late: a new leader had reset its TTL",
            f"租约 {lease} 推迟到期：新领导者重置过它的 TTL",
        )
    if not m.detail["changed"]:
        return Words(f"Lease {lease} {en} with no keys attached", f"租约 {lease} {zh}，上面没有键")
    if not count:  # a run without frames does not record which keys they were
        return Words(
            f"Lease {lease} {en}, and its keys were deleted", f"租约 {lease} {zh}，它的键被删除"
        )
    if count == 1:
        return Words(
            f"Lease {lease} {en}, and its key was deleted", f"租约 {lease} {zh}，它的键被删除"
        )
    return Words(
        f"Lease {lease} {en}: one revision deleted its {count} keys",
        f"租约 {lease} {zh}：它的 {count} 个键在同一个修订版本中被删除",
    )


def _reset_headline(m: Moment) -> Words:
    if any(held.checkpoint_s for held in m.leases.values()):
        return Words(
            f"The new leader {m.actor} counts from the last checkpoint",
            f"新领导者 {m.actor} 从最近的检查点开始倒计时",
        )
    return Words(
        f"The new leader {m.actor} gave every lease its full TTL again",
        f"新领导者 {m.actor} 为每个租约重新给足了 TTL",
    )


def _first_silent(m: Moment) -> Held | None:
    """Return the lease that expires first among those that no client renews."""
    # A client cannot renew a lease before it has the answer to its grant.
    requests = (client["request"] for client in m.frame["clients"].values())
    awaited = {lease_of(request) for request in requests if request.startswith("grant ")}
    unrenewed = (held for held in m.leases.values() if held.renewal != "renewed")
    silent = (held for held in unrenewed if held.lease not in awaited or held.has_expired)
    return min(silent, key=lambda held: held.expiry_us or 0, default=None)


def _silence(held: Held) -> Words:
    lease = held.lease
    client = held.client
    if held.renewal == "unwanted":
        return Words(f"No client is renewing lease {lease}", f"没有客户端为租约 {lease} 续约")
    en, zh = {
        "stopped": ("has crashed", "已崩溃"),
        "paused": ("is paused", "已暂停"),
        "cut": ("is cut off", "被隔离"),
    }[held.renewal]
    return Words(
        f"{client} {en}, so lease {lease} is not renewed", f"{client} {zh}，租约 {lease} 无人续约"
    )


# -- time that passes ------------------------------------------------------------------------------


def _tick(m: Moment) -> Words:
    if not m.leases:
        return _said(
            ("There is no lease", "当前没有租约"),
            ("a key without a lease stays until a client deletes it", "没有租约的键不会自动消失"),
        )
    if not m.leader:
        return _said(
            ("There is no leader", "没有领导者"),
            ("no member counts down, so no lease can expire", "没有成员倒计时，租约不会到期"),
        )
    held = _first_silent(m)
    if held is None or held.expiry_us is None:
        return _said(
            (f"Only the leader {m.leader} counts down", f"只有领导者 {m.leader} 在倒计时"),
            (
                "each KeepAlive restores the full TTL of its lease",
                "每个 KeepAlive 都会恢复完整的 TTL",
            ),
        )
    return _running_out(m, held, held.expiry_us)


def _running_out(m: Moment, held: Held, expiry_us: int) -> Words:
    lease = held.lease
    due = duration(expiry_us)
    if expiry_us <= m.time_us:
        return _said(
            (f"Lease {lease} has expired", f"租约 {lease} 已到期"),
            ("it remains until its revocation is committed", "撤销请求提交之后，它才会消失"),
        )
    return _said(
        (f"Lease {lease} is due to expire at {due}", f"租约 {lease} 预计在 {due} 到期"),
        ("without a KeepAlive, its TTL keeps falling", "没有 KeepAlive，TTL 就一直减少"),
    )


def _expired(m: Moment) -> Words:
    lease = m.lease
    return _said(
        (f"The TTL of lease {lease} reaches 0", f"租约 {lease} 的 TTL 降到 0"),
        (
            f"{m.leader} checks for that every 500 ms",
            f"{m.leader} 每 500 毫秒检查一次",
        ),
    )


def _old_deadline(m: Moment) -> Words:
    lease = m.lease
    return _said(
        (f"Lease {lease} outlives its old deadline", f"租约 {lease} 过了原定的到期时间，仍然有效"),
        ("only the former leader knew that deadline", "只有原来的领导者知道这个时间"),
    )


# -- clients ---------------------------------------------------------------------------------------


def _grant(m: Moment) -> Words:
    lease = m.lease
    ttl_s = m.leases[m.lease].ttl_s
    asked_s = m.detail["ttl_s"]
    bold = (
        f"Lease {lease} is granted with a TTL of {ttl_s} s",
        f"发放租约 {lease}，TTL 为 {ttl_s} 秒",
    )
    if asked_s != ttl_s:
        return _said(bold, (f"{asked_s} s is below the minimum", f"请求的 {asked_s} 秒低于最小值"))
    return _said(bold, ("only the leader counts it down", "只有领导者为它倒计时"))


def _keys_change(m: Moment) -> Words:
    last = m.changes[-1]
    revision = m.detail["revision"]
    key = spell_out(last.key)
    lease = last.lease
    count = len({change.key for change in m.changes})
    if count > 1:
        return _said(
            (f"{count} keys join or leave a lease", f"{count} 个键绑定或脱离租约"),
            (f"one request changes them in revision {revision}", f"同属修订版本 {revision}"),
        )
    if last.how == "deleted":
        return _said(
            (f"A client deletes {key}", f"客户端删除 {key}"),
            (f"lease {lease} remains", f"租约 {lease} 仍然存在"),
        )
    if last.how == "detached":
        return _said(
            (
                f"A put without a lease detaches {key} from lease {lease}",
                f"不带租约的 put 使 {key} 脱离租约 {lease}",
            ),
            ("the key stays", "这个键会一直保留"),
        )
    if len(m.changes) > 1:
        return _said(
            (f"{key} moves to lease {lease}", f"{key} 改绑到租约 {lease}"),
            ("a key belongs to at most one lease", "一个键最多属于一个租约"),
        )
    return _said(
        (f"{key} is attached to lease {lease}", f"{key} 绑定到租约 {lease}"),
        ("the key lives as long as the lease", "租约存在多久，键就存在多久"),
    )


def _free_key(m: Moment) -> Words:
    key = spell_out(m.detail["key"])
    if m.detail["key"] not in m.free_keys:
        return _said(
            (f"A client deletes {key}", f"客户端删除 {key}"), ("it had no lease", "它没有租约")
        )
    return _said(
        (f"{key} is put again, without a lease", f"{key} 被重新写入，不带租约"),
        ("it will not expire", "它不会到期"),
    )


def _kept(m: Moment) -> Words:
    lease = m.lease
    ttl_s = m.detail["ttl_s"]
    client = m.detail["client"]
    sender_en = f" from {client}" if client else ""
    sender_zh = client or "客户端"
    bold = (
        f"A KeepAlive{sender_en} renews lease {lease}",
        f"{sender_zh} 的 KeepAlive 为租约 {lease} 续约",
    )
    why = f"the TTL is {ttl_s} s again, with no log entry", f"TTL 回到 {ttl_s} 秒，不写日志"
    return _said(bold, why)


def _lost(m: Moment) -> Words:
    lease = m.lease
    why = "it does not reach the leader", "它没有到达领导者"
    if not m.leader:
        why = "only a leader can renew a lease", "只有领导者能续约"
    return _said(
        (
            f"A KeepAlive from {m.actor} fails to renew lease {lease}",
            f"{m.actor} 的 KeepAlive 没能为租约 {lease} 续约",
        ),
        why,
    )


def _given_up(m: Moment) -> Words:
    lease = m.lease
    if m.detail.get("gave_up"):
        return _said(
            (f"{m.actor} gives up lease {lease}", f"{m.actor} 放弃租约 {lease}"),
            ("no renewal was confirmed in time", "续约没有及时得到确认"),
        )
    return _said(
        (f"{m.actor} stops renewing lease {lease}", f"{m.actor} 不再为租约 {lease} 续约"),
        ("the lease lasts until its TTL runs out", "租约会保留到 TTL 耗尽"),
    )


def _learned(m: Moment) -> Words:
    lease = m.lease
    return _said(
        (f"{m.actor} learns that lease {lease} is gone", f"{m.actor} 得知租约 {lease} 已失效"),
        ("its KeepAlive is answered with a TTL of 0", "它的 KeepAlive 得到的回复是 TTL 为 0"),
    )


def _failed(m: Moment) -> Words:
    command = quote_command(m.detail["command"], m.key_labels)
    reason = find_error(m.detail)
    if not reason:
        return _said(
            (f"{command} gets no answer", f"{command}没有得到回复"),
            ("it may or may not have taken effect", "无法确定它是否已生效"),
        )
    return _said((f"{command} is rejected", f"{command}被拒绝"), (reason, reason))


def _rewrite(m: Moment) -> Words:
    key = spell_out(m.detail["key"])
    lease = m.lease
    return _said(
        (f"Writing {key} does not renew lease {lease}", f"写入 {key} 不会为租约 {lease} 续约"),
        ("a client must send a KeepAlive for that", "客户端必须发送 KeepAlive 才能续约"),
    )


def _line(m: Moment) -> Words:
    assert m.result is not None
    held = m.leases.get(m.lease)
    if (
        held
        and held.expiry_us
        and m.result.command.startswith("time_to_live")
        and not held.has_expired
    ):
        left = duration(held.expiry_us - m.time_us)
        return _said(m.result.headline, (f"{left}, rounded down", f"由 {left} 向下取整"))
    return say("**{line}.**", "**{line}。**", line=m.result.headline)


def _find_overdue(shown: Sequence[Moment]) -> Moment | None:
    """Return an expiry whose revocation was proposed a while ago, and is still not committed."""
    last = shown[-1]
    if last.kind == "violation":
        return None
    latest = {m.lease: m for m in shown if m.kind == "lease_expired"}
    for lease, held in last.leases.items():
        # A new leader starts the countdown again.
        is_stuck = held.endings and (held.has_expired or not last.leader)
        if is_stuck and lease in latest and last.time_us - latest[lease].time_us > SECOND_US:
            return latest[lease]
    return None


def _explain_overdue(expiry: Moment) -> tuple[Title, Words]:
    lease = expiry.lease
    title = Words(
        f"Lease {lease} expired, but its revocation is not committed",
        f"租约 {lease} 已到期，但撤销尚未提交",
    )
    explanation = _said(
        (f"Lease {lease} still exists", f"租约 {lease} 仍然存在"),
        ("deleting it and its keys needs a quorum", "删除它和它的键需要法定人数"),
    )
    return _fit_title(Title(title, lease), expiry), explanation


def explain_end(shown: Sequence[Moment]) -> tuple[Title, Words]:
    """Return the headline and the caption that say how a period has ended, and why."""
    last = shown[-1]
    ends = [m for m in shown if m.kind == "lease_revoke"]
    if overdue := _find_overdue(shown):
        return _explain_overdue(overdue)
    if not ends or last.kind == "violation" or (last.leases and not last.leader):
        # A headline about a grant would not say what became of the lease.
        return list_titles(shown, has_grants=False)[-1], caption(last)
    end = ends[-1]
    lease = end.lease
    title = _end_headline(end)
    time = duration(end.time_us)
    why = "a client revoked it", "客户端撤销了它"
    if end.is_expiry:
        why = "no KeepAlive reached the leader in time", "没有 KeepAlive 及时到达领导者"
        if end.changes and any((m.kind, m.lease) == ("rewrite", end.lease) for m in shown):
            title = Words(
                f"Lease {lease} expired: writing a key does not renew it",
                f"租约 {lease} 已到期：写入键不会续约",
            )
    if end.lease in last.leases:
        title = Words(
            f"Lease {lease} was removed at {time}; only then was its ID free",
            f"租约 {lease} 在 {time} 被移除，此后它的 ID 才能再用",
        )
    bold = f"Lease {lease} ended at {time}", f"租约 {lease} 在 {time} 结束"
    return _fit_title(Title(title, lease), end), _said(bold, why)


def _revoked(m: Moment) -> Words:
    lease = m.lease
    count = len(m.changes)
    revision = m.detail["revision"]
    why = "a client has revoked the lease", "客户端撤销了这个租约"
    if m.is_expiry:
        why = "the leader has revoked the expired lease", "领导者撤销了到期的租约"
    if not count:
        return _said(
            (f"Lease {lease} ends with no new revision", f"租约 {lease} 结束，修订版本不变"), why
        )
    keys = "the key" if count == 1 else f"all {count} keys"
    return _said(
        (
            f"Revision {revision} deletes {keys} of lease {lease}",
            f"租约 {lease} 的 {count} 个键在修订版本 {revision} 中被删除",
        ),
        why,
    )


# -- members ---------------------------------------------------------------------------------------


def _promoted(m: Moment) -> Words:
    if not m.leases:
        return _said(
            (f"{m.actor} becomes the leader", f"{m.actor} 成为领导者"),
            ("only the leader counts leases down", "只有领导者为租约倒计时"),
        )
    bold = f"The new leader {m.actor} resets every TTL", f"新领导者 {m.actor} 重置所有 TTL"
    if any(held.checkpoint_s for held in m.leases.values()):
        return _said(
            bold, ("it starts from a checkpoint where there is one", "有检查点的从检查点算起")
        )
    return _said(bold, ("it does not know how much time was left", "它不知道原来还剩多少时间"))


def _leader_lost(m: Moment) -> Words:
    who = m.former
    if m.kind == "crash":
        return _said(
            (f"The leader {who} crashes", f"领导者 {who} 崩溃"),
            (
                "the deadlines were only in its memory, so the countdown stops",
                "到期时间只在它的内存里，倒计时随之停止",
            ),
        )
    en, zh = ("is paused", "暂停") if m.kind == "pause" else ("steps down", "退位")
    return _said(
        (f"The leader {who} {en}", f"领导者 {who} {zh}"),
        ("no lease can expire until there is a leader again", "再次有领导者之前，租约不会到期"),
    )


def _checkpoint(m: Moment) -> Words:
    lease = m.lease
    left_s = m.detail["remaining_s"]
    return _said(
        (
            f"A checkpoint logs {left_s} s for lease {lease}",
            f"检查点记下租约 {lease} 还剩 {left_s} 秒",
        ),
        ("a new leader starts from the last checkpoint", "新领导者会从最近的检查点算起"),
    )


def _fault(m: Moment) -> Words:
    fault = read_incident(
        Step(
            index=m.step, time_us=m.time_us, kind=m.kind, actor=m.actor, detail=m.detail, frame=None
        )
    )
    en, zh = fault.text
    if m.kind == "partition" and (held := m.leases.get(m.lease)):
        en, zh = _silence(held)
    elif not en.startswith(m.actor or m.detail.get("sender", " ")):
        # Capitalize the sentence, unless it begins with a name such as n1.
        en = en[:1].upper() + en[1:]
    return _said((en, zh), _consequence(m))


def _consequence(m: Moment) -> tuple[str, str]:
    """Return what a fault means for leases, if it does not end the leadership."""
    if m.lease:
        lease = m.lease
        return (
            f"etcd only sees that KeepAlives for lease {lease} no longer arrive",
            f"etcd 只会发现租约 {lease} 的 KeepAlive 不再到来",
        )
    if m.kind == "client_restart":
        return "it must renew its leases or ask for new ones", "它必须续约，或者申请新的租约"
    if not m.leader:
        return "there is no leader, so no lease counts down", "没有领导者，租约不倒计时"
    if not m.former:
        return "it still has its old deadlines", "它仍然记得原来的到期时间"
    return f"{m.leader} keeps counting down", f"{m.leader} 继续倒计时"


SENTENCES: dict[str, Callable[[Moment], Words]] = {
    "start": _tick,
    "tick": _tick,
    "end": _tick,
    "lease_grant": _grant,
    "put": _keys_change,
    "delete_range": _keys_change,
    "txn": _keys_change,
    "rewrite": _rewrite,
    "free_key": _free_key,
    "line": _line,
    "keep_alive": _kept,
    "keep_alive_lost": _lost,
    "renewal_ends": _given_up,
    "lease_lost": _learned,
    "request_failed": _failed,
    "lease_expired": _expired,
    "old_deadline": _old_deadline,
    "lease_revoke": _revoked,
    "lease_checkpoint": _checkpoint,
    "lessor_promoted": _promoted,
    "entries_lost": lambda m: _said(
        (f"{m.actor} has different leases", f"{m.actor} 上的租约与之前不同"),
        ("committed entries were lost", "已提交的日志条目丢失了"),
    ),
    "violation": lambda m: _said(
        ("An invariant is violated", "违反了不变式"), (m.detail["invariant"], m.detail["invariant"])
    ),
}
"""Kind of moment → its caption. All other kinds are faults."""
