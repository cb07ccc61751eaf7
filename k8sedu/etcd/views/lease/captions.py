"""The words of the lease picture: a headline for the run so far, and a sentence for each moment.

`moment.former` and `moment.before` are the leader and the leases just before a moment.
`moment.lease` is the lease that it is about, or 0. A *lane* is a lease's row in the picture.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from k8sedu.etcd.reasons import UNCERTAIN_ERRORS
from k8sedu.etcd.views.answers import find_error, quote_command
from k8sedu.etcd.views.key_labels import spell_out
from k8sedu.etcd.views.lease import fault_captions
from k8sedu.etcd.views.lease.headlines import (
    explain_missing_renewal,
    find_first_unrenewed,
    make_end_headline,
    make_reset_headline,
)
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment
from k8sedu.etcd.views.lease.statements import Statement, fit_caption, fit_names, make_statement
from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.axis import duration

FAILURES = {
    "lost": Words("it is lost on its way to the leader", "它在去往领导者的途中丢失"),
    "refused": Words("the member cannot pass it to a leader", "收到它的成员无法把它交给领导者"),
    "deposed": Words("it reaches only a former leader", "它只到达了原来的领导者"),
    "late": Words("it arrives after the TTL has run out", "它到达时 TTL 已经耗尽"),
}
"""A `Failure` of a KeepAlive → its reason."""
RULE_OF_EXPIRY = Words("a lease expires unless it is renewed", "租约不续约就会到期")
STALE_EXPIRY = Words(
    "it had run out on a former leader, which proposed this",
    "它在原来的领导者上已到期，撤销由那个领导者提出",
)


class Title(NamedTuple):
    """A headline, and the lease that it names, or 0. That lease must have a lane."""

    text: Words
    lease: int = 0


def caption(moment: Moment) -> Words:
    """Return what happens at a moment, and why."""
    return fit_caption(describe_moment(moment).full, moment)


def describe_moment(moment: Moment) -> Statement:
    """Return the two parts of a moment's caption, with whole names."""
    if moment.former and not moment.leader:
        return fault_captions.describe_lost_leader(moment)
    return SENTENCES.get(moment.kind, fault_captions.describe_fault)(moment)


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
            titles.append(fit_title(_make_state_title(moment), moment))
        elif turning_point is previous:
            titles.append(titles[-1])
        else:
            titles.append(fit_title(Title(turning_point, moment.lease), moment))
    return titles


def fit_title(title: Title, moment: Moment) -> Title:
    """Return a title whose names are short enough for a headline."""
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
        return _name_expiry(lease)
    if moment.has_reset:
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


def _name_expiry(lease: int) -> Words:
    return say("The TTL of lease {n} has run out", "租约 {n} 的 TTL 已耗尽", n=lease)


def _make_state_title(moment: Moment) -> Title:
    leases = moment.leases
    if not leases:
        return Title(count_leases(moment))
    if paused := moment.paused_leader:
        return Title(say("The leader {n} is paused", "领导者 {n} 已暂停", n=paused))
    if not moment.leader:
        return Title(Words("With no leader, no lease counts down", "没有领导者，租约就不倒计时"))
    unrenewed = find_first_unrenewed(moment)
    if unrenewed is not None:
        return Title(explain_missing_renewal(unrenewed), unrenewed.lease)
    for lease, lease_state in leases.items():
        if lease_state.has_expired:
            return Title(_name_expiry(lease), lease)
        if lease_state.is_failing:
            text = say(
                "The last KeepAlive has not renewed lease {n}",
                "最近的 KeepAlive 没有为租约 {n} 续约",
                n=lease,
            )
            return Title(text, lease)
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


# -- time that passes ------------------------------------------------------------------------------


def _describe_tick(moment: Moment) -> Statement:
    if not moment.leases:
        return make_statement(
            ("There is no lease", "当前没有租约"),
            (
                "a key without a lease stays until a client deletes it",
                "没有租约的键会保留到客户端删除它为止",
            ),
        )
    if paused := moment.paused_leader:
        return Statement(
            say("The leader {n} is paused", "领导者 {n} 已暂停", n=paused), fault_captions.PAUSE
        )
    if not moment.leader:
        return make_statement(
            ("There is no leader", "没有领导者"),
            ("no member counts down, so no lease can expire", "没有成员倒计时，租约不会到期"),
        )
    lease_state = find_first_unrenewed(moment)
    if lease_state is None or lease_state.expiry_us is None:
        return make_statement(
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


def _describe_countdown(moment: Moment, lease_state: LeaseState, expiry_us: int) -> Statement:
    lease = lease_state.lease
    deadline = duration(expiry_us)
    if expiry_us <= moment.time_us:
        return make_statement(
            (f"Lease {lease} has expired", f"租约 {lease} 已到期"),
            ("it remains until its revocation is committed", "撤销请求提交之后，它才会消失"),
        )
    return make_statement(
        (
            f"The deadline of lease {lease} is at {deadline}",
            f"租约 {lease} 的到期时间是 {deadline}",
        ),
        RULE_OF_EXPIRY,
    )


def _describe_expiry(moment: Moment) -> Statement:
    lease = moment.lease
    if (moment.leases[lease].expiry_us or 0) < moment.time_us:
        return make_statement(
            (f"Lease {lease} is past its deadline", f"租约 {lease} 已过到期时间"),
            ("a deadline does not wait for a paused leader", "到期时间不会因领导者暂停而推迟"),
        )
    return make_statement(
        (f"The TTL of lease {lease} reaches 0", f"租约 {lease} 的 TTL 降到 0"),
        (
            f"{moment.leader} checks for that every 500 ms",
            f"{moment.leader} 每 500 毫秒检查一次",
        ),
    )


def _describe_old_deadline(moment: Moment) -> Statement:
    lease = moment.lease
    if paused := moment.paused_leader:
        return make_statement(
            (f"The deadline of lease {lease} passes", f"租约 {lease} 的到期时间已过"),
            (f"the paused leader {paused} cannot revoke it", f"暂停的领导者 {paused} 无法撤销它"),
        )
    return make_statement(
        (f"Lease {lease} outlives its old deadline", f"租约 {lease} 过了原定的到期时间，仍然有效"),
        ("only the former leader knew that deadline", "只有原来的领导者知道这个时间"),
    )


# -- clients ---------------------------------------------------------------------------------------


def _describe_grant(moment: Moment) -> Statement:
    lease = moment.lease
    ttl_s = moment.leases[moment.lease].ttl_s
    requested_s = moment.detail["ttl_s"]
    bold = (
        f"Lease {lease} is granted with a TTL of {ttl_s} s",
        f"发放租约 {lease}，TTL 为 {ttl_s} 秒",
    )
    if requested_s != ttl_s:
        return make_statement(
            bold,
            (
                f"{requested_s} s is below the minimum, min_ttl_s",
                f"请求的 {requested_s} 秒低于最小值 min_ttl_s",
            ),
        )
    return make_statement(bold, ("only the leader counts it down", "只有领导者为它倒计时"))


def _describe_key_changes(moment: Moment) -> Statement:
    last = moment.changes[-1]
    revision = moment.detail["revision"]
    key = spell_out(last.key)
    lease = last.lease
    count = len({change.key for change in moment.changes})
    if count > 1:
        return make_statement(
            (f"{count} keys join or leave a lease", f"{count} 个键绑定或脱离租约"),
            (
                f"one request changes them in revision {revision}",
                f"一个请求在修订版本 {revision} 中修改了它们",
            ),
        )
    if last.how == "deleted":
        return make_statement(
            (f"A client deletes {key}", f"客户端删除 {key}"),
            (f"lease {lease} remains", f"租约 {lease} 仍然存在"),
        )
    if last.how == "detached":
        return make_statement(
            (
                f"A put without a lease detaches {key} from lease {lease}",
                f"不带租约的 put 使 {key} 脱离租约 {lease}",
            ),
            ("the key still exists", "这个键仍然存在"),
        )
    if len(moment.changes) > 1:
        # One key with two changes has left one lease and joined another.
        return make_statement(
            (f"{key} moves to lease {lease}", f"{key} 改绑到租约 {lease}"),
            ("a key belongs to at most one lease", "一个键最多属于一个租约"),
        )
    return make_statement(
        (f"{key} is attached to lease {lease}", f"{key} 绑定到租约 {lease}"),
        ("a key is deleted when its lease ends", "租约结束时，它的键随之删除"),
    )


def _describe_free_key(moment: Moment) -> Statement:
    key = spell_out(moment.detail["key"])
    if moment.detail["key"] not in moment.free_keys:
        return make_statement(
            (f"A client deletes {key}", f"客户端删除 {key}"), ("it had no lease", "它没有租约")
        )
    return make_statement(
        (f"{key} is put again, without a lease", f"{key} 被重新写入，不带租约"),
        ("such a key does not expire", "这样的键不会到期"),
    )


def _describe_keep_alive(moment: Moment) -> Statement:
    lease = moment.lease
    client = moment.detail["client"]
    sender_en = f" from {client}" if client else ""
    sender_zh = client or "客户端"
    bold = (
        f"A KeepAlive{sender_en} renews lease {lease}",
        f"{sender_zh} 的 KeepAlive 为租约 {lease} 续约",
    )
    # This caption stays while the ring counts down, so a number would soon contradict the ring.
    why = "its TTL starts over, with no log entry", "TTL 重新计时，不写日志"
    return make_statement(bold, why)


def _describe_lost_keep_alive(moment: Moment) -> Statement:
    names = {"c": moment.actor, "n": moment.lease}
    failure = moment.detail["failure"]
    if failure == "slow":
        return Statement(
            say(
                "A KeepAlive from {c} for lease {n} is delayed",
                "{c} 为租约 {n} 发出的 KeepAlive 被延误",
                **names,
            ),
            Words(
                "only a leader that handles it can renew the lease",
                "只有领导者处理了它，租约才能续约",
            ),
        )
    lead = say(
        "A KeepAlive from {c} fails to renew lease {n}",
        "{c} 的 KeepAlive 没能为租约 {n} 续约",
        **names,
    )
    if not moment.leader:
        return Statement(lead, Words("only a leader can renew a lease", "只有领导者能续约"))
    return Statement(lead, FAILURES[failure])


def _describe_renewal_end(moment: Moment) -> Statement:
    lease = moment.lease
    if moment.detail.get("gave_up"):
        return make_statement(
            (f"{moment.actor} gives up lease {lease}", f"{moment.actor} 放弃租约 {lease}"),
            ("no renewal was confirmed in time", "续约没有及时得到确认"),
        )
    return make_statement(
        (f"{moment.actor} stops renewing lease {lease}", f"{moment.actor} 不再为租约 {lease} 续约"),
        RULE_OF_EXPIRY,
    )


def _describe_lost_lease(moment: Moment) -> Statement:
    names = {"c": moment.actor, "n": moment.lease}
    lead = say("{c} learns that lease {n} does not exist", "{c} 得知租约 {n} 不存在", **names)
    if moment.lease in moment.leases:
        # The KeepAlive has overtaken the grant.
        lead = say("{c} stops renewing lease {n}", "{c} 不再为租约 {n} 续约", **names)
    reason = Words(
        "its KeepAlive is answered with a TTL of 0", "它的 KeepAlive 得到的回复是 TTL 为 0"
    )
    return Statement(lead, reason)


def _describe_failed_request(moment: Moment) -> Statement:
    if moment.detail.get("is_expiry"):
        leader = moment.actor
        lease = moment.lease
        return make_statement(
            (f"{leader} cannot revoke lease {lease}", f"{leader} 不能撤销租约 {lease}"),
            ("it is transferring leadership", "它正在移交领导权"),
        )
    command = quote_command(moment.detail["command"], moment.key_labels)
    reason = find_error(moment.detail)
    if not reason or moment.detail.get("error") in UNCERTAIN_ERRORS:
        return make_statement(
            (f"{command} times out", f"{command}超时"),
            ("the client cannot know whether it took effect", "客户端无法知道它是否已生效"),
        )
    return make_statement((f"{command} is rejected", f"{command}被拒绝"), (reason, reason))


def _describe_rewrite(moment: Moment) -> Statement:
    key = spell_out(moment.detail["key"])
    lease = moment.lease
    return make_statement(
        (f"Writing {key} does not renew lease {lease}", f"写入 {key} 不会为租约 {lease} 续约"),
        ("a client must send a KeepAlive for that", "客户端必须发送 KeepAlive 才能续约"),
    )


def _describe_script_line(moment: Moment) -> Statement:
    assert moment.result is not None
    lease_state = moment.leases.get(moment.lease)
    expiry_us = lease_state.expiry_us if lease_state else None
    remaining_us = (expiry_us or 0) - moment.time_us
    is_query = moment.result.command.startswith("time_to_live") and remaining_us > 0
    # While the reply was on its way, the TTL may have fallen below the next whole second.
    if not is_query or remaining_us // SECOND_US != moment.detail.get("ttl_s"):
        return Statement(moment.result.headline)
    remaining = f"{remaining_us // 100_000 / 10:.12g} s"
    return make_statement(
        moment.result.headline, (f"{remaining}, rounded down", f"由 {remaining} 向下取整")
    )


def _describe_revocation(moment: Moment) -> Statement:
    lease = moment.lease
    count = len(moment.changes)
    revision = moment.detail["revision"]
    why = "a client has revoked the lease", "客户端撤销了这个租约"
    if moment.is_expiry:
        why = "the leader has revoked the expired lease", "领导者撤销了到期的租约"
    if moment.is_stale_expiry:
        why = STALE_EXPIRY
    if not count:
        return make_statement(
            (f"Lease {lease} ends with no new revision", f"租约 {lease} 结束，修订版本不变"), why
        )
    keys = "the key" if count == 1 else f"all {count} keys"
    return make_statement(
        (
            f"Revision {revision} deletes {keys} of lease {lease}",
            f"租约 {lease} 的 {count} 个键在修订版本 {revision} 中被删除",
        ),
        why,
    )


SENTENCES: dict[str, Callable[[Moment], Statement]] = {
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
    "lease_checkpoint": fault_captions.describe_checkpoint,
    "lessor_promoted": fault_captions.describe_new_leader,
    "entries_lost": lambda moment: make_statement(
        (f"{moment.actor} has different leases", f"{moment.actor} 上的租约与之前不同"),
        ("committed entries were lost", "已提交的日志条目丢失了"),
    ),
    "violation": lambda moment: make_statement(
        ("An invariant is violated", "违反了不变式"),
        (moment.detail["invariant"], moment.detail["invariant"]),
    ),
}
"""Kind of moment → its caption. All other kinds are faults."""
